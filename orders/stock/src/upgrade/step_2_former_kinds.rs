//! Releases up to `2eb37e8e` announced no change of a SKU's kind, so its former stock can be left over.

use std::collections::BTreeMap;

use catalog_api::Supply;
use inventory_api::Stock;
use storefront_types::Sku;

use crate::{app::App, debts::is_virtual};

/// Ends the stock that physical goods have at `virtual`. Returns whether none is left.
pub(crate) async fn end_former_kinds(app: &App, goods: &[&Stock]) -> anyhow::Result<bool> {
    let mut units = BTreeMap::new();
    for stock in goods {
        if let Some(at) = stock.locations.iter().find(|at| is_virtual(at)) {
            units.insert(stock.sku.clone(), at.on_hand);
        }
    }
    let skus: Vec<Sku> = units.keys().cloned().collect();
    let shelves = app.shelves();
    let mut is_done = true;
    for sku in app.physical(&skus).await? {
        if shelves.has_become_digital(&sku).await? {
            is_done = false;
            continue;
        }
        if let Some(units) = units.get(&sku).filter(|units| **units > 0) {
            tracing::warn!(%sku, units, "physical goods lose their units at `virtual`; count their shelves");
        }
        is_done &= shelves.end_other_kinds(&sku, Supply::Counted).await?;
    }
    Ok(is_done)
}
