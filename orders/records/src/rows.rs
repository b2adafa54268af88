//! Rows of PostgreSQL as orders.

use std::collections::BTreeMap;

use orders_api::{Address, Order, OrderLine, OrderStatus, order_number};
use orders_pricing::Priced;
use sqlx::types::Json;
use storefront_types::{Currency, Money, OrderId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::state::OrderState;

/// A row of `shop_order`.
pub(crate) struct OrderRow {
    pub(crate) id: Uuid,
    pub(crate) price: Json<Priced>,
    pub(crate) delivery_address: Json<Address>,
    pub(crate) placed_at: OffsetDateTime,
    pub(crate) status: String,
}

/// A row of `order_item`.
pub(crate) struct ItemRow {
    pub(crate) order_id: Uuid,
    pub(crate) sku: String,
    pub(crate) title: String,
    pub(crate) quantity: i64,
    pub(crate) unit_amount: i64,
}

fn unreadable(error: impl std::error::Error + Send + Sync + 'static) -> sqlx::Error {
    sqlx::Error::Decode(Box::new(error))
}

/// `items` are sorted by position.
pub(crate) fn order<'a>(
    row: &OrderRow,
    items: impl Iterator<Item = &'a ItemRow>,
) -> Result<Order, sqlx::Error> {
    let currency = row.price.quote.currency;
    let id = OrderId::new(row.id);
    Ok(Order {
        id,
        number: order_number(id),
        status: OrderStatus::parse(&row.status).unwrap_or(OrderStatus::Placed),
        lines: items
            .map(|item| line(item, currency, &row.price.sellers))
            .collect::<Result<_, _>>()?,
        cost: row.price.cost(),
        delivery_address: row.delivery_address.0.clone(),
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
    })
}

fn line(
    item: &ItemRow,
    currency: Currency,
    sellers: &BTreeMap<Sku, String>,
) -> Result<OrderLine, sqlx::Error> {
    let sku = Sku::parse(&item.sku).map_err(unreadable)?;
    Ok(OrderLine {
        seller: sellers.get(&sku).cloned(),
        sku,
        title: item.title.clone(),
        quantity: u32::try_from(item.quantity).map_err(unreadable)?,
        unit_price: Money::new(item.unit_amount, currency),
        cancelled: 0,
        backordered: 0,
    })
}
