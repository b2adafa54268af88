//! Carts in PostgreSQL, many in one statement.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use orders_db::{Batched, Batcher, Connections, DatabaseError, bisecting, within};
use sqlx::types::Json;
use storefront_types::ShopperId;
use time::OffsetDateTime;
use uuid::Uuid;

use super::CartRecord;

/// Carts in one statement. 256 carts of at most 12 KiB are 3 MiB; typical ones are 100 KiB.
pub(super) const MAX_BATCH: usize = 256;

/// Idle carts end after 30 days, like the tokens that open them.
const IDLE_DAYS: i64 = 30;

/// Carts that one statement deletes, so that it holds few locks.
const DELETE_AT_ONCE: i64 = 500;

/// Cheap to clone. Concurrent reads share statements.
#[derive(Clone)]
pub(super) struct CartTable {
    sql: Connections,
    reads: Batcher<ShopperId, Option<CartRecord>>,
}

/// A new version of a cart that has the version `base` in PostgreSQL. 0 means that PostgreSQL does
/// not have the cart.
#[derive(Clone, Debug)]
pub(super) struct Save {
    pub(super) shopper: ShopperId,
    pub(super) base: i64,
    pub(super) record: CartRecord,
}

impl CartTable {
    pub(super) fn new(sql: Connections) -> Self {
        let reading = sql.clone();
        let read = move |shoppers: Arc<Vec<ShopperId>>| {
            let sql = reading.clone();
            async move { read_each(&sql, &shoppers).await }
        };
        Self {
            sql,
            reads: Batcher::start("cart-read", MAX_BATCH, 1, read),
        }
    }

    pub(super) async fn read(
        &self,
        shopper: ShopperId,
    ) -> Result<Option<CartRecord>, DatabaseError> {
        self.reads.load(shopper).await
    }

    pub(super) async fn read_all(&self, shoppers: &[ShopperId]) -> Batched<Option<CartRecord>> {
        read_each(&self.sql, shoppers).await
    }

    /// Returns whether each cart was written. The others have another version in PostgreSQL.
    pub(super) async fn save(&self, carts: &[Save]) -> Batched<bool> {
        bisecting(carts, |carts| async move {
            let saved = save(&self.sql, carts).await?;
            Ok(carts
                .iter()
                .map(|cart| saved.contains(&cart.shopper))
                .collect())
        })
        .await
    }
}

async fn read_each(sql: &Connections, shoppers: &[ShopperId]) -> Batched<Option<CartRecord>> {
    bisecting(shoppers, |shoppers| async move {
        let found = read(sql, shoppers).await?;
        Ok(shoppers.iter().map(|id| found.get(id).cloned()).collect())
    })
    .await
}

async fn read(
    sql: &Connections,
    shoppers: &[ShopperId],
) -> Result<BTreeMap<ShopperId, CartRecord>, sqlx::Error> {
    let ids: Vec<Uuid> = shoppers.iter().map(|shopper| shopper.uuid()).collect();
    let found = sqlx::query!(
        r#"select shopper_id, version, record as "record: Json<CartRecord>" from cart where shopper_id = any($1)"#,
        &ids
    );
    let rows = found.fetch_all(sql).await?.into_iter();
    Ok(rows
        .map(|row| {
            (
                ShopperId::new(row.shopper_id),
                CartRecord {
                    version: row.version,
                    ..row.record.0
                },
            )
        })
        .collect())
}

async fn save(sql: &Connections, carts: &[Save]) -> Result<BTreeSet<ShopperId>, sqlx::Error> {
    // Instances that save the same carts lock them in the same order.
    let mut carts: Vec<&Save> = carts.iter().collect();
    carts.sort_by_key(|cart| cart.shopper);
    let ids: Vec<Uuid> = carts.iter().map(|cart| cart.shopper.uuid()).collect();
    let bases: Vec<i64> = carts.iter().map(|cart| cart.base).collect();
    let versions: Vec<i64> = carts.iter().map(|cart| cart.record.version).collect();
    let records: Vec<String> = carts
        .iter()
        .map(|cart| serde_json::to_string(&cart.record).unwrap_or_default())
        .collect();
    let saved = sqlx::query_scalar!(
        r#"with line as (
               select id, base, version, record::jsonb
               from unnest($1::uuid[], $2::bigint[], $3::bigint[], $4::text[]) as line (id, base, version, record)
           ), changed as (
               update cart set version = line.version, record = line.record, changed_on = (now() at time zone 'utc')::date
               from line where cart.shopper_id = line.id and cart.version = line.base
               returning cart.shopper_id
           ), added as (
               insert into cart (shopper_id, version, record) select id, version, record from line where base = 0
               on conflict do nothing
               returning shopper_id
           )
           select shopper_id as "shopper_id!" from changed union all select shopper_id from added"#,
        &ids,
        &bases,
        &versions,
        &records,
    );
    Ok(saved
        .fetch_all(sql)
        .await?
        .into_iter()
        .map(ShopperId::new)
        .collect())
}

/// Deletes some carts whose last change is 30 days old. Returns their number.
pub(crate) async fn delete_idle(
    sql: &Connections,
    now: OffsetDateTime,
) -> Result<u64, DatabaseError> {
    let delete = sqlx::query!(
        "with idle as (select shopper_id, changed_on from cart where changed_on < $1 order by changed_on, shopper_id limit $2)
         delete from cart using idle where cart.shopper_id = idle.shopper_id and cart.changed_on = idle.changed_on",
        (now - time::Duration::days(IDLE_DAYS)).date(),
        DELETE_AT_ONCE,
    );
    Ok(within(delete.execute(sql)).await?.rows_affected())
}
