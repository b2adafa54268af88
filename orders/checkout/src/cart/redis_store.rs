//! Live carts in the Redis of the region.
//!
//! A cart is a hash: `version`, `record` (JSON), `base`, the version that PostgreSQL has, the `stamp`
//! of the last write, and the `earlier` stamps. Only scripts write it, so a change that does not know
//! the last version is refused. The set [`UNSAVED`] names the carts that PostgreSQL does not have in
//! their last version.

use std::{
    sync::{
        Arc, LazyLock,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use redis::{FromRedisValue, RedisError, Script, ScriptInvocation, aio::ConnectionManager};
use storefront_service::reconnect_redis;
use storefront_types::ShopperId;
use uuid::Uuid;

use super::{
    CartRecord,
    written::{Written, WrittenCarts},
};

const UNSAVED: &str = "carts-unsaved";

/// An idle cart ends after 30 days, like the token that opens it. Only carts that PostgreSQL has
/// may expire, so Redis evicts no others.
const IDLE_S: u64 = 30 * 24 * 60 * 60;

/// Redis counts as lost if it fails for this time. Until then, the region's shoppers wait for their
/// carts. Then carts come from PostgreSQL, which may lack the last changes.
const LOST_AFTER: Duration = Duration::from_secs(1);

/// Pause between two attempts. While Redis is lost, callers do not wait for it in between.
const PAUSE: Duration = Duration::from_millis(500);
const SHORT_PAUSE: Duration = Duration::from_millis(50);

/// A key without a meaning, to see whether Redis writes again.
const PROBE: &str = "cart-probe";

/// Arguments: expected version, new version, record, base (empty: unchanged), shopper, the time for
/// which an idle cart stays, expected stamp (empty: any), new stamp.
///
/// A stamp has at most 20 digits, so `earlier` keeps at least eight.
static WRITE: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "local live = redis.call('hmget', KEYS[1], 'version', 'stamp', 'earlier')
         if (live[1] or '0') ~= ARGV[1] or (ARGV[7] ~= '' and live[2] ~= ARGV[7]) then return 0 end
         local earlier = string.sub((live[2] or '') .. ' ' .. (live[3] or ''), 1, 8 * 21)
         redis.call('hset', KEYS[1], 'version', ARGV[2], 'record', ARGV[3], 'stamp', ARGV[8], 'earlier', earlier)
         if ARGV[4] ~= '' then redis.call('hset', KEYS[1], 'base', ARGV[4]) end
         if ARGV[2] == ARGV[4] then
             redis.call('expire', KEYS[1], ARGV[6])
             redis.call('srem', KEYS[2], ARGV[5])
         else
             redis.call('persist', KEYS[1])
             redis.call('sadd', KEYS[2], ARGV[5])
         end
         return 1",
    )
});

/// Notes that PostgreSQL has a version of each cart. The first key is [`UNSAVED`]. Arguments: the
/// time for which an idle cart stays, and then the version and the shopper of each cart.
///
/// If Redis is full, it refuses `hset` unless the script has already changed something. So the
/// commands that let it evict the cart come first.
static SAVED: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "local bases = {}
         for n = 2, #KEYS do
             local saved, live = ARGV[2 * n - 2], redis.call('hget', KEYS[n], 'version')
             if live == saved then redis.call('expire', KEYS[n], ARGV[1]) end
             if live == saved or not live then redis.call('srem', KEYS[1], ARGV[2 * n - 1]) end
             if live then bases[KEYS[n]] = saved end
         end
         for cart, base in pairs(bases) do redis.call('hset', cart, 'base', base) end
         return 1",
    )
});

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

/// Cheap to clone.
#[derive(Clone)]
pub(super) struct RedisStore {
    redis: ConnectionManager,
    started: Instant,
    /// The first of the latest failures, in milliseconds after `started`. 0 while Redis answers.
    failing_since_ms: Arc<AtomicU64>,
    /// The first of the latest refusals to write. 0 after a successful write. A server without
    /// memory and a replica answer reads, which therefore prove nothing.
    refusing_since_ms: Arc<AtomicU64>,
    /// The next attempt while Redis is lost, in milliseconds after `started`.
    next_attempt_ms: Arc<AtomicU64>,
    /// The last failure, or the start of the process, in seconds since the Unix epoch. PostgreSQL
    /// may have newer versions of carts that were checked before.
    failed_at: Arc<AtomicI64>,
    pub(super) written: WrittenCarts,
    /// Begins at random, so that no two instances use the same stamp.
    next_stamp: Arc<AtomicU64>,
}

