//! The two connection pools of `orders`. Callers set the deadline for their statements
//! (`database::within`).

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError, atomic::AtomicBool},
    time::Duration,
};

use futures_util::{
    future::{BoxFuture, join_all},
    stream::BoxStream,
};
use sqlx::{
    Describe, Either, Error, Execute, Executor, PgConnection, Postgres, SqlStr,
    pool::PoolConnectionMetadata,
    postgres::{PgConnectOptions, PgQueryResult, PgRow, PgStatement, PgTypeInfo},
};
use storefront_service::database::{
    HANDSHAKE_TIMEOUT, Held, Pool, ReturnLimit, Session, Transaction, pool_options, refuse_standby,
};
use tokio::{task::JoinHandle, time::timeout};

use crate::{DEADLINE, keys::KeyRing, priority::is_after_sale};

/// Connections of one instance. Few are enough, because the batcher combines concurrent requests.
/// With one instance in each of three regions, most of PostgreSQL's 300 connections remain free for
/// other clients.
pub(crate) const MAX_CONNECTIONS: u32 = 16;

/// Further connections for the work after a sale, so that it never takes one from a checkout.
const AFTER_SALE_CONNECTIONS: u32 = 8;

/// Connections of each pool that the jobs need at their start.
const WARM_CONNECTIONS: u32 = 8;

/// Fewer than [`WARM_CONNECTIONS`], so that a transaction needs no new one.
const REHEARSED_CONNECTIONS: u32 = 6;

/// A rehearsal goes on after the outage has ended. If PostgreSQL falls silent, it frees its connections.
const REHEARSAL_TIMEOUT: Duration = Duration::from_secs(10);

/// After this time without a statement, a connection goes through the checks of the pool. Far from the
/// primary, they cost a shopper two round trips.
const WARM_FOR: Duration = Duration::from_secs(30);

/// A connection that was idle for less than this needs no question before its next use. Otherwise,
/// these questions would be a third of all round trips.
const PING_AFTER: Duration = Duration::from_secs(1);

/// Longest wait for the answer of an idle connection. Beside the primary, it leaves enough of the
/// caller's deadline to open a new one. On a slow link, that would take six round trips.
const PING_TIMEOUT: Duration = Duration::from_millis(800);

/// Longest wait for a connection. Under load, the password check of a new connection can take a
/// second, because sqlx yields to other tasks 800 times.
const ACQUIRE_TIMEOUT: Duration = Duration::from_secs(5);

/// PostgreSQL cancels an unfinished statement earlier.
const RETURN: ReturnLimit = ReturnLimit {
    timeout: DEADLINE,
    metric: Some("orders_database_connections_silent_total"),
};

/// Runs statements without an effect, so that the connection has prepared them.
type Rehearsal = for<'c> fn(&'c mut PgConnection) -> BoxFuture<'c, Result<(), Error>>;

/// Cheap to clone. Clones share the connections.
#[derive(Clone, Debug)]
pub struct Connections {
    sale: Pool,
    after_sale: Pool,
    after_outage: Arc<Mutex<BTreeMap<&'static str, Rehearsal>>>,
    pub(crate) has_current_format: Arc<AtomicBool>,
    pub(crate) keys: Arc<KeyRing>,
}

impl Connections {
    /// Creates a pool that connects at its first use.
    pub fn new(options: PgConnectOptions, session: Session) -> Self {
        let pool = pool_options(session)
            .acquire_timeout(HANDSHAKE_TIMEOUT)
            .before_acquire(|connection, metadata| Box::pin(is_usable(connection, metadata)));
        let [sale, after_sale] = [MAX_CONNECTIONS, AFTER_SALE_CONNECTIONS].map(|most| {
            let pool = pool.clone().max_connections(most);
            Pool::new(pool.connect_lazy_with(options.clone()), RETURN)
                .acquire_timeout(ACQUIRE_TIMEOUT)
                .warm_for(WARM_FOR)
        });
        Self {
            sale,
            after_sale,
            after_outage: Arc::default(),
            has_current_format: Arc::default(),
            keys: Arc::default(),
        }
    }

    fn pool(&self) -> &Pool {
        if is_after_sale() {
            &self.after_sale
        } else {
            &self.sale
        }
    }

    /// The pool of requests, for code that sets its own deadline.
    pub fn for_requests(&self) -> Pool {
        self.sale.clone()
    }

    pub async fn begin(&self) -> Result<Transaction, Error> {
        self.pool().begin().await
    }

    /// Takes a connection for several statements. Its return costs a check.
    pub async fn acquire(&self) -> Result<Held, Error> {
        self.pool().acquire().await
    }

