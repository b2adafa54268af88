//! Inbound deliveries: stock that a supplier will bring.

use serde::{Deserialize, Serialize};
use storefront_types::enum_names;
use time::Date;
use utoipa::ToSchema;
use uuid::Uuid;

time::serde::format_description!(day, Date, "[year]-[month]-[day]");

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum IncomingState {
    #[default]
    Expected,
    Received,
    Cancelled,
}

enum_names!(
    IncomingState,
    Expected = "expected",
    Received = "received",
    Cancelled = "cancelled"
);

/// Units of one SKU that a supplier brings to one location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct IncomingDelivery {
    pub id: Uuid,
    /// Send it as `If-Match`.
    pub version: i64,
    pub state: IncomingState,
    pub sku: String,
    pub location: String,
    /// Units that have not arrived. In a closed delivery, they never will.
    pub quantity: i64,
    /// Units that have arrived.
    pub received: i64,
    #[serde(with = "day")]
    #[schema(value_type = String, format = Date)]
    pub expected_on: Date,
    pub note: Option<String>,
    /// The day has passed at the place of the shop, and units are still expected.
    pub is_late: bool,
    /// The inventory did not confirm the last receipt, so its units are expected again. The history
    /// of the SKU shows whether they are in stock.
    pub is_unconfirmed: bool,
}

impl IncomingDelivery {
    /// Marks the delivery if it should have come before `today`.
    #[must_use]
    pub fn on(self, today: Date) -> Self {
        Self {
            is_late: self.state == IncomingState::Expected && self.expected_on < today,
            ..self
        }
    }
}
