//! The carts that this instance wrote to Redis last. The next change of such a cart needs no read.
//!
//! Each write leaves a stamp in Redis, and a change of a remembered cart names it. The version alone
//! is not enough: after Redis lost a cart, the same version can stand for other content.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use quick_cache::{Weighter, sync::Cache};
use storefront_types::ShopperId;

use super::CartRecord;

/// The JSON of all remembered carts. That is enough for the 10,000 shoppers of a rush.
const MAX_BYTES: u64 = 16 * 1024 * 1024;
const USUAL_CARTS: usize = 16 * 1024;

/// A cart can contain an e-mail address, and its erasure reaches only one instance.
const RETENTION: Duration = Duration::from_secs(10 * 60);

/// A cart as this instance wrote it. Another instance may have changed it since.
#[derive(Debug)]
pub(super) struct Written {
    pub(super) record: CartRecord,
    pub(super) stamp: u64,
    pub(super) json_bytes: usize,
    pub(super) at: Instant,
}

#[derive(Clone)]
struct JsonBytes;

impl Weighter<ShopperId, Arc<Written>> for JsonBytes {
    fn weight(&self, _: &ShopperId, written: &Arc<Written>) -> u64 {
        written.json_bytes as u64
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub(super) struct WrittenCarts(Arc<Cache<ShopperId, Arc<Written>, JsonBytes>>);

impl WrittenCarts {
    pub(super) fn new() -> Self {
        Self(Arc::new(Cache::with_weighter(
            USUAL_CARTS,
            MAX_BYTES,
            JsonBytes,
        )))
    }

    pub(super) fn get(&self, shopper: ShopperId) -> Option<Arc<Written>> {
        self.0.get(&shopper)
    }

    pub(super) fn keep(&self, shopper: ShopperId, written: Written) {
        self.0.insert(shopper, Arc::new(written));
    }

    /// Never ends.
    pub(super) async fn keep_forgetting(self) {
        loop {
            tokio::time::sleep(RETENTION / 10).await;
            self.forget_old(Instant::now());
        }
    }

    fn forget_old(&self, now: Instant) {
        self.0.retain(|_, written| now < written.at + RETENTION);
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_cart_leaves_the_memory_ten_minutes_after_its_last_write() {
        let carts = WrittenCarts::new();
        let start = Instant::now();
        let [old, recent] = [0, 60].map(|seconds| {
            let shopper = ShopperId::new(Uuid::new_v4());
            let written = Written {
                record: CartRecord::default(),
                stamp: 1,
                json_bytes: 100,
                at: start + Duration::from_secs(seconds),
            };
            carts.keep(shopper, written);
            shopper
        });
        carts.forget_old(start + Duration::from_secs(601));
        assert!(carts.get(old).is_none());
        assert!(carts.get(recent).is_some());
    }
}
