//! Each restock that `orders` calls done is in the inventory's ledger exactly once.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context;
use futures_util::{StreamExt, TryStreamExt, stream::FuturesOrdered};
use guarantees::{
    Violation,
    restocks::{self, Restock},
};
use inventory_api::MovementKind;
use sqlx::{FromRow, PgConnection};
use storefront_types::{MAX_PAGE_LIMIT, Sku};
use uuid::Uuid;

use super::{
    ids,
    report::{Guarantee, SaleReport},
};
use crate::Inventory;

/// The inventory shows at most this many movements of a SKU, so more restocks cannot be compared at once.
const MAX_MOVEMENTS: usize = 100_000;

/// Concurrent SKUs. They share the leader's round trip to its quorum.
const MAX_CONCURRENCY: usize = 16;

/// How far the clock of `orders` may be ahead of the inventory's.
const SKEW_MS: i64 = 60 * 60 * 1_000;

/// The inventory keeps movements for 48 hours. The use of a coupon has an empty plan if the limit leaves
/// no room for it, and so has a void restock: that of a former kind of goods, or of untracked ones.
const DONE: &str = "
    select id, order_id, body ->> 'sku' as sku,
        coalesce((body ->> 'quantity')::bigint, 0) - coalesce((body ->> 'offset_units')::bigint, 0) as quantity,
        coalesce(jsonb_array_length(body #> '{plan,parts}'), 1) as receipts,
        coalesce((body #>> '{plan,made_at_ms}')::bigint, (extract(epoch from done_at) * 1000)::bigint) as planned_at_ms
    from order_effect where kind = 'restock' and done_at > now() - interval '48 hours' and body ->> 'sku' is not null
        and not ((body ->> 'sku' like 'coupon:%' or body ? 'is_void') and body #> '{plan,parts}' is not distinct from '[]')
    order by body ->> 'sku'";

/// Receipts for changes that PostgreSQL has lost. A repeated change leaves their units out.
const LOST: &str = "select id from uncertain_receipt where order_id is not null";

#[derive(FromRow)]
struct Done {
    id: Uuid,
    order_id: Uuid,
    sku: String,
    quantity: i64,
    /// One for each location.
    receipts: i32,
    planned_at_ms: i64,
}

/// A restock is done after its receipts, so the ledger that is read later has them.
pub(super) async fn check(
    sql: &mut PgConnection,
    inventory: Inventory<'_>,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let lost = sqlx::query_scalar::<_, Uuid>(LOST).fetch_all(&mut *sql);
    let lost = BTreeSet::from_iter(lost.await.context("cannot read the lost restocks")?);
    let mut rows = sqlx::query_as::<_, Done>(DONE).fetch(sql);
    let mut of_sku: Vec<Done> = Vec::new();
    let mut comparisons = FuturesOrdered::new();
    while let Some(done) = rows.try_next().await.context("cannot read the restocks")? {
        let is_other = of_sku.first().is_some_and(|first| first.sku != done.sku);
        if is_other || of_sku.len() == MAX_MOVEMENTS {
            comparisons.push_back(compare(inventory, &lost, std::mem::take(&mut of_sku)));
        }
        of_sku.push(done);
        if comparisons.len() == MAX_CONCURRENCY
            && let Some(found) = comparisons.next().await
        {
            report.add(Guarantee::Restocks, found?);
        }
    }
    comparisons.push_back(compare(inventory, &lost, of_sku));
    report.add(Guarantee::Restocks, comparisons.try_concat().await?);
    Ok(())
}

async fn compare(
    inventory: Inventory<'_>,
    lost: &BTreeSet<Uuid>,
    of_sku: Vec<Done>,
) -> anyhow::Result<Vec<Violation>> {
    let mut found = Vec::new();
    let Some(first) = of_sku.first() else {
        return Ok(found);
    };
    let receipts = |done: &Done| {
        let id = done.id;
        (0..done.receipts.max(1).unsigned_abs()).map(move |nth| ids::receipt(id, nth.into()))
    };
    let wanted = of_sku.iter().flat_map(receipts);
    let mut received: BTreeMap<Uuid, u64> = wanted.map(|id| (id, 0)).collect();
    let complete_from_ms = match Sku::parse(&first.sku) {
        Ok(sku) => count(inventory, &sku, lost, &mut received).await?,
        Err(_) => i64::MIN,
    };
    for done in &of_sku {
        let restock = Restock {
            due: done.quantity.unsigned_abs(),
            restocked: receipts(done).filter_map(|id| received.get(&id)).sum(),
        };
        if restock.restocked > restock.due || done.planned_at_ms >= complete_from_ms {
            found.extend(restocks::check(
                &done.order_id.to_string(),
                &done.sku,
                restock,
            ));
        }
    }
    Ok(found)
}

/// Adds up the units of these receipts. Returns the time from which no movement is missing.
async fn count(
    (client, context): Inventory<'_>,
    sku: &Sku,
    lost: &BTreeSet<Uuid>,
    received: &mut BTreeMap<Uuid, u64>,
) -> anyhow::Result<i64> {
    let mut complete_from_ms = i64::MIN;
    let mut cursor: Option<String> = None;
    loop {
        let last = MAX_MOVEMENTS as u64;
        let page = client.ledger(context, sku, last, MAX_PAGE_LIMIT, cursor.as_deref());
        let page = match page.await {
            // The inventory has just forgotten the movements of the next page.
            Err(inventory_api::ClientError::Refused(_)) if cursor.is_some() => return Ok(i64::MAX),
            page => page.context("cannot reach the inventory")?,
        };
        let Some(page) = page else {
            return Ok(complete_from_ms);
        };
        if page.opening.is_some_and(|opening| opening.version > 0) {
            let oldest = page.items.first();
            complete_from_ms = oldest.map_or(i64::MAX, |oldest| {
                oldest.at.unix_timestamp() * 1_000 + SKEW_MS
            });
        }
        for movement in page.items {
            if movement.kind == MovementKind::Received
                && !lost.contains(&movement.id)
                && let Some(units) = received.get_mut(&ids::without_time(movement.id))
            {
                let changes = movement.changes.iter();
                *units += changes
                    .map(|change| change.on_hand)
                    .sum::<i64>()
                    .unsigned_abs();
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(complete_from_ms);
        }
    }
}
