//! Sends the stock of a product to all open pages that show it, as server-sent events.
//!
//! One task looks for changes, and creates one event for all pages of a product. A slow client gets
//! only the newest event, so nothing queues.

use std::{
    collections::{HashMap, hash_map::Entry},
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use bytes::Bytes;
use catalog_api::VariantStock;
use futures_util::{Stream, stream};
use serde::Serialize;
use tokio::{
    sync::watch,
    time::{MissedTickBehavior, interval, sleep_until},
};
use tokio_util::sync::CancellationToken;

use super::{
    Bucket, LiveStock, Version,
    quota::{StreamLimits, StreamQuota, StreamRefused, StreamSlot},
};

/// Time between two searches for changes. A page gets at most four events a second.
const INTERVAL: Duration = Duration::from_millis(250);

/// A comment after this time prevents proxies from closing an idle connection.
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// Then the page opens a new stream, which includes new variants.
const MAX_AGE: Duration = Duration::from_secs(15 * 60);

/// Limit of variants in a stream. Products have at most 100.
pub const MAX_VARIANTS: usize = 256;

/// The `data` of an event. Each event has all variants, so the newest one is complete.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct ProductStock {
    /// True if the stock is current. Otherwise, `as_of` shows its time.
    pub(crate) current: bool,
    pub(crate) variants: Vec<NamedStock>,
}

#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(crate) struct NamedStock {
    #[schema(value_type = String)]
    pub(crate) sku: String,
    /// `null` if the stock is unknown.
    pub(crate) stock: Option<VariantStock>,
}

/// A SKU, with its stock in the catalog's response.
pub(crate) type Variant = (String, Option<VariantStock>);

/// A serialized event. Events with equal ids have equal numbers.
#[derive(Clone, Debug)]
struct Event {
    id: String,
    text: Bytes,
}

/// A product that open pages show.
struct Topic {
    variants: Vec<Variant>,
    buckets: Vec<Bucket>,
    version: Version,
    event: watch::Sender<Event>,
}

impl Topic {
    fn new(event: Event) -> Self {
        Self {
            variants: Vec::new(),
            buckets: Vec::new(),
            version: 0,
            event: watch::Sender::new(event),
        }
    }

    /// Wakes the readers only if the numbers have changed.
    fn publish(&self, event: &Event) {
        self.event
            .send_if_modified(|last| std::mem::replace(last, event.clone()).id != event.id);
    }
}

pub(crate) struct Streams {
    quota: Arc<StreamQuota>,
    topics: Mutex<HashMap<String, Topic>>,
    shutdown: CancellationToken,
}

struct Reader {
    event: watch::Receiver<Event>,
    first: Option<Bytes>,
    until: tokio::time::Instant,
    shutdown: CancellationToken,
    slot: StreamSlot,
}

