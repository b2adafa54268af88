//! The header `Prefer: locations="hamburg eu"` (RFC 7240) of reservations, purchases and batches.
//!
//! Lines that name no locations then come from as few locations as possible, the preferred ones first.
//! `eu` also names `eu-1`.

use storefront_types::LocationId;

pub const PREFER_HEADER: &str = "prefer";

/// Further locations are ignored.
pub const MAX_PREFERRED: usize = 64;

/// `None` if the header has no such preference.
pub fn parse_preference(header: &str) -> Option<Vec<LocationId>> {
    let mut preferences = header.split(',');
    let names = preferences.find_map(|one| one.trim().strip_prefix("locations="))?;
    let names = names.trim_matches('"').split(' ').take(MAX_PREFERRED);
    Some(names.filter_map(|name| name.parse().ok()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_keeps_its_locations_beside_other_preferences() {
        let locations: Vec<LocationId> = ["hamburg", "eu"].map(|at| at.parse().unwrap()).into();
        let header = r#"respond-async, locations="hamburg eu""#;
        assert_eq!(parse_preference(header), Some(locations));
        assert_eq!(parse_preference("respond-async"), None);
    }
}
