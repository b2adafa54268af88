//! Checks that no units appear or disappear, and that all reserved units exist.

use std::collections::BTreeMap;

use inventory_api::ReservationState;
use inventory_raft::ledger::Inventory;
use storefront_types::{LocationId, Sku};

/// More than any run has.
const ALL: usize = 1_000_000;

/// `highest_backorder_limit` has the most units that the shop could ever sell in advance, because it may
/// have lowered the number after the sales.
pub(super) fn check(
    inventory: &Inventory,
    highest_backorder_limit: &BTreeMap<Sku, u64>,
) -> Result<(), String> {
    let mut promised: BTreeMap<(&Sku, &LocationId), u64> = BTreeMap::new();
    for (_, reservation) in inventory
        .reservations(Some(ReservationState::Reserved), None, ALL)
        .0
    {
        for line in &reservation.lines {
            for part in &line.allocations {
                *promised.entry((&line.sku, &part.location)).or_default() += part.quantity;
            }
        }
    }
    for (sku, stock) in inventory.stock_page(None, ALL) {
        let totals = stock.totals;
        let expected =
            i128::from(totals.received) + i128::from(totals.adjusted) - i128::from(totals.sold);
        let missing = stock.missing();
        if expected != i128::from(stock.on_hand()) - i128::from(missing) {
            return Err(format!(
                "{} units of {sku} are on hand and {missing} are missing, but {expected} were received and not sold",
                stock.on_hand()
            ));
        }
        if missing > 0 && stock.at.iter().any(|(_, level)| level.available() > 0) {
            return Err(format!(
                "{sku} has free units, but an order that was sold in advance lacks {missing}"
            ));
        }
        let highest = highest_backorder_limit
            .get(sku)
            .copied()
            .unwrap_or_default();
        if stock.reserved() + missing > stock.on_hand() + highest {
            return Err(format!(
                "{sku} is oversold: {} reserved, {missing} missing, {} on hand, {highest} in advance",
                stock.reserved(),
                stock.on_hand()
            ));
        }
        for (location, level) in stock.at.iter() {
            let open = promised.remove(&(sku, location)).unwrap_or_default();
            if level.reserved != open {
                return Err(format!(
                    "{} units of {sku} at {location} are reserved, but the reservations have {open}",
                    level.reserved
                ));
            }
        }
    }
    match promised.first_key_value() {
        Some(((sku, location), units)) => Err(format!(
            "reservations have {units} units of {sku} at {location}, which has none"
        )),
        None => Ok(()),
    }
}
