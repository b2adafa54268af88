//! Tells sellers that the shop has paused, blocked or closed them, and why. The catalog keeps these
//! decisions for some days, so an outage of this service loses none.

use std::time::Duration;

use catalog_api::{CatalogClient, SellerNotice};
use notifications_api::Recipient;
use serde_json::json;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};

use crate::{
    queue::{Queue, Request},
    recipient::Target,
};

/// The kind of these messages.
pub(crate) const SELLER_NOTICE: &str = "seller-notice";

/// Pause between two questions to the catalog. The dashboard shows a decision at once.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// A message is given up after this time.
const MESSAGE_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// Never returns.
pub(crate) async fn watch_sellers((queue, catalog): (Queue, CatalogClient), job: Job) {
    job.every(POLL_INTERVAL, || add_new(&queue, &catalog)).await;
}

/// All instances ask for the same decisions, and the id of each makes it one message.
async fn add_new(queue: &Queue, catalog: &CatalogClient) -> anyhow::Result<()> {
    let notices: Vec<SellerNotice> = catalog.seller_notices(&background_context()).await?;
    for notice in notices {
        let Ok(to) = Target::parse(&Recipient::Email(notice.email.clone())) else {
            continue;
        };
        let request = Request {
            kind: SELLER_NOTICE,
            to: &to,
            language: &notice.language,
            data: json!(notice),
            valid: MESSAGE_TTL,
        };
        let id = notice.decision.id;
        skip_failed(id, queue.add_once(id, request).await);
    }
    Ok(())
}
