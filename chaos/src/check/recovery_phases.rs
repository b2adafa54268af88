//! Measures how long the backlog of orders and the lag of replicas lasted after a fault. Pure.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::{
    history::{Out, ShopLine},
    run::{Fault, Replicas},
};

/// Begin and end in milliseconds. `None`: it lasted until the end of the run.
type Time = (u64, Option<u64>);

/// For each accepted order, the time between the response and the record in PostgreSQL. An order
/// that is recorded before the response is not in the list.
pub(super) fn waits(shop: &[ShopLine]) -> Vec<Time> {
    let mut accepted: BTreeMap<Uuid, u64> = BTreeMap::new();
    for line in shop {
        let ShopLine::Checkout(checkout) = line else {
            continue;
        };
        if let (Out::Ok, Some(order), Some(ret)) = (checkout.out, checkout.order, checkout.ret) {
            let first = accepted.entry(order).or_insert(ret);
            *first = ret.min(*first);
        }
    }
    let wait = |line: &ShopLine| {
        let ShopLine::Found(found) = line else {
            return None;
        };
        let ret = *accepted.get(&found.order)?;
        match found.recorded_at {
            Some(at) => (at > ret).then_some((ret / 1_000_000, Some(at / 1_000_000))),
            // Without a time, only a missing record counts as waiting.
            None => found.recorded.is_empty().then_some((ret / 1_000_000, None)),
        }
    };
    let mut waits: Vec<Time> = shop.iter().filter_map(wait).collect();
    waits.sort_unstable();
    waits
}

/// The waits that took more than twice the longest one before the first fault. A healthy region
/// without the database also answers before it records, and under load these waits overlap forever.
pub(super) fn unusual(mut waits: Vec<Time>, faults: &[Fault]) -> Vec<Time> {
    let first_ms = faults.iter().map(|fault| fault.from_ms).min();
    let before = |(from, to): &Time| to.filter(|to| Some(*to) <= first_ms).map(|to| to - from);
    let usual = waits.iter().filter_map(before).max().unwrap_or_default();
    waits.retain(|(from, to)| to.is_none_or(|to| to - from > 2 * usual));
    waits
}

/// Time from the fault until all replicas were in sync. `Some(0)`: none fell behind. `None`: some
/// were behind at the end, or there are no measurements.
pub(super) fn in_sync(fault: &Fault, replicas: &[Replicas]) -> Option<u64> {
    let first = replicas.first()?;
    let until = |at: usize| replicas.get(at + 1).map(|next| next.at_ms);
    let mut behind: Vec<Time> = Vec::new();
    for (at, replica) in replicas
        .iter()
        .enumerate()
        .filter(|(_, replica)| !replica.in_sync)
    {
        behind.push((replica.at_ms, until(at)));
    }
    (first.at_ms <= fault.from_ms).then(|| backlog(fault, &behind))?
}

