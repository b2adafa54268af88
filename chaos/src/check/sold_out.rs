//! A sale in which all shoppers want the same product: the shop sells exactly the available units,
//! and reports "sold out" only if that is true.

use crate::history::{FinalState, Out, ShopLine};
use crate::verdict::{Outcome, Verdict, Violation};

pub const SOLD_OUT: &str = "sold_out";

/// `units` were for sale, and `left` of them are unsold.
pub fn sold_out(shop: &[ShopLine], sku: &str, units: u64, left: u64) -> Verdict {
    let mut confirmed = 0_u64;
    let mut refused = 0_u64;
    let mut reserved = 0_u64;
    for line in shop {
        match line {
            ShopLine::Checkout(checkout) if checkout.lines.iter().any(|line| line.sku == sku) => {
                match checkout.out {
                    Out::Ok => confirmed += 1,
                    Out::Insufficient => refused += 1,
                    _ => {}
                }
            }
            ShopLine::Found(found) if found.inventory == FinalState::Sold => {
                reserved += found
                    .reserved
                    .iter()
                    .filter(|line| line.sku == sku)
                    .map(|line| line.qty)
                    .sum::<u64>();
            }
            _ => {}
        }
    }
    let mut violations = Vec::new();
    let mut wrong = |what: String| {
        violations.push(Violation {
            what,
            operations: Vec::new(),
        })
    };
    if reserved > units {
        wrong(format!(
            "{reserved} units of {sku} are in orders, but only {units} were for sale"
        ));
    }
    if refused > 0 && left > 0 {
        wrong(format!(
            "{refused} shoppers saw that {sku} is sold out, but {left} units are left"
        ));
    }
    let summary = format!(
        "orders have {reserved} of {units} units, {left} are left; {confirmed} shoppers saw a confirmation, and {refused} that it is sold out"
    );
    // If units are left, the run did not show what happens at the end of a sale.
    let outcome = if left == 0 && refused > 0 {
        Outcome::Pass
    } else {
        Outcome::Undecided
    };
    Verdict::new(SOLD_OUT, outcome, summary, violations)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Checkout, Found, Line};

    fn shop(accepted: u128, refused: u64) -> Vec<ShopLine> {
        let lines = || {
            vec![Line {
                sku: "cup".to_owned(),
                qty: 1,
            }]
        };
        let checkout = |shopper: u64, out, order| {
            let example = Checkout::example(&format!("k{shopper}"), (1, Some(2)), out);
            ShopLine::Checkout(Checkout {
                shopper,
                lines: lines(),
                order,
                ..example
            })
        };
        let sold = (0..accepted).flat_map(|n| {
            let order = uuid::Uuid::from_u128(n);
            let inventory = FinalState::Sold;
            let found = Found {
                order,
                inventory,
                reserved: lines(),
                recorded: lines(),
                recorded_at: None,
                key: None,
                terms: None,
            };
            [checkout(0, Out::Ok, Some(order)), ShopLine::Found(found)]
        });
        sold.chain((0..refused).map(|n| checkout(n, Out::Insufficient, None)))
            .collect()
    }

    #[test]
    fn a_sale_must_sell_all_units_before_it_is_sold_out() {
        assert_eq!(sold_out(&shop(5, 3), "cup", 5, 0).outcome, Outcome::Pass);
        assert_eq!(
            sold_out(&shop(4, 3), "cup", 5, 0).outcome,
            Outcome::Pass,
            "one shopper left before the answer"
        );
        assert_eq!(
            sold_out(&shop(4, 0), "cup", 5, 1).outcome,
            Outcome::Undecided
        );
        let oversold = sold_out(&shop(6, 3), "cup", 5, 0);
        assert!(
            oversold.violations[0].what.contains("6 units of cup"),
            "{oversold:?}"
        );
        let lied = sold_out(&shop(4, 3), "cup", 5, 1);
        assert!(
            lied.violations[0].what.contains("1 units are left"),
            "{lied:?}"
        );
    }
}
