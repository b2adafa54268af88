//! One job: the results of its passes, and the pauses between them.

use std::{
    fmt::Display,
    future::pending,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use outage::Outage;
use serde::{Deserialize, Serialize};
use storefront_failover::ShopProblem;
use time::OffsetDateTime;
use tokio::sync::{Notify, oneshot, watch};

/// A job far from PostgreSQL's primary still runs a pass after this time, because the nearer instance
/// may be unable to, for example without the payment provider. Such a pass holds locks for seconds, and
/// often fails.
const LONGEST_YIELD: Duration = Duration::from_secs(10 * 60);

/// A pass that takes longer hangs. The longest one, an import of a million products, takes minutes.
const STALLED_AFTER: Duration = Duration::from_secs(30 * 60);

/// Longest pause after a failed pass, so that an hourly job does not stay failing for an hour.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// A job that fails for this long is a problem of the shop. A failover is over sooner.
const PROBLEM_AFTER: Duration = Duration::from_secs(30);

/// An error can quote what a user wrote, so a status keeps only its beginning.
const MAX_ERROR_CHARS: usize = 500;

tokio::task_local! {
    static CURRENT: Job;
}

/// Ordered from good to bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobState {
    Running,
    /// The last pass failed, or one of its items.
    Failing,
    /// The current pass does not end.
    Stalled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobStatus {
    pub name: String,
    pub state: JobState,
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_success: Option<OffsetDateTime>,
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_failure: Option<OffsetDateTime>,
    /// The reason of the last failure.
    pub error: Option<String>,
}

/// What a pass has left to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Done,
    /// The next pass begins without a pause.
    More,
}

impl Progress {
    pub fn more_if(has_more: bool) -> Self {
        if has_more { Self::More } else { Self::Done }
    }
}

impl From<()> for Progress {
    fn from((): ()) -> Self {
        Self::Done
    }
}

struct State {
    status: JobStatus,
    outage: Outage,
    consequence: &'static str,
    failing_since: Option<OffsetDateTime>,
    /// When the job counts as stalled. `None` for work without passes.
    deadline: Option<OffsetDateTime>,
    /// The error of the first item that the current pass has skipped.
    skipped: Option<String>,
    /// See [`note_work`].
    work_done: u64,
    /// Callers of [`Job::run_now`] who wait for the next pass, and for the current one.
    next_pass: Vec<oneshot::Sender<()>>,
    this_pass: Vec<oneshot::Sender<()>>,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Job {
    name: &'static str,
    state: Arc<Mutex<State>>,
    wake: Arc<Notify>,
    /// Each receiver is a guard of [`Job::busy`].
    busy: watch::Sender<()>,
    /// While this is true, each pause takes [`LONGEST_YIELD`] longer.
    is_paused: Option<watch::Receiver<bool>>,
}

/// Returns the result of one item of a pass. After an error, the caller goes on with the next item,
/// and the pass counts as failed. Outside of a job, the error is a warning.
pub fn skip_failed<T>(item: impl Display, result: Result<T, impl Display>) -> Option<T> {
    result
        .map_err(|error| note_skipped(format!("{item}: {error:#}")))
        .ok()
}

/// Like [`skip_failed`], for an item that the job has taken off its queue. It counts as work.
pub fn finish_item<T>(item: impl Display, result: Result<T, impl Display>) -> Option<T> {
    note_work();
    skip_failed(item, result)
}

/// Notes that the current job has found work, which can make more work due for any job. A shop has
/// settled when all jobs have run a pass without any.
pub fn note_work() {
    let _ = CURRENT.try_with(|job| job.state().work_done += 1);
}

fn note_skipped(error: String) {
    match CURRENT.try_with(Job::clone) {
        Ok(job) => {
            job.state().skipped.get_or_insert(error);
        }
        Err(_) => tracing::warn!(error, "an item is tried again later"),
    }
}

impl Job {
    pub(super) fn new(name: &'static str, consequence: &'static str) -> Self {
        let state = State {
            status: JobStatus {
                name: name.to_owned(),
                state: JobState::Running,
                last_success: None,
                last_failure: None,
                error: None,
            },
            outage: Outage::of(name, consequence),
            consequence,
            failing_since: None,
            deadline: None,
            skipped: None,
            work_done: 0,
            next_pass: Vec::new(),
            this_pass: Vec::new(),
        };
        Self {
            name,
            state: Arc::new(Mutex::new(state)),
            wake: Arc::default(),
            busy: watch::Sender::default(),
            is_paused: None,
        }
    }

