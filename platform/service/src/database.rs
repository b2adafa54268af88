//! The PostgreSQL of a service: connections, and the migrations of the schema.

mod attempt;
mod migration;
mod pool;
mod statement;
mod warm;

use std::{fmt::Display, io, sync::Once, time::Duration};

use sqlx::{
    AssertSqlSafe, Connection, Executor, PgConnection, PgPool, Row,
    postgres::{PgConnectOptions, PgPoolOptions},
};
use storefront_types::{Problem, ProblemType};

pub(crate) use self::attempt::Attempt;
pub use self::migration::{CONNECT_LIMIT, migrate, migrate_and_close};
use self::pool::RETURN_TIMEOUT;
pub use self::pool::{Held, Pool, ReturnLimit, Transaction};
pub use self::warm::note_outage;
use crate::{ProblemResponse, Readiness};

/// A connection that was idle for longer may be broken.
const PING_AFTER: Duration = Duration::from_secs(1);

/// The acquire timeout of the pool inside a [`Pool`], for the handshakes that outlast their callers.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(20);

/// Pause between two attempts to migrate the schema.
const RETRY: Duration = Duration::from_secs(1);

/// PostgreSQL ends the session of a machine that vanished after 20 s, which releases its locks and
/// its place among the connections. By default, the operating system would take two hours.
const NOTICED_WHEN_GONE: [(&str, &str); 3] = [
    ("tcp_keepalives_idle", "5"),
    ("tcp_keepalives_interval", "5"),
    ("tcp_keepalives_count", "3"),
];

#[derive(Clone, Debug, clap::Args)]
pub struct DatabaseArgs {
    /// PostgreSQL URL
    #[arg(
        id = "database_url",
        long = "database-url",
        env = "DATABASE_URL",
        value_name = "DATABASE_URL",
        hide_env_values = true
    )]
    pub url: String,
}

/// Bounds for the connections of a service.
#[derive(Clone, Copy, Debug)]
pub struct PoolLimits {
    pub connections: u32,
    /// Longest wait for a connection.
    pub patience: Duration,
    /// PostgreSQL cancels a longer statement. `None` for services with long ones, such as imports.
    pub statement: Option<Duration>,
}

/// The settings of a new connection. They are no parameters of its start, because a pooler such as
/// PgBouncer refuses those or drops them.
#[derive(Clone, Debug)]
pub struct Session(String);

impl Session {
    /// Names and values become a part of a statement, so they must come from the program.
    pub fn new<'a>(settings: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let mut statement =
            "select pg_is_in_recovery() or current_setting('transaction_read_only')::boolean, \
            coalesce(current_setting('storefront.in_use', true) = 'yes', false), \
            set_config('storefront.in_use', 'yes', false)"
                .to_owned();
        for (name, value) in settings.into_iter().chain(NOTICED_WHEN_GONE) {
            statement.push_str(&format!(", set_config('{name}', '{value}', false)"));
        }
        Self(statement)
    }

    /// Applies the settings in one round trip. Like [`refuse_standby`], fails on a standby.
    pub async fn begin(self, connection: &mut PgConnection) -> Result<(), sqlx::Error> {
        static WARNED: Once = Once::new();
        // Dynamic SQL: each pool has its own settings.
        let row = connection.fetch_one(AssertSqlSafe(self.0)).await?;
        let is_shared: bool = row.try_get(1)?;
        if is_shared {
            WARNED.call_once(|| {
                tracing::error!(
                    "a pooler shares the sessions of PostgreSQL, so locks and time limits do not \
                     work; set pool_mode = session, or use the address of the server"
                );
            });
        }
        require_primary(row.try_get(0)?)
    }
}

/// Creates the pool of a service, with more `settings` for each [`Session`].
pub fn service_pool(
    url: &str,
    service: &str,
    limits: PoolLimits,
    settings: &[(&str, &str)],
) -> Result<Pool, sqlx::Error> {
    let patience = HANDSHAKE_TIMEOUT;
    let inner = pool_with(url, service, PoolLimits { patience, ..limits }, settings)?;
    Ok(Pool::from(inner).acquire_timeout(limits.patience))
}

/// Creates a pool that connects at its first use. PostgreSQL shows the name of the service beside
/// its connections. Services use [`service_pool`].
pub fn pool(url: &str, service: &str, limits: PoolLimits) -> Result<PgPool, sqlx::Error> {
    pool_with(url, service, limits, &[])
}

