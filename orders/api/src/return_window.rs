//! How long shoppers can request a return.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// The limit for return requests of an order. Staff can record a return at any time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnWindow {
    /// After the delivery. 0: the shop takes no return requests.
    pub days: u16,
    /// The last moment. Absent until the days have begun.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<OffsetDateTime>,
    pub is_open: bool,
}

impl ReturnWindow {
    pub const fn new(days: u16, until: Option<OffsetDateTime>, is_open: bool) -> Self {
        Self {
            days,
            until,
            is_open,
        }
    }
}
