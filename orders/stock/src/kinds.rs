//! Ends the units and debts that a SKU has from its time as another kind of goods.
//!
//! Physical goods have their stock at real locations, and licence keys at `virtual`. Downloads and gift
//! cards have none. Each step is safe to repeat, and the catalog repeats its notice until none is left.

use catalog_api::Supply;
use inventory_api::{
    BatchRequest, CommandRequest, CorrectRequest, Correction, MAX_BATCH_COMMANDS, ShelfStock,
    StockAt,
};
use orders_db::within;
use orders_pricing::virtual_location;
use orders_records::{RecordError, places::PLACEHOLDER};
use storefront_service::background_context;
use storefront_types::{CommandId, LocationId, Sku};
use uuid::Uuid;

use crate::{
    debts::is_virtual,
    shelf::{ShelfError, ShelfReader},
};

/// The keys that no order has got yet, unless some are on their way into the inventory.
const UNDELIVERED_KEYS: &str = "
    select case when not exists (select from licence_key_receipt where sku = $1) and is_compared_with_inventory() then (
        select count(*) from licence_key where sku = $1
            and (order_id is null or order_id in (select order_id from commitment where sku = $1 and units > 0))) end";

/// Notes a kind, and returns the former one while its stock has not ended.
const NOTE: &str = "
    insert into sku_kind as known (sku, supply, former) values ($1, $2, 'unknown') on conflict (sku) do update set
        former = case when known.supply = $2 then known.former else known.supply end,
        changed_at = case when known.supply = $2 then known.changed_at else now() end,
        supply = $2
    returning former";

/// What `sku_kind` said before a notice.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Before {
    /// The SKU is new, or was physical.
    Unknown,
    Same,
    Other,
}

/// Returns whether a location may have units of this kind.
fn holds(at: &StockAt, kind: Supply) -> bool {
    match kind {
        Supply::Counted | Supply::OnOrder => !is_virtual(at),
        Supply::LicenceKey => is_virtual(at),
        Supply::Download | Supply::GiftCard => false,
    }
}

/// Returns whether the debt of a location belongs to another kind.
fn has_foreign_debt(at: &StockAt, kind: Supply, before: Before) -> bool {
    match kind {
        Supply::Counted | Supply::OnOrder => is_virtual(at),
        Supply::LicenceKey => true,
        // Their own sales are debts too, which count against their limit.
        Supply::Download | Supply::GiftCard => match before {
            Before::Unknown => !is_virtual(at),
            Before::Same => false,
            Before::Other => true,
        },
    }
}

fn corrections(shelf: &ShelfStock, kind: Supply, before: Before) -> Vec<(LocationId, Correction)> {
    let levels = &shelf.stock.locations;
    let mut corrections = Vec::new();
    for at in levels {
        let is_foreign = !holds(at, kind);
        let shortfall = shelf.shortfall.get(&at.location).filter(|_| is_foreign);
        let shortfall = shortfall.copied().unwrap_or_default();
        let debt = at.missing * u64::from(has_foreign_debt(at, kind, before));
        let correction = if is_foreign && at.on_hand > shortfall {
            // Held units become a shortfall, so they do not return when their hold ends.
            Correction::OnHand {
                units: 0,
                expected: None,
            }
        } else if debt > 0 || shortfall > at.on_hand {
            Correction::WriteOff {
                units: debt + shortfall,
            }
        } else {
            continue;
        };
        corrections.push((at.location.clone(), correction));
    }
    // The inventory books a sale without stock at the first location by name.
    if !kind.is_digital() && levels.first().is_some_and(is_virtual) {
        let added = PLACEHOLDER.parse::<LocationId>().ok();
        corrections.extend(added.map(|at| (at, Correction::By { units: 0 })));
    }
    corrections
}

