//! What the page of a product shows beside the product: its reviews, and what shoppers buy with it.
//!
//! The search index has a document with them, so each region reads its own copy and needs no
//! PostgreSQL.

mod load;
mod reviews;

pub use load::{load, review};
pub(crate) use reviews::KnownReviews;
pub use reviews::{KnownPage, ReviewSort, Wanted, cursor};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Extras {
    /// Products that shoppers buy with this one, the most frequent first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub together: Vec<Uuid>,
    #[serde(default)]
    pub reviews: KnownReviews,
}
