//! Backorders follow their goods.
//!
//! When units arrive, the inventory at once moves their balance to the locations with backorders. The
//! goods stay where they arrived, so the orders must be committed there.

use inventory_api::{Consistency, Movement, MovementKind, Stock};
use orders_records::{StateStore, origins};
use storefront_service::background_context;
use storefront_types::{CommandId, LocationId, MAX_PAGE_LIMIT, OrderId, Sku};

use crate::{
    debts::has_debt,
    shelf::{OPTIONAL_READ_TIMEOUT, Shelf, ShelfReader},
    uncovered::Wanted,
};

/// Orders of one location that follow a receipt. Each takes a transaction within its request.
pub(crate) const MAX_FOLLOWING: u16 = 20_000;

fn has_backorders_elsewhere(stock: &Stock, location: &LocationId) -> bool {
    let mut levels = stock.locations.iter();
    levels.any(|at| at.missing > 0 && at.location != *location)
}

fn gain(movements: &[Movement], location: &LocationId) -> u32 {
    let changes = movements.iter().flat_map(|movement| &movement.changes);
    let here = changes.filter(|change| change.location == *location);
    let units: i64 = here.map(|change| change.on_hand.max(0)).sum();
    u32::try_from(units).unwrap_or(u32::MAX)
}

/// The orders at a location that get `units` after `earlier` ones have arrived, each with the units that
/// stay committed there.
pub(crate) fn served(
    before: &Shelf,
    location: &LocationId,
    mut earlier: u32,
    mut units: u32,
) -> Vec<(OrderId, u32)> {
    let mut orders = Vec::new();
    let uncovered = before.uncovered.iter();
    for waiting in uncovered.filter(|one| one.location == *location) {
        let had = earlier.min(waiting.units);
        let gets = units.min(waiting.units - had);
        earlier -= had;
        units -= gets;
        if gets > 0 {
            orders.push((waiting.order, waiting.committed - had - gets));
        }
    }
    if units > 0 && orders.len() >= usize::from(MAX_FOLLOWING) {
        tracing::warn!(units, sku = %before.stock.sku, "backorders keep their location");
    }
    orders
}

impl ShelfReader {
    /// Settles debts before a receipt at `location`. Returns the shelf if it had any.
    pub(crate) async fn before_receipt(&self, sku: &Sku, location: &LocationId) -> Option<Shelf> {
        let context = background_context();
        let stock = self
            .inventory
            .stock(&context, sku, Consistency::Linearizable);
        let stock = tokio::time::timeout(OPTIONAL_READ_TIMEOUT, stock)
            .await
            .ok()?;
        if !stock.ok()??.locations.iter().any(has_debt) {
            return None;
        }
        let read = Box::pin(self.settle_debts(std::slice::from_ref(sku))).await;
        let read = read
            .inspect_err(|error| tracing::warn!(%error, %sku, "backorders keep their location"));
        let mut shelf = read.ok()?.by_sku.remove(sku)?;
        self.find_backorders(vec![&mut shelf], location).await;
        Some(shelf)
    }

    /// Notes the orders that [`Self::follow_goods`] may move after units arrive at `location`.
    pub(crate) async fn find_backorders(
        &self,
        mut shelves: Vec<&mut Shelf>,
        location: &LocationId,
    ) {
        shelves.retain(|shelf| has_backorders_elsewhere(&shelf.stock, location));
        let found = self.find_uncovered(shelves, Wanted::Oldest(MAX_FOLLOWING));
        if let Err(error) = found.await {
            tracing::warn!(%error, "backorders keep their location");
        }
    }

    /// Commits the backorders that a receipt or count has served at its `location`.
    pub(crate) async fn follow_goods(
        &self,
        before: &Shelf,
        command: CommandId,
        location: &LocationId,
    ) {
        if has_backorders_elsewhere(&before.stock, location)
            && let Err(error) = Box::pin(self.shift_served(before, command, location)).await
        {
            tracing::warn!(%error, sku = %before.stock.sku, "backorders keep their location");
        }
    }

    async fn shift_served(
        &self,
        before: &Shelf,
        command: CommandId,
        location: &LocationId,
    ) -> anyhow::Result<()> {
        let sku = &before.stock.sku;
        let context = background_context();
        let latest =
            self.inventory
                .ledger(&context, sku, MAX_PAGE_LIMIT.into(), MAX_PAGE_LIMIT, None);
        let mut movements = latest.await?.map(|page| page.items).unwrap_or_default();
        movements.retain(|one| one.version > before.stock.version);
        // A retry has no new movement.
        let Some(nth) = movements.iter().position(|one| one.id == command.uuid()) else {
            return Ok(());
        };
        let (earlier, later) = movements.split_at(nth + 1);
        // The inventory's own moves belong to the same log entry.
        let caused = later.iter().take_while(|one| {
            one.at == movements[nth].at
                && matches!(one.kind, MovementKind::Moved | MovementKind::Adjusted)
        });
        let caused = &later[..caused.count()];
        let states = StateStore::new(self.sql.clone());
        for level in &before.stock.locations {
            let from = &level.location;
            for (order, staying) in served(before, from, gain(earlier, from), gain(caused, from)) {
                // The shift changes the origin, which a SKU with one location has not needed so far.
                origins::of_order(&self.sql, &self.inventory, order).await?;
                states.shift(order, sku, (from, location), staying).await?;
            }
        }
        Ok(())
    }
}
