//! What orders have taken from a coupon or gift card, and given back.

use anyhow::Context;
use inventory_api::{Consistency, Stock};
use storefront_types::Sku;

use crate::Inventory;

/// A lateral subquery `uses` for a row `counted` with the columns `sku` and `since`. `given_back` is
/// what the orders owe, and `arrived` what the inventory has confirmed of it.
pub(super) const USES: &str = "
    lateral (
        select coalesce(sum(quantity), 0)::bigint as taken, coalesce(sum(given_back), 0)::bigint as given_back,
            coalesce(sum(arrived), 0)::bigint as arrived
        from order_item item, lateral (
            select sum((body ->> 'quantity')::bigint) as given_back,
                sum((body ->> 'quantity')::bigint) filter (where done_at is not null) as arrived
            from order_effect where order_id = item.order_id and kind = 'restock' and version > 0 and body ->> 'sku' = item.sku) back
        where item.sku = counted.sku collate \"default\"
            and (counted.since is null or (select placed_at from shop_order where id = item.order_id) >= counted.since)) uses";

/// The current stock. It is empty if the inventory does not know the SKU.
pub(super) async fn stock((client, context): Inventory<'_>, sku: &str) -> anyhow::Result<Stock> {
    let sku = Sku::parse(sku)?;
    let stock = client.stock(context, &sku, Consistency::Linearizable);
    let stock = stock.await.context("cannot reach the inventory")?;
    Ok(stock.unwrap_or_else(|| Stock::none(sku)))
}
