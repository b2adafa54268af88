//! The consistent read that a count of the shelf needs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{LocationId, Sku};
use utoipa::ToSchema;

use crate::{Reservation, Stock};

/// SKUs of one `POST /v1/shelves`.
pub const MAX_SHELVES: usize = 1_024;

/// `POST /v1/shelves`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShelvesRequest {
    /// At most [`MAX_SHELVES`].
    pub skus: Vec<Sku>,
}

/// The state of some SKUs at one moment. Linearizable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shelves {
    /// Leaves out unknown SKUs.
    pub items: Vec<ShelfStock>,
    /// The sales of these SKUs that have a memo and are not acknowledged, without their memos. `null`
    /// if too many wait.
    pub unacknowledged: Option<Vec<Reservation>>,
    /// Always true: the cluster accepts `POST /v1/corrections`.
    pub can_correct: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShelfStock {
    pub stock: Stock,
    /// Reserved or sold units that a count did not find, by location.
    #[schema(value_type = BTreeMap<String, u64>)]
    pub shortfall: BTreeMap<LocationId, u64>,
}
