//! Reads and changes carts.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use orders_api::CartRefusal;
use orders_db::DatabaseError;
use storefront_token::Claims;
use storefront_types::{OrderId, Region, ShopperId};

use super::{
    CartRecord,
    clock::Clock,
    error::CartError,
    failovers::{Failovers, LEASE_MS},
    id::created_at_ms,
    record::ids_to_check,
    redis_scripts::CartCache,
    redis_store::{LiveCart, RedisStore},
    sold::sold_orders,
    table::{CartRows, Save},
};

/// Attempts to change a cart that other requests change at the same time. Each time, one of them
/// succeeds, so this is enough for all tabs of a shopper.
const ATTEMPTS: usize = 32;

/// A guest's first request comes right after the edge created the guest. So new a guest has no
/// cart, and `orders` need not ask PostgreSQL.
const NEW_GUEST_MS: i64 = 10_000;

/// Assistants repeat a request that got no answer within this time.
const REPEATED_WITHIN_MS: i64 = 60_000;

/// After this time, a look at a cart compares it with PostgreSQL.
const CHECK_AFTER_S: i64 = 60;

/// The version with which Redis remembers that PostgreSQL has no row. No other writer creates a row
/// with this version.
pub(super) const NO_ROW: i64 = 1;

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
    Redis(i64),
    Database(i64),
}

/// A cart as it was read.
#[derive(Clone, Debug)]
pub struct Loaded {
    pub record: CartRecord,
    place: Place,
}

impl Loaded {
    fn in_redis(record: CartRecord) -> Self {
        let place = Place::Redis(record.version);
        Self { record, place }
    }
}

/// The result of a write.
enum Write {
    Stored,
    /// Another request has changed the cart since it was loaded.
    Conflict,
    /// Redis does not answer, and may have the cart.
    Unknown,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Carts {
    pub(super) redis: RedisStore,
    pub(super) rows: Arc<dyn CartRows>,
    failovers: Arc<Mutex<Failovers>>,
    pub clock: Arc<dyn Clock>,
    pub region: Region,
    is_of_new_guest: bool,
    /// When the request arrived at the edge, if the shopper sent it. Such a request reaches another region
    /// only in a failover.
    pub(crate) shopper_asked_at: Option<i64>,
    /// The guest who has signed in to the shopper's session lately.
    pub(crate) recent_guest: Option<ShopperId>,
    /// The cart of the guest, while a sign-in moves it.
    pub(super) moving: Option<Arc<CartRecord>>,
    /// Only a shopper's request has this.
    compared: Option<Arc<Mutex<Option<Compared>>>>,
}

/// A comparison with PostgreSQL during this request. It has found every change that came before the
/// request, so the following steps need none.
#[derive(Clone, Copy, Debug)]
struct Compared {
    shopper: ShopperId,
    began: i64,
}

impl Write {
    fn of(is_stored: Option<bool>) -> Self {
        match is_stored {
            Some(true) => Self::Stored,
            Some(false) => Self::Conflict,
            None => Self::Unknown,
        }
    }
}

fn changes_all_the_time() -> CartError {
    CartError::Unavailable("the cart changes all the time".to_owned())
}

impl Carts {
    pub fn new(
        cache: Arc<dyn CartCache>,
        rows: Arc<dyn CartRows>,
        clock: Arc<dyn Clock>,
        region: Region,
    ) -> Self {
        Self {
            redis: RedisStore::new(cache, clock.clone()),
            rows,
            failovers: Arc::new(Mutex::new(Failovers::new(clock.now_ms()))),
            clock,
            region,
            is_of_new_guest: false,
            shopper_asked_at: None,
            recent_guest: None,
            moving: None,
            compared: None,
        }
    }

    pub(crate) fn begin_shopper_request(&mut self, asked_at_ms: Option<i64>) {
        let now = self.clock.now_ms();
        self.shopper_asked_at = Some(asked_at_ms.map_or(now, |at| at.min(now)));
        self.compared = Some(Arc::default());
    }

    fn compared(&self) -> Option<MutexGuard<'_, Option<Compared>>> {
        let compared = self.compared.as_ref()?.lock();
        Some(compared.unwrap_or_else(PoisonError::into_inner))
    }

