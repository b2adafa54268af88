//! How the terms of a draft change a price. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use orders_api::{Destination, DraftRefusal};
use orders_pricing::{
    Cart, Class, Conditions, Discount, DiscountReason, Effect, Explanation, Id, Off, Quote,
    ShippingRate, Subject,
};
use orders_records::drafts::{DraftCode, DraftContent, DraftFields, StoredDraft};
use storefront_types::{Currency, Money, Sku};
use texts::region;

use super::regions;
use crate::cart::{CartRecord, Shortage};

/// Orders and reports name the discount of a draft like this.
const DISCOUNT_ID: &str = "draft-discount";

const ALL_CLASSES: [Class; 3] = [Class::Product, Class::Order, Class::Shipping];

#[derive(Clone, Debug)]
pub(crate) struct DraftTerms {
    pub(crate) content: DraftContent,
    /// The purchase takes it with the goods. `None` for a price that only staff see.
    pub(crate) unit: Option<Sku>,
}

impl DraftTerms {
    /// The terms hold for the whole cart, or the cart has no price. So nobody pays the usual price
    /// unawares, or buys the goods a second time.
    pub(super) fn of(
        (code, draft): (DraftCode, &StoredDraft),
        cart: &CartRecord,
        address: Option<&Destination>,
        refused: &[Shortage],
    ) -> Result<Self, DraftRefusal> {
        let content = draft.open()?;
        let unit = draft.unit();
        let mut units = content.units();
        units.sort();
        if code.version != draft.version {
            Err(DraftRefusal::Changed)
        } else if refused.iter().any(|short| short.sku == unit) {
            Err(DraftRefusal::Taken)
        } else if units != cart.units() || content.fields.currency != cart.currency() {
            Err(DraftRefusal::OtherItems)
        } else if address.is_some_and(|address| !delivers_to(&content.fields, address)) {
            Err(DraftRefusal::OtherAddress)
        } else {
            Ok(Self {
                content: content.clone(),
                unit: Some(unit),
            })
        }
    }

    /// Leaves only discounts that every shopper gets, so that the customer pays what staff saw. Returns
    /// why the entered codes save nothing.
    pub(super) fn apply(&self, input: &mut Cart) -> Vec<Explanation> {
        let content = &self.content;
        for line in &mut input.lines {
            if let Some(price) = content.unit_prices.get(&line.sku) {
                line.unit_price = *price;
                line.discountable = false;
            }
        }
        let entered = input.discounts.iter().filter(|known| known.code.is_some());
        let unused = entered.map(not_combined).collect();
        input.codes.clear();
        input.discounts.retain(|discount| {
            discount.code.is_none()
                && !discount.conditions.first_order
                && discount.conditions.max_uses_per_customer.is_none()
                && discount.id.as_str() != DISCOUNT_ID
        });
        let Some(usual) = usual_quote(&content.fields, input) else {
            return unused;
        };
        if let Some(price) = content.fixed_shipping_price() {
            let methods = input.shipping_methods.iter_mut();
            for method in methods.filter(|method| method.id == usual.shipping.method) {
                method.rates = vec![ShippingRate {
                    price,
                    up_to_g: None,
                    from_subtotal: 0,
                }];
            }
        }
        let off = content.fields.discount;
        if let Some(own) = off.and_then(|off| discount(off, usual.currency)) {
            // They already combine with each other, so only the draft's discount is new.
            input.discounts.retain(|known| is_applied(&usual, known));
            for known in &mut input.discounts {
                known.combines_with = ALL_CLASSES.to_vec();
            }
            input.discounts.push(own);
        }
        unused
    }
}

/// Customers can correct a street. Shipping and an exemption were meant for one state, and the
/// parcel of an earlier order goes to one postcode.
fn delivers_to(fields: &DraftFields, address: &Destination) -> bool {
    let agreed = &fields.delivery_address;
    let country = address.country.as_str();
    let code = |typed: Option<&str>, postal_code: &str| {
        let region = regions::given_or_derived(country, typed, postal_code);
        regions::code(country, &region.unwrap_or_default())
    };
    let postal_code = address.postal_code.as_deref().unwrap_or_default();
    // The checkout page asks for a state that the earlier order may lack.
    let adds_region = agreed.region.is_none() && agreed.is_known_by(postal_code);
    country == agreed.country
        && (!region::is_needed(country)
            || adds_region
            || code(address.region.as_deref(), postal_code)
                == code(agreed.region.as_deref(), &agreed.postal_code))
        && (fields.follows.is_none()
            || agreed.postal_code.is_empty()
            || agreed.is_known_by(postal_code))
}

