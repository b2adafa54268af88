//! Queries of the ledger.

use std::{borrow::Cow, collections::BTreeSet, ops::Bound};

use inventory_api::ReservationState;
use storefront_types::{ReservationId, Sku};

use super::{
    command::LogTime,
    history::Movement,
    levels::SkuStock,
    reservation::Reservation,
    state::{IDEMPOTENCY_RETENTION_MS, Inventory},
    stored_outcome::StoredOutcome,
    stored_reservation::StoredReservation,
};

/// Records that one query visits while it holds the lock. They take about a millisecond.
pub const MAX_VISITED: usize = 10_000;

/// The last reservation of a page.
pub type ConfirmedCursor = (LogTime, ReservationId);

type ReservationPage<T> = (Vec<(ReservationId, T)>, Option<ReservationId>);

impl Inventory {
    pub fn stock(&self, sku: &Sku) -> Option<&SkuStock> {
        self.known(sku).map(|(_, (_, stock))| stock)
    }

    /// At most `limit` SKUs after `after`, in the order of their names.
    pub fn stock_page(&self, after: Option<&Sku>, limit: usize) -> Vec<(&Sku, &SkuStock)> {
        self.skus
            .after(after)
            .take(limit)
            .map(|(sku, stock)| (sku, stock))
            .collect()
    }

    /// Keeps a decoded copy of a settled reservation in memory. [`Self::read_reservation`] does not.
    pub fn reservation(&self, id: ReservationId) -> Option<&Reservation> {
        Some(self.reservations.get(&id)?.unpack())
    }

    pub fn read_reservation(&self, id: ReservationId) -> Option<Cow<'_, Reservation>> {
        Some(self.reservations.get(&id)?.read())
    }

    /// A reservation that is not settled, or still has its memo.
    pub(super) fn open(&self, id: ReservationId) -> Option<&Reservation> {
        self.reservations.get(&id)?.open()
    }

    /// At most `limit` reservations that were confirmed before `before`, and are not acknowledged.
    /// Oldest first.
    pub fn confirmed(
        &self,
        before: LogTime,
        after: Option<ConfirmedCursor>,
        limit: usize,
    ) -> Vec<(ConfirmedCursor, &Reservation)> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let due = self
            .unacknowledged
            .range((from, Bound::Unbounded))
            .take_while(|(at, _)| *at <= before)
            .take(limit);
        due.filter_map(|cursor| Some((*cursor, self.open(cursor.1)?)))
            .collect()
    }

    /// The sales of these SKUs that have a memo and are not acknowledged. `None` if there are more than
    /// [`MAX_VISITED`], or ten times as many of all SKUs.
    pub fn unacknowledged_of(
        &self,
        skus: &BTreeSet<&Sku>,
    ) -> Option<Vec<(ReservationId, &Reservation)>> {
        if self.unacknowledged.len() > 10 * MAX_VISITED {
            return None;
        }
        let all = self.unacknowledged.iter();
        let all = all.filter_map(|(_, id)| Some((*id, self.open(*id)?)));
        let has_sku = |sale: &Reservation| sale.lines.iter().any(|line| skus.contains(&line.sku));
        let found: Vec<_> = all
            .filter(|(_, sale)| sale.memo.is_some() && has_sku(sale))
            .collect();
        (found.len() <= MAX_VISITED).then_some(found)
    }

    /// At most `limit` acknowledged reservations that still have their memos, in the order of their
    /// acknowledgement. Visits at most [`MAX_VISITED`] records, and also returns the cursor of the
    /// next page.
    pub fn with_kept_memos(
        &self,
        after: ConfirmedCursor,
        limit: usize,
    ) -> (Vec<(ReservationId, &Reservation)>, Option<ConfirmedCursor>) {
        self.settled_after(after, limit, |id| {
            let kept = self.open(id).filter(|one| one.memo.is_some());
            kept.map(|kept| (id, kept))
        })
    }

    /// Like [`Self::with_kept_memos`], for the movements of stock commands.
    pub(crate) fn commanded_movements(
        &self,
        after: ConfirmedCursor,
        limit: usize,
    ) -> (Vec<(&Sku, Movement)>, Option<ConfirmedCursor>) {
        self.settled_after(after, limit, |id| {
            let StoredOutcome::Applied(made) = &self.outcomes.get(&id.uuid())?.stored else {
                return None;
            };
            let mut movement = self.movements(&made.sku, made.version..=made.version);
            Some((&made.sku, movement.next()?))
        })
    }

    /// Visits the final reservations and stock commands in the order of their times.
    fn settled_after<T>(
        &self,
        (at, id): ConfirmedCursor,
        limit: usize,
        select: impl Fn(ReservationId) -> Option<T>,
    ) -> (Vec<T>, Option<ConfirmedCursor>) {
        let after = (at.plus_ms(IDEMPOTENCY_RETENTION_MS), id.uuid());
        let later = (Bound::Excluded(after), Bound::Unbounded);
        let mut found = Vec::new();
        let mut last = None;
        for (visited, (evicted_at, id)) in self.evictable.range(later).enumerate() {
            if found.len() == limit || visited == MAX_VISITED {
                return (found, last);
            }
            let id = ReservationId::new(*id);
            last = Some((LogTime(evicted_at.0 - IDEMPOTENCY_RETENTION_MS), id));
            found.extend(select(id));
        }
        (found, None)
    }

    /// At most `limit` reservations in the order of their ids, of one state if given.
    ///
    /// Visits at most [`MAX_VISITED`] records, because `apply` waits in the meantime. Also returns
    /// the id after which the next page begins, if there may be more. A page can have fewer
    /// reservations than `limit`, or none, and still have a next one. Keeps decoded copies, as
    /// [`Self::reservation`] does.
    pub fn reservations(
        &self,
        state: Option<ReservationState>,
        after: Option<ReservationId>,
        limit: usize,
    ) -> (Vec<(ReservationId, &Reservation)>, Option<ReservationId>) {
        self.reservations_as(state, after, limit, StoredReservation::unpack)
    }

    /// Like [`Self::reservations`], but keeps no copies.
    pub fn read_reservations(
        &self,
        state: Option<ReservationState>,
        after: Option<ReservationId>,
        limit: usize,
    ) -> ReservationPage<Cow<'_, Reservation>> {
        self.reservations_as(state, after, limit, StoredReservation::read)
    }

    fn reservations_as<'a, T>(
        &'a self,
        state: Option<ReservationState>,
        after: Option<ReservationId>,
        limit: usize,
        view: impl Fn(&'a StoredReservation) -> T,
    ) -> ReservationPage<T> {
        let mut found = Vec::new();
        let mut visited = 0;
        let mut last = None;
        for (id, reservation) in self.reservations.after(after.as_ref()) {
            if found.len() == limit || visited == MAX_VISITED {
                return (found, last);
            }
            (visited, last) = (visited + 1, Some(*id));
            if state.is_none_or(|state| reservation.state() == state) {
                found.push((*id, view(reservation)));
            }
        }
        (found, None)
    }
}
