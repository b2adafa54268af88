//! Which shipping methods deliver a cart, and what they cost.

use orders_api::{Id, NO_SHIPPING};
use storefront_types::Currency;
use texts::region;

use crate::{
    cart::{Cart, Method, Place, ShippingRate},
    quote::Offer,
    sales::SalePrices,
};

/// Goods without shipping are sold everywhere.
fn no_shipping() -> Option<Offer> {
    let id = Id::try_from(NO_SHIPPING.to_owned()).ok()?;
    Some(Offer {
        id,
        name: None,
        price: 0,
        days: None,
        pick_up: None,
    })
}

/// What the rates of a method depend on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Parcel {
    pub(crate) weight_g: u64,
    /// At the prices of the product pages, so that a coupon never takes free shipping away.
    pub(crate) subtotal: i64,
}

/// The cheapest rate that fits. `None` if the method does not take the parcel.
pub(crate) fn price(method: &Method, parcel: Parcel) -> Option<i64> {
    let fits = |rate: &&ShippingRate| {
        rate.up_to_g
            .is_none_or(|most| parcel.weight_g <= u64::from(most))
            && parcel.subtotal >= rate.from_subtotal
    };
    let rates = method.rates.iter().filter(fits);
    rates.map(|rate| rate.price).min()
}

/// Returns whether a method is offered in this currency and place.
pub(crate) fn delivers(method: &Method, currency: Currency, place: &Place) -> bool {
    method.currency.is_none_or(|accepted| accepted == currency)
        && (method.zones.is_empty() || method.zones.iter().any(|zone| zone.covers(place)))
}

/// Like [`delivers`]. While the region is unknown, a method for most regions of the country counts
/// too, so that one without Alaska still shows on product pages and in carts.
pub(crate) fn likely_delivers(method: &Method, currency: Currency, place: &Place) -> bool {
    let covers_most = || {
        let zones = method.zones.iter();
        let covered = zones.filter(|zone| zone.country == place.country).count();
        // Where an address needs no region, an order could go to an excluded one.
        covered > 1 && region::is_needed(place.country.as_str()) && {
            let all = region::list(place.country.as_str(), "en").len();
            all > 0 && 2 * covered > all
        }
    };
    let has_currency = method.currency.is_none_or(|accepted| accepted == currency);
    delivers(method, currency, place) || has_currency && place.region.is_none() && covers_most()
}

/// Returns the methods for this cart and address, the cheapest first, then by id.
///
/// Places for pick-up come last, because a shopper who chooses nothing expects a parcel.
pub(crate) fn offers(cart: &Cart, prices: &SalePrices<'_>) -> Vec<Offer> {
    if !cart.needs_shipping() {
        return no_shipping().into_iter().collect();
    }
    let shipped = cart.lines.iter().filter(|line| line.needs_shipping());
    let goods = cart.lines.iter().filter(|line| !line.is_money());
    let parcel = Parcel {
        weight_g: shipped
            .map(|line| u64::from(line.weight_g) * u64::from(line.quantity))
            .sum(),
        subtotal: goods.map(|line| prices.subtotal(line)).sum(),
    };
    let currency = cart.market.currency;
    let arrives = |method: &&Method| {
        let address = cart.address.as_ref().unwrap_or(&cart.delivery);
        likely_delivers(method, currency, address) || delivers(method, currency, &cart.delivery)
    };
    let offer = |method: &Method| {
        Some(Offer {
            id: method.id.clone(),
            name: method.name.clone(),
            price: price(method, parcel)?,
            days: method.days,
            pick_up: method.pick_up.clone(),
        })
    };
    let methods = cart.shipping_methods.iter().filter(arrives);
    let mut offers: Vec<Offer> = methods.filter_map(offer).collect();
    offers.sort_unstable_by(|a, b| {
        let rank = |offer: &Offer| (offer.pick_up.is_some(), offer.price);
        (rank(a), &a.id).cmp(&(rank(b), &b.id))
    });
    offers
}

/// Returns whether any method takes this cart.
pub(crate) fn is_deliverable(cart: &Cart) -> bool {
    !offers(cart, &SalePrices::of(cart)).is_empty()
}
