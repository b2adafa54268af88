//! The connection to PostgreSQL.

use std::time::Duration;

use sqlx::{AssertSqlSafe, SqlSafeStr, migrate::MigrateError};
use storefront_service::database::{self, Pool, PoolLimits};

use crate::upgrade;

/// A server has two pools: one for the search index, and one for everything else.
const LIMITS: PoolLimits = PoolLimits {
    connections: 4,
    patience: Duration::from_secs(5),
    statement: None,
};

/// Creates a pool that connects at its first use.
pub fn pool(url: &str) -> Result<Pool, sqlx::Error> {
    // PostgreSQL expects thousands of products for each SKU that it looks up. In a large shop, it
    // would compile such a query, which takes a hundred times as long as running it.
    let no_compiler = ("jit", "off");
    // A search notes which of a million products have a word. With less memory, it notes only their
    // pages, and reads all products there.
    let memory = ("work_mem", "32MB");
    database::service_pool(url, "catalog", LIMITS, &[no_compiler, memory])
}

pub async fn migrate(pool: &Pool) -> Result<(), MigrateError> {
    let mut migrations = sqlx::migrate!("../migrations");
    let has_lz4 = "select 'lz4' = any(enumvals) from pg_settings
        where name = 'default_toast_compression'";
    let has_lz4: Option<bool> = sqlx::query_scalar(has_lz4).fetch_optional(pool).await?;
    if has_lz4 == Some(false) {
        // Such a server uses its slower compression. The checksums stay those of the files, so the
        // database can move to another server.
        for migration in migrations.migrations.to_mut() {
            let sql = migration.sql.as_str().replace(" compression lz4", "");
            migration.sql = AssertSqlSafe(sql).into_sql_str();
        }
    }
    database::migrate(pool.inner(), migrations).await?;
    Ok(upgrade::run(pool).await?)
}

/// The error of a command or an import for a failed query. Only a transient error is an outage.
pub fn query_failed(error: sqlx::Error) -> anyhow::Error {
    let context = match database::is_transient(&error) {
        true => "PostgreSQL does not answer",
        false => "a database query failed",
    };
    anyhow::Error::new(error).context(context)
}
