//! Checks that the units of cancelled and returned orders return to stock exactly once.

use anyhow::Context;
use sqlx::{PgConnection, Row};

use crate::Difference;

/// Limit for the differences of each kind.
const MAX_DIFFERENCES: i64 = 1_000;

/// Finds units that should be back in stock by now. Each failure moves the next attempt ahead, so a
/// failing restock is as old as its change. One of version 0 has no change, and its sixth attempt comes
/// after a minute.
const PENDING: &str = "
    select order_id, coalesce(body->>'sku', '') as sku, coalesce((body->>'quantity')::bigint, 0) as units,
           greatest(0, extract(epoch from now() - least(at, next_attempt_at)) * 1000)::bigint as waits_ms
    from order_effect left join order_transition using (order_id, version),
        lateral (select now() - $1 * interval '1 millisecond' as late) grace
    where kind = 'restock' and done_at is null
        and (next_attempt_at < late or (last_error is not null and coalesce(at < late, attempts > 5)))
    order by order_id, id limit $2";

/// Finds SKUs of which more units came back than the order has. Effects of version 0 undo a second
/// sale under the order's id.
const TOO_MUCH: &str = "
    select back.order_id, back.sku, back.units as restocked, coalesce(bought.units, 0) as ordered
    from (select order_id, body->>'sku' as sku, sum((body->>'quantity')::bigint)::bigint as units
          from order_effect where kind = 'restock' and version > 0 group by 1, 2) back
    left join lateral (select sum(quantity)::bigint as units from order_item item
                       where item.order_id = back.order_id and item.sku = back.sku) bought on true
    where back.units > coalesce(bought.units, 0)
    order by 1, 2 limit $1";

pub(crate) async fn differences(
    sql: &mut PgConnection,
    grace_ms: u64,
) -> anyhow::Result<Vec<Difference>> {
    let unsigned = |number: i64| u64::try_from(number).unwrap_or_default();
    let mut found = Vec::new();
    let grace_ms = i64::try_from(grace_ms).unwrap_or(i64::MAX);
    for row in sqlx::query(PENDING)
        .bind(grace_ms)
        .bind(MAX_DIFFERENCES)
        .fetch_all(&mut *sql)
        .await
        .context("cannot read the effects of orders")?
    {
        found.push(Difference::RestockPending {
            order: row.try_get("order_id")?,
            sku: row.try_get("sku")?,
            units: unsigned(row.try_get("units")?),
            waits_ms: unsigned(row.try_get("waits_ms")?),
        });
    }
    for row in sqlx::query(TOO_MUCH)
        .bind(MAX_DIFFERENCES)
        .fetch_all(&mut *sql)
        .await
        .context("cannot read the effects of orders")?
    {
        found.push(Difference::RestockedTooMuch {
            order: row.try_get("order_id")?,
            sku: row.try_get("sku")?,
            ordered: unsigned(row.try_get("ordered")?),
            restocked: unsigned(row.try_get("restocked")?),
        });
    }
    Ok(found)
}
