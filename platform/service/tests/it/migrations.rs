//! Migrations on a real PostgreSQL.

use std::time::Duration;

use sqlx::{
    Connection, Executor, PgConnection, PgPool, SqlSafeStr,
    migrate::{Migrate, Migration, MigrationType, Migrator},
};
use storefront_service::database::{PoolLimits, migrate, pool};
use test_support::until;

const LOCKS: &str = "select count(*) from pg_locks join pg_database on database = oid
    where locktype = 'advisory' and datname = current_database()";

/// Long enough for the pool's own statements on a busy machine.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(1);

fn instance(url: &str) -> PgPool {
    let limits = PoolLimits {
        connections: 2,
        patience: Duration::from_secs(20),
        statement: Some(STATEMENT_TIMEOUT),
    };
    pool(url, "instance", limits).unwrap()
}

fn migrations(sql: &'static str) -> Migrator {
    let sql = sql.into_sql_str();
    let only = Migration::new(1, "test".into(), MigrationType::Simple, sql, false);
    Migrator::with_migrations(vec![only])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_migration_leaves_no_lock_for_the_next_instance() {
    let url = test_support::database("failed_migration").await;
    let first = instance(&url);
    let failed = migrate(&first, migrations("select 1 / 0")).await;
    assert!(failed.unwrap_err().to_string().contains("division by zero"));
    let locks: i64 = sqlx::query_scalar(LOCKS).fetch_one(&first).await.unwrap();
    assert_eq!(locks, 0);
    let next = migrate(&instance(&url), migrations("create table mug ()")).await;
    next.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_has_no_statement_timeout_but_waits_only_briefly_for_a_table() {
    let url = test_support::database("long_migration").await;
    let pool = instance(&url);
    let record = "create table seen as select current_setting('statement_timeout') as statement,
        current_setting('lock_timeout') as lock";
    migrate(&pool, migrations(record)).await.unwrap();
    let seen = sqlx::query_scalar(
        "select array[statement, lock, current_setting('statement_timeout')] from seen",
    );
    let seen: Vec<String> = seen.fetch_one(&pool).await.unwrap();
    assert_eq!(seen, ["0", "5s", "1s"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn instances_wait_for_each_other_beyond_the_statement_timeout() {
    let url = test_support::database("slow_migration").await;
    let mut slow = PgConnection::connect(&url).await.unwrap();
    slow.lock().await.unwrap();
    let waiting = [instance(&url), instance(&url)].map(|pool| {
        tokio::spawn(async move { migrate(&pool, migrations("create table mug ()")).await })
    });
    let observer = instance(&url);
    let long_waits = "select count(*) from pg_stat_activity where datname = current_database()
        and wait_event = 'advisory' and clock_timestamp() - query_start > 2 * $1::interval";
    until("two long waits for the lock", async || {
        assert!(waiting.iter().all(|task| !task.is_finished()));
        let count = sqlx::query_scalar::<_, i64>(long_waits).bind(STATEMENT_TIMEOUT);
        count.fetch_one(&observer).await.unwrap() == 2
    })
    .await;
    slow.unlock().await.unwrap();
    for task in waiting {
        task.await.unwrap().unwrap();
    }
    slow.execute("select from mug").await.unwrap();
}
