//! Access to PostgreSQL. Every call has a deadline, because checkouts must continue while the
//! database is down.

mod batcher;
mod circuit_breaker;
mod connections;
mod error;
pub mod fault;
mod format;
mod keys;
mod months;
mod priority;
mod timeouts;
mod upgrade;
mod wakeups;

use std::{
    future::Future,
    sync::{LazyLock, Mutex, PoisonError},
    time::{Duration, Instant},
};

use sqlx::{ConnectOptions, migrate::MigrateError, postgres::PgConnectOptions};
use storefront_service::{
    database::{CONNECT_LIMIT, Session, migrate_and_close, note_outage},
    in_database_span,
    jobs::Job,
};
use tokio::sync::Notify;

use circuit_breaker::{CircuitBreaker, PROBE_INTERVAL};

pub use batcher::{Batched, Batcher, Timing};
pub use connections::Connections;
pub use error::DatabaseError;
pub use format::{FORMAT, Switch};
pub use keys::{KEY_POLL_INTERVAL, Keys, NEW_KEY_DELAY};
pub use months::{keep_months_ahead, make_months};
pub use priority::{after_sale, low_priority};
pub use timeouts::scaled;
pub use wakeups::{Wakeup, wake_jobs};

/// Longest time for a call, including the wait for a connection.
const DEADLINE: Duration = Duration::from_millis(1_500);

/// The same for a job after the sale. Every region takes items from the same queues, and a
/// transaction needs up to twenty round trips.
const JOB_DEADLINE: Duration = Duration::from_secs(6);

/// Longest wait of a probe for its connection. From another continent, a new one and a commit together
/// take longer than [`DEADLINE`].
const PROBE_CONNECT: Duration = Duration::from_millis(2_500);

/// PostgreSQL cancels a statement before our deadline. Its error message proves that the server is
/// slow, and not down.
const STATEMENT_MS: &str = "1200";

/// Longest wait of a statement for a lock. Migrations must wait for locks and hold them for less
/// time than this.
const LOCK_MS: &str = "1000";

/// PostgreSQL ends a transaction that receives no statement for this time, which releases its
/// locks.
const IDLE_MS: &str = "5000";

/// PostgreSQL also closes a connection whose client acknowledges no result for 20 s, which releases
/// its locks. The probes of every [`Session`] only notice a client that vanished between statements.
const NOTICED_WHEN_GONE: [(&str, &str); 1] = [("tcp_user_timeout", "20000")];

/// All calls of this process share one circuit breaker.
static CIRCUIT_BREAKER: Mutex<CircuitBreaker> = Mutex::new(CircuitBreaker::new());

/// Notified when the circuit breaker opens.
static OUTAGE: Notify = Notify::const_new();

/// Notified when a call times out.
static TIMEOUT: Notify = Notify::const_new();

/// The circuit breaker measures time from here.
static PROCESS_START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Creates a pool that connects at its first use.
pub fn pool(url: &str) -> Result<Connections, sqlx::Error> {
    let bounds = [
        ("statement_timeout", STATEMENT_MS),
        ("lock_timeout", LOCK_MS),
        ("idle_in_transaction_session_timeout", IDLE_MS),
    ];
    // PostgreSQL plans to read a new table from its beginning to its end, and keeps the plan while
    // the table grows. Every statement has an index. A query that has to read a whole small table
    // then seems so expensive that PostgreSQL would compile it, which takes up to a second.
    // For several such tables, it would start two worker processes each time.
    let plans = ["enable_seqscan", "jit", "enable_parallel_append"].map(|name| (name, "off"));
    // The trigger `hold_after_rewind` reads it.
    let holds = [("storefront.holds_after_rewind", "yes")];
    let settings = bounds.into_iter().chain(plans).chain(holds);
    let session = Session::new(settings.chain(NOTICED_WHEN_GONE));
    let options = url.parse::<PgConnectOptions>()?;
    let options = options.application_name(&format::pool_name(FORMAT));
    Ok(Connections::new(options, session))
}

/// The session of a connection outside of the pool, which holds locks for a long time.
pub fn lasting_session() -> Session {
    Session::new(NOTICED_WHEN_GONE)
}

/// Applies the missing migrations, one instance at a time. It opens its own connection, because a
/// migration may exceed the pool's statement timeout.
pub async fn migrate(url: &str) -> Result<(), DatabaseError> {
    migrate_connecting_within(url, CONNECT_LIMIT).await
}

/// Like [`migrate`], but notices an outage as early as a request does.
pub async fn migrate_unless_slow(url: &str) -> Result<(), DatabaseError> {
    migrate_connecting_within(url, DEADLINE).await
}

