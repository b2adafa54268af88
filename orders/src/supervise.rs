//! Supervises background tasks. It restarts a task that panics or returns, with growing pauses.
//!
//! The log, a metric and `/readyz` show each restart. The process stays ready, because shoppers can
//! buy while a background task is down.

use std::time::Duration;

use futures_util::{FutureExt, future::BoxFuture};
use storefront_service::Readiness;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use crate::database::after_sale;

/// Pause before a restart. It doubles with each restart, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// After a task has run for this long, the next pause is short again.
const STABLE_AFTER: Duration = Duration::from_secs(60);

/// The background tasks of this process. Dropping this value aborts them.
pub(crate) struct Background {
    readiness: Readiness,
    tasks: Vec<AbortOnDropHandle<()>>,
}

impl Background {
    pub(crate) fn new(readiness: Readiness) -> Self {
        Self {
            readiness,
            tasks: Vec::new(),
        }
    }

    /// Starts a task that should never return. Each restart gets a clone of `state`. The name
    /// labels a metric, so use only a few different names.
    pub(crate) fn start<S, W>(
        &mut self,
        name: impl Into<String>,
        state: S,
        work: impl Fn(S) -> W + Send + 'static,
    ) where
        S: Clone + Send + 'static,
        W: Future<Output = ()> + Send + 'static,
    {
        // With one type for all tasks, their supervision is compiled once.
        let run: Box<dyn FnMut() -> BoxFuture<'static, ()> + Send> =
            Box::new(move || work(state.clone()).boxed());
        let supervised = supervise(
            name.into(),
            self.readiness.clone(),
            [FIRST_PAUSE, LONGEST_PAUSE],
            run,
        );
        self.tasks
            .push(AbortOnDropHandle::new(tokio::spawn(supervised)));
    }

    /// Starts a task for which no checkout waits. It uses other connections than they do.
    pub(crate) fn start_after_sale<S, W>(
        &mut self,
        name: &str,
        state: S,
        work: impl Fn(S) -> W + Send + 'static,
    ) where
        S: Clone + Send + 'static,
        W: Future<Output = ()> + Send + 'static,
    {
        self.start(name, state, move |state| after_sale(work(state)));
    }
}

async fn supervise<W>(
    name: String,
    readiness: Readiness,
    [first, longest]: [Duration; 2],
    mut run: impl FnMut() -> W,
) where
    W: Future<Output = ()> + Send + 'static,
{
    let mut pause = first;
    loop {
        let began = Instant::now();
        let why = match AbortOnDropHandle::new(tokio::spawn(run())).await {
            Ok(()) => "the task returned".to_owned(),
            // The panic hook has already printed the details to standard error.
            Err(error) => error.to_string(),
        };
        pause = if began.elapsed() > STABLE_AFTER {
            first
        } else {
            pause
        };
        tracing::error!(
            work = name,
            why,
            pause_ms = pause.as_millis(),
            "a background task ended; restarting it after a pause"
        );
        metrics::counter!("orders_background_restarts_total", "work" => name.clone()).increment(1);
        readiness.report_problem(&name, Some(format!("{why}; restarting it in {pause:?}")));
        sleep(pause).await;
        pause = (pause * 2).min(longest);
        readiness.report_problem(&name, None);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    };

    use tokio::sync::Notify;

    use super::*;

    #[tokio::test]
    async fn a_task_that_panics_or_returns_is_reported_and_restarted() {
        let metrics = storefront_service::install_metrics().unwrap();
        let readiness = Readiness::new(&[]);
        let well = Arc::new(Notify::new());
        let begun = Arc::new(AtomicU32::new(0));
        let reached = well.clone();
        let seen = readiness.clone();
        let run = move || {
            let nth = begun.fetch_add(1, Ordering::SeqCst);
            let reached = reached.clone();
            let seen = seen.clone();
            async move {
                match nth {
                    0 => panic!("the first run fails"),
                    1 => {}
                    _ => {
                        assert_eq!(seen.problems(), []);
                        reached.notify_one();
                        std::future::pending().await
                    }
                }
            }
        };
        let pauses = [Duration::from_millis(50); 2];
        let work = AbortOnDropHandle::new(tokio::spawn(supervise(
            "reconcile".to_owned(),
            readiness.clone(),
            pauses,
            run,
        )));
        while readiness.problems().is_empty() {
            tokio::task::yield_now().await;
        }
        assert!(
            readiness.problems()[0].1.contains("panicked"),
            "{:?}",
            readiness.problems()
        );
        well.notified().await;
        assert!(
            metrics
                .render()
                .contains("orders_background_restarts_total{work=\"reconcile\"} 2")
        );
        drop(work);
    }
}
