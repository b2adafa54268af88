//! Compares one order in both stores: the reservation in the inventory, and the order in
//! PostgreSQL.

use inventory_api::ReservationState;
use uuid::Uuid;

use crate::difference::{Difference, Lines};

/// The inventory forgets a reservation this long after it was acknowledged, released or expired.
const REMEMBERED_MS: u64 = 48 * 60 * 60 * 1_000;

/// Maximum difference between the clocks of a service and the inventory.
const SKEW_MS: u64 = 5 * 60 * 1_000;

/// A reservation in the inventory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReservationSummary {
    pub(crate) id: Uuid,
    pub(crate) state: ReservationState,
    pub(crate) lines: Lines,
    pub(crate) confirmed_at_ms: Option<u64>,
    pub(crate) expires_at_ms: Option<u64>,
}

/// An order in PostgreSQL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OrderRecord {
    pub(crate) id: Uuid,
    /// `None` if PostgreSQL has items without an order.
    pub(crate) placed_at_ms: Option<u64>,
    pub(crate) lines: Lines,
}

/// Sorts the lines by SKU, and adds up those with the same SKU.
pub(crate) fn lines(of: impl IntoIterator<Item = (String, u64)>) -> Lines {
    let mut lines: Lines = of.into_iter().collect();
    lines.sort_unstable();
    lines.dedup_by(|later, earlier| {
        let same = later.0 == earlier.0;
        if same {
            earlier.1 += later.1;
        }
        same
    });
    lines
}

/// Compares the reservation and the order with the same id.
///
/// `clock_ms` is the inventory's time. `grace_ms` is how long an accepted order may wait for
/// PostgreSQL, and how late a hold may expire.
pub(crate) fn compare(
    reservation: Option<&ReservationSummary>,
    record: Option<&OrderRecord>,
    clock_ms: u64,
    grace_ms: u64,
) -> Option<Difference> {
    if let Some(found) = record.and_then(incomplete) {
        return Some(found);
    }
    match (reservation, record) {
        (None, None) => None,
        (None, Some(record)) => without_reservation(record, clock_ms),
        (Some(reservation), None) => unrecorded(reservation, clock_ms, grace_ms),
        (Some(reservation), Some(record)) => {
            let order = record.id;
            match reservation.state {
                ReservationState::Confirmed | ReservationState::Acknowledged => {
                    (reservation.lines != record.lines).then(|| Difference::DifferentUnits {
                        order,
                        reserved: reservation.lines.clone(),
                        ordered: record.lines.clone(),
                    })
                }
                state => Some(Difference::OrderWithoutConfirmedReservation { order, state }),
            }
        }
    }
}

fn incomplete(record: &OrderRecord) -> Option<Difference> {
    match (record.placed_at_ms, record.lines.is_empty()) {
        (None, _) => Some(Difference::ItemsWithoutOrder { order: record.id }),
        (Some(_), true) => Some(Difference::OrderWithoutItems { order: record.id }),
        (Some(_), false) => None,
    }
}

fn without_reservation(record: &OrderRecord, clock_ms: u64) -> Option<Difference> {
    let placed_at_ms = record.placed_at_ms.unwrap_or_default();
    let is_remembered =
        placed_at_ms.saturating_add(REMEMBERED_MS) > clock_ms.saturating_add(SKEW_MS);
    is_remembered.then_some(Difference::OrderWithoutReservation { order: record.id })
}

fn unrecorded(
    reservation: &ReservationSummary,
    clock_ms: u64,
    grace_ms: u64,
) -> Option<Difference> {
    let since = |at_ms: Option<u64>| clock_ms.saturating_sub(at_ms.unwrap_or(clock_ms));
    match reservation.state {
        ReservationState::Acknowledged => Some(Difference::OrderLost {
            order: reservation.id,
        }),
        ReservationState::Confirmed => {
            let waits_ms = since(reservation.confirmed_at_ms);
            (waits_ms > grace_ms).then_some(Difference::OrderNotRecorded {
                order: reservation.id,
                waits_ms,
            })
        }
        ReservationState::Reserved => {
            let overdue_ms = since(reservation.expires_at_ms);
            (overdue_ms > grace_ms).then_some(Difference::OverdueReservation {
                reservation: reservation.id,
                overdue_ms,
            })
        }
        ReservationState::Released | ReservationState::Expired => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 10 * REMEMBERED_MS;
    const GRACE: u64 = 30_000;

    fn reservation(state: ReservationState) -> ReservationSummary {
        let lines = lines([("cup".to_owned(), 1), ("pen".to_owned(), 2)]);
        ReservationSummary {
            id: Uuid::from_u128(7),
            state,
            lines,
            confirmed_at_ms: Some(NOW - 1_000),
            expires_at_ms: None,
        }
    }

    fn record() -> OrderRecord {
        // Two lines with the same SKU count as one.
        let lines = lines([
            ("pen".to_owned(), 1),
            ("cup".to_owned(), 1),
            ("pen".to_owned(), 1),
        ]);
        OrderRecord {
            id: Uuid::from_u128(7),
            placed_at_ms: Some(NOW - 1_000),
            lines,
        }
    }

    #[test]
    fn accepts_matching_pending_and_forgotten_orders() {
        for state in [ReservationState::Confirmed, ReservationState::Acknowledged] {
            assert_eq!(
                compare(Some(&reservation(state)), Some(&record()), NOW, GRACE),
                None
            );
        }
        assert_eq!(
            compare(
                Some(&reservation(ReservationState::Confirmed)),
                None,
                NOW,
                GRACE
            ),
            None
        );
        for state in [
            ReservationState::Released,
            ReservationState::Expired,
            ReservationState::Reserved,
        ] {
            assert_eq!(compare(Some(&reservation(state)), None, NOW, GRACE), None);
        }
        let old = OrderRecord {
            placed_at_ms: Some(NOW - REMEMBERED_MS),
            ..record()
        };
        assert_eq!(compare(None, Some(&old), NOW, GRACE), None);
    }

    #[test]
    fn reports_each_kind_of_difference() {
        let acknowledged = reservation(ReservationState::Acknowledged);
        let record = record();
        let late = ReservationSummary {
            confirmed_at_ms: Some(NOW - GRACE - 1),
            ..reservation(ReservationState::Confirmed)
        };
        let held = ReservationSummary {
            expires_at_ms: Some(NOW - GRACE - 5_000),
            ..reservation(ReservationState::Reserved)
        };
        let other = OrderRecord {
            lines: lines([("cup".to_owned(), 2), ("pen".to_owned(), 2)]),
            ..record.clone()
        };
        let bare = OrderRecord {
            lines: Vec::new(),
            ..record.clone()
        };
        let orphans = OrderRecord {
            placed_at_ms: None,
            ..record.clone()
        };
        let released = reservation(ReservationState::Released);
        let planted: [(Option<&ReservationSummary>, Option<&OrderRecord>, &str); 8] = [
            (None, Some(&record), "order_without_reservation"),
            (
                Some(&released),
                Some(&record),
                "order_without_confirmed_reservation",
            ),
            (Some(&late), None, "order_not_recorded"),
            (Some(&acknowledged), None, "order_lost"),
            (Some(&acknowledged), Some(&other), "different_units"),
            (Some(&acknowledged), Some(&bare), "order_without_items"),
            (Some(&acknowledged), Some(&orphans), "items_without_order"),
            (Some(&held), None, "overdue_reservation"),
        ];
        for (reservation, record, kind) in planted {
            let found = compare(reservation, record, NOW, GRACE).unwrap();
            assert_eq!(found.kind(), kind);
        }
    }
}
