//! Finds orders by the ids that a cart had.

use std::collections::{BTreeMap, BTreeSet};

use orders_db::DatabaseError;
use storefront_types::OrderId;

use super::{record::Units, table::CartRows};

/// Returns the units of the orders with the given ids. Calls `ids` with the orders found so far,
/// until it returns no new id.
pub(super) async fn sold_orders(
    rows: &dyn CartRows,
    ids: impl Fn(&BTreeMap<OrderId, Units>) -> Vec<OrderId>,
) -> Result<BTreeMap<OrderId, Units>, DatabaseError> {
    let mut orders = BTreeMap::new();
    let mut asked = BTreeSet::new();
    loop {
        let mut new = ids(&orders);
        new.retain(|id| asked.insert(*id));
        if new.is_empty() {
            return Ok(orders);
        }
        orders.extend(rows.ordered_units(&new).await?);
    }
}
