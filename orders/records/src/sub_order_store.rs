//! Stores the status of each sub-order, for the lists of its seller.

use orders_api::{OrderStatus, ReturnState};
use sqlx::{AssertSqlSafe, PgConnection};

use crate::{aggregate::OrderAggregate, columns::NewOrder};

/// Notes the sub-orders of a new order. Safe to repeat, also after the order has changed.
pub(crate) async fn begin(sql: &mut PgConnection, order: &NewOrder) -> sqlx::Result<()> {
    let order = OrderAggregate::placed(order.id, &order.content);
    write(sql, &order, "nothing").await
}

/// Notes the state of the sub-orders after a change.
pub(crate) async fn follow(sql: &mut PgConnection, order: &OrderAggregate) -> sqlx::Result<()> {
    if order.state.sub_orders.is_empty() {
        return Ok(());
    }
    let upsert = "update set status = $6, due_at = $10, expects_return = $11, shop_ships = $12";
    write(sql, order, upsert).await
}

async fn write(
    sql: &mut PgConnection,
    aggregate: &OrderAggregate,
    on_conflict: &'static str,
) -> sqlx::Result<()> {
    let order = aggregate.order();
    let mut parts = order.cost.parts.iter();
    let shop_ships =
        parts.any(|sub_order| sub_order.goods.seller.is_none() && sub_order.due_at.is_some());
    for sub_order in &order.cost.parts {
        let Some(seller) = &sub_order.goods.seller else {
            continue;
        };
        let skus = &sub_order.goods.skus;
        let lines = || order.lines.iter().filter(|line| skus.contains(&line.sku));
        let expects_return = order.returns.iter().any(|request| {
            let mut units = request.lines.iter();
            request.state == ReturnState::Requested && units.any(|units| skus.contains(&units.sku))
        });
        let units: i64 = lines().map(|line| i64::from(line.quantity)).sum();
        let title = lines().next().map_or("", |line| line.title.as_str());
        let insert = format!(
            "insert into seller_part (order_id, seller, name, number, placed_at, status, total, units, title, due_at, expects_return, shop_ships)
             values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12) on conflict (order_id, seller) do {on_conflict}"
        );
        sqlx::query(AssertSqlSafe(insert))
            .bind(order.id.uuid())
            .bind(seller.as_str())
            .bind(sub_order.goods.name.as_deref().unwrap_or_default())
            .bind(&order.number)
            .bind(order.placed_at)
            .bind(sub_order.status.unwrap_or(OrderStatus::Placed).as_str())
            .bind(sub_order.total.amount())
            .bind(units)
            .bind(title)
            .bind(sub_order.due_at)
            .bind(expects_return)
            .bind(shop_ships)
            .execute(&mut *sql)
            .await?;
    }
    Ok(())
}
