//! Joins concurrent calls into batches: calls that arrive while a batch runs go into the next one.

use std::{
    future::Future,
    panic::AssertUnwindSafe,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::FutureExt;
use storefront_service::in_database_span;
use tokio::{
    sync::{Mutex, mpsc, oneshot},
    time::{Instant, sleep_until},
};

use crate::DatabaseError;

/// Maximum number of waiting calls, which is two seconds of work at 2,000 calls per second. Further
/// calls fail at once.
const QUEUE: usize = 4_096;

/// Longest wait of a call. It covers the running batch and the call's own batch.
const CALL_TIMEOUT: Duration = Duration::from_millis(2_500);

/// Longest wait of an optional call after a batch has timed out.
const STALLED_CALL_TIMEOUT: Duration = Duration::from_millis(300);

/// What each call of a batch adds to the distance to the next one. So batches grow until they reach
/// [`Timing::spacing`] if more than 500 calls a second arrive, and shrink otherwise.
const SPACING_PER_CALL: Duration = Duration::from_millis(2);

/// A call and the channel for its result.
type Waiting<Q, A> = (Q, oneshot::Sender<Result<A, DatabaseError>>);

/// The results of a batch, in the order of its calls.
pub type Batched<A> = Vec<Result<A, DatabaseError>>;

/// When the next batch begins. By default, at once.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timing {
    /// It waits until the last batch has ended, or has run for this time. So batches are large, and
    /// one that hangs holds up nobody else.
    pub overlap_after: Duration,
    /// After a batch of several calls, it begins up to this much later. Otherwise, a fast server
    /// gets many small batches, whose commits take its processors. Calls that come one after the
    /// other never wait.
    pub spacing: Duration,
}

/// The calls without a batch. The lane that holds this begins the next one.
struct Turn<Q, A> {
    waiting: mpsc::Receiver<Waiting<Q, A>>,
    not_before: Option<Instant>,
}

impl<Q, A> Turn<Q, A> {
    /// Returns no calls after the end of the batcher.
    async fn next_batch(&mut self, max: usize, spacing: Duration) -> Vec<Waiting<Q, A>> {
        let is_early = |at: &Instant| *at > Instant::now() && self.waiting.len() < max;
        if let Some(at) = self.not_before.filter(is_early) {
            sleep_until(at).await;
        }
        let mut batch = Vec::new();
        self.waiting.recv_many(&mut batch, max).await;
        let calls = u32::try_from(batch.len()).unwrap_or(u32::MAX);
        let distance = SPACING_PER_CALL.saturating_mul(calls).min(spacing);
        self.not_before = (calls > 1).then(|| Instant::now() + distance);
        batch
    }
}

/// Cheap to clone. The tasks that run batches end after the last clone is dropped.
pub struct Batcher<Q, A> {
    queue: mpsc::Sender<Waiting<Q, A>>,
    /// The last batch has timed out.
    is_stalled: Arc<AtomicBool>,
}

impl<Q, A> Clone for Batcher<Q, A> {
    fn clone(&self) -> Self {
        Self {
            queue: self.queue.clone(),
            is_stalled: self.is_stalled.clone(),
        }
    }
}

