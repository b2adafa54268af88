//! Compares each view of a cart with its acknowledged changes. The times of the faults decide which
//! changes may be lost.

use std::collections::BTreeMap;

use guarantees::cart::{self, Durability, Edit, Step};

use crate::{
    history::{Heard, ShopLine},
    run::Fault,
    verdict::{Outcome, Verdict, Violation},
};

pub const CART_CHANGES: &str = "cart_changes";

/// `orders` saves carts in PostgreSQL every half second. The rest is for a far or busy region.
const SAVED_MS: u64 = 1_500;

/// After a fault heals, circuit breakers may avoid its target for this long.
const AVOIDED_MS: u64 = 10_000;

/// These faults stop a process once. A change that is acknowledged meanwhile took another way.
const STOPS: [&str; 3] = ["process.kill", "process.stop", "process.pause"];

/// These faults cut links between regions, whatever their target is.
const BETWEEN_REGIONS: [&str; 3] = ["partition.halves", "partition.bridge", "partition.ring"];

pub fn cart_changes(shop: &[ShopLine], faults: &[Fault]) -> Verdict {
    let mut carts: BTreeMap<(u64, u32), Vec<&ShopLine>> = BTreeMap::new();
    for line in shop {
        let cart = match line {
            ShopLine::Request(request) => request.shopper.map(|of| (of, request.session)),
            ShopLine::Checkout(checkout) => {
                let confirmed = checkout.confirmed.as_ref();
                confirmed.map(|confirmed| (checkout.shopper, confirmed.session))
            }
            ShopLine::Found(_) | ShopLine::Look(_) | ShopLine::Level(_) => None,
        };
        if let Some(cart) = cart {
            carts.entry(cart).or_default().push(line);
        }
    }
    let mut views = 0;
    let mut changes = 0;
    let mut excused = 0;
    let mut violations = Vec::new();
    for ((shopper, _), lines) in &carts {
        let steps = steps(lines, faults);
        for step in &steps {
            match step {
                Step::Saw(_) => views += 1,
                Step::Changed { durability, .. } => {
                    changes += 1;
                    excused += u64::from(*durability == Durability::MayBeLost);
                }
            }
        }
        let found = cart::check(&format!("shopper {shopper}"), &steps);
        violations.extend(found.map(|found| Violation {
            what: found.to_string(),
            operations: lines.iter().filter_map(|line| text(line)).collect(),
        }));
    }
    if views == 0 {
        return Verdict::skipped(CART_CHANGES, "the history has no view of a cart");
    }
    let summary = match violations.len() {
        0 => format!(
            "{views} views show the changes of their carts; a fault may have hit {excused} of {changes} changes before they were saved"
        ),
        wrong => format!("{wrong} of {} carts differ from their changes", carts.len()),
    };
    Verdict::new(CART_CHANGES, Outcome::Pass, summary, violations)
}

fn text(line: &ShopLine) -> Option<String> {
    match line {
        ShopLine::Request(request) => Some(request.to_string()),
        ShopLine::Checkout(checkout) => Some(checkout.to_string()),
        ShopLine::Found(_) | ShopLine::Look(_) | ShopLine::Level(_) => None,
    }
}

/// Call and return in milliseconds.
fn times(line: &ShopLine) -> (u64, u64) {
    let (call, ret) = match line {
        ShopLine::Request(request) => (request.call, request.ret),
        ShopLine::Checkout(checkout) => (checkout.call, checkout.ret.unwrap_or(checkout.call)),
        ShopLine::Found(_) | ShopLine::Look(_) | ShopLine::Level(_) => (0, 0),
    };
    (call / 1_000_000, ret / 1_000_000)
}

