//! Finds the restocks that would put units on sale which the shop does not have: those of a kind of
//! goods that their SKU no longer is, and untracked ones that no shelf takes.

use std::time::Duration;

use catalog_api::Supply;
use inventory_api::{Consistency, InventoryClient, MAX_IN_ADVANCE, StockAt};
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::virtual_location;
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::{OrderId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{Allocation, Plan, RecordError, StateStore, places::PLACEHOLDER};

/// A checkout can have its prices from before a change of kind for this long.
const STALE_PRICES: Duration = Duration::from_secs(5 * 60);

/// Returns whether a change of kind has ended the units or the debt of an order.
pub(super) async fn is_of_former_kind(
    states: &StateStore,
    (order, sku): (OrderId, &Sku),
    plan: &Plan,
) -> Result<bool, DatabaseError> {
    let find = sqlx::query_as::<_, (String, OffsetDateTime)>(
        "select supply, changed_at from sku_kind where sku = $1",
    );
    let found = within(find.bind(sku.as_str()).fetch_optional(&states.sql)).await?;
    let found = found.and_then(|(kind, at)| Some((Supply::parse(&kind)?, at)));
    let (Some((kind, changed_at)), Some(order)) = (found, states.read(order).await?) else {
        return Ok(false);
    };
    let mut lines = order.state.lines.iter();
    let Some(line) = lines.find(|line| line.sku == *sku) else {
        return Ok(false);
    };
    // The kind may have changed again since, without a stored notice.
    if order.placed_at > changed_at + STALE_PRICES {
        return Ok(false);
    }
    if line.supply.is_digital() || kind.is_digital() {
        return Ok(line.supply != kind);
    }
    // The sale has taken the units of former licence keys, or a change and its reversal have ended its debt.
    let is_ended = |(at, _): &Allocation| {
        Some(at) == virtual_location().as_ref()
            || at.as_str() == PLACEHOLDER && order.placed_at < changed_at
    };
    Ok(plan.parts.iter().all(is_ended))
}

/// Sends returned units to a real location, because at the placeholder they would add to its next
/// count. Returns `false` for untracked goods that have none.
///
/// The shelf that served the order comes first: the goods left from there, and its count would
/// find them a second time.
pub(super) async fn find_shelf(
    sql: &Connections,
    inventory: &InventoryClient,
    (order, sku): (OrderId, &Sku),
    plan: &mut Plan,
) -> Result<bool, RecordError> {
    if plan.parts.iter().all(|(at, _)| at.as_str() != PLACEHOLDER) {
        return Ok(true);
    }
    let context = background_context();
    let stock = inventory.stock(&context, sku, Consistency::Linearizable);
    let Some(stock) = stock.await? else {
        return Ok(true);
    };
    let is_shelf = |at: &&StockAt| {
        Some(&at.location) != virtual_location().as_ref()
            && (at.on_hand > 0 || at.location.as_str() != PLACEHOLDER)
    };
    let giver = find_giver(sql, order, sku).await?;
    let shelves = stock.locations.iter().filter(is_shelf);
    let Some(shelf) = shelves.min_by_key(|at| Some(at.location.as_str()) != giver.as_deref())
    else {
        return Ok(stock
            .in_advance
            .is_none_or(|limit| limit.units < MAX_IN_ADVANCE));
    };
    for (at, _) in &mut plan.parts {
        if at.as_str() == PLACEHOLDER {
            at.clone_from(&shelf.location);
        }
    }
    Ok(true)
}

/// The location of the first move to the placeholder after the order's sale, else of the last one.
/// A move names no order, so among backorders that waited together, this is the giver of the oldest.
///
/// The move after a count or a receipt of staff takes its orders along, so it served none that is
/// still at the placeholder.
async fn find_giver(
    sql: &Connections,
    order: OrderId,
    sku: &Sku,
) -> Result<Option<String>, DatabaseError> {
    let find = sqlx::query_scalar::<_, String>(
        "select moved.movement #>> '{changes,0,location}' from stock_movement moved
         where moved.sku = $1 and moved.movement ->> 'kind' = 'moved' and moved.movement #>> '{changes,1,location}' = $2
         order by case when moved.version > (
                 select sale.version from stock_movement sale
                 where sale.sku = $1 and sale.movement ->> 'id' = $3 and sale.movement ->> 'kind' in ('purchased', 'confirmed') limit 1
             ) and not exists (
                 select from stock_movement cause left join stock_command author on author.id = (cause.movement ->> 'id')::uuid
                 where cause.sku = $1 and cause.version = moved.version - 1
                     and (cause.movement ->> 'kind' = 'counted' or author.id is not null)
             ) then moved.version end nulls last, moved.version desc
         limit 1",
    );
    let find = find.bind(sku.as_str()).bind(PLACEHOLDER);
    let find = find.bind(order.to_string());
    within(find.fetch_optional(sql)).await
}

/// Gives the effect a plan without units, unless it has a plan. The mark tells the audit why.
pub(super) async fn void(
    sql: &Connections,
    effect: Uuid,
    plan: &Plan,
) -> Result<(), DatabaseError> {
    let empty = Plan {
        parts: Vec::new(),
        made_at_ms: plan.made_at_ms,
    };
    let mark = sqlx::query(
        "update order_effect set body = body || jsonb_build_object('plan', $2::jsonb, 'is_void', true)
         where id = $1 and jsonb_typeof(body -> 'plan') is distinct from 'object'",
    );
    within(mark.bind(effect).bind(Json(empty)).execute(sql))
        .await
        .map(drop)
}
