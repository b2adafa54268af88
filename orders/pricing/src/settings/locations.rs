//! The stock locations that the merchant prefers for an order.

use storefront_types::{Country, LocationId};

use super::Settings;
use crate::Quote;

/// Of a shipping method, and of a market.
const MAX_LOCATIONS: usize = 30;

impl Settings {
    /// Those of the shipping method or pick-up place, and then those of the market.
    pub fn locations(&self, quote: &Quote, country: Option<Country>) -> Vec<LocationId> {
        let mut locations = Vec::new();
        let mut methods = self.shipping.iter();
        if let Some(method) = methods.find(|method| method.id == quote.shipping.method) {
            locations.extend(method.locations.iter().take(MAX_LOCATIONS).cloned());
            if let Some(place) = method.pick_up.as_ref().filter(|_| locations.is_empty()) {
                let city = place.address.city.to_lowercase().replace(' ', "-");
                let names = [method.id.as_str(), &city].into_iter();
                locations.extend(names.filter_map(|name| name.parse::<LocationId>().ok()));
            }
        }
        if let Some(market) = self.market(quote.currency, country) {
            locations.extend(market.locations.iter().take(MAX_LOCATIONS).cloned());
        }
        locations
    }
}
