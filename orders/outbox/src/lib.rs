//! The transactional outbox: publishes events about orders to other systems.
//!
//! The transaction that changes an order also inserts its event. Afterwards a background task, the
//! relay, sends the event to Redis Streams and Kafka. Integrations can also read the feed.
//!
//! A transaction locks the order before its first write (`order::life_store`). PostgreSQL assigns
//! transaction ids at the first write, so the ids sort the events of an order by the time of the
//! change.

mod args;
mod capacity;
mod delivered;
mod envelope;
mod event;
mod feed;
mod jobs;
mod oldest_transaction;
mod relay;
mod rows;
mod schema;
mod sink;
mod tool;

pub use args::{EventArgs, KafkaSecurityArgs, OutboxArgs};
pub use delivered::missed_events;
pub use event::event_schemas;
pub use event::{
    ChangedField, EVENT_TYPES, Line, ORDER_PLACED, OrderAllocated, OrderCancelled, OrderDelivered,
    OrderEvent, OrderPaid, OrderPartlyCancelled, OrderPlaced, OrderReady, OrderRefunded,
    OrderReturned, OrderShipped, OrderUpdated, ParcelTracked, ReturnDeclined, ReturnRequested,
    ReturnedUnits, Units, UnitsAt,
};
pub use feed::{FeedCursor, FeedPage, FeedRefusal, FeedRequest, FeedStart, read_feed};
pub use jobs::start_jobs;
pub(crate) use relay::Relay;
pub(crate) use sink::{RedisStream, Sink};
pub use tool::outbox_tool;

use sqlx::PgConnection;
use storefront_types::{OrderId, Region};

/// One row of the table `outbox`. The database adds the transaction id and the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutboxRow {
    /// The event's type.
    pub(crate) topic: &'static str,
    /// The order's id. Sinks receive the events of one key in order.
    pub key: String,
    /// The order's version after the change. A new order has version 1.
    pub(crate) sequence: i32,
    /// The event's data, as JSON text for a `jsonb` column.
    pub payload: String,
}

impl OutboxRow {
    /// Serialises the event. A failure is an encoding error, like any other parameter that sqlx
    /// cannot encode.
    pub fn new(order: OrderId, sequence: i32, event: &OrderEvent) -> Result<Self, sqlx::Error> {
        let payload =
            serde_json::to_string(event).map_err(|error| sqlx::Error::Encode(error.into()))?;
        Ok(Self {
            topic: event.kind(),
            key: order.to_string(),
            sequence,
            payload,
        })
    }
}

/// Inserts an event. Call this in the transaction that changes the order.
pub async fn insert(sql: &mut PgConnection, row: &OutboxRow) -> Result<(), sqlx::Error> {
    let OutboxRow {
        topic,
        key,
        sequence,
        payload,
    } = row;
    let insert = sqlx::query!(
        "insert into outbox (topic, key, sequence, payload) values ($1, $2, $3, $4::text::jsonb)",
        topic,
        key,
        sequence,
        payload,
    );
    insert.execute(sql).await.map(drop)
}

/// Creates a relay for each configured sink.
pub fn relays(
    args: &EventArgs,
    region: &Region,
    database_url: &str,
    redis_url: &str,
) -> anyhow::Result<Vec<Relay>> {
    let stream = sink::stream_name(region.as_str());
    let mut sinks = vec![(
        stream,
        Sink::Redis(RedisStream::new(redis_url, args.events_keep)?),
    )];
    if !args.events_kafka.is_empty() {
        sinks.push(("kafka".to_owned(), kafka(args)?));
    }
    let names: Vec<String> = sinks.iter().map(|(name, _)| name.clone()).collect();
    let outbox = (database_url, args.events_outbox_max);
    Ok(sinks
        .into_iter()
        .map(|(name, sink)| Relay::new(name, &names, outbox, sink))
        .collect())
}

#[cfg(feature = "kafka")]
fn kafka(args: &EventArgs) -> anyhow::Result<Sink> {
    let kafka = sink::Kafka::new(
        &args.events_kafka,
        &args.events_kafka_topic,
        &args.kafka_security,
    )?;
    Ok(Sink::Kafka(Box::new(kafka)))
}

#[cfg(not(feature = "kafka"))]
fn kafka(_: &EventArgs) -> anyhow::Result<Sink> {
    anyhow::bail!(
        "--events-kafka needs a build with Kafka support: run `cargo build --release -p orders --features kafka`, or omit the flag"
    )
}
