//! Remembers whether the customer of a cart has ordered before, so that the cart stays in its region.

use std::sync::Arc;

use quick_cache::sync::Cache;
use storefront_types::OrderId;

/// Carts whose customers are remembered. They take about 1 MB.
const KNOWN_CARTS: usize = 10_000;

/// A cart's prices rest on an answer for this time. The shopper's own order gives the cart another id, but one
/// that staff take does not.
const KNOWN_FOR_S: i64 = 5 * 60;

/// Clones share their answers.
#[derive(Clone)]
pub struct KnownCustomers(Arc<Cache<OrderId, (bool, i64)>>);

impl Default for KnownCustomers {
    fn default() -> Self {
        Self(Arc::new(Cache::new(KNOWN_CARTS)))
    }
}

impl KnownCustomers {
    pub(super) fn has_ordered(&self, cart: OrderId, now_s: i64) -> Option<bool> {
        let (has_ordered, at) = self.0.get(&cart)?;
        (now_s - at < KNOWN_FOR_S).then_some(has_ordered)
    }

    pub(super) fn note(&self, cart: OrderId, has_ordered: bool, now_s: i64) {
        self.0.insert(cart, (has_ordered, now_s));
    }
}