/// `lines` are the requests of one session, in order.
fn steps(lines: &[&ShopLine], faults: &[Fault]) -> Vec<Step> {
    let mut steps = Vec::new();
    let mut region = "";
    for (nth, line) in lines.iter().enumerate() {
        let next = lines.get(nth + 1);
        let acknowledged = |region| {
            let next_ms = next.map(|next| times(next).0);
            let last_ms = lines.last().map_or(0, |last| times(last).1);
            match is_unreadable(region, (times(line).0, last_ms), faults) {
                true => Durability::MayBeLost,
                false => durability(region, times(line), next_ms, faults),
            }
        };
        match line {
            ShopLine::Request(request) => {
                region = &request.cart_region;
                let durability = match request.status {
                    Some(..400) => Some(acknowledged(region)),
                    Some(400..500) => None,
                    _ => Some(Durability::Unanswered),
                };
                if let (Some(change), Some(durability)) = (&request.change, durability) {
                    steps.push(Step::Changed {
                        sku: change.sku.clone(),
                        edit: change.edit,
                        durability,
                    });
                }
                steps.extend(request.shown.clone().map(Step::Saw));
            }
            ShopLine::Checkout(checkout) => {
                let is_repeated = lines[nth + 1..].iter().any(
                    |later| matches!(later, ShopLine::Checkout(later) if later.key == checkout.key),
                );
                let durability = match checkout.confirmed.as_ref().map(|of| of.heard) {
                    _ if is_repeated => continue,
                    Some(Heard::Order) => acknowledged(region),
                    Some(Heard::PaymentPage | Heard::Unknown) => Durability::Unanswered,
                    Some(Heard::SoldOut | Heard::Declined | Heard::Changed) | None => continue,
                };
                steps.extend(checkout.lines.iter().map(|line| Step::Changed {
                    sku: line.sku.clone(),
                    edit: Edit::Buy(line.qty),
                    durability,
                }));
            }
            ShopLine::Found(_) | ShopLine::Look(_) | ShopLine::Level(_) => {}
        }
    }
    steps
}

/// Until PostgreSQL has a change, only the Redis of `region` knows it. `next_ms` is the shopper's
/// next request.
fn durability(
    region: &str,
    (call_ms, ret_ms): (u64, u64),
    next_ms: Option<u64>,
    faults: &[Fault],
) -> Durability {
    let over_ms = |fault: &Fault| fault.to_ms.map_or(u64::MAX, |to_ms| to_ms + AVOIDED_MS);
    let is_near = |fault: &Fault, saved_ms| fault.from_ms <= saved_ms && call_ms <= over_ms(fault);
    let mut saved_ms = ret_ms + SAVED_MS;
    for fault in faults.iter().filter(|fault| delays_saving(fault)) {
        if is_near(fault, saved_ms) {
            saved_ms = saved_ms.max(over_ms(fault));
        }
    }
    // Near a fault, the next request may go to another region.
    let is_needed_early = next_ms.is_some_and(|next_ms| next_ms < saved_ms);
    let hits = |fault: &Fault| {
        let is_stopped_before = STOPS.contains(&fault.name.as_str()) && fault.from_ms < call_ms;
        hides_carts(fault, region)
            && is_near(fault, saved_ms)
            && (is_needed_early || !is_stopped_before)
    };
    match faults.iter().any(hits) {
        true => Durability::MayBeLost,
        false => Durability::Saved,
    }
}

/// A limit of guarantee 4: while both the cart's region and PostgreSQL are gone, no region can read even
/// a saved change. The times are those of the change, and of the shopper's last request.
fn is_unreadable(region: &str, (call_ms, last_ms): (u64, u64), faults: &[Fault]) -> bool {
    faults.iter().any(|fault| {
        let begins_later = (call_ms..=last_ms).contains(&fault.from_ms);
        begins_later && hides_carts(fault, region) && delays_saving(fault)
    })
}

/// A partition separates some region from the primary, or that from its synchronous standby.
fn delays_saving(fault: &Fault) -> bool {
    let has_database = |name: &str| name.starts_with("postgres") || name.starts_with("haproxy");
    BETWEEN_REGIONS.contains(&fault.name.as_str()) || fault.target.split(", ").any(has_database)
}

/// An empty `region` stands for any.
fn hides_carts(fault: &Fault, region: &str) -> bool {
    let has_carts = |name: &str| match name.split_once('-') {
        Some(("redis" | "orders", rest)) => rest.starts_with(region),
        _ => false,
    };
    // An edge without links to the home region uses another one.
    let cuts_edge = !STOPS.contains(&fault.name.as_str()) && !fault.without.is_empty();
    BETWEEN_REGIONS.contains(&fault.name.as_str())
        || cuts_edge
        || fault.target.split(", ").any(has_carts)
}

