//! Keeps this version from migrating a database that an outdated instance still uses.

use sqlx::PgConnection;

use crate::DatabaseError;

/// Releases before `fcc32fc4` call their pool `orders`, and their jobs keep it open.
pub(crate) async fn refuse_outdated_instances(sql: &mut PgConnection) -> Result<(), DatabaseError> {
    let is_connected = sqlx::query_scalar::<_, bool>(
        "select exists (select from pg_stat_activity where datname = current_database() and application_name = 'orders')",
    );
    if is_connected.persistent(false).fetch_one(sql).await? {
        return Err(DatabaseError::OutdatedInstance);
    }
    Ok(())
}
