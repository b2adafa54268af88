//! Reads the events that `orders` publishes in the region's Redis (docs/develop/events.md).
//!
//! Each entry names its place in the outbox, and that of the entry before it. If that is not where
//! the reader stands, the stream has a gap, and the reader gets the missing events from `orders`.

mod missed;

use std::time::{Duration, Instant};

use http::StatusCode;
use redis::{
    RedisError,
    aio::ConnectionManager,
    streams::{StreamId, StreamReadReply},
};
use serde::Deserialize;
use storefront_failover::Peers;
use time::OffsetDateTime;

pub use missed::{MISSED_EVENTS, MissedEvents, MissedRequest, Place};

use crate::{background_context, connect_redis, jobs::note_work};

pub const STREAM: &str = "events:orders";

/// At most 25 MB, because an event has at most 256 KiB.
const BATCH_SIZE: usize = 100;

/// Time for which Redis waits for the next event before it responds.
const BLOCK_MS: u32 = 2_000;

const REDIS_TIMEOUT: Duration = Duration::from_secs(5);

/// Time limit for each instance of `orders`.
const ORDERS_TIMEOUT: Duration = Duration::from_secs(5);

/// A Redis that lost its data looks like one without news. So an idle reader asks `orders` too.
const IDLE_POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Where a reader stands. It stores this in the transaction that does its work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The two parts of the id of an entry in the stream.
    pub millis: i64,
    pub number: i64,
    pub place: Place,
}

impl Position {
    /// Moves to an id such as `1700000000000-3`.
    fn at(self, id: &str) -> Option<Self> {
        let (millis, number) = id.split_once('-')?;
        Some(Self {
            millis: millis.parse().ok()?,
            number: number.parse().ok()?,
            ..self
        })
    }
}

/// The parts of a CloudEvents envelope that consumers use.
#[derive(Clone, Debug, Deserialize)]
pub struct Event {
    pub id: String,
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(with = "time::serde::rfc3339")]
    pub time: OffsetDateTime,
    pub data: serde_json::Value,
    /// The complete envelope, as the service sent it.
    #[serde(skip)]
    pub envelope: String,
}

/// Events with the position of the last one.
#[derive(Clone, Debug)]
pub struct Events {
    pub events: Vec<Event>,
    pub last: Position,
}

#[derive(Debug)]
pub enum ReadError {
    Redis(RedisError),
    /// The stream has a gap, and no instance of `orders` fills it now.
    Gap(String),
}

impl std::fmt::Display for ReadError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Redis(error) => write!(f, "cannot read events from Redis: {error}"),
            Self::Gap(why) => write!(f, "cannot read missed events from `orders`: {why}"),
        }
    }
}

impl std::error::Error for ReadError {}

pub struct EventStream {
    redis: ConnectionManager,
    /// `None` if this service knows no instance.
    orders: Option<Peers>,
    region: String,
    /// When `orders` last had nothing to add. `None` while the reader may lack events.
    complete_at: Option<Instant>,
}

impl EventStream {
    /// Connects at the first read. `orders` has the addresses of its instances, the nearest first.
    pub fn new(url: &str, region: &str, orders: &[String]) -> Result<Self, RedisError> {
        Ok(Self {
            redis: connect_redis(url, REDIS_TIMEOUT)?,
            orders: (!orders.is_empty()).then(|| Peers::new(orders, ORDERS_TIMEOUT)),
            region: region.to_owned(),
            complete_at: None,
        })
    }

