//! Finds orders by the ids that a cart had.

use std::collections::{BTreeMap, BTreeSet};

use orders_db::{Connections, DatabaseError, within};
use storefront_types::{OrderId, Sku};
use uuid::Uuid;

use super::record::Units;

/// Returns the units of the orders with the given ids. Calls `ids` with the orders found so far,
/// until it returns no new id.
pub(super) async fn sold_orders(
    sql: &Connections,
    ids: impl Fn(&BTreeMap<OrderId, Units>) -> Vec<OrderId>,
) -> Result<BTreeMap<OrderId, Units>, DatabaseError> {
    let mut orders = BTreeMap::new();
    let mut asked = BTreeSet::new();
    loop {
        let new: Vec<Uuid> = ids(&orders)
            .into_iter()
            .filter(|id| asked.insert(*id))
            .map(OrderId::uuid)
            .collect();
        if new.is_empty() {
            return Ok(orders);
        }
        let items = sqlx::query!(
            "select order_id, sku, quantity from order_item where order_id = any($1)",
            &new
        );
        for item in within(items.fetch_all(sql)).await? {
            let unreadable = |error| DatabaseError::from(sqlx::Error::Decode(error));
            let sku = Sku::parse(&item.sku).map_err(|error| unreadable(error.into()))?;
            let quantity =
                u32::try_from(item.quantity).map_err(|error| unreadable(error.into()))?;
            orders
                .entry(OrderId::new(item.order_id))
                .or_insert_with(Vec::new)
                .push((sku, quantity));
        }
    }
}
