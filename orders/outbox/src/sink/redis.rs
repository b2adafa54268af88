//! Publishes events to the stream `events:orders` in the region's Redis. The field `event` has the
//! CloudEvents JSON. `place` and `previous` chain the entries, so that a reader notices a gap.

use std::time::Duration;

use redis::aio::ConnectionManager;
use storefront_service::{
    connect_redis,
    events::{Place, STREAM},
    reconnect_redis,
};

use super::{Published, Refusal};
use crate::envelope::Message;

/// Redis needs a few milliseconds for a batch of 200 entries.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Stops at the first entry that Redis refuses, so that later events cannot overtake it.
const APPEND: &str = "
    for i = 2, #ARGV, 3 do
        local added = redis.pcall('XADD', KEYS[1], 'MAXLEN', '~', ARGV[1], '*',
            'event', ARGV[i], 'previous', ARGV[i + 1], 'place', ARGV[i + 2])
        if type(added) == 'table' and added.err then return {(i - 2) / 3, added.err} end
    end
    return {(#ARGV - 1) / 3, ''}";

/// Error codes that concern the server and not the entry, so a retry can succeed.
const SERVER_ERRORS: [&str; 11] = [
    "OOM",
    "LOADING",
    "READONLY",
    "MASTERDOWN",
    "CLUSTERDOWN",
    "BUSY",
    "NOAUTH",
    "NOPERM",
    "WRONGTYPE",
    "MISCONF",
    "NOREPLICAS",
];

pub struct RedisStream {
    redis: ConnectionManager,
    append: redis::Script,
    keep: u64,
}

impl RedisStream {
    pub fn new(url: &str, keep: u64) -> anyhow::Result<Self> {
        Ok(Self {
            redis: connect_redis(url, TIMEOUT)?,
            append: redis::Script::new(APPEND),
            keep,
        })
    }

    pub(super) async fn publish(&mut self, messages: &[Message], places: &[Place]) -> Published {
        let mut call = self.append.prepare_invoke();
        call.key(STREAM).arg(self.keep);
        let place = |nth: usize| places.get(nth).map(Place::to_string).unwrap_or_default();
        for (nth, message) in messages.iter().enumerate() {
            call.arg(&message.text).arg(place(nth)).arg(place(nth + 1));
        }
        match call.invoke_async::<(usize, String)>(&mut self.redis).await {
            Ok((taken, error)) if error.is_empty() => Published {
                taken,
                refusal: None,
            },
            Ok((taken, error)) => {
                let code = error.trim_start_matches('-');
                if code.starts_with("READONLY") {
                    reconnect_redis(&mut self.redis).await;
                }
                let is_server_error = SERVER_ERRORS.iter().any(|known| code.starts_with(known));
                let refusal = if is_server_error {
                    Refusal::Later(error)
                } else {
                    Refusal::Message(error)
                };
                Published {
                    taken,
                    refusal: Some(refusal),
                }
            }
            Err(error) => Published {
                taken: 0,
                refusal: Some(Refusal::Later(error.to_string())),
            },
        }
    }
}
