//! Requests of other services.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{OrderId, Region, ShopperId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::{ConsumerRules, OrderDetail};

/// SKUs in one [`StockRequest`].
pub const MAX_STOCK_SKUS: usize = 100;

/// `POST /internal/v1/stock`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StockRequest {
    pub skus: Vec<Sku>,
}

/// A SKU that the shop sells.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuOnSale {
    pub sku: Sku,
    /// In the shop's first language.
    pub title: String,
    /// In the shop's other languages, by their codes. Only while units are available.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub titles: BTreeMap<String, String>,
    /// The page of the product.
    pub url: String,
    pub available: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkusOnSale {
    pub items: Vec<SkuOnSale>,
}

/// A browser that shows messages about an order, as `PushSubscription.toJSON()` returns it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PushSubscription {
    #[schema(max_length = 1000, pattern = "^http")]
    pub endpoint: String,
    #[schema(max_length = 1000)]
    pub p256dh: String,
    #[schema(max_length = 1000)]
    pub auth: String,
}

/// `GET /internal/v1/orders/{id}`: an order, and what else a message about it needs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OrderToNotify {
    #[serde(flatten)]
    pub detail: OrderDetail,
    #[serde(default)]
    pub browsers: Vec<PushSubscription>,
    #[serde(default)]
    pub consumer_rules: ConsumerRules,
    /// Downloads and licence keys, whose right of withdrawal ends early with the shopper's consent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub digital_content: Vec<Sku>,
    /// The language of the purchase, such as `de`.
    #[serde(default)]
    pub language: Option<String>,
    /// The time zone of the shop, such as `Europe/Berlin`.
    #[serde(default)]
    pub time_zone: Option<String>,
    /// Where shoppers send goods back: name and address of the business, in lines. Empty if the
    /// merchant has not entered them.
    #[serde(default)]
    pub return_address: String,
}

/// Ids in one [`OrdersToTellRequest`].
pub const MAX_ORDERS_TO_TELL: usize = 100;

/// `POST /internal/v1/orders-to-tell`: the orders of a batch of messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrdersToTellRequest {
    pub ids: Vec<OrderId>,
    /// Orders that the caller needs only if a browser shows messages about them.
    pub if_with_browsers: Vec<OrderId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OrdersToTell {
    /// Lacks orders that do not exist, and those that could not be read in time.
    pub orders: Vec<OrderToNotify>,
    pub without_browsers: Vec<OrderId>,
}

/// `POST /internal/v1/purchases`: asks whether a shopper bought one of these SKUs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PurchaseRequest {
    pub shopper_id: ShopperId,
    pub skus: Vec<Sku>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PurchaseAnswer {
    pub has_bought: bool,
}

/// `POST /internal/v1/erasures`: deletes the personal data of an account that no longer exists,
/// except for the addresses of invoices.
///
/// `202` means that the shopper has open orders, whose contact the shop still needs. Repeat the
/// request a day later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EraseRequest {
    pub shopper_id: ShopperId,
    /// The region with the shopper's cart.
    pub home: Region,
}

/// Names the orders of a person: those of the shopper, and those with one of the contacts. The caller
/// vouches that these are the person's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonalDataRequest {
    pub shopper_id: ShopperId,
    /// E-mail addresses and phone numbers in their normal form.
    pub contacts: Vec<String>,
    /// An erasure spares later orders.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub until: Option<OffsetDateTime>,
}

impl PersonalDataRequest {
    pub fn new(
        shopper_id: ShopperId,
        contacts: Vec<String>,
        until: Option<OffsetDateTime>,
    ) -> Self {
        Self {
            shopper_id,
            contacts,
            until,
        }
    }
}

/// The contacts in the orders of a guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestContacts {
    /// Those that no order of another shopper has.
    pub unshared: Vec<String>,
}

impl GuestContacts {
    pub fn new(unshared: Vec<String>) -> Self {
        Self { unshared }
    }
}

/// `GET /internal/v1/delivery/{country}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryAnswer {
    pub delivers: bool,
}
