//! Tells sellers that the shop has paused, blocked or closed them, and why. The catalog keeps these
//! decisions for some days, so an outage of this service loses none.

use std::time::Duration;

use catalog_api::{CatalogClient, SellerNotice};
use notifications_api::Recipient;
use sqlx::types::Json;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};

use crate::{queue::Queue, recipient::Target};

/// The kind of these messages.
pub(crate) const SELLER_NOTICE: &str = "seller-notice";

/// Pause between two questions to the catalog. The dashboard shows a decision at once.
const LOOK: Duration = Duration::from_secs(10);

/// Never returns.
pub(crate) async fn watch_sellers((queue, catalog): (Queue, CatalogClient), job: Job) {
    job.every(LOOK, || add_new(&queue, &catalog)).await;
}

/// All instances ask for the same decisions, and the id of each makes it one message.
async fn add_new(queue: &Queue, catalog: &CatalogClient) -> anyhow::Result<()> {
    let insert = "insert into message (event_id, kind, channel, recipient, language, data, expires_at)
         values ($1, $2, $3, $4, $5, $6, now() + interval '7 days') on conflict (event_id, kind, channel) do nothing";
    let notices: Vec<SellerNotice> = catalog.seller_notices(&background_context()).await?;
    for notice in notices {
        let Ok(to) = Target::parse(&Recipient::Email(notice.email.clone())) else {
            continue;
        };
        let added = sqlx::query(insert)
            .bind(notice.decision.id.to_string())
            .bind(SELLER_NOTICE)
            .bind(to.channel())
            .bind(to.as_str())
            .bind(&notice.language)
            .bind(Json(&notice))
            .execute(&queue.sql)
            .await;
        if skip_failed(notice.decision.id, added).is_some_and(|added| added.rows_affected() > 0) {
            queue.bell.notify_waiters();
        }
    }
    Ok(())
}
