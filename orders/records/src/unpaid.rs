//! Keeps the table of orders whose balance is not zero, with the expiry of unpaid ones.
//!
//! A trigger adds new orders without a payment method. Other triggers queue an order in `balance_due`
//! when its balance may have changed without a call of [`follow`].

use orders_api::PaymentMethod;
use orders_db::{Connections, DatabaseError, within};
use serde::Serialize;
use sqlx::{Connection, PgConnection};
use storefront_types::OrderId;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    aggregate::{self, OrderAggregate, lock},
    bill::Bill,
    columns::NewOrder,
    state::OrderState,
};

/// The `way` of an order without a payment method.
pub(crate) const NO_METHOD: &str = "none";

/// A row of `awaited_payment`.
#[derive(Serialize)]
pub(crate) struct Wait {
    order_id: OrderId,
    way: &'static str,
    missing: i64,
    #[serde(with = "time::serde::rfc3339::option")]
    until: Option<OffsetDateTime>,
    #[serde(with = "time::serde::rfc3339::option")]
    cancel_at: Option<OffsetDateTime>,
}

/// What those of the new orders wait for that are paid later.
pub(crate) fn placed(orders: &[NewOrder]) -> Vec<Wait> {
    let wait = |order: &NewOrder| {
        let priced = &order.content.priced;
        let bill = Bill::of(priced)?;
        let since = OrderState::placed(priced).time_to_pay_began(order.content.placed_at());
        Some(Wait {
            order_id: order.id,
            way: bill.way().as_str(),
            missing: priced.quote.to_pay,
            until: since.and_then(|since| bill.ends_at(since)),
            cancel_at: since.and_then(|since| bill.cancels_at(since)),
        })
    };
    orders.iter().filter_map(wait).collect()
}

/// Notes what an order waits for now. Needs the order's lock.
pub(crate) async fn follow(sql: &mut PgConnection, order: &OrderAggregate) -> sqlx::Result<()> {
    let after = &order.state;
    let missing = after.balance();
    if missing == 0 {
        let done = sqlx::query("delete from awaited_payment where order_id = $1");
        return done.bind(order.id.uuid()).execute(sql).await.map(drop);
    }
    let bill = after.bill.as_ref();
    let since = after.time_to_pay_began(order.placed_at);
    let since = since.filter(|_| missing > 0);
    let wait = Wait {
        order_id: order.id,
        way: match bill {
            Some(bill) => bill.way().as_str(),
            None if order.has_provider() => PaymentMethod::Online.as_str(),
            None => NO_METHOD,
        },
        missing,
        until: since.and_then(|since| bill?.ends_at(since)),
        cancel_at: since
            .filter(|_| after.may_expire())
            .and_then(|since| bill?.cancels_at(since)),
    };
    let upsert = "insert into awaited_payment (order_id, way, missing, until, cancel_at) values ($1, $2, $3, $4, $5)
                  on conflict (order_id) do update set missing = $3, until = $4, cancel_at = $5";
    let upsert = sqlx::query(upsert)
        .bind(wait.order_id.uuid())
        .bind(wait.way)
        .bind(wait.missing)
        .bind(wait.until)
        .bind(wait.cancel_at);
    upsert.execute(sql).await.map(drop)
}

/// Computes the row of an order again.
pub(crate) async fn refresh(sql: &Connections, order: OrderId) -> Result<(), DatabaseError> {
    within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        lock(&mut transaction, order).await?;
        // First, so that a change which the read misses stays in the queue.
        let done = sqlx::query("delete from balance_due where order_id = $1");
        done.bind(order.uuid()).execute(&mut *transaction).await?;
        if let Some(order) = aggregate::read(&mut transaction, order).await? {
            follow(&mut transaction, &order).await?;
        }
        transaction.commit().await
    })
    .await
}

/// Returns orders whose row may be outdated.
pub(crate) async fn outdated(sql: &Connections, limit: i64) -> Result<Vec<OrderId>, DatabaseError> {
    let due = sqlx::query_scalar::<_, Uuid>("select order_id from balance_due limit $1");
    let due = within(due.bind(limit).fetch_all(sql)).await?;
    Ok(due.into_iter().map(OrderId::new).collect())
}
