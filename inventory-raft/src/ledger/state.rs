//! The state of the ledger. All of it is in memory.

use std::collections::BTreeSet;

use inventory_api::ReservationState;
use serde::{Deserialize, Serialize};
use storefront_types::{LocationId, ReservationId, Sku};
use uuid::Uuid;

use super::{
    command::{CHECKOUT_SET, Command, LogTime},
    history_index::{HistoryIndex, Record},
    kept_memos::KeptMemos,
    levels::SkuStock,
    names::{NameIndex, Names},
    notes::Notes,
    outcome::Outcome,
    reservation::Reservation,
    settings::Settings,
    stored_outcome::StoredOutcome,
    stored_reservation::{StoredReservation, USUAL_PACKED_BYTES},
    table::{Slot, Table},
};

/// The ledger keeps outcomes for 48 hours of log time. Clients repeat their commands for a shorter
/// time.
pub const IDEMPOTENCY_RETENTION_MS: u64 = 48 * 60 * 60 * 1_000;

/// Maximum outcomes that the ledger evicts per log entry. An entry adds fewer, so the evictions
/// keep up.
pub(crate) const EVICTIONS_PER_ENTRY: usize = 2_048;

/// Most refusals in the ledger, at about 250 bytes each. Otherwise, shoppers who want a sold-out
/// SKU could fill the memory of every node. With 1,000 refusals a second, the ledger keeps each for
/// half an hour. All nodes must use the same limit.
const MAX_REFUSALS: usize = 2_000_000;

/// Reservations that one command may expire.
pub(crate) const MAX_EXPIRE_PER_COMMAND: u32 = 1_024;

/// `Expire` commands of one log entry. With ten entries a second, a million holds that expire
/// together block their stock for 12 s. A larger entry would delay purchases and reads.
const MAX_EXPIRE_COMMANDS: usize = 8;

/// The stored outcome of a stock command or a refusal. Reservations contain their own outcomes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdempotencyRecord {
    pub(crate) fingerprint: [u8; 16],
    pub(crate) at: LogTime,
    pub(crate) stored: StoredOutcome,
}

/// The ledger. All nodes must decide alike, so all collections are ordered, except `sku_slots`,
/// which only finds single SKUs.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    pub(crate) clock: LogTime,
    pub(crate) skus: Table<Sku, SkuStock>,
    pub(crate) sku_slots: NameIndex,
    pub(crate) locations: BTreeSet<LocationId>,
    pub(crate) reservations: Table<ReservationId, StoredReservation>,
    pub(crate) outcomes: Table<Uuid, IdempotencyRecord>,
    /// Reservations that are not confirmed, with their expiry.
    pub(crate) expiring: BTreeSet<(LogTime, ReservationId)>,
    /// Reservations that are confirmed but not acknowledged, with the time of the confirmation.
    pub(crate) unacknowledged: BTreeSet<(LogTime, ReservationId)>,
    /// Final reservations and outcomes of stock commands, with the time of their eviction.
    pub(crate) evictable: BTreeSet<(LogTime, Uuid)>,
    /// Refusals, with the time of their eviction. The ledger may evict them early, and then a new
    /// reservation can use the same id. So they are not in `evictable`, where the old time would
    /// evict this reservation.
    pub(crate) refusals: BTreeSet<(LogTime, Uuid)>,
    /// SKUs with changes since the last call of [`Self::take_touched`].
    pub(crate) touched: Vec<Slot>,
    pub(crate) history_index: HistoryIndex,
    pub(crate) kept_memos: KeptMemos,
    pub(crate) settings: Settings,
    pub(crate) notes: Notes,
    /// See [`inventory_api::Watermark`]. It is no field of the settings, whose format is released.
    pub(crate) watermark: LogTime,
}

impl Inventory {
    /// Applies the commands of one log entry. Returns one outcome for each.
    pub fn apply_entry(&mut self, time: LogTime, commands: &[Command]) -> Vec<Outcome> {
        self.advance(time);
        self.evict_memos();
        self.evict_expired();
        self.evict_refusals(MAX_REFUSALS);
        let forgotten = LogTime(self.clock.0.saturating_sub(IDEMPOTENCY_RETENTION_MS));
        self.notes.evict_until(forgotten, EVICTIONS_PER_ENTRY);
        commands
            .iter()
            .map(|command| self.apply(time, command))
            .collect()
    }