async fn migrate_connecting_within(url: &str, limit: Duration) -> Result<(), DatabaseError> {
    let options = url
        .parse::<PgConnectOptions>()?
        .application_name(&format!("orders migration to format {FORMAT}"));
    let mut sql = tokio::time::timeout(limit, options.connect())
        .await
        .map_err(|_| DatabaseError::NoAnswer { after: limit })??;
    let checks = async {
        lasting_session().begin(&mut sql).await?;
        upgrade::refuse_outdated_instances(&mut sql).await?;
        format::refuse_later_format(&mut sql).await
    };
    tokio::time::timeout(limit * 2, checks)
        .await
        .map_err(|_| DatabaseError::NoAnswer { after: limit })??;
    migrate_and_close(sql, sqlx::migrate!("../migrations"))
        .await
        .map_err(|error| match error {
            MigrateError::Execute(error) => error.into(),
            error => sqlx::Error::from(error).into(),
        })
}

/// Probes PostgreSQL once a second while it is down, so that no request has to, and until
/// the current format is on. Never returns.
pub async fn watch(sql: Connections, job: Job) {
    circuit_breaker(CircuitBreaker::use_background_probe);
    let probe = || async {
        metrics::gauge!("orders_database_connections_busy").set(sql.busy() as f64);
        if is_unavailable() {
            end_outage(&sql).await?;
        }
        // The schema may not be migrated yet, and the next probe asks again.
        let _ = sql.read_format().await;
        anyhow::Ok(())
    };
    tokio::join!(job.every(PROBE_INTERVAL, probe), notice_stalls(&sql));
}

/// Closes the circuit breaker if PostgreSQL commits.
async fn end_outage(sql: &Connections) -> Result<(), DatabaseError> {
    let late = |after| move |_| DatabaseError::NoAnswer { after };
    let held = tokio::time::timeout(PROBE_CONNECT, sql.acquire()).await;
    let mut held = held.map_err(late(PROBE_CONNECT))??;
    let committed = tokio::time::timeout(DEADLINE, probe_commit(&mut held)).await;
    committed.map_err(late(DEADLINE))??;
    sql.keep_warm(held);
    // Until then, checkouts are quicker without PostgreSQL. A failure only makes the first ones slower.
    let _ = tokio::time::timeout(PROBE_CONNECT, sql.warmed_up()).await;
    let _ = tokio::time::timeout(PROBE_CONNECT, sql.rehearse_for_shoppers()).await;
    tracing::info!("PostgreSQL answers again");
    circuit_breaker(|breaker| breaker.committed(PROCESS_START.elapsed()));
    Ok(())
}

/// A primary that has lost its synchronous standby answers reads, but commits nothing until Patroni
/// drops the standby. Never returns.
async fn notice_stalls(sql: &Connections) {
    loop {
        TIMEOUT.notified().await;
        // The interval exceeds the statement timeout, so a slow statement does not count.
        let is_stalled = sqlx::query_scalar(
            "select exists (select from pg_stat_activity
                 where wait_event = 'SyncRep' and query_start < clock_timestamp() - interval '1400 milliseconds')",
        );
        if let Ok(true) = within(is_stalled.fetch_one(sql)).await {
            note_result(|breaker| breaker.stalled(PROCESS_START.elapsed()));
        }
    }
}

/// Commits a small transaction, as recording an order does. A server can accept connections while no
/// commit reaches its disk or its synchronous standby.
async fn probe_commit(sql: &mut sqlx::PgConnection) -> Result<(), sqlx::Error> {
    let message = sqlx::query_scalar!(
        r#"select pg_logical_emit_message(true, 'orders', 'is it there?')::text as "at!""#
    );
    message.fetch_one(sql).await.map(drop)
}

