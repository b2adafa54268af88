//! Whether the shop takes orders while it has no payment method.

use orders_db::{Connections, DatabaseError, within};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::{Connection, PgConnection};
use storefront_service::audit::{self, VersionConflict};
use utoipa::ToSchema;

/// The object in the log of changes.
const OBJECT: (&str, &str) = ("checkout_settings", "shop");

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CheckoutSettingsFields {
    /// Without a payment provider, a market takes no orders until it has a manual payment method.
    pub(crate) requires_payment_method: bool,
}

/// Makes a new shop wait for its first payment method, unless its owner has chosen already.
pub(crate) async fn require_payment_method(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    let update = sqlx::query(
        "update checkout_settings set requires_payment_method = true, version = nextval('setting_version')
         where version = 0",
    );
    update.execute(sql).await.map(drop)
}

/// The fields with their version.
pub(crate) async fn read(
    sql: &Connections,
) -> Result<(CheckoutSettingsFields, i64), DatabaseError> {
    let row = sqlx::query_as::<_, (bool, i64)>(
        "select requires_payment_method, version from checkout_settings",
    );
    let (requires_payment_method, version) = within(row.fetch_one(sql)).await?;
    let fields = CheckoutSettingsFields {
        requires_payment_method,
    };
    Ok((fields, version))
}

/// Returns the new version, or `None` if the fields no longer have the version `seen`.
pub(crate) async fn save(
    sql: &Connections,
    (before, seen): (CheckoutSettingsFields, i64),
    after: CheckoutSettingsFields,
) -> Result<Option<i64>, DatabaseError> {
    let old = json!(before);
    let new = json!(after);
    within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        let version: Option<i64> = sqlx::query_scalar(
            "update checkout_settings set requires_payment_method = $2, version = nextval('setting_version')
             where version = $1 returning version",
        )
        .bind(seen)
        .bind(after.requires_payment_method)
        .fetch_optional(&mut *transaction)
        .await?;
        if let Some(version) = version {
            let from = Some((seen, &old));
            audit::record_change(&mut transaction, OBJECT, from, Some((version, &new))).await?;
        }
        transaction.commit().await?;
        Ok(version)
    })
    .await
}

/// Explains why the fields no longer have the version `seen`.
pub(crate) async fn conflict(
    sql: &Connections,
    seen: i64,
) -> Result<VersionConflict, DatabaseError> {
    let (_, current) = read(sql).await?;
    within(async {
        let mut sql = sql.acquire().await?;
        audit::version_conflict(&mut sql, OBJECT, seen, current).await
    })
    .await
}
