//! Sends events to one sink, at least once each. The events of one order arrive in order.
//!
//! One instance at a time serves a sink. It holds a PostgreSQL session lock, and moves the sink's
//! cursor on the same connection. After a crash between sending and moving the cursor, the next
//! instance sends those events again.
//!
//! If the sink will never accept an event, the relay parks it together with the later events of the
//! same order, until an operator replays or drops it. Other orders are not affected.

use std::{collections::HashSet, time::Duration};

use orders_db::{Wakeup, lasting_session};
use sqlx::{Connection, PgConnection, postgres::PgConnectOptions};
use storefront_service::{
    events::Place,
    jobs::{Job, note_work},
};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    capacity, delivered,
    envelope::{Message, PendingEvent, message},
    oldest_transaction::{OpenTransaction, oldest_transaction},
    rows,
    sink::{Published, Refusal, Sink},
};

/// Rows of one batch. An event has about 1 KiB.
const BATCH_SIZE: i64 = 200;

/// Pause after a batch that was not full. Each batch costs a commit here and in every consumer, so
/// small ones would take the processors from a sale. `notify` would be faster, but PostgreSQL
/// serialises the commits of all transactions that use it.
const IDLE: Duration = Duration::from_millis(200);

/// Pause before the relay tries a sink, a lock or PostgreSQL again.
const RETRY: Duration = Duration::from_millis(500);

/// Attempts to send a message that the sink refuses for good. An operator may change the sink's
/// configuration between them.
const ATTEMPTS: u32 = 3;

/// Maximum number of parked rows of a sink. If the sink refuses more, it is probably broken itself,
/// and the relay waits.
const MAX_PARKED: i64 = 100_000;

/// Interval between two clean-ups of the outbox.
const CLEAN_UP_INTERVAL: Duration = Duration::from_secs(2);

/// The relay logs a writing transaction that is open for more seconds than this. Transactions of
/// this service take milliseconds.
const LONG_TRANSACTION_S: f64 = 5.0;

/// Longest wait for PostgreSQL. After that, the relay closes the connection, which releases the
/// lock.
const SQL_TIMEOUT: Duration = Duration::from_secs(10);

/// Longest wait for the change of all events after a restore. A full outbox has five million.
const ADOPTION_TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Debug, thiserror::Error)]
enum RelayError {
    #[error("PostgreSQL: {0}")]
    Sql(#[from] sqlx::Error),
    #[error("PostgreSQL did not answer in time")]
    NoAnswer,
    #[error("the sink refused events: {0}")]
    Sink(String),
    #[error(
        "the sink has {MAX_PARKED} parked events, which is the limit: replay or drop them with `orders outbox`"
    )]
    TooManyParked,
}

