//! Decides whether a checkout is new, repeated or late. docs/develop/carts.md has the rules as a table.

#[cfg(test)]
mod model;

use inventory_api::{
    CLOSED_SKU, CartReservation, CheckoutDecision as Decision, CheckoutOutcome, MAX_CART_HOLDS,
    Memo, OutcomeCode, ReservationState, Terms, cart_ids,
};
use storefront_types::{LocationId, Quantity, ReservationId, Sku};
use uuid::Uuid;

use super::{
    allocate::Allocated,
    apply::fingerprint,
    command::{Checkout, Command, Intent, Line, LogTime},
    few::Few,
    notes::{KeyResult, Note},
    outcome::OutcomeLine,
    state::Inventory,
    stored_outcome::StoredOutcome,
};

/// A later `asked_at` counts as this far ahead. So a wrong clock blocks a cart or a key for no longer.
const MAX_AHEAD_MS: u64 = 5_000;

/// Lines of a shortage in a note.
const MAX_NOTED_LINES: usize = 5;

/// The fingerprint of a checkout's reservation is this and its terms. Other fingerprints are hashes.
const TERMS_TAG: [u8; 4] = *b"term";

fn fingerprint_of(terms: Terms) -> [u8; 16] {
    let mut print = [0; 16];
    print[..4].copy_from_slice(&TERMS_TAG);
    print[4..10].copy_from_slice(&terms.details);
    print[10..].copy_from_slice(&terms.goods);
    print
}

fn terms_in(print: &[u8; 16]) -> Option<Terms> {
    let (details, goods) = print.strip_prefix(&TERMS_TAG)?.split_first_chunk()?;
    Some(Terms::new(*details, goods.try_into().ok()?))
}

/// How far the checkouts of a cart have come.
#[derive(Default)]
struct Cart {
    sold: Option<ReservationId>,
    closed: Option<ReservationId>,
    /// The holds before the close, open or ended.
    holds: Few<ReservationId>,
    held: Option<ReservationId>,
    /// The id after the last hold, with its position. `None` if all ids are used.
    next: Option<(usize, ReservationId)>,
    last: Option<ReservationId>,
}

impl Inventory {
    fn cart(&self, first: ReservationId) -> Cart {
        let mut cart = Cart::default();
        // An unused id can precede a used one, because the ledger forgets ended holds.
        for (nth, id) in cart_ids(first).enumerate() {
            match self.reservations.get(&id).map(|found| found.state()) {
                Some(ReservationState::Confirmed | ReservationState::Acknowledged) => {
                    cart.sold = Some(id);
                    break;
                }
                _ if cart.closed.is_some() => {}
                Some(state) => {
                    cart.holds.push(id);
                    cart.held = (state == ReservationState::Reserved).then_some(id);
                    cart.next = None;
                }
                None => match self.outcomes.get(&id.uuid()) {
                    None => _ = cart.next.get_or_insert((nth, id)),
                    // A plain reservation uses up its id even after a shortage.
                    Some(used) if used.stored.outcome().code == OutcomeCode::InsufficientStock => {
                        cart.next = None
                    }
                    Some(_) => cart.closed = Some(id),
                },
            }
            cart.last = Some(id);
        }
        cart
    }

    fn found(&self, id: ReservationId) -> Decision {
        let Some(made) = self.read_reservation(id) else {
            return Decision::Forgotten(id);
        };
        let units = made.lines.iter();
        let units = units.map(|line| (line.sku.clone(), line.quantity()));
        let mut found = CartReservation::new(id, made.state, units.collect());
        let memo = made.memo.as_deref().filter(|_| !made.is_settled());
        found.memo = memo.cloned().map(Memo);
        found.terms = terms_in(&made.fingerprint);
        Decision::Found(found)
    }

    /// Only a final one.
    fn key_result(&self, names: &[Uuid]) -> Option<(Terms, KeyResult)> {
        let notes = names.iter().filter_map(|name| self.notes.get(*name));
        // After the eviction of one name's refusal, the key can have bought under the other.
        let decided =
            notes.filter(|note| !matches!(note.result, None | Some((_, KeyResult::Curable(_)))));
        decided.max_by_key(|note| note.lasts)?.result.clone()
    }

    fn repeat(&self, (terms, result): &(Terms, KeyResult)) -> CheckoutOutcome {
        let mut outcome = CheckoutOutcome::from(match result {
            KeyResult::Reservation(id) => self.found(*id),
            KeyResult::Short(lines) => short(&lines.unpack()),
            KeyResult::GivenUp => Decision::GivenUp,
            KeyResult::Curable(_) => Decision::Nothing,
        });
        outcome.key_terms = Some(*terms);
        outcome
    }

