//! A pool that reuses the connection of the last successful statement first.
//!
//! sqlx uses its connections in turn, and checks each before and after its use. So a statement takes
//! up to five round trips, with its preparation. On a warm connection, it takes one.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use futures_util::future::BoxFuture;
use sqlx::Error;
use storefront_service::database::{Held, Pool};
use tokio::{sync::Notify, time::timeout};

/// After this time without a statement, a connection goes through the checks of the pool.
const WARM_FOR: Duration = Duration::from_secs(30);

/// sqlx does not signal that a connection has returned, so the first waiter polls.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// When the last outage began.
static FAILED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Sends all warm connections through the checks of the pool, because they may be broken too.
pub(crate) fn note_outage() {
    *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
}

/// Cheap to clone. Clones share the connections.
#[derive(Clone, Debug)]
pub(crate) struct WarmPool {
    pub(crate) pool: Pool,
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    /// Each with the end of its last statement, oldest first.
    warm: Mutex<Vec<(Held, Instant)>>,
    kept: Notify,
    /// Callers wait here in order. In the queue of sqlx, they would miss the warm connections.
    queue: tokio::sync::Mutex<()>,
    /// Each caller that is getting a connection from sqlx holds a clone.
    claims: Arc<()>,
}

impl WarmPool {
    pub(crate) fn new(pool: Pool) -> Self {
        let shared = Arc::default();
        Self { pool, shared }
    }

    fn warm(&self) -> MutexGuard<'_, Vec<(Held, Instant)>> {
        let failed_at = *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner);
        let mut warm = self
            .shared
            .warm
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        warm.retain(|(_, since)| since.elapsed() < WARM_FOR && Some(*since) > failed_at);
        warm
    }

    /// For a caller who returns the connection to [`Self::keep`].
    pub(crate) fn acquire_warm(&self) -> BoxFuture<'_, Result<Held, Error>> {
        Box::pin(self.take(true))
    }

    /// Takes a warm connection only if there is no other.
    pub(crate) fn acquire(&self) -> BoxFuture<'_, Result<Held, Error>> {
        Box::pin(self.take(false))
    }

    async fn take(&self, prefers_warm: bool) -> Result<Held, Error> {
        let taken = async {
            let turn = self.shared.queue.lock().await;
            let _claim = loop {
                let has_room = self.has_room();
                if let Some((held, _)) = self.warm().pop_if(|_| prefers_warm || !has_room) {
                    return Ok(held);
                }
                if has_room {
                    break self.shared.claims.clone();
                }
                let _ = timeout(POLL_INTERVAL, self.shared.kept.notified()).await;
            };
            drop(turn);
            // From another continent, a new connection takes seven round trips, and a busy one is
            // free after one. The new one then goes to the pool.
            tokio::select! {
                biased;
                held = self.pool.acquire() => held,
                held = self.next_warm(), if prefers_warm => Ok(held),
            }
        };
        let limit = self.pool.inner().options().get_acquire_timeout();
        timeout(limit, taken)
            .await
            .unwrap_or(Err(Error::PoolTimedOut))
    }

    async fn next_warm(&self) -> Held {
        loop {
            self.shared.kept.notified().await;
            if let Some((held, _)) = self.warm().pop() {
                return held;
            }
        }
    }

    /// Takes back a connection whose statements have all succeeded, outside of a transaction.
    pub(crate) fn keep(&self, held: Held) {
        self.warm().push((held, Instant::now()));
        self.shared.kept.notify_one();
    }

    /// Returns whether sqlx certainly has a connection, or may open one.
    fn has_room(&self) -> bool {
        let claims = Arc::strong_count(&self.shared.claims) - 1;
        self.taken() + claims < self.pool.inner().options().get_max_connections() as usize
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
