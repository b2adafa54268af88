//! The connection to PostgreSQL.

use std::time::Duration;

use sqlx::migrate::MigrateError;
use storefront_service::database::{self, Pool, PoolLimits};

/// No connection is used while a message is sent, so a few serve all jobs.
const LIMITS: PoolLimits = PoolLimits {
    connections: 4,
    patience: Duration::from_secs(3),
    statement: None,
};

/// Creates a pool that connects at its first use.
pub(crate) fn pool(url: &str) -> Result<Pool, sqlx::Error> {
    // Queues are empty one moment and long the next, so their statistics mislead. Every statement has
    // an index.
    let plans = [
        ("enable_seqscan", "off"),
        ("enable_bitmapscan", "off"),
        ("enable_parallel_append", "off"),
        ("jit", "off"),
    ];
    database::service_pool(url, "notifications", LIMITS, &plans)
}

pub(crate) async fn migrate(pool: &Pool) -> Result<(), MigrateError> {
    database::migrate(pool.inner(), sqlx::migrate!()).await
}
