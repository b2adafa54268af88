//! Checks the stop list and the daily limit of a message's recipient. Messages that ask at the same
//! time share one statement.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use storefront_service::database::Pool;
use tokio::{sync::oneshot, time::sleep};
use uuid::Uuid;

use crate::{recipient::Target, stop::Topic};

/// Limit of messages about orders and products to one address in 24 hours. Anyone can enter the
/// address of a stranger.
const MAX_DAILY: i64 = 10;

/// The messages of one claim are written within this time.
const BATCH_WINDOW: Duration = Duration::from_millis(2);

pub(crate) struct Applicant {
    pub(crate) message: Uuid,
    pub(crate) to: Target,
    /// Nobody can stop a message without a topic.
    pub(crate) topic: Option<Topic>,
    /// A person has just asked for it, so it is tried even if the address did not exist before.
    pub(crate) is_requested: bool,
    pub(crate) counts_towards_limit: bool,
}

/// The outcome of a message that must not be sent, or why PostgreSQL did not answer.
type Verdict = Result<Option<&'static str>, String>;

type Waiting = Vec<(Applicant, oneshot::Sender<Verdict>)>;

pub(crate) struct Admission {
    sql: Pool,
    /// The slots of the queue runner bound it.
    waiting: Mutex<Waiting>,
    turn: tokio::sync::Mutex<()>,
}

impl Admission {
    pub(crate) fn new(sql: Pool) -> Self {
        Self {
            sql,
            waiting: Mutex::default(),
            turn: tokio::sync::Mutex::default(),
        }
    }

    pub(crate) async fn refusal(&self, applicant: Applicant) -> Verdict {
        let (answer, mut answered) = oneshot::channel();
        self.waiting().push((applicant, answer));
        tokio::select! {
            biased;
            verdict = &mut answered => return verdict.map_err(|error| error.to_string())?,
            _turn = self.turn.lock() => self.decide_all().await,
        }
        answered.await.map_err(|error| error.to_string())?
    }

    async fn decide_all(&self) {
        sleep(BATCH_WINDOW).await;
        let waiting = std::mem::take(&mut *self.waiting());
        let (applicants, answers): (Vec<_>, Vec<_>) = waiting.into_iter().unzip();
        let verdicts = self.decide(&applicants).await;
        for (nth, answer) in answers.into_iter().enumerate() {
            let _ = answer.send(match verdicts.as_ref().map(|all| all.get(nth)) {
                Ok(Some(None)) => Ok(None),
                Ok(Some(Some(refusal))) if refusal == "blocked" => Ok(Some("blocked")),
                Ok(_) => Ok(Some("limited")),
                Err(error) => Err(format!("a query failed: {error}")),
            });
        }
    }

    async fn decide(&self, all: &[Applicant]) -> Result<Vec<Option<String>>, sqlx::Error> {
        fn column<'a, T>(all: &'a [Applicant], of: fn(&'a Applicant) -> T) -> Vec<T> {
            all.iter().map(of).collect()
        }
        sqlx::query_scalar("select admit_messages($1, $2, $3, $4, $5, $6)")
            .bind(column(all, |one| one.message))
            .bind(column(all, |one| one.to.as_str()))
            .bind(column(all, |one| one.topic.and_then(Topic::block)))
            .bind(column(all, |one| !one.is_requested))
            .bind(column(all, |one| one.counts_towards_limit))
            .bind(MAX_DAILY)
            .fetch_all(&self.sql)
            .await
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
