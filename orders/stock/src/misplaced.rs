//! Units that are booked at another location than their shelf.
//!
//! The inventory moves the balance of freed units to a location with backorders, but the goods stay. Orders
//! follow only the receipts and counts of staff. After a cancellation, a return or the end of a hold, a count
//! would find the units a second time, so it first takes them from the other location.

use std::collections::{BTreeMap, HashMap, HashSet};

use inventory_api::{
    BatchRequest, CommandRequest, CorrectRequest, Correction, Movement, MovementKind, OutcomeCode,
    Stock,
};
use orders_db::within;
use orders_records::{origins, places::PLACEHOLDER};
use sha2::{Digest, Sha256};
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::{CommandId, LocationId, Sku};
use uuid::Uuid;

use crate::{
    app::App,
    backorders::{MAX_FOLLOWING, served},
    debts::is_virtual,
    history::record_author,
    shelf::Shelf,
    uncovered::Wanted,
};

/// Counts, moves and receipts of staff that are read for one SKU.
const MAX_MOVEMENTS: i64 = 500;

/// The newest first, each with whether staff sent it. The first list of kinds is that of the index.
const MOVEMENTS: &str = "
    select asked.sku, movement, is_by_staff from unnest($1::text[]) as asked (sku), lateral (
        select version, movement, author.id is not null as is_by_staff
        from stock_movement left join stock_command author on author.id = (movement ->> 'id')::uuid
        where sku = asked.sku and movement ->> 'kind' in ('received', 'adjusted', 'counted', 'moved')
            and (movement ->> 'kind' in ('counted', 'moved') or author.id is not null)
        order by version desc limit $2
    ) newest
    order by version desc";

/// A count of a shelf that is about to be sent.
pub(crate) struct Recount<'a> {
    pub(crate) id: CommandId,
    pub(crate) units: u64,
    pub(crate) shelf: &'a Shelf,
}

/// The id of each correction for a count of `location` ends with these bytes.
fn recall_mark(location: &LocationId) -> [u8; 4] {
    let hash = Sha256::digest(format!("recall for {location}"));
    std::array::from_fn(|nth| hash[nth])
}

/// The units that the inventory has moved from `location` without their orders, by their new location.
/// A count of either location ends that.
///
/// The second result has those that a count has taken back before it failed. They are at no location.
fn moved_away(
    history: &[(Movement, bool)],
    location: &LocationId,
) -> (BTreeMap<LocationId, u64>, u64) {
    let mut followed = HashSet::new();
    for (movement, is_by_staff) in history {
        // The inventory's own moves belong to the same log entry.
        if *is_by_staff || movement.kind == MovementKind::Counted {
            followed.insert(movement.at);
        }
    }
    let mut counted = Vec::new();
    let mut moved = BTreeMap::new();
    let mut taken = Vec::new();
    let mark = recall_mark(location);
    for (movement, _) in history {
        // `inventoryctl` also moves goods, but with other ids.
        let is_misplaced = movement.id.get_version_num() == 8 && !followed.contains(&movement.at);
        match (movement.kind, movement.changes.as_slice()) {
            (MovementKind::Counted, [at]) if at.location == *location => break,
            (MovementKind::Counted, [at]) => counted.push(&at.location),
            (MovementKind::Adjusted, [at])
                if movement.id.as_bytes().ends_with(&mark) && !counted.contains(&&at.location) =>
            {
                taken.push((&at.location, at.on_hand.unsigned_abs() + movement.short));
            }
            (MovementKind::Moved, [from, to])
                if is_misplaced
                    && from.location == *location
                    && !counted.contains(&&to.location) =>
            {
                *moved.entry(to.location.clone()).or_insert(0_u64) += to.on_hand.unsigned_abs();
            }
            _ => {}
        }
    }
    for (from, units) in &taken {
        if let Some(left) = moved.get_mut(*from) {
            *left = left.saturating_sub(*units);
        }
    }
    (moved, taken.iter().map(|(_, units)| units).sum())
}

impl Recount<'_> {
    /// How many of the `moved` units each location gives back, if they have not left. No goods are at the
    /// placeholder. Staff may have carried them to a real location, so that gives only what the count finds
    /// beyond the units that are `taken` already.
    fn misplaced(
        &self,
        location: &LocationId,
        taken: u64,
        moved: impl Fn(&LocationId) -> u64,
    ) -> Vec<(LocationId, u64)> {
        let present = |at: &LocationId| self.shelf.units(at).max(0).cast_unsigned();
        let mut found = self.units.saturating_sub(present(location) + taken);
        let levels = self.shelf.stock.locations.iter();
        let others = levels.filter(|at| at.location != *location && !is_virtual(at));
        let mut others: Vec<&LocationId> = others.map(|at| &at.location).collect();
        others.sort_by_key(|at| at.as_str() != PLACEHOLDER);
        let mut misplaced = Vec::new();
        for at in others {
            let mut units = moved(at).min(present(at));
            if at.as_str() != PLACEHOLDER {
                units = units.min(found);
            }
            found = found.saturating_sub(units);
            if units > 0 {
                misplaced.push((at.clone(), units));
            }
        }
        misplaced
    }
}

