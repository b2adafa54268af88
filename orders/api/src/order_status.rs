//! How far an order, or a part of one, has come.

use serde::{Deserialize, Serialize};
use storefront_types::enum_names;
use utoipa::ToSchema;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OrderStatus {
    /// Confirmed in the inventory's log, not yet recorded in PostgreSQL.
    Accepted,
    /// Recorded.
    Placed,
    Paid,
    /// A warehouse is chosen for each item.
    Allocated,
    PartlyShipped,
    Shipped,
    /// All its parcels arrived.
    Delivered,
    /// Cancelled before anything was shipped.
    Cancelled,
    PartlyReturned,
    Returned,
}

enum_names!(
    OrderStatus,
    Accepted = "accepted",
    Placed = "placed",
    Paid = "paid",
    Allocated = "allocated",
    PartlyShipped = "partly_shipped",
    Shipped = "shipped",
    Delivered = "delivered",
    Cancelled = "cancelled",
    PartlyReturned = "partly_returned",
    Returned = "returned"
);
