//! The connection pool for PostgreSQL, with a time limit for returning connections.
//!
//! When a connection returns to the pool of sqlx, sqlx pings it, because a cancelled statement may
//! still be running. This ping has no time limit, and the connection keeps its slot in the pool
//! until PostgreSQL answers. If a network failure dropped all packets, dead connections would
//! occupy every slot. So this module adds a limit.
//!
//! Callers set the deadline for their statements (`database::within`).

use std::{
    ops::{Deref, DerefMut},
    time::Duration,
};

use futures_util::{
    FutureExt, TryFutureExt, TryStreamExt,
    future::BoxFuture,
    stream::{self, BoxStream},
};
use sqlx::{
    Describe, Either, Error, Execute, Executor, PgConnection, PgPool, Postgres, SqlStr,
    pool::{PoolConnection, PoolConnectionMetadata},
    postgres::{PgConnectOptions, PgQueryResult, PgRow, PgStatement, PgTypeInfo},
};
use storefront_service::database::{Session, pool_options, refuse_standby};
use tokio::{runtime::Handle, time::timeout};

use crate::{DEADLINE, priority::is_after_sale};

/// Connections of one instance. Few are enough, because the batcher combines concurrent requests.
/// With one instance in each of three regions, most of PostgreSQL's 200 connections remain free for
/// other clients.
pub(crate) const MAX_CONNECTIONS: u32 = 16;

/// Further connections for the work after a sale, so that it never takes one from a checkout.
const AFTER_SALE_CONNECTIONS: u32 = 8;

/// Connections of each pool that the jobs need at their start.
const WARM_CONNECTIONS: u32 = 8;

/// A connection that was idle for less than this needs no question before its next use. Otherwise,
/// these questions would be a third of all round trips.
const PING_AFTER: Duration = Duration::from_secs(1);

/// Longest wait for the answer of an idle connection. It leaves enough of the caller's deadline to
/// open a new connection.
const PING_TIMEOUT: Duration = Duration::from_millis(500);

/// Longest wait for a connection. Under load, the password check of a new connection can take a
/// second, because sqlx yields to other tasks 800 times.
const ACQUIRE_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest wait for a connection to return to the pool. PostgreSQL cancels an unfinished statement
/// earlier.
const RETURN_TIMEOUT: Duration = DEADLINE;

/// Cheap to clone. Clones share the connections.
#[derive(Clone, Debug)]
pub struct Connections {
    sale: PgPool,
    after_sale: PgPool,
}

/// A connection that returns to the pool when this value is dropped.
#[derive(Debug)]
pub struct Held(PoolConnection<Postgres>);

impl Connections {
    /// Creates a pool that connects at its first use.
    pub fn new(options: PgConnectOptions, session: Session) -> Self {
        let pool = pool_options(session)
            .acquire_timeout(ACQUIRE_TIMEOUT)
            .before_acquire(|connection, metadata| Box::pin(is_usable(connection, metadata)));
        let sale = pool.clone().max_connections(MAX_CONNECTIONS);
        let after_sale = pool.max_connections(AFTER_SALE_CONNECTIONS);
        Self {
            sale: sale.connect_lazy_with(options.clone()),
            after_sale: after_sale.connect_lazy_with(options),
        }
    }

    /// Takes a connection for several statements, such as a transaction.
    ///
    /// A new connection is completed even if the caller gives up. Otherwise, a busy service could
    /// never fill its pool again after an outage.
    pub async fn acquire(&self) -> Result<Held, Error> {
        let pool = if is_after_sale() {
            self.after_sale.clone()
        } else {
            self.sale.clone()
        };
        let held = tokio::spawn(async move { pool.acquire().await.map(Held) });
        held.await
            .map_err(|error| Error::Io(std::io::Error::other(error)))?
    }

    /// Opens connections in the background. From another continent, a new one takes longer than a
    /// call may, so the first calls would open the circuit breaker.
    pub fn warm_up(&self) {
        for pool in [&self.sale, &self.after_sale] {
            for _ in 0..WARM_CONNECTIONS {
                tokio::spawn(pool.acquire().map_ok(Held));
            }
        }
    }

    /// Returns the number of the sale's connections that are in use or still returning to the pool.
    pub(crate) fn busy(&self) -> usize {
        usize::try_from(self.sale.size())
            .unwrap_or(usize::MAX)
            .saturating_sub(self.sale.num_idle())
    }
}

async fn is_usable(
    connection: &mut PgConnection,
    metadata: PoolConnectionMetadata,
) -> Result<bool, Error> {
    if metadata.idle_for < PING_AFTER {
        return Ok(true);
    }
    match timeout(PING_TIMEOUT, refuse_standby(connection)).await {
        Ok(answered) => answered.map(|()| true),
        Err(_) => Err(Error::PoolTimedOut),
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        let back = self.0.return_to_pool();
        // Without a runtime, nothing can ping the connection. Dropping `back` closes it and frees
        // its slot.
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        runtime.spawn(async move {
            if timeout(RETURN_TIMEOUT, back).await.is_err() {
                metrics::counter!("orders_database_connections_silent_total").increment(1);
                tracing::info!("closing a connection to PostgreSQL that does not answer");
            }
        });
    }
}