    /// A comparison counts as long as a poll, because the instance may have been paused since.
    fn compared_at(&self, shopper: ShopperId) -> Option<i64> {
        let compared = (*self.compared()?)?;
        let counts = compared.shopper == shopper
            && compared.began > self.redis.lost_data_at()
            && self.clock.now_ms() - compared.began <= LEASE_MS;
        counts.then_some(compared.began)
    }

    /// For a guest whose id has no time, and who has a cart only if the request is a repetition.
    /// Redis knows about that, unless it has just failed.
    pub(crate) fn of_new_guest(&self) -> Self {
        Self {
            is_of_new_guest: self.is_current(self.clock.now_ms() - REPEATED_WITHIN_MS),
            ..self.clone()
        }
    }

    fn failovers(&self) -> MutexGuard<'_, Failovers> {
        self.failovers
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks PostgreSQL whether carts of this region were changed elsewhere.
    pub async fn poll_failovers(&self) -> Result<(), DatabaseError> {
        let began = self.clock.now_ms();
        let age = self.rows.failover_age_ms(&self.region).await;
        let now = self.clock.now_ms();
        let age = age.inspect_err(|_| self.failovers().note_outage(now))?;
        self.failovers().note_poll(began, now, age);
        Ok(())
    }

    /// A copy in Redis that was compared with its row before this time may lack changes.
    fn doubts_until(&self) -> i64 {
        let failover = self.failovers().doubts_until();
        failover.max(self.redis.lost_data_at())
    }

    pub(super) fn is_current(&self, synced_at_ms: i64) -> bool {
        let has_lease = self.failovers().has_lease(self.clock.now_ms());
        has_lease && synced_at_ms > self.doubts_until()
    }

    /// Returns whether another region may have served this cart lately.
    pub(crate) fn is_in_doubt(&self, cart: &CartRecord) -> bool {
        !self.is_current(cart.synced_at_ms)
    }

    /// Reads a cart. Somebody without a cart has an empty one.
    pub async fn load(&self, owner: &Owner) -> Result<Loaded, CartError> {
        if owner.home != self.region {
            // The box keeps this rare case out of the state that each request copies.
            return Box::pin(self.load_away(owner)).await;
        }
        if let Some(loaded) = self.load_live(owner.shopper).await {
            return Ok(loaded);
        }
        match Box::pin(self.load_row(owner)).await {
            Ok(loaded) => Ok(loaded),
            Err(error) => {
                // Redis may be back since the last attempt.
                self.redis.try_again();
                let loaded = self.load_live(owner.shopper).await;
                loaded.ok_or_else(|| error.into())
            }
        }
    }

    pub(super) async fn read_row(
        &self,
        shopper: ShopperId,
    ) -> Result<Option<CartRecord>, DatabaseError> {
        let row = self.rows.read(shopper).await?;
        Ok(row.map(CartRecord::with_guest_restored))
    }

    async fn load_row(&self, owner: &Owner) -> Result<Loaded, DatabaseError> {
        let mut record = self.read_row(owner.shopper).await?.unwrap_or_default();
        let place = Place::Database(record.version);
        record.version = record.version.max(NO_ROW);
        if self.shopper_asked_at.is_some() || owner.home == self.region {
            record.go_away(&owner.home);
        }
        Ok(Loaded { record, place })
    }

    /// Reads the cart of another region. Without PostgreSQL, the shopper starts a second cart in this
    /// region's Redis, which joins the row later.
    async fn load_away(&self, owner: &Owner) -> Result<Loaded, CartError> {
        let is_second = |live: &LiveCart| live.record.away.is_some();
        let mut local = self.redis.read(owner.shopper).await;
        if matches!(&local, Ok(Some(live)) if is_second(live)) {
            // If this fails, the second cart stays.
            let _ = self.save(&[owner.shopper]).await;
            local = self.redis.read(owner.shopper).await;
        }
        let expected = match local {
            Ok(Some(live)) if is_second(&live) => return Ok(Loaded::in_redis(live.record)),
            Ok(live) => Some(live.map_or(0, |live| live.record.version)),
            Err(_) => None,
        };
        match (self.load_row(owner).await, expected) {
            (Err(error), Some(expected))
                if self.shopper_asked_at.is_some() && error.is_temporary() =>
            {
                let mut record = CartRecord {
                    // No earlier second cart had this version.
                    version: self.clock.now_ms(),
                    ..CartRecord::default()
                };
                record.go_away(&owner.home);
                let place = Place::Redis(expected);
                Ok(Loaded { record, place })
            }
            (loaded, _) => Ok(loaded?),
        }
    }

