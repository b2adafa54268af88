//! Redirects from URLs without a page.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// Redirects that may follow each other. Search engines give up after as many.
pub const MAX_REDIRECT_HOPS: usize = 10;

/// Leads from a URL without a page to a page of the shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Redirect {
    pub id: Uuid,
    /// A path in lower case, without percent-encoding and without a slash at its end. It can have a
    /// query.
    pub from: String,
    /// A path of the shop. It can have a query.
    pub to: String,
}

impl Redirect {
    pub fn new(id: Uuid, from: String, to: String) -> Self {
        Self { id, from, to }
    }
}
