//! No lost acknowledgement: after the run, the stores still have every purchase and order that was
//! acknowledged.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::history::{Checkout, FinalState, Found, Op, Operation, Out, ShopLine};
use crate::verdict::{Outcome, Verdict, Violation};

pub const NO_LOST_ACK: &str = "no_lost_ack";

/// Returns the verdict and the number of lost operations, which is the RPO. That is known only if the
/// run has looked up every operation.
pub fn no_lost_ack(history: &[Operation], shop: &[ShopLine]) -> (Verdict, Option<u64>) {
    let mut tally = Tally::default();
    sold(history, &mut tally);
    ordered(shop, &mut tally);
    let Tally {
        acknowledged,
        unseen,
        violations,
    } = tally;
    let lost = violations.len() as u64;
    if acknowledged == 0 {
        return (
            Verdict::skipped(NO_LOST_ACK, "no purchase or order was acknowledged"),
            None,
        );
    }
    let summary = match (lost, unseen) {
        (0, 0) => format!("the stores have all {acknowledged} acknowledged purchases and orders"),
        (0, _) => format!(
            "the run did not look up {unseen} of {acknowledged} acknowledged purchases and orders"
        ),
        (_, 0) => format!("{lost} of {acknowledged} acknowledged purchases and orders are lost"),
        _ => format!(
            "{lost} of {acknowledged} acknowledged purchases and orders are lost, and the run did not look up {unseen}"
        ),
    };
    let outcome = if unseen == 0 {
        Outcome::Pass
    } else {
        Outcome::Undecided
    };
    (
        Verdict::new(NO_LOST_ACK, outcome, summary, violations),
        (unseen == 0).then_some(lost),
    )
}

#[derive(Default)]
struct Tally {
    acknowledged: u64,
    /// Operations that the run did not look up afterwards.
    unseen: u64,
    violations: Vec<Violation>,
}

type AckAndStatus<'a> = (Option<&'a Operation>, Option<&'a Operation>);

/// Purchases and confirmed holds of the direct clients.
fn sold(history: &[Operation], tally: &mut Tally) {
    let mut ids: BTreeMap<(&str, &str), AckAndStatus<'_>> = BTreeMap::new();
    for line in history.iter().filter(|line| !line.id.is_empty()) {
        let id = ids.entry((&line.sku, &line.id)).or_default();
        match (line.op, line.out) {
            (Op::Purchase | Op::Confirm, Out::Ok) => id.0 = id.0.or(Some(line)),
            (Op::Status, _)
                if line.final_state().is_some()
                    && id.1.is_none_or(|seen| seen.call < line.call) =>
            {
                id.1 = Some(line)
            }
            _ => {}
        }
    }
    for (accepted, found) in ids.into_values() {
        let Some(accepted) = accepted else { continue };
        tally.acknowledged += 1;
        match found {
            None => tally.unseen += 1,
            Some(found) if found.final_state() == Some(FinalState::Sold) => {}
            Some(found) => tally.violations.push(Violation {
                what: format!(
                    "{} of {} was acknowledged, but is not sold",
                    accepted.id, accepted.sku
                ),
                operations: vec![accepted.to_string(), found.to_string()],
            }),
        }
    }
}

/// Orders of shoppers, which must be in both stores.
fn ordered(shop: &[ShopLine], tally: &mut Tally) {
    let found: BTreeMap<Uuid, &Found> = shop
        .iter()
        .filter_map(|line| match line {
            ShopLine::Found(found) => Some((found.order, found)),
            _ => None,
        })
        .collect();
    let mut orders: BTreeMap<Uuid, &Checkout> = BTreeMap::new();
    for line in shop {
        if let ShopLine::Checkout(
            checkout @ Checkout {
                order: Some(order), ..
            },
        ) = line
        {
            orders.entry(*order).or_insert(checkout);
        }
    }
    for (order, checkout) in orders {
        tally.acknowledged += 1;
        let missing = match found.get(&order) {
            None => {
                tally.unseen += 1;
                continue;
            }
            Some(found) if found.recorded.is_empty() => "PostgreSQL does not have it",
            Some(found) if found.inventory != FinalState::Sold => {
                "the inventory has not sold its units"
            }
            Some(_) => continue,
        };
        let what = format!("order {order} was acknowledged, but {missing}");
        tally.violations.push(Violation {
            what,
            operations: vec![checkout.to_string()],
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::Line;

    fn line(op: Op, call: u64, value: Option<u64>, out: Out) -> Operation {
        Operation {
            value,
            ..Operation::on_cup(op, "a", 2, (call, call + 1), out)
        }
    }

    fn shop(inventory: FinalState, recorded: &[Line]) -> Vec<ShopLine> {
        let lines = vec![Line {
            sku: "cup".to_owned(),
            qty: 2,
        }];
        let order = Uuid::from_u128(7);
        let checkout = Checkout {
            lines,
            order: Some(order),
            ..Checkout::example("k", (1, Some(2)), Out::Ok)
        };
        let reserved = checkout.lines.clone();
        let recorded = recorded.to_vec();
        let found = Found {
            order,
            inventory,
            reserved,
            recorded,
            recorded_at: None,
            key: None,
            terms: None,
        };
        vec![ShopLine::Checkout(checkout), ShopLine::Found(found)]
    }

    #[test]
    fn reports_a_lost_purchase() {
        let bought = line(Op::Purchase, 1, None, Out::Ok);
        let sold = line(Op::Status, 5, Some(2), Out::Ok);
        assert_eq!(
            no_lost_ack(&[bought.clone(), sold], &[]).0.outcome,
            Outcome::Pass
        );
        assert_eq!(
            no_lost_ack(std::slice::from_ref(&bought), &[]).0.outcome,
            Outcome::Undecided
        );
        let (verdict, lost) = no_lost_ack(
            &[bought.clone(), line(Op::Status, 5, None, Out::NotFound)],
            &[],
        );
        assert_eq!(verdict.outcome, Outcome::Fail);
        assert_eq!(lost, Some(1));
        assert_eq!(verdict.violations[0].operations.len(), 2);
        assert_eq!(no_lost_ack(&[], &[]).0.outcome, Outcome::Skipped);
    }

    #[test]
    fn an_acknowledged_order_must_be_in_both_stores() {
        let recorded = vec![Line {
            sku: "cup".to_owned(),
            qty: 2,
        }];
        assert_eq!(
            no_lost_ack(&[], &shop(FinalState::Sold, &recorded))
                .0
                .outcome,
            Outcome::Pass
        );
        for (inventory, recorded, what) in [
            (FinalState::Sold, &[][..], "PostgreSQL does not have it"),
            (
                FinalState::Released,
                &recorded[..],
                "has not sold its units",
            ),
        ] {
            let (verdict, lost) = no_lost_ack(&[], &shop(inventory, recorded));
            assert_eq!(verdict.outcome, Outcome::Fail);
            assert_eq!(lost, Some(1));
            assert!(
                verdict.violations[0].what.contains(what)
                    && verdict.violations[0].operations[0].contains("key k")
            );
        }
    }
}
