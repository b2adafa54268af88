//! The request to a quote hook, and its response: shipping methods and tax rates, but no totals.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::{Destination, Id, NO_SHIPPING};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use storefront_types::Sku;

use crate::{
    cart::{Cart, Line, Method, ShippingRate},
    check::{MAX_NAME, is_name},
    discount::{MAX_AMOUNT, is_amount},
    rounding::{ONE, spread},
};

/// Several carriers with all their services. A cart stores them, and a page lists them.
const MAX_METHODS: usize = 50;

/// What a hook says about one cart and address. The shop's settings supply whatever it leaves out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Rates {
    shipping_methods: Option<Vec<RatedMethod>>,
    tax_rates: Option<TaxRates>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct RatedMethod {
    id: Id,
    name: Option<String>,
    price: i64,
}

/// Parts per million.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct TaxRates {
    /// By SKU.
    lines: Option<BTreeMap<String, u32>>,
    shipping: Option<u32>,
}

/// No hook replaces a place for pickup, or the method of a seller.
fn stays(method: &Method) -> bool {
    method.pick_up.is_some() || method.seller.is_some()
}

fn is_taken(cart: &Cart, id: &Id) -> bool {
    let mut methods = cart.shipping_methods.iter();
    id.as_str() == NO_SHIPPING || methods.any(|method| stays(method) && method.id == *id)
}

/// At least 1, so that parcels without weights have equal shares.
fn weight_g(parcel: &Cart) -> i64 {
    let shipped = parcel.lines.iter().filter(|line| line.needs_shipping());
    let weights = shipped.map(|line| i64::from(line.weight_g) * i64::from(line.quantity));
    weights.sum::<i64>().max(1)
}

impl Rates {
    /// The body of the request. It is the same for any order of the lines.
    pub fn request(cart: &Cart, address: &Destination) -> Value {
        let mut lines: Vec<&Line> = cart.lines.iter().collect();
        lines.sort_unstable_by(|a, b| a.sku.cmp(&b.sku));
        let line = |line: &Line| {
            let weight_g = if line.needs_shipping() {
                line.weight_g
            } else {
                0
            };
            json!({
                "sku": line.sku, "quantity": line.quantity, "unit_price": line.unit_price,
                "tax_category": line.tax_category, "weight_g": weight_g,
            })
        };
        json!({
            "currency": cart.market.currency, "tax_included": cart.market.tax_included,
            "delivery_address": address, "lines": lines.into_iter().map(line).collect::<Vec<_>>(),
        })
    }

    /// Reads the response for a cart. The error tells the hook's author what is wrong.
    pub fn parse(response: &[u8], cart: &Cart) -> Result<Self, String> {
        let mut rates: Self =
            serde_json::from_slice(response).map_err(|error| error.to_string())?;
        let methods = rates.shipping_methods.as_deref().unwrap_or_default();
        if methods.len() > MAX_METHODS {
            return Err(format!("more than {MAX_METHODS} shipping methods"));
        }
        let mut ids = BTreeSet::new();
        for method in methods {
            let id = method.id.as_str();
            if !ids.insert(id) || is_taken(cart, &method.id) {
                return Err(format!("another shipping method has the id {id}"));
            }
            if !is_amount(method.price) {
                return Err(format!("the price of {id} is not 0 to {MAX_AMOUNT}"));
            }
            if !method.name.as_deref().is_none_or(is_name) {
                return Err(format!(
                    "the name of {id} is not a line of 1 to {MAX_NAME} characters"
                ));
            }
        }
        if let Some(TaxRates { lines, shipping }) = &mut rates.tax_rates {
            let of_lines = lines.iter().flat_map(|lines| lines.values().copied());
            if of_lines.chain(*shipping).any(|ppm| ppm > ONE) {
                return Err(format!("a tax rate is above {ONE} parts per million"));
            }
            if let Some(lines) = lines {
                lines.retain(|sku, _| cart.lines.iter().any(|line| line.sku.as_str() == sku));
            }
        }
        Ok(rates)
    }

    /// Puts the hook's shipping methods in the place of the shop's own.
    pub fn replace_methods(&self, cart: &mut Cart) {
        let Some(methods) = &self.shipping_methods else {
            return;
        };
        cart.shipping_methods.retain(stays);
        for method in methods {
            // The merchant may have added a place for pickup since the response.
            if is_taken(cart, &method.id) {
                continue;
            }
            cart.shipping_methods.push(Method {
                id: method.id.clone(),
                name: method.name.clone(),
                seller: None,
                currency: None,
                zones: Vec::new(),
                rates: vec![ShippingRate {
                    price: method.price,
                    up_to_g: None,
                    from_subtotal: 0,
                }],
                days: None,
                pick_up: None,
                locations: Vec::new(),
            });
        }
    }

    /// The hook has priced the whole cart, so the parcels that use its methods share each price, by
    /// weight.
    pub(crate) fn share_prices(&self, sub_orders: &mut [Cart]) {
        let uses_hook = |sub_order: &&mut Cart| {
            let mut methods = sub_order.shipping_methods.iter();
            sub_order.needs_shipping() && methods.any(|method| !stays(method))
        };
        let mut parcels: Vec<&mut Cart> = sub_orders.iter_mut().filter(uses_hook).collect();
        let weights: Vec<i64> = parcels.iter().map(|parcel| weight_g(parcel)).collect();
        for rated in self.shipping_methods.iter().flatten() {
            for (parcel, share) in parcels.iter_mut().zip(spread(rated.price, &weights)) {
                let methods = parcel.shipping_methods.iter_mut();
                let methods = methods.filter(|method| method.id == rated.id);
                for rate in methods.flat_map(|method| &mut method.rates) {
                    rate.price = share;
                }
            }
        }
    }

    /// Removes the tax rates of the hook and of the cart, for a buyer with an exemption certificate.
    pub fn exempt(&mut self, cart: &mut Cart) {
        self.tax_rates = None;
        cart.tax_rates.clear();
    }

    pub(crate) fn has_taxes(&self) -> bool {
        self.tax_rates.is_some()
    }

    pub(crate) fn line_ppm(&self, sku: &Sku) -> Option<u32> {
        let lines = self.tax_rates.as_ref()?.lines.as_ref()?;
        lines.get(sku.as_str()).copied()
    }

    pub(crate) fn shipping_ppm(&self) -> Option<u32> {
        self.tax_rates.as_ref()?.shipping
    }
}
