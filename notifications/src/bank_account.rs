//! Tells sellers that their payouts are to go to a new IBAN. `orders` pays nothing to it until some
//! days after this service has taken the message.

use std::time::Duration;

use notifications_api::Recipient;
use serde_json::json;
use storefront_service::jobs::{Job, finish_item, skip_failed};

use crate::{
    orders::Orders,
    queue::{Queue, Request},
    recipient::Target,
};

/// The kind of these messages.
pub(crate) const NEW_IBAN: &str = "new-iban";

/// Pause between two questions to `orders`.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// A message is given up after this time.
const MESSAGE_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// Never returns.
pub(crate) async fn watch_bank_accounts(queue: &Queue, orders: &Orders, job: Job) {
    job.every(POLL_INTERVAL, || add_new(queue, orders)).await;
}

/// All instances ask for the same changes, and the id of each makes it one message.
async fn add_new(queue: &Queue, orders: &Orders) -> Result<(), String> {
    for notice in orders.bank_account_notices().await? {
        let Ok(to) = Target::parse(&Recipient::Email(notice.email.clone())) else {
            continue;
        };
        let request = Request {
            kind: NEW_IBAN,
            to: &to,
            language: &notice.language,
            data: json!(notice),
            valid: MESSAGE_TTL,
        };
        if finish_item(notice.id, queue.add_once(notice.id, request).await).is_some() {
            skip_failed(notice.id, orders.bank_account_told(notice.id).await);
        }
    }
    Ok(())
}
