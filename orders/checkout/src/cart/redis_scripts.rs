//! The commands and scripts that keep carts in Redis.
//!
//! A cart is a hash: `version`, `record` (JSON), `base`, the version that PostgreSQL has, the `stamp`
//! of the last write, and the `earlier` stamps. Only scripts write it, so a change that does not know
//! the last version is refused. The set [`UNSAVED`] names the carts that PostgreSQL does not have in
//! their last version.

use std::sync::LazyLock;

use async_trait::async_trait;
use redis::{InfoDict, RedisResult, Script, ScriptInvocation, Value, aio::ConnectionManager};
use storefront_service::reconnect_redis;
use storefront_types::ShopperId;

const UNSAVED: &str = "carts-unsaved";

/// An idle cart ends after 30 days, like the token that opens it. Only carts that PostgreSQL has
/// may expire, so Redis evicts no others.
const IDLE_S: u64 = 30 * 24 * 60 * 60;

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

/// Arguments: version, shopper.
static FORGET: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "if redis.call('hget', KEYS[1], 'version') ~= ARGV[1] then return 0 end
         redis.call('srem', KEYS[2], ARGV[2])
         return redis.call('del', KEYS[1])",
    )
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CachedCart {
    pub version: i64,
    pub json: String,
    /// The version that PostgreSQL has.
    pub base: i64,
    /// The stamps of at least the last nine writes, the newest first.
    pub stamps: Vec<u64>,
}

#[derive(Clone, Debug)]
pub struct CartWrite {
    pub shopper: ShopperId,
    /// The version to replace. 0: no cart.
    pub expected: i64,
    pub expected_stamp: Option<u64>,
    pub version: i64,
    pub json: String,
    /// `None` leaves it unchanged. The cart counts as saved only if this is its version.
    pub base: Option<i64>,
    pub stamp: u64,
}

/// What carts need from Redis. Each call is atomic.
#[async_trait]
pub trait CartCache: Send + Sync {
    async fn read(&self, shopper: ShopperId) -> RedisResult<Option<CachedCart>>;

    /// Returns `false` if the cart is not the expected one.
    async fn write(&self, write: CartWrite) -> RedisResult<bool>;

    /// Some of the carts that PostgreSQL does not have yet.
    async fn unsaved(&self, limit: usize) -> RedisResult<Vec<ShopperId>>;

    /// PostgreSQL has these versions now.
    async fn saved(&self, carts: &[(ShopperId, i64)]) -> RedisResult<()>;

    /// Deletes a cart if it has this version.
    async fn forget(&self, shopper: ShopperId, version: i64) -> RedisResult<()>;

    /// Writes something without a meaning.
    async fn probe(&self) -> RedisResult<()>;

    /// `None` if the server does not tell.
    async fn uptime_s(&self) -> RedisResult<Option<i64>>;

    /// Returns whether the server has evicted a key since its start, or does not tell.
    async fn has_evicted(&self) -> RedisResult<bool> {
        Ok(true)
    }

    /// Runs a script that touches no cart.
    async fn run(&self, script: &ScriptInvocation<'_>) -> RedisResult<Value>;
}

pub struct RedisScripts(pub ConnectionManager);

impl RedisScripts {
    async fn info(&self, section: &str, name: &str) -> RedisResult<Option<i64>> {
        let info: RedisResult<InfoDict> = redis::cmd("INFO")
            .arg(section)
            .query_async(&mut self.0.clone())
            .await;
        match info {
            Ok(info) => Ok(info.get(name)),
            Err(error) if error.is_io_error() => Err(error),
            // The user may lack the permission.
            Err(_) => Ok(None),
        }
    }
}

fn key(shopper: ShopperId) -> String {
    format!("cart:{shopper}")
}

fn text(number: Option<impl ToString>) -> String {
    number.map(|number| number.to_string()).unwrap_or_default()
}

#[async_trait]
impl CartCache for RedisScripts {
    async fn read(&self, shopper: ShopperId) -> RedisResult<Option<CachedCart>> {
        type Text = Option<String>;
        let (json, version, base, stamp, earlier): (Text, Option<i64>, Option<i64>, Text, Text) =
            redis::cmd("HMGET")
                .arg(key(shopper))
                .arg(&["record", "version", "base", "stamp", "earlier"])
                .query_async(&mut self.0.clone())
                .await?;
        let stamps = stamp
            .iter()
            .chain(&earlier)
            .flat_map(|text| text.split(' '));
        Ok(json.map(|json| CachedCart {
            version: version.unwrap_or(0),
            json,
            base: base.unwrap_or(0),
            stamps: stamps.filter_map(|stamp| stamp.parse().ok()).collect(),
        }))
    }

    async fn write(&self, write: CartWrite) -> RedisResult<bool> {
        WRITE
            .key(key(write.shopper))
            .key(UNSAVED)
            .arg(write.expected)
            .arg(write.version)
            .arg(write.json)
            .arg(text(write.base))
            .arg(write.shopper.to_string())
            .arg(IDLE_S)
            .arg(text(write.expected_stamp))
            .arg(write.stamp)
            .invoke_async(&mut self.0.clone())
            .await
    }

    async fn unsaved(&self, limit: usize) -> RedisResult<Vec<ShopperId>> {
        let names: Vec<String> = redis::cmd("SRANDMEMBER")
            .arg(UNSAVED)
            .arg(limit)
            .query_async(&mut self.0.clone())
            .await?;
        Ok(names.iter().filter_map(|name| name.parse().ok()).collect())
    }

    async fn saved(&self, carts: &[(ShopperId, i64)]) -> RedisResult<()> {
        let mut script = SAVED.key(UNSAVED);
        script.arg(IDLE_S);
        for (shopper, version) in carts {
            script
                .key(key(*shopper))
                .arg(version)
                .arg(shopper.to_string());
        }
        script.invoke_async(&mut self.0.clone()).await
    }

    async fn forget(&self, shopper: ShopperId, version: i64) -> RedisResult<()> {
        FORGET
            .key(key(shopper))
            .key(UNSAVED)
            .arg(version)
            .arg(shopper.to_string())
            .invoke_async(&mut self.0.clone())
            .await
    }

    async fn probe(&self) -> RedisResult<()> {
        let mut redis = self.0.clone();
        let written: RedisResult<()> = redis::cmd("SET")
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
    }

    async fn uptime_s(&self) -> RedisResult<Option<i64>> {
        self.info("server", "uptime_in_seconds").await
    }

    async fn has_evicted(&self) -> RedisResult<bool> {
        Ok(self.info("stats", "evicted_keys").await? != Some(0))
    }

    async fn run(&self, script: &ScriptInvocation<'_>) -> RedisResult<Value> {
        script.invoke_async(&mut self.0.clone()).await
    }
}
