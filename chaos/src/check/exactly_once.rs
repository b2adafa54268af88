//! Exactly once: each idempotency key has one order, and each command id has one result. A retry
//! gets the first response again, and takes no more units.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::verdict::{Outcome, Verdict, Violation};
use crate::{
    history::{Checkout, FinalState, Found, Line, Op, Operation, Out, ShopLine},
    run::Fault,
};

pub const EXACTLY_ONCE: &str = "exactly_once";

/// No fault excuses a violation.
pub fn exactly_once(history: &[Operation], shop: &[ShopLine], _faults: &[Fault]) -> Verdict {
    let mut violations = Vec::new();
    let commands = of_commands(history, &mut violations);
    let keys = of_keys(shop, &mut violations);
    if commands + keys == 0 {
        return Verdict::skipped(EXACTLY_ONCE, "no command and no checkout has a result");
    }
    let summary = match violations.len() {
        0 => format!("each of {commands} commands and {keys} keys has one result"),
        wrong => format!(
            "{wrong} of {} commands and keys have contradicting results",
            commands + keys
        ),
    };
    Verdict::new(EXACTLY_ONCE, Outcome::Pass, summary, violations)
}

/// Returns the number of commands with a result.
fn of_commands(history: &[Operation], into: &mut Vec<Violation>) -> u64 {
    let mut commands: BTreeMap<(&str, &str, Op), Vec<&Operation>> = BTreeMap::new();
    for line in history.iter().filter(|line| !line.id.is_empty()) {
        commands
            .entry((&line.sku, &line.id, line.op))
            .or_default()
            .push(line);
    }
    let mut known = 0;
    for ((sku, id, op), lines) in &commands {
        let remembered = |line: &&&Operation| match op {
            Op::Receive | Op::Reserve | Op::Purchase => line.is_decided(),
            _ => line.out == Out::Ok,
        };
        let mut decided = lines.iter().filter(remembered);
        let Some(first) = decided.next() else {
            continue;
        };
        known += 1;
        let other = |line: &&&Operation| {
            first.out != line.out
                || (*op != Op::Status
                    && first
                        .ver
                        .zip(line.ver)
                        .is_some_and(|(one, other)| one != other))
        };
        if let Some(other) = decided.find(other) {
            let what = format!("{op:?} {id} of {sku} has two different results");
            into.push(Violation {
                what,
                operations: vec![first.to_string(), other.to_string()],
            });
        }
        check_sold_units(&commands, (sku, id, *op), first, into);
    }
    known
}

/// An id must sell exactly the requested units.
fn check_sold_units(
    commands: &BTreeMap<(&str, &str, Op), Vec<&Operation>>,
    (sku, id, op): (&str, &str, Op),
    status: &Operation,
    into: &mut Vec<Violation>,
) {
    if op != Op::Status || status.final_state() != Some(FinalState::Sold) {
        return;
    }
    let of = |op| commands.get(&(sku, id, op)).and_then(|lines| lines.first());
    let Some(asked) = of(Op::Purchase).or_else(|| of(Op::Reserve)) else {
        return;
    };
    let sold = status.value.unwrap_or_default();
    if sold != asked.qty {
        let what = format!("{id} of {sku}: {} requested, but {sold} sold", asked.qty);
        into.push(Violation {
            what,
            operations: vec![asked.to_string(), status.to_string()],
        });
    }
}

