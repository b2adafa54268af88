//! Sends events to webhooks: programs of the merchant, such as accounting. The requests follow
//! <https://www.standardwebhooks.com>.

mod event_names;
pub(crate) mod routes;

use std::{sync::Arc, time::Duration};

use notifications_api::messages;
use storefront_service::database::Pool;
use storefront_service::jobs::{Concurrency, FreeSlots, Job, Load, Queue, run_queue};
use storefront_tls::TlsError;
use storefront_types::Message;
use storefront_webhook::{Payload, SendError, WebhookClient};
use tokio::{sync::Notify, time::Instant};
use url::Url;
use uuid::Uuid;

use crate::{distance::Distance, webhook_store as store};

/// Time limit of a request.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Any receiver takes that many requests at once.
const FIRST_SLOTS: usize = 8;

/// Pause after a receiver has answered that it gets too many requests.
const RATE_LIMIT_BACKOFF: Duration = Duration::from_secs(60);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Webhooks {
    sql: Pool,
    client: WebhookClient,
    /// Only for test events. Others gather until the next poll, and share their statements.
    bell: Arc<Notify>,
}

impl Webhooks {
    pub(crate) fn new(sql: Pool, allows_private: bool) -> Result<Self, TlsError> {
        Ok(Self {
            sql,
            client: WebhookClient::new(TIMEOUT, allows_private)?,
            bell: Arc::default(),
        })
    }

    /// Never returns.
    pub(crate) async fn work(self, distance: Distance, concurrency: usize, job: Job) {
        let deliveries = Deliveries {
            webhooks: self,
            distance,
            concurrency: Concurrency::adaptive(FIRST_SLOTS, concurrency),
        };
        run_queue(&job, &deliveries, &deliveries.webhooks.bell).await;
    }

    async fn send(&self, event: &store::Claimed) -> Result<(i32, Vec<u8>), SendError> {
        let payload = Payload {
            id: &event.event_id,
            content_type: "application/cloudevents+json",
            body: &event.body,
            secret: &event.secret,
            old_secret: event.old_secret.as_deref(),
        };
        let (status, body) = self.client.send(&event.url, payload, 1024).await?;
        Ok((status.as_u16().into(), body))
    }

    fn checked_url(&self, url: &str) -> Result<Url, Message> {
        let url = self.client.checked_url(url);
        url.ok_or_else(messages::https_required)
    }
}

/// The queue of events. Each webhook is a party.
struct Deliveries {
    webhooks: Webhooks,
    distance: Distance,
    concurrency: Concurrency,
}

impl Queue for Deliveries {
    type Party = Uuid;
    type Item = store::Claimed;
    type Outcome = store::Attempt;
    type Error = sqlx::Error;

    const POLL_INTERVAL: Duration = Duration::from_secs(1);

    fn concurrency(&self, _: &Uuid) -> Concurrency {
        self.concurrency
    }

    async fn claim(&self, free: &FreeSlots<Uuid>) -> Result<Vec<(Uuid, Self::Item)>, Self::Error> {
        let known = free.known().map(|(id, slots)| (*id, slots)).unzip();
        let first = self.concurrency.first() as i64;
        let overdue = self.distance.head_start().unwrap_or_default();
        let events = store::claim(&self.webhooks.sql, known, first, overdue).await?;
        let with_party = |event: store::Claimed| (event.webhook_id, event);
        Ok(events.into_iter().map(with_party).collect())
    }

    async fn process(&self, event: Self::Item) -> (Self::Outcome, Load) {
        let began = Instant::now();
        let (status, response) = match self.webhooks.send(&event).await {
            Ok((status, body)) => (Some(status), String::from_utf8_lossy(&body).into_owned()),
            Err(error) => (None, error.to_string()),
        };
        let load = match status {
            Some(429) => Load::RateLimited(RATE_LIMIT_BACKOFF),
            None | Some(500..) => Load::Overloaded,
            Some(_) => Load::Coping,
        };
        let attempt = store::Attempt {
            event: event.number,
            status,
            // PostgreSQL stores no NUL.
            response: response.replace('\0', " "),
            duration: began.elapsed(),
        };
        (attempt, load)
    }

    async fn store(&self, attempts: &[Self::Outcome]) -> Result<(), Self::Error> {
        store::record(&self.webhooks.sql, attempts).await
    }
}
