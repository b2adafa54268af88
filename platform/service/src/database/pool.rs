//! The connection pool of every service. After a successful statement or commit, it reuses the
//! connection without a check. After an error, a cancellation or a long pause, it asks the server.
//!
//! sqlx pings each returning connection, because a cancelled statement may still be running. This
//! ping has no timeout and follows every hook of the pool. If the network drops all packets at that
//! moment, the dead connection would keep its slot, so this pool limits the time for a return.

use std::{
    ops::{Deref, DerefMut},
    pin::pin,
    sync::Arc,
    time::Duration,
};

use futures_util::{FutureExt, TryFutureExt, TryStreamExt, future::BoxFuture, stream::BoxStream};
use sqlx::{
    Describe, Either, Error, Execute, Executor, PgConnection, PgPool, Postgres, SqlStr,
    pool::PoolConnection,
    postgres::{PgQueryResult, PgRow, PgStatement, PgTransactionManager, PgTypeInfo},
};
use sqlx_core::{transaction::TransactionManager, try_stream};
use tokio::{
    runtime::Handle,
    sync::{Semaphore, oneshot},
    time::timeout,
};

use super::{
    attempt::Attempt,
    statement::Statement,
    warm::{self, Warm, note_outage},
};

/// Longer than the pauses of an idle service's jobs. So these notice a restart of PostgreSQL, and
/// not a request.
const WARM_FOR: Duration = Duration::from_millis(2_500);

/// Longest wait for a connection that returns to the pool. A service cancels its statements earlier.
pub(super) const RETURN_TIMEOUT: Duration = Duration::from_secs(5);

/// What happens to a connection that does not answer when it returns.
#[derive(Clone, Copy, Debug)]
pub struct ReturnLimit {
    /// The pool closes the connection after this time.
    pub timeout: Duration,
    /// The name of a counter of such connections.
    pub metric: Option<&'static str>,
}

/// Cheap to clone. Clones share the connections.
#[derive(Clone, Debug)]
pub struct Pool {
    inner: PgPool,
    limit: ReturnLimit,
    warm: Option<Arc<Warm<Held>>>,
    acquire_timeout: Duration,
    /// A permit for each handshake that may outlast the acquire timeout. They are a quarter of the
    /// slots, because a network that drops packets keeps such a slot even after it has healed.
    late_handshakes: Arc<Semaphore>,
}

/// A connection that returns to the pool when this value is dropped.
#[derive(Debug)]
pub struct Held {
    connection: PoolConnection<Postgres>,
    limit: ReturnLimit,
}

/// Rolls back when it is dropped without a commit.
#[derive(Debug)]
pub struct Transaction {
    /// `None` only while a method ends the transaction.
    held: Option<Held>,
    pool: Pool,
}

impl From<PgPool> for Pool {
    fn from(inner: PgPool) -> Self {
        let limit = ReturnLimit {
            timeout: RETURN_TIMEOUT,
            metric: None,
        };
        Self::new(inner, limit).warm_for(WARM_FOR)
    }
}

impl Pool {
    /// Checks each connection after each use, unless [`Self::warm_for`] follows.
    pub fn new(inner: PgPool, limit: ReturnLimit) -> Self {
        let options = inner.options();
        let late_handshakes = options.get_max_connections() as usize / 4;
        Self {
            acquire_timeout: options.get_acquire_timeout(),
            late_handshakes: Arc::new(Semaphore::new(late_handshakes)),
            warm: None,
            inner,
            limit,
        }
    }

    /// Lets callers wait only this long. A few handshakes continue until the timeout of the inner pool.
    /// Otherwise, clients would abandon and repeat each handshake with a starved server, and keep it down.
    pub fn acquire_timeout(self, acquire_timeout: Duration) -> Self {
        Self {
            acquire_timeout,
            ..self
        }
    }

    /// Reuses a connection unchecked for this long after a successful statement or commit.
    pub fn warm_for(self, pause: Duration) -> Self {
        let warm = Some(Arc::new(Warm::new(self.inner.clone(), pause)));
        Self { warm, ..self }
    }

    /// For figures, migrations and listeners. Its connections return without a timeout.
    pub fn inner(&self) -> &PgPool {
        &self.inner
    }

    /// Takes a connection for several statements. Its return costs a check.
    pub async fn acquire(&self) -> Result<Held, Error> {
        self.take(false).await
    }

    /// Takes the connection that was used last. Return it with [`Self::keep_warm`].
    pub async fn acquire_warm(&self) -> Result<Held, Error> {
        self.take(true).await
    }

    /// Returns a connection without the checks that follow its drop. All of its statements must have
    /// succeeded, and none may have left a transaction open.
    pub fn keep_warm(&self, held: Held) {
        if let Some(warm) = &self.warm {
            warm.keep(held);
        }
    }

    /// The connections that are in use, or still returning.
    pub fn busy(&self) -> usize {
        let warm = self.warm.as_ref().map_or(0, |warm| warm.count());
        warm::taken(&self.inner).saturating_sub(warm)
    }