/// Like [`pool`], with more settings for each [`Session`].
pub fn pool_with(
    url: &str,
    service: &str,
    limits: PoolLimits,
    settings: &[(&str, &str)],
) -> Result<PgPool, sqlx::Error> {
    let options = url.parse::<PgConnectOptions>()?.application_name(service);
    let limit = limits.statement.map(|limit| limit.as_millis().to_string());
    let limit = limit.as_deref().map(|limit| ("statement_timeout", limit));
    let session = Session::new(settings.iter().copied().chain(limit));
    let pool = pool_options(session)
        .max_connections(limits.connections)
        .acquire_timeout(limits.patience);
    // A question before each query would be a third of the work of a small request.
    let pool = pool.before_acquire(|connection, metadata| {
        Box::pin(async move {
            if metadata.idle_for > PING_AFTER {
                refuse_standby(connection).await?;
            }
            Ok(true)
        })
    });
    Ok(pool.connect_lazy_with(options))
}

/// The base of every pool. It closes a connection that returns inside a transaction: the next user
/// would take its writes for committed, and lose them with the next rollback.
pub fn pool_options(session: Session) -> PgPoolOptions {
    PgPoolOptions::new()
        .test_before_acquire(false)
        .after_connect(move |connection, _| Box::pin(session.clone().begin(connection)))
        .after_release(|connection, _| {
            Box::pin(async move {
                // For callers without a `Pool`: sqlx waits without a limit.
                let is_idle = tokio::time::timeout(RETURN_TIMEOUT, is_idle(connection)).await;
                is_idle.unwrap_or(Err(sqlx::Error::PoolTimedOut))
            })
        })
}

/// Asks the server, because the driver's own count of transactions can be wrong. In the simple query
/// protocol, both times are equal only for the first statement of a transaction. A failed
/// transaction refuses the statement, which closes the connection too.
async fn is_idle(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let is_first = connection.fetch_one("select transaction_timestamp() = statement_timestamp()");
    let is_first: bool = is_first.await?.try_get(0)?;
    let is_idle = is_first && !connection.is_in_transaction();
    if !is_idle {
        tracing::error!("closing a connection that returned to its pool inside a transaction");
    }
    Ok(is_idle)
}

/// Fails if the session only reads. After a failover, the address can still lead to the old primary for
/// a minute, and managed servers make new sessions read-only while their disk is nearly full. A busy pool
/// would keep such a connection for half an hour.
pub async fn refuse_standby(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    let only_reads = sqlx::query_scalar(
        "select pg_is_in_recovery() or current_setting('transaction_read_only')::boolean",
    );
    require_primary(only_reads.fetch_one(connection).await?)
}

fn require_primary(only_reads: bool) -> Result<(), sqlx::Error> {
    if only_reads {
        let reason = "this PostgreSQL is a standby, or has default_transaction_read_only; looking for the primary";
        return Err(sqlx::Error::Io(io::Error::other(reason)));
    }
    Ok(())
}

/// Repeats `prepare` until it succeeds. The condition `database` of `readiness` says why not.
pub async fn until_prepared<E: Display, F: Future<Output = Result<(), E>>>(
    readiness: &Readiness,
    prepare: impl Fn() -> F,
) {
    let mut logged = String::new();
    while let Err(error) = prepare().await {
        let reason = format!("the schema is not migrated yet: {error}");
        if logged != reason {
            tracing::info!("{reason}");
            logged.clone_from(&reason);
        }
        readiness.set("database", Err(reason));
        tokio::time::sleep(RETRY).await;
    }
    readiness.set("database", Ok(()));
}

/// SQLSTATE classes and codes that describe the server or concurrent work, not the statement:
/// connection, read-only standby, idle transaction timeout, authentication, missing database,
/// deadlock or serialization, resources, lock timeout, shutdown or statement timeout, and I/O.
const TRANSIENT: [&str; 10] = [
    "08", "25006", "25P03", "28", "3D", "40", "53", "55P03", "57", "58",
];

/// Whether the same statement can succeed later, which a service answers with `503`. Any other
/// error is a bug in the query or the schema: a logged `500`.
pub fn is_transient(error: &sqlx::Error) -> bool {
    match error {
        sqlx::Error::Database(error) => error
            .code()
            .is_some_and(|code| TRANSIENT.iter().any(|prefix| code.starts_with(prefix))),
        sqlx::Error::Io(_)
        | sqlx::Error::Tls(_)
        | sqlx::Error::Protocol(_)
        | sqlx::Error::BeginFailed
        | sqlx::Error::PoolTimedOut
        | sqlx::Error::PoolClosed
        | sqlx::Error::WorkerCrashed => true,
        _ => false,
    }
}

/// Logs a failed query, and returns its response: `outage` if the error [`is_transient`], and `500`
/// otherwise.
pub fn error_response(error: &sqlx::Error, outage: Problem) -> ProblemResponse {
    if is_transient(error) {
        tracing::warn!(%error, "PostgreSQL does not answer");
        outage.into()
    } else {
        tracing::error!(%error, "a query failed");
        ProblemType::Internal.into()
    }
}