    /// Takes the connection that was used last. Return it with [`Self::keep_warm`].
    pub async fn acquire_warm(&self) -> Result<Held, Error> {
        self.pool().acquire_warm().await
    }

    /// Returns a connection without the checks that follow its drop. All of its statements must have
    /// succeeded, and none may have begun a transaction.
    pub fn keep_warm(&self, held: Held) {
        self.pool().keep_warm(held);
    }

    /// Opens connections in the background. From another continent, a new one takes longer than a
    /// call may, so the first calls would open the circuit breaker.
    pub fn warm_up(&self) {
        drop(self.open_connections());
    }

    /// Like [`Self::warm_up`], and waits until each connection is open or has failed.
    pub(crate) async fn warmed_up(&self) {
        join_all(self.open_connections()).await;
    }

    fn open_connections(&self) -> Vec<JoinHandle<()>> {
        let mut tasks = Vec::new();
        for pool in [&self.sale, &self.after_sale] {
            for _ in 0..WARM_CONNECTIONS {
                let pool = pool.clone();
                tasks.push(tokio::spawn(
                    async move { drop(pool.acquire_checked().await) },
                ));
            }
        }
        tasks
    }

    /// Runs `statements` on several connections, and keeps these warm. So the same statements take one
    /// round trip in the next seconds, instead of three. They must leave no transaction open.
    pub async fn rehearse(
        &self,
        statements: for<'c> fn(&'c mut PgConnection) -> BoxFuture<'c, Result<(), Error>>,
    ) -> Result<(), Error> {
        self.rehearse_all(&[statements]).await
    }

    /// Names statements that a shopper waits for. They are rehearsed before an outage ends. Otherwise,
    /// the first checkouts far from the primary would take seconds longer than those during the outage.
    pub fn rehearse_after_outage(&self, name: &'static str, statements: Rehearsal) {
        let all = self.after_outage.lock();
        all.unwrap_or_else(PoisonError::into_inner)
            .insert(name, statements);
    }

    pub(crate) fn rehearse_for_shoppers(&self) -> JoinHandle<Result<(), Error>> {
        let all = self.after_outage.lock();
        let all = all.unwrap_or_else(PoisonError::into_inner);
        let all: Vec<Rehearsal> = all.values().copied().collect();
        let connections = self.clone();
        tokio::spawn(async move {
            let rehearsed = timeout(REHEARSAL_TIMEOUT, connections.rehearse_all(&all)).await;
            rehearsed.unwrap_or(Err(Error::PoolTimedOut))
        })
    }

    async fn rehearse_all(&self, rehearsals: &[Rehearsal]) -> Result<(), Error> {
        let rehearse = |_| async move {
            let mut held = self.acquire().await?;
            for statements in rehearsals {
                statements(&mut held).await?;
            }
            Ok::<_, Error>(held)
        };
        // A cancelled statement would leave its error to the pool, which logs it as a warning.
        let all = join_all((0..REHEARSED_CONNECTIONS).map(rehearse)).await;
        let all = all.into_iter().collect::<Result<Vec<Held>, Error>>()?;
        all.into_iter().for_each(|held| self.keep_warm(held));
        Ok(())
    }

    /// Returns the number of the sale's connections that are in use or still returning to the pool.
    pub(crate) fn busy(&self) -> usize {
        self.sale.busy()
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

/// Runs each statement on its own connection.
impl<'p> Executor<'p> for &'_ Connections {
    type Database = Postgres;

    fn fetch_many<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxStream<'e, Result<Either<PgQueryResult, PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        self.pool().fetch_many(query)
    }

    fn fetch_optional<'e, 'q: 'e, E>(self, query: E) -> BoxFuture<'e, Result<Option<PgRow>, Error>>
    where
        E: 'q + Execute<'q, Postgres>,
    {
        self.pool().fetch_optional(query)
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [PgTypeInfo],
    ) -> BoxFuture<'e, Result<PgStatement, Error>>
    where
        'p: 'e,
    {
        self.pool().prepare_with(sql, parameters)
    }

    fn describe<'e>(self, sql: SqlStr) -> BoxFuture<'e, Result<Describe<Postgres>, Error>>
    where
        'p: 'e,
    {
        self.pool().describe(sql)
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
    async fn reading_small_tables_starts_no_worker_process() {
        let url = test_support::database("small_tables").await;
        let sql = crate::pool(&url).unwrap();
        let tables = "create table a as select 1 as n; create table b (like a); create table c (like a); analyze";
        sqlx::raw_sql(tables).execute(&sql).await.unwrap();
        let sum = "explain select sum(n) from (table a union all table b union all table c) small";
        let plan: Vec<String> = sqlx::query_scalar(sum).fetch_all(&sql).await.unwrap();
        assert!(!plan.concat().contains("Gather"), "{plan:#?}");
    }

    #[tokio::test]
    async fn work_after_a_sale_leaves_connections_for_checkouts() {
        let url = test_support::database("after_sale").await;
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
    async fn statements_reuse_a_warm_connection_and_starve_no_waiter() {
        let url = test_support::database("warm").await;
        let connections = Connections::new(url.parse().unwrap(), Session::new([]));
        let backend = async || -> i32 {
            let pid = sqlx::query_scalar("select pg_backend_pid()");
            pid.fetch_one(&connections).await.unwrap()
        };
        let mut held = Vec::new();
        for _ in 1..MAX_CONNECTIONS {
            held.push(connections.acquire().await.unwrap());
        }
        let (first, second) = tokio::join!(backend(), backend());
        assert_eq!(first, second, "both share the last free connection");
        drop(held);
        for _ in 0..MAX_CONNECTIONS {
            assert_eq!(backend().await, first);
        }
    }

    #[tokio::test]
    async fn concurrent_callers_find_a_rehearsed_statement_prepared() {
        let _alone = crate::tests::BREAKER_IN_USE.lock().await;
        let url = test_support::database("rehearse").await;
        let connections = Connections::new(url.parse().unwrap(), Session::new([]));
        let rehearsed = connections.rehearse(|sql| {
            Box::pin(async { sqlx::query("select 'cart'").execute(sql).await.map(drop) })
        });
        rehearsed.await.unwrap();
        let mut busy = Vec::new();
        for _ in 0..REHEARSED_CONNECTIONS {
            let mut held = connections.acquire_warm().await.unwrap();
            let prepared = sqlx::query("select from pg_prepared_statements where statement = $1");
            let prepared = prepared.bind("select 'cart'").fetch_all(&mut *held).await;
            assert_eq!(prepared.unwrap().len(), 1);
            busy.push(held);
        }
    }

    #[tokio::test]
    async fn a_statement_takes_a_connection_that_is_free_before_a_new_one_is_open() {
        let url = test_support::database("slow_start").await;
        let options: PgConnectOptions = url.parse().unwrap();
        let options = options.options([("search_path", "slow,pg_catalog")]);
        let connections = Connections::new(options, Session::new([]));
        let mut held = connections.acquire().await.unwrap();
        // Each new connection calls it.
        let slow = "create schema slow;
             create function slow.pg_is_in_recovery() returns boolean language sql as 'select pg_sleep(60) is null'";
        sqlx::raw_sql(slow).execute(&mut *held).await.unwrap();
        let (answer, ()) = tokio::join!(
            biased;
            sqlx::query("select 1").execute(&connections),
            async { connections.keep_warm(held) },
        );
        answer.unwrap();
    }

    #[tokio::test]
    async fn no_pool_reuses_a_connection_inside_a_transaction() {
        let url = test_support::database("leak").await;
        let limits = PoolLimits {
            connections: 1,
            patience: ACQUIRE_TIMEOUT,
            statement: None,
        };
        let of_others = storefront_service::database::pool(&url, "test", limits).unwrap();
        let Connections {
            sale, after_sale, ..
        } = Connections::new(url.parse().unwrap(), Session::new([]));
        for pool in [sale.inner(), after_sale.inner(), &of_others] {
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

    #[tokio::test]
    async fn only_a_statement_or_commit_that_succeeded_skips_the_check() {
        let url = test_support::database("unchecked").await;
        let connections = Connections::new(url.parse().unwrap(), Session::new([]));
        let is_warm = || connections.busy() == 0;
        let mut transaction = connections.begin().await.unwrap();
        transaction.execute("select 1").await.unwrap();
        transaction.commit().await.unwrap();
        assert!(is_warm());
        sqlx::query("select 1").execute(&connections).await.unwrap();
        assert!(is_warm());

        // The check runs in a task, which has had no turn when the count is read.
        let checked = async || {
            assert!(!is_warm());
            test_support::until("the check", async || is_warm()).await;
        };
        drop(connections.begin().await.unwrap());
        checked().await;
        sqlx::query("begin").execute(&connections).await.unwrap();
        checked().await;
        connections.execute("select 1; begin").await.unwrap();
        checked().await;
        let failed = sqlx::query("select 1 / 0").execute(&connections).await;
        assert!(failed.is_err());
        checked().await;
        let slow = sqlx::query("select pg_sleep(1.2)").execute(&connections);
        assert!(timeout(MOMENT, slow).await.is_err());
        checked().await;
    }

    /// After a failover, the address of the primary can lead to a server that only reads.
    #[tokio::test]
    async fn the_pool_waits_for_a_server_that_writes() {
        let url = test_support::database("standby").await;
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
