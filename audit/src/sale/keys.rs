//! An order has one licence key for each unit that is paid, and the shop sells no more than it has.

use guarantees::{
    Violation,
    limits::{Keys, check_keys},
};

use sqlx::PgConnection;

use super::{
    history::History,
    record::{ChangeKind, Record, Supply},
    report::{Guarantee, SaleReport},
    uses,
};
use crate::Inventory;

/// Free keys, those that cancelled orders are about to give back, and skipped ones that are still in stock.
const UNSOLD: &str = "
    select sku, count(*) filter (where order_id is null or exists (select from provision where order_id = licence_key.order_id and done_at is null))
        - (select coalesce(sum(units), 0) from licence_key_receipt where sku = licence_key.sku and units < 0)
    from licence_key where $1::text is null or sku = $1 group by sku";

/// The location at which the inventory counts keys.
const LOCATION: &str = "virtual";

pub(super) async fn check_stock(
    sql: &mut PgConnection,
    inventory: Inventory<'_>,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let unsold =
        |sku: Option<&str>| sqlx::query_as::<_, (String, i64)>(UNSOLD).bind(sku.map(str::to_owned));
    for (sku, before) in unsold(None).fetch_all(&mut *sql).await? {
        let stock = uses::stock(inventory, &sku).await?;
        let keys = stock
            .locations
            .iter()
            .filter(|at| at.location.as_str() == LOCATION);
        let on_hand = keys.map(|at| at.on_hand).sum::<u64>().cast_signed();
        if on_hand > before && unsold(Some(&sku)).fetch_one(&mut *sql).await?.1 == before {
            let what = format!("the inventory sells {on_hand} keys, but {before} are free");
            report.add(
                Guarantee::Limits,
                [Violation::new("wrong_key_stock", sku, what)],
            );
        }
    }
    Ok(())
}

pub(super) fn check(record: &Record, history: &History) -> Vec<Violation> {
    // `Some` once the order is paid: whether that was before the grace period.
    let paid = match record.quote.to_pay {
        0 => Some(record.order.is_old),
        _ => record.first(ChangeKind::Paid).map(|paid| paid.is_old),
    };
    let lines = history.lines(record);
    let lines: Vec<_> = lines
        .filter(|(line, _)| line.supply == Supply::LicenceKey)
        .collect();
    let compare = |sku, bought: i64, held: i64| {
        let keys = Keys {
            bought: bought.unsigned_abs(),
            held: held.unsigned_abs(),
        };
        check_keys(&record.order.id.to_string(), sku, keys)
    };
    let mut found = Vec::new();
    for (line, state) in &lines {
        let held = record.keys.iter().find(|(sku, _)| *sku == line.sku);
        let held = held.map_or(0, |(_, keys)| *keys);
        let bought = paid.map_or(0, |_| line.quantity - state.cancelled);
        let is_arriving = paid == Some(false) && (state.provided..bought).contains(&held);
        // The shop takes the keys of cancelled units back with its next attempt.
        let is_leaving = record.is_providing && (bought..=line.quantity).contains(&held);
        if !is_arriving && !is_leaving {
            found.extend(compare(&line.sku, bought, held));
        }
    }
    for (sku, held) in &record.keys {
        if lines.iter().all(|(line, _)| line.sku != *sku) {
            found.extend(compare(sku, 0, *held));
        }
    }
    found
}
