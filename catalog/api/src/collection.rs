//! Collections as shoppers see them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::shop::Texts;

/// A list of products with a page of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Collection {
    /// The handle. The page is `/collections/ID`.
    pub id: String,
    pub title: BTreeMap<String, String>,
    /// Plain text.
    pub text: BTreeMap<String, String>,
    /// URL of an image.
    pub image: Option<String>,
}

impl Collection {
    pub fn new(id: String, title: Texts, text: Texts, image: Option<String>) -> Self {
        Self {
            id,
            title,
            text,
            image,
        }
    }
}
