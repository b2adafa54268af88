//! Tells the contact of an order about a withdrawal whose confirmation goes to another address.
//!
//! The notice is a message of its own, so a problem with one recipient does not affect the other.

use orders_api::Withdrawal;
use serde_json::json;
use storefront_types::OrderId;
use time::OffsetDateTime;

use crate::{events::MESSAGE_TTL, kind::WITHDRAWAL_NOTICE, queue::EventMessage, texts::Texts};

/// The same message for each attempt and each copy of the confirmation.
pub(crate) fn message(order: OrderId, withdrawal: &Withdrawal, texts: &Texts) -> EventMessage {
    // Staff see the `text` among the order's messages. With the number of the withdrawal in the data,
    // the message would go to the withdrawal's contact.
    let text = texts.get("withdrawal-notice-lead", &[]);
    EventMessage {
        event_id: format!("{order}:withdrawal-{}", withdrawal.number),
        kind: WITHDRAWAL_NOTICE,
        may_have_contact: true,
        may_have_browsers: false,
        data: json!({"order_id": order, "lines": withdrawal.lines, "text": text}),
        expires_at: OffsetDateTime::now_utc() + MESSAGE_TTL,
    }
}
