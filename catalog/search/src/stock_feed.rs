//! Follows the stock of the inventory.

use std::{collections::BTreeSet, time::Duration};

use futures_util::StreamExt;
use inventory_api::{InventoryClient, StockChange};
use storefront_service::{background_context, jobs::Job};
use storefront_types::{ProductId, Sku};
use time::OffsetDateTime;
use tokio::time::{Instant, MissedTickBehavior, interval};

use crate::state::Catalog;

/// Pause before the next attempt to reach the inventory.
const RETRY: Duration = Duration::from_millis(500);

/// Interval between two purges because of stock, however many products sell out or come back.
const COALESCE: Duration = Duration::from_secs(1);

/// Products named in one purge: 45 bytes each. When more than these sell out or come back at once,
/// all lists are purged.
const MAX_NAMED: usize = 1_000;

/// The tag of lists that are filtered by stock. Any variant that sells out or comes back can change them.
pub(crate) const AVAILABILITY: &str = "availability";

/// SKUs of one page of the stock.
const PAGE: u32 = 200;

/// The inventory sends something at least every second. Silence for this time means that the
/// connection is dead.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until the program stops.
pub async fn follow_stock((catalog, client): (Catalog, InventoryClient), job: Job) {
    job.every(RETRY, || stock(&catalog, &client, &job)).await;
}

async fn stock(catalog: &Catalog, client: &InventoryClient, job: &Job) -> anyhow::Result<()> {
    let context = background_context();
    let mut cursor: Option<String> = None;
    let mut token: Option<String> = None;
    let mut touched: BTreeSet<ProductId> = BTreeSet::new();
    loop {
        let page = client.stock_page(&context, PAGE, cursor.as_deref()).await?;
        token.get_or_insert(page.changes_token);
        for stock in &page.items {
            let is_in_stock = stock.on_hand() > stock.reserved();
            touched.extend(set(catalog, &stock.sku, stock.available(), is_in_stock));
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    let mut stream = client.changes(&context, token.as_deref()).await?.boxed();
    let mut flush = interval(COALESCE);
    flush.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut alive = Instant::now();
    loop {
        tokio::select! {
            change = stream.next() => {
                alive = Instant::now();
                match change {
                    Some(Ok(StockChange::Stock { sku, available, on_hand, reserved, .. })) => touched.extend(set(catalog, &sku, available, on_hand > reserved)),
                    // The node does not know yet how old its stock is.
                    Some(Ok(StockChange::Heartbeat { age_ms: None, .. })) => {}
                    Some(Ok(StockChange::Heartbeat { age_ms: Some(age_ms), .. })) => {
                        job.succeeded();
                        let as_of = OffsetDateTime::now_utc() - Duration::from_millis(age_ms);
                        if catalog.stock.confirm(as_of) {
                            // Until now, products without stock had an unknown stock. Now they are
                            // sold out, so cached pages are outdated.
                            catalog.stock.expire_counts();
                            catalog.feed.purge(vec!["listing".to_owned(), "product".to_owned()]);
                        }
                    }
                    Some(Ok(StockChange::Compacted { .. })) => anyhow::bail!("the inventory no longer has the changes since the last one"),
                    Some(Err(error)) => return Err(error.into()),
                    None => anyhow::bail!("the stream ended"),
                }
            }
            _ = flush.tick() => {
                if !touched.is_empty() {
                    catalog.stock.expire_counts();
                    catalog.feed.purge(tags(&std::mem::take(&mut touched)));
                }
                if alive.elapsed() > READ_TIMEOUT {
                    anyhow::bail!("the inventory was silent for {READ_TIMEOUT:?}");
                }
            }
        }
    }
}

/// Stores the units of a SKU. Returns its products if it sold out or came back.
fn set(catalog: &Catalog, sku: &Sku, units: u64, is_in_stock: bool) -> Vec<ProductId> {
    let changed = catalog.stock.set(sku, units, is_in_stock);
    let Some(snapshot) = catalog.index.get().filter(|_| changed) else {
        return Vec::new();
    };
    catalog.stock.look_at_sku(&snapshot, sku);
    let products = snapshot
        .addresses_by_sku(sku.as_str())
        .into_iter()
        .filter_map(|address| snapshot.product(address));
    products.map(|product| product.id).collect()
}

/// Tags of the pages with these products, of which a variant sold out or came back. Edges follow the exact units
/// themselves.
fn tags(touched: &BTreeSet<ProductId>) -> Vec<String> {
    match touched.len() {
        0..=MAX_NAMED => {
            let products = touched.iter().map(|id| format!("product:{id}"));
            products.chain([AVAILABILITY.to_owned()]).collect()
        }
        _ => vec!["listing".to_owned()],
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_few_products_are_named_and_many_purge_all_lists() {
        let products = |count: usize| {
            (0..count)
                .map(|n| ProductId::new(Uuid::from_u128(n as u128)))
                .collect::<BTreeSet<_>>()
        };
        assert_eq!(tags(&products(2))[2], AVAILABILITY);
        assert!(
            tags(&products(MAX_NAMED))[..MAX_NAMED]
                .iter()
                .all(|tag| tag.starts_with("product:"))
        );
        assert_eq!(tags(&products(MAX_NAMED + 1)), ["listing"]);
    }
}
