//! What the quote hook gets for a cart. A quote and its checkout must arrive at the same bytes.

use std::sync::Arc;

use orders_api::{Address, Destination};
use orders_pricing::{Cart, Rates};
use orders_settings::HookEndpoint;
use storefront_types::Country;
use texts::{clean, postcode};

use super::regions;
use crate::{cart::StoredRates, digest::hash_of, quote_hook::QuoteHook};

pub(crate) struct HookRequest {
    pub(crate) endpoint: Arc<HookEndpoint>,
    pub(crate) body: String,
    /// Also of the settings, so that another hook or rule for failures counts at once.
    pub(crate) hash: String,
}

impl HookRequest {
    /// `None` without a hook or an address, and for the test products of a drill.
    pub(crate) fn of(hook: &QuoteHook, cart: &Cart, address: Option<&Destination>) -> Option<Self> {
        let address = address?;
        let endpoint = hook.endpoint()?;
        if cart.lines.iter().all(|line| line.sku.is_test()) {
            return None;
        }
        let body = Rates::request(cart, &normalized(address)).to_string();
        let hashed = hash_of::<16>(&(&endpoint.url, endpoint.on_failure, &body));
        Some(Self {
            hash: hex::encode(hashed),
            endpoint,
            body,
        })
    }

    pub(crate) fn find(&self, stored: Vec<StoredRates>) -> Option<StoredRates> {
        stored.into_iter().find(|rates| rates.request == self.hash)
    }
}

/// The address of an order, as a quote takes it.
pub fn destination(country: Country, address: &Address) -> Destination {
    Destination {
        country,
        region: address.region.clone(),
        name: None,
        line1: Some(address.line1.clone()),
        line2: address.line2.clone(),
        city: Some(address.city.clone()),
        postal_code: Some(address.postal_code.clone()),
    }
}

/// With the region's code, and without the name and blank fields.
fn normalized(address: &Destination) -> Destination {
    let country = address.country.as_str();
    let given = |text: Option<&str>| text.map(clean::line).filter(|text| !text.is_empty());
    let postal_code = address.postal_code.as_deref().unwrap_or_default();
    let region = regions::given_or_derived(country, address.region.as_deref(), postal_code);
    let written = postcode::written(country, postal_code);
    Destination {
        country: address.country,
        region: given(region.as_deref()).map(|typed| regions::code(country, &typed)),
        name: None,
        line1: given(address.line1.as_deref()),
        line2: given(address.line2.as_deref()),
        city: given(address.city.as_deref()),
        postal_code: given(Some(written.as_str())),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_typed_address_is_the_same_in_a_quote_and_after_the_validation_of_a_checkout() {
        for (country, region, postal_code) in [
            ("US", " new york", "100011234"),
            ("GB", "Kent", "sw1a1aa"),
            ("JP", "13", "1000001"),
            ("HK", "", ""),
        ] {
            let typed = json!({
                "name": "Ada", "line1": " 1  Main St\u{200b}", "line2": "", "city": "Town ",
                "region": region, "postal_code": postal_code, "country": country,
            });
            let quoted: Destination = from_value(typed.clone()).unwrap();
            let bought = from_value::<Address>(typed).unwrap().validated().unwrap();
            let bought = destination(quoted.country, &bought);
            assert_eq!(normalized(&quoted), normalized(&bought));
        }
    }
}
