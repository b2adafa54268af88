//! What happens to the goods and the money of an order: parcels, refunds and returns.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, Quantity, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// Units of a SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnitsOf {
    pub sku: Sku,
    pub quantity: Quantity,
}

/// A parcel of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Parcel {
    /// Counts the parcels of the order from 1.
    pub number: u32,
    pub carrier: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracking: Option<String>,
    pub lines: Vec<UnitsOf>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub shipped_at: OffsetDateTime,
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub delivered_at: Option<OffsetDateTime>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundState {
    /// In progress: the provider has not accepted the refund, or the bank has not paid it out yet.
    Pending,
    /// The money was refunded, or the payment was voided before its capture.
    Done,
    /// No provider took the money, or it could not return it, so staff must.
    ByHand,
    /// The shopper had not paid.
    NothingTaken,
}

/// Money that goes back to the shopper.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Refund {
    pub amount: Money,
    pub state: RefundState,
    /// The id of the gift card that gets the money. Absent if it goes back to the payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gift_card: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReturnState {
    /// The shop expects the goods.
    Requested,
    /// The shop does not accept the return.
    Declined,
    /// All units arrived.
    Received,
}

/// Goods that the shopper wants to send back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnRequest {
    /// Counts the requests of the order from 1.
    pub number: u32,
    pub lines: Vec<UnitsOf>,
    pub state: ReturnState,
    /// The shopper withdrew from the contract, so the shop cannot decline.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withdrawal: bool,
}

/// What happened to the units of an order line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LineUnits {
    pub ordered: u32,
    pub cancelled: u32,
    pub shipped: u32,
    pub returned: u32,
}

impl LineUnits {
    /// Units that the shopper gets in the end.
    pub const fn net(self) -> u32 {
        self.ordered.saturating_sub(self.cancelled)
    }

    pub const fn unshipped(self) -> u32 {
        self.net().saturating_sub(self.shipped)
    }

    pub const fn returnable(self) -> u32 {
        self.shipped.saturating_sub(self.returned)
    }
}