    fn take(&self, prefers_warm: bool) -> BoxFuture<'_, Result<Held, Error>> {
        let checked = self.acquire_checked().boxed();
        match &self.warm {
            Some(warm) => timeout(self.acquire_timeout, warm.take(prefers_warm, checked))
                .map(|taken| taken.unwrap_or(Err(Error::PoolTimedOut)))
                .boxed(),
            None => checked,
        }
    }

    /// Takes no warm connection, and opens a new one if there is room.
    ///
    /// A new connection is completed even if the caller gives up. Otherwise, a busy service could
    /// never fill its pool again after an outage.
    pub async fn acquire_checked(&self) -> Result<Held, Error> {
        let limit = self.limit;
        let acquire_timeout = self.acquire_timeout;
        let late_handshakes = self.late_handshakes.clone();
        let connection = self.inner.acquire();
        let (caller, held) = oneshot::channel();
        tokio::spawn(async move {
            let mut opening = pin!(connection.map_ok(|connection| Held { connection, limit }));
            match timeout(acquire_timeout, &mut opening).await {
                Ok(held) => drop(caller.send(held)),
                Err(_) => {
                    drop(caller);
                    if let Ok(_permit) = late_handshakes.try_acquire() {
                        drop(opening.await);
                    }
                }
            }
        });
        held.await.unwrap_or(Err(Error::PoolTimedOut))
    }

    pub async fn begin(&self) -> Result<Transaction, Error> {
        let mut transaction = Transaction {
            held: Some(self.acquire_warm().await?),
            pool: self.clone(),
        };
        let begun = PgTransactionManager::begin(&mut transaction, None).await;
        begun.inspect_err(suspect_the_others)?;
        Ok(transaction)
    }
}

/// What has ended one session has probably ended all of them.
fn suspect_the_others(error: &Error) {
    let has_ended = match error {
        Error::Io(_) | Error::Tls(_) | Error::Protocol(_) => true,
        Error::Database(error) => error.code().is_some_and(|code| code.starts_with("57P")),
        _ => false,
    };
    if has_ended {
        note_outage();
    }
}

impl Transaction {
    pub async fn commit(mut self) -> Result<(), Error> {
        if let Some(attempt) = Attempt::current() {
            attempt.note_commit(&mut self).boxed().await?;
        }
        let depth = PgTransactionManager::get_transaction_depth(&self);
        PgTransactionManager::commit(&mut self).await?;
        self.end(depth);
        Ok(())
    }

    pub async fn rollback(mut self) -> Result<(), Error> {
        let depth = PgTransactionManager::get_transaction_depth(&self);
        PgTransactionManager::rollback(&mut self).await?;
        self.end(depth);
        Ok(())
    }

    /// The driver's count can be wrong, but at a depth of one it has sent `COMMIT` or `ROLLBACK`.
    fn end(&mut self, depth: usize) {
        if let Some(held) = self.held.take().filter(|_| depth == 1) {
            self.pool.keep_warm(held);
        }
    }
}

impl Drop for Transaction {
    fn drop(&mut self) {
        if let Some(held) = &mut self.held {
            PgTransactionManager::start_rollback(held);
        }
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        let back = self.connection.return_to_pool();
        let limit = self.limit;
        // Without a runtime, nothing can ping the connection. Dropping `back` closes it and frees
        // its slot.
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        runtime.spawn(async move {
            if timeout(limit.timeout, back).await.is_err() {
                if let Some(metric) = limit.metric {
                    metrics::counter!(metric).increment(1);
                }
                tracing::info!("closing a connection to PostgreSQL that does not answer");
            }
        });
    }
}

impl Deref for Held {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        &self.connection
    }
}

impl DerefMut for Held {
    fn deref_mut(&mut self) -> &mut PgConnection {
        &mut self.connection
    }
}

impl Deref for Transaction {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.held.as_ref().expect("the transaction is open")
    }
}

impl DerefMut for Transaction {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.held.as_mut().expect("the transaction is open")
    }
}

/// Runs each statement on its own connection.
impl<'p> Executor<'p> for &'_ Pool {
    type Database = Postgres;

    fn fetch_many<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxStream<'e, Result<Either<PgQueryResult, PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        let pool = self.clone();
        Box::pin(try_stream! {
            let statement = Statement::of(query)?;
            let is_reusable = statement.begins_no_transaction();
            let mut held = pool.acquire_warm().await?;
            let mut rows = held.fetch_many(statement);
            while let Some(row) = rows.try_next().await.inspect_err(suspect_the_others)? {
                r#yield!(row);
            }
            drop(rows);
            if is_reusable {
                pool.keep_warm(held);
            }
            Ok(())
        })
    }

    fn fetch_optional<'e, 'q: 'e, E>(self, query: E) -> BoxFuture<'e, Result<Option<PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        let pool = self.clone();
        Box::pin(async move {
            let statement = Statement::of(query)?;
            let is_reusable = statement.begins_no_transaction();
            let mut held = pool.acquire_warm().await?;
            let row = held.fetch_optional(statement).await;
            if is_reusable && row.is_ok() {
                pool.keep_warm(held);
            }
            row.inspect_err(suspect_the_others)
        })
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [PgTypeInfo],
    ) -> BoxFuture<'e, Result<PgStatement, Error>>
    where
        'p: 'e,
    {
        let pool = self.clone();
        async move { pool.acquire().await?.prepare_with(sql, parameters).await }.boxed()
    }

    fn describe<'e>(self, sql: SqlStr) -> BoxFuture<'e, Result<Describe<Postgres>, Error>>
    where
        'p: 'e,
    {
        let pool = self.clone();
        async move { pool.acquire().await?.describe(sql).await }.boxed()
    }
}
