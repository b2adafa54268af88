//! Keeps the connections whose last statement or commit has succeeded, and reuses the latest first.
//!
//! sqlx uses its connections in turn, and checks each before and after its use. So a statement takes
//! up to five round trips, with its preparation. On a warm connection, it takes one.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use futures_util::future::BoxFuture;
use sqlx::{Error, PgPool};
use tokio::{sync::Notify, time::timeout};

/// sqlx does not signal that a connection has returned, so the first waiter polls.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// When the last outage began.
static FAILED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Sends the warm connections of this process through the checks of their pools, because they may be
/// broken too.
pub fn note_outage() {
    *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
}

/// A connection of type `C` goes through the checks of its pool when it is dropped.
#[derive(Debug)]
pub(super) struct Warm<C> {
    pool: PgPool,
    warm_for: Duration,
    /// Each with the end of its last statement, oldest first.
    connections: Mutex<Vec<(C, Instant)>>,
    kept: Notify,
    /// Callers wait here in order. In the queue of sqlx, they would miss the warm connections.
    queue: tokio::sync::Mutex<()>,
    /// Each caller that is getting a connection from sqlx holds a clone.
    claims: Arc<()>,
}

impl<C> Warm<C> {
    pub(super) fn new(pool: PgPool, warm_for: Duration) -> Self {
        Self {
            pool,
            warm_for,
            connections: Mutex::default(),
            kept: Notify::new(),
            queue: tokio::sync::Mutex::default(),
            claims: Arc::default(),
        }
    }

    fn connections(&self) -> MutexGuard<'_, Vec<(C, Instant)>> {
        let failed_at = *FAILED_AT.lock().unwrap_or_else(PoisonError::into_inner);
        let connections = self.connections.lock();
        let mut warm = connections.unwrap_or_else(PoisonError::into_inner);
        warm.retain(|(_, since)| since.elapsed() < self.warm_for && Some(*since) > failed_at);
        warm
    }

    /// Without `prefers_warm`, takes a warm connection only if `checked` has none. The caller sets the
    /// timeout.
    pub(super) async fn take(
        &self,
        prefers_warm: bool,
        checked: BoxFuture<'_, Result<C, Error>>,
    ) -> Result<C, Error> {
        let turn = self.queue.lock().await;
        let _claim = loop {
            let has_room = self.has_room();
            if let Some((held, _)) = self.connections().pop_if(|_| prefers_warm || !has_room) {
                return Ok(held);
            }
            if has_room {
                break self.claims.clone();
            }
            let _ = timeout(POLL_INTERVAL, self.kept.notified()).await;
        };
        drop(turn);
        // From another continent, a new connection takes seven round trips, and a busy one is
        // free after one. The new one then goes to the pool.
        tokio::select! {
            biased;
            held = checked => held,
            held = self.next(), if prefers_warm => Ok(held),
        }
    }

    async fn next(&self) -> C {
        loop {
            self.kept.notified().await;
            if let Some((held, _)) = self.connections().pop() {
                return held;
            }
        }
    }

    pub(super) fn keep(&self, connection: C) {
        self.connections().push((connection, Instant::now()));
        self.kept.notify_one();
    }

    /// Returns whether sqlx certainly has a connection, or may open one.
    fn has_room(&self) -> bool {
        let claims = Arc::strong_count(&self.claims) - 1;
        taken(&self.pool) + claims < self.pool.options().get_max_connections() as usize
    }

    pub(super) fn count(&self) -> usize {
        self.connections().len()
    }
}

/// The connections that sqlx has handed out, with the warm ones.
pub(super) fn taken(pool: &PgPool) -> usize {
    (pool.size() as usize).saturating_sub(pool.num_idle())
}
