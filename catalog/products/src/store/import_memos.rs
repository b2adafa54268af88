//! What an import remembers about each product. Any later change of the product voids it.

use std::collections::HashMap;

use sqlx::{PgConnection, PgExecutor};
use uuid::Uuid;

pub struct ImportMemo {
    pub product: Uuid,
    pub version: i64,
    /// Only the import reads this.
    pub bytes: Vec<u8>,
}

/// Returns the valid memos by the handles of their products.
pub async fn import_memos(
    sql: impl PgExecutor<'_>,
    handles: &[&str],
) -> Result<HashMap<String, Vec<u8>>, sqlx::Error> {
    // With a join, PostgreSQL would read all memos for each batch until it has statistics.
    let find = "select handle, (select memo from import_memo where product_id = id and import_memo.version = product.version)
         from product where handle = any($1)";
    let found: Vec<(String, Option<Vec<u8>>)> =
        sqlx::query_as(find).bind(handles).fetch_all(sql).await?;
    let valid = |(handle, memo): (String, Option<Vec<u8>>)| Some((handle, memo?));
    Ok(found.into_iter().filter_map(valid).collect())
}

pub async fn save_import_memos(
    sql: &mut PgConnection,
    memos: &[ImportMemo],
) -> Result<(), sqlx::Error> {
    if memos.is_empty() {
        return Ok(());
    }
    let save = "insert into import_memo select * from unnest($1::uuid[], $2::bigint[], $3::bytea[]) order by 1
         on conflict (product_id) do update set version = excluded.version, memo = excluded.memo";
    sqlx::query(save)
        .bind(Vec::from_iter(memos.iter().map(|memo| memo.product)))
        .bind(Vec::from_iter(memos.iter().map(|memo| memo.version)))
        .bind(Vec::from_iter(memos.iter().map(|memo| &memo.bytes[..])))
        .execute(sql)
        .await
        .map(drop)
}
