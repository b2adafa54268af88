//! The stock of all SKUs in memory. A node of this region's inventory streams the changes, so
//! requests never wait for stock.
//!
//! The numbers are only shown to shoppers. The inventory alone decides whether an order can be
//! fulfilled.

mod feed;
mod nodes;
mod quota;
mod streams;
mod table;

use std::{
    collections::HashSet,
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::{Duration, Instant, SystemTime},
};

use bytes::Bytes;
use catalog_api::VariantStock;
use http::header;
use serde_json::Value;
use storefront_edge_traffic::upstream::Answer;
use storefront_types::Sku;
use time::OffsetDateTime;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

pub use feed::follow;
pub use quota::{StreamLimits, StreamRefused};
pub(crate) use streams::Streams;
pub use streams::{MAX_VARIANTS, ProductStock};
use table::{Level, StockTable};

/// A new edge waits this long for the inventory. Without it, shoppers see the stock that the
/// catalog knows.
const START_TIMEOUT: Duration = Duration::from_secs(1);

/// `Age` has whole seconds, so a new response can seem this old.
const AGE_PRECISION: Duration = Duration::from_secs(1);

pub struct LiveStock {
    table: StockTable,
    freshness: Freshness,
    pub changes: Changes,
    pub(crate) streams: Streams,
}

impl LiveStock {
    pub fn new(limits: StreamLimits, shutdown: CancellationToken) -> Arc<Self> {
        Arc::new(Self {
            table: StockTable::default(),
            freshness: Freshness::new(Instant::now()),
            changes: Changes::default(),
            streams: Streams::new(limits, shutdown),
        })
    }

    /// The bucket in which [`Changes`] records the changes of a SKU.
    pub fn bucket(&self, sku: &str) -> Bucket {
        Changes::bucket(self.table.key(sku))
    }

    /// Returns whether the inventory has confirmed the stock in the last seconds.
    #[inline]
    pub fn is_current(&self, now: Instant) -> bool {
        self.freshness.is_current(now)
    }

    /// Waits for the first heartbeat from the inventory, up to [`START_TIMEOUT`]. Only one task may
    /// call this.
    pub async fn started(&self) {
        let _ = tokio::time::timeout(START_TIMEOUT, self.freshness.first_update()).await;
    }

    /// The time up to which this edge has all changes, on its own clock.
    #[inline]
    pub fn as_of(&self) -> Option<OffsetDateTime> {
        self.freshness.as_of()
    }

    /// Returns the stock to show for a SKU. `from_catalog` is the stock in the catalog's response.
    pub fn get(
        &self,
        sku: &str,
        from_catalog: Option<&VariantStock>,
        now: Instant,
    ) -> Option<VariantStock> {
        // Read the time first. Then the stock is at least as new.
        let known = self.as_of().zip(self.table.get(sku));
        let known = known.map(|(as_of, level)| VariantStock {
            available: level.available(),
            made_later: match level.is_untracked() {
                // Only the catalog knows whether such goods are made to order.
                true => level.is_made_later() && from_catalog.is_some_and(|stock| stock.made_later),
                false => level.is_made_later(),
            },
            as_of,
        });
        let mut stock = newest(known, from_catalog, self.is_current(now))?;
        // A clock of the catalog may be ahead, or this edge's may have gone back.
        stock.as_of = stock.as_of.min(OffsetDateTime::now_utc());
        Some(stock)
    }

    /// Returns the catalog's product without its stock, if that is older than this edge and the edge
    /// has none yet to replace it. Such a response comes from Redis, which may keep it for a day.
    pub fn without_inherited(&self, product: &Answer, now: Instant) -> Option<Bytes> {
        let age = product.headers.get(header::AGE)?.to_str().ok()?;
        let age = Duration::from_secs(age.parse().ok()?);
        let uptime = now.saturating_duration_since(self.freshness.started);
        if self.as_of().is_some() || age <= uptime + AGE_PRECISION {
            return None;
        }
        let mut product: Value = serde_json::from_slice(&product.body).ok()?;
        for variant in product.get_mut("variants")?.as_array_mut()? {
            variant.get_mut("stock").map(Value::take);
        }
        serde_json::to_vec(&product).ok().map(Bytes::from)
    }

    /// Removes all SKUs that a complete list does not have.
    fn retain(&self, listed: &HashSet<u64>) {
        for key in self.table.retain(listed) {
            self.changes.record(Changes::bucket(key));
        }
    }