    /// Reads the cart in this region's Redis. `None` if Redis is lost.
    async fn load_live(&self, shopper: ShopperId) -> Option<Loaded> {
        for _ in 0..ATTEMPTS {
            if self.redis.refuses_writes() {
                return None;
            }
            let live = match self.redis.read(shopper).await.ok()? {
                Some(live) if self.is_current(live.record.synced_at_ms) => {
                    return Some(Loaded::in_redis(live.record));
                }
                None if self.is_new(shopper) => {
                    return Some(Loaded::in_redis(CartRecord {
                        synced_at_ms: self.clock.now_ms(),
                        ..CartRecord::default()
                    }));
                }
                live => live,
            };
            if let (Some(live), Some(began)) = (&live, self.compared_at(shopper)) {
                return Some(Loaded::in_redis(CartRecord {
                    synced_at_ms: began.max(live.record.synced_at_ms),
                    ..live.record.clone()
                }));
            }
            match Box::pin(self.sync(shopper, live.as_ref())).await {
                Ok(Some(record)) => {
                    if let Some(mut compared) = self.compared() {
                        let began = record.synced_at_ms;
                        *compared = Some(Compared { shopper, began });
                    }
                    return Some(Loaded::in_redis(record));
                }
                Ok(None) => {}
                // The shopper goes on with what Redis has, and the copies merge later.
                Err(_) => {
                    self.failovers().note_outage(self.clock.now_ms());
                    let record = live.map(|live| live.record).unwrap_or_default();
                    return Some(Loaded::in_redis(record));
                }
            }
        }
        None
    }

    /// Returns whether PostgreSQL cannot have a cart of this guest. Guests have UUIDv7 ids, which
    /// contain the time of their creation.
    fn is_new(&self, shopper: ShopperId) -> bool {
        let created_at = shopper.uuid().get_timestamp().map_or(0, |at| {
            i64::try_from(at.to_unix().0).unwrap_or_default() * 1_000
        });
        let is_young =
            self.clock.now_ms() - created_at < NEW_GUEST_MS && self.is_current(created_at);
        // A full Redis can evict a cart right after its first save.
        (self.is_of_new_guest || is_young) && self.redis.written.get(shopper).is_none()
    }

    /// Brings the changes of PostgreSQL's row into Redis. `None` if another write came in between.
    pub(super) async fn sync(
        &self,
        shopper: ShopperId,
        live: Option<&LiveCart>,
    ) -> Result<Option<CartRecord>, DatabaseError> {
        let began = self.clock.now_ms();
        let row = self.rows.read(shopper).await?;
        let row = row.map(|row| self.row_for(live.map(|live| &live.record), row));
        Ok(self.sync_with(shopper, live, row, began).await)
    }

    /// The read of the row began at the given time.
    pub(super) async fn sync_with(
        &self,
        shopper: ShopperId,
        live: Option<&LiveCart>,
        row: Option<CartRecord>,
        began: i64,
    ) -> Option<CartRecord> {
        let was_away = row.as_ref().is_some_and(|row| row.away.is_some());
        let (mut record, base) = match (live, row) {
            (None, None) => {
                let empty = CartRecord {
                    version: NO_ROW,
                    ..CartRecord::default()
                };
                (empty, Some(NO_ROW))
            }
            (Some(live), None) => (live.record.clone(), None),
            (Some(live), Some(row)) if row.version == live.base => (live.record.clone(), None),
            // After a failover of PostgreSQL, the row can be the older one.
            (Some(live), Some(row)) if live.is_unsaved() || row.version < live.base => {
                (live.record.merge(&row), Some(row.version))
            }
            (_, Some(mut row)) => {
                let base = row.version;
                row.come_home(live.is_none(), self.seen_now());
                row.version += i64::from(was_away);
                (row, Some(base))
            }
        };
        let doubts_until = self.doubts_until();
        let ends_doubt = record.synced_at_ms <= doubts_until && began > doubts_until;
        record.synced_at_ms = began;
        if base.is_some() || ends_doubt {
            let expected = live.map_or(0, |live| live.record.version);
            if self.redis.write(shopper, expected, &record, base).await != Ok(true) {
                return None;
            }
        }
        if was_away {
            // Other regions take the row for the shopper's last view until it is replaced. If this
            // fails, the worker does it.
            let _ = self.save(&[shopper]).await;
        }
        Some(record)
    }

