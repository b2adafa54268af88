//! `accounts create-api-key`. Whoever has the database's password needs no passkey.

use anyhow::{Context, anyhow};
use serde_json::json;
use storefront_service::audit;
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::{people::checked_name, secret, sign_in::KEY_PREFIX};
use crate::{config::CreateApiKeyArgs, database};

pub(crate) async fn create_api_key(args: &CreateApiKeyArgs) -> anyhow::Result<()> {
    let name =
        checked_name(&args.label).map_err(|_| anyhow!("--label needs 1 to 100 characters"))?;
    let permissions = args.permission_names();
    let secret = secret::new(KEY_PREFIX).map_err(|error| anyhow!("no random bytes: {error}"))?;
    let id = Uuid::now_v7();
    let pool = database::pool(&args.database.url)?;
    let mut sql = pool.begin().await.context("cannot reach PostgreSQL")?;
    sqlx::query(
        "insert into api_key (id, hash, name, permissions, expires_at) values ($1, $2, $3, $4, $5)",
    )
    .bind(id)
    .bind(secret::hash(&secret))
    .bind(&name)
    .bind(Vec::from_iter(permissions.iter().copied()))
    .bind(OffsetDateTime::now_utc() + Duration::days(args.days.into()))
    .execute(&mut *sql)
    .await
    .context("cannot save the key. It needs the database of an `accounts` that has started")?;
    let content = json!({"name": name, "permissions": permissions});
    let object = ("key", &*id.to_string());
    audit::record_change(&mut sql, object, None, Some((1, &content))).await?;
    sql.commit().await?;
    println!("{secret}");
    Ok(())
}