impl Deref for Held {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        &self.0
    }
}

impl DerefMut for Held {
    fn deref_mut(&mut self) -> &mut PgConnection {
        &mut self.0
    }
}

/// Runs each statement on its own connection.
impl<'p> Executor<'p> for &'_ Connections {
    type Database = Postgres;

    /// Collects all rows before it returns the first one. Every statement of this service limits
    /// its number of rows.
    fn fetch_many<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxStream<'e, Result<Either<PgQueryResult, PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        let connections = self.clone();
        let all = async move {
            let mut held = connections.acquire().await?;
            let rows: Vec<_> = held.fetch_many(query).try_collect().await?;
            Ok(stream::iter(rows.into_iter().map(Ok)))
        };
        Box::pin(all.try_flatten_stream())
    }

    fn fetch_optional<'e, 'q: 'e, E>(self, query: E) -> BoxFuture<'e, Result<Option<PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        let connections = self.clone();
        async move { connections.acquire().await?.fetch_optional(query).await }.boxed()
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [PgTypeInfo],
    ) -> BoxFuture<'e, Result<PgStatement, Error>>
    where
        'p: 'e,
    {
        let connections = self.clone();
        async move {
            connections
                .acquire()
                .await?
                .prepare_with(sql, parameters)
                .await
        }
        .boxed()
    }

    fn describe<'e>(self, sql: SqlStr) -> BoxFuture<'e, Result<Describe<Postgres>, Error>>
    where
        'p: 'e,
    {
        let connections = self.clone();
        async move { connections.acquire().await?.describe(sql).await }.boxed()
    }
}

#[cfg(test)]
mod tests {
    use sqlx::Connection;
    use storefront_service::database::PoolLimits;

    use super::*;
    use crate::after_sale;

    /// Longer than a connection needs, and shorter than the pool searches for a primary.
    const MOMENT: Duration = Duration::from_secs(1);

    #[tokio::test]
    async fn work_after_a_sale_leaves_connections_for_checkouts() {
        let url = test_servers::database("after_sale").await;
        let connections = Connections::new(url.parse().unwrap(), Session::new([]));
        let mut held = Vec::new();
        for _ in 0..AFTER_SALE_CONNECTIONS {
            held.push(after_sale(connections.acquire()).await.unwrap());
        }
        let another = timeout(MOMENT, after_sale(connections.acquire())).await;
        assert!(another.is_err(), "{another:?}");
        assert_eq!(connections.busy(), 0);
        connections.acquire().await.unwrap();
    }

    #[tokio::test]
    async fn no_pool_reuses_a_connection_inside_a_transaction() {
        let url = test_servers::database("leak").await;
        let limits = PoolLimits {
            connections: 1,
            patience: ACQUIRE_TIMEOUT,
            statement: None,
        };
        let of_others = storefront_service::database::pool(&url, "test", limits).unwrap();
        let Connections { sale, after_sale } =
            Connections::new(url.parse().unwrap(), Session::new([]));
        for pool in [sale, after_sale, of_others] {
            // The driver does not count these transactions.
            for (statements, reused) in [
                ("begin; commit", 1),
                ("begin", 0),
                ("begin; select 1 / 0", 0),
            ] {
                let mut connection = pool.acquire().await.unwrap();
                let _ = connection.execute(statements).await;
                connection.return_to_pool().await;
                assert_eq!(pool.num_idle(), reused, "{statements}");
            }
        }
    }

    /// After a failover, the address of the primary can lead to a server that only reads.
    #[tokio::test]
    async fn the_pool_waits_for_a_server_that_writes() {
        let url = test_servers::database("standby").await;
        let options: PgConnectOptions = url.parse().unwrap();
        let mut admin = PgConnection::connect_with(&options).await.unwrap();
        // The connections of the pool find this function before that of PostgreSQL.
        let standby = "create schema failover;
             create function failover.pg_is_in_recovery() returns boolean language sql as 'select true'";
        sqlx::raw_sql(standby).execute(&mut admin).await.unwrap();
        let connections = Connections::new(
            options.options([("search_path", "failover,pg_catalog")]),
            Session::new([]),
        );
        let early = timeout(MOMENT, connections.acquire()).await;
        assert!(early.is_err(), "{early:?}");

        let promoted = "create or replace function failover.pg_is_in_recovery() returns boolean language sql as 'select false'";
        sqlx::raw_sql(promoted).execute(&mut admin).await.unwrap();
        connections.acquire().await.unwrap();
    }
}
