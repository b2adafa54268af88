//! An order has one licence key for each unit that is paid.

use guarantees::{
    Violation,
    limits::{Keys, check_keys},
};

use super::{
    history::History,
    record::{ChangeKind, Record, Supply},
};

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
