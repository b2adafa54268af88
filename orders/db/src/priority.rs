//! Keeps the work after a sale out of the way of checkouts: it has its own connections to
//! PostgreSQL.

use futures_util::{FutureExt, future::BoxFuture};
use storefront_service::jobs::Job;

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

/// Like [`after_sale`], for a job. Its calls also have a longer deadline.
pub fn low_priority<S, W>(work: impl Fn(S, Job) -> W) -> impl Fn(S, Job) -> BoxFuture<'static, ()>
where
    W: Future<Output = ()> + Send + 'static,
{
    move |state, job| as_job(work(state, job)).boxed()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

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
}
