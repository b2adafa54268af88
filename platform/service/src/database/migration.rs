//! Migrates a schema on a connection of its own.
//!
//! The lock that orders the migrations of several instances belongs to a session, and sqlx keeps it
//! after an error. In a pool, that session would live on and block every other instance. The
//! statement timeout of a pool would also cancel a long migration, and the wait for one.

use std::time::Duration;

use sqlx::{
    AssertSqlSafe, Connection, Executor, PgConnection, PgPool,
    migrate::{Migrate, MigrateError, Migrator},
};
use tokio::time::timeout;

use super::Session;

/// Time limit for the connection of a migration. Nobody waits for it, and a starved machine needs
/// longer for the handshake than a request may take.
pub const CONNECT_LIMIT: Duration = Duration::from_secs(10);

/// Longest wait for the migration of another instance. A service then says why it is not ready, and
/// waits again.
const TURN_TIMEOUT: Duration = Duration::from_secs(30);

/// Longest wait of a migration for the lock of a table, for example during a backup. Meanwhile, the
/// queries of the running instances wait behind it.
const TABLE_LOCK_TIMEOUT: Duration = Duration::from_secs(5);

const LOCK_NOT_AVAILABLE: &str = "55P03";

/// Applies new migrations to the database of `pool`, one instance at a time. It takes no connection
/// from the pool.
pub async fn migrate(pool: &PgPool, migrations: Migrator) -> Result<(), MigrateError> {
    let connection = answered(CONNECT_LIMIT, async {
        let mut connection = PgConnection::connect_with(&pool.connect_options()).await?;
        Session::new([]).begin(&mut connection).await?;
        Ok(connection)
    });
    migrate_and_close(connection.await?, migrations).await
}

/// Like [`migrate`], on a connection that the caller has opened.
pub async fn migrate_and_close(
    mut connection: PgConnection,
    migrations: Migrator,
) -> Result<(), MigrateError> {
    let migrated = apply(&mut connection, migrations, TURN_TIMEOUT).await;
    // A pooler may keep the server's session. After a failure here, the socket closes anyway.
    let closing = async {
        connection
            .execute("select pg_advisory_unlock_all()")
            .await?;
        connection.close().await
    };
    let _ = timeout(CONNECT_LIMIT, closing).await;
    migrated
}

async fn apply(
    connection: &mut PgConnection,
    mut migrations: Migrator,
    turn_timeout: Duration,
) -> Result<(), MigrateError> {
    let turn = answered(turn_timeout + CONNECT_LIMIT, async {
        limit_waits(connection, turn_timeout).await?;
        // All instances take sqlx's lock, whatever their version is.
        connection.lock().await?;
        limit_waits(connection, TABLE_LOCK_TIMEOUT).await
    });
    turn.await.map_err(|error| explain(error, turn_timeout))?;
    // During a rolling upgrade, an older instance may restart after a newer one has migrated the
    // schema.
    let migrations = migrations.set_ignore_missing(true).set_locking(false);
    migrations.run_direct(None, connection, false).await
}

/// Statements get no time limit, even if the role has one: an index takes as long as its table needs.
async fn limit_waits(connection: &mut PgConnection, limit: Duration) -> Result<(), MigrateError> {
    let ms = limit.as_millis();
    let settings = format!("set statement_timeout = 0; set lock_timeout = {ms}");
    // Dynamic SQL: `set` takes no parameters.
    connection.execute(AssertSqlSafe(settings)).await?;
    Ok(())
}

async fn answered<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, MigrateError>>,
) -> Result<T, MigrateError> {
    timeout(limit, work).await.map_err(|_| {
        let reason = format!("PostgreSQL did not answer within {limit:?}");
        sqlx::Error::Io(std::io::Error::new(std::io::ErrorKind::TimedOut, reason))
    })?
}

fn explain(error: MigrateError, waited: Duration) -> MigrateError {
    match &error {
        MigrateError::Execute(sqlx::Error::Database(refusal))
            if refusal.code().as_deref() == Some(LOCK_NOT_AVAILABLE) =>
        {
            let reason = format!(
                "another instance has held the migration lock for {waited:?}. Wait for its \
                 migration, or end the session that has the advisory lock in pg_locks"
            );
            MigrateError::Source(reason.into())
        }
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn the_wait_for_another_instance_ends_and_says_why() {
        let url = test_support::database("turn").await;
        let mut other = PgConnection::connect(&url).await.unwrap();
        other.lock().await.unwrap();
        let mut own = PgConnection::connect(&url).await.unwrap();
        let nothing = Migrator::with_migrations(Vec::new());
        let waited = apply(&mut own, nothing, Duration::from_millis(1)).await;
        let reason = waited.unwrap_err().to_string();
        assert!(reason.contains("has held the migration lock"), "{reason}");
    }
}
