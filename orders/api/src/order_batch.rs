//! Work of staff that the shop does without them: on many orders, or after a delay.

use serde::{Deserialize, Serialize};
use storefront_types::{Message, Money, OrderId, Problem};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// Work of staff on one or many orders, as far as it is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatch {
    #[schema(format = Uuid)]
    pub id: String,
    /// `tag`, `cancel`, `ship` or `refund`.
    pub action: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub created_at: OffsetDateTime,
    /// The number of its orders.
    pub orders: u64,
    /// Orders that were changed, refused or stopped.
    pub done: u64,
    pub refused: u64,
    /// Orders that stayed as they were, because somebody stopped the work.
    pub stopped: u64,
    /// Orders on which the shop has not begun to work.
    pub stoppable: u64,
    /// Seconds until the delay ends.
    pub starts_in_s: u64,
    /// What a command on one order refunds, as the order was when the delay began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund: Option<Money>,
    /// In a list, only work on one order has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub items: Vec<BatchedOrder>,
}

/// A batch with the codes of its problems.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatchReport {
    #[serde(flatten)]
    pub batch: OrderBatch,
    /// The `text` of each is the `problem` of some orders. A problem without a detail has the path
    /// of its type as `code`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<Message>,
}

/// An order of an [`OrderBatch`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BatchedOrder {
    pub id: OrderId,
    pub number: String,
    pub is_done: bool,
    pub is_stopped: bool,
    /// The tracking number that the work has for this order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracking: Option<String>,
    /// Why the order did not change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// `POST /admin/v1/orders/batch`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BatchOutcomes {
    pub outcomes: Vec<BatchOutcome>,
}

/// The new version of an order, or the reason why it did not change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BatchOutcome {
    pub id: OrderId,
    pub status: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}