    /// Waits up to 2 s for the next events. An event can arrive again.
    pub async fn after(&mut self, position: Position) -> Result<Option<Events>, ReadError> {
        let entries = self.entries(position).await.map_err(ReadError::Redis)?;
        if entries.is_empty() {
            return Ok(self.lost(position).await);
        }
        note_work();
        let mut events = Vec::new();
        let mut last = position;
        for entry in entries {
            // Replayed events have no places, and neither have older entries.
            let place = |name: &str| entry.get::<String>(name)?.parse::<Place>().ok();
            let previous = place("previous");
            if previous.is_some_and(|previous| previous != last.place) {
                if last != position {
                    break;
                }
                if let Some(missed) = self.missed(position, previous).await? {
                    return Ok(Some(missed));
                }
            }
            last = last.at(&entry.id).unwrap_or(last);
            last.place = place("place").unwrap_or(last.place);
            events.extend(readable(entry.get("event").unwrap_or_default()));
        }
        Ok(Some(Events { events, last }))
    }

    async fn entries(&mut self, after: Position) -> Result<Vec<StreamId>, RedisError> {
        let mut read = redis::cmd("XREAD");
        read.arg("COUNT").arg(BATCH_SIZE);
        if self.complete_at.is_some() {
            read.arg("BLOCK").arg(BLOCK_MS);
        }
        let id = format!("{}-{}", after.millis, after.number);
        read.arg("STREAMS").arg(STREAM).arg(id);
        let reply: Option<StreamReadReply> = read.query_async(&mut self.redis).await?;
        let keys = reply.into_iter().flat_map(|reply| reply.keys);
        Ok(keys.flat_map(|key| key.ids).collect())
    }

    /// Returns events that were sent to Redis, although it has no further entry.
    async fn lost(&mut self, position: Position) -> Option<Events> {
        if self
            .complete_at
            .is_some_and(|at| at.elapsed() < IDLE_POLL_INTERVAL)
        {
            return None;
        }
        let found = self.missed(position, None).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "lost events would be found later");
            None
        });
        self.complete_at = found.is_none().then(Instant::now);
        found
    }

    /// Returns the first events of a gap, or `None` if the outbox has none.
    async fn missed(
        &self,
        position: Position,
        until: Option<Place>,
    ) -> Result<Option<Events>, ReadError> {
        let after = position.place;
        let answer = self.ask(after, until).await.map_err(ReadError::Gap)?;
        let has_gap = until.is_some_and(|until| until > after);
        let is_lost = answer.as_ref().is_none_or(|answer| answer.has_forgotten);
        let answer = answer.unwrap_or_default();
        // A new reader has missed nothing.
        if is_lost && (has_gap || answer.last.is_some()) && after != Place::default() {
            tracing::error!(%after, "events are lost: Redis no longer has them, and `orders` cannot send them again");
        }
        let Some(place) = answer.last else {
            return Ok(None);
        };
        tracing::info!(%after, events = answer.events.len(), "read missed events from the outbox");
        Ok(Some(Events {
            events: answer.events.into_iter().filter_map(readable).collect(),
            last: Position { place, ..position },
        }))
    }

    /// Returns `None` if this service knows no `orders`.
    async fn ask(
        &self,
        after: Place,
        until: Option<Place>,
    ) -> Result<Option<MissedEvents>, String> {
        let Some(orders) = &self.orders else {
            return Ok(None);
        };
        let request = MissedRequest {
            region: self.region.clone(),
            after,
            until,
        };
        let context = background_context();
        let response = orders.post(&context, MISSED_EVENTS, &request).await;
        let response = response.map_err(|error| error.to_string())?;
        match response.status() {
            StatusCode::OK => serde_json::from_slice(response.body())
                .map(Some)
                .map_err(|error| error.to_string()),
            status => Err(format!("it returned {status}")),
        }
    }
}

/// Logs an unreadable event and leaves it out, because it never gets better.
fn readable(envelope: String) -> Option<Event> {
    match serde_json::from_str::<Event>(&envelope) {
        Ok(event) => Some(Event { envelope, ..event }),
        Err(error) => {
            tracing::error!(%error, "an event is unreadable");
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_has_two_numbers() {
        let start = Position::default();
        let expected = Position {
            millis: 17,
            number: 3,
            ..start
        };
        assert_eq!(start.at("17-3"), Some(expected));
        assert_eq!(start.at("17"), None);
    }
}
