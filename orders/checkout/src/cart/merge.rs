//! Merges two copies of a cart that were changed apart. Pure.
//!
//! Each line, code, gift card and parked cart is a last-writer-wins register. Its timestamp stays as
//! a tombstone after a removal. For each register, a merge takes the maximum of a total order, so
//! the contents of copies converge in whatever order and however often they meet.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use orders_api::{MAX_CART_CODES, MAX_CART_LINES, MAX_LINE_QUANTITY};
use orders_records::EnteredCard;
use serde::{Deserialize, Serialize};
use storefront_types::{OrderId, Sku};

use super::{
    CartRecord,
    id::{follows, successor},
    line::{CartLine, ParkedCart},
    named::NO_CART,
};

/// More than a full cart leaves when it is emptied.
const MAX_TOMBSTONES: usize = 100;

/// The timestamp of a register that a request has set, until the cart is stored.
const TOUCHED: i64 = -1;

/// The checksum of a name, so that an erased cart keeps no SKU and no code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Register(u32);

impl Register {
    const ID: Self = Self(0);

    fn new(kind: u32, name: &[u8]) -> Self {
        let mut checksum = crc32fast::Hasher::new_with_initial(kind);
        checksum.update(name);
        Self(checksum.finalize())
    }

    pub(crate) fn of_sku(sku: &Sku) -> Self {
        Self::new(1, sku.as_str().as_bytes())
    }

    fn of_line(line: &CartLine) -> Self {
        Self::of_sku(&line.sku)
    }

    /// A discount's code, or a gift card's id.
    pub(crate) fn of_code(code: &str) -> Self {
        Self::new(2, code.as_bytes())
    }

    fn of_card(card: &EnteredCard) -> Self {
        Self::of_code(card.id.as_str())
    }

    fn of_parked(parked: &ParkedCart) -> Self {
        Self::of_parked_id(parked.id)
    }

    fn of_parked_id(id: OrderId) -> Self {
        Self::new(3, id.as_bytes())
    }
}

/// The time of each register's last change, in milliseconds since the Unix epoch.
pub(super) type Timestamps = BTreeMap<Register, i64>;

/// Keeps the items of `lead` in their order, and takes the registers that `other` wins from it.
fn pick<T: Clone>(
    (lead, other): (&[T], &[T]),
    register: impl Fn(&T) -> Register,
    other_wins: impl Fn(Register) -> bool,
) -> Vec<T> {
    let find = |items: &[T], wanted| items.iter().find(|item| register(item) == wanted).cloned();
    let kept = lead.iter().filter_map(|item| match register(item) {
        won if other_wins(won) => find(other, won),
        _ => Some(item.clone()),
    });
    let is_new = |item: &&T| other_wins(register(item)) && find(lead, register(item)).is_none();
    kept.chain(other.iter().filter(is_new).cloned()).collect()
}

impl CartRecord {
    /// The quantity of each register that the cart has.
    fn registers(&self) -> BTreeMap<Register, u32> {
        let lines = self.lines.iter();
        let lines = lines.map(|line| (Register::of_line(line), line.quantity));
        let codes = self.codes.iter().map(|code| Register::of_code(code));
        let others = codes
            .chain(self.gift_cards.iter().map(Register::of_card))
            .chain(self.parked.iter().map(Register::of_parked));
        lines.chain(others.map(|register| (register, 1))).collect()
    }

    pub(crate) fn timestamp(&self, register: Register) -> i64 {
        self.timestamps.get(&register).copied().unwrap_or(0)
    }

    /// The timestamp of the last change.
    pub(crate) fn changed_at_ms(&self) -> i64 {
        self.timestamps.values().max().copied().unwrap_or(0)
    }

    /// Returns whether this record has the same or a later change for all that `older` contains.
    pub(super) fn has_changes_of(&self, older: &Self) -> bool {
        let mut registers = older.registers().into_keys();
        registers.all(|register| self.timestamp(register) >= older.timestamp(register))
    }

    /// Returns whether this record differs from `written` only by the store that it came from.
    pub(super) fn is_copy_of(&self, written: &Self) -> bool {
        *self
            == Self {
                version: self.version,
                synced_at_ms: self.synced_at_ms,
                away: self.away.clone(),
                ..written.clone()
            }
    }

