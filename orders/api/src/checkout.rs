//! Checkouts and orders.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, OrderId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::{
    Address, Billing, Contact, Cost, DigitalGood, OrderPayment, OrderStatus, Parcel, PaymentMethod,
    PickUp, Refund, ReturnRequest, Withdrawal, WithdrawalRight, quote::is_zero,
};

/// `POST /v1/orders/checkout`. `cart_id`, `quote_id` or the header `Idempotency-Key` names what the
/// shopper buys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckoutRequest {
    pub delivery_address: Address,
    /// By default, invoices go to the delivery address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<Billing>,
    /// The cart that the shopper saw. A cart is bought at most once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cart_id: Option<OrderId>,
    /// The quote that the shopper accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    pub quote_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<Contact>,
    /// The payment provider's id of a card, e.g. `pm_card_visa`. Without it, the shopper pays on
    /// the provider's page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    pub payment_method: Option<String>,
    /// By default, the way to pay of the quote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way_to_pay: Option<PaymentMethod>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderLine {
    pub sku: Sku,
    /// The title at the time of the order.
    #[serde(default)]
    #[schema(required = true)]
    pub title: String,
    pub quantity: u32,
    pub unit_price: Money,
    /// Units that the shopper or the shop cancelled after other units were shipped. Lists of orders
    /// leave this out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub cancelled: u32,
    /// Units that were not in stock at the checkout, and have not left. Lists of orders leave this out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub backordered: u32,
    /// The seller, if it is not the shop itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<String>,
    /// The right of withdrawal does not cover this product.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_withdrawal: bool,
    /// All units after discounts. It includes `tax` if the order has `tax_included`. Only in the
    /// admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Money)]
    pub amount: Option<Money>,
    /// Only in the admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Money)]
    pub tax: Option<Money>,
    /// The tax rate in parts per million. Only in the admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = u32)]
    pub tax_ppm: Option<u32>,
}

impl OrderStatus {
    /// Returns whether nothing but its payment has happened to the order.
    pub fn is_new(self) -> bool {
        matches!(self, Self::Accepted | Self::Placed | Self::Paid)
    }
}

/// One order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Order {
    pub id: OrderId,
    /// A short name that people can read out, such as `7K2M9-4XQ0D`.
    #[serde(default)]
    #[schema(required = true)]
    pub number: String,
    pub status: OrderStatus,
    pub lines: Vec<OrderLine>,
    #[serde(flatten)]
    pub cost: Cost,
    /// `shipping` after its discount. It includes `shipping_tax` if the order has `tax_included`. Only
    /// in the admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Money)]
    pub shipping_amount: Option<Money>,
    /// Only in the admin API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Money)]
    pub shipping_tax: Option<Money>,
    pub delivery_address: Address,
    /// Absent if the shopper gave no billing address, company or VAT number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<Billing>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub placed_at: OffsetDateTime,
    /// The shipped parcels. Lists of orders leave them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parcels: Vec<Parcel>,
    /// Lists of orders leave them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refunds: Vec<Refund>,
    /// Lists of orders leave this out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<ReturnRequest>,
    /// Only for an order that is paid without the payment provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<OrderPayment>,
    /// Only for an order that its shopper picks up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pick_up: Option<PickUp>,
    /// Absent if the shopper cannot withdraw from the contract. Lists of orders leave it out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawal: Option<WithdrawalRight>,
    /// Lists of orders leave them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withdrawals: Vec<Withdrawal>,
    /// Where the shopper sends goods back, in lines. Only while the shop waits for them, and has an
    /// address.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub return_address: String,
    /// Downloads, licence keys and gift cards, once the order is paid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub digital: Vec<DigitalGood>,
    /// A page of the shop that shows the order without a session. Only in the response to a
    /// checkout, and for staff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkedOrder {
    pub id: OrderId,
    pub number: String,
}

impl From<OrderId> for LinkedOrder {
    fn from(id: OrderId) -> Self {
        let number = order_number(id);
        Self { id, number }
    }
}

/// A page of the shopper's orders, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderHistory {
    pub items: Vec<Order>,
    pub next_cursor: Option<String>,
    /// On the last page: the shop has archived orders from before this time, and shows them no
    /// more.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub archived_before: Option<OffsetDateTime>,
}

/// The digits of order numbers. Crockford's base 32 has no letters that look like digits.
pub const NUMBER_DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// The number of an order: the last 50 bits of its id.
pub fn order_number(id: OrderId) -> String {
    let bits = id.uuid().as_u128();
    let digit = |place: u32| {
        char::from(NUMBER_DIGITS[(bits >> (5 * place)) as usize % NUMBER_DIGITS.len()])
    };
    let half = |places: std::ops::Range<u32>| places.rev().map(digit).collect::<String>();
    format!("{}-{}", half(5..10), half(0..5))
}

/// A step that the shopper must take before the shop accepts the order. Part of a `402`.
/// Afterwards, the client repeats the same request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum NextAction {
    /// Open this page of the payment provider.
    Redirect { url: String },
}

/// The state of a checkout, for a client that did not get the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckoutState {
    /// The inventory holds the stock until the shopper has paid.
    Pending,
    Accepted,
    Placed,
    /// Refused, declined or given up. The inventory holds no stock.
    Rejected,
}

/// `GET /v1/orders/checkout/{idempotency key}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CheckoutStatus {
    pub state: CheckoutState,
    pub order_id: OrderId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<Order>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_number_has_the_last_bits_of_the_id() {
        let id = |bits: u128| format!("{bits:032x}").parse().unwrap();
        assert_eq!(order_number(id(0)), "00000-00000");
        assert_eq!(order_number(id(33 | 31 << 45 | 1 << 50)), "Z0000-00011");
    }
}
