//! The orders of a list of products.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Sort {
    /// Popular products first, then the newest.
    #[default]
    Relevance,
    PriceAsc,
    PriceDesc,
    Title,
    Newest,
    /// The best reviews first.
    Rating,
}
