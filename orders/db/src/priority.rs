//! Keeps the work after a sale out of the way of checkouts: it has its own connections to
//! PostgreSQL, and pauses while many shoppers buy.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use futures_util::{FutureExt, future::BoxFuture};
use storefront_service::jobs::Job;
use tokio::time::{Instant, sleep};

/// With this many checkouts at once, they wait for each other. At 20 ms each, that is 400 a second.
const RUSH_MIN_CHECKOUTS: usize = 8;

/// Longest pause. So the work continues slowly, however long a sale takes.
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Interval at which paused work looks at the checkouts.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

static CHECKOUTS: AtomicUsize = AtomicUsize::new(0);

/// Who runs work after a sale.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Caller {
    Request,
    Job,
}

tokio::task_local! {
    static AFTER_SALE: Caller;
}

/// Runs work for which no shopper waits.
pub fn after_sale<F: Future>(work: F) -> impl Future<Output = F::Output> {
    AFTER_SALE.scope(Caller::Request, work)
}

pub(crate) fn is_after_sale() -> bool {
    AFTER_SALE.try_with(|_| ()).is_ok()
}

pub(crate) fn is_job() -> bool {
    AFTER_SALE.try_with(|caller| *caller == Caller::Job) == Ok(true)
}

fn as_job<F: Future>(work: F) -> impl Future<Output = F::Output> {
    AFTER_SALE.scope(Caller::Job, work)
}

/// Counts a checkout until it is dropped.
pub struct RunningCheckout(());

impl RunningCheckout {
    pub fn begin() -> Self {
        CHECKOUTS.fetch_add(1, Ordering::Relaxed);
        Self(())
    }
}

impl Drop for RunningCheckout {
    fn drop(&mut self) {
        CHECKOUTS.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Pauses during a rush. Call this before a batch of work, and never in a transaction.
pub async fn give_way() {
    let until = Instant::now() + LONGEST_PAUSE;
    while CHECKOUTS.load(Ordering::Relaxed) >= RUSH_MIN_CHECKOUTS && Instant::now() < until {
        sleep(POLL_INTERVAL).await;
    }
}

/// Like [`after_sale`], for a job. Its calls also have a longer deadline.
pub fn low_priority<S, W>(work: impl Fn(S, Job) -> W) -> impl Fn(S, Job) -> BoxFuture<'static, ()>
where
    W: Future<Output = ()> + Send + 'static,
{
    move |state, job| as_job(work(state, job)).boxed()
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    /// Ten round trips between Asia and Europe.
    #[tokio::test]
    async fn a_job_far_from_postgresql_finishes_its_transaction() {
        let transaction = async {
            sleep(10 * Duration::from_millis(220)).await;
            Ok(())
        };
        let _alone = crate::tests::BREAKER_IN_USE.lock().await;
        as_job(crate::within(transaction)).await.unwrap();
    }

    #[tokio::test]
    async fn work_pauses_during_a_rush_but_not_for_ever() {
        let mut rush: Vec<_> = (0..RUSH_MIN_CHECKOUTS)
            .map(|_| RunningCheckout::begin())
            .collect();
        assert!(give_way().now_or_never().is_none());
        give_way().await;
        rush.pop();
        assert!(give_way().now_or_never().is_some());
    }
}
