//! Sends events to webhooks: programs of the merchant, such as accounting. The requests follow
//! <https://www.standardwebhooks.com>.

mod event_names;
pub(crate) mod routes;

use std::{collections::HashMap, time::Duration};

use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use futures_util::future::join_all;
use http::Request;
use notifications_api::messages;
use ring::hmac;
use storefront_service::database::Pool;
use storefront_service::jobs::{Job, note_work, skip_failed};
use storefront_tls::{PublicClient, TlsError};
use storefront_types::Message;
use time::OffsetDateTime;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;
use url::Url;
use uuid::Uuid;

use crate::{distance::Distance, webhook_store as store};

/// Time limit of a request.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Interval between two looks for events that are due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Pause after a receiver has answered that it gets too many requests.
const RATE_LIMIT_BACKOFF: Duration = Duration::from_secs(60);
const TOO_MANY_REQUESTS: i32 = 429;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Webhooks {
    sql: Pool,
    http: PublicClient,
    allows_private: bool,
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
        })
    }

    /// Never returns. Each webhook has its own task, so a slow receiver delays no other one.
    pub(crate) async fn work(self, distance: Distance, job: Job) {
        let mut tasks = HashMap::new();
        loop {
            tasks.retain(|_, task: &mut AbortOnDropHandle<()>| !task.is_finished());
            let overdue = distance.head_start().unwrap_or_default();
            let busy = job.busy();
            let due = job.note(store::due(&self.sql, overdue).await);
            for id in due.unwrap_or_default() {
                tasks.entry(id).or_insert_with(|| {
                    note_work();
                    let busy = job.busy();
                    let delivering = self.clone().deliver_due(id);
                    AbortOnDropHandle::new(tokio::spawn(async move {
                        delivering.await;
                        drop(busy);
                    }))
                });
            }
            drop(busy);
            job.pause(POLL_INTERVAL).await;
        }
    }

    async fn deliver_due(self, webhook: Uuid) {
        while let Some(batch) = skip_failed(webhook, store::claim(&self.sql, webhook).await)
            && !batch.is_empty()
        {
            let answers = join_all(batch.iter().map(|event| self.deliver(event))).await;
            if answers.contains(&Some(TOO_MANY_REQUESTS)) {
                sleep(RATE_LIMIT_BACKOFF).await;
            }
        }
    }

    /// Returns the status of the response.
    async fn deliver(&self, event: &store::Claimed) -> Option<i32> {
        let began = Instant::now();
        let (status, response) = match self.send(event).await {
            // PostgreSQL stores no NUL.
            Ok((status, body)) => (
                Some(status),
                String::from_utf8_lossy(&body).replace('\0', " "),
            ),
            Err(error) => (None, error.to_string()),
        };
        if let Err(error) = store::record(
            &self.sql,
            event.number,
            status,
            &response,
            began.elapsed().as_secs_f64(),
        )
        .await
        {
            // The event becomes due again when the lease ends.
            tracing::warn!(%error, event = event.event_id, "cannot store the result of a webhook");
        }
        status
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
