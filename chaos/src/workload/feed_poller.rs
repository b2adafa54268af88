//! Follows the event feed as a warehouse does. Each request goes to the next instance of `orders`.

use std::{convert::Infallible, time::Duration};

use anyhow::Context;
use deploy_api::{ProcessKind, Topology};
use orders_api::paths::admin;
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use sqlx::{Connection, PgConnection};
use storefront_types::MAX_PAGE_LIMIT;
use time::OffsetDateTime;
use tokio::time::{Instant, sleep};

use super::staff::Staff;
use crate::check::{Outcome, Polled, PolledEvent, Verdict, event_feed};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Deserialize)]
struct EventPage {
    items: Vec<Envelope>,
    next_cursor: String,
    has_more: bool,
}

#[derive(Deserialize)]
struct Envelope {
    subject: String,
    sequence: String,
    time: String,
}

pub(crate) struct FeedPoller {
    instances: Vec<(String, Staff)>,
    requests: usize,
    /// The end of the feed before the run. Empty after it has expired, which means the oldest event.
    start: String,
    /// By the clock of PostgreSQL, just after `start`.
    began_at: OffsetDateTime,
    cursor: String,
    polled: Polled,
}

async fn connect(topology: &Topology) -> anyhow::Result<PgConnection> {
    let sql = PgConnection::connect(audit::orders_database(topology)?).await;
    sql.context("cannot reach PostgreSQL")
}

impl FeedPoller {
    pub(crate) async fn open(topology: &Topology) -> anyhow::Result<Self> {
        let mut poller = Self {
            instances: Staff::of_each(topology, ProcessKind::Orders)?,
            requests: 0,
            start: String::new(),
            began_at: OffsetDateTime::UNIX_EPOCH,
            cursor: "now".to_owned(),
            polled: Polled::default(),
        };
        let deadline = Instant::now() + audit::DEFAULT_GRACE;
        while let Err(error) = poller.poll().await {
            if Instant::now() >= deadline {
                return Err(error.context("cannot read the event feed"));
            }
            sleep(POLL_INTERVAL).await;
        }
        poller.start.clone_from(&poller.cursor);
        let now = sqlx::query_scalar("select now()");
        poller.began_at = now.fetch_one(&mut connect(topology).await?).await?;
        Ok(poller)
    }

    /// Reads one page, and returns whether more is due. Dropping the call loses nothing.
    async fn poll(&mut self) -> anyhow::Result<bool> {
        self.requests += 1;
        let (_, staff) = &self.instances[self.requests % self.instances.len()];
        let path = format!(
            "{}?test_orders=true&limit={MAX_PAGE_LIMIT}&cursor={}",
            admin::EVENTS,
            self.cursor
        );
        let response = staff.request(Method::GET, &path)?.send().await?;
        if response.status() == StatusCode::GONE {
            // No list has test orders, so this poller reads their events again.
            self.polled.expired.extend(self.polled.events.pop());
            self.polled.events.clear();
            if self.cursor == self.start {
                self.start.clear();
            }
            self.cursor.clone_from(&self.start);
            return Ok(false);
        }
        let page: EventPage = response.error_for_status()?.json().await?;
        let events = page.items.into_iter().map(|event| {
            anyhow::Ok(PolledEvent {
                order: event.subject,
                sequence: event.sequence.parse()?,
                time: event.time,
            })
        });
        let events: Vec<PolledEvent> = events.collect::<anyhow::Result<_>>()?;
        self.polled.events.extend(events);
        self.cursor = page.next_cursor;
        Ok(page.has_more)
    }

    pub(crate) async fn follow(&mut self) -> Infallible {
        loop {
            if !matches!(self.poll().await, Ok(true)) {
                sleep(POLL_INTERVAL).await;
            }
        }
    }

    /// Compares the events with the test orders in PostgreSQL. The last ones get the audit's time to arrive.
    pub(crate) async fn finish(mut self, topology: &Topology) -> anyhow::Result<Verdict> {
        let versions = sqlx::query_as::<_, (String, i32)>(
            "select id::text, version from shop_order where is_test and placed_at >= $1::timestamptz - interval '1 hour' and recorded_at > $1",
        );
        let mut sql = connect(topology).await?;
        let versions = versions.bind(self.began_at).fetch_all(&mut sql).await?;
        self.polled.versions = versions.into_iter().collect();
        let deadline = Instant::now() + audit::DEFAULT_GRACE;
        loop {
            let polled = self.poll().await;
            if matches!(polled, Ok(true)) && Instant::now() < deadline {
                continue;
            }
            let verdict = event_feed(&self.polled);
            if verdict.outcome != Outcome::Fail {
                return Ok(verdict);
            }
            if Instant::now() >= deadline {
                // A feed that does not answer shows no gap.
                return polled.map(|_| verdict);
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