/// Time from the fault until the end of its backlog. `Some(0)`: there was none. `None`: it lasted
/// until the run ended.
///
/// `times` is sorted. The backlog has those that begin during the fault, or before the earlier ones
/// end.
pub(super) fn backlog(fault: &Fault, times: &[Time]) -> Option<u64> {
    let mut until = fault.from_ms;
    let healed = fault.to_ms.unwrap_or(u64::MAX);
    for (from, to) in times {
        if to.is_some_and(|to| to <= fault.from_ms) {
            continue;
        }
        if *from > healed.max(until) {
            break;
        }
        until = until.max((*to)?);
    }
    Some(until - fault.from_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Checkout, FinalState, Found, Line};

    fn fault() -> Fault {
        Fault {
            from_ms: 1_000,
            to_ms: Some(2_000),
            ..Fault::default()
        }
    }

    #[test]
    fn the_backlog_includes_orders_that_arrive_before_it_is_empty() {
        assert_eq!(backlog(&fault(), &[]), Some(0));
        assert_eq!(
            backlog(&fault(), &[(100, Some(900))]),
            Some(0),
            "it ended before the fault"
        );
        assert_eq!(
            backlog(&fault(), &[(900, Some(1_100)), (1_500, Some(2_500))]),
            Some(1_500)
        );
        // The order at 2,400 ms joins the backlog. At 3,100 ms, the backlog is already empty.
        let behind = [
            (1_500, Some(2_500)),
            (2_400, Some(3_000)),
            (3_100, Some(4_000)),
        ];
        assert_eq!(backlog(&fault(), &behind), Some(2_000));
        assert_eq!(
            backlog(&fault(), &[(1_500, Some(2_500)), (1_600, None)]),
            None
        );
    }

    #[test]
    fn usual_waits_are_no_backlog() {
        let steady = || (0..100).map(|n| (n * 100, Some(n * 100 + 150 + n % 3 * 50)));
        let backlog_with = |late: &[Time]| {
            let mut waits: Vec<Time> = steady().chain(late.iter().copied()).collect();
            waits.sort_unstable();
            backlog(&fault(), &unusual(waits, &[fault()]))
        };
        assert_eq!(backlog_with(&[]), Some(0));
        assert_eq!(backlog_with(&[(1_200, Some(2_700))]), Some(1_700));
        assert_eq!(backlog_with(&[(1_200, None)]), None);
    }

    #[test]
    fn an_order_waits_from_the_response_to_its_record() {
        let order = Uuid::from_u128(7);
        let checkout = |ret_ms: u64| {
            let ret = Some(ret_ms * 1_000_000);
            let accepted = Checkout::example("k", (0, ret), Out::Ok);
            ShopLine::Checkout(Checkout {
                order: Some(order),
                status: Some(202),
                ..accepted
            })
        };
        let found = |recorded_at: Option<u64>, units: u64| {
            let recorded = (0..units)
                .map(|_| Line {
                    sku: "cup".to_owned(),
                    qty: 1,
                })
                .collect();
            let recorded_at = recorded_at.map(|ms| ms * 1_000_000);
            let inventory = FinalState::Sold;
            let reserved = Vec::new();
            ShopLine::Found(Found {
                order,
                inventory,
                reserved,
                recorded,
                recorded_at,
                key: None,
                terms: None,
            })
        };
        let waits_of = |found: ShopLine| waits(&[checkout(700), checkout(500), found]);
        assert_eq!(waits_of(found(Some(900), 1)), [(500, Some(900))]);
        assert_eq!(
            waits_of(found(Some(400), 1)),
            [],
            "recorded before the response"
        );
        assert_eq!(waits_of(found(None, 0)), [(500, None)]);
        assert_eq!(waits_of(found(None, 1)), [], "recorded at an unknown time");
    }

    #[test]
    fn replicas_are_in_sync_when_the_last_one_is() {
        let replica = |of: &[(u64, bool)]| {
            of.iter()
                .map(|(at_ms, in_sync)| Replicas {
                    at_ms: *at_ms,
                    in_sync: *in_sync,
                })
                .collect::<Vec<_>>()
        };
        let in_sync = |of: &[(u64, bool)]| in_sync(&fault(), &replica(of));
        assert_eq!(in_sync(&[]), None, "no measurements");
        assert_eq!(in_sync(&[(0, true)]), Some(0));
        assert_eq!(
            in_sync(&[(0, false), (300, true)]),
            Some(0),
            "the lag ended before the fault"
        );
        assert_eq!(
            in_sync(&[(0, true), (1_100, false), (2_600, true), (9_000, false)]),
            Some(1_600)
        );
        assert_eq!(
            in_sync(&[
                (0, true),
                (1_100, false),
                (1_300, true),
                (1_400, false),
                (1_700, true)
            ]),
            Some(700)
        );
        assert_eq!(in_sync(&[(0, true), (1_100, false)]), None);
    }
}
