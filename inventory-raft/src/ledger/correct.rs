//! Corrections that remember the reserved and sold units that they find missing: the shortfall.
//!
//! The balance of a location is `on_hand - shortfall`. With the sold units that have not left, it is
//! what the shelf has. `on_hand` itself never falls below the reserved units.

use inventory_api::{Correction, MovementKind, OutcomeCode};
use storefront_types::{LocationId, Sku};
use uuid::Uuid;

use super::{
    apply::fingerprint,
    levels::{Level, MAX_ON_HAND, share},
    outcome::Outcome,
    state::Inventory,
    stored_outcome::{Effect, StoredOutcome},
    table::Slot,
};

/// A count of the shelf looks back at most this far. All nodes have the movements of that time, however
/// they were started.
const MAX_COUNT_AGE_MS: u64 = 60 * 60 * 1_000;

/// The same in movements. A flash sale has a few thousand a second.
const MAX_MOVEMENTS_SINCE: u64 = 50_000;

impl Inventory {
    pub(super) fn correct(
        &mut self,
        id: Uuid,
        sku: &Sku,
        at: &LocationId,
        correction: Correction,
    ) -> Outcome {
        let print = match correction {
            Correction::OnHand { units, expected } => {
                fingerprint("count", &(sku, at, expected, units))
            }
            // The caller calculates the rest again for a retry.
            Correction::Shelf { units, .. } => fingerprint("shelf", &(sku, at, units)),
            Correction::By { .. } | Correction::WriteOff { .. } => {
                fingerprint("correct", &(sku, at, correction))
            }
        };
        if let Correction::Shelf { since, .. } = correction
            && self.previous_outcome(id, print, None).is_none()
            && !self.has_only_sales_since(sku, at, since)
        {
            // A late copy of this command is stale too, so nothing has to be stored.
            return Outcome::of(OutcomeCode::StaleCount);
        }
        self.apply_idempotent(id, print, |state| {
            let (level, shortfall) = state.level(sku, at);
            match correction {
                Correction::OnHand { units, expected } => {
                    let stored = state.count(sku, at, expected, units);
                    let not_found = level.reserved.min(level.present()).saturating_sub(units);
                    if not_found > 0 && !stored.is_refusal() {
                        // A number above 0 also says that all sold units are there.
                        let before = if units == 0 { shortfall } else { 0 };
                        state.set_shortfall(sku, at, not_found.max(before));
                    }
                    stored
                }
                Correction::Shelf { difference, .. } => {
                    state.change_balance(sku, at, difference, true)
                }
                Correction::By { units } => state.change_balance(sku, at, units, false),
                Correction::WriteOff { units } => {
                    // Only sold units: one that a reservation lacks is still missing afterwards.
                    let lacking = (shortfall.cast_signed() - level.on_hand).max(0);
                    let units = i64::try_from(units).unwrap_or(i64::MAX).min(lacking);
                    state.change_balance(sku, at, units, false)
                }
            }
        })
    }

    /// The level of a location, and its shortfall.
    fn level(&self, sku: &Sku, at: &LocationId) -> (Level, u64) {
        self.stock(sku).map_or_else(Default::default, |stock| {
            let shortfall = stock.at.shortfall.get(at).copied();
            (
                stock.at.get(at).unwrap_or_default(),
                shortfall.unwrap_or_default(),
            )
        })
    }

    fn has_only_sales_since(&self, sku: &Sku, at: &LocationId, since: u64) -> bool {
        let version = self.stock(sku).map_or(0, |stock| stock.version);
        let Some(newer @ ..=MAX_MOVEMENTS_SINCE) = version.checked_sub(since) else {
            return false;
        };
        let harmless = self.movements(sku, since + 1..=version).filter(|movement| {
            let changes_a_shelf = match movement.kind {
                MovementKind::Received
                | MovementKind::Adjusted
                | MovementKind::Counted
                | MovementKind::Moved => true,
                MovementKind::Reserved
                | MovementKind::Purchased
                | MovementKind::Confirmed
                | MovementKind::Released
                | MovementKind::Expired
                | MovementKind::InAdvance => false,
            };
            let is_here = movement.changes.iter().any(|change| change.location == *at);
            movement.at.plus_ms(MAX_COUNT_AGE_MS) > self.clock && !(changes_a_shelf && is_here)
        });
        harmless.count() as u64 == newer
    }

    fn change_balance(
        &mut self,
        sku: &Sku,
        at: &LocationId,
        by: i64,
        is_count: bool,
    ) -> StoredOutcome {
        let (level, shortfall) = self.level(sku, at);
        let balance = (level.on_hand - shortfall.cast_signed()).saturating_add(by);
        if balance.unsigned_abs() > MAX_ON_HAND || !self.has_room(sku, at, 0) {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        }
        let on_hand = balance.max(level.on_hand.min(level.reserved.cast_signed()));
        let lacking = (on_hand - balance).cast_unsigned();
        let found_missing = lacking.saturating_sub(shortfall);
        let made = on_hand - level.on_hand;
        let wanted = made - found_missing.cast_signed();
        let location = share(&mut self.locations, at);
        let at = location.clone();
        let what = match is_count {
            true => Effect::Counted { at, wanted, made },
            false => Effect::Adjusted { at, wanted, made },
        };
        self.make(sku, what, |stock| {
            stock.totals.adjusted += made;
            stock.totals.short = stock.totals.short.saturating_add(found_missing);
            stock.at.at_mut(&location).on_hand = on_hand;
            stock.at.set_shortfall(&location, lacking);
        })
    }

    /// A part of the SKU's last change.
    pub(super) fn set_shortfall(&mut self, sku: &Sku, at: &LocationId, units: u64) {
        let slot = self.sku_slots.find(sku);
        if let Some(stock) = slot.and_then(|slot| self.skus.entry_mut(slot)) {
            stock.at.set_shortfall(at, units);
        }
    }

    /// Takes units that have become free out of the stock, if their location has a shortfall.
    pub(super) fn settle_shortfalls(&mut self, slot: Slot) {
        while let Some((sku, stock)) = self.skus.entry(slot)
            && let Some(at) = stock.at.with_free_units_and_shortfall()
        {
            let sku = sku.clone();
            let at = at.clone();
            // Each version of a SKU exists once, so this id is new.
            let print = fingerprint("settle", &(&sku, stock.version));
            let settled = self.change_balance(&sku, &at, 0, false);
            if settled.is_refusal() {
                return;
            }
            self.store_outcome(Uuid::new_v8(print), print, settled);
        }
    }
}
