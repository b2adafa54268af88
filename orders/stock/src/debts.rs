//! Only unshipped orders may claim arriving units.
//!
//! The inventory notes each unit that it sells without stock as missing, and pays that debt from the next
//! units. It never hears of parcels, so untracked goods that have left would still be owed. Their shelf
//! is below zero, and a count of 0 settles it.

use inventory_api::{
    BatchRequest, CommandRequest, CorrectRequest, Correction, MAX_BATCH_COMMANDS, MAX_IN_ADVANCE,
    Stock, StockAt,
};
use orders_pricing::virtual_location;
use orders_records::RecordError;
use storefront_service::background_context;
use storefront_types::{CommandId, Sku};
use uuid::Uuid;

use crate::shelf::{Shelf, ShelfError, ShelfReader, Shelves};

/// The id of a settlement ends with these 32 bits.
const END_OF_SETTLEMENT: u128 = 0x6465_6274;

/// The catalog gives the highest limit only to goods that nobody counts.
pub(crate) fn is_untracked(stock: &Stock) -> bool {
    stock
        .in_advance
        .is_some_and(|limit| limit.units == MAX_IN_ADVANCE)
}

pub(crate) fn is_virtual(at: &StockAt) -> bool {
    Some(&at.location) == virtual_location().as_ref()
}

/// The sales of digital goods stay missing, because they count against the limit.
pub(crate) fn has_debt(at: &StockAt) -> bool {
    at.missing > 0 && !is_virtual(at)
}

/// Returns whether a movement is a settlement, which changes no shelf.
pub(crate) fn is_settlement(command: Uuid) -> bool {
    command.as_u128() & u128::from(u32::MAX) == END_OF_SETTLEMENT
}

/// The inventory refuses them if anything but a sale has changed their location since the read.
fn settlements(shelf: &Shelf) -> impl Iterator<Item = CommandRequest> {
    let levels = shelf.stock.locations.iter();
    let overdrawn = levels.filter(|at| has_debt(at) && shelf.units(&at.location) < 0);
    overdrawn.map(|at| {
        let id = Uuid::new_v4().as_u128() >> 32 << 32 | END_OF_SETTLEMENT;
        CommandRequest::Correct(CorrectRequest {
            id: CommandId::new(Uuid::from_u128(id)),
            sku: shelf.stock.sku.clone(),
            location: at.location.clone(),
            correction: Correction::Shelf {
                units: 0,
                since: shelf.stock.version,
                difference: -shelf.units(&at.location),
            },
        })
    })
}

impl ShelfReader {
    /// Ends the debts of units that have left, and returns the shelves after that. One that still has
    /// such a debt is not settled.
    pub(crate) async fn settle_debts(&self, skus: &[Sku]) -> Result<Shelves, ShelfError> {
        let shelves = self.read(skus).await?;
        let settled = shelves.by_sku.values().filter(|shelf| shelf.is_settled);
        let commands: Vec<_> = settled
            .flat_map(settlements)
            .take(MAX_BATCH_COMMANDS)
            .collect();
        if commands.is_empty() {
            return Ok(shelves);
        }
        let batch = BatchRequest { commands };
        let sent = self.inventory.batch(&background_context(), &batch).await;
        sent.map_err(RecordError::from)?;
        let mut shelves = self.read(skus).await?;
        for shelf in shelves.by_sku.values_mut() {
            let is_owed = settlements(shelf).next().is_some();
            shelf.is_settled &= !is_owed;
        }
        Ok(shelves)
    }
}
