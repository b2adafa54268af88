//! Decides commands. A command either succeeds as a whole, or changes no stock. `Replace` is two of
//! them.

use std::borrow::Cow;

use bytes::Bytes;
use inventory_api::{ChangeKind, MAX_IN_ADVANCE, OutcomeCode, ReservationState};
use serde::Serialize;
use storefront_types::{LocationId, MAX_QUANTITY, Quantity, ReservationId, Sku};
use uuid::Uuid;

use super::{
    allocate::Allocated,
    command::{Command, Line, LogTime, Setting},
    few::Versions,
    levels::{Level, MAX_ON_HAND, SkuStock, share},
    outcome::Outcome,
    reservation::{Reservation, ReservedLine},
    state::{IDEMPOTENCY_RETENTION_MS, Inventory, MAX_EXPIRE_PER_COMMAND},
    stored_outcome::{AppliedCommand, Effect, StoredOutcome},
    stored_reservation::StoredReservation,
    table::Slot,
};

/// How far the time in a UUIDv7 may be ahead of the log's clock.
const MAX_FUTURE_MS: u64 = 60 * 60 * 1_000;

/// Age at which the ledger refuses an id. It must still have the outcome then, even if the clock
/// that made the id was ahead.
const MAX_ID_AGE_MS: u64 = IDEMPOTENCY_RETENTION_MS - MAX_FUTURE_MS;

/// 128 bits of BLAKE3 over the content of a command, without the memo. A repeated command may have
/// another memo, and the ledger keeps the first one.
pub(super) fn fingerprint(kind: &str, content: &impl Serialize) -> [u8; 16] {
    let content = &(kind, content);
    let mut buffer = [0; 256];
    let mut short = [0; 16];
    // Most commands fit into the buffer, which needs no allocation.
    let hash = match postcard::to_slice(content, &mut buffer) {
        Ok(bytes) => blake3::hash(bytes),
        Err(_) => blake3::hash(&postcard::to_vec(content).unwrap_or_default()),
    };
    short.copy_from_slice(&hash.as_bytes()[..16]);
    short
}

impl Inventory {
    /// Applies one command at `time`.
    pub fn apply(&mut self, time: LogTime, command: &Command) -> Outcome {
        self.advance(time);
        if let Command::Replace { old, .. } = command {
            // Shortfalls and backorders get the released units first, as after any release.
            let released = self.apply(time, &Command::Release { id: *old });
            if !matches!(released.code, OutcomeCode::Ok | OutcomeCode::Expired) {
                return released;
            }
        }
        let first = self.touched.len();
        let outcome = self.decide(command);
        for at in first..self.touched.len() {
            self.settle_shortfalls(self.touched[at]);
            self.serve_advance_sales(self.touched[at]);
        }
        outcome
    }

