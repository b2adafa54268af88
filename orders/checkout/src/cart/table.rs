//! Carts in PostgreSQL, many in one statement.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use orders_db::{
    Batched, Batcher, Connections, DatabaseError, Timing, after_sale, bisecting, until_outage,
    within,
};
use sqlx::{PgConnection, PgExecutor, types::Json};
use storefront_service::database::Held;
use storefront_types::{OrderId, Region, ShopperId, Sku};
use time::OffsetDateTime;
use tokio::sync::Mutex;
use uuid::Uuid;

use super::{CartRecord, Units};

/// Carts in one statement. 256 carts of at most 12 KiB are 3 MiB; typical ones are 100 KiB.
pub(super) const MAX_BATCH: usize = 256;

/// Reads overlap only if the primary is on another continent.
const READ_LANES: usize = 4;
const READ_TIMING: Timing = Timing {
    overlap_after: Duration::from_millis(30),
    spacing: Duration::ZERO,
};

/// Idle carts end after 30 days, like the tokens that open them.
const IDLE_DAYS: i64 = 30;

/// Carts that one statement deletes, so that it holds few locks.
const DELETE_BATCH_SIZE: i64 = 500;

/// What carts need from PostgreSQL.
#[async_trait]
pub trait CartRows: Send + Sync {
    async fn read(&self, shopper: ShopperId) -> Result<Option<CartRecord>, DatabaseError>;

    async fn read_all(&self, shoppers: &[ShopperId]) -> Batched<Option<CartRecord>>;

    /// Returns whether each cart was written. The others have another version in PostgreSQL. For a
    /// cart that is away, also notes a failover of its home region, at most once a second.
    async fn save(&self, carts: &[Save]) -> Batched<bool>;

    /// The time since the last failover of a region.
    async fn failover_age_ms(&self, region: &Region) -> Result<Option<i64>, DatabaseError>;

    /// Makes the next reads and saves take one round trip each.
    async fn warm_up(&self) -> Result<(), DatabaseError> {
        Ok(())
    }

    /// The units of the orders with these ids.
    async fn ordered_units(
        &self,
        ids: &[OrderId],
    ) -> Result<BTreeMap<OrderId, Units>, DatabaseError>;
}

/// Concurrent reads share statements.
pub struct CartTable {
    sql: Connections,
    reads: Batcher<ShopperId, Option<CartRecord>>,
    /// The connection of the failover poll. If the poll had to wait for one, its lease would end, and
    /// every cart request would add its own read to the queue.
    polling: Mutex<Option<Held>>,
}

/// A new version of a cart that has the version `base` in PostgreSQL. 0 means that PostgreSQL does
/// not have the cart.
#[derive(Clone, Debug)]
pub struct Save {
    pub shopper: ShopperId,
    pub base: i64,
    pub record: CartRecord,
}

impl CartTable {
    pub fn new(sql: Connections) -> Self {
        sql.rehearse_after_outage("carts", |sql| Box::pin(rehearse(sql)));
        let reading = sql.clone();
        let read = move |shoppers: Arc<Vec<ShopperId>>| {
            let sql = reading.clone();
            async move { read_each(&sql, &shoppers).await }
        };
        Self {
            sql,
            reads: Batcher::timed("cart-read", MAX_BATCH, READ_LANES, READ_TIMING, read),
            polling: Mutex::default(),
        }
    }
}

#[async_trait]
impl CartRows for CartTable {
    async fn read(&self, shopper: ShopperId) -> Result<Option<CartRecord>, DatabaseError> {
        until_outage(self.reads.load(shopper)).await
    }

    async fn read_all(&self, shoppers: &[ShopperId]) -> Batched<Option<CartRecord>> {
        if shoppers.is_empty() {
            return Vec::new();
        }
        read_each(&self.sql, shoppers).await
    }

    async fn save(&self, carts: &[Save]) -> Batched<bool> {
        if carts.is_empty() {
            return Vec::new();
        }
        bisecting(carts, |carts| async move {
            let saved = save(&self.sql, carts).await?;
            Ok(carts
                .iter()
                .map(|cart| saved.contains(&cart.shopper))
                .collect())
        })
        .await
    }

    async fn failover_age_ms(&self, region: &Region) -> Result<Option<i64>, DatabaseError> {
        let age = sqlx::query_scalar(
            "select (extract(epoch from clock_timestamp() - at) * 1000)::bigint from cart_failover where region = $1",
        );
        let mut polling = self.polling.lock().await;
        let kept = polling.take();
        within(async {
            let mut held = match kept {
                Some(held) => held,
                None => after_sale(self.sql.acquire_warm()).await?,
            };
            let age = age.bind(region.as_str()).fetch_optional(&mut *held).await?;
            *polling = Some(held);
            Ok(age)
        })
        .await
    }

    async fn warm_up(&self) -> Result<(), DatabaseError> {
        Ok(self.sql.rehearse(|sql| Box::pin(rehearse(sql))).await?)
    }

    async fn ordered_units(
        &self,
        ids: &[OrderId],
    ) -> Result<BTreeMap<OrderId, Units>, DatabaseError> {
        let ids: Vec<Uuid> = ids.iter().map(|id| id.uuid()).collect();
        let items = sqlx::query!(
            "select order_id, sku, quantity from order_item where order_id = any($1)",
            &ids
        );
        let mut orders: BTreeMap<OrderId, Units> = BTreeMap::new();
        for item in within(items.fetch_all(&self.sql)).await? {
            let unreadable = |error| DatabaseError::from(sqlx::Error::Decode(error));
            let sku = Sku::parse(&item.sku).map_err(|error| unreadable(error.into()))?;
            let quantity =
                u32::try_from(item.quantity).map_err(|error| unreadable(error.into()))?;
            let units = orders.entry(OrderId::new(item.order_id)).or_default();
            units.push((sku, quantity));
        }
        Ok(orders)
    }
}

async fn rehearse(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    read(&mut *sql, &[]).await?;
    save(sql, &[]).await.map(drop)
}

async fn read_each(sql: &Connections, shoppers: &[ShopperId]) -> Batched<Option<CartRecord>> {
    bisecting(shoppers, |shoppers| async move {
        let found = read(sql, shoppers).await?;
        Ok(shoppers.iter().map(|id| found.get(id).cloned()).collect())
    })
    .await
}

async fn read(
    sql: impl PgExecutor<'_>,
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

async fn save(
    sql: impl PgExecutor<'_>,
    carts: &[Save],
) -> Result<BTreeSet<ShopperId>, sqlx::Error> {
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
           ), failover as (
               -- One save a second does this. Its lock on the region's row lasts until the standby has it.
               insert into cart_failover (region, at)
               select home, now() from (select distinct record->'away'->>'home' as home from line) homes
               where case
                   when home is null or exists (select from cart_failover where region = home and at > now() - interval '1 second') then false
                   else pg_try_advisory_xact_lock(hashtextextended('cart failover ' || home, floor(extract(epoch from now()))::bigint))
               end
               on conflict (region) do update set at = excluded.at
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
        DELETE_BATCH_SIZE,
    );
    Ok(within(delete.execute(sql)).await?.rows_affected())
}