/// Returns the number of keys with a result.
fn of_keys(shop: &[ShopLine], into: &mut Vec<Violation>) -> u64 {
    let mut keys: BTreeMap<(u64, &str), Vec<&Checkout>> = BTreeMap::new();
    let mut found: BTreeMap<Uuid, &Found> = BTreeMap::new();
    let mut recorded: BTreeMap<&str, Vec<Uuid>> = BTreeMap::new();
    for line in shop {
        match line {
            ShopLine::Checkout(checkout) => keys
                .entry((checkout.shopper, &checkout.key))
                .or_default()
                .push(checkout),
            ShopLine::Found(of) => {
                found.insert(of.order, of);
                if let Some(key) = &of.key {
                    recorded.entry(key).or_default().push(of.order);
                }
            }
            ShopLine::Look(_) | ShopLine::Level(_) | ShopLine::Request(_) => {}
        }
    }
    let mut known = 0;
    let mut owner: BTreeMap<Uuid, &Checkout> = BTreeMap::new();
    for ((shopper, key), attempts) in &keys {
        let decided: Vec<&&Checkout> = attempts
            .iter()
            .filter(|attempt| matches!(attempt.out, Out::Ok | Out::Insufficient))
            .collect();
        // PostgreSQL also has orders whose response was lost.
        let mut orders: BTreeSet<Uuid> =
            decided.iter().filter_map(|attempt| attempt.order).collect();
        orders.extend(recorded.get(key).into_iter().flatten());
        known += u64::from(!decided.is_empty() || !orders.is_empty());
        if orders.len() > 1 || decided.windows(2).any(|pair| pair[0].out != pair[1].out) {
            let what = match orders.len() {
                2.. => format!(
                    "shopper {shopper} has {} orders for key {key}: {orders:?}",
                    orders.len()
                ),
                _ => format!("shopper {shopper} was both accepted and refused with key {key}"),
            };
            into.push(Violation {
                what,
                operations: attempts.iter().map(ToString::to_string).collect(),
            });
        }
        let Some(first) = decided.first() else {
            continue;
        };
        let Some(order) = first.order else { continue };
        if let Some(other) = owner.insert(order, first) {
            let what = format!("two keys have the order {order}");
            into.push(Violation {
                what,
                operations: vec![other.to_string(), first.to_string()],
            });
        }
        of_cart(first, into);
        of_units(first, found.get(&order).copied(), into);
    }
    known
}

fn units(lines: &[Line]) -> BTreeMap<&str, u64> {
    let mut units: BTreeMap<&str, u64> = BTreeMap::new();
    lines
        .iter()
        .for_each(|line| *units.entry(&line.sku).or_default() += line.qty);
    units
}

/// An order must have the units of the cart.
fn of_cart(accepted: &Checkout, into: &mut Vec<Violation>) {
    let cart = units(&accepted.cart);
    let ordered = units(&accepted.lines);
    if cart != ordered {
        let what = format!(
            "shopper {} put {cart:?} into the cart, but the order has {ordered:?}",
            accepted.shopper
        );
        into.push(Violation {
            what,
            operations: vec![accepted.to_string()],
        });
    }
}