/// Runs database work under the deadline. While PostgreSQL is down, calls fail at once, so that a
/// checkout does not wait for each of its queries.
pub async fn within<T>(
    work: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<T, DatabaseError> {
    let began = PROCESS_START.elapsed();
    if !circuit_breaker(|breaker| breaker.allows_call(began)) {
        return Err(DatabaseError::Unavailable);
    }
    let deadline = scaled(match priority::is_job() {
        true => JOB_DEADLINE,
        false => DEADLINE,
    });
    let result = match tokio::time::timeout(deadline, in_database_span(work)).await {
        Ok(result) => result.map_err(DatabaseError::from),
        Err(_) => Err(DatabaseError::NoAnswer { after: deadline }),
    };
    let now = PROCESS_START.elapsed();
    note_result(|breaker| match &result {
        Err(error) if error.is_timeout() => {
            breaker.timed_out(began, now);
            TIMEOUT.notify_one();
        }
        Err(error) if error.is_disconnect() => breaker.open(now),
        _ => breaker.answered(now),
    });
    result
}

/// Tells the waiting calls if the result has opened the circuit breaker.
fn note_result(note: impl FnOnce(&mut CircuitBreaker)) {
    let has_opened = circuit_breaker(|breaker| {
        let was_open = breaker.is_open();
        note(breaker);
        breaker.is_open() && !was_open
    });
    if has_opened {
        tracing::warn!("PostgreSQL does not answer; checkouts continue without it");
        note_outage();
        OUTAGE.notify_waiters();
    }
}

/// Stops waiting for a call as soon as another one has found PostgreSQL down. For shoppers, who can
/// go on without it. As after a timeout, the call may still take effect.
pub async fn until_outage<T>(
    call: impl Future<Output = Result<T, DatabaseError>>,
) -> Result<T, DatabaseError> {
    let began = Instant::now();
    tokio::select! {
        biased;
        result = call => result,
        () = OUTAGE.notified() => Err(DatabaseError::NoAnswer { after: began.elapsed() }),
    }
}

/// Runs a statement for a batch, and returns a result for each item. If PostgreSQL refuses the batch,
/// its halves are tried alone, down to the items at fault. One of 256 costs 16 more statements.
pub async fn bisecting<'a, T, R, F>(batch: &'a [T], statement: impl Fn(&'a [T]) -> F) -> Batched<R>
where
    F: Future<Output = Result<Vec<R>, sqlx::Error>>,
{
    let mut results = Vec::with_capacity(batch.len());
    let mut chunks = vec![batch];
    while let Some(chunk) = chunks.pop().filter(|chunk| !chunk.is_empty()) {
        match within(statement(chunk)).await {
            Ok(done) => results.extend(done.into_iter().map(Ok)),
            Err(error) if error.is_temporary() => {
                // Only the first item learns the reason.
                results.push(Err(error));
                results.resize_with(batch.len(), || Err(DatabaseError::Unavailable));
                break;
            }
            Err(error) if chunk.len() == 1 => results.push(Err(error)),
            Err(_) => {
                let (left, right) = chunk.split_at(chunk.len() / 2);
                chunks.extend([right, left]);
            }
        }
    }
    results
}

/// Returns true from the first call that PostgreSQL did not answer until it answers again.
pub fn is_unavailable() -> bool {
    circuit_breaker(|breaker| breaker.is_open())
}

fn circuit_breaker<T>(call: impl FnOnce(&mut CircuitBreaker) -> T) -> T {
    call(
        &mut CIRCUIT_BREAKER
            .lock()
            .unwrap_or_else(PoisonError::into_inner),
    )
}

#[cfg(test)]
mod tests {
    use std::{future::pending, io::ErrorKind, pin::pin};

    use futures_util::FutureExt;

    use super::*;

    /// The tests of one process share the circuit breaker.
    pub(crate) static BREAKER_IN_USE: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

    #[tokio::test]
    async fn a_shopper_stops_waiting_when_another_call_finds_postgresql_down() {
        let _alone = BREAKER_IN_USE.lock().await;
        let mut waiting = pin!(until_outage::<()>(pending()));
        assert!(waiting.as_mut().now_or_never().is_none());
        let refused = within::<()>(async { Err(sqlx::Error::RowNotFound) });
        assert!(refused.await.is_err());
        assert!(waiting.as_mut().now_or_never().is_none());
        let broken = within::<()>(async { Err(sqlx::Error::Io(ErrorKind::BrokenPipe.into())) });
        assert!(broken.await.is_err());
        assert!(waiting.now_or_never().unwrap().unwrap_err().is_outage());
        circuit_breaker(|breaker| breaker.answered(PROCESS_START.elapsed()));
    }

    #[tokio::test]
    async fn an_outage_ends_with_the_statements_of_shoppers_prepared() {
        let _alone = BREAKER_IN_USE.lock().await;
        let sql = pool(&test_support::database("outage").await).unwrap();
        sql.rehearse_after_outage("cart", |sql| {
            assert!(is_unavailable());
            Box::pin(async { sqlx::query("select 'cart'").execute(sql).await.map(drop) })
        });
        circuit_breaker(|breaker| breaker.open(PROCESS_START.elapsed()));
        end_outage(&sql).await.unwrap();
        assert!(!is_unavailable());
        let prepared = sqlx::query("select from pg_prepared_statements where statement = $1");
        let prepared = prepared.bind("select 'cart'").fetch_all(&sql).await;
        assert_eq!(prepared.unwrap().len(), 1);
    }
}
