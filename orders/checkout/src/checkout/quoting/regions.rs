//! The region of an address, as prices use it. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use texts::{postcode, region};

/// A postcode that names a region stands in for a missing one.
pub(crate) fn given_or_derived(
    country: &str,
    region: Option<&str>,
    postal_code: &str,
) -> Option<String> {
    let derived = || postcode::region_of(country, &postcode::written(country, postal_code));
    match region.filter(|region| !region.trim().is_empty()) {
        Some(given) => Some(given.to_owned()),
        None => derived().map(str::to_owned),
    }
}

/// The same for all spellings of a region.
pub(super) fn code(country: &str, typed: &str) -> String {
    let written = region::written(country, typed).unwrap_or_else(|_| typed.to_owned());
    region::compared(country, &written)
}
