//! The published events of an order: their names, data and JSON Schemas.
//!
//! Other systems depend on these schemas. Add fields, but never change or remove one. Any other
//! change needs a new version of the event, published beside the old one.
//!
//! Events contain no personal data except the shopper's id. Consumers that need an address read
//! `/admin/v1/orders/{id}`.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use serde::{Deserialize, Serialize};
use serde_json::Value;
use storefront_types::{LocationId, Money, OrderId, SellerId, ShopperId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use super::schema::schema_of;

/// One line of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct Line {
    pub(crate) sku: Sku,
    pub(crate) quantity: u32,
    pub(crate) unit_price: Money,
}

/// Units of a SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct Units {
    pub(crate) sku: Sku,
    pub(crate) quantity: u32,
}

/// An order was accepted and recorded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderPlaced {
    pub(crate) order_id: OrderId,
    pub(crate) shopper_id: ShopperId,
    pub(crate) lines: Vec<Line>,
    pub(crate) total: Money,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub(crate) placed_at: OffsetDateTime,
    /// Whether the shopper gave an e-mail address or a phone number. Older events do not say it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) has_contact: Option<bool>,
}

/// The shop captured the payment of the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderPaid {
    pub(crate) order_id: OrderId,
    pub(crate) total: Money,
    /// The payment provider's id of the payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reference: Option<String>,
    /// The sellers whose goods waited for this bank transfer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub(crate) waiting_sellers: Vec<SellerId>,
}

/// Units of a SKU that one warehouse supplies for an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct UnitsAt {
    pub(crate) sku: Sku,
    pub(crate) quantity: u32,
    pub(crate) location: LocationId,
}

/// The inventory chose the warehouses for the order. `lines` is empty if the inventory no longer
/// has this information.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderAllocated {
    pub(crate) order_id: OrderId,
    pub(crate) lines: Vec<UnitsAt>,
}

/// A parcel left the warehouse.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderShipped {
    pub(crate) order_id: OrderId,
    /// Number of the parcel within the order, starting at 1.
    pub(crate) parcel: u32,
    pub(crate) carrier: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tracking: Option<String>,
    pub(crate) lines: Vec<Units>,
    /// The shop has shipped the whole order.
    pub(crate) is_complete: bool,
}

/// A parcel that had left before got another tracking number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct ParcelTracked {
    pub(crate) order_id: OrderId,
    /// Number of the parcel within the order, starting at 1.
    pub(crate) parcel: u32,
    pub(crate) carrier: String,
    pub(crate) tracking: String,
}

/// The order waits where its shopper picks it up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderReady {
    pub(crate) order_id: OrderId,
}

/// A parcel arrived, or the shopper picked up the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderDelivered {
    pub(crate) order_id: OrderId,
    pub(crate) parcel: u32,
    /// The whole order arrived.
    pub(crate) is_complete: bool,
}

/// The order was cancelled before anything was shipped. All its units return to stock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderCancelled {
    pub(crate) order_id: OrderId,
    pub(crate) lines: Vec<Units>,
    /// Amount that the shop refunds or does not charge.
    pub(crate) refund: Money,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
    /// The shopper withdrew from the contract. Counts the withdrawals of the order from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) withdrawal: Option<u32>,
}

/// The rest of a partly shipped order was cancelled. The cancelled units return to stock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderPartlyCancelled {
    pub(crate) order_id: OrderId,
    pub(crate) lines: Vec<Units>,
    /// Amount that the shop refunds for these units.
    pub(crate) refund: Money,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
    /// The shopper withdrew from the contract. Counts the withdrawals of the order from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) withdrawal: Option<u32>,
}

/// Units that the shopper returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct ReturnedUnits {
    pub(crate) sku: Sku,
    pub(crate) quantity: u32,
    /// The units are for sale again.
    pub(crate) restock: bool,
    /// The warehouse that received the units, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) location: Option<LocationId>,
}

/// The shopper returned shipped units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderReturned {
    pub(crate) order_id: OrderId,
    pub(crate) lines: Vec<ReturnedUnits>,
    pub(crate) refund: Money,
    /// The shopper returned the whole order.
    pub(crate) is_complete: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
}

/// The shopper gets money back and keeps the goods, or sends them back later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct OrderRefunded {
    pub(crate) order_id: OrderId,
    /// Empty if the merchant chose the amount.
    pub(crate) lines: Vec<Units>,
    pub(crate) refund: Money,
}

/// The shopper wants to send goods back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct ReturnRequested {
    pub(crate) order_id: OrderId,
    /// Counts the requests of the order from 1.
    #[serde(rename = "return")]
    pub(crate) number: u32,
    pub(crate) lines: Vec<Units>,
    /// The shopper withdrew from the contract. Counts the withdrawals of the order from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) withdrawal: Option<u32>,
}

/// The merchant does not accept the return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct ReturnDeclined {
    pub(crate) order_id: OrderId,
    #[serde(rename = "return")]
    pub(crate) number: u32,
}

/// Declares the events with their CloudEvents `type`, which ends with the version of the schema.
macro_rules! events {
    ($($name:ident($data:ident): $kind:literal,)+) => {
        /// An event of any type.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        #[serde(untagged)]
        pub(crate) enum OrderEvent {
            $($name($data),)+
        }

        impl OrderEvent {
            pub(crate) const fn kind(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => $kind,)+
                }
            }
        }

        /// The `type` of each event. `orders/schemas/` has a JSON Schema with the same name.
        pub(crate) const KINDS: &[&str] = &[$($kind),+];

        /// Returns the `type` of each event with the JSON Schema (2020-12) of its data. The schemas
        /// allow unknown fields, because later versions may add some.
        pub fn event_schemas() -> Vec<(&'static str, Value)> {
            vec![$(($kind, schema_of::<$data>($kind))),+]
        }
    };
}

events! {
    Placed(OrderPlaced): "orders.order-placed.v1",
    Paid(OrderPaid): "orders.order-paid.v1",
    Allocated(OrderAllocated): "orders.order-allocated.v1",
    Shipped(OrderShipped): "orders.order-shipped.v1",
    Delivered(OrderDelivered): "orders.order-delivered.v1",
    Cancelled(OrderCancelled): "orders.order-cancelled.v1",
    Returned(OrderReturned): "orders.order-returned.v1",
    PartlyCancelled(OrderPartlyCancelled): "orders.order-partly-cancelled.v1",
    Refunded(OrderRefunded): "orders.order-refunded.v1",
    ReturnRequested(ReturnRequested): "orders.return-requested.v1",
    ReturnDeclined(ReturnDeclined): "orders.return-declined.v1",
    Ready(OrderReady): "orders.order-ready.v1",
    Tracked(ParcelTracked): "orders.parcel-tracked.v1",
}

/// The `type` of [`OrderPlaced`].
pub(crate) const ORDER_PLACED: &str = KINDS[0];
