//! Tells shoppers that the shop has voided their payment, because it came after their hold had ended.
//! `orders` lists these payments for three days.

use std::time::Duration;

use serde_json::json;
use storefront_service::jobs::{Job, skip_failed};

use crate::{orders::Orders, queue::Queue, recipient::Target};

/// The kind of these messages.
pub(crate) const PAYMENT_VOIDED: &str = "payment-voided";

/// Pause between two questions to `orders`.
const LOOK: Duration = Duration::from_secs(10);

/// Never returns.
pub(crate) async fn watch_payments(queue: &Queue, orders: &Orders, language: &str, job: Job) {
    job.every(LOOK, || add_new(queue, orders, language)).await;
}

/// All instances ask for the same payments, and the id of each makes it one message.
async fn add_new(queue: &Queue, orders: &Orders, shop_language: &str) -> Result<(), String> {
    let insert = "insert into message (event_id, kind, channel, recipient, language, data, expires_at)
         values ($1, $2, $3, $4, $5, $6, now() + interval '3 days') on conflict (event_id, kind, channel) do nothing";
    for payment in orders.voided_payments().await? {
        let Some(to) = Target::of_contact(&payment.contact) else {
            continue;
        };
        let language = match payment.language.as_str() {
            "" => shop_language,
            language => language,
        };
        let add = sqlx::query(insert)
            .bind(payment.id.to_string())
            .bind(PAYMENT_VOIDED)
            .bind(to.channel())
            .bind(to.as_str())
            .bind(language)
            .bind(json!({"amount": payment.amount}));
        let added = skip_failed(payment.id, add.execute(&queue.sql).await);
        if added.is_some_and(|added| added.rows_affected() > 0) {
            queue.bell.notify_waiters();
        }
    }
    Ok(())
}
