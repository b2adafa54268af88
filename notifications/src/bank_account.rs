//! Tells sellers that their payouts are to go to a new IBAN. `orders` pays nothing to it until some
//! days after this service has taken the message.

use std::time::Duration;

use notifications_api::Recipient;
use sqlx::types::Json;
use storefront_service::jobs::{Job, skip_failed};

use crate::{orders::Orders, queue::Queue, recipient::Target};

/// The kind of these messages.
pub(crate) const NEW_IBAN: &str = "new-iban";

/// Pause between two questions to `orders`.
const LOOK: Duration = Duration::from_secs(10);

/// Never returns.
pub(crate) async fn watch_bank_accounts(queue: &Queue, orders: &Orders, job: Job) {
    job.every(LOOK, || add_new(queue, orders)).await;
}

/// All instances ask for the same changes, and the id of each makes it one message.
async fn add_new(queue: &Queue, orders: &Orders) -> Result<(), String> {
    let insert = "insert into message (event_id, kind, channel, recipient, language, data, expires_at)
         values ($1, $2, $3, $4, $5, $6, now() + interval '7 days') on conflict (event_id, kind, channel) do nothing";
    for notice in orders.bank_account_notices().await? {
        let Ok(to) = Target::parse(&Recipient::Email(notice.email.clone())) else {
            continue;
        };
        let add = sqlx::query(insert)
            .bind(notice.id.to_string())
            .bind(NEW_IBAN)
            .bind(to.channel())
            .bind(to.as_str())
            .bind(&notice.language)
            .bind(Json(&notice));
        if skip_failed(notice.id, add.execute(&queue.sql).await).is_some() {
            queue.bell.notify_waiters();
            skip_failed(notice.id, orders.bank_account_told(notice.id).await);
        }
    }
    Ok(())
}