impl App {
    /// Takes the units of `location` from the others. Returns the SKUs that have changed, each with the
    /// units that its shelf has now, with those of its new orders. The count itself adds the unsold ones.
    pub(crate) async fn recall_misplaced(
        &self,
        location: &LocationId,
        mut recounts: Vec<Recount<'_>>,
    ) -> anyhow::Result<HashMap<Sku, u64>> {
        let mut recalled = HashMap::new();
        // Most counts need no history.
        recounts.retain(|one| !one.misplaced(location, 0, |_| u64::MAX).is_empty());
        if recounts.is_empty() {
            return Ok(recalled);
        }
        let stocks: Vec<Stock> = recounts.iter().map(|one| one.shelf.stock.clone()).collect();
        let mut histories = self.histories(&stocks).await?;
        for recount in &recounts {
            let sku = &recount.shelf.stock.sku;
            let history = histories.remove(sku.as_str()).unwrap_or_default();
            // The inventory ignores a repeated count.
            if history.iter().any(|(one, _)| one.id == recount.id.uuid()) {
                continue;
            }
            let (moved, taken) = moved_away(&history, location);
            let misplaced = recount.misplaced(location, taken, |at| {
                moved.get(at).copied().unwrap_or_default()
            });
            let present = recount.shelf.units(location).max(0).cast_unsigned();
            for (from, units) in misplaced {
                let sold = self.recall(recount, (&from, location), units).await?;
                *recalled.entry(sku.clone()).or_insert(present) += sold;
            }
        }
        Ok(recalled)
    }

    async fn histories(
        &self,
        stocks: &[Stock],
    ) -> anyhow::Result<HashMap<String, Vec<(Movement, bool)>>> {
        self.stock.copy(stocks).await?;
        let skus: Vec<&str> = stocks.iter().map(|stock| stock.sku.as_str()).collect();
        let read = sqlx::query_as::<_, (String, Json<Movement>, bool)>(MOVEMENTS).persistent(false);
        let read = read.bind(&skus).bind(MAX_MOVEMENTS);
        let mut histories: HashMap<String, Vec<(Movement, bool)>> = HashMap::new();
        for (sku, Json(movement), is_by_staff) in within(read.fetch_all(&self.sql)).await? {
            let history = histories.entry(sku).or_default();
            history.push((movement, is_by_staff));
        }
        Ok(histories)
    }

    /// Takes unsold units first, and then those of the newest orders. Returns the number of the latter.
    async fn recall(
        &self,
        recount: &Recount<'_>,
        (from, to): (&LocationId, &LocationId),
        units: u64,
    ) -> anyhow::Result<u64> {
        let shelf = recount.shelf;
        let unsold = shelf.units(from) - shelf.committed(from).cast_signed();
        let unsold = unsold.clamp(0, units.cast_signed());
        if unsold > 0 {
            self.take_unsold(recount, (from, to), unsold).await?;
        }
        let sold = units - unsold.cast_unsigned();
        if sold > 0 {
            let mut fewer = shelf.without(from, units);
            self.shelves()
                .find_uncovered(vec![&mut fewer], Wanted::Oldest(MAX_FOLLOWING))
                .await?;
            let orders = served(&fewer, from, 0, u32::try_from(sold).unwrap_or(u32::MAX));
            for (order, staying) in orders {
                origins::of_order(&self.sql, &self.inventory, order).await?;
                self.states
                    .shift(order, &shelf.stock.sku, (from, to), staying)
                    .await?;
            }
        }
        Ok(sold)
    }

    /// Unlike a move, a correction also gets reserved units. They become a shortfall.
    async fn take_unsold(
        &self,
        recount: &Recount<'_>,
        (from, to): (&LocationId, &LocationId),
        units: i64,
    ) -> anyhow::Result<()> {
        let hash = Sha256::digest(format!("recall {} {from}", recount.id.uuid()));
        let mut id: [u8; 16] = std::array::from_fn(|nth| hash[nth]);
        id[12..].copy_from_slice(&recall_mark(to));
        let id = Uuid::new_v8(id);
        // A restored inventory repeats only the corrections that have an author.
        let record = within(async {
            let mut sql = self.sql.acquire().await?;
            record_author(&mut sql, &[id], None).await
        });
        record.await?;
        let commands = vec![CommandRequest::Correct(CorrectRequest {
            id: CommandId::new(id),
            sku: recount.shelf.stock.sku.clone(),
            location: from.clone(),
            correction: Correction::By { units: -units },
        })];
        let batch = BatchRequest { commands };
        let mut outcomes = self.inventory.batch(&background_context(), &batch).await?;
        match outcomes.pop().map(|done| done.outcome) {
            // An earlier attempt of this count has taken the units.
            Some(OutcomeCode::Ok | OutcomeCode::ConflictingDuplicate) => Ok(()),
            outcome => anyhow::bail!("the inventory refused correction {id}: {outcome:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use inventory_api::LevelChange;
    use time::{Duration, OffsetDateTime};

    use super::*;

    fn movement(kind: MovementKind, id: [u8; 16], changes: &[(&LocationId, i64)]) -> Movement {
        let change = |(location, on_hand): &(&LocationId, i64)| LevelChange {
            location: (*location).clone(),
            on_hand: *on_hand,
            reserved: 0,
        };
        Movement {
            version: 1,
            at: OffsetDateTime::UNIX_EPOCH,
            kind,
            id: Uuid::new_v8(id),
            changes: changes.iter().map(change).collect(),
            short: 0,
            in_advance: None,
        }
    }

    #[test]
    fn a_count_after_a_failed_one_takes_no_unit_twice() {
        let shelf: LocationId = "us-1".parse().unwrap();
        let other: LocationId = "eu-1".parse().unwrap();
        let served = movement(MovementKind::Moved, [1; 16], &[(&shelf, -3), (&other, 3)]);
        for (counted, left, taken) in [(&shelf, 1, 2), (&other, 3, 0)] {
            let mut id = [2; 16];
            id[12..].copy_from_slice(&recall_mark(counted));
            let mut recall = movement(MovementKind::Adjusted, id, &[(&other, -2)]);
            recall.at += Duration::SECOND;
            let found = moved_away(&[(recall, true), (served.clone(), false)], &shelf);
            assert_eq!(found.0[&other], left);
            assert_eq!(found.1, taken);
        }
    }
}