    /// The log's clock: the latest time of all entries.
    pub fn clock(&self) -> LogTime {
        self.clock
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Makes the cluster refuse sales until it is reconciled.
    pub(crate) fn mark_restored(&mut self) {
        self.settings.restored_at.get_or_insert(self.clock);
    }

    /// The members know at least this set of commands, because the state has its traces.
    pub(crate) fn used_command_set(&self) -> u32 {
        let has_traces = self.notes.is_used() || self.watermark != LogTime::default();
        if has_traces { CHECKOUT_SET } else { 1 }
    }

    /// Memory of removed records. New records reuse it.
    pub(crate) fn reusable_bytes(&self) -> usize {
        self.skus.reusable_bytes()
            + self.reservations.reusable_bytes()
            + self.reservations.free_slots() * USUAL_PACKED_BYTES
            + self.outcomes.reusable_bytes()
            + self.notes.table.reusable_bytes()
    }

    /// The commands that expire the holds and memos whose time is over at `now`. The leader submits
    /// them.
    pub fn expire_due(&self, now: LogTime) -> Vec<Command> {
        let limit = MAX_EXPIRE_PER_COMMAND as usize;
        let due = self
            .expiring
            .iter()
            .take_while(|(at, _)| *at <= now)
            .take(MAX_EXPIRE_COMMANDS * limit)
            .count();
        // Any entry removes old memos.
        let due = due.max(self.kept_memos.due(now).is_some().into());
        vec![
            Command::Expire {
                limit: MAX_EXPIRE_PER_COMMAND
            };
            due.div_ceil(limit)
        ]
    }

    /// SKUs with changes since the last call, in any order.
    pub fn take_touched(&mut self) -> Vec<Sku> {
        let mut touched = std::mem::take(&mut self.touched);
        touched.sort_unstable();
        touched.dedup();
        touched
            .into_iter()
            .filter_map(|slot| self.skus.entry(slot))
            .map(|(sku, _)| sku.clone())
            .collect()
    }

    pub(crate) fn advance(&mut self, time: LogTime) {
        self.clock = self.clock.max(time);
    }

    fn evict_memos(&mut self) {
        for _ in 0..EVICTIONS_PER_ENTRY {
            let Some((until, id)) = self.kept_memos.due(self.clock) else {
                return;
            };
            self.kept_memos.remove(until, id);
            if let Some(found) = self.reservations.get_mut(&id) {
                found.drop_memo();
            }
        }
    }

    /// Removes a limited number of old outcomes and reservations.
    fn evict_expired(&mut self) {
        for _ in 0..EVICTIONS_PER_ENTRY {
            let Some((_, id)) = self
                .evictable
                .first()
                .copied()
                .filter(|(at, _)| *at <= self.clock)
            else {
                return;
            };
            self.evictable.pop_first();
            if let Some(known) = self.outcomes.remove(&id) {
                self.remove_outcome_movement(&known.stored);
            } else if let Some(found) = self.reservations.remove(&ReservationId::new(id)) {
                let found = found.read();
                self.kept_memos
                    .remove(found.expires_at, ReservationId::new(id));
                self.remove_reservation_movements(&found);
            }
        }
    }

    /// Removes old refusals, and the oldest ones while there are more than `most`.
    fn evict_refusals(&mut self, most: usize) {
        for _ in 0..EVICTIONS_PER_ENTRY {
            let Some((at, id)) = self.refusals.first().copied() else {
                return;
            };
            if at > self.clock && self.refusals.len() <= most {
                return;
            }
            self.refusals.pop_first();
            self.outcomes.remove(&id);
        }
    }

    pub(crate) fn store_outcome(
        &mut self,
        id: Uuid,
        fingerprint: [u8; 16],
        stored: StoredOutcome,
    ) -> Outcome {
        let queue = if stored.may_go_early() {
            &mut self.refusals
        } else {
            &mut self.evictable
        };
        queue.insert((self.clock.plus_ms(IDEMPOTENCY_RETENTION_MS), id));
        let outcome = stored.outcome();
        let slot = self.outcomes.insert(
            id,
            IdempotencyRecord {
                fingerprint,
                at: self.clock,
                stored,
            },
        );
        self.history_index.recorded_in(Record::Outcome(slot));
        outcome
    }

    /// Adds a reservation.
    pub(crate) fn admit(&mut self, id: ReservationId, reservation: Reservation) {
        self.index(id, &reservation);
        let slot = self.reservations.insert(id, reservation.into());
        self.history_index.recorded_in(Record::Reservation(slot));
    }

    /// Removes all refusals. Simulations inject this bug, to check that they find it.
    #[cfg(feature = "simulation")]
    pub(crate) fn drop_refusals(&mut self) {
        for (_, id) in std::mem::take(&mut self.refusals) {
            self.outcomes.remove(&id);
        }
    }

    /// Adds a reservation to the index for its state.
    pub(crate) fn index(&mut self, id: ReservationId, reservation: &Reservation) {
        match reservation.state {
            ReservationState::Reserved => {
                self.expiring.insert((reservation.expires_at, id));
            }
            ReservationState::Confirmed => {
                self.unacknowledged
                    .insert((reservation.confirmed_at().unwrap_or_default(), id));
            }
            ReservationState::Acknowledged
            | ReservationState::Released
            | ReservationState::Expired => {
                self.evictable.insert((
                    reservation.settled_at().plus_ms(IDEMPOTENCY_RETENTION_MS),
                    id.uuid(),
                ));
            }
        }
    }

    pub(crate) fn unindex(
        &mut self,
        id: ReservationId,
        state: ReservationState,
        expires_at: LogTime,
        confirmed_at: Option<LogTime>,
    ) {
        match state {
            ReservationState::Reserved => self.expiring.remove(&(expires_at, id)),
            ReservationState::Confirmed => self
                .unacknowledged
                .remove(&(confirmed_at.unwrap_or_default(), id)),
            ReservationState::Acknowledged
            | ReservationState::Released
            | ReservationState::Expired => false,
        };
    }

    /// Interns the names of a loaded ledger, and builds its indexes.
    pub(crate) fn rebuild(&mut self) {
        for (_, _, stock) in self.skus.placed_mut() {
            stock.at.share(&mut self.locations);
        }
        self.sku_slots = NameIndex::of(&self.skus);
        let names = Names {
            skus: &self.skus,
            locations: &self.locations,
            index: &self.sku_slots,
        };
        let mut movements = Vec::new();
        let mut expiring = Vec::new();
        let mut unacknowledged = Vec::new();
        let mut evictable = Vec::new();
        let mut refusals = Vec::new();
        self.kept_memos = KeptMemos::default();
        for (at, id, stored) in self.reservations.placed_mut() {
            if let Some(open) = stored.open_mut() {
                names.share_reservation(open);
            }
            let found = stored.read();
            names.each_movement(&found, |sku, newer| {
                movements.push((sku, Record::Reservation(at), newer));
            });
            match found.state {
                ReservationState::Reserved => expiring.push((found.expires_at, *id)),
                ReservationState::Confirmed => {
                    unacknowledged.push((found.confirmed_at().unwrap_or_default(), *id));
                }
                ReservationState::Acknowledged
                | ReservationState::Released
                | ReservationState::Expired => {
                    let until = found.settled_at().plus_ms(IDEMPOTENCY_RETENTION_MS);
                    evictable.push((until, id.uuid()));
                    if let Some(memo) = &found.memo {
                        self.kept_memos.add(found.expires_at, *id, memo.len());
                    }
                }
            }
        }
        for (at, id, known) in self.outcomes.placed_mut() {
            names.share_outcome(&mut known.stored, |sku, newer| {
                movements.push((sku, Record::Outcome(at), newer));
            });
            let queue = match known.stored.may_go_early() {
                true => &mut refusals,
                false => &mut evictable,
            };
            queue.push((known.at.plus_ms(IDEMPOTENCY_RETENTION_MS), *id));
        }
        self.history_index = HistoryIndex::build(movements);
        // A tree from a list is built several times faster than by inserts, and its nodes are full.
        self.expiring = BTreeSet::from_iter(expiring);
        self.unacknowledged = BTreeSet::from_iter(unacknowledged);
        self.evictable = BTreeSet::from_iter(evictable);
        self.refusals = BTreeSet::from_iter(refusals);
    }
}

#[cfg(test)]
mod tests {
    use inventory_api::OutcomeCode;
    use storefront_types::Quantity;

