//! Chooses the locations for the lines of a reservation. Changes nothing.

use std::collections::BTreeMap;

use inventory_api::{Allocation, OutcomeCode};
use storefront_types::{LocationId, Sku};

use super::{
    command::Line, few::Few, levels::SkuStock, outcome::OutcomeLine, reservation::ReservedLine,
    state::Inventory, stored_outcome::StoredOutcome, table::Slot,
};

/// The units of each SKU, and the SKU's slot.
pub(super) type Allocated = (Few<ReservedLine>, Few<Slot>);

impl Inventory {
    pub(super) fn allocate_preferring(
        &self,
        lines: &[Line],
        preferred: Option<&[LocationId]>,
    ) -> Result<Allocated, StoredOutcome> {
        let located = preferred.and_then(|preferred| self.with_locations(lines, preferred));
        self.allocate(located.as_deref().unwrap_or(lines))
    }

    /// Finds units for every line. Several lines of one SKU become one. If a line fails, the
    /// refusal names all lines that fail.
    pub(super) fn allocate(&self, lines: &[Line]) -> Result<Allocated, StoredOutcome> {
        let mut taken = Few::with_capacity(lines.len());
        let mut slots = Few::with_capacity(lines.len());
        let mut refused: Vec<(OutcomeCode, OutcomeLine)> = Vec::new();
        for line in lines {
            let Some((slot, (own, stock))) = self.known(&line.sku) else {
                let named = OutcomeLine {
                    sku: line.sku.clone(),
                    version: 0,
                    allocations: Few::new(),
                    shortage: None,
                };
                refused.push((OutcomeCode::UnknownSku, named));
                continue;
            };
            let at = slots
                .iter()
                .position(|known| *known == slot)
                .unwrap_or_else(|| {
                    slots.push(slot);
                    // Use the interned name, so that all reservations share one copy.
                    taken.push(ReservedLine {
                        sku: own.clone(),
                        allocations: Few::new(),
                    });
                    slots.len() - 1
                });
            if let Err((code, shortage)) =
                self.allocate_line(line, stock, &mut taken[at].allocations)
            {
                refused.push((
                    code,
                    OutcomeLine {
                        sku: own.clone(),
                        version: stock.version,
                        allocations: Few::new(),
                        shortage: shortage.map(Box::new),
                    },
                ));
            }
        }
        // An unknown name is the worse problem, because more stock does not solve it.
        let worst = [
            OutcomeCode::UnknownSku,
            OutcomeCode::UnknownLocation,
            OutcomeCode::InsufficientStock,
        ]
        .into_iter()
        .find(|code| refused.iter().any(|(refusal, _)| refusal == code));
        match worst {
            None => Ok((taken, slots)),
            Some(code) => {
                let named = refused
                    .into_iter()
                    .filter(|(refusal, _)| *refusal == code)
                    .map(|(_, line)| line);
                Err(StoredOutcome::Refused {
                    code,
                    lines: named.collect(),
                })
            }
        }
    }

    pub(super) fn known(&self, sku: &Sku) -> Option<(Slot, &(Sku, SkuStock))> {
        let slot = self.sku_slots.find(sku)?;
        Some((slot, self.skus.entry(slot)?))
    }

    fn allocate_line(
        &self,
        line: &Line,
        stock: &SkuStock,
        taken: &mut Few<Allocation>,
    ) -> Result<(), (OutcomeCode, Option<(u64, u64)>)> {
        let named: Option<Few<&LocationId>> = match line.locations.is_empty() {
            true => Some(stock.at.iter().map(|(location, _)| location).collect()),
            false => line
                .locations
                .iter()
                .map(|location| self.locations.get(location))
                .collect(),
        };
        let anywhere = named.ok_or((OutcomeCode::UnknownLocation, None))?;
        let wanted = u64::from(line.quantity.get());
        let most = free_in_all(stock, taken);
        let free: Few<(&LocationId, u64)> = anywhere
            .into_iter()
            .map(|at| (at, free_at(stock, at, taken).min(most)))
            .collect();
        if let Some((whole, _)) = free.iter().find(|(_, free)| *free >= wanted) {
            add(taken, whole, wanted);
            return Ok(());
        }
        // A line may name a location twice, but its units count once.
        let mut distinct: BTreeMap<&LocationId, u64> = BTreeMap::new();
        distinct.extend(free.iter().copied());
        let could_give = match line.may_split {
            true => distinct.values().sum::<u64>().min(most),
            false => distinct.values().copied().max().unwrap_or_default(),
        };
        // Units that the shop does not have yet need a location that has the SKU.
        let homes = free.iter().filter(|(at, _)| stock.at.get(at).is_some());
        let backorderable = match homes.clone().next() {
            Some(_) => stock.at.backorderable(taken),
            None => 0,
        };
        let could_give = could_give + backorderable;
        if could_give < wanted {
            return Err((OutcomeCode::InsufficientStock, Some((wanted, could_give))));
        }
        let home = match line.may_split {
            true => homes.map(|(at, _)| *at).next(),
            false => homes
                .filter(|(_, free)| free + backorderable >= wanted)
                .map(|(at, _)| *at)
                .next(),
        };
        let mut missing = wanted;
        for (location, _) in free.iter().filter(|_| line.may_split) {
            let units = distinct.remove(location).unwrap_or_default().min(missing);
            add(taken, location, units);
            missing -= units;
        }
        if let Some(home) = home {
            add(taken, home, missing);
        }
        Ok(())
    }
}

/// Free units at a location, without those that earlier lines of the same command took.
fn free_at(stock: &SkuStock, location: &LocationId, taken: &[Allocation]) -> u64 {
    let free = stock.at.get(location).map_or(0, |level| level.available());
    let gone: u64 = taken
        .iter()
        .filter(|part| part.location == *location)
        .map(|part| part.quantity)
        .sum();
    free.saturating_sub(gone)
}

/// Free units of all locations together, without those that earlier lines of the same command took,
/// and those that stay for earlier promises.
fn free_in_all(stock: &SkuStock, taken: &[Allocation]) -> u64 {
    let kept = stock.at.kept_back(taken);
    if kept == 0 {
        return u64::MAX;
    }
    let free = stock.at.iter().map(|(at, _)| free_at(stock, at, taken));
    free.sum::<u64>().saturating_sub(kept)
}

fn add(taken: &mut Few<Allocation>, location: &LocationId, units: u64) {
    if units == 0 {
        return;
    }
    match taken.iter_mut().find(|part| part.location == *location) {
        Some(part) => part.quantity += units,
        None => taken.push(Allocation {
            location: location.clone(),
            quantity: units,
        }),
    }
}