/// The price with the draft's shipping method, whichever the shopper has chosen.
fn usual_quote(fields: &DraftFields, input: &Cart) -> Option<Quote> {
    let method = fields.shipping_method.clone();
    let cart = Cart {
        shipping_method: method.and_then(|id| Id::try_from(id).ok()),
        payment: None,
        ..input.clone()
    };
    let by_default = || {
        orders_pricing::quote(&Cart {
            shipping_method: None,
            ..cart.clone()
        })
    };
    orders_pricing::quote(&cart).or_else(|_| by_default()).ok()
}

fn is_applied(quote: &Quote, discount: &Discount) -> bool {
    quote.explain.iter().any(|why| {
        matches!(&why.subject, Subject::Discount(id) if *id == discount.id)
            && matches!(why.result, DiscountReason::Applied { .. })
    })
}

fn not_combined(discount: &Discount) -> Explanation {
    Explanation {
        subject: Subject::Discount(discount.id.clone()),
        result: DiscountReason::NotCombined {
            would_save: 0,
            with: Vec::new(),
        },
    }
}

/// Its name needs no translation.
fn discount(off: Off, currency: Currency) -> Option<Discount> {
    let name = match off {
        Off::Ppm(rate) => {
            let percent = format!("{}.{:04}", rate / 10_000, rate % 10_000);
            format!("{}%", percent.trim_end_matches('0').trim_end_matches('.'))
        }
        Off::Amount(amount) => Money::new(amount, currency).to_string(),
    };
    Some(Discount {
        id: Id::try_from(DISCOUNT_ID.to_owned()).ok()?,
        seller: None,
        name: Some(name),
        code: None,
        combines_with: ALL_CLASSES.to_vec(),
        currency: None,
        max_redemptions: None,
        used_up: false,
        effect: Effect::Order { off },
        conditions: Conditions::default(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn fields(more: &Value) -> DraftFields {
        let mut fields = json!({
            "delivery_address": {"name": "Ada", "line1": "1 Main St", "city": "Austin", "region": "TX", "postal_code": "78701", "country": "US"},
            "lines": [{"sku": "cup", "quantity": 2}],
        });
        for (name, value) in more.as_object().unwrap() {
            fields[name] = value.clone();
        }
        from_value(fields).unwrap()
    }

    fn total(content: DraftContent, method: Option<&str>) -> i64 {
        let mut cart: Cart = from_value(json!({
            "now": "2027-01-01T00:00:00Z",
            "market": {"id": "us", "currency": "USD", "tax_included": false},
            "delivery": {"country": "US"},
            "lines": [{"sku": "cup", "quantity": 2, "unit_price": 1_000}],
            "shipping_methods": [{"id": "post", "rates": [{"price": 500}]}, {"id": "express", "rates": [{"price": 900}]}],
            "shipping_method": method,
            "discounts": [
                {"id": "sale", "effect": {"kind": "products", "off": {"ppm": 100_000}}},
                {"id": "half", "code": "HALF", "effect": {"kind": "order", "off": {"ppm": 500_000}}},
            ],
            "codes": ["HALF"],
        }))
        .unwrap();
        let terms = DraftTerms {
            content,
            unit: None,
        };
        assert_eq!(terms.apply(&mut cart).len(), 1);
        orders_pricing::quote(&cart).unwrap().total
    }

    #[test]
    fn terms_add_to_a_sale_and_exclude_codes() {
        let free = json!({"free_shipping": true});
        let free_express = json!({"free_shipping": true, "shipping_method": "express"});
        for (terms, method, expected) in [
            (json!({}), None, 2_300),
            (json!({"discount": {"amount": 300}}), None, 2_000),
            (json!({"discount": {"ppm": 500_000}}), None, 1_400),
            (free.clone(), None, 1_800),
            (free, Some("express"), 2_700),
            (free_express, Some("express"), 1_800),
        ] {
            assert_eq!(total(fields(&terms).into(), method), expected, "{terms}");
        }
        let mut exchange = DraftContent::from(fields(&json!({})));
        exchange.unit_prices.insert("cup".parse().unwrap(), 700);
        exchange.shipping_price = Some(100);
        assert_eq!(total(exchange, None), 1_500);
    }

    #[test]
    fn terms_stay_in_their_state_and_an_added_item_in_its_postcode() {
        let alone = fields(&json!({}));
        let added = fields(&json!({"follows": uuid::Uuid::max()}));
        let mut without_state = added.clone();
        without_state.delivery_address.region = None;
        for (draft, region, postal_code, expected) in [
            (&alone, "Texas", "75201", true),
            (&alone, "AK", "99501", false),
            (&alone, "", "75201", true),
            (&alone, "", "99501", false),
            (&added, "tx", "78701", true),
            (&added, "TX", "75201", false),
            (&without_state, "TX", "78701", true),
            (&without_state, "AK", "99501", false),
        ] {
            let address = json!({"country": "US", "region": region, "postal_code": postal_code});
            let address = from_value(address).unwrap();
            assert_eq!(delivers_to(draft, &address), expected, "{postal_code}");
        }
    }
}
