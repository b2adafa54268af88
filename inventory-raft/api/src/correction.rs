//! Corrections of the stock that leave sales alone.

use serde::{Deserialize, Serialize};
use storefront_types::{CommandId, LocationId, Sku};
use utoipa::ToSchema;

/// `POST /v1/corrections`. Units that it finds missing, although they are reserved or sold, become
/// the location's shortfall. The shop keeps as many free units back, and units that become free at
/// the location first settle it.
///
/// Also adds an unknown SKU or location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectRequest {
    pub id: CommandId,
    pub sku: Sku,
    pub location: LocationId,
    pub correction: Correction,
}

// The log stores it, so never change the order of variants and fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Correction {
    /// Like `POST /v1/stock/count`: the number excludes sold units.
    OnHand { units: u64, expected: Option<u64> },
    /// The shelf has `units`, which is `difference` more than the caller calculated for the SKU's
    /// version `since`. Sales do not change a shelf. After any other change at the location, or an hour
    /// after a sale, the inventory refuses it as `stale_count`, and the caller may use the id again.
    Shelf {
        units: u64,
        since: u64,
        difference: i64,
    },
    /// Adds or removes units, also those that are not free.
    By { units: i64 },
    /// Sold units will neither leave nor return to stock. The location no longer lacks them.
    WriteOff { units: u64 },
}
