//! Refunds that the shopper gets as a gift card, and exchanges.

use serde::{Deserialize, Serialize};
use storefront_types::Money;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::LinkedOrder;

/// A gift card that a refund has issued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ExchangeState {
    /// The customer has the store credit, but the shop has not saved the draft. `finish` does.
    Unfinished,
    /// The draft waits for its payment link to be paid, or for stock.
    Open,
    Placed,
    /// Staff deleted the draft. The customer keeps the store credit.
    Deleted,
}

/// A refund whose store credit pays for a draft.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Exchange {
    /// Also the id of its draft.
    pub id: Uuid,
    #[schema(inline)]
    pub state: ExchangeState,
    /// The order of the replacement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(inline)]
    pub order: Option<LinkedOrder>,
}
