//! An order says what its shopper confirmed. The inventory keeps that for a day.

use anyhow::Context;
use guarantees::Violation;
use inventory_api::Reservation;
use serde_json::Value;
use sqlx::PgConnection;
use time::OffsetDateTime;
use uuid::Uuid;

use super::report::{Guarantee, SaleReport};
use crate::{
    Inventory,
    reservations::{log_time_ms, ms},
};

/// Above the limit of `orders`.
const MAX_JSON_BYTES: usize = 2 * 1024 * 1024;

/// Each order in the form of its memo, without what staff have corrected or erased. After a second sale
/// under an order's id, the memo is that of the other sale.
const STORED: &str = "
    select id, jsonb_strip_nulls(jsonb_build_object(
            'key', idempotency_key, 'priced', price, 'placed_at_ms', (extract(epoch from placed_at) * 1000)::bigint,
            'titles', array(select title from order_item where order_id = id and position > 0 order by position),
            'payment', (select jsonb_build_object('provider', provider) from payment where order_id = id))
        || case when exists (select from order_transition where order_id = id and change ->> 'kind' = 'corrected') then '{}'
           else jsonb_build_object('shopper', shopper_id, 'contact', contact, 'address', delivery_address) end)::text
    from shop_order where id = any($1) and not exists (select from order_effect where order_id = id and version = 0)";

pub(super) async fn check(
    sql: &mut PgConnection,
    (client, context): Inventory<'_>,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let mut cursor = None;
    // A shop that sells always has newer memos.
    let until = log_time_ms(client, context).await?;
    loop {
        let page = client.kept_memos(context, OffsetDateTime::UNIX_EPOCH, cursor.as_deref());
        let page = page.await.context("cannot reach the inventory")?;
        let ids = Vec::from_iter(page.items.iter().map(|kept| kept.id.uuid()));
        let stored = sqlx::query_as::<_, (Uuid, String)>(STORED).persistent(false);
        for (id, stored) in stored.bind(ids).fetch_all(&mut *sql).await? {
            let kept = page.items.iter().find(|kept| kept.id.uuid() == id);
            let Some(memo) = kept.and_then(decode) else {
                continue;
            };
            if let Some(path) = difference(&serde_json::from_str(&stored)?, &memo) {
                let what = format!("its {} is not what the shopper confirmed", &path[1..]);
                report.add(
                    Guarantee::Order,
                    [Violation::new("differs_from_memo", id, what)],
                );
            }
        }
        let changes = page.items.iter().flat_map(|kept| &kept.changes);
        cursor = page.next_cursor;
        if cursor.is_none() || changes.map(|change| ms(change.at)).min() > Some(until) {
            return Ok(());
        }
    }
}

fn decode(kept: &Reservation) -> Option<Value> {
    let json = zstd::bulk::decompress(&kept.memo.as_ref()?.0, MAX_JSON_BYTES).ok()?;
    serde_json::from_slice(&json).ok()
}

/// The path of the first difference, without its value, which may be personal. Versions differ in the
/// members that they know, so those of only one side do not count.
fn difference(stored: &Value, memo: &Value) -> Option<String> {
    match (stored, memo) {
        (Value::Object(stored), Value::Object(memo)) => stored.iter().find_map(|(name, value)| {
            Some(format!(".{name}{}", difference(value, memo.get(name)?)?))
        }),
        (Value::Array(stored), Value::Array(memo)) if stored.len() == memo.len() => {
            let mut pairs = stored.iter().zip(memo);
            pairs.find_map(|(stored, memo)| difference(stored, memo))
        }
        _ => (stored != memo).then(String::new),
    }
}
