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
const WARM_FOR: Duration = Duration::from_secs(2);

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
        self.warm.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) async fn acquire(&self) -> Result<Held, Error> {
        let _waiter = {
            let mut warm = self.warm();
            warm.retain(|(_, since)| since.elapsed() < WARM_FOR);
            if let Some((held, _)) = warm.pop() {
                return Ok(held);
            }
            Arc::clone(&*self.waiters)
        };
        self.pool.acquire().await
    }

    /// Takes back a connection whose statements have all succeeded, outside of a transaction.
    pub(crate) fn keep(&self, held: Held) {
        let mut warm = self.warm();
        let waiters = Arc::strong_count(&*self.waiters) - 1;
        let most = self.pool.inner().options().get_max_connections() as usize;
        // Waiters see only the connections that return to the pool.
        if self.taken() + waiters <= most {
            warm.push((held, Instant::now()));
        }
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
