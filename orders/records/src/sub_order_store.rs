//! Stores the status of each sub-order, for the lists of its seller.

use orders_api::{OrderStatus, ReturnState};
use serde::Serialize;
use sqlx::{PgConnection, types::Json};
use storefront_types::OrderId;
use time::OffsetDateTime;

use crate::{aggregate::OrderAggregate, columns::NewOrder};

#[derive(Serialize)]
pub(crate) struct Row {
    order_id: OrderId,
    seller: String,
    name: String,
    number: String,
    #[serde(with = "time::serde::rfc3339")]
    placed_at: OffsetDateTime,
    status: &'static str,
    total: i64,
    units: i64,
    title: String,
    #[serde(with = "time::serde::rfc3339::option")]
    due_at: Option<OffsetDateTime>,
    expects_return: bool,
    shop_ships: bool,
}

/// The rows of new orders.
pub(crate) fn placed(orders: &[NewOrder]) -> Vec<Row> {
    orders
        .iter()
        .filter(|order| !order.content.priced.quote.parts.is_empty())
        .flat_map(|order| rows(&OrderAggregate::placed(order.id, &order.content)))
        .collect()
}

/// Notes the state of the sub-orders after a change.
pub(crate) async fn follow(sql: &mut PgConnection, order: &OrderAggregate) -> sqlx::Result<()> {
    if order.state.sub_orders.is_empty() {
        return Ok(());
    }
    let upsert = sqlx::query(
        "insert into seller_part (order_id, seller, name, number, placed_at, status, total, units, title, due_at, expects_return, shop_ships)
         select order_id, seller, name, number, placed_at, status, total, units, title, due_at, expects_return, shop_ships
         from jsonb_populate_recordset(null::seller_part, $1)
         on conflict (order_id, seller) do update set status = excluded.status, due_at = excluded.due_at,
             expects_return = excluded.expects_return, shop_ships = excluded.shop_ships",
    );
    upsert.bind(Json(rows(order))).execute(sql).await.map(drop)
}

fn rows(aggregate: &OrderAggregate) -> Vec<Row> {
    let mut rows = Vec::new();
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
        rows.push(Row {
            order_id: order.id,
            seller: seller.as_str().to_owned(),
            name: sub_order.goods.name.clone().unwrap_or_default(),
            number: order.number.clone(),
            placed_at: order.placed_at,
            status: sub_order.status.unwrap_or(OrderStatus::Placed).as_str(),
            total: sub_order.total.amount(),
            units,
            title: title.to_owned(),
            due_at: sub_order.due_at,
            expects_return,
            shop_ships,
        });
    }
    rows
}
