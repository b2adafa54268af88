//! Conservation across both stores: `received + adjusted - sold = on_hand - missing`, every sold unit
//! is in an order, and every reserved unit is in an open reservation. The shop promises no more than
//! it has and may sell in advance.

use std::collections::{BTreeMap, BTreeSet};

use inventory_api::ReservationState;

use crate::{
    Difference,
    comparison::{OrderRecord, ReservationSummary},
};

/// The inventory's totals for one SKU.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SkuTotals {
    pub received: u64,
    pub adjusted: i64,
    pub sold: u64,
    pub on_hand: u64,
    pub reserved: u64,
    /// Units that were sold in advance, and did not arrive yet.
    pub missing: u64,
    /// The most units that the shop could ever sell in advance. The merchant may have lowered the
    /// number after the sales.
    pub backorder_limit: u64,
}

impl SkuTotals {
    /// Returns whether the shop has promised units that it neither has nor may sell in advance.
    pub fn is_oversold(&self) -> bool {
        self.reserved + self.missing > self.on_hand + self.backorder_limit
    }
}

/// The totals of both stores.
#[derive(Clone, Debug, Default)]
pub struct StoreTotals {
    pub stock: BTreeMap<String, SkuTotals>,
    /// SKUs whose stock changed during the audit. Their totals are from different times, so the
    /// audit does not compare them.
    pub moved: BTreeSet<String>,
    /// Units of each SKU in PostgreSQL's orders.
    pub ordered: BTreeMap<String, u64>,
    /// Units in open reservations.
    pub held: BTreeMap<String, u64>,
    /// Units in confirmed reservations whose orders are not in PostgreSQL yet.
    pub unrecorded: BTreeMap<String, u64>,
    pub orders: u64,
    pub reservations: u64,
    /// Differences of single orders.
    pub differences: Vec<Difference>,
    /// Number of differences that are not in the list.
    pub more: u64,
}

impl StoreTotals {
    /// Adds the units of one order.
    pub(crate) fn add(
        &mut self,
        reservation: Option<&ReservationSummary>,
        record: Option<&OrderRecord>,
    ) {
        self.each(reservation, record, |sum, units| *sum += units);
    }

    /// Subtracts the units that `add` counted for an earlier state of the order.
    pub(crate) fn remove(
        &mut self,
        reservation: Option<&ReservationSummary>,
        record: Option<&OrderRecord>,
    ) {
        self.each(reservation, record, |sum, units| {
            *sum = sum.saturating_sub(units)
        });
        for sums in [&mut self.ordered, &mut self.held, &mut self.unrecorded] {
            sums.retain(|_, units| *units > 0);
        }
    }

    fn each(
        &mut self,
        reservation: Option<&ReservationSummary>,
        record: Option<&OrderRecord>,
        change: impl Fn(&mut u64, u64),
    ) {
        let count = |into: &mut BTreeMap<String, u64>, lines: &[(String, u64)]| {
            for (sku, units) in lines {
                match into.get_mut(sku) {
                    Some(sum) => change(sum, *units),
                    None => change(into.entry(sku.clone()).or_default(), *units),
                }
            }
        };
        if let Some(record) = record {
            count(&mut self.ordered, &record.lines);
        }
        match reservation.map(|reservation| reservation.state) {
            Some(ReservationState::Reserved) => count(
                &mut self.held,
                reservation.map_or(&[], |reservation| &reservation.lines),
            ),
            Some(ReservationState::Confirmed) if record.is_none() => {
                count(
                    &mut self.unrecorded,
                    reservation.map_or(&[], |reservation| &reservation.lines),
                );
            }
            _ => {}
        }
    }
}

