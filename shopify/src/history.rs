//! The HTTP contract of imported orders.

use orders_api::Address;
use serde::{Deserialize, Serialize};
use storefront_types::Money;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

/// `POST` [`HistoryRequest`]: a page of [`ImportedOrder`], the newest first. Edges send paths below
/// `/internal/v1/orders` to the region of PostgreSQL's primary.
pub const LOOKUP_PATH: &str = "/internal/v1/orders-imported";

/// `POST` [`HistoryErasure`].
pub const ERASURE_PATH: &str = "/internal/v1/orders-imported/erasures";

/// The largest `limit` of a [`HistoryRequest`]. It is enough for one person.
pub const MAX_HISTORY: u32 = 10_000;

/// The caller vouches that its user may see the orders of these contacts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryRequest {
    pub contacts: Vec<String>,
    pub limit: u32,
    #[serde(default)]
    pub cursor: Option<String>,
}

/// Removes the customer from the orders of these contacts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryErasure {
    pub contacts: Vec<String>,
}

/// A read-only record of an order in the former shop. `orders` stores it in this form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedOrder {
    /// Follows from the number and the time, so each import of an order has the same id.
    pub id: Uuid,
    /// Such as `#1001`.
    pub number: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub placed_at: OffsetDateTime,
    /// Absent after the customer's erasure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub customer: Option<ImportedCustomer>,
    /// As Shopify names it, such as `paid` or `partially_refunded`.
    pub financial_status: String,
    /// As Shopify names it, such as `fulfilled` or `partial`.
    pub fulfillment_status: String,
    pub is_canceled: bool,
    pub lines: Vec<ImportedLine>,
    pub discount: Money,
    pub shipping: Money,
    /// The export does not say whether the prices include it.
    pub tax: Money,
    pub total: Money,
    pub refunded: Money,
}

/// All personal data of an [`ImportedOrder`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedCustomer {
    pub name: String,
    /// The email address, or else the phone number. Sales at a point of sale may have neither.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub contact: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub phone_number: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipping_address: Option<Address>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedLine {
    pub title: String,
    /// Can be empty, and need not exist in this shop.
    pub sku: String,
    pub quantity: u32,
    pub unit_price: Money,
}
