//! After each count, the shop offers what the shelf of the drill's staff can deliver.

use crate::{
    history::ShopLine,
    verdict::{Outcome, Verdict, Violation},
};

pub const SHELF: &str = "shelf";

pub fn shelf(shop: &[ShopLine]) -> Verdict {
    let mut counts = 0;
    let mut violations = Vec::new();
    for line in shop {
        if let ShopLine::Request(request) = line
            && !request.shelves.is_empty()
        {
            counts += 1;
            let found = guarantees::shelf::check(&request.shelves);
            violations.extend(found.map(|found| Violation {
                what: found.to_string(),
                operations: vec![request.to_string()],
            }));
        }
    }
    if counts == 0 {
        return Verdict::skipped(SHELF, "the history has no count of a shelf");
    }
    let right = counts - violations.len();
    let summary =
        format!("the shop offered the free units of the shelf after {right} of {counts} counts");
    Verdict::new(SHELF, Outcome::Pass, summary, violations)
}

#[cfg(test)]
mod tests {
    use guarantees::shelf::Shelf;

    use super::*;
    use crate::history::Request;

    #[test]
    fn each_planted_fault_has_its_violation() {
        for (kind, offered) in [("offered_beyond_shelf", 4), ("units_lost", 2)] {
            let shelves = vec![Shelf {
                sku: "VASE".to_owned(),
                location: "eu-1".to_owned(),
                physical: 5,
                committed: 1,
                reserved: 1,
                offered,
            }];
            let count = ShopLine::Request(Request {
                shelves,
                ..Request::default()
            });
            assert!(shelf(&[count]).violations[0].what.starts_with(kind));
        }
    }
}
