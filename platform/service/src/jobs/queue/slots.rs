//! How many items each party of a queue gets at once. Pure.
//!
//! Few parties say what they can take, so the number adapts as TCP's congestion window does: it
//! doubles with each round until the party is overloaded, is halved then, and grows by one a round.

use std::{collections::HashMap, hash::Hash, time::Duration};

use tokio::time::Instant;

use super::Queue;

/// A party without items for this long starts again with few. It also bounds the parties in memory.
const FORGET_AFTER: Duration = Duration::from_secs(5 * 60);

/// The items in flight for one party, in one instance.
#[derive(Clone, Copy, Debug)]
pub struct Concurrency {
    least: usize,
    most: usize,
}

impl Concurrency {
    pub const fn fixed(items: usize) -> Self {
        Self::adaptive(items, items)
    }

    /// Begins with `least`, unless `most` is lower.
    pub const fn adaptive(least: usize, most: usize) -> Self {
        let least = if least < most { least } else { most };
        Self { least, most }
    }

    /// The slots of a party that has had no item yet.
    pub const fn first(self) -> usize {
        self.least
    }
}

/// What an item has shown about its party.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Load {
    Coping,
    /// It refused a connection or did not answer.
    Overloaded,
    /// It wants no items for this time.
    RateLimited(Duration),
}

/// The number of items that a claim may take.
pub struct FreeSlots<P> {
    known: HashMap<P, usize>,
    has_any_in_flight: bool,
}

impl<P: Eq + Hash> FreeSlots<P> {
    /// As a parameter of SQL.
    pub fn of(&self, queue: &impl Queue<Party = P>, party: &P) -> i64 {
        let known = self.known.get(party).copied();
        known.unwrap_or_else(|| queue.concurrency(party).first()) as i64
    }

    /// For a queue whose parties only PostgreSQL can list. All others have [`Concurrency::first`].
    pub fn known(&self) -> impl Iterator<Item = (&P, i64)> {
        self.known.iter().map(|(party, free)| (party, *free as i64))
    }

    pub(super) fn has_any_in_flight(&self) -> bool {
        self.has_any_in_flight
    }
}

struct Party {
    concurrency: Concurrency,
    window: usize,
    /// Since the window last changed. `None` until the party is overloaded.
    successes: Option<usize>,
    in_flight: usize,
    /// Items that were in flight when the window was halved. Their failures say nothing new.
    older: usize,
    /// When it takes items again, or else its last use.
    resting_until: Instant,
}

pub(super) struct Slots<P>(HashMap<P, Party>);

impl<P> Default for Slots<P> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<P: Clone + Eq + Hash> Slots<P> {
    pub(super) fn free(&mut self, now: Instant) -> FreeSlots<P> {
        let parties = &mut self.0;
        parties.retain(|_, party| party.in_flight > 0 || now < party.resting_until + FORGET_AFTER);
        let free = |party: &Party| match now < party.resting_until {
            true => 0,
            false => party.window.saturating_sub(party.in_flight),
        };
        let known = parties.iter().map(|(id, party)| (id.clone(), free(party)));
        FreeSlots {
            known: known.collect(),
            has_any_in_flight: parties.values().any(|party| party.in_flight > 0),
        }
    }

    /// When the next of the parties that rest at `now` takes items again.
    pub(super) fn rest_ends(&self, now: Instant) -> Option<Instant> {
        let ends = self.0.values().map(|party| party.resting_until);
        ends.filter(|end| *end > now).min()
    }

    pub(super) fn take(&mut self, party: &P, concurrency: Concurrency, now: Instant) {
        let party = self.0.entry(party.clone()).or_insert(Party {
            concurrency,
            window: concurrency.least,
            successes: None,
            in_flight: 0,
            older: 0,
            resting_until: now,
        });
        party.in_flight += 1;
    }

    pub(super) fn release(&mut self, party: &P, load: Load, now: Instant) {
        let Some(party) = self.0.get_mut(party) else {
            return;
        };
        party.in_flight -= 1;
        let is_news = party.older == 0;
        party.older = party.older.saturating_sub(1);
        (party.window, party.successes) = match (load, party.successes) {
            _ if !is_news => (party.window, party.successes),
            (Load::Coping, None) => (party.window + 1, None),
            (Load::Coping, Some(count)) if count < party.window => (party.window, Some(count + 1)),
            (Load::Coping, Some(_)) => (party.window + 1, Some(0)),
            (Load::Overloaded | Load::RateLimited(_), _) => {
                party.older = party.in_flight;
                (party.window / 2, Some(0))
            }
        };
        let Concurrency { least, most } = party.concurrency;
        party.window = party.window.clamp(least, most);
        let pause = match load {
            Load::RateLimited(pause) => pause,
            Load::Coping | Load::Overloaded => Duration::ZERO,
        };
        party.resting_until = party.resting_until.max(now + pause);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONCURRENCY: Concurrency = Concurrency::adaptive(8, 100);

    /// Fills the free slots, of which the party takes `limit`. Returns their number.
    fn round(slots: &mut Slots<()>, limit: usize, now: Instant) -> usize {
        let free = slots.free(now).known.get(&()).copied();
        let free = free.unwrap_or(CONCURRENCY.first());
        (0..free).for_each(|_| slots.take(&(), CONCURRENCY, now));
        // Refusals come first.
        (limit..free).for_each(|_| slots.release(&(), Load::Overloaded, now));
        (0..free.min(limit)).for_each(|_| slots.release(&(), Load::Coping, now));
        free
    }

    #[test]
    fn a_party_that_copes_gets_twice_as_many_each_round() {
        let mut slots = Slots::default();
        let rounds = [(); 6].map(|()| round(&mut slots, usize::MAX, Instant::now()));
        assert_eq!(rounds, [8, 16, 32, 64, 100, 100]);
    }

    #[test]
    fn a_server_with_50_connections_is_busy_and_refuses_few_items() {
        let mut slots = Slots::default();
        let rounds = [(); 200].map(|()| round(&mut slots, 50, Instant::now()));
        let taken: usize = rounds.iter().map(|items| *items.min(&50)).sum();
        let refused = rounds.iter().sum::<usize>() - taken;
        assert!(taken > 200 * 35, "{taken} taken");
        assert!(refused < taken / 100, "{refused} refused");
    }

    #[test]
    fn a_rate_limit_pauses_the_party() {
        let mut slots = Slots::default();
        let now = Instant::now();
        let pause = Duration::from_secs(60);
        slots.take(&(), CONCURRENCY, now);
        slots.release(&(), Load::RateLimited(pause), now);
        assert_eq!(round(&mut slots, usize::MAX, now + pause / 2), 0);
        assert_eq!(round(&mut slots, usize::MAX, now + pause), 8);
    }
}