/// Both stores must have the units that the shop confirmed to the shopper.
fn of_units(asked: &Checkout, found: Option<&Found>, into: &mut Vec<Violation>) {
    let Some(found) = found else { return };
    let wanted = units(&asked.lines);
    for (store, lines) in [
        ("the inventory reserved", &found.reserved),
        ("PostgreSQL has", &found.recorded),
    ] {
        let has = units(lines);
        if !has.is_empty() && has != wanted {
            let what = format!(
                "order {}: the shop confirmed {wanted:?}, but {store} {has:?}",
                found.order
            );
            into.push(Violation {
                what,
                operations: vec![asked.to_string()],
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(key: &str, out: Out, order: Option<u128>) -> Checkout {
        let order = order.map(Uuid::from_u128);
        let lines = vec![Line {
            sku: "cup".to_owned(),
            qty: 2,
        }];
        Checkout {
            cart: lines.clone(),
            lines,
            order,
            ..Checkout::example(key, (1, Some(2)), out)
        }
    }

    fn wrong(attempts: Vec<Checkout>, found: Option<(u64, u64)>) -> Option<String> {
        let line = |qty| {
            vec![Line {
                sku: "cup".to_owned(),
                qty,
            }]
        };
        let found = found.map(|(reserved, recorded)| {
            let order = Uuid::from_u128(7);
            let inventory = FinalState::Sold;
            let reserved = line(reserved);
            let recorded = line(recorded);
            ShopLine::Found(Found {
                order,
                inventory,
                reserved,
                recorded,
                recorded_at: None,
                key: Some("k".to_owned()),
                terms: None,
            })
        });
        let shop: Vec<ShopLine> = attempts
            .into_iter()
            .map(ShopLine::Checkout)
            .chain(found)
            .collect();
        exactly_once(&[], &shop, &[])
            .violations
            .first()
            .map(|violation| violation.what.clone())
    }

    #[test]
    fn each_key_has_one_order_and_one_result() {
        let first = attempt("k", Out::Ok, Some(7));
        let lost = attempt("k", Out::Unknown, None);
        assert_eq!(
            wrong(
                vec![lost.clone(), first.clone(), first.clone()],
                Some((2, 2))
            ),
            None
        );
        let said = |attempts, found| wrong(attempts, found).unwrap();
        assert!(
            said(vec![first.clone(), attempt("k", Out::Ok, Some(8))], None)
                .contains("2 orders for key k")
        );
        assert!(
            said(
                vec![first.clone(), attempt("k", Out::Insufficient, None)],
                None
            )
            .contains("accepted and refused")
        );
        assert!(
            said(vec![first.clone(), attempt("l", Out::Ok, Some(7))], None)
                .contains("two keys have the order")
        );
        assert!(said(vec![first.clone()], Some((2, 4))).contains("PostgreSQL has {\"cup\": 4}"));
        assert!(said(vec![first.clone()], Some((4, 2))).contains("the inventory reserved"));
        let cart = |qty| Checkout {
            cart: vec![Line {
                sku: "cup".to_owned(),
                qty,
            }],
            ..first.clone()
        };
        assert!(
            said(vec![cart(1)], Some((2, 2)))
                .contains("put {\"cup\": 1} into the cart, but the order has {\"cup\": 2}")
        );
        // PostgreSQL has the order 7 for this key, but its response was lost.
        assert!(
            said(vec![lost, attempt("k", Out::Ok, Some(8))], Some((2, 2)))
                .contains("2 orders for key k")
        );
    }

    #[test]
    fn no_fault_excuses_an_order_that_lacks_units() {
        let mut order = attempt("k", Out::Ok, Some(7));
        order.cart[0].qty = 3;
        let fault = Fault {
            name: "process.kill".to_owned(),
            target: "redis-eu".to_owned(),
            ..Fault::default()
        };
        let verdict = exactly_once(&[], &[ShopLine::Checkout(order)], &[fault]);
        assert_eq!(verdict.outcome, Outcome::Fail);
    }

    #[test]
    fn each_id_has_one_result_and_takes_its_units_once() {
        let line = |op, out, ver, value| {
            let sku = "cup".to_owned();
            let id = "a".to_owned();
            Operation {
                client: 1,
                op,
                sku,
                id,
                qty: 2,
                call: 1,
                ret: Some(2),
                out,
                value,
                ver,
            }
        };
        let bought = line(Op::Purchase, Out::Ok, Some(3), None);
        let sold = |units| line(Op::Status, Out::Ok, Some(3), Some(units));
        assert_eq!(
            exactly_once(&[bought.clone(), bought.clone(), sold(2)], &[], &[]).outcome,
            Outcome::Pass
        );
        for planted in [
            line(Op::Purchase, Out::Ok, Some(4), None),
            line(Op::Purchase, Out::Insufficient, None, None),
            sold(4),
        ] {
            let verdict = exactly_once(&[bought.clone(), planted], &[], &[]);
            assert!(
                verdict.outcome == Outcome::Fail && verdict.violations[0].operations.len() == 2,
                "{verdict:?}"
            );
        }
    }
}
