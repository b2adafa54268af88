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

/// A caller that has waited longer lets later ones pass. In strict order, an overloaded pool would hand
/// each connection to a caller whose deadline is about to end. A cancelled statement keeps its connection
/// for several round trips, so the pool would stay overloaded after the load has fallen.
const OVERDUE_AFTER: Duration = Duration::from_millis(500);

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
    /// Overdue callers wait here. One at a time joins `queue` again.
    overdue: tokio::sync::Mutex<()>,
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
            overdue: tokio::sync::Mutex::default(),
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
        let turn = match timeout(OVERDUE_AFTER, self.queue.lock()).await {
            Ok(turn) => turn,
            Err(_) => {
                let _first = self.overdue.lock().await;
                self.queue.lock().await
            }
        };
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

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures_util::{FutureExt, future::join_all};
    use sqlx::postgres::{PgConnectOptions, PgPoolOptions};
    use tokio::time::{Instant, sleep, timeout_at};

    use super::*;

    /// Between Asia and Europe.
    const ROUND_TRIP: Duration = Duration::from_millis(220);
    const DEADLINE: Duration = Duration::from_millis(1_500);

    /// Runs a statement for each arrival on 16 connections, which manage 72 a second. Returns which succeeded.
    async fn serve(arrivals_ms: impl Iterator<Item = u64>) -> Vec<bool> {
        let pool = PgPoolOptions::new().max_connections(1);
        let warm = Warm::new(
            pool.connect_lazy_with(PgConnectOptions::new()),
            Duration::MAX,
        );
        let _pool_is_full = warm.claims.clone();
        (0..16).for_each(|_| warm.keep(()));
        let call = async |arrival| {
            sleep(Duration::from_millis(arrival)).await;
            let deadline = Instant::now() + DEADLINE;
            let taken = timeout_at(deadline, warm.take(true, pending().boxed()));
            if taken.await.is_err() {
                return false;
            }
            sleep(ROUND_TRIP).await;
            let is_in_time = Instant::now() <= deadline;
            if !is_in_time {
                // The two checks of a returning connection.
                sleep(2 * ROUND_TRIP).await;
            }
            warm.keep(());
            is_in_time
        };
        join_all(arrivals_ms.map(call)).await
    }

    #[tokio::test(start_paused = true)]
    async fn an_overload_ends_with_its_burst() {
        let steady = (0..20_000).step_by(20);
        let served = serve([0; 200].into_iter().chain(steady)).await;
        let failed_after_five_seconds = served[450..].iter().filter(|served| !**served);
        assert_eq!(failed_after_five_seconds.count(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn an_overloaded_pool_keeps_most_of_its_throughput() {
        let served = serve((0..20_000).step_by(5)).await;
        let served = served.iter().filter(|served| **served).count();
        assert!(served > 60 * 20, "{served}");
    }

    #[tokio::test(start_paused = true)]
    async fn overdue_callers_are_served_while_there_is_time() {
        assert_eq!(serve([0; 96].into_iter()).await, [true; 96]);
    }
}
