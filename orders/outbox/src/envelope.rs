//! Encodes events as CloudEvents 1.0, in the structured JSON format. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use serde::Serialize;
use serde_json::value::RawValue;
use storefront_service::events::Place;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::event::EVENT_TYPES;

/// The `source` of all events.
const SOURCE: &str = "/storefront/orders";

/// URL prefix of the schemas in `orders/schemas/`.
const SCHEMAS: &str = "https://storefront.example/schemas/";

/// Largest event. An order of 50 lines with 200 bytes each needs 10 KiB. Kafka brokers accept 1 MB
/// by default.
pub(crate) const MAX_EVENT_BYTES: usize = 256 * 1024;

/// Begins the reason for which every release parks an event of a later one.
pub(crate) const UNKNOWN_TYPE: &str = "unknown event type";

/// An event that waits in the outbox.
#[derive(Clone, Debug, PartialEq, Eq, sqlx::FromRow)]
pub(crate) struct PendingEvent {
    pub(crate) row_id: i64,
    pub(crate) transaction_id: i64,
    pub(crate) topic: String,
    /// The order's id.
    pub(crate) key: String,
    pub(crate) sequence: i32,
    /// JSON text.
    pub(crate) payload: String,
    pub(crate) created_at: OffsetDateTime,
}

impl PendingEvent {
    pub(crate) fn place(&self) -> Place {
        Place {
            transaction_id: self.transaction_id,
            row_id: self.row_id,
        }
    }
}

/// An encoded event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    pub key: String,
    pub text: String,
}

#[derive(Serialize)]
struct Envelope<'a> {
    specversion: &'static str,
    id: String,
    source: &'static str,
    #[serde(rename = "type")]
    kind: &'a str,
    subject: &'a str,
    time: String,
    datacontenttype: &'static str,
    dataschema: String,
    partitionkey: &'a str,
    sequence: String,
    data: &'a RawValue,
}

/// Encodes an event of any type and size. The result is always the same, so consumers can detect
/// duplicates.
pub(crate) fn envelope(row: &PendingEvent) -> Result<String, String> {
    let data: &RawValue = serde_json::from_str(&row.payload)
        .map_err(|error| format!("the event's data is not valid JSON: {error}"))?;
    let envelope = Envelope {
        specversion: "1.0",
        // Identifies the event, not the row, so an event that is sent again keeps its id.
        id: format!("{}:{}", row.key, row.sequence),
        source: SOURCE,
        kind: &row.topic,
        subject: &row.key,
        time: row
            .created_at
            .format(&Rfc3339)
            .map_err(|error| error.to_string())?,
        datacontenttype: "application/json",
        dataschema: format!("{SCHEMAS}{}.json", row.topic),
        partitionkey: &row.key,
        // Ten digits, because CloudEvents compares sequences as text.
        sequence: format!("{:010}", row.sequence),
        data,
    };
    serde_json::to_string(&envelope).map_err(|error| error.to_string())
}

/// Encodes an event for the sinks. An error says why no sink can accept it.
pub(crate) fn message(row: &PendingEvent) -> Result<Message, String> {
    if !EVENT_TYPES.contains(&row.topic.as_str()) {
        return Err(format!("{UNKNOWN_TYPE} {:?}", row.topic));
    }
    let text = envelope(row)?;
    match text.len() {
        0..=MAX_EVENT_BYTES => Ok(Message {
            key: row.key.clone(),
            text,
        }),
        bytes => Err(format!(
            "the event has {bytes} bytes, and the limit is {MAX_EVENT_BYTES}"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(topic: &str, payload: &str) -> PendingEvent {
        let topic = topic.to_owned();
        let payload = payload.to_owned();
        let created_at = OffsetDateTime::UNIX_EPOCH;
        PendingEvent {
            row_id: 9,
            transaction_id: 4,
            topic,
            key: "o-1".to_owned(),
            sequence: 12,
            payload,
            created_at,
        }
    }

    #[test]
    fn an_envelope_names_event_order_and_schema() {
        let text = message(&row("orders.order-paid.v1", r#"{"order_id": "o-1"}"#))
            .unwrap()
            .text;
        let value: serde_json::Value = serde_json::from_str(&text).unwrap();
        let expected = serde_json::json!({
            "specversion": "1.0", "id": "o-1:12", "source": "/storefront/orders", "type": "orders.order-paid.v1", "subject": "o-1",
            "time": "1970-01-01T00:00:00Z", "datacontenttype": "application/json",
            "dataschema": "https://storefront.example/schemas/orders.order-paid.v1.json", "partitionkey": "o-1",
            "sequence": "0000000012", "data": {"order_id": "o-1"},
        });
        assert_eq!(value, expected);
    }

    #[test]
    fn invalid_events_are_refused_before_sending() {
        assert!(
            message(&row("orders.order-eaten.v1", "{}"))
                .unwrap_err()
                .contains("unknown event type")
        );
        assert!(
            message(&row("orders.order-paid.v1", "{"))
                .unwrap_err()
                .contains("not valid JSON")
        );
        let large = format!("{:?}", "x".repeat(MAX_EVENT_BYTES));
        assert!(
            message(&row("orders.order-paid.v1", &large))
                .unwrap_err()
                .contains("bytes")
        );
    }
}
