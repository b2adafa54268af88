//! Live carts in the Redis of the region, and whether that Redis works.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

use redis::{FromRedisValue, RedisError, ScriptInvocation};
use storefront_types::ShopperId;
use tokio::time::Instant;

use super::{
    CartRecord,
    clock::Clock,
    redis_scripts::{CachedCart, CartCache, CartWrite},
    written::{Written, WrittenCarts},
};

/// Redis counts as lost if it fails for this time. Until then, the region's shoppers wait for their
/// carts. Then carts come from PostgreSQL, which may lack the last changes.
const LOST_AFTER: Duration = Duration::from_secs(1);

/// The same if new connections break too. Waiting longer would save no change, because nobody can read it.
const DEAD_AFTER: Duration = Duration::from_millis(200);

/// Pause between two attempts of a request, until Redis answers or is lost.
const SHORT_PAUSE: Duration = Duration::from_millis(50);

const NEVER: u64 = u64::MAX;

/// Redis does not answer, or refuses to write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the region's Redis does not answer")]
pub(super) struct RedisUnavailable;

/// A cart with the version that PostgreSQL has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LiveCart {
    pub(super) record: CartRecord,
    pub(super) base: i64,
}

impl LiveCart {
    pub(super) fn is_unsaved(&self) -> bool {
        self.record.version != self.base
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub(super) struct RedisStore {
    redis: Arc<dyn CartCache>,
    clock: Arc<dyn Clock>,
    started: Instant,
    /// When the latest failures make Redis lost, in milliseconds after `started`. [`NEVER`] while it answers.
    silent_at_ms: Arc<AtomicU64>,
    /// The same for refusals to write. A server without memory and a replica answer reads, which
    /// therefore prove nothing.
    refusing_at_ms: Arc<AtomicU64>,
    /// When the connection last broke or was refused, in milliseconds since the Unix epoch. Redis may
    /// have restarted then, or a replica may have taken over. A timeout loses nothing.
    broken_at_ms: Arc<AtomicI64>,
    /// When Redis started, if it was before this process. Until Redis has said so, it is the negative
    /// start of this process.
    up_since_ms: Arc<AtomicI64>,
    pub(super) written: WrittenCarts,
    /// Begins at random, so that no two instances use the same stamp.
    next_stamp: Arc<AtomicU64>,
}

impl RedisStore {
    pub(super) fn new(redis: Arc<dyn CartCache>, clock: Arc<dyn Clock>) -> Self {
        Self {
            redis,
            started: Instant::now(),
            silent_at_ms: Arc::new(NEVER.into()),
            refusing_at_ms: Arc::new(NEVER.into()),
            broken_at_ms: Arc::default(),
            up_since_ms: Arc::new(AtomicI64::new(-clock.now_ms())),
            written: WrittenCarts::new(),
            next_stamp: Arc::new(AtomicU64::new(clock.new_uuid().as_u64_pair().1)),
            clock,
        }
    }

    fn now_ms(&self) -> u64 {
        self.ms_after(Duration::ZERO)
    }

    fn ms_after(&self, pause: Duration) -> u64 {
        u64::try_from((self.started.elapsed() + pause).as_millis()).unwrap_or(NEVER)
    }

    /// Redis may lack changes from before this time, in milliseconds since the Unix epoch.
    pub(super) fn lost_data_at(&self) -> i64 {
        let up_since = self.up_since_ms.load(Ordering::Relaxed).abs();
        up_since.max(self.broken_at_ms.load(Ordering::Relaxed))
    }

    /// Carts come from PostgreSQL now.
    pub(super) fn is_lost(&self) -> bool {
        self.is_silent() || self.refuses_writes()
    }

    fn is_silent(&self) -> bool {
        self.has_come(&self.silent_at_ms)
    }

    pub(super) fn refuses_writes(&self) -> bool {
        self.has_come(&self.refusing_at_ms)
    }

    fn has_come(&self, at_ms: &AtomicU64) -> bool {
        self.now_ms() >= at_ms.load(Ordering::Relaxed)
    }

    /// Gives a lost Redis another [`LOST_AFTER`]. The first call after its restart fails, because
    /// it uses an old connection.
    pub(super) fn try_again(&self) {
        self.silent_at_ms.store(NEVER, Ordering::Relaxed);
        self.refusing_at_ms.store(NEVER, Ordering::Relaxed);
    }

    fn failed(&self, lost_at_ms: &AtomicU64, error: &RedisError) {
        // A proxy in front of a dead Redis refuses no connection, but closes each one.
        let is_again = lost_at_ms.load(Ordering::Relaxed) != NEVER;
        let patience = match is_again && error.is_io_error() && !error.is_timeout() {
            true => DEAD_AFTER,
            false => LOST_AFTER,
        };
        lost_at_ms.fetch_min(self.ms_after(patience), Ordering::Relaxed);
        if !error.is_timeout() {
            self.broken_at_ms
                .store(self.clock.now_ms(), Ordering::Relaxed);
        }
    }

    /// No request waits for a lost Redis. [`Self::unsaved`] finds out in the background that it is back.
    async fn call<T>(
        &self,
        call: impl Future<Output = Result<T, RedisError>>,
    ) -> Result<T, RedisUnavailable> {
        if self.is_silent() {
            return Err(RedisUnavailable);
        }
        self.attempt(call).await
    }

    async fn attempt<T>(
        &self,
        call: impl Future<Output = Result<T, RedisError>>,
    ) -> Result<T, RedisUnavailable> {
        match call.await {
            Ok(answer) => {
                self.silent_at_ms.store(NEVER, Ordering::Relaxed);
                Ok(answer)
            }
            Err(error) => {
                tracing::debug!(%error, "Redis does not answer");
                self.failed(&self.silent_at_ms, &error);
                Err(RedisUnavailable)
            }
        }
    }

    /// Like [`Self::call`], for a command that writes.
    async fn change<T>(
        &self,
        change: impl Future<Output = Result<T, RedisError>>,
    ) -> Result<T, RedisUnavailable> {
        let answer = async move {
            match change.await {
                Err(error) if !error.is_io_error() => Ok(Err(error)),
                result => result.map(Ok),
            }
        };
        match self.call(answer).await? {
            Ok(changed) => {
                self.refusing_at_ms.store(NEVER, Ordering::Relaxed);
                Ok(changed)
            }
            Err(error) => {
                tracing::debug!(%error, "Redis refuses to write");
                self.failed(&self.refusing_at_ms, &error);
                Err(RedisUnavailable)
            }
        }
    }

    /// Tries whether Redis writes again. Meanwhile nobody else does, because carts are in
    /// PostgreSQL. The first call also asks when Redis started.
    pub(super) async fn probe(&self) {
        let up_since = self.up_since_ms.load(Ordering::Relaxed);
        if up_since < 0
            && let Ok(uptime_s) = self.call(self.redis.uptime_s()).await
        {
            let started = uptime_s.map_or(i64::MAX, |s| self.clock.now_ms() - s * 1_000);
            self.up_since_ms
                .store(started.min(-up_since), Ordering::Relaxed);
        }
        if self.refuses_writes() && self.change(self.redis.probe()).await.is_ok() {
            tracing::info!("Redis writes carts again");
        }
    }

    /// Returns whether a missing cart may have been evicted.
    pub(super) async fn has_evicted(&self) -> bool {
        self.call(self.redis.has_evicted()).await != Ok(false)
    }

    pub(super) async fn run<T: FromRedisValue>(
        &self,
        script: &ScriptInvocation<'_>,
    ) -> Result<T, RedisUnavailable> {
        let value = self.call(self.redis.run(script)).await?;
        T::from_redis_value(value).map_err(|_| RedisUnavailable)
    }

    /// Fails only if Redis is lost.
    async fn cached(&self, shopper: ShopperId) -> Result<Option<CachedCart>, RedisUnavailable> {
        loop {
            match self.call(self.redis.read(shopper)).await {
                Err(RedisUnavailable) if !self.is_lost() => tokio::time::sleep(SHORT_PAUSE).await,
                result => return result,
            }
        }
    }

    /// Reads a cart. Fails only if Redis is lost.
    pub(super) async fn read(
        &self,
        shopper: ShopperId,
    ) -> Result<Option<LiveCart>, RedisUnavailable> {
        let live = |cached: CachedCart| match serde_json::from_str(&cached.json) {
            Ok(record) => LiveCart {
                record,
                base: cached.base,
            },
            Err(error) => {
                tracing::error!(%error, %shopper, "a cart in Redis is unreadable; PostgreSQL's copy is used");
                // An empty copy that is based on no row gets all that the row has.
                let record = CartRecord {
                    version: cached.version,
                    ..CartRecord::default()
                };
                LiveCart { record, base: 0 }
            }
        };
        Ok(self.cached(shopper).await?.map(live))
    }

    /// Replaces the version `expected` (0: no cart). Returns `false` if the cart has another
    /// version.
    ///
    /// `base` is the version of PostgreSQL's copy that this record is based on. `None` leaves it
    /// unchanged, because [`Self::saved`] may change it at the same time.
    pub(super) async fn write(
        &self,
        shopper: ShopperId,
        expected: i64,
        record: &CartRecord,
        base: Option<i64>,
    ) -> Result<bool, RedisUnavailable> {
        let stamp = self.next_stamp.fetch_add(1, Ordering::Relaxed);
        self.try_write(shopper, (expected, None), record, base, stamp)
            .await
    }

    /// Returns whether Redis has stored the record in the place of the expected version. With a
    /// stamp, replaces only what was written with this one. After an error, it may be stored.
    pub(super) async fn replace(
        &self,
        shopper: ShopperId,
        expected: (i64, Option<u64>),
        record: &CartRecord,
    ) -> Result<bool, RedisUnavailable> {
        let stamp = self.next_stamp.fetch_add(1, Ordering::Relaxed);
        match self.try_write(shopper, expected, record, None, stamp).await {
            Ok(is_stored) => Ok(is_stored),
            // Redis may have stored the cart, although its response was lost. Equal content would
            // not prove that: another request may have made the same change.
            Err(RedisUnavailable) => self.has_written(shopper, stamp).await,
        }
    }

    /// Returns whether one of the last writes of a cart had this stamp. Other requests may have
    /// changed the cart since.
    async fn has_written(&self, shopper: ShopperId, stamp: u64) -> Result<bool, RedisUnavailable> {
        let cached = self.cached(shopper).await?;
        Ok(cached.is_some_and(|cached| cached.stamps.contains(&stamp)))
    }

    async fn try_write(
        &self,
        shopper: ShopperId,
        (expected, expected_stamp): (i64, Option<u64>),
        record: &CartRecord,
        base: Option<i64>,
        stamp: u64,
    ) -> Result<bool, RedisUnavailable> {
        let json = serde_json::to_string(record).unwrap_or_default();
        let json_bytes = json.len();
        let write = CartWrite {
            shopper,
            expected,
            expected_stamp,
            version: record.version,
            json,
            base,
            stamp,
        };
        let written = self.change(self.redis.write(write)).await;
        if written == Ok(true) {
            let written = Written {
                record: record.clone(),
                stamp,
                json_bytes,
                at: std::time::Instant::now(),
            };
            self.written.keep(shopper, written);
        }
        if written.is_err() && !self.is_lost() {
            // A refusal comes at once. Without a pause, the caller would repeat its change in vain
            // until it gives up, before carts come from PostgreSQL.
            tokio::time::sleep(SHORT_PAUSE).await;
        }
        written
    }

    /// Some of the carts that PostgreSQL does not have yet, at random.
    pub(super) async fn unsaved(&self, limit: usize) -> Result<Vec<ShopperId>, RedisUnavailable> {
        self.attempt(self.redis.unsaved(limit)).await
    }

    /// PostgreSQL has these versions now.
    pub(super) async fn saved(&self, carts: &[(ShopperId, i64)]) -> Result<(), RedisUnavailable> {
        if carts.is_empty() {
            return Ok(());
        }
        self.change(self.redis.saved(carts)).await
    }

    /// Deletes a cart, unless it has another version by now.
    pub(super) async fn forget(
        &self,
        shopper: ShopperId,
        version: i64,
    ) -> Result<(), RedisUnavailable> {
        self.change(self.redis.forget(shopper, version)).await
    }
}

#[cfg(test)]
mod tests {
    use redis::aio::ConnectionManager;
    use uuid::Uuid;

    use super::*;
    use crate::cart::{RedisScripts, SystemClock};

    const TIMEOUT: Duration = Duration::from_millis(500);

    fn store_of(redis: ConnectionManager) -> RedisStore {
        RedisStore::new(Arc::new(RedisScripts(redis)), Arc::new(SystemClock))
    }

    /// The drill `redis-loss` allows an outage of 2 s, and a purchase from another continent needs most of it.
    #[tokio::test]
    async fn a_dead_redis_counts_as_lost_within_a_quarter_of_a_second() {
        let proxy = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let closing = format!("redis://{}", proxy.local_addr().unwrap());
        tokio::spawn(async move { while proxy.accept().await.is_ok() {} });
        for url in ["redis://127.0.0.1:1", &closing] {
            let redis = storefront_service::connect_redis(url, Duration::from_secs(60));
            let mut store = store_of(redis.unwrap());
            assert_eq!(store.unsaved(1).await, Err(RedisUnavailable));
            assert_eq!(store.unsaved(1).await, Err(RedisUnavailable));
            store.started -= Duration::from_millis(250);
            assert!(store.is_lost(), "{url}");
        }
    }

    async fn ask<T: FromRedisValue>(redis: &ConnectionManager, command: &str) -> T {
        let mut words = command.split(' ');
        let mut asked = redis::cmd(words.next().unwrap());
        words.for_each(|word| {
            asked.arg(word);
        });
        asked.query_async(&mut redis.clone()).await.unwrap()
    }

    fn start_redis(folder: &std::path::Path) -> test_support::TestRedis {
        local_servers::ensure_installed(|text| eprintln!("{text}")).unwrap();
        test_support::TestRedis::start(folder)
    }

    fn cart(version: i64) -> CartRecord {
        CartRecord {
            version,
            ..CartRecord::default()
        }
    }

    #[tokio::test]
    async fn only_the_background_asks_a_lost_redis() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), Duration::from_secs(60));
        let store = store_of(redis.unwrap());
        let shopper = ShopperId::new(Uuid::new_v4());
        store.silent_at_ms.store(0, Ordering::Relaxed);
        assert_eq!(store.read(shopper).await, Err(RedisUnavailable));
        assert_eq!(store.unsaved(1).await, Ok(Vec::new()));
        assert_eq!(store.read(shopper).await, Ok(None));
    }

    /// After a failover, the old primary can continue as a replica.
    #[tokio::test]
    async fn a_redis_that_only_reads_counts_as_lost_until_it_writes_again() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let mut store = store_of(redis.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), Some(0)).await.unwrap());

        ask::<()>(&redis, &format!("REPLICAOF 127.0.0.1 {}", server.port)).await;
        assert!(store.write(shopper, 1, &cart(2), None).await.is_err());
        store.started -= LOST_AFTER;
        assert_eq!(
            store.read(shopper).await.unwrap().unwrap().record.version,
            1
        );
        assert!(store.is_lost(), "a read proves nothing");

        let connection: i64 = ask(&redis, "CLIENT ID").await;
        store.probe().await;
        assert!(store.is_lost());
        let next: i64 = ask(&redis, "CLIENT ID").await;
        assert_ne!(next, connection, "the address may lead to another server");

        ask::<()>(&redis, "REPLICAOF NO ONE").await;
        store.probe().await;
        assert!(!store.is_lost());
    }

    /// Otherwise it would stay full when PostgreSQL is back.
    #[tokio::test]
    async fn a_full_redis_can_evict_carts_that_postgresql_has() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let store = store_of(redis.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), Some(0)).await.unwrap());
        let changed = ShopperId::new(Uuid::new_v4());
        assert!(store.write(changed, 0, &cart(2), Some(0)).await.unwrap());
        assert!(!store.has_evicted().await);
        ask::<()>(&redis, "CONFIG SET maxmemory 1").await;
        assert!(store.write(shopper, 1, &cart(2), None).await.is_err());
        store.saved(&[(changed, 1), (shopper, 1)]).await.unwrap();
        assert_eq!(store.unsaved(2).await, Ok(vec![changed]));
        assert_eq!(store.read(changed).await.unwrap().unwrap().base, 1);
        assert!(store.has_evicted().await);
    }

    #[tokio::test]
    async fn a_remembered_cart_replaces_no_other_one_with_the_same_version() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let [one, other] = [(); 2].map(|()| store_of(redis.clone()));
        let shopper = ShopperId::new(Uuid::new_v4());
        let change = async |store: &RedisStore| {
            let stamp = store.written.get(shopper).unwrap().stamp;
            store
                .replace(shopper, (1, Some(stamp)), &cart(2))
                .await
                .unwrap()
        };
        assert!(one.write(shopper, 0, &cart(1), None).await.unwrap());
        ask::<()>(&redis, "FLUSHALL").await;
        assert!(other.write(shopper, 0, &cart(1), None).await.unwrap());
        assert!(!change(&one).await);
        assert!(change(&other).await);
    }

    /// Two tabs add the same product, and the second one loses its connection.
    #[tokio::test]
    async fn a_failed_write_does_not_take_an_equal_change_of_another_request_as_its_own() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let connect = || storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let killer = connect();
        let one = store_of(connect());
        let other = store_of(killer.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(one.write(shopper, 0, &cart(1), None).await.unwrap());
        assert!(other.replace(shopper, (1, None), &cart(2)).await.unwrap());

        let killed: i64 = ask(&killer, "CLIENT KILL TYPE normal").await;
        assert!(killed > 0);
        assert!(!one.replace(shopper, (1, None), &cart(2)).await.unwrap());
    }

    #[tokio::test]
    async fn a_write_counts_although_its_response_came_too_late() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let store = store_of(redis.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), None).await.unwrap());

        ask::<()>(&redis, "CLIENT PAUSE 700").await;
        assert!(store.replace(shopper, (1, None), &cart(2)).await.unwrap());
    }

    /// One tab waits in vain for its response, while another one goes on shopping.
    #[tokio::test]
    async fn a_write_is_still_known_after_eight_others() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), TIMEOUT).unwrap();
        let [one, other] = [(); 2].map(|()| store_of(redis.clone()));
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(one.write(shopper, 0, &cart(1), None).await.unwrap());
        let stamp = one.written.get(shopper).unwrap().stamp;
        for version in 1..=20 {
            let next = cart(version + 1);
            assert!(
                other
                    .replace(shopper, (version, None), &next)
                    .await
                    .unwrap()
            );
            assert!(version > 8 || one.has_written(shopper, stamp).await.unwrap());
        }
        assert!(
            !one.has_written(shopper, stamp).await.unwrap(),
            "the list is bounded"
        );
    }

    #[tokio::test]
    async fn a_change_keeps_the_version_that_postgresql_has() {
        let url = tokio::task::spawn_blocking(test_support::redis_url)
            .await
            .unwrap();
        let redis = redis::Client::open(url)
            .unwrap()
            .get_connection_manager()
            .await
            .unwrap();
        let store = store_of(redis);
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), Some(0)).await.unwrap());
        // PostgreSQL gets version 1 after a request read the cart, and before it changes the cart.
        store.saved(&[(shopper, 1)]).await.unwrap();
        assert!(store.write(shopper, 1, &cart(2), None).await.unwrap());
        assert_eq!(store.read(shopper).await.unwrap().unwrap().base, 1);
        assert!(
            !store.write(shopper, 1, &cart(2), None).await.unwrap(),
            "another change came first"
        );
    }
}
