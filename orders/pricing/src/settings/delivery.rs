//! Where the shop delivers, and at which price.

use orders_api::{Delivery, DeliveryMethod, ShippingOffer};
use storefront_types::{Country, Currency, Money, SellerId};

use super::Settings;
use crate::{
    cart::{Method, Place},
    shipping::{self, Parcel},
};

impl Settings {
    /// The shipping methods of the shop and of all sellers.
    pub(crate) fn all_methods(&self) -> impl Iterator<Item = &Method> {
        let of_sellers = self.by_seller.values().flat_map(|own| &own.shipping);
        self.shipping.iter().chain(of_sellers)
    }

    /// Returns whether a shipping method delivers to a country, or to a part of it.
    pub fn delivers_to(&self, country: Country) -> bool {
        let covers = |method: &Method| match method.pick_up.as_ref().and_then(Place::of) {
            Some(place) => place.country == country,
            None => {
                method.zones.is_empty() || method.zones.iter().any(|zone| zone.country == country)
            }
        };
        self.all_methods().any(covers)
    }

    /// Returns whether tax or shipping can differ within a country.
    pub fn has_regions(&self, country: Country) -> bool {
        let mut taxes = self.taxes.get(&country).into_iter().flatten();
        let zones = self.all_methods().flat_map(|method| &method.zones);
        taxes.any(|(region, _)| !region.is_empty())
            || zones
                .filter(|zone| zone.country == country)
                .any(|zone| zone.region.is_some())
    }

    /// Returns the price of each shipping method in a country, for a light parcel. By default, the
    /// country is that of the market.
    pub fn delivery(&self, currency: Currency, country: Option<Country>) -> Option<Delivery> {
        self.delivery_by(None, currency, country)
    }

    /// Like [`Self::delivery`], for the goods of a seller.
    pub fn delivery_by(
        &self,
        seller: Option<&SellerId>,
        currency: Currency,
        country: Option<Country>,
    ) -> Option<Delivery> {
        self.delivery_of(seller, currency, country, 0, 0)
    }

    /// Like [`Self::delivery_by`], with the prices that the checkout asks for one item.
    pub fn delivery_of(
        &self,
        seller: Option<&SellerId>,
        currency: Currency,
        country: Option<Country>,
        weight_g: u32,
        unit_price: i64,
    ) -> Option<Delivery> {
        let own = seller.and_then(|seller| self.by_seller.get(seller));
        let own = own.map(|own| &own.shipping).filter(|own| !own.is_empty());
        let country = country.or_else(|| Some(self.market(currency, None)?.default_country))?;
        let place = Place {
            country,
            region: None,
        };
        let item = Parcel {
            weight_g: weight_g.into(),
            subtotal: unit_price,
        };
        let money = |amount| Money::new(amount, currency);
        let has_market = self.market(currency, Some(country)).is_some();
        let delivers = |method: &&Method| {
            has_market
                && (seller.is_none() || method.pick_up.is_none())
                && shipping::likely_delivers(method, currency, &place)
        };
        let shown = |method: &Method| {
            let price = shipping::price(method, item)?;
            let free = free_from(method, item).filter(|_| price > 0);
            let offer = ShippingOffer {
                id: method.id.as_str().to_owned(),
                name: method.name.clone(),
                price: money(price),
                days: method.days,
                pick_up: method.pick_up.clone(),
            };
            Some(DeliveryMethod {
                offer,
                free_from: free.map(money),
            })
        };
        let mut methods: Vec<DeliveryMethod> = own
            .unwrap_or(&self.shipping)
            .iter()
            .filter(delivers)
            .filter_map(shown)
            .collect();
        methods.sort_by_key(|method| (method.offer.price.amount(), method.offer.id.clone()));
        let (places, methods) = methods
            .into_iter()
            .partition(|method| method.offer.pick_up.is_some());
        let consumer_rules = self.consumer_rules(currency, Some(country));
        Some(Delivery {
            country,
            methods,
            places,
            consumer_rules,
            return_days: self.return_days(currency, country, None),
        })
    }
}

/// The lowest subtotal from which more of this item ship free. They weigh more, too.
fn free_from(method: &Method, item: Parcel) -> Option<i64> {
    let is_free = |subtotal: &i64| {
        let units = match item.subtotal.unsigned_abs() {
            0 => 1,
            price => subtotal.unsigned_abs().div_ceil(price).max(1),
        };
        let parcel = Parcel {
            weight_g: item.weight_g.saturating_mul(units),
            subtotal: *subtotal,
        };
        shipping::price(method, parcel) == Some(0)
    };
    let thresholds = method.rates.iter().map(|rate| rate.from_subtotal);
    thresholds.filter(is_free).min()
}
