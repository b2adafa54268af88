//! The systems that receive events.

#[cfg(feature = "kafka")]
mod kafka;
mod redis;

#[cfg(feature = "kafka")]
pub(crate) use kafka::Kafka;
pub(crate) use redis::RedisStream;

use storefront_service::events::Place;

use crate::envelope::Message;

/// The name of the sink that is the Redis of a region.
pub(crate) fn stream_name(region: &str) -> String {
    format!("redis:{region}")
}

/// Why a sink did not accept a whole batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The sink is down or full. Send the message again later.
    Later(String),
    /// The sink will never accept this message.
    Message(String),
}

/// The result of sending a batch. The sink accepted the first `taken` messages and refused the next
/// one. It may have accepted later messages too, but none with the key of the refused one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Published {
    pub taken: usize,
    pub refusal: Option<Refusal>,
}

pub enum Sink {
    Redis(RedisStream),
    #[cfg(feature = "kafka")]
    Kafka(Box<Kafka>),
}

impl Sink {
    /// Sends messages. Those with the same key arrive in order.
    ///
    /// `places` has the place before the first message, and then that of each message. It is empty
    /// for messages that are replayed out of turn.
    pub async fn publish(&mut self, messages: &[Message], places: &[Place]) -> Published {
        match self {
            Self::Redis(redis) => redis.publish(messages, places).await,
            #[cfg(feature = "kafka")]
            Self::Kafka(kafka) => kafka.publish(messages).await,
        }
    }
}
