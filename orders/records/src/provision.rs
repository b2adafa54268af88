//! Remembers the paid orders whose digital goods are due. `digital` provides the goods.
//!
//! The transaction that pays an order also writes its row, so a crash loses none.

use std::time::Duration;

use orders_db::{Connections, DatabaseError, within};
use sqlx::PgConnection;
use storefront_types::OrderId;
use uuid::Uuid;

/// Orders of one pass.
const BATCH_SIZE: i64 = 20;

/// Other instances leave a claimed order alone for this time.
const LEASE: Duration = Duration::from_secs(10);

/// Longest wait between two attempts. The merchant may have forgotten to upload a file.
const LONGEST_WAIT_S: f64 = 60.0;

/// Makes the digital goods of these orders due, unless the shoppers have them.
pub(crate) async fn want(sql: &mut PgConnection, orders: &[OrderId]) -> Result<(), sqlx::Error> {
    if orders.is_empty() {
        return Ok(());
    }
    let ids: Vec<Uuid> = orders.iter().map(|order| order.uuid()).collect();
    let want = "insert into provision (order_id) select unnest($1::uuid[])
         on conflict (order_id) do update set due_at = now() where provision.done_at is null";
    sqlx::query(want).bind(ids).execute(sql).await.map(drop)
}

/// Makes the digital goods of an order follow its money, which has left or come back.
pub(crate) async fn want_again(sql: &mut PgConnection, order: OrderId) -> sqlx::Result<()> {
    let want =
        sqlx::query("update provision set done_at = null, due_at = now() where order_id = $1");
    want.bind(order.uuid()).execute(sql).await.map(drop)
}

/// Frees the keys of a cancelled order. After PostgreSQL went back in time, an unpaid one can have some.
pub(crate) async fn want_keys_back(sql: &mut PgConnection, order: OrderId) -> sqlx::Result<()> {
    let want = sqlx::query(
        "insert into provision (order_id) select order_id from licence_key where order_id = $1 limit 1 on conflict do nothing",
    );
    want.bind(order.uuid()).execute(sql).await.map(drop)
}

/// Makes the digital goods of a paid order due, unless they were due before. An older payment
/// may have left no such row.
pub async fn want_late(sql: &Connections, order: OrderId) -> Result<(), DatabaseError> {
    let want = sqlx::query("insert into provision (order_id) values ($1) on conflict do nothing");
    within(want.bind(order.uuid()).execute(sql)).await.map(drop)
}

/// Claims orders whose goods are due.
pub async fn claim(sql: &Connections) -> Result<Vec<OrderId>, DatabaseError> {
    let claim = sqlx::query_scalar::<_, Uuid>(
        "update provision set attempts = attempts + 1, due_at = now() + make_interval(secs => $2)
         where order_id in (select order_id from provision where done_at is null and due_at <= now()
                            order by due_at limit $1 for update skip locked)
         returning order_id",
    );
    let claim = claim.bind(BATCH_SIZE).bind(LEASE.as_secs_f64());
    let ids = within(claim.fetch_all(sql)).await?;
    Ok(ids.into_iter().map(OrderId::new).collect())
}

/// The shopper has everything, or the order ended. An order that became due again after its claim
/// stays due.
pub async fn done(sql: &Connections, order: OrderId) -> Result<(), DatabaseError> {
    let done =
        sqlx::query("update provision set done_at = now() where order_id = $1 and due_at > now()");
    within(done.bind(order.uuid()).execute(sql)).await.map(drop)
}

/// Tries again after a time that grows with the attempts.
pub async fn put_off(sql: &Connections, order: OrderId) -> Result<(), DatabaseError> {
    let put_off = sqlx::query(
        "update provision set due_at = now() + make_interval(secs => least(0.5 * 2.0 ^ least(attempts, 10), $2))
         where order_id = $1",
    );
    let put_off = put_off.bind(order.uuid()).bind(LONGEST_WAIT_S);
    within(put_off.execute(sql)).await.map(drop)
}
