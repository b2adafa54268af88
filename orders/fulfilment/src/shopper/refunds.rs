//! The refunds of an order as the shop decided them, for its shopper.

use orders_api::{HistoryEntry, Order, RefundBreakdown, ReturnWindow, StoreCredit, TrackedOrder};
use orders_records::OrderAggregate;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// What a cancellation, a return or a refund gave back, and what the shop retained.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct DecidedRefund {
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    at: OffsetDateTime,
    breakdown: RefundBreakdown,
}

/// An order with the breakdowns of its refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OrderWithRefunds {
    #[serde(flatten)]
    pub(crate) order: Order,
    /// The oldest first. Older refunds may have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) refund_breakdowns: Vec<DecidedRefund>,
    /// The gift cards that refunds have issued, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) store_credit: Vec<StoreCredit>,
    /// Absent if the shopper can request a return at any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) return_window: Option<ReturnWindow>,
}

/// The order of a guest with the breakdowns of its refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TrackedOrderWithRefunds {
    #[serde(flatten)]
    pub(crate) tracked: TrackedOrder,
    /// Only with `order`. The oldest first. Older refunds may have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) refund_breakdowns: Vec<DecidedRefund>,
    /// The gift cards that refunds have issued, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) store_credit: Vec<StoreCredit>,
    /// Absent if the shopper can request a return at any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) return_window: Option<ReturnWindow>,
}

/// Reads the history, because a return whose whole price the shop retains has no credit.
pub(crate) fn breakdowns(aggregate: &OrderAggregate) -> Vec<DecidedRefund> {
    let decided = |entry: &HistoryEntry| {
        let breakdown = RefundBreakdown::deserialize(entry.change.get("breakdown")?).ok()?;
        Some(DecidedRefund {
            at: entry.at,
            breakdown,
        })
    };
    let history = aggregate.detail().history;
    history.iter().filter_map(decided).collect()
}