    fn update(&self, sku: &Sku, level: Level, is_list: bool) {
        if self.table.update(sku.as_str(), level, is_list) {
            self.changes.record(self.bucket(sku.as_str()));
        }
    }
}

/// The catalog follows the same feed. While this edge's feed is interrupted, the catalog may have
/// newer numbers. A time in the future proves nothing.
fn newest(
    known: Option<VariantStock>,
    from_catalog: Option<&VariantStock>,
    is_current: bool,
) -> Option<VariantStock> {
    let is_newer = |other: &VariantStock, known: &VariantStock| {
        other.as_of > known.as_of && other.as_of <= OffsetDateTime::now_utc()
    };
    match (known, from_catalog) {
        (Some(known), Some(other)) if !is_current && is_newer(other, &known) => Some(other.clone()),
        (known, other) => known.or_else(|| other.cloned()),
    }
}

/// 512 KiB at 8 bytes each. At 1,000 changes a second, the edge renders a page of five SKUs without
/// need once in 13 seconds.
const BUCKETS: usize = 65_536;

pub type Version = u64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bucket(u16);

/// Detects which SKUs have changed since a version, in a fixed amount of memory.
///
/// Each change increments the version, and writes it to one of 65,536 buckets. Several SKUs share a
/// bucket. So a SKU may seem changed because of another one, but no change is missed.
pub struct Changes {
    version: AtomicU64,
    buckets: Box<[AtomicU64]>,
}

impl Default for Changes {
    fn default() -> Self {
        let buckets = std::iter::repeat_with(AtomicU64::default)
            .take(BUCKETS)
            .collect();
        Self {
            version: AtomicU64::new(0),
            buckets,
        }
    }
}

impl Changes {
    pub(crate) fn bucket(hash: u64) -> Bucket {
        let [low, high, ..] = hash.to_le_bytes();
        Bucket(u16::from_le_bytes([low, high]))
    }

    /// Read the version before you read the stock.
    pub fn version(&self) -> Version {
        self.version.load(Ordering::Acquire)
    }

    /// Call this after you change the stock. Then each reader sees the new stock, or the change of
    /// its version.
    pub(crate) fn record(&self, bucket: Bucket) {
        let version = self.version.fetch_add(1, Ordering::AcqRel) + 1;
        self.buckets[usize::from(bucket.0)].fetch_max(version, Ordering::AcqRel);
    }

    #[inline]
    pub fn is_changed(&self, buckets: &[Bucket], since: Version) -> bool {
        buckets
            .iter()
            .any(|bucket| self.buckets[usize::from(bucket.0)].load(Ordering::Acquire) > since)
    }
}

/// The feed sends a heartbeat every half second, and an election takes two seconds. Pages show the time
/// of older stock.
const CURRENT: Duration = Duration::from_secs(3);

const UNKNOWN: i64 = i64::MIN;

/// The time up to which the stock is known. Heartbeats have an age, so no clock of the inventory counts.
struct Freshness {
    started: Instant,
    /// Milliseconds after `started`, or before it.
    complete_ms: AtomicI64,
    /// The same time for shoppers, in milliseconds since 1970.
    as_of_ms: AtomicI64,
    first_update: Notify,
}