    /// The next version of a changed cart. A request that was paused loses against the shopper's later ones.
    fn next_version(&self, before: &CartRecord, mut record: CartRecord) -> CartRecord {
        let at = self.shopper_asked_at.unwrap_or_else(|| self.clock.now_ms());
        record.stamp_changes(before, at);
        record.version = before.version + 1;
        record
    }

    /// Writes a cart if it changed.
    async fn store(
        &self,
        owner: &Owner,
        loaded: &Loaded,
        record: CartRecord,
    ) -> Result<(Write, CartRecord), CartError> {
        if record == loaded.record {
            return Ok((Write::Stored, record));
        }
        let record = self.next_version(&loaded.record, record);
        let is_stored = match loaded.place {
            Place::Redis(version) => {
                let expected = (version, None);
                self.redis
                    .replace(owner.shopper, expected, &record)
                    .await
                    .ok()
            }
            Place::Database(version) => {
                let save = Save {
                    shopper: owner.shopper,
                    base: version,
                    record: record.clone(),
                };
                let saved = self.rows.save(&[save]).await.pop();
                if owner.home == self.region {
                    self.failovers().changed_at = self.clock.now_ms();
                }
                Some(saved.unwrap_or(Ok(false))?)
            }
        };
        Ok((Write::of(is_stored), record))
    }

    /// Loads and changes a cart until no other change comes in between. `change` may run several
    /// times.
    pub async fn change<T>(
        &self,
        owner: &Owner,
        mut change: impl FnMut(&mut CartRecord) -> Result<T, CartRefusal>,
    ) -> Result<(CartRecord, T), CartError> {
        let mut tried = self.change_unread(owner, &mut change).await;
        let mut unknown = None;
        for attempt in 0..=ATTEMPTS {
            match tried {
                Some((Write::Stored, record, result)) => return Ok((record, result)),
                Some((Write::Unknown, record, result)) => {
                    unknown = Some(Box::new((record, result)))
                }
                Some((Write::Conflict, ..)) | None => {}
            }
            if attempt == ATTEMPTS {
                break;
            }
            let loaded = self.load(owner).await?;
            // Another instance may have saved what Redis did not confirm. Its units must not be added twice.
            if let Some(done) = unknown.take_if(|write| loaded.record.is_copy_of(&write.0)) {
                return Ok((loaded.record, done.1));
            }
            let mut record = loaded.record.clone();
            let result = change(&mut record).map_err(|refusal| match unknown {
                // A refusal promises that nothing has changed, but Redis may still apply that write.
                Some(_) => CartError::Unavailable("Redis has not confirmed a change".to_owned()),
                None => refusal.into(),
            })?;
            let (write, record) = self.store(owner, &loaded, record).await?;
            tried = Some((write, record, result));
        }
        Err(changes_all_the_time())
    }

    /// Changes the cart as this instance wrote it last, without reading it. Only a write finds out
    /// whether Redis has another cart by now, so a refusal and a change without an effect return `None`.
    async fn change_unread<T>(
        &self,
        owner: &Owner,
        change: impl FnOnce(&mut CartRecord) -> Result<T, CartRefusal>,
    ) -> Option<(Write, CartRecord, T)> {
        let written = self.redis.written.get(owner.shopper)?;
        if self.is_away(owner) || !self.is_current(written.record.synced_at_ms) {
            return None;
        }
        let mut record = written.record.clone();
        let result = change(&mut record).ok()?;
        if record == written.record {
            return None;
        }
        let record = self.next_version(&written.record, record);
        let expected = (written.record.version, Some(written.stamp));
        let is_stored = self.redis.replace(owner.shopper, expected, &record);
        Some((Write::of(is_stored.await.ok()), record, result))
    }

    /// Returns whether this instance reads the cart from PostgreSQL, which gets changes half a
    /// second later.
    pub(crate) fn is_away(&self, owner: &Owner) -> bool {
        owner.home != self.region || self.lacks_redis()
    }

