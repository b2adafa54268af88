//! The outcome of a cart that an assistant handed to a shopper.

use inventory_api::ReservationState;
use orders_api::{BoughtCart, BoughtLine, CartFate};
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::{Priced, QuoteLine, Settings};
use orders_records::AcceptedOrder;
use sqlx::types::Json;
use storefront_types::OrderId;
use uuid::Uuid;

use super::estimate::is_for_order;
use crate::{
    cart::{ids, order_id},
    checkout::checkouts::Checkouts,
};

fn bought(order: OrderId, priced: &Priced, settings: &Settings) -> CartFate {
    let cost = priced.cost();
    let discounts = cost.discounts.iter();
    let discounts = discounts.filter(|discount| is_for_order(settings, &discount.id));
    let on_order: i64 = discounts.map(|discount| discount.amount.amount()).sum();
    let lines = priced.quote.lines.iter();
    let on_lines: i64 = lines.map(|line| line.subtotal - line.amount).sum();
    // An order does not keep which discount has lowered which line.
    let has_list_prices = on_order == on_lines;
    let line = |line: &QuoteLine| BoughtLine {
        sku: line.sku.clone(),
        quantity: line.quantity,
        unit_price: line.unit_price,
        amount: if has_list_prices {
            line.subtotal
        } else {
            line.amount
        },
    };
    CartFate::Bought(Box::new(BoughtCart {
        order,
        lines: priced.quote.lines.iter().map(line).collect(),
        cost,
    }))
}

/// The first of these orders, whoever bought it. The shopper may have signed in since.
async fn recorded(
    sql: &Connections,
    ids: &[OrderId],
    settings: &Settings,
) -> Result<Option<CartFate>, DatabaseError> {
    let ids: Vec<Uuid> = ids.iter().map(|id| id.uuid()).collect();
    let query = sqlx::query_as::<_, (Uuid, Json<Priced>)>(
        "select id, price from shop_order where id = any($1) order by array_position($1, id) limit 1",
    );
    let found = within(query.bind(ids).fetch_optional(sql)).await?;
    Ok(found.map(|(id, Json(priced))| bought(OrderId::new(id), &priced, settings)))
}

impl Checkouts {
    /// `None` if the services that would know do not answer.
    pub(crate) async fn cart_outcome(&self, sql: &Connections, cart: OrderId) -> Option<CartFate> {
        let ids = ids(cart);
        let settings = self.quotes.settings.get().await?;
        if let Ok(Some(cart_outcome)) = recorded(sql, &ids, &settings).await {
            return Some(cart_outcome);
        }
        for reservation in self.services.reservations(&ids).await.ok()? {
            let id = order_id(reservation.id);
            match reservation.state {
                ReservationState::Reserved => return Some(CartFate::Paying),
                ReservationState::Confirmed => {
                    return Some(bought(
                        id,
                        &AcceptedOrder::of(&reservation)?.priced,
                        &settings,
                    ));
                }
                // PostgreSQL got the order after the first look.
                ReservationState::Acknowledged => {
                    return recorded(sql, &[id], &settings).await.ok()?;
                }
                ReservationState::Released | ReservationState::Expired => {}
            }
        }
        Some(CartFate::Open)
    }
}
