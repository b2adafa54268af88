//! Publishes events to a topic of Kafka-compatible brokers.
//!
//! All in-sync replicas acknowledge each message. The producer is idempotent, so librdkafka's
//! retries neither duplicate nor reorder messages.

mod security;

use std::time::Duration;

use futures_util::future::join_all;
use rdkafka::{
    ClientConfig,
    error::{KafkaError, RDKafkaErrorCode},
    message::{Header, OwnedHeaders},
    producer::{FutureProducer, FutureRecord, Producer, future_producer::DeliveryFuture},
};

use super::{Published, Refusal};
use crate::{
    args::KafkaSecurityArgs,
    envelope::{MAX_EVENT_BYTES, Message},
};

/// Milliseconds for which librdkafka tries to deliver a message. After that, the relay sends it
/// again.
const DELIVERY_MS: &str = "10000";

/// Longer than `DELIVERY_MS`, so that only a producer that hangs reaches this limit.
const PRODUCER_TIMEOUT: Duration = Duration::from_secs(15);

pub struct Kafka {
    config: ClientConfig,
    topic: String,
    producer: FutureProducer,
}

/// Returns whether the broker refused the message itself. After other errors, a retry can succeed.
fn is_final(error: &KafkaError) -> bool {
    use RDKafkaErrorCode as Code;
    let code = error.rdkafka_error_code();
    matches!(
        code,
        Some(
            Code::MessageSizeTooLarge
                | Code::InvalidMessage
                | Code::InvalidMessageSize
                | Code::InvalidRecord
                | Code::PolicyViolation
        )
    )
}

fn refusal(error: &KafkaError) -> Refusal {
    if is_final(error) {
        Refusal::Message(error.to_string())
    } else {
        Refusal::Later(error.to_string())
    }
}

impl Kafka {
    pub fn new(
        brokers: &[String],
        topic: &str,
        security: &KafkaSecurityArgs,
    ) -> anyhow::Result<Self> {
        let mut config = ClientConfig::new();
        // The protocol adds a few bytes to the event. Twice the size leaves enough room.
        let largest = (2 * MAX_EVENT_BYTES).to_string();
        let options = [
            ("bootstrap.servers", brokers.join(",")),
            ("client.id", "storefront-orders".to_owned()),
            ("acks", "all".to_owned()),
            ("enable.idempotence", "true".to_owned()),
            ("message.max.bytes", largest),
            ("delivery.timeout.ms", DELIVERY_MS.to_owned()),
            ("linger.ms", "5".to_owned()),
        ];
        for (name, value) in options {
            config.set(name, value);
        }
        for (name, value) in security::settings(security, &security::password(security)?)? {
            config.set(name, value);
        }
        let producer = config.create()?;
        Ok(Self {
            config,
            topic: topic.to_owned(),
            producer,
        })
    }

    pub(super) async fn publish(&mut self, messages: &[Message]) -> Published {
        let mut taken = 0;
        while taken < messages.len() {
            let run = distinct(&messages[taken..]);
            let published = self.publish_run(run).await;
            taken += published.taken;
            if published.refusal.is_some() {
                self.replace_failed_producer();
                return Published {
                    taken,
                    refusal: published.refusal,
                };
            }
        }
        Published {
            taken,
            refusal: None,
        }
    }

    /// Sends messages with distinct keys. So if one fails, no later message with its key can
    /// overtake it.
    async fn publish_run(&self, run: &[Message]) -> Published {
        let mut sent: Vec<Result<DeliveryFuture, KafkaError>> = Vec::with_capacity(run.len());
        for message in run {
            let headers = OwnedHeaders::new().insert(Header {
                key: "content-type",
                value: Some("application/cloudevents+json"),
            });
            let record = FutureRecord::to(&self.topic)
                .key(&message.key)
                .payload(&message.text)
                .headers(headers);
            sent.push(
                self.producer
                    .send_result(record)
                    .map_err(|(error, _)| error),
            );
        }
        let answered = join_all(sent.into_iter().map(async |sent| {
            match tokio::time::timeout(PRODUCER_TIMEOUT, sent?).await {
                Ok(Ok(Ok(_))) => Ok(()),
                Ok(Ok(Err((error, _)))) => Err(error),
                // The producer was dropped, or it hangs.
                Ok(Err(_)) | Err(_) => Err(KafkaError::MessageProduction(
                    RDKafkaErrorCode::MessageTimedOut,
                )),
            }
        }))
        .await;
        match answered.iter().position(Result::is_err) {
            Some(taken) => Published {
                taken,
                refusal: answered[taken].as_ref().err().map(refusal),
            },
            None => Published {
                taken: run.len(),
                refusal: None,
            },
        }
    }

    /// Replaces the producer after a fatal error, because it cannot send any more.
    fn replace_failed_producer(&mut self) {
        if let Some((code, reason)) = self.producer.client().fatal_error() {
            tracing::warn!(
                ?code,
                reason,
                "the Kafka producer failed; creating a new one"
            );
            match self.config.create() {
                Ok(producer) => self.producer = producer,
                Err(error) => {
                    tracing::error!(%error, "cannot create a new Kafka producer; trying again after the next failed batch")
                }
            }
        }
    }
}

/// Returns the longest prefix without duplicate keys.
fn distinct(messages: &[Message]) -> &[Message] {
    let mut seen = std::collections::HashSet::new();
    let end = messages
        .iter()
        .position(|message| !seen.insert(message.key.as_str()));
    &messages[..end.unwrap_or(messages.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_ends_before_a_duplicate_key() {
        let all: Vec<_> = ["a", "b", "c", "b", "a"]
            .map(|key| Message {
                key: key.to_owned(),
                text: String::new(),
            })
            .into();
        assert_eq!(distinct(&all).len(), 3);
        assert_eq!(distinct(&all[3..]).len(), 2);
        assert!(distinct(&[]).is_empty());
    }
}
