//! The prices of the last second. During a rush, shoppers who add the same product share them. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use catalog_api::PriceQuote;
use storefront_types::Sku;

/// During a rush, a new price counts up to this much later.
const CACHE_TTL: Duration = Duration::from_secs(1);

/// Calls within that time that make a rush. A quieter shop always asks the catalog.
const RUSH_MIN_CALLS: u32 = 50;

/// A few megabytes.
const MAX_QUOTES: usize = 10_000;

pub(super) struct RecentPrices {
    since: Instant,
    calls: u32,
    was_rush: bool,
    quotes: BTreeMap<Sku, PriceQuote>,
}

impl RecentPrices {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            since: now,
            calls: 0,
            was_rush: false,
            quotes: BTreeMap::new(),
        }
    }

    /// Counts a call, and returns the price that it may use.
    pub(super) fn find(&mut self, sku: &Sku, now: Instant) -> Option<PriceQuote> {
        let age = now.saturating_duration_since(self.since);
        if age >= CACHE_TTL {
            *self = Self {
                was_rush: self.calls >= RUSH_MIN_CALLS && age < 2 * CACHE_TTL,
                ..Self::new(now)
            };
        }
        self.calls = self.calls.saturating_add(1);
        self.quotes.get(sku).cloned()
    }

    /// `asked` is the time before the request to the catalog.
    pub(super) fn keep(&mut self, quote: &PriceQuote, asked: Instant) {
        let is_rush = self.was_rush || self.calls >= RUSH_MIN_CALLS;
        if is_rush && asked >= self.since && self.quotes.len() < MAX_QUOTES {
            self.quotes.insert(quote.sku.clone(), quote.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_price_is_shared_only_during_a_rush_and_for_a_second() {
        let quote: PriceQuote = serde_json::from_value(json!({"sku": "LAMP", "title": "Lamp", "handle": "lamp", "unit_price": {"amount": 100, "currency": "USD"}})).unwrap();
        let start = Instant::now();
        let mut recent = RecentPrices::new(start);
        for _ in 0..RUSH_MIN_CALLS {
            assert!(recent.find(&quote.sku, start).is_none());
            recent.keep(&quote, start);
        }
        assert!(recent.find(&quote.sku, start + CACHE_TTL / 2).is_some());
        assert!(recent.find(&quote.sku, start + CACHE_TTL).is_none());
        recent.keep(&quote, start);
        assert!(
            recent.find(&quote.sku, start + CACHE_TTL).is_none(),
            "the response is older than a second"
        );
        recent.keep(&quote, start + CACHE_TTL);
        assert!(recent.find(&quote.sku, start + CACHE_TTL).is_some());
    }
}
