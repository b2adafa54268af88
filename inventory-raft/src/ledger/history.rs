//! The movements of a SKU: all changes of its stock, in order and without gaps.
//!
//! The ledger finds them in its reservations and stored outcomes. It keeps these for at least
//! [`super::IDEMPOTENCY_RETENTION_MS`].

use std::ops::RangeInclusive;

use inventory_api::{Allocation, LevelChange, MovementKind};
use storefront_types::{LocationId, ReservationId, Sku};
use uuid::Uuid;

use super::{
    command::LogTime,
    history_index::Record,
    reservation::{Reservation, effect, recorded_versions},
    state::{IdempotencyRecord, Inventory},
    stored_outcome::{AppliedCommand, Effect, StoredOutcome},
    table::Slot,
};

/// One change of a SKU's stock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Movement {
    /// The version of the SKU after the change.
    pub version: u64,
    pub at: LogTime,
    pub kind: MovementKind,
    /// The id of the command or of the reservation.
    pub id: Uuid,
    pub changes: Vec<LevelChange>,
    /// Units that a count found missing, but that are reserved.
    pub short: u64,
    /// The units that the shop may sell in advance since this change.
    pub backorder_limit: Option<u64>,
}

/// The versions of a SKU whose movements the ledger still has. If it has none, `oldest` is `newest`
/// + 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RetainedVersions {
    pub oldest: u64,
    pub newest: u64,
}

fn signed(units: u64) -> i64 {
    i64::try_from(units).unwrap_or(i64::MAX)
}

fn of_made(made: &AppliedCommand) -> (MovementKind, Vec<LevelChange>) {
    let change = |location: &LocationId, on_hand| LevelChange {
        location: location.clone(),
        on_hand,
        reserved: 0,
    };
    match &made.what {
        Effect::Received { at, units } => (
            MovementKind::Received,
            vec![change(at, i64::from(units.get()))],
        ),
        Effect::Adjusted { at, made, .. } => (MovementKind::Adjusted, vec![change(at, *made)]),
        Effect::Counted { at, made, .. } => (MovementKind::Counted, vec![change(at, *made)]),
        Effect::Moved { from, to, units } => {
            let units = i64::from(units.get());
            (
                MovementKind::Moved,
                vec![change(from, -units), change(to, units)],
            )
        }
        Effect::InAdvance { .. } => (MovementKind::InAdvance, Vec::new()),
    }
}

fn of_reservation(
    id: ReservationId,
    found: &Reservation,
    sku: &Sku,
    version: u64,
) -> Option<Movement> {
    let at = found.lines.iter().position(|line| line.sku == *sku)?;
    let ((kind, on_hand, reserved), time) =
        found.changes.iter().find_map(|(change, time, versions)| {
            let effect = effect(*change).filter(|_| versions.get(at) == Some(&version));
            effect.map(|effect| (effect, *time))
        })?;
    let change = |part: &Allocation| LevelChange {
        location: part.location.clone(),
        on_hand: on_hand * signed(part.quantity),
        reserved: reserved * signed(part.quantity),
    };
    let changes = found.lines[at].allocations.iter().map(change).collect();
    Some(Movement {
        version,
        at: time,
        kind,
        id: id.uuid(),
        changes,
        short: 0,
        backorder_limit: None,
    })
}

impl Inventory {
    /// The versions of a SKU that still have a movement. Returns `None` for an unknown SKU.
    pub fn retained_versions(&self, sku: &Sku) -> Option<RetainedVersions> {
        let (slot, (_, stock)) = self.known(sku)?;
        Some(self.retained_at(slot, stock.version))
    }

    fn retained_at(&self, slot: Slot, newest: u64) -> RetainedVersions {
        RetainedVersions {
            oldest: newest + 1 - self.history_index.len(slot) as u64,
            newest,
        }
    }

    /// The movements that led to these versions of a SKU, without those that the ledger has
    /// evicted.
    pub fn movements(
        &self,
        sku: &Sku,
        versions: RangeInclusive<u64>,
    ) -> impl DoubleEndedIterator<Item = Movement> {
        let found = self
            .known(sku)
            .map(|(slot, (own, stock))| (slot, own, self.retained_at(slot, stock.version).oldest));
        let of = move |version: u64| {
            let (slot, own, oldest) = found?;
            self.movement(
                own,
                version,
                self.history_index
                    .record(slot, usize::try_from(version.checked_sub(oldest)?).ok()?)?,
            )
        };
        versions.filter_map(of)
    }

    fn movement(&self, sku: &Sku, version: u64, recorded_in: Record) -> Option<Movement> {
        match recorded_in {
            Record::Reservation(at) => {
                let (id, found) = self.reservations.entry(at)?;
                of_reservation(*id, &found.read(), sku, version)
            }
            Record::Outcome(at) => {
                let (id, IdempotencyRecord { at, stored, .. }) = self.outcomes.entry(at)?;
                let StoredOutcome::Applied(made) = stored else {
                    return None;
                };
                let (kind, changes) = of_made(made);
                let backorder_limit = match made.what {
                    Effect::InAdvance { units, .. } => Some(units),
                    _ => None,
                };
                let short = made
                    .what
                    .shortage()
                    .map_or(0, |(wanted, made)| wanted - made);
                Some(Movement {
                    version: made.version,
                    at: *at,
                    kind,
                    id: *id,
                    changes,
                    short,
                    backorder_limit,
                })
            }
        }
    }

    /// Removes the movements of an evicted reservation.
    pub(super) fn remove_reservation_movements(&mut self, found: &Reservation) {
        for (at, line) in found.lines.iter().enumerate() {
            if let Some(last) = recorded_versions(found, at).last() {
                self.remove_movement(&line.sku, last);
            }
        }
    }

    /// Removes the movement of an evicted outcome.
    pub(super) fn remove_outcome_movement(&mut self, stored: &StoredOutcome) {
        if let StoredOutcome::Applied(made) = stored {
            self.remove_movement(&made.sku, made.version);
        }
    }

    fn remove_movement(&mut self, sku: &Sku, version: u64) {
        if let Some((slot, (_, stock))) = self.known(sku) {
            let newest = stock.version;
            self.history_index.remove_until(slot, version, newest);
        }
    }
}