    pub(super) fn paused_while(self, is_paused: watch::Receiver<bool>) -> Self {
        Self {
            is_paused: Some(is_paused),
            ..self
        }
    }

    /// Another instance does the work meanwhile.
    async fn until_resumed(&self) {
        let is_paused = self.is_paused.clone();
        let Some(mut is_paused) = is_paused.filter(|is_paused| *is_paused.borrow()) else {
            return;
        };
        self.expect_pass_in(LONGEST_YIELD);
        // A pass that failed in the failover would stay a problem of the shop until the next one.
        self.state().stop_failing();
        let resumed = is_paused.wait_for(|is_paused| !is_paused);
        let _ = tokio::time::timeout(LONGEST_YIELD, resumed).await;
    }

    /// Runs `pass` now, and again after each pause. Never returns.
    pub async fn every<F, P, E>(&self, pause: Duration, mut pass: impl FnMut() -> F)
    where
        F: Future<Output = Result<P, E>>,
        P: Into<Progress>,
        E: Display,
    {
        self.expect_pass_in(Duration::ZERO);
        loop {
            let progress = pass().await.map(Into::into);
            if matches!(progress, Ok(Progress::More)) {
                note_work();
            }
            let progress = self.note(progress);
            // A pass that skipped a failed item has failed too.
            let is_failing = self.state().failing_since.is_some();
            let pause = if is_failing {
                pause.min(RETRY_AFTER)
            } else {
                pause
            };
            match progress {
                Some(Progress::More) if self.is_paused.as_ref().is_some_and(|is| *is.borrow()) => {
                    self.pause(pause).await
                }
                Some(Progress::More) => {}
                Some(Progress::Done) | None => self.pause(pause).await,
            }
        }
    }

    /// Ends a pass, and returns its value. For jobs with a loop of their own.
    pub fn note<T>(&self, result: Result<T, impl Display>) -> Option<T> {
        self.end_pass(result.as_ref().err().map(|error| format!("{error:#}")));
        result.ok()
    }

    /// A job that follows a stream calls this for each heartbeat.
    pub fn succeeded(&self) {
        self.end_pass(None);
    }

    pub fn failed(&self, error: impl Display) {
        self.end_pass(Some(format!("{error:#}")));
    }

    /// Waits between two passes. "Run now" ends the wait.
    pub async fn pause(&self, pause: Duration) {
        self.pause_until(pause, pending()).await;
    }

    /// Like [`Self::pause`], but `woken` ends the wait too.
    pub async fn pause_until(&self, pause: Duration, woken: impl Future<Output = ()>) {
        self.expect_pass_in(pause);
        let asked = self.wake.notified();
        if !self.state().begin_pass() {
            let due = async {
                let _ = tokio::time::timeout(pause, woken).await;
                self.until_resumed().await;
            };
            tokio::select! {
                () = due => {}
                () = asked => {}
            }
            self.state().begin_pass();
        }
    }

    /// Returns whether a caller of [`Self::run_now`] waits for the current pass.
    pub(super) fn is_awaited(&self) -> bool {
        let state = self.state();
        state.this_pass.iter().any(|caller| !caller.is_closed())
    }

    /// Returns after a whole pass that began after this call.
    pub(super) async fn run_now(&self) {
        let (caller, ended) = oneshot::channel();
        {
            let mut state = self.state();
            state.next_pass.retain(|caller| !caller.is_closed());
            state.next_pass.push(caller);
        }
        self.wake.notify_waiters();
        // The end of the pass drops the sender.
        let _ = ended.await;
    }

    /// Hold the result during work that outlasts a pass, such as that of a worker.
    pub fn busy(&self) -> impl Send + Sync + use<> {
        self.busy.subscribe()
    }

    /// Runs a pass if the job has passes, and waits for its workers. Returns its count of
    /// [`note_work`].
    pub(super) async fn run_to_end(&self) -> u64 {
        if self.state().deadline.is_some() {
            self.run_now().await;
            self.busy.closed().await;
        }
        self.state().work_done
    }

    pub(super) fn name(&self) -> &'static str {
        self.name
    }

    pub(super) fn status(&self, now: OffsetDateTime) -> JobStatus {
        let state = self.state();
        let mut status = state.status.clone();
        if state.deadline.is_some_and(|deadline| deadline < now) {
            status.state = JobState::Stalled;
        }
        status
    }

