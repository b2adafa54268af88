//! After a restore, the inventory is older than PostgreSQL. Repeats in the inventory what only
//! PostgreSQL knows.

use std::time::Duration;

use anyhow::Context;
use futures_util::TryStreamExt;
use inventory_api::{
    BatchRequest, CommandRequest, InventoryClient, OutcomeCode, PurchaseRequest, ReservationCommand,
};
use orders_checkout::{purchase_lines, successor};
use orders_stock::book_again_since;
use serde::Serialize;
use sqlx::{Connection, PgConnection};
use storefront_service::background_context;
use storefront_types::{OrderId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

/// Orders of one request.
const BATCH_SIZE: usize = 1_000;

/// The inventory accepts an order before PostgreSQL records it, so it knows all orders that were
/// recorded before the backup. The limit for `placed_at` uses an index. It leaves a week for an
/// outage of PostgreSQL.
const RECORDED_SINCE: &str = "
    select id, array(select sku from order_item where order_id = shop_order.id order by position),
        array(select quantity from order_item where order_id = shop_order.id order by position)
    from shop_order where recorded_at >= $1 and placed_at >= $1 - interval '7 days'";

/// The services return these units and balances again. The inventory does each of them once.
const REPEAT: [&str; 2] = [
    "update order_effect set done_at = null, next_attempt_at = now() where kind = 'restock' and done_at >= $1",
    "update gift_card set is_active = false where created_at >= $1",
];

#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(crate) struct SoldAgain {
    sold_again: u64,
    /// The inventory has too few units for these orders.
    pub(crate) short: u64,
}

type Row = (Uuid, Vec<String>, Vec<i64>);

/// `orders` reads the fence each second, and then records what the old cluster has still accepted.
const FENCE_DELAY: Duration = Duration::from_secs(3);

/// Makes all instances of `orders` ignore the cluster that this one replaces. It may only be cut off.
pub(crate) async fn fence(url: &str, term: u64) -> anyhow::Result<()> {
    let mut sql = PgConnection::connect(url).await?;
    let fence =
        sqlx::query("update rewind_guard set inventory_term = greatest(inventory_term, $1)");
    fence.bind(term.cast_signed()).execute(&mut sql).await?;
    tokio::time::sleep(FENCE_DELAY).await;
    Ok(())
}

/// Sells the units of all orders that PostgreSQL has recorded since the backup. Orders that the
/// inventory knows stay as they are.
pub(crate) async fn repeat_since(
    url: &str,
    inventory: &InventoryClient,
    since: OffsetDateTime,
) -> anyhow::Result<SoldAgain> {
    let mut sql = PgConnection::connect(url).await?;
    for statement in REPEAT {
        sqlx::query(statement).bind(since).execute(&mut sql).await?;
    }
    // PostgreSQL may lack payouts to sellers that were sent.
    let hold = sqlx::query("update payout_guard set checked_table = null");
    hold.execute(&mut sql).await?;
    // Later orders may have bought these units.
    book_again_since(&mut sql, inventory, since)
        .await
        .context("the deliveries since the backup are not in stock yet; repeat the command")?;
    let mut total = SoldAgain::default();
    let rows = sqlx::query_as::<_, Row>(RECORDED_SINCE)
        .bind(since)
        .fetch(&mut sql);
    let mut batches = rows.try_chunks(BATCH_SIZE).map_err(|error| error.1);
    while let Some(rows) = batches.try_next().await? {
        let done = sell(inventory, rows)
            .await
            .context("the inventory does not answer; repeat the command")?;
        total.sold_again += done.sold_again;
        total.short += done.short;
    }
    drop(batches);
    // Only now, because the orders have spent from these cards before they were blocked.
    let withhold = sqlx::query("update gift_card set due_at = now() where adjusted_at >= $1");
    withhold.bind(since).execute(&mut sql).await?;
    Ok(total)
}

async fn sell(inventory: &InventoryClient, rows: Vec<Row>) -> anyhow::Result<SoldAgain> {
    let context = background_context();
    let confirm = |(id, ..): &Row| {
        CommandRequest::Confirm(ReservationCommand {
            id: OrderId::new(*id).into(),
        })
    };
    let known = inventory
        .reconcile_batch(
            &context,
            &BatchRequest {
                commands: rows.iter().map(confirm).collect(),
            },
        )
        .await?;
    let mut recorded = Vec::new();
    let mut purchases = Vec::new();
    for ((id, skus, quantities), outcome) in rows.into_iter().zip(known) {
        let id = match outcome.outcome {
            OutcomeCode::Ok => {
                recorded.push(OrderId::new(id).into());
                continue;
            }
            // At the time of the backup, the inventory held the units for a payment. It sells
            // nothing under this id any more.
            OutcomeCode::Expired | OutcomeCode::AlreadyReleased => successor(OrderId::new(id)),
            _ => OrderId::new(id),
        };
        let units = skus
            .iter()
            .zip(quantities)
            .filter_map(|(sku, units)| Some((Sku::parse(sku).ok()?, u32::try_from(units).ok()?)));
        purchases.push(PurchaseRequest {
            id: id.into(),
            lines: purchase_lines(units),
            memo: None,
        });
    }
    let mut done = SoldAgain::default();
    if !purchases.is_empty() {
        let commands = purchases
            .iter()
            .cloned()
            .map(CommandRequest::Purchase)
            .collect();
        for (purchase, outcome) in purchases.iter().zip(
            inventory
                .reconcile_batch(&context, &BatchRequest { commands })
                .await?,
        ) {
            if outcome.outcome == OutcomeCode::Ok {
                recorded.push(purchase.id);
                done.sold_again += u64::from(!outcome.replayed);
            } else {
                eprintln!(
                    "order {}: the inventory cannot sell its units again ({:?})",
                    purchase.id, outcome.outcome
                );
                done.short += 1;
            }
        }
    }
    inventory.acknowledge(&context, recorded).await?;
    Ok(done)
}
