//! Remembers the provider's ids of new payments and payment pages, so that a returning shopper, a
//! webhook and the recovery need no search for them.
//!
//! The instances of a region share the ids through its Redis. Without Redis, or in another region,
//! the provider finds the payment by its order, which takes more requests. They also share the latest
//! refusal, for staff.

use redis::{AsyncCommands, RedisResult, aio::ConnectionManager};
use storefront_types::OrderId;

use crate::messages::Refusal;

/// The inventory remembers a sale for two days. Until then, the recovery may still record it.
const KEPT_S: u64 = 2 * 24 * 60 * 60;

const PREFIX: &str = "payment:";

/// Redis needs a few milliseconds for this many keys.
const SCAN_BATCH: u32 = 10_000;

const REFUSAL: &str = "payment-refusal";

/// Staff who come the next morning still see a refusal of the night.
const REFUSAL_KEPT_S: u64 = 24 * 60 * 60;

/// Cheap to clone.
#[derive(Clone, Default)]
pub struct References {
    redis: Option<ConnectionManager>,
}

fn key(order: OrderId) -> String {
    format!("{PREFIX}{order}")
}

impl References {
    pub fn new(redis: ConnectionManager) -> Self {
        Self { redis: Some(redis) }
    }

    pub async fn of(&self, order: OrderId) -> Option<String> {
        self.redis.clone()?.get(key(order)).await.ok()?
    }

    /// Returns whether the region has begun a payment in the last two days. Reads all keys.
    pub async fn has_any(&self) -> RedisResult<bool> {
        let Some(mut redis) = self.redis.clone() else {
            return Ok(false);
        };
        let mut cursor = 0;
        loop {
            let mut scan = redis::cmd("SCAN");
            scan.arg(cursor).arg("MATCH").arg(format!("{PREFIX}*"));
            let scan = scan.arg("COUNT").arg(SCAN_BATCH).query_async(&mut redis);
            let (next, keys): (u64, Vec<String>) = scan.await?;
            if next == 0 || !keys.is_empty() {
                return Ok(!keys.is_empty());
            }
            cursor = next;
        }
    }

    pub(crate) async fn refusal(&self) -> Option<Refusal> {
        let stored: Option<String> = self.redis.clone()?.get(REFUSAL).await.ok()?;
        serde_json::from_str(&stored?).ok()
    }

    pub(crate) async fn remember_refusal(&self, refusal: &Refusal) {
        let (Some(mut redis), Ok(stored)) = (self.redis.clone(), serde_json::to_string(refusal))
        else {
            return;
        };
        let set: Result<(), _> = redis.set_ex(REFUSAL, stored, REFUSAL_KEPT_S).await;
        if let Err(error) = set {
            tracing::debug!(%error, "only the log has a refusal of the provider");
        }
    }

    pub(crate) async fn remember(&self, order: OrderId, reference: &str) {
        let Some(mut redis) = self.redis.clone() else {
            return;
        };
        let set: Result<(), _> = redis.set_ex(key(order), reference, KEPT_S).await;
        if let Err(error) = set {
            tracing::debug!(%error, %order, "the provider will search for a payment");
        }
    }
}
