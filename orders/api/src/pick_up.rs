//! Places where shoppers pick up their orders.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::Address;

/// Stands for the carrier of goods that nobody carried.
pub const PICKED_UP: &str = "Pick-up";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PickUpPlace {
    /// `name` is what people call the place.
    pub address: Address,
    /// The opening hours, in several lines if necessary.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 500)]
    pub hours: String,
}

/// An order that its shopper picks up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PickUp {
    pub place: PickUpPlace,
    /// When the shop told the shopper that the order waits.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub ready_at: Option<OffsetDateTime>,
}