    /// Lets a request win against older changes in another copy, even if it changes nothing here.
    pub(crate) fn touch(&mut self, register: Register) {
        self.timestamps.insert(register, TOUCHED);
    }

    /// Notes what differs from `before`. The timestamp follows all that this copy knows, whatever
    /// the clock says.
    pub(super) fn stamp_changes(&mut self, before: &Self, now_ms: i64) {
        let old = before.registers();
        let new = self.registers();
        let at = now_ms.max(before.changed_at_ms() + 1);
        let changed = old.keys().chain(new.keys()).copied();
        let changed = changed.filter(|register| old.get(register) != new.get(register));
        let changed = changed.chain((self.id != before.id).then_some(Register::ID));
        self.timestamps
            .extend(changed.map(|register| (register, at)));
        let touched = self.timestamps.values_mut();
        touched.filter(|at| **at == TOUCHED).for_each(|to| *to = at);
        self.forget_old_tombstones();
    }

    fn forget_old_tombstones(&mut self) {
        if self.timestamps.len() <= MAX_TOMBSTONES {
            return;
        }
        let live = self.registers();
        let mut tombstones: Vec<(i64, Register)> = self
            .timestamps
            .iter()
            .filter(|(register, _)| **register != Register::ID && !live.contains_key(register))
            .map(|(register, at)| (*at, *register))
            .collect();
        tombstones.sort_unstable();
        for (_, old) in tombstones.iter().rev().skip(MAX_TOMBSTONES) {
            self.timestamps.remove(old);
        }
    }

    /// Returns whether the merged cart gets the id of this copy. A successor wins, or else the newer
    /// cart that has lines.
    fn leads(&self, other: &Self) -> bool {
        let rank = |cart: &Self| {
            let has_lines = !cart.lines.is_empty();
            (has_lines, cart.timestamp(Register::ID), cart.id)
        };
        follows(self.id, other.id) || (!follows(other.id, self.id) && rank(self) > rank(other))
    }

    /// Merges this copy with PostgreSQL's `row`.
    pub(super) fn merge(&self, row: &Self) -> Self {
        let (lead, other) = if self.leads(row) {
            (self, row)
        } else {
            (row, self)
        };
        let mut merged = lead.merge_contents(other);
        merged.checkouts.clone_from(&row.checkouts);
        merged.learn_checkouts(self);
        merged.additions.clone_from(&row.additions);
        merged.additions.learn(&self.additions);
        // A second cart began while the home region could not save a checkout of the row.
        let may_lack_checkout = self.away.is_some() && other.id == row.id;
        if !follows(lead.id, other.id) && (other.is_undecided() || may_lack_checkout) {
            merged.park(other);
        }
        // An empty copy does not lead, but may have taken out a sale. One with the same id has not.
        if let Some(order) = merged.order_of(merged.id).filter(|_| other.id != lead.id) {
            merged.id = successor(order);
        }
        merged.emptied = self
            .emptied
            .or(row.emptied)
            .filter(|id| *id != merged.id || merged.lines.is_empty());
        merged.registered = self.registered.clone().or(row.registered.clone());
        let drafts = [&self.draft, &row.draft].into_iter().flatten();
        merged.draft = drafts.max_by_key(|draft| draft.version).cloned();
        let quotes = [self, row].into_iter();
        let quotes = quotes.filter(|copy| copy.is_priced_like(&merged));
        let quotes = quotes.filter_map(|copy| copy.quote.clone());
        merged.quote = quotes.max_by_key(|quote| quote.at);

        merged.version = self.version.max(row.version) + 1;
        merged.synced_at_ms = self.synced_at_ms;
        merged.seen_at_ms = self.seen_at_ms;
        merged.seen_before_join_ms = self.seen_before_join_ms;
        merged.away.clone_from(&self.away);
        // Nobody knows which copy the shopper saw last. A row that is not away was not shown.
        let looks_like =
            |copy: &Self| merged.is_priced_like(copy) && merged.shown_price == copy.shown_price;
        if !looks_like(self) || (row.away.is_some() && !looks_like(row)) {
            merged.mark_unseen();
        }
        merged
    }

