//! The shop offers what its shelves have beyond committed and reserved units: never more at any
//! location, and no less in total.

use serde::{Deserialize, Serialize};

use crate::Violation;

/// One SKU at one location, at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shelf {
    pub sku: String,
    pub location: String,
    /// The units that are really there, whatever the shop believes.
    pub physical: u64,
    /// Sold, and neither shipped nor restocked.
    pub committed: u64,
    pub reserved: u64,
    pub offered: u64,
}

/// What one location lacks is kept back at the others.
fn free(shelves: &[Shelf]) -> u64 {
    let physical: u64 = shelves.iter().map(|at| at.physical).sum();
    physical.saturating_sub(shelves.iter().map(|at| at.committed + at.reserved).sum())
}

fn offered(shelves: &[Shelf]) -> u64 {
    shelves.iter().map(|at| at.offered).sum()
}

fn violation(kind: &'static str, shelves: &[Shelf]) -> Violation {
    let locations: Vec<&str> = shelves.iter().map(|at| at.location.as_str()).collect();
    let what = format!(
        "{} units are free at {}, but the shop offers {}",
        free(shelves),
        locations.join(" and "),
        offered(shelves)
    );
    Violation::new(kind, &shelves[0].sku, what)
}

/// `shelves` are all locations of one SKU.
pub fn excess(shelves: &[Shelf]) -> Option<Violation> {
    let mut each_and_all = shelves.chunks(1).chain([shelves]);
    let wrong = each_and_all.find(|part| offered(part) > free(part))?;
    Some(violation("offered_beyond_shelf", wrong))
}

/// Also finds lost units, so those of an unfinished restock must count as committed.
pub fn check(shelves: &[Shelf]) -> Option<Violation> {
    let is_lost = offered(shelves) < free(shelves);
    excess(shelves).or_else(|| is_lost.then(|| violation("units_lost", shelves)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each location has promised four units.
    fn kind(levels: &[(u64, u64)]) -> Option<&'static str> {
        let shelf = |&(physical, offered): &(u64, u64)| Shelf {
            sku: "VASE".to_owned(),
            location: "eu-1".to_owned(),
            physical,
            committed: 3,
            reserved: 1,
            offered,
        };
        Some(check(&Vec::from_iter(levels.iter().map(shelf)))?.kind)
    }

    #[test]
    fn the_shop_offers_exactly_the_free_units() {
        assert_eq!(kind(&[]), None);
        assert_eq!(kind(&[(5, 1)]), None);
        assert_eq!(kind(&[(5, 2)]), Some("offered_beyond_shelf"));
        assert_eq!(kind(&[(5, 0)]), Some("units_lost"));
        assert_eq!(kind(&[(5, 2), (5, 0)]), Some("offered_beyond_shelf"));
    }

    #[test]
    fn a_shortfall_is_kept_back_elsewhere() {
        assert_eq!(kind(&[(3, 0), (6, 1)]), None);
        assert_eq!(kind(&[(3, 0), (6, 2)]), Some("offered_beyond_shelf"));
    }
}
