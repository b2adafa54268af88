//! What has happened to shelves since a time.
//!
//! The inventory's movements have everything except parcels, because it counts a unit as gone when it
//! is sold. Those are in the history of the orders.

use std::collections::HashMap;

use inventory_api::{Movement, MovementKind, Stock};
use orders_db::within;
use sqlx::types::Json;
use storefront_types::{LocationId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{debts::is_settlement, history::StockHistory};

/// Movements of one SKU that are read, without its sales. With more, its shelf counts as changed.
const MAX_MOVEMENTS: u16 = 50;

/// Parcels and cancellations of the whole shop that are read. With more, each SKU that has ever
/// lost units counts as changed.
const MAX_TRANSITIONS: i64 = 20_000;

const MOVEMENTS: &str = "
    select asked.sku, movement from unnest($1::text[]) as asked (sku), lateral (
        select movement from stock_movement
        where sku = asked.sku and movement ->> 'kind' in ('received', 'adjusted', 'counted', 'moved')
        order by version desc limit $3
    ) newest
    where (movement ->> 'at')::timestamptz >= $2";

/// For each SKU: whether units have ever left one of its shelves, whether it has shipped since `$2`,
/// and the units that cancellations have restocked since then. Movements after `$2` are judged by
/// location, because they include the counts of the file itself.
const ORDERS: &str = "
    with recent as (
        select order_id, version, change, change ->> 'kind' in ('shipped', 'handed_over') as is_parcel from order_transition
        where at >= $2 and change ->> 'kind' in ('shipped', 'handed_over', 'cancelled', 'cancelled_in_part')
        order by at desc limit $3),
    sent as (select distinct line ->> 'sku' as sku from recent, jsonb_array_elements(change -> 'lines') line where is_parcel),
    restocked as (
        select body ->> 'sku' as sku, sum((body ->> 'quantity')::bigint)::bigint as units from recent join order_effect using (order_id, version)
        where not is_parcel and kind = 'restock' group by 1)
    select asked.sku, ever.found is not null,
        sent.sku is not null or ever.found is not null and (select count(*) from recent) = $3, coalesce(restocked.units, 0)
    from unnest($1::text[]) as asked (sku)
    left join sent using (sku)
    left join restocked using (sku)
    left join lateral (
        select true as found from archived_units where sku = asked.sku
        union all
        select true from order_item item join order_transition using (order_id)
        where item.sku = asked.sku and change ->> 'kind' in ('shipped', 'handed_over')
            and change -> 'lines' @> jsonb_build_array(jsonb_build_object('sku', asked.sku))
        union all
        select true from order_item item join order_effect using (order_id)
        where item.sku = asked.sku and body ->> 'sku' = asked.sku and body @? '$.**.written_off'
        union all
        select true from stock_movement
        where sku = asked.sku and movement ->> 'kind' in ('received', 'adjusted', 'counted', 'moved')
            and (movement ->> 'at')::timestamptz < $2 and movement @? '$ ? (@.changes[*].on_hand < 0 || @.short > 0)'
        limit 1
    ) ever on true";

/// One SKU since a time.
#[derive(Debug, Default)]
pub(crate) struct ShelfHistory {
    /// Units have left one of its shelves at some time: in a parcel, a transfer, a write-off or a lower
    /// count. A file from before that still has them. Archived orders count as shipped.
    pub(crate) has_lost_units: bool,
    has_shipped: bool,
    /// Units of cancelled orders that are for sale again. They have never left their shelf.
    restocked: i64,
    /// Without sales and holds.
    movements: Vec<Movement>,
}

impl ShelfHistory {
    pub(crate) fn has_command(&self, id: Uuid, location: &LocationId) -> bool {
        let own = self.movements.iter().filter(|movement| movement.id == id);
        own.flat_map(|movement| &movement.changes)
            .any(|change| change.location == *location)
    }

    pub(crate) fn has_changed(&self, location: &LocationId) -> bool {
        let of_kind = |kind| self.movements.iter().filter(move |one| one.kind == kind);
        let receipts = of_kind(MovementKind::Received).flat_map(|one| &one.changes);
        let received: i64 = receipts.map(|change| change.on_hand).sum();
        let moves_goods = |movement: &&Movement| match movement.kind {
            MovementKind::Received => received != self.restocked,
            MovementKind::Counted => !is_settlement(movement.id),
            // In the log entry of a count, the inventory balances the other locations by itself.
            _ => !of_kind(MovementKind::Counted).any(|count| count.at == movement.at),
        };
        let moved = self.movements.iter().filter(moves_goods);
        let mut changes = moved.flat_map(|movement| &movement.changes);
        self.has_shipped
            || self.movements.len() >= MAX_MOVEMENTS.into()
            || changes.any(|change| change.location == *location)
    }
}

impl StockHistory {
    /// Covers at least the versions of `stocks`.
    pub(crate) async fn of_shelves(
        &self,
        stocks: &[Stock],
        since: OffsetDateTime,
    ) -> anyhow::Result<HashMap<Sku, ShelfHistory>> {
        let mut histories: HashMap<Sku, ShelfHistory> = HashMap::new();
        if stocks.is_empty() {
            return Ok(histories);
        }
        self.copy(stocks).await?;
        let skus: Vec<&str> = stocks.iter().map(|stock| stock.sku.as_str()).collect();
        let orders = sqlx::query_as::<_, (String, bool, bool, i64)>(ORDERS).persistent(false);
        let orders = orders.bind(&skus).bind(since).bind(MAX_TRANSITIONS);
        for (sku, has_lost_units, has_shipped, restocked) in
            within(orders.fetch_all(&self.sql)).await?
        {
            let history = ShelfHistory {
                has_lost_units,
                has_shipped,
                restocked,
                movements: Vec::new(),
            };
            histories.insert(sku.parse()?, history);
        }
        let movements = sqlx::query_as::<_, (String, Json<Movement>)>(MOVEMENTS);
        let movements = movements
            .bind(&skus)
            .bind(since)
            .bind(i64::from(MAX_MOVEMENTS));
        for (sku, Json(movement)) in within(movements.fetch_all(&self.sql)).await? {
            let history = histories.entry(sku.parse()?).or_default();
            history.movements.push(movement);
        }
        Ok(histories)
    }
}
