//! The connection to PostgreSQL.

use std::time::Duration;

use sqlx::migrate::MigrateError;
use storefront_service::{
    database::{self, Pool, PoolLimits},
    jobs::{Job, Progress, skip_failed},
};

const LIMITS: PoolLimits = PoolLimits {
    connections: 16,
    patience: Duration::from_secs(2),
    statement: Some(Duration::from_secs(2)),
};

/// Rows that one statement deletes, so that it holds few locks.
const DELETE_BATCH_SIZE: i64 = 1_000;

/// Pause between two sweeps.
const SWEEP_INTERVAL: Duration = Duration::from_secs(300);

/// An SQL condition that is always true, and lets its transaction commit without waiting for a standby, which
/// may be on another continent. Use it for a write that a failover may lose, or that a later commit covers.
pub(crate) const LOCAL_COMMIT: &str =
    "(select set_config('synchronous_commit', 'local', true)) is not null";

/// Creates a pool that connects at its first use.
pub(crate) fn pool(url: &str) -> Result<Pool, sqlx::Error> {
    database::service_pool(url, "accounts", LIMITS, &[])
}

pub(crate) async fn migrate(pool: &Pool) -> Result<(), MigrateError> {
    database::migrate(pool.inner(), sqlx::migrate!()).await
}

/// Deletes what has expired. Never ends.
pub(crate) async fn sweep(pool: Pool, job: Job) {
    const EXPIRED: [&str; 8] = [
        "delete from sign_in_code where address in (select address from sign_in_code where expires_at < now() limit $1)",
        "delete from browser_code where (address, browser) in
             (select address, browser from browser_code where expires_at < now() limit $1)",
        "delete from passkey_challenge where id in (select id from passkey_challenge where expires_at < now() limit $1)",
        "delete from attempt where (subject, hour) in
             (select subject, hour from attempt where hour < now() - interval '2 hours' limit $1)",
        "delete from session where id in (select id from session where last_used_at < now() - interval '30 days' limit $1)",
        // Tokens are valid for a day.
        "delete from ended_session where number in
             (select number from ended_session where ended_at < now() - interval '25 hours' limit $1)",
        // Long enough to look into an incident. Network addresses are personal data.
        "delete from access_entry where id in (select id from access_entry where at < now() - interval '90 days' limit $1)",
        // Somebody with many addresses could fill the log with refusals.
        "delete from access_entry where id in (select id from access_entry order by id desc offset 100000 limit $1)",
    ];
    let pass = || async {
        let mut has_more = false;
        for statement in EXPIRED {
            let done = sqlx::query(statement)
                .bind(DELETE_BATCH_SIZE)
                .execute(&pool);
            has_more |= skip_failed("expired rows", done.await)
                .is_some_and(|done| done.rows_affected() >= DELETE_BATCH_SIZE.unsigned_abs());
        }
        anyhow::Ok(Progress::more_if(has_more))
    };
    job.every(SWEEP_INTERVAL, pass).await;
}
