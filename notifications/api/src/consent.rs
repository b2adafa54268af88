//! The list of those who agreed to get the newsletter.

use serde::{Deserialize, Serialize};
use storefront_types::enum_names;
use time::OffsetDateTime;
use utoipa::ToSchema;

/// Changes or addresses in one request. With the longest addresses, they still fit into a JSON body.
pub const MAX_CONSENTS: usize = 100;

/// Where a consent was given.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ConsentSource {
    /// The signup form, with double opt-in.
    #[default]
    Form,
    /// The box in the checkout, with double opt-in where the country expects it.
    Checkout,
    /// A customer who was signed in.
    Account,
    /// A customer file.
    Import,
    /// `wants_news` of an account, whose source and date are unknown.
    Legacy,
}

enum_names!(
    ConsentSource,
    Form = "form",
    Checkout = "checkout",
    Account = "account",
    Import = "import",
    Legacy = "legacy"
);

/// A consent that was given or withdrawn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConsentChange {
    pub address: String,
    pub language: String,
    /// `account`, `import` or `legacy`. The others need a double opt-in.
    pub source: ConsentSource,
    pub is_given: bool,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
}

impl ConsentChange {
    pub fn new(
        address: String,
        language: String,
        source: ConsentSource,
        is_given: bool,
        at: OffsetDateTime,
    ) -> Self {
        Self {
            address,
            language,
            source,
            is_given,
            at,
        }
    }
}
