//! Payment methods, and offline payments, which bypass the payment provider.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, OrderId, enum_names};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// How a shopper pays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = WayToPay)]
pub enum PaymentMethod {
    /// With the payment provider, such as by card.
    Online,
    /// The shop sends the goods when the money has arrived.
    BankTransfer,
    /// The shopper pays after the goods have arrived.
    Invoice,
    /// The shopper pays the carrier.
    CashOnDelivery,
    /// The shopper pays where the goods wait.
    AtPickUp,
}

enum_names!(
    PaymentMethod,
    Online = "online",
    BankTransfer = "bank_transfer",
    Invoice = "invoice",
    CashOnDelivery = "cash_on_delivery",
    AtPickUp = "at_pick_up"
);

impl PaymentMethod {
    /// The payment methods that need no payment provider. Each market has its own terms for them.
    pub fn offline() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|way| *way != Self::Online)
    }

    /// Returns whether the order ships only after staff have recorded the payment.
    pub fn is_prepayment(self) -> bool {
        self == Self::BankTransfer
    }
}

/// A way to pay for a cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PaymentOffer {
    pub way: PaymentMethod,
    /// It comes on top of the price. It includes tax if the prices do.
    pub fee: Money,
    /// The merchant's explanation, such as the bank account.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
}

/// What the way to pay costs, as a line of the price.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PaymentFee {
    pub way: PaymentMethod,
    /// It includes tax if the prices do.
    pub amount: Money,
    /// The tax on the fee. The tax of the whole order contains it.
    pub tax: Money,
}

/// The money of an order that is paid without the payment provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderPayment {
    pub way: PaymentMethod,
    /// What the shopper still has to pay.
    pub missing: Money,
    /// What came so far, without the money that the shop sent back.
    pub received: Money,
    /// What the shop has to send back, because too much came, or because of a cancellation, a return
    /// or a refund.
    pub excess: Money,
    /// The shopper names the payment like this, so that the shop finds the order.
    pub reference: String,
    /// The merchant's explanation, such as the bank account.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
    /// If no money comes by then, the shop cancels the order.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<OffsetDateTime>,
}

/// `POST /admin/v1/orders/{id}/pay-back`, with an `Idempotency-Key`: the shop sent money back without
/// the payment provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PayBackCommand {
    /// At most what the order's `balance` says that the shop owes.
    pub amount: Money,
    /// The bank's reference, at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reference: Option<String>,
}

/// An order that waits for money, or for the shop to send some back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AwaitedPayment {
    pub order_id: OrderId,
    pub number: String,
    /// The recipient.
    pub name: String,
    pub way: PaymentMethod,
    /// The order was placed without a payment method. `way` is then `invoice`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_no_method: bool,
    /// What the shopper still has to pay. It is negative if the shop has to send money back.
    pub missing: Money,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub placed_at: OffsetDateTime,
    /// The end of the time that the merchant gives for this way to pay.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<OffsetDateTime>,
    /// That time has passed.
    pub is_late: bool,
}