    pub(super) fn problem(&self, now: OffsetDateTime) -> Option<ShopProblem> {
        let state = self.state();
        let error = match state.failing_since {
            _ if state.deadline.is_some_and(|deadline| deadline < now) => "its pass does not end",
            Some(since) if now - since >= PROBLEM_AFTER => state.status.error.as_deref()?,
            _ => return None,
        };
        let problem = ShopProblem::failing_job(self.name, state.consequence, error, "job-failing");
        Some(problem)
    }

    pub(super) fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), work)
    }

    /// Work without passes reports no success, so it would count as failing for ever.
    pub(super) fn restarted(&self) {
        let mut state = self.state();
        state.stop_failing();
        state.deadline = None;
        self.deadline_gauge().set(f64::INFINITY);
    }

    fn end_pass(&self, error: Option<String>) {
        self.expect_pass_in(Duration::ZERO);
        let now = OffsetDateTime::now_utc();
        let mut state = self.state();
        let error = error.or(state.skipped.take());
        state.outage.note(error.as_ref().map_or(Ok(()), Err));
        state.failing_since = error.as_ref().map(|_| state.failing_since.unwrap_or(now));
        let status = &mut state.status;
        if let Some(error) = error {
            status.state = JobState::Failing;
            status.last_failure = Some(now);
            status.error = Some(error.chars().take(MAX_ERROR_CHARS).collect());
        } else {
            status.state = JobState::Running;
            // Failures before the first success belong to the start of the shop.
            if status.last_success.replace(now).is_none() {
                status.last_failure = None;
                status.error = None;
            }
            metrics::gauge!("background_last_success_timestamp_seconds", "work" => self.name)
                .set(now.unix_timestamp() as f64);
        }
        state.this_pass.clear();
        state.begin_pass();
    }

    fn expect_pass_in(&self, pause: Duration) {
        let deadline = OffsetDateTime::now_utc() + pause + STALLED_AFTER;
        self.state().deadline = Some(deadline);
        self.deadline_gauge().set(deadline.unix_timestamp() as f64);
    }

    fn deadline_gauge(&self) -> metrics::Gauge {
        metrics::gauge!("background_deadline_timestamp_seconds", "work" => self.name)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn stop_failing(&mut self) {
        self.status.state = JobState::Running;
        self.failing_since = None;
    }

    /// Returns whether somebody waits for the pass.
    fn begin_pass(&mut self) -> bool {
        self.this_pass.append(&mut self.next_pass);
        self.this_pass.retain(|caller| !caller.is_closed());
        !self.this_pass.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_job_that_leaves_its_work_to_another_instance_is_no_problem() {
        let later = OffsetDateTime::now_utc() + 2 * PROBLEM_AFTER;
        let (_is_far, is_paused) = watch::channel(true);
        let job = Job::new("captures", "late").paused_while(is_paused);
        job.failed("PostgreSQL does not answer");
        assert!(job.problem(later).is_some());
        let _ = tokio::time::timeout(PROBLEM_AFTER, job.pause(Duration::ZERO)).await;
        assert!(job.problem(later).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pass_that_skipped_a_failure_is_repeated_soon() {
        let job = Job::new("hourly", "late");
        let mut passes = 0;
        let pass = || {
            passes += 1;
            let item = if passes == 1 { Err("no") } else { Ok(()) };
            async move {
                skip_failed("a row", item);
                Ok::<_, String>(())
            }
        };
        let hourly = job.scope(job.every(Duration::from_secs(3600), pass));
        let _ = tokio::time::timeout(4 * RETRY_AFTER, hourly).await;
        assert_eq!(passes, 2);
        let status = job.status(OffsetDateTime::now_utc());
        assert_eq!(status.state, JobState::Running);
    }

    #[tokio::test]
    async fn a_pass_that_hangs_is_stalled_and_a_long_pause_is_not() {
        let later = OffsetDateTime::now_utc() + 2 * STALLED_AFTER;
        let job = Job::new("hourly", "late");
        job.pause(2 * STALLED_AFTER).now_or_never();
        assert_eq!(job.status(later).state, JobState::Running);
        job.every(Duration::ZERO, pending::<Result<(), String>>)
            .now_or_never();
        assert_eq!(job.status(later).state, JobState::Stalled);
    }
}