    use super::*;
    use crate::ledger::Line;

    fn purchase(n: u128) -> Command {
        let line = Line {
            sku: "cup".parse().unwrap(),
            quantity: Quantity::new(1).unwrap(),
            locations: vec![],
            may_split: true,
        };
        Command::Purchase {
            id: ReservationId::new(Uuid::from_u128(n)),
            lines: vec![line],
            memo: None,
        }
    }

    #[test]
    fn the_oldest_refusals_above_the_limit_are_forgotten_and_a_later_sale_under_their_id_stays() {
        let mut state = Inventory::default();
        for n in 1..=3 {
            assert_eq!(
                state.apply_entry(LogTime(n), &[purchase(n.into())])[0].code,
                OutcomeCode::UnknownSku
            );
        }
        state.evict_refusals(2);
        let receive = Command::Receive {
            id: storefront_types::CommandId::new(Uuid::from_u128(9)),
            sku: "cup".parse().unwrap(),
            location: "eu-1".parse().unwrap(),
            quantity: Quantity::new(5).unwrap(),
        };
        let outcomes = state.apply_entry(
            LogTime(4),
            &[receive, purchase(1), purchase(2), purchase(3)],
        );
        assert_eq!(
            [1, 2, 3].map(|at| outcomes[at].code),
            [
                OutcomeCode::Ok,
                OutcomeCode::UnknownSku,
                OutcomeCode::UnknownSku
            ]
        );
        assert_eq!(
            [1, 2, 3].map(|at| outcomes[at].replayed),
            [false, true, true]
        );
        // The first refusal is now too old. The sale is not acknowledged, so it stays.
        state.apply_entry(LogTime(1 + IDEMPOTENCY_RETENTION_MS), &[]);
        assert!(
            state
                .reservation(ReservationId::new(Uuid::from_u128(1)))
                .is_some()
        );
    }
}
