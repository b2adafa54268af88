//! The reviews and "bought together" list of a product, denormalized for the search index.
//!
//! The search index has a document with them, so each region reads its own copy and needs no
//! PostgreSQL.

mod load;
mod reviews;

pub use load::{load, review};
pub(crate) use reviews::KnownReviews;
pub use reviews::{KnownPage, ReviewFilter, ReviewSort, cursor};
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
