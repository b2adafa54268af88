//! Sends events to webhooks: programs of the merchant, such as accounting. The requests follow
//! <https://www.standardwebhooks.com>.

mod event_names;
pub(crate) mod routes;

use std::{sync::Arc, time::Duration};

use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http::Request;
use notifications_api::messages;
use ring::hmac;
use storefront_service::database::Pool;
use storefront_service::jobs::{Concurrency, FreeSlots, Job, Load, Queue, run_queue};
use storefront_tls::{PublicClient, TlsError};
use storefront_types::Message;
use time::OffsetDateTime;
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
    http: PublicClient,
    allows_private: bool,
    /// Only for test events. Others gather until the next poll, and share their statements.
    bell: Arc<Notify>,
}

impl Webhooks {
    pub(crate) fn new(sql: Pool, allows_private: bool) -> Result<Self, TlsError> {
        let http = if allows_private {
            PublicClient::new(TIMEOUT)?
        } else {
            PublicClient::only_public(TIMEOUT)?
        };
        Ok(Self {
            sql,
            http,
            allows_private,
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

    async fn send(&self, event: &store::Claimed) -> anyhow::Result<(i32, Vec<u8>)> {
        let url = self.checked_url(&event.url).map_err(anyhow::Error::msg)?;
        let timestamp = OffsetDateTime::now_utc().unix_timestamp();
        let signed = format!("{}.{timestamp}.{}", event.event_id, event.body);
        let sign = |secret: &Vec<u8>| {
            let signature = hmac::sign(
                &hmac::Key::new(hmac::HMAC_SHA256, secret),
                signed.as_bytes(),
            );
            format!("v1,{}", STANDARD.encode(signature))
        };
        let signatures: Vec<_> = [Some(&event.secret), event.old_secret.as_ref()]
            .into_iter()
            .flatten()
            .map(sign)
            .collect();
        let request = Request::post(url.as_str())
            .header("content-type", "application/cloudevents+json")
            .header("webhook-id", &event.event_id)
            .header("webhook-timestamp", timestamp)
            .header("webhook-signature", signatures.join(" "))
            .body(Bytes::from(event.body.clone()))?;
        let (status, body) = self.http.send_and_peek(request, 1024).await?;
        Ok((status.as_u16().into(), body))
    }

    /// The client refuses private addresses later, after it has asked DNS.
    fn checked_url(&self, url: &str) -> Result<Url, Message> {
        let is_encrypted =
            |url: &Url| url.scheme() == "https" || (self.allows_private && url.scheme() == "http");
        let url = Url::parse(url)
            .ok()
            .filter(|url| url.has_host() && url.username().is_empty() && is_encrypted(url));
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
