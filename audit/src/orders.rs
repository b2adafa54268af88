//! Streams all orders of PostgreSQL from one snapshot, and reads single orders.

use std::collections::BTreeMap;

use anyhow::Context;
use futures_util::{Stream, StreamExt, TryStreamExt};
use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection, Row, postgres::PgRow};
use uuid::Uuid;

use crate::{
    comparison::{OrderRecord, lines},
    merge::{merge, runs},
};

const ORDERS: &str =
    "select id, (extract(epoch from placed_at) * 1000)::bigint from shop_order order by id";

const ITEMS: &str = "select order_id, sku, quantity from order_item order by order_id";

const BEGIN: &str = "begin isolation level repeatable read, read only";

/// Without these settings, PostgreSQL reads two million items in random order through an index. A
/// sequential scan with a sort is faster. The sort of a million orders needs 190 MB. PostgreSQL
/// sorts larger tables on disk.
const PLAN: &str = "set local work_mem = '256MB'; set local enable_indexscan = off; set local enable_indexonlyscan = off";

const OF_IDS: &str = "
    select id, (select (extract(epoch from placed_at) * 1000)::bigint from shop_order where shop_order.id = wanted.id) as placed_at_ms,
           array(select sku from order_item where order_id = wanted.id order by position) as skus,
           array(select quantity from order_item where order_id = wanted.id order by position) as quantities
    from unnest($1::uuid[]) as wanted (id)";

/// Two sessions with the same snapshot. They sort orders and items in parallel.
pub(crate) struct Snapshot {
    orders: PgConnection,
    items: PgConnection,
}

impl Snapshot {
    pub(crate) async fn open(url: &str) -> anyhow::Result<Self> {
        let sessions = tokio::try_join!(PgConnection::connect(url), PgConnection::connect(url));
        let (mut orders, mut items) = sessions.context("cannot reach PostgreSQL")?;
        orders.execute(BEGIN).await?;
        let moment: String = sqlx::query_scalar("select pg_export_snapshot()")
            .fetch_one(&mut orders)
            .await?;
        items.execute(BEGIN).await?;
        // The server generates this name. It has only digits, letters and dashes.
        items
            .execute(AssertSqlSafe(format!(
                "set transaction snapshot '{moment}'"
            )))
            .await?;
        for session in [&mut orders, &mut items] {
            session.execute(PLAN).await?;
        }
        Ok(Self { orders, items })
    }

    /// Units of each SKU in the orders that `orders archive` has moved into files.
    pub(crate) async fn archived_units(&mut self) -> anyhow::Result<BTreeMap<String, u64>> {
        let archived = sqlx::query_as::<_, (String, i64)>("select sku, units from archived_units");
        let archived = archived
            .fetch_all(&mut self.orders)
            .await
            .context("cannot read the archived units")?;
        Ok(archived
            .into_iter()
            .map(|(sku, units)| (sku, unsigned(units)))
            .collect())
    }

    /// Orders with their items, sorted by id, including orders without items and items without an
    /// order. PostgreSQL sends nothing before it has sorted everything.
    pub(crate) fn records(
        &mut self,
    ) -> impl Stream<Item = anyhow::Result<OrderRecord>> + Send + '_ {
        let orders = sqlx::query_as::<_, (Uuid, i64)>(ORDERS).fetch(&mut self.orders);
        let items = sqlx::query_as::<_, (Uuid, String, i64)>(ITEMS).fetch(&mut self.items);
        let items = runs(items.map_ok(|(order, sku, units)| (order, (sku, units))));
        let pairs = merge(orders, items, |(id, _)| *id, |(id, _)| *id);
        pairs.map(|pair| {
            pair.map(|(order, items)| placed(order, items))
                .context("cannot read the orders in PostgreSQL")
        })
    }
}

fn unsigned(number: i64) -> u64 {
    u64::try_from(number).unwrap_or_default()
}

/// At least one of the arguments is `Some`.
fn placed(order: Option<(Uuid, i64)>, items: Option<(Uuid, Vec<(String, i64)>)>) -> OrderRecord {
    let id = order
        .map(|(id, _)| id)
        .or(items.as_ref().map(|(id, _)| *id))
        .unwrap_or_default();
    let items = items
        .map(|(_, items)| items)
        .unwrap_or_default()
        .into_iter();
    OrderRecord {
        id,
        placed_at_ms: order.map(|(_, at_ms)| unsigned(at_ms)),
        lines: lines(items.map(|(sku, units)| (sku, unsigned(units)))),
    }
}

/// Reads the current state of these orders. Leaves out those that PostgreSQL does not have.
pub(crate) async fn of_ids(
    sql: &mut PgConnection,
    ids: &[Uuid],
) -> anyhow::Result<BTreeMap<Uuid, OrderRecord>> {
    let rows = sqlx::query(OF_IDS)
        .bind(ids)
        .fetch_all(sql)
        .await
        .context("cannot reach PostgreSQL")?;
    let records = rows
        .iter()
        .map(record)
        .collect::<Result<Vec<OrderRecord>, sqlx::Error>>()?;
    let known = records
        .into_iter()
        .filter(|record| record.placed_at_ms.is_some() || !record.lines.is_empty());
    Ok(known.map(|record| (record.id, record)).collect())
}

fn record(row: &PgRow) -> Result<OrderRecord, sqlx::Error> {
    let skus: Vec<String> = row.try_get("skus")?;
    let quantities: Vec<i64> = row.try_get("quantities")?;
    Ok(OrderRecord {
        id: row.try_get("id")?,
        placed_at_ms: row.try_get::<Option<i64>, _>("placed_at_ms")?.map(unsigned),
        lines: lines(skus.into_iter().zip(quantities.into_iter().map(unsigned))),
    })
}
