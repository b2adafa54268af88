//! Counts wrong guesses in the region's Redis, so that each further edge does not allow as many
//! again. Without Redis, each edge counts alone.

use std::time::Duration;

use redis::{RedisResult, aio::ConnectionManager};
use storefront_service::connect_redis;

use super::HOUR;

/// Nobody waits for it.
const TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(super) struct SharedCounts(ConnectionManager);

impl SharedCounts {
    pub(super) fn new(url: &str) -> RedisResult<Self> {
        connect_redis(url, TIMEOUT).map(Self)
    }

    /// Adds a wrong guess. Returns how many there were within an hour of the first one.
    pub(super) async fn count(&self, name: &str) -> u32 {
        let key = format!("wrong-guesses:{name}");
        let counted: RedisResult<(u32,)> = redis::pipe()
            .cmd("SET")
            .arg(&key)
            .arg(0)
            .arg("NX")
            .arg("EX")
            .arg(HOUR.as_secs())
            .ignore()
            .cmd("INCR")
            .arg(&key)
            .query_async(&mut self.0.clone())
            .await;
        match counted {
            Ok((count,)) => count,
            Err(error) => {
                tracing::debug!(%error, "the edges of the region do not share a wrong guess");
                0
            }
        }
    }
}
