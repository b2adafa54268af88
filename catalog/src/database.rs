//! The connection to PostgreSQL.

use std::time::Duration;

use sqlx::{PgPool, migrate::MigrateError};
use storefront_service::database::{self, PoolLimits};

use crate::category_addresses;

/// A server has two pools: one for the search index, and one for everything else.
const LIMITS: PoolLimits = PoolLimits {
    connections: 4,
    patience: Duration::from_secs(5),
    statement: None,
};

/// Creates a pool that connects at its first use.
pub(crate) fn pool(url: &str) -> Result<PgPool, sqlx::Error> {
    // PostgreSQL expects thousands of products for each SKU that it looks up. In a large shop, it
    // would compile such a query, which takes a hundred times as long as running it.
    database::pool_with(url, "catalog", LIMITS, &[("jit", "off")])
}

pub(crate) async fn migrate(pool: &PgPool) -> Result<(), MigrateError> {
    database::migrate(pool, sqlx::migrate!()).await?;
    Ok(category_addresses::keep_settings(pool).await?)
}
