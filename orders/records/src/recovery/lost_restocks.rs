//! Keeps a cancellation or a return from restocking twice, when staff repeat it because PostgreSQL has
//! lost it.
//!
//! A receipt does not name its order, but its id is derived from it. So an order owns each receipt that
//! one of its possible changes would have made, and that none of its plans has.

use std::collections::HashSet;

use orders_db::{Connections, DatabaseError, within};
use sqlx::{Connection, PgConnection, types::Json};
use storefront_types::{OrderId, Sku};
use uuid::Uuid;

use crate::{
    EffectBody,
    aggregate::lock,
    effect::{effect_id, receipt_id, timeless_receipt_id, without_time},
};

/// Changes of one order that a loss may include.
const MAX_LOST_CHANGES: i32 = 50;

/// How many units of a restock the inventory has already.
pub(super) enum Offset {
    Units(u32),
    /// PostgreSQL has not been compared with the inventory since its start.
    Unknown,
}

/// Settles a restock that has no plan with the lost ones of its order. A retry gets the same answer.
pub(super) async fn offset(
    sql: &Connections,
    (effect, order): (Uuid, OrderId),
    (sku, quantity): (&Sku, u32),
) -> Result<Offset, DatabaseError> {
    within(async {
        let mut sql = sql.acquire().await?;
        let known = sqlx::query_as::<_, (bool, bool)>(
            "select is_compared_with_inventory(), exists (select from uncertain_receipt where sku = $1)",
        );
        match known.bind(sku.as_str()).fetch_one(&mut *sql).await? {
            (false, _) => return Ok(Offset::Unknown),
            (true, false) => return Ok(Offset::Units(0)),
            (true, true) => {}
        }
        let mut transaction = sql.begin().await?;
        let lost = unrepeated(&mut transaction, order).await?;
        let lost = lost.iter().find(|(of, _)| of == sku.as_str());
        let units = lost.map_or(0, |(_, units)| i64::from(quantity).min(*units));
        let settle = sqlx::query_scalar::<_, i64>(
            "update order_effect
             set body = case when $2 = 0 or body ? 'offset_units' or jsonb_typeof(body -> 'plan') = 'object' then body
                             else body || jsonb_build_object('offset_units', $2::bigint) end
             where id = $1 returning coalesce((body ->> 'offset_units')::bigint, 0)",
        );
        let units = settle.bind(effect).bind(units);
        let units = units.fetch_one(&mut *transaction).await?;
        transaction.commit().await?;
        Ok(Offset::Units(u32::try_from(units).unwrap_or(quantity)))
    })
    .await
}

/// The units of each SKU that came back for lost changes of an order, and that no restock has settled.
/// Locks the order.
pub(super) async fn unrepeated(
    sql: &mut PgConnection,
    order: OrderId,
) -> sqlx::Result<Vec<(String, i64)>> {
    lock(sql, order).await?;
    claim_receipts(sql, order).await?;
    let sums = sqlx::query_as(
        "select sku, sum(units)::bigint from (
             select sku, units from uncertain_receipt
             where sku in (select sku from order_item where order_id = $1) and order_id = $1
             union all
             select body ->> 'sku', -(body ->> 'offset_units')::bigint from order_effect where order_id = $1 and body ? 'offset_units'
         ) parts group by sku having sum(units) > 0 order by sku",
    );
    sums.bind(order.uuid()).fetch_all(sql).await
}

async fn claim_receipts(sql: &mut PgConnection, order: OrderId) -> sqlx::Result<()> {
    let unclaimed = sqlx::query_scalar::<_, Uuid>(
        "select id from uncertain_receipt where sku in (select sku from order_item where order_id = $1) and order_id is null",
    );
    let mut unclaimed = unclaimed.bind(order.uuid()).fetch_all(&mut *sql).await?;
    if unclaimed.is_empty() {
        return Ok(());
    }
    let size = sqlx::query_as::<_, (i32, i64)>(
        "select version, (select count(*) from order_item where order_id = $1) from shop_order where id = $1",
    );
    let (version, items) = size.bind(order.uuid()).fetch_one(&mut *sql).await?;
    let stored = sqlx::query_as::<_, (Uuid, Json<EffectBody>)>(
        "select id, body from order_effect where order_id = $1 and kind = 'restock'",
    );
    let mut planned = HashSet::new();
    for (effect, Json(body)) in stored.bind(order.uuid()).fetch_all(&mut *sql).await? {
        if let EffectBody::Restock {
            plan: Some(plan), ..
        } = body
        {
            let parts = 0..plan.parts.len();
            planned.extend(parts.map(|nth| receipt_id(effect, nth, &plan).uuid()));
        }
    }
    let present: HashSet<Uuid> = unclaimed.iter().copied().map(without_time).collect();
    let mut own = HashSet::new();
    // A change has at most one restock for each item, and a plan sends its parts in their order.
    for version in 2..=version + MAX_LOST_CHANGES {
        for nth in 0..usize::try_from(items).unwrap_or_default() {
            let effect = effect_id(order, version, nth);
            let parts = (0..).map(|part| timeless_receipt_id(effect, part));
            own.extend(parts.take_while(|id| present.contains(id)));
        }
    }
    unclaimed.retain(|id| own.contains(&without_time(*id)) && !planned.contains(id));
    let claim = sqlx::query("update uncertain_receipt set order_id = $1 where id = any($2)");
    let claim = claim.bind(order.uuid()).bind(unclaimed);
    claim.execute(sql).await.map(drop)
}
