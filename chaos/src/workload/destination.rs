//! Where the shoppers of a run order to. A new shop delivers only within its own country.

use std::sync::{PoisonError, RwLock};

use orders_api::Address;
use storefront_types::Country;
use texts::{postcode, region};

/// A process loads one shop.
static DOMESTIC: RwLock<Option<Address>> = RwLock::new(None);

fn in_berlin() -> Address {
    Address {
        name: "Ada".to_owned(),
        line1: "1 Main St".to_owned(),
        line2: None,
        city: "Berlin".to_owned(),
        region: None,
        postal_code: "10115".to_owned(),
        country: "DE".to_owned(),
    }
}

fn in_country(country: Country) -> Address {
    let code = country.as_str();
    let address = Address {
        city: "Testville".to_owned(),
        postal_code: postcode::written(code, postcode::example(code).unwrap_or("1000")),
        country: code.to_owned(),
        ..in_berlin()
    };
    let regions = region::list(code, "en").into_iter();
    let mut with_region = regions.map(|(region, _)| Address {
        region: Some(region.to_owned()),
        ..address.clone()
    });
    let found =
        with_region.find(|found| region::is_needed(code) && found.place_mistakes().is_empty());
    found.unwrap_or(address)
}

pub(super) fn set_country(country: Option<Country>) {
    *DOMESTIC.write().unwrap_or_else(PoisonError::into_inner) = country.map(in_country);
}

/// `None` for a shop without a country.
pub(super) fn domestic() -> Option<Address> {
    DOMESTIC
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}

pub(super) fn address() -> Address {
    domestic().unwrap_or_else(in_berlin)
}

#[cfg(test)]
mod tests {
    use texts::country::Profile;

    use super::*;

    #[test]
    fn a_shop_of_any_country_accepts_the_address() {
        for home in Profile::all() {
            let address = in_country(home.code);
            assert!(address.clone().deliverable().is_ok(), "{address:?}");
        }
    }
}
