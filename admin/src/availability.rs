//! When the stock pages call a SKU low, untracked, or its backorders unlimited. Pure.

use catalog_api::UNLIMITED_BACKORDERS;
use inventory_api::{MAX_IN_ADVANCE, Stock};
use serde::Serialize;

/// The pages highlight fewer units than these.
const LOW_STOCK: u64 = 5;

#[derive(Serialize)]
pub(crate) struct Availability {
    /// Unreserved units at all locations, without backorders.
    units: u64,
    is_low: bool,
}

/// `None`: the inventory does not know the SKU, or did not answer.
pub(crate) fn of(stock: Option<&Stock>) -> Availability {
    let locations = || stock.iter().flat_map(|stock| &stock.locations);
    let on_hand: u64 = locations().map(|at| at.on_hand).sum();
    let reserved: u64 = locations().map(|at| at.reserved).sum();
    let available: u64 = locations().map(|at| at.available).sum();
    // Backorders can reserve more than is on hand.
    let units = on_hand.saturating_sub(reserved).min(available);
    let allows_backorders = stock.is_some_and(|stock| stock.in_advance.is_some());
    Availability {
        units,
        is_low: is_low(units) && !allows_backorders,
    }
}

pub(crate) fn is_low(units: u64) -> bool {
    units < LOW_STOCK
}

pub(crate) fn is_unlimited(backorder_limit: u64) -> bool {
    backorder_limit >= UNLIMITED_BACKORDERS.into()
}

/// The catalog gives untracked goods the highest limit that the inventory accepts.
pub(crate) fn is_untracked(backorder_limit: u64) -> bool {
    backorder_limit >= MAX_IN_ADVANCE
}