    fn decide(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Receive {
                id,
                sku,
                location,
                quantity,
            } => {
                let print = fingerprint("receive", &(sku, location, quantity));
                self.apply_idempotent(id.uuid(), print, |state| {
                    state.receive(sku, location, *quantity)
                })
            }
            Command::Adjust {
                id,
                sku,
                location,
                delta,
            } => {
                let print = fingerprint("adjust", &(sku, location, delta));
                self.apply_idempotent(id.uuid(), print, |state| {
                    state.adjust(sku, location, *delta)
                })
            }
            Command::Move {
                id,
                sku,
                from,
                to,
                quantity,
            } => {
                let print = fingerprint("move", &(sku, from, to, quantity));
                self.apply_idempotent(id.uuid(), print, |state| {
                    state.move_units(sku, from, to, *quantity)
                })
            }
            Command::Reserve {
                id,
                lines,
                ttl_ms,
                memo,
            } => self.reserve(*id, (lines, None), Some(*ttl_ms), memo.as_ref()),
            Command::Purchase { id, lines, memo } => {
                self.reserve(*id, (lines, None), None, memo.as_ref())
            }
            Command::Sell {
                id,
                lines,
                ttl_ms,
                memo,
                preferred,
            }
            | Command::Replace {
                old: _,
                id,
                lines,
                ttl_ms,
                memo,
                preferred,
            } => self.reserve(*id, (lines, Some(preferred)), *ttl_ms, memo.as_ref()),
            Command::Correct {
                id,
                sku,
                location,
                correction,
            } => self.correct(id.uuid(), sku, location, *correction),
            Command::Checkout(checkout) => self.checkout(checkout).into(),
            Command::Confirm { id } => self.confirm(*id),
            Command::Release { id } => self.release(*id),
            Command::Extend { id, ttl_ms } => self.extend(*id, *ttl_ms),
            Command::Acknowledge { ids } => self.acknowledge(ids, None),
            Command::AcknowledgeAndKeep { ids, keep_ms } => self.acknowledge(ids, Some(*keep_ms)),
            Command::Configure(Setting::Watermark(at)) => {
                self.watermark = self.watermark.max(*at);
                Outcome::of(OutcomeCode::Ok)
            }
            Command::Configure(setting) => Outcome::of(self.settings.change(setting)),
            Command::Expire { limit } => self.expire(*limit),
            Command::ComputeHash => Outcome::of(OutcomeCode::Ok),
            Command::Count {
                id,
                sku,
                location,
                expected,
                on_hand,
            } => {
                let print = fingerprint("count", &(sku, location, expected, on_hand));
                self.apply_idempotent(id.uuid(), print, |state| {
                    state.count(sku, location, *expected, *on_hand)
                })
            }
            Command::InAdvance {
                id,
                sku,
                location,
                units,
            } => {
                let print = fingerprint("in advance", &(sku, location, units));
                self.apply_idempotent(id.uuid(), print, |state| {
                    state.set_backorder_limit(sku, location, *units)
                })
            }
        }
    }

    /// The first outcome of this id, or a refusal if the id is too old or from the future. `ttl_ms`
    /// is that of a `Reserve`.
    pub(super) fn previous_outcome(
        &self,
        id: Uuid,
        print: [u8; 16],
        ttl_ms: Option<u64>,
    ) -> Option<Outcome> {
        let known = self
            .outcomes
            .get(&id)
            .map(|known| (known.fingerprint, known.stored.outcome()));
        let made = || {
            self.read_reservation(ReservationId::new(id))
                .map(|made| (made.fingerprint, made.first_outcome(ttl_ms)))
        };
        if let Some((first, outcome)) = known.or_else(made) {
            return Some(if first == print {
                outcome.replay()
            } else {
                Outcome::of(OutcomeCode::ConflictingDuplicate)
            });
        }
        let (seconds, nanos) = id
            .get_timestamp()
            .filter(|_| id.get_version_num() == 7)?
            .to_unix();
        let made_ms = seconds * 1_000 + u64::from(nanos / 1_000_000);
        match made_ms {
            old if old + MAX_ID_AGE_MS <= self.clock.0 => Some(Outcome::of(OutcomeCode::IdTooOld)),
            future if future > self.clock.0.saturating_add(MAX_FUTURE_MS) => {
                Some(Outcome::of(OutcomeCode::IdFromFuture))
            }
            _ => None,
        }
    }

    /// Runs a stock command and stores its outcome, unless the id has one already.
    pub(super) fn apply_idempotent(
        &mut self,
        id: Uuid,
        print: [u8; 16],
        run: impl FnOnce(&mut Self) -> StoredOutcome,
    ) -> Outcome {
        match self.previous_outcome(id, print, None) {
            Some(first) => first,
            None => {
                let stored = run(self);
                self.store_outcome(id, print, stored)
            }
        }
    }

    /// Changes the stock of a SKU. Returns its new version.
    fn change(&mut self, sku: Slot, change: impl FnOnce(&mut SkuStock)) -> u64 {
        let Some(stock) = self.skus.entry_mut(sku) else {
            unreachable!("a SKU that was found is never removed")
        };
        change(stock);
        stock.version += 1;
        let version = stock.version;
        self.touched.push(sku);
        self.history_index.changed(sku);
        version
    }

    /// Changes the stock of a SKU, or adds the SKU.
    pub(super) fn make(
        &mut self,
        sku: &Sku,
        what: Effect,
        change: impl FnOnce(&mut SkuStock),
    ) -> StoredOutcome {
        let slot = self.sku_slots.find(sku).unwrap_or_else(|| {
            let slot = self.skus.insert(sku.clone(), SkuStock::default());
            self.sku_slots.add(sku.clone(), slot);
            slot
        });
        let version = self.change(slot, change);
        let own = self
            .skus
            .entry(slot)
            .map_or_else(|| sku.clone(), |(own, _)| own.clone());
        StoredOutcome::Applied(AppliedCommand {
            sku: own,
            version,
            what,
        })
    }

    pub(super) fn has_room(&self, sku: &Sku, location: &LocationId, units: u64) -> bool {
        self.stock(sku)
            .is_none_or(|stock| stock.at.has_room(location, units))
    }

    fn receive(&mut self, sku: &Sku, location: &LocationId, quantity: Quantity) -> StoredOutcome {
        let units = u64::from(quantity.get());
        if !self.has_room(sku, location, units) {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        }
        let location = share(&mut self.locations, location);
        self.make(
            sku,
            Effect::Received {
                at: location.clone(),
                units: quantity,
            },
            |stock| {
                stock.totals.received += units;
                stock.at.at_mut(&location).on_hand += units.cast_signed();
            },
        )
    }

    /// Sets how many units may be sold before they are here.
    fn set_backorder_limit(
        &mut self,
        sku: &Sku,
        location: &LocationId,
        units: u64,
    ) -> StoredOutcome {
        if units > MAX_IN_ADVANCE {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        }
        // Only a location with stock is known after a restart, so this adds no other one.
        let own = self.stock(sku).and_then(|stock| stock.at.iter().next());
        let at = match own {
            Some((at, _)) => at.clone(),
            None => share(&mut self.locations, location),
        };
        let what = Effect::InAdvance {
            at: at.clone(),
            units,
        };
        self.make(sku, what, |stock| {
            stock.at.backorder_limit = units;
            stock.at.at_mut(&at);
        })
    }

    /// Moves free units to the locations that lack units for orders, so that an order that was sold
    /// in advance gets its units before later ones do.
    fn serve_advance_sales(&mut self, slot: Slot) {
        while let Some((sku, stock)) = self.skus.entry(slot)
            && let Some((from, to, units)) = stock.at.unbalanced()
        {
            let units = u32::try_from(units).unwrap_or(MAX_QUANTITY);
            let Ok(quantity) = Quantity::new(units.min(MAX_QUANTITY)) else {
                return;
            };
            let sku = sku.clone();
            let from = from.clone();
            let to = to.clone();
            // Each version of a SKU exists once, so this id is new.
            let print = fingerprint("serve", &(&sku, stock.version));
            let moved = self.relocate(&sku, &from, &to, quantity);
            self.store_outcome(Uuid::new_v8(print), print, moved);
        }
    }

    /// Corrects the stock after a count. Reserved units stay on hand, and the rest of the
    /// correction is recorded as short.
    fn adjust(&mut self, sku: &Sku, location: &LocationId, delta: i64) -> StoredOutcome {
        let Some(stock) = self.stock(sku) else {
            return StoredOutcome::refused(OutcomeCode::UnknownSku);
        };
        let Some(level) = stock.at.get(location) else {
            return StoredOutcome::refused(OutcomeCode::UnknownLocation);
        };
        let at = &share(&mut self.locations, location);
        self.change_on_hand(sku, at, level, delta, |made| Effect::Adjusted {
            at: at.clone(),
            wanted: delta,
            made,
        })
    }

    /// Sets the stock after a count, if `expected` units are on hand. Adds an unknown SKU or
    /// location.
    pub(super) fn count(
        &mut self,
        sku: &Sku,
        location: &LocationId,
        expected: Option<u64>,
        on_hand: u64,
    ) -> StoredOutcome {
        let known = self.stock(sku);
        let level = known
            .and_then(|stock| stock.at.get(location))
            .unwrap_or_default();
        if let Some(expected) = expected.filter(|expected| *expected != level.present()) {
            let version = known.map_or(0, |stock| stock.version);
            return StoredOutcome::refused_for(
                OutcomeCode::StaleCount,
                sku.clone(),
                version,
                (expected, level.present()),
            );
        }
        let signed = |units: u64| i64::try_from(units).ok().filter(|_| units <= MAX_ON_HAND);
        let has_room = self.has_room(sku, location, 0);
        let (Some(counted), Some(before), true) =
            (signed(on_hand), signed(level.present()), has_room)
        else {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        };
        let at = &share(&mut self.locations, location);
        let wanted = counted - before;
        let stored = self.change_on_hand(sku, at, level, wanted, |made| Effect::Counted {
            at: at.clone(),
            wanted,
            made,
        });
        // Units are left after all sold and reserved ones.
        if on_hand >= level.reserved.max(1) && !stored.is_refusal() {
            self.set_shortfall(sku, at, 0);
        }
        stored
    }

    /// `what` makes the record from the number of units that really changed.
    fn change_on_hand(
        &mut self,
        sku: &Sku,
        at: &LocationId,
        level: Level,
        delta: i64,
        what: impl FnOnce(i64) -> Effect,
    ) -> StoredOutcome {
        let wanted = delta.unsigned_abs();
        if delta > 0 && wanted.saturating_add_signed(level.on_hand) > MAX_ON_HAND {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        }
        let units = if delta < 0 {
            wanted.min(level.available())
        } else {
            wanted
        };
        let signed = i64::try_from(units).unwrap_or(i64::MAX);
        let made = if delta < 0 { -signed } else { signed };
        self.make(sku, what(made), |stock| {
            stock.totals.adjusted += made;
            stock.totals.short = stock.totals.short.saturating_add(wanted - units);
            stock.at.at_mut(at).on_hand += made;
        })
    }

    fn move_units(
        &mut self,
        sku: &Sku,
        from: &LocationId,
        to: &LocationId,
        quantity: Quantity,
    ) -> StoredOutcome {
        let units = u64::from(quantity.get());
        let Some(stock) = self.stock(sku) else {
            return StoredOutcome::refused(OutcomeCode::UnknownSku);
        };
        let Some(source) = stock.at.get(from) else {
            return StoredOutcome::refused(OutcomeCode::UnknownLocation);
        };
        if source.available() < units {
            let numbers = (units, source.available());
            return StoredOutcome::refused_for(
                OutcomeCode::InsufficientStock,
                sku.clone(),
                stock.version,
                numbers,
            );
        }
        if !stock.at.has_room(to, units) {
            return StoredOutcome::refused(OutcomeCode::Overflow);
        }
        let from = share(&mut self.locations, from);
        let to = share(&mut self.locations, to);
        self.relocate(sku, &from, &to, quantity)
    }

    /// Moves units that are free. The names of the locations are interned.
    fn relocate(
        &mut self,
        sku: &Sku,
        from: &LocationId,
        to: &LocationId,
        quantity: Quantity,
    ) -> StoredOutcome {
        let units = i64::from(quantity.get());
        let what = Effect::Moved {
            from: from.clone(),
            to: to.clone(),
            units: quantity,
        };
        self.make(sku, what, |stock| {
            stock.at.at_mut(from).on_hand -= units;
            stock.at.at_mut(to).on_hand += units;
        })
    }

    /// Reserves units for `ttl_ms`, or sells them if there is no `ttl_ms`.
    fn reserve(
        &mut self,
        id: ReservationId,
        (lines, preferred): (&[Line], Option<&[LocationId]>),
        ttl_ms: Option<u64>,
        memo: Option<&Bytes>,
    ) -> Outcome {
        let print = match ttl_ms {
            Some(ttl_ms) => fingerprint("reserve", &(lines, ttl_ms)),
            None => fingerprint("purchase", &lines),
        };
        if let Some(first) = self.previous_outcome(id.uuid(), print, ttl_ms) {
            return first;
        }
        match self.allocate_preferring(lines, preferred) {
            Ok(allocated) => self.take_units(id, print, allocated, ttl_ms, memo),
            Err(refusal) => self.store_outcome(id.uuid(), print, refusal),
        }
    }

    /// Makes a reservation under an unused id.
    pub(super) fn take_units(
        &mut self,
        id: ReservationId,
        print: [u8; 16],
        (taken, slots): Allocated,
        ttl_ms: Option<u64>,
        memo: Option<&Bytes>,
    ) -> Outcome {
        let mut versions = Versions::with_capacity(taken.len());
        for (line, slot) in taken.iter().zip(slots) {
            versions.push(self.change(slot, |stock| take(stock, line, ttl_ms.is_some())));
        }
        let (state, change) = match ttl_ms {
            Some(_) => (ReservationState::Reserved, ChangeKind::Reserved),
            None => (ReservationState::Confirmed, ChangeKind::Purchased),
        };
        let reservation = Reservation {
            fingerprint: print,
            state,
            lines: taken,
            changes: [(change, self.clock, versions)].into(),
            expires_at: self.clock.plus_ms(ttl_ms.unwrap_or_default()),
            memo: memo.cloned().map(Box::new),
        };
        let outcome = reservation.first_outcome(ttl_ms);
        self.admit(id, reservation);
        outcome
    }

    fn confirm(&mut self, id: ReservationId) -> Outcome {
        let Some(found) = self.live(id) else {
            return Outcome::of(OutcomeCode::NotFound);
        };
        match found.state {
            ReservationState::Reserved => {
                self.transition(id, ReservationState::Confirmed, ChangeKind::Confirmed)
            }
            ReservationState::Confirmed | ReservationState::Acknowledged => {
                let bought = matches!(found.changes.first(), Some((ChangeKind::Purchased, ..)));
                found
                    .outcome_of(if bought {
                        ChangeKind::Purchased
                    } else {
                        ChangeKind::Confirmed
                    })
                    .replay()
            }
            ReservationState::Released => Outcome::of(OutcomeCode::AlreadyReleased),
            ReservationState::Expired => Outcome::of(OutcomeCode::Expired),
        }
    }

    fn release(&mut self, id: ReservationId) -> Outcome {
        let Some(found) = self.live(id) else {
            return Outcome::of(OutcomeCode::NotFound);
        };
        match found.state {
            ReservationState::Reserved => {
                self.transition(id, ReservationState::Released, ChangeKind::Released)
            }
            ReservationState::Confirmed | ReservationState::Acknowledged => {
                Outcome::of(OutcomeCode::AlreadyConfirmed)
            }
            ReservationState::Released => found.outcome_of(ChangeKind::Released).replay(),
            ReservationState::Expired => Outcome::of(OutcomeCode::Expired),
        }
    }

    fn extend(&mut self, id: ReservationId, ttl_ms: u64) -> Outcome {
        let Some(found) = self.live(id) else {
            return Outcome::of(OutcomeCode::NotFound);
        };
        match found.state {
            ReservationState::Reserved => {}
            ReservationState::Confirmed | ReservationState::Acknowledged => {
                return Outcome::of(OutcomeCode::AlreadyConfirmed);
            }
            ReservationState::Released => return Outcome::of(OutcomeCode::AlreadyReleased),
            ReservationState::Expired => return Outcome::of(OutcomeCode::Expired),
        }
        let before = found.expires_at;
        let after = self.clock.plus_ms(ttl_ms);
        self.expiring.remove(&(before, id));
        self.expiring.insert((after, id));
        if let Some(reservation) = self.open_mut(id) {
            reservation.expires_at = after;
        }
        Outcome {
            expires_at: Some(after),
            ..Outcome::of(OutcomeCode::Ok)
        }
    }

    /// Ignores ids without a confirmed reservation.
    fn acknowledge(&mut self, ids: &[ReservationId], keep_ms: Option<u64>) -> Outcome {
        for id in ids {
            let found = self.reservations.get_mut(id);
            let found = found.and_then(StoredReservation::open_mut);
            let Some(found) = found.filter(|found| found.state == ReservationState::Confirmed)
            else {
                continue;
            };
            if let (Some(keep_ms), Some(memo)) = (keep_ms, &found.memo) {
                found.expires_at = self.clock.plus_ms(keep_ms);
                self.kept_memos.add(found.expires_at, *id, memo.len());
            } else {
                found.memo = None;
            }
            self.transition(
                *id,
                ReservationState::Acknowledged,
                ChangeKind::Acknowledged,
            );
        }
        Outcome::of(OutcomeCode::Ok)
    }

    fn expire(&mut self, limit: u32) -> Outcome {
        for _ in 0..limit.min(MAX_EXPIRE_PER_COMMAND) {
            let Some((due, id)) = self.expiring.first().copied() else {
                break;
            };
            if due > self.clock {
                break;
            }
            self.transition(id, ReservationState::Expired, ChangeKind::Expired);
        }
        Outcome::of(OutcomeCode::Ok)
    }

    /// Finds a reservation. First expires it if its time is over.
    fn live(&mut self, id: ReservationId) -> Option<Cow<'_, Reservation>> {
        let over = |found: &Reservation| {
            found.state == ReservationState::Reserved && found.expires_at <= self.clock
        };
        if self.open(id).is_some_and(over) {
            self.transition(id, ReservationState::Expired, ChangeKind::Expired);
        }
        self.read_reservation(id)
    }

    fn open_mut(&mut self, id: ReservationId) -> Option<&mut Reservation> {
        self.reservations.get_mut(&id)?.open_mut()
    }

    /// Changes the state of a reservation, and moves its units.
    fn transition(
        &mut self,
        id: ReservationId,
        state: ReservationState,
        change: ChangeKind,
    ) -> Outcome {
        let Some(found) = self.open_mut(id) else {
            return Outcome::of(OutcomeCode::NotFound);
        };
        let before = (found.state, found.expires_at, found.confirmed_at());
        let lines = std::mem::take(&mut found.lines);
        self.unindex(id, before.0, before.1, before.2);
        let mut versions = Versions::with_capacity(lines.len());
        for line in &lines {
            let Some((slot, (_, stock))) = self.known(&line.sku) else {
                continue;
            };
            versions.push(match state {
                ReservationState::Acknowledged | ReservationState::Reserved => stock.version,
                ReservationState::Confirmed => self.change(slot, |stock| sell(stock, line)),
                ReservationState::Released | ReservationState::Expired => {
                    self.change(slot, |stock| release_hold(stock, line))
                }
            });
        }
        let Some(stored) = self.reservations.remove(&id) else {
            return Outcome::of(OutcomeCode::NotFound);
        };
        let mut reservation = stored.into_reservation();
        reservation.lines = lines;
        reservation.state = state;
        reservation.changes.reserve_exact(1);
        reservation.changes.push((change, self.clock, versions));
        if matches!(
            state,
            ReservationState::Released | ReservationState::Expired
        ) {
            reservation.memo = None;
        }
        let outcome = reservation.outcome_of(change);
        self.admit(id, reservation);
        outcome
    }
}

fn take(stock: &mut SkuStock, line: &ReservedLine, hold: bool) {
    for part in &line.allocations {
        let backorder_limit = stock.at.backorder_limit;
        let level = stock.at.at_mut(&part.location);
        assert!(
            part.quantity <= level.available() + backorder_limit,
            "allocation beyond what is available"
        );
        if hold {
            level.reserved += part.quantity;
        } else {
            level.on_hand -= part.quantity.cast_signed();
            stock.totals.sold += part.quantity;
        }
    }
}

fn sell(stock: &mut SkuStock, line: &ReservedLine) {
    for part in &line.allocations {
        let level = stock.at.at_mut(&part.location);
        level.reserved -= part.quantity;
        level.on_hand -= part.quantity.cast_signed();
        stock.totals.sold += part.quantity;
    }
}

fn release_hold(stock: &mut SkuStock, line: &ReservedLine) {
    for part in &line.allocations {
        stock.at.at_mut(&part.location).reserved -= part.quantity;
    }
}
