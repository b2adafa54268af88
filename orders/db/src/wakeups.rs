//! Lets idle jobs sleep. One statement asks for all of them whether they have work, so it also finds
//! the work of other instances. While it has no answer, each job polls by itself.

use std::{
    collections::BTreeMap,
    fmt::Display,
    sync::LazyLock,
    time::{Duration, Instant},
};

use sqlx::AssertSqlSafe;
use storefront_service::jobs::{Job, Progress, note_work};
use tokio::{sync::watch, time::sleep};

use crate::{Connections, DatabaseError, within};

/// From the start of one statement to that of the next. No job has a shorter interval.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The queries of jobs with at least this interval run only this often, because some read all settings.
const SLOW_INTERVAL: Duration = Duration::from_secs(1);

/// Even a job without work runs a pass after this time.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// The last answer to the query of each job of this process.
static ANSWERS: LazyLock<watch::Sender<Answers>> = LazyLock::new(watch::Sender::default);

type Answers = BTreeMap<Query, Answer>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Query {
    sql: String,
    is_slow: bool,
}

#[derive(Clone, PartialEq, Eq)]
enum Answer {
    Unknown,
    NoRow,
    Row(String),
}

enum Trigger {
    Row,
    /// With the answer that woke the job last.
    Change(Answer),
}

impl Trigger {
    fn fires(&self, answer: &Answer) -> bool {
        match self {
            Self::Row => *answer != Answer::NoRow,
            Self::Change(seen) => *answer == Answer::Unknown || answer != seen,
        }
    }
}

/// Wakes one job, at most once in its interval. Its query becomes a part of a statement, so it must
/// come from the program. It has no parameters, and returns at most one row with one column.
pub struct Wakeup {
    query: Query,
    interval: Duration,
    trigger: Trigger,
}

impl Wakeup {
    /// For a queue: the job has work while `sql` returns a row.
    pub fn on_row(sql: impl Into<String>, interval: Duration) -> Self {
        Self::new(sql.into(), interval, Trigger::Row)
    }

    /// For a copy in memory: the job has work when `sql` returns another value.
    pub fn on_change(sql: impl Into<String>, interval: Duration) -> Self {
        Self::new(sql.into(), interval, Trigger::Change(Answer::Unknown))
    }

    fn new(sql: String, interval: Duration, trigger: Trigger) -> Self {
        let is_slow = interval >= SLOW_INTERVAL;
        let query = Query { sql, is_slow };
        ANSWERS.send_modify(|answers| drop(answers.insert(query.clone(), Answer::Unknown)));
        Self {
            query,
            interval,
            trigger,
        }
    }

    /// Like [`Job::every`], but skips the passes that would find nothing. Never returns.
    pub async fn run<F, P, E>(mut self, job: &Job, mut pass: impl FnMut() -> F)
    where
        F: Future<Output = Result<P, E>>,
        P: Into<Progress>,
        E: Display,
    {
        // From its first pause on, a job can be stalled, and "run now" waits for it.
        job.pause(Duration::ZERO).await;
        loop {
            let progress = pass().await.map(Into::into);
            if matches!(progress, Ok(Progress::More)) {
                note_work();
            }
            match job.note(progress) {
                // A job far from the primary yields here.
                Some(Progress::More) => job.pause(Duration::ZERO).await,
                Some(Progress::Done) => self.pause(job).await,
                None => job.pause(self.interval).await,
            }
        }
    }

    /// Pauses until the job has work.
    pub async fn pause(&mut self, job: &Job) {
        self.pause_with(job, || async {}).await;
    }

    /// Like [`Self::pause`]. `idle` runs in place of each pass that is skipped.
    pub async fn pause_with<F: Future<Output = ()>>(&mut self, job: &Job, idle: impl Fn() -> F) {
        let woken = async {
            sleep(self.interval).await;
            while !self.take_work() {
                idle().await;
                // Otherwise, an item that has failed and is postponed would keep its job failing.
                job.succeeded();
                let _ = tokio::time::timeout(self.interval, self.until_work()).await;
            }
        };
        job.pause_until(LONGEST_PAUSE, woken).await;
    }

    /// Waits for the interval, and then for work.
    pub async fn next(&mut self) {
        sleep(self.interval).await;
        while !self.take_work() {
            self.until_work().await;
        }
    }

    async fn until_work(&self) {
        let has_work = |answers: &Answers| self.trigger.fires(&answers[&self.query]);
        let _ = ANSWERS.subscribe().wait_for(has_work).await;
    }

    fn take_work(&mut self) -> bool {
        let answer = ANSWERS.borrow()[&self.query].clone();
        let has_work = self.trigger.fires(&answer);
        if let Trigger::Change(seen) = &mut self.trigger {
            *seen = answer;
        }
        has_work
    }
}

/// Runs the queries of all [`Wakeup`]s. Never returns.
pub async fn wake_jobs(sql: Connections, job: Job) {
    let mut slow_due = Instant::now();
    loop {
        let began = Instant::now();
        let with_slow = began >= slow_due;
        if with_slow {
            slow_due = began + SLOW_INTERVAL - POLL_INTERVAL / 2;
        }
        let asked = ask(&sql, with_slow).await;
        if asked.is_err() {
            ANSWERS.send_modify(|all| all.values_mut().for_each(|one| *one = Answer::Unknown));
            // Only the whole statement shows that the fault is over.
            slow_due = began;
        }
        job.note(asked);
        job.pause(POLL_INTERVAL.saturating_sub(began.elapsed()))
            .await;
    }
}

async fn ask(sql: &Connections, with_slow: bool) -> Result<(), DatabaseError> {
    let mut queries: Vec<Query> = ANSWERS.borrow().keys().cloned().collect();
    queries.retain(|query| with_slow || !query.is_slow);
    let columns = queries.iter().map(|query| format!("({})::text", query.sql));
    let statement = format!(
        "select array[{}]::text[]",
        Vec::from_iter(columns).join(", ")
    );
    // Dynamic SQL: each feature has the queries of its jobs. `settle` fails if one of them does.
    let statement = sqlx::query_scalar(AssertSqlSafe(statement));
    let values: Vec<Option<String>> = within(statement.fetch_one(sql)).await?;
    ANSWERS.send_if_modified(|answers| {
        let mut has_changed = false;
        for (query, value) in queries.into_iter().zip(values) {
            let answer = value.map_or(Answer::NoRow, Answer::Row);
            has_changed |= answers.insert(query, answer.clone()) != Some(answer);
        }
        has_changed
    });
    Ok(())
}
