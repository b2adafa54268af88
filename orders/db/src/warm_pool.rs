//! A pool that reuses the connection of the last successful statement first.
//!
//! sqlx uses its connections in turn, and checks each before and after its use. So a statement takes
//! up to five round trips, with its preparation. On a warm connection, it takes one.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use sqlx::Error;
use storefront_service::database::{Held, Pool};

/// After this time without a statement, a connection goes through the checks of the pool.
const WARM_FOR: Duration = Duration::from_secs(30);

/// When a call last timed out or lost its connection.
static FAILED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Sends all warm connections through the checks of the pool, because they may be broken too.
pub(crate) fn note_failure() {
    *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
}

/// Cheap to clone. Clones share the connections.
#[derive(Clone, Debug)]
pub(crate) struct WarmPool {
    pub(crate) pool: Pool,
    /// Each with the end of its last statement, oldest first.
    warm: Arc<Mutex<Vec<(Held, Instant)>>>,
    /// Each caller that waits for `pool` holds a clone of the inner value.
    waiters: Arc<Arc<()>>,
}

impl WarmPool {
    pub(crate) fn new(pool: Pool) -> Self {
        Self {
            pool,
            warm: Arc::default(),
            waiters: Arc::default(),
        }
    }

    fn warm(&self) -> MutexGuard<'_, Vec<(Held, Instant)>> {
        let failed_at = *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner);
        let mut warm = self.warm.lock().unwrap_or_else(PoisonError::into_inner);
        warm.retain(|(_, since)| since.elapsed() < WARM_FOR && Some(*since) > failed_at);
        warm
    }

    /// For a caller who returns the connection to [`Self::keep`].
    pub(crate) async fn acquire_warm(&self) -> Result<Held, Error> {
        self.take(true).await
    }

    /// Takes a warm connection only if there is no other.
    pub(crate) async fn acquire(&self) -> Result<Held, Error> {
        self.take(false).await
    }

    async fn take(&self, prefers_warm: bool) -> Result<Held, Error> {
        let _waiter = Arc::clone(&*self.waiters);
        let warm = self.warm().pop_if(|_| prefers_warm || self.is_exhausted());
        match warm {
            Some((held, _)) => Ok(held),
            None => self.pool.acquire().await,
        }
    }

    /// Takes back a connection whose statements have all succeeded, outside of a transaction.
    pub(crate) fn keep(&self, held: Held) {
        let mut warm = self.warm();
        if !self.is_exhausted() {
            warm.push((held, Instant::now()));
        }
    }

    /// Returns whether a waiter gets no connection until one returns to `pool`.
    fn is_exhausted(&self) -> bool {
        let waiters = Arc::strong_count(&*self.waiters) - 1;
        self.taken() + waiters > self.pool.inner().options().get_max_connections() as usize
    }

    fn taken(&self) -> usize {
        let pool = self.pool.inner();
        (pool.size() as usize).saturating_sub(pool.num_idle())
    }

    /// The connections that are in use, or still returning to the pool.
    pub(crate) fn busy(&self) -> usize {
        self.taken().saturating_sub(self.warm().len())
    }
}