async fn bounded<T>(work: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, RelayError> {
    Ok(timeout(SQL_TIMEOUT, work)
        .await
        .map_err(|_| RelayError::NoAnswer)??)
}

pub struct Relay {
    name: String,
    /// Maximum number of rows in the outbox.
    max_rows: i64,
    /// Process id of the last transaction that the relay logged because it delays events.
    delayed_by: Option<i32>,
    /// Names of all sinks of this process.
    all_names: Vec<String>,
    url: String,
    sink: Sink,
    /// The last row that the sink refused, and the number of refusals.
    refused: (i64, u32),
    /// Only the relay with the lock parks events, so it knows when there is nothing to replay.
    has_parked: bool,
}

impl Relay {
    /// `name` identifies the sink in the database. Only one relay for each name runs at a time, in
    /// all instances.
    pub fn new(name: String, names: &[String], (url, max_rows): (&str, i64), sink: Sink) -> Self {
        Self {
            name,
            max_rows,
            delayed_by: None,
            all_names: names.to_owned(),
            url: url.to_owned(),
            sink,
            refused: (0, 0),
            has_parked: false,
        }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Never returns.
    pub async fn run(&mut self, job: Job) {
        loop {
            let Err(error) = self.session(&job).await;
            job.failed(error);
            job.pause(RETRY).await;
        }
    }

    /// Sends events over one PostgreSQL connection, until an error ends it.
    async fn session(&mut self, job: &Job) -> Result<std::convert::Infallible, RelayError> {
        let options: PgConnectOptions = self.url.parse()?;
        let options = options.application_name(&format!("orders relay {}", self.name));
        let mut sql = bounded(PgConnection::connect_with(&options)).await?;
        bounded(lasting_session().begin(&mut sql)).await?;
        while !bounded(rows::lock(&mut sql, &self.name)).await? {
            // The instance with the lock reports the current numbers. Old ones from here would keep
            // an alert active.
            self.report(0.0, 0, 0);
            job.succeeded();
            job.pause(RETRY).await;
        }
        let adopted = timeout(ADOPTION_TIMEOUT, rows::adopt_new_server(&mut sql)).await;
        if adopted.map_err(|_| RelayError::NoAnswer)?? {
            tracing::warn!(
                "the database moved to a new server; all sinks receive the latest events again"
            );
        }
        let mut cursor = bounded(rows::cursor(&mut sql, &self.name, &self.all_names)).await?;
        bounded(rows::replay_known_types(&mut sql, &self.name)).await?;
        let mut wakeup = Wakeup::on_row(rows::HAS_WORK, IDLE);
        let mut clean_up_at = Instant::now();
        loop {
            // Clean up first, because sending fails while the sink is down, and the outbox must not
            // grow without limit.
            if clean_up_at <= Instant::now() {
                clean_up_at = Instant::now() + CLEAN_UP_INTERVAL;
                self.clean_up(&mut sql, cursor).await?;
            }
            let replayed = self.has_parked && self.replay(&mut sql).await?;
            let waiting = bounded(rows::waiting(&mut sql, cursor, BATCH_SIZE)).await?;
            self.send(&mut sql, &waiting, &mut cursor).await?;
            if replayed || !waiting.is_empty() {
                note_work();
            }
            job.succeeded();
            let is_full = i64::try_from(waiting.len()) == Ok(BATCH_SIZE);
            if !is_full && !replayed {
                let pause = clean_up_at.saturating_duration_since(Instant::now());
                job.pause_until(pause, wakeup.next()).await;
            }
        }
    }

    /// Sends rows and moves the cursor, until the sink fails.
    async fn send(
        &mut self,
        sql: &mut PgConnection,
        rows: &[PendingEvent],
        cursor: &mut Place,
    ) -> Result<(), RelayError> {
        if rows.is_empty() {
            return Ok(());
        }
        let keys: Vec<String> = rows.iter().map(|row| row.key.clone()).collect();
        let parked = bounded(rows::parked_of(sql, &self.name, &keys)).await?;
        let mut parked: HashSet<String> = parked.into_iter().collect();
        let mut at = 0;
        while at < rows.len() {
            let row = &rows[at];
            if parked.contains(&row.key) {
                self.park(sql, row, rows::BEHIND).await?;
                (*cursor, at) = (row.place(), at + 1);
                continue;
            }
            let (messages, invalid) = sendable(&rows[at..], &parked);
            let (taken, refusal) = match messages.is_empty() {
                true => (0, invalid),
                false => {
                    let mut places = vec![*cursor];
                    places.extend(rows[at..].iter().map(PendingEvent::place));
                    let Published { taken, refusal } = self.sink.publish(&messages, &places).await;
                    orders_db::fault::after("publish");
                    (taken, refusal.map(|refusal| (refusal, &rows[at + taken])))
                }
            };
            if taken > 0 {
                *cursor = rows[at + taken - 1].place();
                bounded(rows::advance(sql, &self.name, *cursor)).await?;
                metrics::counter!("orders_events_published_total", "sink" => self.name.clone())
                    .increment(taken as u64);
                at += taken;
            }
            match refusal {
                None => {}
                Some((Refusal::Later(reason), _)) => return Err(RelayError::Sink(reason)),
                Some((Refusal::Message(reason), row)) if self.is_last_attempt(row) => {
                    self.park(sql, row, &reason).await?;
                    parked.insert(row.key.clone());
                    (*cursor, at) = (row.place(), at + 1);
                }
                Some((Refusal::Message(_), _)) => sleep(RETRY).await,
            }
        }
        Ok(())
    }

    fn is_last_attempt(&mut self, row: &PendingEvent) -> bool {
        let before = if self.refused.0 == row.row_id {
            self.refused.1
        } else {
            0
        };
        self.refused = (row.row_id, before + 1);
        before + 1 >= ATTEMPTS
    }

    async fn park(
        &mut self,
        sql: &mut PgConnection,
        row: &PendingEvent,
        reason: &str,
    ) -> Result<(), RelayError> {
        if bounded(rows::parked_count(sql, &self.name)).await? >= MAX_PARKED {
            return Err(RelayError::TooManyParked);
        }
        tracing::error!(
            sink = self.name,
            order = row.key,
            row = row.row_id,
            reason,
            "parked an event; see `orders outbox list` to replay or drop it"
        );
        self.has_parked = true;
        bounded(rows::park(sql, &self.name, row, reason)).await
    }

    /// Sends parked events that an operator wants to replay. Returns whether there were any.
    async fn replay(&mut self, sql: &mut PgConnection) -> Result<bool, RelayError> {
        let rows = bounded(rows::replayed(sql, &self.name, BATCH_SIZE)).await?;
        let (messages, invalid) = sendable(&rows, &HashSet::new());
        let (taken, refusal) = match messages.is_empty() {
            true => (0, invalid),
            false => {
                let Published { taken, refusal } = self.sink.publish(&messages, &[]).await;
                (taken, refusal.map(|refusal| (refusal, &rows[taken])))
            }
        };
        let sent: Vec<i64> = rows[..taken].iter().map(|row| row.row_id).collect();
        if !sent.is_empty() {
            bounded(rows::unpark(sql, &self.name, &sent)).await?;
        }
        match refusal {
            None => {}
            Some((Refusal::Later(reason), _)) => return Err(RelayError::Sink(reason)),
            Some((Refusal::Message(reason), row)) => {
                bounded(rows::refused_again(sql, &self.name, row, &reason)).await?
            }
        }
        Ok(!rows.is_empty())
    }

    /// Puts aside events that all sinks have received, drops the oldest ones if the outbox is full,
    /// and updates the metrics.
    async fn clean_up(&mut self, sql: &mut PgConnection, cursor: Place) -> Result<(), RelayError> {
        let mut levels = bounded(capacity::levels(sql, &self.name)).await?;
        let mut oldest = None;
        let mut lag_s = 0.0;
        if levels.rows > 0 {
            bounded(delivered::keep(sql)).await?;
            self.drop_excess(sql).await?;
            levels = bounded(capacity::levels(sql, &self.name)).await?;
            oldest = bounded(oldest_transaction(sql)).await?;
            lag_s = bounded(rows::lag_s(sql, cursor)).await?;
        }
        bounded(delivered::forget(sql, self.max_rows)).await?;
        self.has_parked = levels.parked > 0;
        metrics::gauge!("orders_outbox_rows").set(levels.rows as f64);
        metrics::gauge!("orders_outbox_rows_max").set(self.max_rows as f64);
        self.report_delay(oldest);
        self.report(lag_s, levels.parked, levels.missed);
        Ok(())
    }

    async fn drop_excess(&self, sql: &mut PgConnection) -> Result<(), RelayError> {
        let dropped = bounded(capacity::drop_excess(sql, self.max_rows)).await?;
        if dropped > 0 {
            tracing::error!(
                dropped,
                max_rows = self.max_rows,
                "the outbox is full, so it dropped its oldest events; `orders outbox list` shows which sinks missed them"
            );
            metrics::counter!("orders_events_dropped_total").increment(dropped);
        }
        Ok(())
    }

    fn report(&self, lag_s: f64, parked: i64, missed: i64) {
        metrics::gauge!("orders_events_lag_seconds", "sink" => self.name.clone()).set(lag_s);
        metrics::gauge!("orders_events_parked", "sink" => self.name.clone()).set(parked as f64);
        metrics::gauge!("orders_events_missed", "sink" => self.name.clone()).set(missed as f64);
    }

    /// Reports the transaction that delays events. It logs each long transaction once.
    fn report_delay(&mut self, oldest: Option<OpenTransaction>) {
        let age_s = oldest.as_ref().map_or(0.0, |open| open.age_s);
        metrics::gauge!("orders_events_held_back_seconds").set(age_s);
        let long = oldest.filter(|open| open.age_s > LONG_TRANSACTION_S);
        let delayed_by = long.as_ref().map(|open| open.pid);
        if let Some(OpenTransaction {
            pid,
            application,
            user,
            database,
            state,
            age_s,
        }) = long
            && self.delayed_by != delayed_by
        {
            tracing::warn!(
                pid,
                application,
                user,
                database,
                state,
                age_s,
                "a transaction holds events back until it ends"
            );
        }
        self.delayed_by = delayed_by;
    }
}

/// Encodes the rows up to the first one that must be parked. If that is the very first row, this
/// also returns the reason.
fn sendable<'a>(
    rows: &'a [PendingEvent],
    parked: &HashSet<String>,
) -> (Vec<Message>, Option<(Refusal, &'a PendingEvent)>) {
    let mut messages = Vec::with_capacity(rows.len());
    for row in rows {
        if parked.contains(&row.key) {
            break;
        }
        match message(row) {
            Ok(ready) => messages.push(ready),
            Err(reason) => {
                let invalid = messages
                    .is_empty()
                    .then_some((Refusal::Message(reason), row));
                return (messages, invalid);
            }
        }
    }
    (messages, None)
}
