//! A connection pool that limits the time for which a connection returns to it.
//!
//! sqlx pings each returning connection, because a cancelled statement may still be running. This
//! ping has no timeout and follows every hook of the pool. If the network drops all packets at that
//! moment, the dead connection keeps its slot.

use std::{
    ops::{Deref, DerefMut},
    time::Duration,
};

use futures_util::{FutureExt, TryStreamExt, future::BoxFuture, stream::BoxStream};
use sqlx::{
    Describe, Either, Error, Execute, Executor, PgConnection, PgPool, Postgres, SqlStr,
    pool::PoolConnection,
    postgres::{PgQueryResult, PgRow, PgStatement, PgTransactionManager, PgTypeInfo},
};
use sqlx_core::{transaction::TransactionManager, try_stream};
use tokio::{runtime::Handle, time::timeout};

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
    held: Held,
    is_open: bool,
}

impl From<PgPool> for Pool {
    fn from(inner: PgPool) -> Self {
        let limit = ReturnLimit {
            timeout: RETURN_TIMEOUT,
            metric: None,
        };
        Self::new(inner, limit)
    }
}

impl Pool {
    pub fn new(inner: PgPool, limit: ReturnLimit) -> Self {
        Self { inner, limit }
    }

    /// For figures, migrations and listeners. Its connections return without a timeout.
    pub fn inner(&self) -> &PgPool {
        &self.inner
    }

    /// Takes a connection for several statements.
    ///
    /// A new connection is completed even if the caller gives up. Otherwise, a busy service could
    /// never fill its pool again after an outage.
    pub async fn acquire(&self) -> Result<Held, Error> {
        let limit = self.limit;
        let connection = self.inner.acquire();
        let held = tokio::spawn(async move {
            let connection = connection.await?;
            Ok(Held { connection, limit })
        });
        held.await
            .map_err(|error| Error::Io(std::io::Error::other(error)))?
    }

    pub async fn begin(&self) -> Result<Transaction, Error> {
        let mut transaction = Transaction {
            held: self.acquire().await?,
            is_open: true,
        };
        PgTransactionManager::begin(&mut transaction, None).await?;
        Ok(transaction)
    }
}

impl Transaction {
    pub async fn commit(mut self) -> Result<(), Error> {
        PgTransactionManager::commit(&mut self).await?;
        self.is_open = false;
        Ok(())
    }

    pub async fn rollback(mut self) -> Result<(), Error> {
        PgTransactionManager::rollback(&mut self).await?;
        self.is_open = false;
        Ok(())
    }
}

impl Drop for Transaction {
    fn drop(&mut self) {
        if self.is_open {
            PgTransactionManager::start_rollback(&mut self.held);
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
        &self.held
    }
}

impl DerefMut for Transaction {
    fn deref_mut(&mut self) -> &mut PgConnection {
        &mut self.held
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
            let mut held = pool.acquire().await?;
            let mut rows = held.fetch_many(query);
            while let Some(row) = rows.try_next().await? {
                r#yield!(row);
            }
            Ok(())
        })
    }

    fn fetch_optional<'e, 'q: 'e, E>(self, query: E) -> BoxFuture<'e, Result<Option<PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        let pool = self.clone();
        async move { pool.acquire().await?.fetch_optional(query).await }.boxed()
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