fn key(shopper: ShopperId) -> String {
    format!("cart:{shopper}")
}

impl RedisStore {
    pub(super) fn new(redis: ConnectionManager) -> Self {
        let failed_at = Arc::new(AtomicI64::new(super::clock::now()));
        Self {
            redis,
            started: Instant::now(),
            failing_since_ms: Arc::default(),
            refusing_since_ms: Arc::default(),
            next_attempt_ms: Arc::default(),
            failed_at,
            written: WrittenCarts::new(),
            next_stamp: Arc::new(AtomicU64::new(Uuid::new_v4().as_u64_pair().1)),
        }
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    pub(super) fn failed_at(&self) -> i64 {
        self.failed_at.load(Ordering::Relaxed)
    }

    /// Carts come from PostgreSQL now.
    pub(super) fn is_lost(&self) -> bool {
        self.is_silent() || self.refuses_writes()
    }

    fn is_silent(&self) -> bool {
        self.lasts(&self.failing_since_ms)
    }

    pub(super) fn refuses_writes(&self) -> bool {
        self.lasts(&self.refusing_since_ms)
    }

    fn lasts(&self, since_ms: &AtomicU64) -> bool {
        let since = since_ms.load(Ordering::Relaxed);
        since > 0 && u128::from(self.now_ms().saturating_sub(since)) >= LOST_AFTER.as_millis()
    }

    /// Gives a lost Redis another [`LOST_AFTER`]. The first call after its restart fails, because
    /// it uses an old connection.
    pub(super) fn try_again(&self) {
        self.failing_since_ms.store(0, Ordering::Relaxed);
        self.refusing_since_ms.store(0, Ordering::Relaxed);
    }

    /// Notes a failure that began now or earlier.
    fn failed(&self, since_ms: &AtomicU64) {
        let now_ms = self.now_ms().max(1);
        let _ = since_ms.compare_exchange(0, now_ms, Ordering::Relaxed, Ordering::Relaxed);
        self.failed_at.store(super::clock::now(), Ordering::Relaxed);
    }

    async fn call<T>(
        &self,
        call: impl Future<Output = Result<T, RedisError>>,
    ) -> Result<T, RedisUnavailable> {
        if self.is_silent() && self.now_ms() < self.next_attempt_ms.load(Ordering::Relaxed) {
            return Err(RedisUnavailable);
        }
        match call.await {
            Ok(answer) => {
                self.failing_since_ms.store(0, Ordering::Relaxed);
                Ok(answer)
            }
            Err(error) => {
                tracing::debug!(%error, "Redis does not answer");
                let pause = u64::try_from(PAUSE.as_millis()).unwrap_or(u64::MAX);
                self.next_attempt_ms
                    .store(self.now_ms() + pause, Ordering::Relaxed);
                self.failed(&self.failing_since_ms);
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
                self.refusing_since_ms.store(0, Ordering::Relaxed);
                Ok(changed)
            }
            Err(error) => {
                tracing::debug!(%error, "Redis refuses to write");
                self.failed(&self.refusing_since_ms);
                Err(RedisUnavailable)
            }
        }
    }

    /// Tries whether Redis writes again. Meanwhile nobody else does, because carts are in
    /// PostgreSQL.
    pub(super) async fn probe(&self) {
        if !self.refuses_writes() {
            return;
        }
        let mut redis = self.redis.clone();
        let probe = async move {
            let written: Result<(), RedisError> = redis::cmd("SET")
                .arg(PROBE)
                .arg(1)
                .arg("EX")
                .arg(1)
                .query_async(&mut redis)
                .await;
            if let Err(error) = &written
                && error.code() == Some("READONLY")
            {
                reconnect_redis(&mut redis).await;
            }
            written
        };
        if self.change(probe).await.is_ok() {
            tracing::info!("Redis writes carts again");
        }
    }

    pub(super) async fn run<T: FromRedisValue>(
        &self,
        script: &ScriptInvocation<'_>,
    ) -> Result<T, RedisUnavailable> {
        let mut redis = self.redis.clone();
        self.call(script.invoke_async(&mut redis)).await
    }

    /// Reads fields of a cart. Fails only if Redis is lost.
    async fn fields<T: FromRedisValue>(
        &self,
        shopper: ShopperId,
        names: &[&str],
    ) -> Result<T, RedisUnavailable> {
        let mut read = redis::cmd("HMGET");
        read.arg(key(shopper)).arg(names);
        loop {
            match self.call(read.query_async(&mut self.redis.clone())).await {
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
        let (record, base): (Option<String>, Option<i64>) =
            self.fields(shopper, &["record", "base"]).await?;
        let record = record.and_then(|text| match serde_json::from_str(&text) {
            Ok(record) => Some(record),
            Err(error) => {
                tracing::error!(%error, %shopper, "a cart in Redis is unreadable; PostgreSQL's copy is used");
                None
            }
        });
        Ok(record.map(|record| LiveCart {
            record,
            base: base.unwrap_or(0),
        }))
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
    /// stamp, replaces only what was written with this one.
    pub(super) async fn replace(
        &self,
        shopper: ShopperId,
        expected: (i64, Option<u64>),
        record: &CartRecord,
        base: Option<i64>,
    ) -> bool {
        let stamp = self.next_stamp.fetch_add(1, Ordering::Relaxed);
        match self.try_write(shopper, expected, record, base, stamp).await {
            Ok(is_stored) => is_stored,
            // Redis may have stored the cart, although its response was lost. Equal content would
            // not prove that: another request may have made the same change.
            Err(RedisUnavailable) => self.has_written(shopper, stamp).await,
        }
    }

    /// Returns whether one of the last writes of a cart had this stamp. Other requests may have
    /// changed the cart since.
    async fn has_written(&self, shopper: ShopperId, stamp: u64) -> bool {
        let fields = self.fields::<Vec<Option<String>>>(shopper, &["stamp", "earlier"]);
        let fields = fields.await.unwrap_or_default();
        let mut stamps = fields.iter().flatten().flat_map(|field| field.split(' '));
        stamps.any(|known| known.parse() == Ok(stamp))
    }

    async fn try_write(
        &self,
        shopper: ShopperId,
        (expected, expected_stamp): (i64, Option<u64>),
        record: &CartRecord,
        base: Option<i64>,
        stamp: u64,
    ) -> Result<bool, RedisUnavailable> {
        let mut redis = self.redis.clone();
        let json = serde_json::to_string(record).unwrap_or_default();
        let json_bytes = json.len();
        let base = base.map(|base| base.to_string()).unwrap_or_default();
        let expected_stamp = expected_stamp.map(|stamp| stamp.to_string());
        let write = async move {
            let mut script = WRITE.key(key(shopper));
            script
                .key(UNSAVED)
                .arg(expected)
                .arg(record.version)
                .arg(json)
                .arg(base);
            script
                .arg(shopper.to_string())
                .arg(IDLE_S)
                .arg(expected_stamp.unwrap_or_default())
                .arg(stamp)
                .invoke_async(&mut redis)
                .await
        };
        let written = self.change(write).await;
        if written == Ok(true) {
            let written = Written {
                record: record.clone(),
                stamp,
                json_bytes,
                at: Instant::now(),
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
        let mut redis = self.redis.clone();
        let names = async move {
            redis::cmd("SRANDMEMBER")
                .arg(UNSAVED)
                .arg(limit)
                .query_async(&mut redis)
                .await
        };
        let names: Vec<String> = self.call(names).await?;
        Ok(names.iter().filter_map(|name| name.parse().ok()).collect())
    }

    /// PostgreSQL has these versions now.
    pub(super) async fn saved(&self, carts: &[(ShopperId, i64)]) -> Result<(), RedisUnavailable> {
        if carts.is_empty() {
            return Ok(());
        }
        let mut redis = self.redis.clone();
        let saved = async move {
            let mut script = SAVED.key(UNSAVED);
            script.arg(IDLE_S);
            for (shopper, version) in carts {
                script
                    .key(key(*shopper))
                    .arg(version)
                    .arg(shopper.to_string());
            }
            script.invoke_async(&mut redis).await
        };
        self.change::<()>(saved).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The drill `redis-loss` allows an outage of 2 s, and a checkout needs some of this time.
    #[tokio::test]
    async fn redis_counts_as_lost_before_shoppers_have_waited_for_two_seconds() {
        let redis = storefront_service::connect_redis("redis://127.0.0.1:1", PAUSE).unwrap();
        let mut store = RedisStore::new(redis);
        assert_eq!(store.unsaved(1).await, Err(RedisUnavailable));
        store.started -= Duration::from_millis(1_500);
        assert!(store.is_lost());
    }

    async fn ask<T: FromRedisValue>(redis: &ConnectionManager, command: &str) -> T {
        let mut words = command.split(' ');
        let mut asked = redis::cmd(words.next().unwrap());
        words.for_each(|word| {
            asked.arg(word);
        });
        asked.query_async(&mut redis.clone()).await.unwrap()
    }

    fn start_redis(folder: &std::path::Path) -> test_servers::TestRedis {
        test_servers::ensure_installed(|text| eprintln!("{text}")).unwrap();
        test_servers::TestRedis::start(folder)
    }

    fn cart(version: i64) -> CartRecord {
        CartRecord {
            version,
            ..CartRecord::default()
        }
    }

    /// After a failover, the old primary can continue as a replica.
    #[tokio::test]
    async fn a_redis_that_only_reads_counts_as_lost_until_it_writes_again() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let mut store = RedisStore::new(redis.clone());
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
        let redis = storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let store = RedisStore::new(redis.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), Some(0)).await.unwrap());
        let changed = ShopperId::new(Uuid::new_v4());
        assert!(store.write(changed, 0, &cart(2), Some(0)).await.unwrap());
        ask::<()>(&redis, "CONFIG SET maxmemory 1").await;
        assert!(store.write(shopper, 1, &cart(2), None).await.is_err());
        store.saved(&[(changed, 1), (shopper, 1)]).await.unwrap();
        assert_eq!(store.unsaved(2).await, Ok(vec![changed]));
        assert_eq!(store.read(changed).await.unwrap().unwrap().base, 1);
    }

    #[tokio::test]
    async fn a_remembered_cart_replaces_no_other_one_with_the_same_version() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let [one, other] = [(); 2].map(|()| RedisStore::new(redis.clone()));
        let shopper = ShopperId::new(Uuid::new_v4());
        let change = async |store: &RedisStore| {
            let stamp = store.written.get(shopper).unwrap().stamp;
            store
                .replace(shopper, (1, Some(stamp)), &cart(2), None)
                .await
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
        let connect = || storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let [one, other] = [(); 2].map(|()| RedisStore::new(connect()));
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(one.write(shopper, 0, &cart(1), None).await.unwrap());
        assert!(other.replace(shopper, (1, None), &cart(2), None).await);

        let killed: i64 = ask(&other.redis, "CLIENT KILL TYPE normal").await;
        assert!(killed > 0);
        assert!(!one.replace(shopper, (1, None), &cart(2), None).await);
    }

    #[tokio::test]
    async fn a_write_counts_although_its_response_came_too_late() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let store = RedisStore::new(redis.clone());
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(store.write(shopper, 0, &cart(1), None).await.unwrap());

        ask::<()>(&redis, "CLIENT PAUSE 700").await;
        assert!(store.replace(shopper, (1, None), &cart(2), None).await);
    }

    /// One tab waits in vain for its response, while another one goes on shopping.
    #[tokio::test]
    async fn a_write_is_still_known_after_eight_others() {
        let folder = tempfile::tempdir().unwrap();
        let server = start_redis(folder.path());
        let redis = storefront_service::connect_redis(&server.url(), PAUSE).unwrap();
        let [one, other] = [(); 2].map(|()| RedisStore::new(redis.clone()));
        let shopper = ShopperId::new(Uuid::new_v4());
        assert!(one.write(shopper, 0, &cart(1), None).await.unwrap());
        let stamp = one.written.get(shopper).unwrap().stamp;
        for version in 1..=20 {
            let next = cart(version + 1);
            assert!(other.replace(shopper, (version, None), &next, None).await);
            assert!(version > 8 || one.has_written(shopper, stamp).await);
        }
        assert!(
            !one.has_written(shopper, stamp).await,
            "the list is bounded"
        );
    }

    #[tokio::test]
    async fn a_change_keeps_the_version_that_postgresql_has() {
        let url = tokio::task::spawn_blocking(test_servers::redis_url)
            .await
            .unwrap();
        let redis = redis::Client::open(url)
            .unwrap()
            .get_connection_manager()
            .await
            .unwrap();
        let store = RedisStore::new(redis);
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