impl<Q: Send + Sync + 'static, A: Send + 'static> Batcher<Q, A> {
    /// `run` gets at most `max` calls at a time. `lanes` batches run at once.
    pub fn start<F, W>(name: &'static str, max: usize, lanes: usize, run: F) -> Self
    where
        F: Fn(Arc<Vec<Q>>) -> W + Clone + Send + 'static,
        W: Future<Output = Batched<A>> + Send + 'static,
    {
        Self::timed(name, max, lanes, Timing::default(), run)
    }

    /// Like [`Self::start`], but a batch gathers its calls for some time.
    pub fn timed<F, W>(name: &'static str, max: usize, lanes: usize, timing: Timing, run: F) -> Self
    where
        F: Fn(Arc<Vec<Q>>) -> W + Clone + Send + 'static,
        W: Future<Output = Batched<A>> + Send + 'static,
    {
        let (queue, waiting) = mpsc::channel(QUEUE);
        let turn = Arc::new(Mutex::new(Turn {
            waiting,
            not_before: None,
        }));
        let is_stalled = Arc::<AtomicBool>::default();
        for _ in 0..lanes {
            tokio::spawn(lane(
                name,
                max,
                timing,
                turn.clone(),
                is_stalled.clone(),
                run.clone(),
            ));
        }
        Self { queue, is_stalled }
    }

    pub async fn load(&self, call: Q) -> Result<A, DatabaseError> {
        in_database_span(self.load_within(call, CALL_TIMEOUT)).await
    }

    /// For a caller who can go on without the result, and so hardly waits while batches time out. The
    /// circuit breaker misses that case: a primary that has lost its synchronous standby still reads.
    pub async fn load_optional(&self, call: Q) -> Result<A, DatabaseError> {
        let patience = match self.is_stalled.load(Ordering::Relaxed) {
            true => STALLED_CALL_TIMEOUT,
            false => CALL_TIMEOUT,
        };
        in_database_span(self.load_within(call, patience)).await
    }

    pub async fn load_within(&self, call: Q, patience: Duration) -> Result<A, DatabaseError> {
        let (answer, answered) = oneshot::channel();
        self.queue
            .try_send((call, answer))
            .map_err(|_| DatabaseError::Full)?;
        match tokio::time::timeout(patience, answered).await {
            Ok(Ok(answer)) => answer,
            // The process is shutting down.
            Ok(Err(_)) => Err(DatabaseError::Unavailable),
            Err(_) => Err(DatabaseError::NoAnswer { after: patience }),
        }
    }
}

async fn lane<Q, A, F, W>(
    name: &'static str,
    max: usize,
    timing: Timing,
    turn: Arc<Mutex<Turn<Q, A>>>,
    is_stalled: Arc<AtomicBool>,
    run: F,
) where
    Q: Send + Sync + 'static,
    F: Fn(Arc<Vec<Q>>) -> W,
    W: Future<Output = Batched<A>>,
{
    loop {
        let mut turn = turn.lock().await;
        let batch = turn.next_batch(max, timing.spacing).await;
        if batch.is_empty() {
            return;
        }
        metrics::histogram!("orders_batched_calls", "call" => name).record(batch.len() as f64);
        let (calls, answers): (Vec<Q>, Vec<_>) = batch.into_iter().unzip();
        let count = calls.len();
        // After a panic, the next batches still run. The box keeps idle lanes small.
        let mut running = Box::pin(AssertUnwindSafe(run(Arc::new(calls))).catch_unwind());
        let early = tokio::time::timeout(timing.overlap_after, &mut running).await;
        drop(turn);
        let ended = match early {
            Ok(ended) => ended,
            Err(_) => running.await,
        };
        let results = ended.unwrap_or_else(|_| {
            metrics::counter!("orders_batch_panics_total", "call" => name).increment(1);
            (0..count)
                .map(|_| Err(DatabaseError::Unavailable))
                .collect()
        });
        let has_timed_out = matches!(results.first(), Some(Err(DatabaseError::NoAnswer { .. })));
        is_stalled.store(has_timed_out, Ordering::Relaxed);
        for (answer, result) in answers.into_iter().zip(results) {
            // Some callers may have given up.
            let _ = answer.send(result);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use futures_util::future::join_all;
    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn after_a_timeout_optional_calls_hardly_wait_until_a_batch_works() {
        let after = Duration::from_secs(1);
        let run = move |works: Arc<Vec<bool>>| async move {
            tokio::time::sleep(after).await;
            vec![
                works[0]
                    .then_some(())
                    .ok_or(DatabaseError::NoAnswer { after }),
            ]
        };
        let batcher = Batcher::start("stalling", 1, 1, run);
        assert!(batcher.load_optional(false).await.is_err());
        let began = Instant::now();
        assert!(batcher.load_optional(true).await.is_err());
        assert_eq!(began.elapsed(), STALLED_CALL_TIMEOUT);
        tokio::time::sleep(after).await;
        assert!(batcher.load_optional(true).await.is_ok());
    }

    #[tokio::test]
    async fn calls_that_arrive_during_a_batch_form_the_next_one() {
        let sizes = Arc::new(Mutex::new(Vec::new()));
        let gate = Arc::new(Semaphore::new(0));
        let seen = sizes.clone();
        let open = gate.clone();
        let double = move |numbers: Arc<Vec<u32>>| {
            let seen = seen.clone();
            let open = open.clone();
            async move {
                seen.lock().unwrap().push(numbers.len());
                open.acquire().await.unwrap().forget();
                numbers.iter().map(|number| Ok(number * 2)).collect()
            }
        };
        let batcher = Batcher::start("double", 3, 1, double);
        let first = tokio::spawn({
            let batcher = batcher.clone();
            async move { batcher.load(1).await }
        });
        while sizes.lock().unwrap().is_empty() {
            tokio::task::yield_now().await;
        }
        let others: Vec<_> = (2..6)
            .map(|n| {
                tokio::spawn({
                    let batcher = batcher.clone();
                    async move { batcher.load(n).await }
                })
            })
            .collect();
        while batcher.queue.capacity() > QUEUE - 4 {
            tokio::task::yield_now().await;
        }
        gate.add_permits(3);
        assert_eq!(first.await.unwrap().unwrap(), 2);
        for (n, other) in (2..6).zip(others) {
            assert_eq!(other.await.unwrap().unwrap(), n * 2);
        }
        assert_eq!(
            *sizes.lock().unwrap(),
            [1, 3, 1],
            "no batch exceeds the maximum"
        );
    }

    #[tokio::test]
    async fn a_batch_that_hangs_holds_up_no_other() {
        let hangs_at_13 = |numbers: Arc<Vec<u32>>| async move {
            if numbers.contains(&13) {
                std::future::pending::<()>().await;
            }
            numbers.iter().map(|number| Ok(*number)).collect()
        };
        let moment = Duration::from_millis(10);
        let timing = Timing {
            overlap_after: moment,
            ..Timing::default()
        };
        let batcher = Batcher::timed("hanging", 1, 2, timing, hangs_at_13);
        assert!(batcher.load_within(13, moment).await.is_err());
        assert_eq!(batcher.load(14).await.unwrap(), 14);
    }

    #[tokio::test(start_paused = true)]
    async fn batches_keep_their_distance_only_while_calls_come_together() {
        let spacing = Duration::from_millis(10);
        let timing = Timing {
            spacing,
            ..Timing::default()
        };
        let sizes =
            |calls: Arc<Vec<()>>| async move { calls.iter().map(|()| Ok(calls.len())).collect() };
        let batcher = Batcher::timed("sizes", 100, 1, timing, sizes);
        let after = async |ms| {
            tokio::time::sleep(Duration::from_millis(ms)).await;
            batcher.load(()).await.unwrap()
        };
        let began = Instant::now();
        for _ in 0..3 {
            assert_eq!(batcher.load(()).await.unwrap(), 1);
        }
        assert_eq!(began.elapsed(), Duration::ZERO);
        let sizes = join_all([1, 1, 1, 1, 3, 5, 8].map(after)).await;
        assert_eq!(sizes, [4, 4, 4, 4, 3, 3, 3]);
        join_all([100; 50].map(after)).await;
        let began = Instant::now();
        batcher.load(()).await.unwrap();
        assert_eq!(began.elapsed(), spacing);
    }

    #[tokio::test]
    async fn a_panic_fails_its_batch_and_no_other() {
        let picky = |numbers: Arc<Vec<u32>>| async move {
            assert!(!numbers.contains(&13), "a defect");
            numbers.iter().map(|number| Ok(*number)).collect()
        };
        let batcher = Batcher::start("picky", 1, 1, picky);
        assert!(matches!(
            batcher.load(13).await,
            Err(DatabaseError::Unavailable)
        ));
        assert_eq!(batcher.load(14).await.unwrap(), 14);
    }

    #[tokio::test]
    async fn waiting_calls_are_limited_in_time_and_number() {
        let stuck = |_: Arc<Vec<u32>>| std::future::pending::<Batched<u32>>();
        let batcher = Batcher::start("stuck", 1, 1, stuck);
        assert!(matches!(
            batcher.load_within(1, Duration::from_millis(20)).await,
            Err(DatabaseError::NoAnswer { .. })
        ));
        while batcher.queue.try_send((0, oneshot::channel().0)).is_ok() {}
        assert!(matches!(batcher.load(2).await, Err(DatabaseError::Full)));
    }
}