    /// The result of a key, or else the cart's sale, its close or its last hold.
    pub fn look_up_checkout(&self, cart: ReservationId, names: &[Uuid]) -> CheckoutOutcome {
        if let Some(result) = self.key_result(names) {
            return self.repeat(&result);
        }
        let cart = self.cart(cart);
        CheckoutOutcome::from(match (cart.sold, cart.closed, cart.holds.last()) {
            (Some(id), ..) | (None, None, Some(&id)) => self.found(id),
            (None, Some(id), _) => Decision::Closed(id),
            (None, None, None) => Decision::Nothing,
        })
    }

    pub(super) fn checkout(&mut self, checkout: &Checkout) -> CheckoutOutcome {
        let mut cart = self.cart(checkout.cart);
        let is_overdue = |id: &mut ReservationId| {
            let hold = self.open(*id);
            hold.is_some_and(|hold| hold.expires_at <= self.clock)
        };
        if let Some(id) = cart.held.take_if(is_overdue) {
            self.end_hold(id);
        }
        let over = cart.held.filter(|id| Some(*id) == checkout.over);
        let known = self.key_result(&checkout.names);
        let is_passed =
            |result: &KeyResult| Some(result) == over.map(KeyResult::Reservation).as_ref();
        if let Some(known) = known.clone().filter(|(_, result)| !is_passed(result)) {
            let outcome = self.repeat(&known);
            self.note(checkout, Some(known), false);
            return outcome;
        }

        let decision = self.decide_checkout(checkout, &cart, over);
        let curable = KeyResult::Curable(self.first_asked_at(checkout));
        let curable = known.is_none().then_some(curable);
        let result = match &decision {
            Decision::Stale => return decision.into(),
            // Only the caller can tell whether a plain reservation has these terms.
            Decision::Found(hold) if hold.is_held() && hold.terms.is_none() => {
                return decision.into();
            }
            Decision::Made(id) | Decision::Found(CartReservation { id, .. }) => {
                Some(KeyResult::Reservation(*id))
            }
            // The caller offers a price without the coupon or gift card.
            Decision::Short(lines) if lines.iter().all(|line| line.sku.is_redemption()) => curable,
            Decision::Short(lines) => {
                let lines = lines.iter().take(MAX_NOTED_LINES).map(OutcomeLine::from);
                Some(KeyResult::Short(lines.collect()))
            }
            Decision::Closed(_) | Decision::GivenUp => Some(KeyResult::GivenUp),
            _ => curable,
        };
        let is_made = matches!(decision, Decision::Made(_));
        let result = result.map(|result| (checkout.terms, result));
        self.note(checkout, result, is_made);
        let mut outcome = CheckoutOutcome::from(decision);
        outcome.ended = cart.held.filter(|id| self.open(*id).is_none());
        outcome
    }

    /// The rules after the first.
    fn decide_checkout(
        &mut self,
        checkout: &Checkout,
        cart: &Cart,
        over: Option<ReservationId>,
    ) -> Decision {
        let asked_at = self.asked_at(checkout);
        if let Some(id) = cart.sold {
            return self.found(id);
        }
        let held_terms = cart.held.and_then(|id| self.open(id));
        let held_terms = held_terms.and_then(|hold| terms_in(&hold.fingerprint));
        let has_same_terms = held_terms == Some(checkout.terms);
        if let Some(id) = cart.held.filter(|_| over.is_none()) {
            match checkout.intent {
                Intent::Close { keeps_hold, .. } if keeps_hold => return self.found(id),
                Intent::Close { .. } => {}
                _ if has_same_terms => {
                    self.note_confirmation(id, asked_at);
                    return self.found(id);
                }
                _ if held_terms.is_none() => return self.found(id),
                _ => {}
            }
        }
        if let Some(id) = cart.closed {
            return Decision::Closed(id);
        }
        let (lines, ttl_ms, memo, preferred) = match &checkout.intent {
            Intent::Refuse => return Decision::Nothing,
            Intent::Close { ttl_ms, .. } => return self.close(cart, *ttl_ms),
            Intent::Buy {
                lines,
                ttl_ms,
                memo,
                preferred,
            } => (lines, *ttl_ms, memo.as_ref(), preferred),
        };
        // A request that replaces its own hold has passed these two rules before.
        if over.is_none() || !has_same_terms {
            let fences = |name: Uuid| self.notes.fences(name, asked_at);
            if asked_at <= self.notes.floor || checkout.names.iter().copied().any(fences) {
                return Decision::Stale;
            }
            let first_asked_at = self.first_asked_at(checkout);
            let is_newer = |held: ReservationId| self.notes.fences(held.uuid(), first_asked_at);
            if cart.holds.iter().map(|id| id.uuid()).any(fences)
                || (over.is_none() && cart.held.is_some_and(is_newer))
            {
                return Decision::GivenUp;
            }
        }
        let Some((_, id)) = cart.next.filter(|(nth, _)| *nth < MAX_CART_HOLDS) else {
            return self.close(cart, ttl_ms.unwrap_or_default());
        };
        if let Some(held) = cart.held {
            if over.is_none()
                && let Err(refusal) = self.allocate_instead(held, lines, preferred)
            {
                return short(&refusal.outcome().lines);
            }
            self.end_hold(held);
        }
        match self.allocate_preferring(lines, Some(preferred)) {
            Ok(allocated) => {
                self.take_units(id, fingerprint_of(checkout.terms), allocated, ttl_ms, memo);
                if ttl_ms.is_some() {
                    self.note_confirmation(id, asked_at);
                }
                Decision::Made(id)
            }
            Err(refusal) => short(&refusal.outcome().lines),
        }
    }

