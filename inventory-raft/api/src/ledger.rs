//! The movements of a SKU.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{LocationId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::query::{StockAt, is_zero};

/// The kind of a movement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MovementKind {
    Received,
    Adjusted,
    Moved,
    Counted,
    Reserved,
    Purchased,
    Confirmed,
    Released,
    Expired,
    /// The shop may now sell another number of units in advance.
    InAdvance,
}

/// The change of the stock at one location. Negative numbers are removed units, or units that were
/// sold in advance. `on_hand` is the change of `on_hand - missing`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LevelChange {
    pub location: LocationId,
    pub on_hand: i64,
    pub reserved: i64,
}

/// One change of a SKU's stock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Movement {
    /// The version of the SKU after the movement. Versions have no gaps.
    pub version: u64,
    /// The time on the log's own clock.
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
    pub kind: MovementKind,
    /// The id of the command or the reservation.
    pub id: Uuid,
    pub changes: Vec<LevelChange>,
    /// Units that a count found missing, but that stay on hand because they are reserved.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub short: u64,
    /// The units that the shop may sell in advance since this movement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_advance: Option<u64>,
}

/// The stock of a SKU at one version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Balance {
    pub version: u64,
    pub locations: Vec<StockAt>,
}

/// `GET /v1/ledger/{sku}`: movements, oldest first. The opening balance plus all movements is the
/// closing balance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerPage {
    pub sku: Sku,
    /// The balance before the first movement. Only on the first page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opening: Option<Balance>,
    pub items: Vec<Movement>,
    /// The balance after the last movement of the last page. Only on the first page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closing: Option<Balance>,
    pub next_cursor: Option<String>,
    /// Log index of the state that was read.
    pub log_index: u64,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub as_of: OffsetDateTime,
}

/// Most SKUs of a [`MovementsRequest`], and most movements of its response.
pub const MAX_MOVEMENTS: usize = 1_000;

/// `POST /v1/movements`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MovementsRequest {
    /// For up to 1,000 SKUs: the last version that the caller knows, or 0.
    pub after: BTreeMap<Sku, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SkuMovement {
    pub sku: Sku,
    pub movement: Movement,
}
