//! Reads and changes carts.

use std::time::Duration;

use orders_api::CartRefusal;
use orders_db::Connections;
use redis::aio::ConnectionManager;
use storefront_service::jobs::Job;
use storefront_token::Claims;
use storefront_types::{Region, ShopperId};

use super::{
    CartRecord,
    clock::now,
    error::CartError,
    record::ids_to_check,
    redis_store::{LiveCart, RedisStore, RedisUnavailable},
    sold::sold_orders,
    table::{CartTable, Save},
    write_behind::{self, save},
};

/// Attempts to change a cart that other requests change at the same time. Each time, one of them
/// succeeds, so this is enough for all tabs of a shopper.
const ATTEMPTS: usize = 32;

/// A guest's first request comes right after the edge created the guest. So new a guest has no
/// cart, and `orders` need not ask PostgreSQL.
const NEW_GUEST: Duration = Duration::from_secs(10);

/// After a failure of Redis, `orders` may write carts to PostgreSQL for this time.
const AFTER_FAILURE_S: i64 = 1;

/// Assistants repeat a request that got no answer within this time.
const REPEATED_WITHIN_S: i64 = 60;

/// After this time, a look at a cart compares it with PostgreSQL.
const CHECK_AFTER_S: i64 = 60;

/// The shopper who owns a cart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    pub shopper: ShopperId,
    pub home: Region,
}

impl From<&Claims> for Owner {
    fn from(claims: &Claims) -> Self {
        Self {
            shopper: claims.sub,
            home: claims.home.clone(),
        }
    }
}

/// The place of a cart, and the version that a change must find there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Redis {
        version: i64,
        /// The version that PostgreSQL has.
        base: i64,
        /// The version of PostgreSQL's copy, if that replaced the record.
        copied: Option<i64>,
    },
    Database {
        version: i64,
    },
}

/// A cart as it was read.
#[derive(Clone, Debug)]
pub struct Loaded {
    pub record: CartRecord,
    place: Place,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Carts {
    pub(super) redis: RedisStore,
    pub(super) table: CartTable,
    sql: Connections,
    pub region: Region,
    is_of_new_guest: bool,
}

impl Carts {
    pub fn new(sql: Connections, redis: ConnectionManager, region: Region) -> Self {
        Self {
            redis: RedisStore::new(redis),
            table: CartTable::new(sql.clone()),
            sql,
            region,
            is_of_new_guest: false,
        }
    }

    /// For a guest whose id has no time, and who has a cart only if the request is a repetition.
    /// Redis knows about that, unless it has just failed.
    pub(crate) fn of_new_guest(&self) -> Self {
        Self {
            is_of_new_guest: now() > self.redis.failed_at() + REPEATED_WITHIN_S,
            ..self.clone()
        }
    }

    /// Writes carts to PostgreSQL after the response, and forgets old ones. Never ends.
    pub(crate) async fn write_behind(self, job: Job) {
        let written = self.redis.written.clone();
        tokio::join!(
            write_behind::run(self.redis, self.table, job),
            written.keep_forgetting()
        );
    }

