//! Shows the movements of a SKU, and checks the balances.

use std::collections::BTreeMap;

use inventory_api::{Balance, Movement};
use serde::Serialize;
use storefront_types::{LocationId, MAX_PAGE_LIMIT, Sku};

use crate::{
    cluster::{Cluster, context},
    output::{FAILED, HAS_PROBLEM, Output, name, print, timestamp},
};

/// A whole ledger.
#[derive(Debug, Serialize)]
struct Ledger {
    sku: Sku,
    opening: Balance,
    movements: Vec<Movement>,
    closing: Balance,
}

pub(crate) async fn ledger(
    cluster: &Cluster,
    output: Output,
    sku: Sku,
    last: u64,
) -> anyhow::Result<u8> {
    let Some(found) = read(cluster, sku.clone(), last).await? else {
        eprintln!("the inventory does not know {sku}");
        return Ok(FAILED);
    };
    let (rows, levels) = rows(&found);
    print(
        output,
        &found,
        [
            "version",
            "time",
            "what",
            "by",
            "location",
            "on hand",
            "reserved",
            "= on hand",
            "= reserved",
        ],
        rows,
    )?;
    if levels == of(&found.closing) {
        return Ok(0);
    }
    eprintln!(
        "the movements of {sku} do not match its stock. Save this output, and compare the nodes with `hash`"
    );
    Ok(HAS_PROBLEM)
}

async fn read(cluster: &Cluster, sku: Sku, last: u64) -> anyhow::Result<Option<Ledger>> {
    let client = &cluster.client;
    let context = context();
    let limit = u32::try_from(last)
        .unwrap_or(MAX_PAGE_LIMIT)
        .clamp(1, MAX_PAGE_LIMIT);
    let Some(first) = client.ledger(&context, &sku, last, limit, None).await? else {
        return Ok(None);
    };
    let (Some(opening), Some(closing)) = (first.opening, first.closing) else {
        anyhow::bail!(
            "the first page of the ledger has no balances. Does the node run another release?"
        )
    };
    let mut movements = first.items;
    let mut next = first.next_cursor;
    while let Some(cursor) = next {
        let Some(page) = client
            .ledger(&context, &sku, last, limit, Some(&cursor))
            .await?
        else {
            return Ok(None);
        };
        movements.extend(page.items);
        next = page.next_cursor;
    }
    Ok(Some(Ledger {
        sku,
        opening,
        movements,
        closing,
    }))
}

/// On hand and reserved units at each location. A faulty node could send any numbers, so the sums
/// need a wide type.
type Levels = BTreeMap<LocationId, (i128, i128)>;

fn of(balance: &Balance) -> Levels {
    let levels = balance.locations.iter().map(|at| {
        (
            at.location.clone(),
            (
                i128::from(at.on_hand) - i128::from(at.missing),
                i128::from(at.reserved),
            ),
        )
    });
    levels.filter(|(_, level)| *level != (0, 0)).collect()
}

/// Makes a row for each change of a location, and computes the closing balance.
fn rows(ledger: &Ledger) -> (Vec<[String; 9]>, Levels) {
    let mut levels = of(&ledger.opening);
    let balance = |what: &str, of: &Balance| {
        let version = of.version.to_string();
        let what = what.to_owned();
        let row = |at: &inventory_api::StockAt| {
            let location = at.location.to_string();
            let on_hand = (i128::from(at.on_hand) - i128::from(at.missing)).to_string();
            let reserved = at.reserved.to_string();
            let empty = String::new;
            [
                version.clone(),
                empty(),
                what.clone(),
                empty(),
                location,
                empty(),
                empty(),
                on_hand,
                reserved,
            ]
        };
        of.locations.iter().map(row).collect::<Vec<_>>()
    };
    let mut rows = balance("opening", &ledger.opening);
    for movement in &ledger.movements {
        let what = match (movement.short, movement.in_advance) {
            (_, Some(units)) => format!("{}: {units}", name(&movement.kind)),
            (0, None) => name(&movement.kind),
            (short, None) => format!("{}, {short} short", name(&movement.kind)),
        };
        if movement.changes.is_empty() {
            let [version, time, id] = [
                movement.version.to_string(),
                timestamp(movement.at),
                movement.id.to_string(),
            ];
            let mut row = [const { String::new() }; 9];
            row[..4].clone_from_slice(&[version, time, what.clone(), id]);
            rows.push(row);
        }
        for change in &movement.changes {
            let level = levels.entry(change.location.clone()).or_default();
            *level = (
                level.0 + i128::from(change.on_hand),
                level.1 + i128::from(change.reserved),
            );
            rows.push([
                movement.version.to_string(),
                timestamp(movement.at),
                what.clone(),
                movement.id.to_string(),
                change.location.to_string(),
                format!("{:+}", change.on_hand),
                format!("{:+}", change.reserved),
                level.0.to_string(),
                level.1.to_string(),
            ]);
        }
    }
    rows.extend(balance("closing", &ledger.closing));
    levels.retain(|_, level| *level != (0, 0));
    (rows, levels)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_wrong_balance_is_found() {
        let balance = |version: u64, on_hand: u64, reserved: u64| -> Balance {
            let at = json!({"location": "eu-1", "on_hand": on_hand, "reserved": reserved, "available": on_hand - reserved});
            serde_json::from_value(json!({"version": version, "locations": [at]})).unwrap()
        };
        let movement = |kind: &str, on_hand: i64, reserved: i64| -> Movement {
            let at = "2026-11-21T08:00:00Z";
            let id = "01936e2b-0000-7000-8000-000000000001";
            let change = json!({"location": "eu-1", "on_hand": on_hand, "reserved": reserved});
            serde_json::from_value(
                json!({"version": 5, "at": at, "kind": kind, "id": id, "changes": [change]}),
            )
            .unwrap()
        };
        let ledger = |movements, closing| Ledger {
            sku: Sku::parse("cup").unwrap(),
            opening: balance(4, 9, 2),
            movements,
            closing,
        };
        let sold = || vec![movement("confirmed", -2, -2)];
        let adds_up = |ledger: &Ledger| rows(ledger).1 == of(&ledger.closing);
        assert!(adds_up(&ledger(sold(), balance(5, 7, 0))));
        assert!(!adds_up(&ledger(sold(), balance(5, 7, 1))));
        assert!(!adds_up(&ledger(Vec::new(), balance(5, 7, 0))));
        let (rows, _) = rows(&ledger(sold(), balance(5, 7, 0)));
        assert_eq!(
            rows[1][4..],
            ["eu-1", "-2", "-2", "7", "0"].map(str::to_owned)
        );
        assert_eq!(rows.len(), 3);
        assert_eq!(rows[0][2].as_str(), "opening");
        assert_eq!(rows[2][2].as_str(), "closing");
    }
}