    /// Returns whether PostgreSQL has an order, whoever owns it.
    pub(crate) async fn is_recorded(&self, order: OrderId) -> Result<bool, DatabaseError> {
        Ok(!self.rows.ordered_units(&[order]).await?.is_empty())
    }

    /// Prepares for a failback, in which each cart is compared with its row.
    pub async fn warm_up(&self) -> Result<(), DatabaseError> {
        self.rows.warm_up().await
    }

    pub fn lacks_redis(&self) -> bool {
        self.redis.is_lost()
    }

    /// The time of a view, which follows every loss that this instance knows.
    pub(crate) fn seen_now(&self) -> i64 {
        let changed_at = self.failovers().changed_at;
        let lost_at = changed_at.max(self.redis.lost_data_at());
        self.clock.now_ms().max(lost_at + 1)
    }

    /// Returns whether the shopper has seen this copy since it may have missed a change.
    pub(crate) fn has_seen(&self, owner: &Owner, cart: &CartRecord) -> bool {
        self.is_whole_since(cart.seen_at(), owner, cart)
    }

    /// Returns whether this copy may have missed a change, and with it a checkout.
    pub(crate) fn may_lack_changes(&self, owner: &Owner, cart: &CartRecord) -> bool {
        let seen_at = cart.seen_at().max(cart.seen_before_join_ms.unwrap_or(0));
        !self.is_whole_since(seen_at, owner, cart)
    }

    fn is_whole_since(&self, seen_at: i64, owner: &Owner, cart: &CartRecord) -> bool {
        if let Some(away) = &cart.away {
            return away.is_seen;
        }
        let changed_at = self.failovers().changed_at;
        !self.is_away(owner)
            && seen_at > self.redis.lost_data_at()
            && (cart.synced_at_ms >= changed_at || seen_at > changed_at)
    }

    /// Returns whether another region may have sold this cart while this one lacks PostgreSQL. It cannot
    /// know a cart that began during the outage.
    pub(crate) fn may_miss_sale(&self, cart: &CartRecord) -> bool {
        let failovers = *self.failovers();
        let now = self.clock.now_ms();
        let saved_until = failovers.polled_at.max(failovers.changed_at) + LEASE_MS;
        !failovers.has_lease(now)
            && cart.away.is_none()
            && !cart.lines.is_empty()
            && now - cart.synced_at_ms > LEASE_MS
            && created_at_ms(cart.id.uuid()) < saved_until
    }

    /// Returns whether a view must be stored. Without PostgreSQL, each cart stores one, so that a
    /// later merge knows that the shopper saw this copy too. So does an empty copy outside the home
    /// region's Redis, which may have unsaved lines.
    pub(crate) fn needs_view(&self, owner: &Owner, cart: &CartRecord) -> bool {
        let failovers = *self.failovers();
        let is_unchecked = cart.away.is_none()
            && !failovers.has_lease(self.clock.now_ms())
            && cart.synced_at_ms.max(cart.seen_at()) <= failovers.polled_at;
        let matters = !cart.lines.is_empty() || cart.away.is_some();
        matters && (is_unchecked || !self.has_seen(owner, cart))
    }

    /// Returns whether PostgreSQL may know more about a cart.
    pub(crate) fn needs_check(&self, cart: &CartRecord) -> bool {
        let is_stored = cart.version > NO_ROW || !cart.lines.is_empty();
        is_stored && self.clock.now_s() - cart.checked_at > CHECK_AFTER_S
    }

    /// Compares a cart with PostgreSQL: takes over what other regions changed, and removes what was
    /// bought. Fails if PostgreSQL is unavailable.
    pub(crate) async fn check(&self, owner: &Owner) -> Result<CartRecord, CartError> {
        if !self.is_away(owner) {
            let live = self.redis.read(owner.shopper).await?;
            self.sync(owner.shopper, live.as_ref()).await?;
        }
        for _ in 0..ATTEMPTS {
            let loaded = self.load(owner).await?;
            let mut record = loaded.record.clone();
            let ids = |orders: &_| ids_to_check(loaded.record.id, orders);
            record.remove_sold(&sold_orders(&*self.rows, ids).await?);
            record.checked_at = self.clock.now_s();
            if let (Write::Stored, record) = self.store(owner, &loaded, record).await? {
                return Ok(record);
            }
        }
        Err(changes_all_the_time())
    }
}