fn ms(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

impl Freshness {
    fn new(started: Instant) -> Self {
        Self {
            started,
            complete_ms: AtomicI64::new(UNKNOWN),
            as_of_ms: AtomicI64::new(UNKNOWN),
            first_update: Notify::new(),
        }
    }

    fn ms_before(&self, now: Instant, age: Duration) -> i64 {
        ms(now.saturating_duration_since(self.started)) - ms(age)
    }

    /// Records that all changes of this age are known. Only one task may call this.
    fn confirm(&self, age: Duration, now: Instant) {
        let complete_ms = self.ms_before(now, age);
        let before = self.complete_ms.fetch_max(complete_ms, Ordering::AcqRel);
        if before < complete_ms {
            let wall = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
            let as_of_ms = ms(wall.saturating_sub(age));
            self.as_of_ms.store(as_of_ms, Ordering::Release);
        }
        if before == UNKNOWN {
            self.first_update.notify_one();
        }
    }

    #[inline]
    fn as_of(&self) -> Option<OffsetDateTime> {
        let ms = self.as_of_ms.load(Ordering::Acquire);
        if ms == UNKNOWN {
            None
        } else {
            OffsetDateTime::from_unix_timestamp_nanos(i128::from(ms) * 1_000_000).ok()
        }
    }

    /// Resolves with the first heartbeat. Only one task may call this.
    async fn first_update(&self) {
        self.first_update.notified().await;
    }

    #[inline]
    fn is_current(&self, now: Instant) -> bool {
        self.complete_ms.load(Ordering::Acquire) >= self.ms_before(now, CURRENT)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[tokio::test]
    async fn an_edge_starts_with_or_without_the_inventory() {
        let limits = StreamLimits {
            max: 1,
            per_client: 1,
            stall: Duration::from_secs(30),
        };
        let stock = LiveStock::new(limits, CancellationToken::new());
        stock.started().await;
        assert!(stock.as_of().is_none(), "the inventory sent nothing");
        let waiting = stock.clone();
        let started = tokio::spawn(async move { waiting.started().await });
        stock.freshness.confirm(Duration::MAX, Instant::now());
        started.await.unwrap();
        assert_eq!(stock.as_of(), Some(OffsetDateTime::UNIX_EPOCH));
        assert!(!stock.is_current(Instant::now()));
    }

    #[test]
    fn the_catalogs_stock_replaces_older_stock_while_the_feed_is_interrupted() {
        let at = |s: i64| OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(s);
        let stock = |available, s| VariantStock {
            available,
            made_later: false,
            as_of: at(s),
        };
        assert_eq!(newest(None, None, true), None);
        assert_eq!(newest(None, Some(&stock(3, 1)), true), Some(stock(3, 1)));
        assert_eq!(newest(Some(stock(4, 1)), None, false), Some(stock(4, 1)));
        // The feed may send a change before the time that confirms it.
        assert_eq!(
            newest(Some(stock(4, 1)), Some(&stock(3, 2)), true),
            Some(stock(4, 1))
        );
        assert_eq!(
            newest(Some(stock(4, 1)), Some(&stock(3, 2)), false),
            Some(stock(3, 2))
        );
        assert_eq!(
            newest(Some(stock(4, 2)), Some(&stock(3, 1)), false),
            Some(stock(4, 2))
        );
        let in_a_day = OffsetDateTime::now_utc().unix_timestamp() + 86_400;
        assert_eq!(
            newest(Some(stock(4, 2)), Some(&stock(3, in_a_day)), false),
            Some(stock(4, 2))
        );
    }

    #[test]
    fn stock_is_current_only_while_it_is_young() {
        let started = Instant::now();
        let freshness = Freshness::new(started);
        let seconds = Duration::from_secs;
        let at = |s| started + seconds(s);
        assert!(!freshness.is_current(at(0)) && freshness.as_of().is_none());
        freshness.confirm(seconds(60), at(0));
        assert!(!freshness.is_current(at(0)));
        assert!(freshness.as_of().unwrap() <= OffsetDateTime::now_utc() - seconds(60));
        freshness.confirm(seconds(0), at(1));
        assert!(freshness.is_current(at(4)) && !freshness.is_current(at(5)));
        let known = freshness.as_of();
        // Neither a node without a leader nor a slower one changes the time.
        for age in [4, 15] {
            freshness.confirm(seconds(age), at(5));
            assert!(!freshness.is_current(at(5)));
            assert_eq!(freshness.as_of(), known);
        }
        freshness.confirm(seconds(1), at(6));
        assert!(freshness.is_current(at(6)));
    }

    proptest! {
        #[test]
        fn no_change_is_missed(steps in proptest::collection::vec((0u64..200_000, any::<bool>()), 1..200), watched in proptest::collection::vec(0u64..200_000, 0..6)) {
            let changes = Changes::default();
            let buckets: Vec<_> = watched.iter().map(|hash| Changes::bucket(*hash)).collect();
            let mut since = changes.version();
            let mut is_changed = false;
            for (hash, reads) in steps {
                changes.record(Changes::bucket(hash));
                is_changed |= watched.contains(&hash);
                prop_assert!(!is_changed || changes.is_changed(&buckets, since));
                if reads {
                    (since, is_changed) = (changes.version(), false);
                    prop_assert!(!changes.is_changed(&buckets, since));
                }
            }
        }
    }
}