impl ShelfReader {
    /// Returns whether the catalog has announced a digital kind so recently that its index may lack it.
    pub(crate) async fn has_become_digital(&self, sku: &Sku) -> Result<bool, RecordError> {
        let find = sqlx::query_scalar::<_, bool>(
            "select exists (select from sku_kind where sku = $1 and supply <> 'counted' and changed_at > now() - interval '5 minutes')",
        );
        Ok(within(find.bind(sku.as_str()).fetch_one(&self.sql)).await?)
    }

    /// Returns `false` if something may be left for another call.
    pub(crate) async fn end_other_kinds(
        &self,
        sku: &Sku,
        supply: Supply,
    ) -> Result<bool, RecordError> {
        let kind = match supply.is_digital() {
            true => supply,
            false => Supply::Counted,
        };
        // Before the corrections, so that no cancellation returns a unit after them.
        let note = sqlx::query_scalar::<_, Option<String>>(NOTE);
        let note = note.bind(sku.as_str()).bind(kind.as_str());
        let before = match within(note.fetch_one(&self.sql)).await?.as_deref() {
            None => Before::Same,
            Some("unknown") => Before::Unknown,
            Some(_) => Before::Other,
        };
        let context = background_context();
        let read = self.inventory.shelves(&context, std::slice::from_ref(sku));
        let read = read.await?;
        let shelf = read.items.first();
        let corrections = shelf.map(|shelf| corrections(shelf, kind, before));
        let corrections = corrections.unwrap_or_default();
        // The holds of a download or gift card have no units, and may be its own.
        let is_held = |at: &StockAt| {
            let has_units = at.on_hand > 0 || !kind.allows_backorders();
            !holds(at, kind) && at.reserved > 0 && has_units
        };
        let is_done = corrections.is_empty()
            && shelf.is_none_or(|shelf| !shelf.stock.locations.iter().any(is_held));
        self.correct(sku, corrections).await?;
        if before != Before::Same {
            let end =
                sqlx::query("update sku_kind set former = null where sku = $1 and supply = $2");
            let end = end.bind(sku.as_str()).bind(kind.as_str());
            within(end.execute(&self.sql)).await?;
        }
        Ok(is_done)
    }

    /// Puts the keys on sale again that a SKU has kept while it was another kind of goods. Returns
    /// `false` if something may be left for another call.
    pub(crate) async fn restock_keys(&self, sku: &Sku) -> Result<bool, ShelfError> {
        let count = || {
            let keys = sqlx::query_scalar::<_, Option<i64>>(UNDELIVERED_KEYS);
            within(keys.bind(sku.as_str()).fetch_one(&self.sql))
        };
        let (Some(keys), Some(location)) = (count().await?, virtual_location()) else {
            return Ok(false);
        };
        let shelves = self.read(std::slice::from_ref(sku)).await?;
        let shelf = &shelves.by_sku[sku];
        let difference = keys - shelf.units(&location);
        if difference <= 0 {
            return Ok(true);
        }
        if shelf.is_settled && count().await? == Some(keys) {
            let correction = Correction::Shelf {
                units: keys.unsigned_abs(),
                since: shelf.stock.version,
                difference,
            };
            self.correct(sku, vec![(location, correction)]).await?;
        }
        Ok(false)
    }

    /// The next call finds what the inventory has refused.
    async fn correct(
        &self,
        sku: &Sku,
        corrections: Vec<(LocationId, Correction)>,
    ) -> Result<(), RecordError> {
        let command = |(location, correction): (LocationId, Correction)| {
            CommandRequest::Correct(CorrectRequest {
                id: CommandId::new(Uuid::new_v4()),
                sku: sku.clone(),
                location,
                correction,
            })
        };
        let commands = corrections.into_iter().take(MAX_BATCH_COMMANDS);
        let batch = BatchRequest {
            commands: commands.map(command).collect(),
        };
        if !batch.commands.is_empty() {
            self.inventory.batch(&background_context(), &batch).await?;
        }
        Ok(())
    }
}
