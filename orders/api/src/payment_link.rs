//! The link with which a customer pays a draft of staff.

use serde::{Deserialize, Serialize};
use storefront_types::{Money, enum_names};
use uuid::Uuid;

use crate::{Address, Billing, Cart, Contact, QuotedLine};

/// Begins the code with which a cart names its draft.
pub const PAYMENT_LINK_CODE: &str = "payment-link-";

/// Why a draft cannot be bought. It is the `reason` of an `order-conflict`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DraftRefusal {
    Used,
    /// Another checkout has the draft's unit, and may still give it back.
    Taken,
    Deleted,
    /// Staff have edited it since the link filled the cart.
    Changed,
    OtherItems,
    OtherAddress,
}

enum_names!(
    DraftRefusal,
    Used = "draft_used",
    Taken = "draft_taken",
    Deleted = "draft_deleted",
    Changed = "draft_changed",
    OtherItems = "draft_other_items",
    OtherAddress = "draft_other_address"
);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenPaymentLink {
    pub secret: Uuid,
    /// The shopper has agreed that the cart loses its other items.
    #[serde(default)]
    pub replaces_cart: bool,
}

impl OpenPaymentLink {
    pub fn new(secret: Uuid, replaces_cart: bool) -> Self {
        Self {
            secret,
            replaces_cart,
        }
    }
}

/// The shopper's cart after a link was opened, and what the checkout form begins with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenedPaymentLink {
    /// `false`: the cart has other items, and is unchanged.
    pub is_filled: bool,
    pub cart: Cart,
    pub delivery_address: Address,
    pub billing: Option<Billing>,
    pub contact: Option<Contact>,
    pub shipping_method: Option<String>,
}

impl OpenedPaymentLink {
    pub fn new(is_filled: bool, cart: Cart, delivery_address: Address) -> Self {
        Self {
            is_filled,
            cart,
            delivery_address,
            billing: None,
            contact: None,
            shipping_method: None,
        }
    }
}

/// What the message with a payment link says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentLinkNotice {
    pub url: String,
    pub contact: Option<Contact>,
    pub lines: Vec<QuotedLine>,
    pub to_pay: Money,
}

impl PaymentLinkNotice {
    pub fn new(
        url: String,
        contact: Option<Contact>,
        lines: Vec<QuotedLine>,
        to_pay: Money,
    ) -> Self {
        Self {
            url,
            contact,
            lines,
            to_pay,
        }
    }
}