#[cfg(test)]
mod tests {
    use guarantees::Units;

    use super::*;
    use crate::history::{Change, Request};

    fn request(at_ms: u64, edit: Option<Edit>, sofas: u64) -> ShopLine {
        let sku = "sofa".to_owned();
        let shown: Units = (sofas > 0)
            .then(|| (sku.clone(), sofas))
            .into_iter()
            .collect();
        ShopLine::Request(Request {
            shopper: Some(1),
            cart_region: "us".to_owned(),
            call: at_ms * 1_000_000,
            ret: (at_ms + 10) * 1_000_000,
            status: Some(200),
            change: edit.map(|edit| Change { sku, edit }),
            shown: Some(shown),
            ..Request::default()
        })
    }

    /// A sofa is removed at 30 s, and is back at `look_ms`. Each fault lasts 4 s.
    fn outcome(look_ms: u64, faults: &[(&str, &str, u64)]) -> Outcome {
        let fault = |(name, target, from_ms): &(&str, &str, u64)| Fault {
            name: (*name).to_owned(),
            target: (*target).to_owned(),
            from_ms: *from_ms,
            to_ms: Some(from_ms + 4_000),
            ..Fault::default()
        };
        let history = [
            request(0, Some(Edit::Add(1)), 1),
            request(30_000, Some(Edit::Set(0)), 0),
            request(look_ms, None, 1),
        ];
        cart_changes(&history, &faults.iter().map(fault).collect::<Vec<_>>()).outcome
    }

    #[test]
    fn a_removed_line_may_return_only_if_a_fault_hit_the_unsaved_removal() {
        let kill = |target, from_ms| outcome(40_000, &[("process.kill", target, from_ms)]);
        assert_eq!(outcome(40_000, &[]), Outcome::Fail);
        assert_eq!(kill("redis-us", 30_300), Outcome::Pass);
        assert_eq!(kill("redis-us", 33_000), Outcome::Fail);
        assert_eq!(kill("redis-eu", 30_300), Outcome::Fail);
        assert_eq!(kill("inventory-us", 30_300), Outcome::Fail);
    }

    #[test]
    fn a_unit_that_nobody_added_is_a_violation() {
        let history = [request(0, Some(Edit::Add(1)), 1), request(9_000, None, 2)];
        let found = cart_changes(&history, &[]).violations;
        assert!(found[0].what.starts_with("cart_differs"), "{found:?}");
    }

    #[test]
    fn a_removal_during_an_outage_of_the_home_region_stays() {
        let outage = [("process.kill", "orders-us, orders-us-2", 29_000)];
        assert_eq!(outcome(40_000, &outage), Outcome::Fail);
        assert_eq!(outcome(30_200, &outage), Outcome::Pass);
    }

    #[test]
    fn a_saved_change_is_hidden_only_if_its_region_fails_together_with_postgresql() {
        let kill = |target, from_ms| outcome(40_000, &[("process.kill", target, from_ms)]);
        assert_eq!(kill("postgres, redis-us", 38_000), Outcome::Pass);
        assert_eq!(kill("postgres, redis-eu", 38_000), Outcome::Fail);
        assert_eq!(kill("postgres, redis-us", 45_000), Outcome::Fail);
        let split = |from_ms| outcome(40_000, &[("partition.halves", "inventory-us", from_ms)]);
        assert_eq!(split(38_000), Outcome::Pass);
        assert_eq!(split(45_000), Outcome::Fail);
    }

    #[test]
    fn without_postgresql_a_change_stays_unsaved() {
        let database = ("process.pause", "postgres", 29_500);
        let redis = ("process.kill", "redis-us", 33_000);
        assert_eq!(outcome(50_000, &[database]), Outcome::Fail);
        assert_eq!(outcome(50_000, &[database, redis]), Outcome::Pass);
    }
}