    pub(super) fn merge_contents(&self, other: &Self) -> Self {
        let ours = self.registers();
        let theirs = other.registers();
        let rank = |at: i64, quantity: Option<&u32>| {
            let quantity = i64::from(quantity.copied().unwrap_or(0));
            // A tie takes the lower quantity. Without timestamps, what either copy has stays.
            (at, if at == 0 { quantity } else { -quantity })
        };
        // A copy without timestamps has no tombstones after a sale either.
        let may_have_sold = self.timestamps.is_empty() && ![other.id, NO_CART].contains(&self.id);
        let other_wins = |register| {
            !may_have_sold
                && rank(other.timestamp(register), theirs.get(&register))
                    > rank(self.timestamp(register), ours.get(&register))
        };
        let of_code = |code: &String| Register::of_code(code);
        let cards = (&self.gift_cards[..], &other.gift_cards[..]);
        let mut merged = Self {
            lines: pick((&self.lines, &other.lines), Register::of_line, other_wins),
            codes: pick((&self.codes, &other.codes), of_code, other_wins),
            gift_cards: pick(cards, Register::of_card, other_wins),
            parked: pick(
                (&self.parked, &other.parked),
                Register::of_parked,
                other_wins,
            ),
            ..self.clone()
        };
        merged.lines.truncate(MAX_CART_LINES);
        merged.gift_cards.truncate(MAX_CART_CODES);
        let room = MAX_CART_CODES - merged.gift_cards.len();
        merged.codes.truncate(room);
        if !other.lines.is_empty() {
            merged.priced_at = self.priced_at.min(other.priced_at);
        }
        for (register, at) in &other.timestamps {
            let known = merged.timestamps.entry(*register).or_default();
            *known = (*known).max(*at);
        }
        merged.forget_old_tombstones();
        merged
    }

    /// Returns whether the inventory may have closed this id for this cart.
    pub(super) fn has_parked(&self, id: OrderId) -> bool {
        self.timestamps.contains_key(&Register::of_parked_id(id))
    }

    /// Takes a parked cart out, without the lines that the shopper has changed since.
    pub(super) fn unpark(&mut self, id: OrderId) -> Option<ParkedCart> {
        let at = self.parked.iter().position(|parked| parked.id == id)?;
        let mut parked = self.parked.remove(at);
        let since = self.timestamp(Register::of_parked(&parked));
        let is_unchanged = |line: &CartLine| self.timestamp(Register::of_line(line)) <= since;
        if since != TOUCHED {
            parked.lines.retain(is_unchanged);
        }
        Some(parked)
    }

    /// Unlike a new quantity, added units must not replace a parked line. So that line gets them too,
    /// and the join takes the larger of both.
    pub(super) fn add_to_parked(&mut self, sku: &Sku, quantity: u32) {
        let has_sku = |parked: &&ParkedCart| parked.lines.iter().any(|line| line.sku == *sku);
        let ids = self.parked.iter().filter(has_sku).map(|parked| parked.id);
        for id in Vec::from_iter(ids) {
            let Some(mut parked) = self.unpark(id) else {
                continue;
            };
            for line in parked.lines.iter_mut().filter(|line| line.sku == *sku) {
                line.quantity = (line.quantity + quantity).min(MAX_LINE_QUANTITY);
            }
            self.touch(Register::of_parked(&parked));
            self.parked.push(parked);
        }
    }

    /// A checkout may have bought `other` under its own id, so its lines wait for the inventory.
    fn park(&mut self, other: &Self) {
        let is_known = self.parked.iter().any(|parked| parked.id == other.id);
        if is_known || self.order_of(other.id).is_some() {
            return;
        }
        let before = self.clone();
        let is_theirs = |line: &mut CartLine| {
            let register = Register::of_line(line);
            other.lines.contains(line) && other.timestamp(register) == before.timestamp(register)
        };
        let lines: Vec<CartLine> = self.lines.extract_if(.., is_theirs).collect();
        if !lines.is_empty() {
            let id = other.id;
            self.parked.push(ParkedCart { id, lines });
            self.stamp_changes(&before, 0);
        }
    }
}