impl Streams {
    pub(super) fn new(limits: StreamLimits, shutdown: CancellationToken) -> Self {
        Self {
            quota: StreamQuota::new(limits),
            topics: Mutex::default(),
            shutdown,
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, Topic>> {
        self.topics.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LiveStock {
    fn event(&self, variants: &[Variant], now: Instant) -> Event {
        let named = |(sku, known): &Variant| NamedStock {
            sku: sku.clone(),
            stock: self.get(sku, known.as_ref(), now),
        };
        let stock = ProductStock {
            current: self.is_current(now),
            variants: variants.iter().map(named).collect(),
        };
        let mut hash = blake3::Hasher::new();
        hash.update(&[u8::from(stock.current)]);
        for variant in &stock.variants {
            let available = variant
                .stock
                .as_ref()
                .map_or(u64::MAX, |stock| stock.available);
            hash.update(variant.sku.as_bytes())
                .update(&available.to_le_bytes());
        }
        let id = hash.finalize().to_hex()[..16].to_owned();
        let data = serde_json::to_string(&stock).unwrap_or_default();
        let text = format!("id: {id}\nevent: stock\ndata: {data}\n\n").into();
        Event { id, text }
    }

    /// Returns the stock of a product's variants, and each change of it. `last` is the id of the
    /// last event that the client received.
    pub fn subscribe(
        &self,
        client: u128,
        product: &str,
        variants: Vec<Variant>,
        last: Option<&str>,
    ) -> Result<impl Stream<Item = Result<Bytes, Infallible>> + Send + use<>, StreamRefused> {
        let slot = self.streams.quota.reserve(client, Instant::now())?;
        let (first, event) = {
            // Lock before reading the stock. Otherwise this reader could miss an event that another
            // task publishes in between.
            let mut topics = self.streams.lock();
            let version = self.changes.version();
            let event = self.event(&variants, Instant::now());
            let topic = match topics.entry(product.to_owned()) {
                Entry::Occupied(topic) => topic.into_mut(),
                Entry::Vacant(vacant) => vacant.insert(Topic::new(event.clone())),
            };
            topic.buckets = variants.iter().map(|(sku, _)| self.bucket(sku)).collect();
            // The catalog's newest response has the current variants.
            (topic.variants, topic.version) = (variants, version);
            topic.publish(&event);
            (event, topic.event.subscribe())
        };
        let is_known = last == Some(first.id.as_str());
        let first = if is_known {
            Bytes::from_static(b": no change\n\n")
        } else {
            first.text
        };
        metrics::gauge!("edge_stock_streams").increment(1.0);
        let until = tokio::time::Instant::now() + MAX_AGE;
        let reader = Reader {
            event,
            first: Some(first),
            until,
            shutdown: self.streams.shutdown.clone(),
            slot,
        };
        Ok(stream::unfold(reader, async |mut reader| {
            let text = if reader.slot.record_read() {
                reader.next().await?
            } else {
                return None;
            };
            reader.slot.record_sent(Instant::now());
            Some((Ok(text), reader))
        }))
    }

    /// Sends changes to the open pages. Never returns.
    pub async fn publish_changes(self: Arc<Self>) {
        let mut tick = interval(INTERVAL);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut was_current = false;
        loop {
            tick.tick().await;
            let now = Instant::now();
            let is_current = self.is_current(now);
            let freshness_changed = std::mem::replace(&mut was_current, is_current) != is_current;
            metrics::gauge!("edge_stock_current").set(if is_current { 1.0 } else { 0.0 });
            self.publish(freshness_changed, now);
        }
    }

    fn publish(&self, freshness_changed: bool, now: Instant) {
        self.streams.quota.revoke_stalled(now);
        let version = self.changes.version();
        self.streams.lock().retain(|_, topic| {
            if topic.event.receiver_count() == 0 {
                return false;
            }
            if freshness_changed || self.changes.is_changed(&topic.buckets, topic.version) {
                topic.version = version;
                topic.publish(&self.event(&topic.variants, now));
            }
            true
        });
    }
}

impl Reader {
    /// Returns `None` at the end of the stream.
    async fn next(&mut self) -> Option<Bytes> {
        if let Some(first) = self.first.take() {
            return Some([b"retry: 2000\n", first.as_ref()].concat().into());
        }
        let keep_alive = (tokio::time::Instant::now() + KEEP_ALIVE).min(self.until);
        tokio::select! {
            () = self.shutdown.cancelled() => None,
            changed = self.event.changed() => {
                changed.ok()?;
                Some(self.event.borrow_and_update().text.clone())
            }
            () = sleep_until(keep_alive) => (keep_alive < self.until).then(|| Bytes::from_static(b": keep-alive\n\n")),
        }
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        metrics::gauge!("edge_stock_streams").decrement(1.0);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{FutureExt, StreamExt};
    use storefront_types::Sku;

    use super::*;
    use crate::stock::table::Level;

    fn update(stock: &LiveStock, version: u64, available: u64) {
        stock.update(
            &Sku::parse("LAMP").unwrap(),
            Level::new(version, available, available > 0),
            false,
        );
    }

    fn stock(max: usize) -> Arc<LiveStock> {
        let limits = StreamLimits {
            max,
            per_client: max,
            stall: Duration::from_secs(30),
        };
        let stock = LiveStock::new(limits, CancellationToken::new());
        stock.freshness.confirm(Duration::ZERO, Instant::now());
        update(&stock, 1, 100);
        stock
    }

    fn lamp() -> Vec<Variant> {
        vec![("LAMP".to_owned(), None)]
    }

    /// Returns the next event if the stream has one already.
    fn ready(
        stream: &mut (impl Stream<Item = Result<Bytes, Infallible>> + Unpin),
    ) -> Option<String> {
        let text = stream.next().now_or_never()??.unwrap();
        Some(String::from_utf8(text.to_vec()).unwrap())
    }

    #[tokio::test]
    async fn a_slow_reader_gets_only_the_newest_event() {
        let stock = stock(2);
        let mut slow = Box::pin(stock.subscribe(1, "p", lamp(), None).unwrap());
        let mut quick = Box::pin(stock.subscribe(1, "p", lamp(), None).unwrap());
        assert!(ready(&mut slow).unwrap().contains("\"available\":100"));
        assert!(ready(&mut quick).unwrap().starts_with("retry: "));
        for version in 2..=60 {
            update(&stock, version, 100 - version);
            stock.publish(false, Instant::now());
            assert!(
                ready(&mut quick)
                    .unwrap()
                    .contains(&format!("\"available\":{},", 100 - version))
            );
        }
        assert!(ready(&mut slow).unwrap().contains("\"available\":40,"));
        assert_eq!(ready(&mut slow), None);
        assert_eq!(ready(&mut quick), None);
        // A change and its reversal between two searches cause no event.
        update(&stock, 61, 0);
        update(&stock, 62, 40);
        stock.publish(false, Instant::now());
        assert_eq!(ready(&mut slow), None);
        assert_eq!(ready(&mut quick), None);
    }

    #[tokio::test]
    async fn the_number_of_streams_is_limited_and_products_without_readers_are_removed() {
        let stock = stock(1);
        let first = stock.subscribe(1, "p", lamp(), None).unwrap();
        assert!(stock.subscribe(1, "q", lamp(), None).is_err());
        drop(first);
        let _second = stock.subscribe(1, "q", lamp(), None).unwrap();
        stock.publish(false, Instant::now());
        assert_eq!(stock.streams.lock().keys().collect::<Vec<_>>(), ["q"]);
    }

    #[tokio::test]
    async fn a_reader_with_the_newest_event_does_not_get_it_again() {
        let stock = stock(9);
        let first = ready(&mut Box::pin(
            stock.subscribe(1, "p", lamp(), None).unwrap(),
        ))
        .unwrap();
        let id = first
            .lines()
            .find_map(|line| line.strip_prefix("id: "))
            .unwrap()
            .to_owned();
        let mut again = Box::pin(stock.subscribe(1, "p", lamp(), Some(&id)).unwrap());
        assert!(!ready(&mut again).unwrap().contains("event: stock"));
        update(&stock, 2, 99);
        let late = ready(&mut Box::pin(
            stock.subscribe(1, "p", lamp(), Some(&id)).unwrap(),
        ))
        .unwrap();
        assert!(late.contains("\"available\":99,"));
        stock.publish(false, Instant::now());
        let next = ready(&mut again);
        assert!(
            next.is_some_and(|next| next.contains("\"available\":99,")),
            "the first reader missed a change"
        );
    }

    #[tokio::test]
    async fn readers_learn_that_the_stock_is_not_current() {
        let stock = stock(9);
        let mut reader = Box::pin(stock.subscribe(1, "p", lamp(), None).unwrap());
        assert!(ready(&mut reader).unwrap().contains("\"current\":true"));
        assert_eq!(ready(&mut reader), None);
        stock.publish(true, Instant::now() + Duration::from_secs(60));
        assert!(ready(&mut reader).unwrap().contains("\"current\":false"));
    }

    #[tokio::test]
    async fn a_stalled_reader_loses_its_slot_to_another() {
        let stock = stock(1);
        let mut stalled = Box::pin(stock.subscribe(1, "p", lamp(), None).unwrap());
        assert!(stock.subscribe(2, "p", lamp(), None).is_err());
        stock.publish(false, Instant::now() + Duration::from_secs(31));
        let mut other = Box::pin(stock.subscribe(2, "p", lamp(), None).unwrap());
        assert!(ready(&mut other).is_some());
        assert!(
            matches!(stalled.next().now_or_never(), Some(None)),
            "the stream of the stalled reader does not end"
        );
    }
}