    /// Reads a cart. Somebody without a cart has an empty one.
    pub async fn load(&self, owner: &Owner) -> Result<Loaded, CartError> {
        let is_home = owner.home == self.region;
        if is_home && let Some(loaded) = self.load_live(owner.shopper).await {
            return Ok(loaded);
        }
        match self.table.read(owner.shopper).await {
            Ok(row) => {
                let record = row.unwrap_or_default();
                let version = record.version;
                Ok(Loaded {
                    record,
                    place: Place::Database { version },
                })
            }
            Err(error) if is_home => {
                // Redis may be back since the last attempt.
                self.redis.try_again();
                self.load_live(owner.shopper)
                    .await
                    .ok_or_else(|| error.into())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Reads the cart in this region's Redis. `None` if Redis is lost.
    async fn load_live(&self, shopper: ShopperId) -> Option<Loaded> {
        if self.redis.refuses_writes() {
            return None;
        }
        match self.redis.read(shopper).await {
            Ok(Some(LiveCart { record, base })) => {
                let version = record.version;
                Some(Loaded {
                    record,
                    place: Place::Redis {
                        version,
                        base,
                        copied: None,
                    },
                })
            }
            Ok(None) => Some(self.restore(shopper).await),
            Err(RedisUnavailable) => None,
        }
    }

    /// Returns whether PostgreSQL cannot have a cart of this guest. Guests have UUIDv7 ids, which
    /// contain the time of their creation.
    fn is_new(&self, shopper: ShopperId) -> bool {
        let created_at = shopper
            .uuid()
            .get_timestamp()
            .map_or(0, |at| i64::try_from(at.to_unix().0).unwrap_or_default());
        let age = now() - created_at;
        age < i64::try_from(NEW_GUEST.as_secs()).unwrap_or_default()
            && created_at > self.redis.failed_at() + AFTER_FAILURE_S
    }

    /// Copies a cart from PostgreSQL to Redis, which lost or evicted it.
    async fn restore(&self, shopper: ShopperId) -> Loaded {
        let empty = Loaded {
            record: CartRecord::default(),
            place: Place::Redis {
                version: 0,
                base: 0,
                copied: None,
            },
        };
        if self.is_of_new_guest || self.is_new(shopper) {
            return empty;
        }
        // While PostgreSQL is unavailable, the shopper starts with an empty cart.
        let Ok(row) = self.table.read(shopper).await else {
            return empty;
        };
        // An empty cart is stored too, so the next look needs no PostgreSQL.
        let record = row.unwrap_or(CartRecord {
            version: 1,
            ..CartRecord::default()
        });
        let base = record.version;
        let is_stored = self.redis.write(shopper, 0, &record, Some(base)).await;
        let version = if matches!(is_stored, Ok(true)) {
            base
        } else {
            0
        };
        Loaded {
            record,
            place: Place::Redis {
                version,
                base,
                copied: None,
            },
        }
    }

    /// Writes a cart if it changed. Returns `None` if another request changed the cart since it was
    /// loaded.
    pub async fn store(
        &self,
        owner: &Owner,
        loaded: &Loaded,
        record: CartRecord,
    ) -> Result<Option<CartRecord>, CartError> {
        if record == loaded.record {
            return Ok(Some(record));
        }
        let record = CartRecord {
            version: record.version.max(loaded.record.version) + 1,
            ..record
        };
        let is_stored = match loaded.place {
            Place::Redis {
                version, copied, ..
            } => {
                self.redis
                    .replace(owner.shopper, (version, None), &record, copied)
                    .await
            }
            Place::Database { version } => {
                let save = Save {
                    shopper: owner.shopper,
                    base: version,
                    record: record.clone(),
                };
                self.table.save(&[save]).await.pop().unwrap_or(Ok(false))?
            }
        };
        Ok(is_stored.then_some(record))
    }

    /// Loads and changes a cart until no other change comes in between. `change` may run several
    /// times.
    pub async fn change<T>(
        &self,
        owner: &Owner,
        mut change: impl FnMut(&mut CartRecord) -> Result<T, CartRefusal>,
    ) -> Result<(CartRecord, T), CartError> {
        if let Some(changed) = self.change_unread(owner, &mut change).await {
            return Ok(changed);
        }
        for _ in 0..ATTEMPTS {
            let loaded = self.load(owner).await?;
            let mut record = loaded.record.clone();
            let result = change(&mut record)?;
            if let Some(record) = self.store(owner, &loaded, record).await? {
                return Ok((record, result));
            }
        }
        Err(CartError::Unavailable(
            "the cart changes all the time".to_owned(),
        ))
    }

    /// Changes the cart as this instance wrote it last, without reading it. Returns `None` if Redis
    /// has another cart by now. Only a write finds that out, so a refusal and a change without an
    /// effect also return `None`.
    async fn change_unread<T>(
        &self,
        owner: &Owner,
        change: impl FnOnce(&mut CartRecord) -> Result<T, CartRefusal>,
    ) -> Option<(CartRecord, T)> {
        if self.may_lack_changes(owner) {
            return None;
        }
        let written = self.redis.written.get(owner.shopper)?;
        let mut record = written.record.clone();
        let result = change(&mut record).ok()?;
        if record == written.record {
            return None;
        }
        record.version = record.version.max(written.record.version) + 1;
        let expected = (written.record.version, Some(written.stamp));
        let is_stored = self.redis.replace(owner.shopper, expected, &record, None);
        is_stored.await.then_some((record, result))
    }

    /// Returns whether this instance reads the cart from PostgreSQL, which gets changes half a
    /// second later.
    pub(crate) fn may_lack_changes(&self, owner: &Owner) -> bool {
        owner.home != self.region || self.redis.is_lost()
    }

    /// Returns whether PostgreSQL may know more about a cart.
    pub(crate) fn needs_check(&self, cart: &CartRecord) -> bool {
        now() - cart.checked_at > CHECK_AFTER_S || cart.checked_at <= self.redis.failed_at()
    }

    /// Compares a cart with PostgreSQL: takes over what other regions changed, and removes what was
    /// bought. Fails if PostgreSQL is unavailable.
    pub(crate) async fn check(&self, owner: &Owner) -> Result<CartRecord, CartError> {
        for _ in 0..ATTEMPTS {
            let mut loaded = self.load(owner).await?;
            if let Place::Redis { version, base, .. } = loaded.place {
                if version != base {
                    // PostgreSQL must have this version before it can confirm the cart.
                    let mut failed = save(&self.redis, &self.table, &[owner.shopper]).await?;
                    if let Some((_, error)) = failed.pop() {
                        return Err(error.into());
                    }
                    continue;
                }
                let row = self
                    .table
                    .read(owner.shopper)
                    .await?
                    .filter(|row| row.version != base);
                if let Some(row) = row {
                    loaded.place = Place::Redis {
                        version,
                        base,
                        copied: Some(row.version),
                    };
                    loaded.record = row;
                }
            }
            let mut record = loaded.record.clone();
            record.remove_sold(
                &sold_orders(&self.sql, |orders| ids_to_check(loaded.record.id, orders)).await?,
            );
            record.checked_at = now();
            if let Some(record) = self.store(owner, &loaded, record).await? {
                return Ok(record);
            }
        }
        Err(CartError::Unavailable(
            "the cart changes all the time".to_owned(),
        ))
    }
}
