//! Rows of PostgreSQL as orders.

use orders_api::{Address, Order, OrderLine, OrderStatus, order_number};
use orders_pricing::Priced;
use serde::Deserialize;
use sqlx::{FromRow, types::Json};
use storefront_types::{Money, OrderId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::state::OrderState;

/// A row of `shop_order` with its items.
#[derive(FromRow)]
pub(crate) struct OrderRow {
    id: Uuid,
    price: Json<Priced>,
    delivery_address: Json<Address>,
    placed_at: OffsetDateTime,
    status: String,
    items: Json<Vec<ItemRow>>,
}

/// A row of `order_item`.
#[derive(Deserialize)]
struct ItemRow {
    sku: Sku,
    title: String,
    quantity: u32,
    unit_amount: i64,
}

pub(crate) fn order(row: OrderRow) -> Order {
    let id = OrderId::new(row.id);
    Order {
        id,
        number: order_number(id),
        status: OrderStatus::parse(&row.status).unwrap_or(OrderStatus::Placed),
        lines: row
            .items
            .0
            .into_iter()
            .map(|item| line(item, &row.price))
            .collect(),
        cost: row.price.cost(),
        shipping_amount: None,
        shipping_tax: None,
        delivery_address: row.delivery_address.0,
        billing: row.price.billing.clone(),
        placed_at: row.placed_at,
        parcels: Vec::new(),
        refunds: Vec::new(),
        returns: Vec::new(),
        // The order may have changed since, so a single order is read with its history.
        payment: OrderState::first_payment(&row.price, id, row.placed_at),
        pick_up: row.price.pick_up(None),
        withdrawal: None,
        withdrawals: Vec::new(),
        return_address: String::new(),
        digital: Vec::new(),
        link: None,
    }
}

fn line(item: ItemRow, priced: &Priced) -> OrderLine {
    OrderLine {
        seller: priced.sellers.get(&item.sku).cloned(),
        no_withdrawal: priced.no_withdrawal.contains(&item.sku),
        sku: item.sku,
        title: item.title,
        quantity: item.quantity,
        unit_price: Money::new(item.unit_amount, priced.quote.currency),
        cancelled: 0,
        backordered: 0,
        amount: None,
        tax: None,
        tax_ppm: None,
    }
}