/// All differences: those of single orders, then those of SKUs in alphabetical order.
pub fn conservation(totals: &StoreTotals) -> Vec<Difference> {
    let of = |map: &BTreeMap<String, u64>, sku: &str| map.get(sku).copied().unwrap_or_default();
    let mut differences = totals.differences.clone();
    for (sku, sku_totals) in &totals.stock {
        let SkuTotals {
            received,
            adjusted,
            sold,
            on_hand,
            reserved,
            missing,
            backorder_limit,
        } = *sku_totals;
        let balance = i128::from(received) + i128::from(adjusted) - i128::from(sold);
        if balance != i128::from(on_hand) - i128::from(missing) {
            differences.push(Difference::UnbalancedStock {
                sku: sku.clone(),
                received,
                adjusted,
                sold,
                on_hand,
                missing,
            });
        }
        if sku_totals.is_oversold() {
            differences.push(Difference::ReservedMoreThanOnHand {
                sku: sku.clone(),
                reserved,
                on_hand,
                missing,
                in_advance: backorder_limit,
            });
        }
        // The numbers above are from one snapshot of the SKU. The totals below are from several.
        if totals.moved.contains(sku) {
            continue;
        }
        let owned = of(&totals.held, sku);
        if reserved != owned {
            differences.push(Difference::ReservedWithoutOwner {
                sku: sku.clone(),
                reserved,
                owned,
            });
        }
        let ordered = of(&totals.ordered, sku);
        let waiting = of(&totals.unrecorded, sku);
        if sold != ordered + waiting {
            differences.push(Difference::SoldNotOrdered {
                sku: sku.clone(),
                sold,
                ordered,
                waiting,
            });
        }
    }
    let unknown = totals
        .ordered
        .iter()
        .filter(|(sku, units)| **units > 0 && !totals.stock.contains_key(*sku));
    differences.extend(unknown.map(|(sku, ordered)| Difference::UnknownSku {
        sku: sku.clone(),
        ordered: *ordered,
    }));
    differences
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use uuid::Uuid;

    use super::*;
    use crate::comparison::lines;

    fn totals() -> StoreTotals {
        let sku_totals = SkuTotals {
            received: 10,
            adjusted: -1,
            sold: 4,
            on_hand: 5,
            reserved: 2,
            missing: 0,
            backorder_limit: 0,
        };
        StoreTotals {
            stock: BTreeMap::from([("cup".to_owned(), sku_totals)]),
            ordered: BTreeMap::from([("cup".to_owned(), 3)]),
            held: BTreeMap::from([("cup".to_owned(), 2)]),
            unrecorded: BTreeMap::from([("cup".to_owned(), 1)]),
            orders: 3,
            ..StoreTotals::default()
        }
    }

    #[test]
    fn matching_stores_have_no_differences() {
        assert!(conservation(&totals()).is_empty());
    }

    #[test]
    fn reports_each_planted_difference() {
        type Plant = fn(&mut StoreTotals);
        let planted: [(&str, &str, Plant); 8] = [
            ("unbalanced_stock", "but 4 are on hand", |totals| {
                totals.stock.get_mut("cup").unwrap().on_hand -= 1
            }),
            (
                "reserved_more_than_on_hand",
                "6 reserved, but only 5",
                |totals| totals.stock.get_mut("cup").unwrap().reserved = 6,
            ),
            (
                "reserved_more_than_on_hand",
                "2 reserved and 8 missing, but only 0 on hand and 9 in advance",
                |totals| {
                    let cup = totals.stock.get_mut("cup").unwrap();
                    (cup.received, cup.on_hand, cup.missing) = (0, 0, 8);
                    (cup.adjusted, cup.backorder_limit) = (-4, 9);
                },
            ),
            ("sold_not_ordered", "PostgreSQL has 4", |totals| {
                *totals.ordered.get_mut("cup").unwrap() += 1
            }),
            ("sold_not_ordered", "PostgreSQL has 2", |totals| {
                *totals.ordered.get_mut("cup").unwrap() -= 1
            }),
            (
                "reserved_without_owner",
                "open reservations have 1",
                |totals| *totals.held.get_mut("cup").unwrap() -= 1,
            ),
            ("unknown_sku", "pen: 1 in orders", |totals| {
                totals.ordered.extend([("pen".to_owned(), 1)])
            }),
            ("order_lost", "does not have it", |totals| {
                totals
                    .differences
                    .push(Difference::OrderLost { order: Uuid::nil() });
            }),
        ];
        for (kind, named, plant) in planted {
            let mut totals = totals();
            plant(&mut totals);
            let found = conservation(&totals);
            let is_named = |difference: &Difference| {
                difference.kind() == kind && difference.to_string().contains(named)
            };
            assert!(found.iter().any(is_named), "{named}: {found:?}");
        }
    }

    #[test]
    fn skips_skus_that_changed_during_the_audit() {
        let mut totals = totals();
        *totals.ordered.get_mut("cup").unwrap() += 1;
        assert!(!conservation(&totals).is_empty());
        totals.moved.insert("cup".to_owned());
        assert!(conservation(&totals).is_empty());
        totals.stock.get_mut("cup").unwrap().reserved = 6;
        assert_eq!(
            conservation(&totals).len(),
            1,
            "the inventory's own numbers are still checked"
        );
    }

    /// One order, as either store may have it.
    fn order() -> impl Strategy<Value = (Option<ReservationSummary>, Option<OrderRecord>)> {
        let state = prop_oneof![
            Just(ReservationState::Reserved),
            Just(ReservationState::Confirmed),
            Just(ReservationState::Acknowledged),
            Just(ReservationState::Released),
        ];
        let of = || {
            prop::collection::vec(
                (
                    prop_oneof![Just("cup".to_owned()), Just("pen".to_owned())],
                    1..5_u64,
                ),
                1..4,
            )
        };
        let reservation = (state, of()).prop_map(|(state, of)| {
            let confirmed_at_ms = None;
            let expires_at_ms = None;
            ReservationSummary {
                id: Uuid::nil(),
                state,
                lines: lines(of),
                confirmed_at_ms,
                expires_at_ms,
            }
        });
        let record = of().prop_map(|of| OrderRecord {
            id: Uuid::nil(),
            placed_at_ms: Some(0),
            lines: lines(of),
        });
        (prop::option::of(reservation), prop::option::of(record))
    }

    proptest! {
        #[test]
        fn totals_match_a_naive_sum_and_removal_reverts_addition(orders in prop::collection::vec(order(), 0..20), seen in order()) {
            let mut totals = StoreTotals::default();
            orders.iter().for_each(|(reservation, record)| totals.add(reservation.as_ref(), record.as_ref()));
            for sku in ["cup", "pen"] {
                let units = |lines: &[(String, u64)]| lines.iter().filter(|(of, _)| of == sku).map(|(_, units)| units).sum::<u64>();
                let ordered: u64 = orders.iter().filter_map(|(_, record)| record.as_ref()).map(|record| units(&record.lines)).sum();
                let open = |state, recorded| -> u64 {
                    let of_state = orders.iter().filter(|(_, record)| recorded || record.is_none()).filter_map(|(reservation, _)| reservation.as_ref());
                    of_state.filter(|reservation| reservation.state == state).map(|reservation| units(&reservation.lines)).sum()
                };
                let sum = |of: &BTreeMap<String, u64>| of.get(sku).copied().unwrap_or_default();
                prop_assert_eq!(sum(&totals.ordered), ordered);
                prop_assert_eq!(sum(&totals.held), open(ReservationState::Reserved, true));
                prop_assert_eq!(sum(&totals.unrecorded), open(ReservationState::Confirmed, false));
            }
            let ordered = totals.ordered.clone();
            let held = totals.held.clone();
            let unrecorded = totals.unrecorded.clone();
            totals.add(seen.0.as_ref(), seen.1.as_ref());
            totals.remove(seen.0.as_ref(), seen.1.as_ref());
            prop_assert_eq!(totals.ordered, ordered);
            prop_assert_eq!(totals.held, held);
            prop_assert_eq!(totals.unrecorded, unrecorded);
        }
    }
}
