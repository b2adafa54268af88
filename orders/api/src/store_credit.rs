//! Refunds that the shopper gets as a gift card.

use serde::{Deserialize, Serialize};
use storefront_types::Money;
use utoipa::ToSchema;

/// A gift card that a refund has issued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StoreCredit {
    /// The id of the gift card.
    pub id: String,
    /// Its first balance.
    pub amount: Money,
    /// Only for the session that owns the order, and for staff with the permission `gift-cards`. The
    /// order's contact gets it in a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
}

impl StoreCredit {
    pub const fn new(id: String, amount: Money) -> Self {
        Self {
            id,
            amount,
            code: None,
        }
    }
}