    /// Allocates as if the hold had ended, so that a shortage leaves its payment alone. Changes nothing.
    fn allocate_instead(
        &mut self,
        held: ReservationId,
        lines: &[Line],
        preferred: &[LocationId],
    ) -> Result<Allocated, StoredOutcome> {
        let own = self.open(held).map(|hold| hold.lines.clone());
        let own = own.unwrap_or_default();
        let shift = |ledger: &mut Self, change: fn(u64, u64) -> u64| {
            for line in &own {
                let slot = ledger.sku_slots.find(&line.sku);
                let Some(stock) = slot.and_then(|slot| ledger.skus.entry_mut(slot)) else {
                    continue;
                };
                for part in &line.allocations {
                    let level = stock.at.at_mut(&part.location);
                    level.reserved = change(level.reserved, part.quantity);
                }
            }
        };
        shift(self, |reserved, own| reserved - own);
        let allocated = self.allocate_preferring(lines, Some(preferred));
        shift(self, |reserved, own| reserved + own);
        allocated
    }

    /// Shortfalls and backorders get the units first, as after any release.
    fn end_hold(&mut self, id: ReservationId) {
        self.apply(self.clock, &Command::Release { id });
    }

    fn close(&mut self, cart: &Cart, ttl_ms: u64) -> Decision {
        if let Some(id) = cart.held {
            self.end_hold(id);
        }
        let Some((_, id)) = cart.next else {
            return cart.last.map_or(Decision::GivenUp, Decision::Closed);
        };
        // A closed id has the outcome of this reservation. The stored state depends on it.
        let line = Sku::parse(CLOSED_SKU).ok().zip(Quantity::new(1).ok());
        let line = line.map(|(sku, quantity)| Line {
            sku,
            quantity,
            locations: Vec::new(),
            may_split: true,
        });
        let print = fingerprint("reserve", &(line.as_slice(), ttl_ms));
        self.store_outcome(id.uuid(), print, StoredOutcome::closed());
        Decision::Closed(id)
    }

    fn asked_at(&self, checkout: &Checkout) -> LogTime {
        checkout.asked_at.min(self.clock.plus_ms(MAX_AHEAD_MS))
    }

    /// The repeat of a refused request is as old as that request.
    fn first_asked_at(&self, checkout: &Checkout) -> LogTime {
        let refused = |name: &Uuid| match self.notes.get(*name)?.result {
            Some((terms, KeyResult::Curable(at))) if terms == checkout.terms => Some(at),
            _ => None,
        };
        let refused = checkout.names.iter().filter_map(refused);
        refused.fold(self.asked_at(checkout), LogTime::min)
    }

    fn note_confirmation(&mut self, hold: ReservationId, at: LogTime) {
        let note = Note {
            at,
            lasts: false,
            result: None,
        };
        self.notes.write(hold.uuid(), note);
    }

    /// Fences all attempts that were asked until now, also by a clock that is ahead.
    fn note(&mut self, checkout: &Checkout, result: Option<(Terms, KeyResult)>, is_made: bool) {
        let at = self.clock.max(self.asked_at(checkout));
        for name in &checkout.names {
            let note = Note {
                at,
                lasts: checkout.has_key && is_made,
                result: result.clone().filter(|_| checkout.has_key),
            };
            self.notes.write(*name, note);
        }
    }
}

fn short(lines: &[OutcomeLine]) -> Decision {
    Decision::Short(lines.iter().map(Into::into).collect())
}
