//! The queue of the waiting room, ordered by first arrival even if a shopper retries. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::collections::{BTreeMap, HashMap};

use uuid::Uuid;

use super::throughput::{Arrivals, Throughput};

/// The queue has slots for the checkouts of so many seconds. Shoppers beyond that get a ticket
/// instead of a long wait on an open connection.
pub const LONGEST_S: u64 = 12;

/// Upper limit of `Retry-After` for clients with a ticket, because the queue may become faster while
/// they wait.
const MAX_RETRY_AFTER_S: u64 = 30;

/// If more shoppers have tickets, they ask less often, so that at most this many ask in a second.
const RETRIES_PER_SECOND: u64 = 500;

/// Checkouts are slowest while a crowd arrives, so their throughput says little at that time. The first
/// wait of a shopper assumes at least this throughput. In a slower shop, that costs one more request.
const HOPED_PER_SECOND: u64 = 1_000;

/// No wait is shorter, so a shopper who arrived within this time has not waited yet.
const SHORTEST_WAIT_MS: u64 = 1_000;

/// A checkout takes longer than this only if the services behind this edge are overloaded, or
/// during an outage. Then fewer run at once. Otherwise all of them would run into their timeouts,
/// and the shop would sell nothing. A slow PostgreSQL costs at most 2.5 s, and is no reason,
/// because the inventory accepts orders without it.
const SLOW_MS: u64 = 3_000;

/// One in so many running checkouts must be slow. A single one may wait for its shopper's bank.
const SLOW_SHARE: usize = 8;

/// After a reduction, the results of this time still show the old limit.
const REDUCE_INTERVAL_MS: u64 = 2_000;

/// Enough checkouts at once to notice that the services are well again.
const MIN_CONCURRENCY: usize = 4;

/// A slot in the queue. The number separates shoppers who arrived in the same millisecond.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Slot {
    pub(super) arrived_ms: u64,
    number: u64,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Entered {
    /// The checkout may start at once.
    Start,
    Wait(Slot),
    /// All shoppers in the queue arrived earlier. Has the arrival time of this one.
    Full(u64),
}

/// Information for a shopper without a slot in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitEstimate {
    pub position: u64,
    pub retry_after_s: u64,
}

/// `W` wakes a waiting checkout. The queue drops it if the checkout loses its slot.
#[derive(Debug)]
pub(super) struct Queue<W> {
    max_at_once: usize,
    /// The current limit. It follows the time that checkouts take.
    at_once: usize,
    quick: usize,
    slow: usize,
    reduced_ms: u64,
    most: usize,
    running: usize,
    /// Empty while fewer than `at_once` checkouts run.
    waiting: BTreeMap<Slot, (Uuid, W)>,
    slots: HashMap<Uuid, Slot>,
    entered: u64,
    throughput: Throughput,
    arrivals: Arrivals,
}

impl<W> Queue<W> {
    /// At most `at_once` checkouts run at the same time, and at most `most` wait.
    pub(super) fn new(at_once: usize, most: usize) -> Self {
        Self {
            max_at_once: at_once,
            at_once,
            quick: 0,
            slow: 0,
            reduced_ms: 0,
            most,
            running: 0,
            waiting: BTreeMap::new(),
            slots: HashMap::new(),
            entered: 0,
            throughput: Throughput::default(),
            arrivals: Arrivals::default(),
        }
    }

    /// Changes the limit after a checkout.
    fn adapt(&mut self, now_ms: u64, took_ms: u64) {
        if took_ms > SLOW_MS {
            self.slow += 1;
            if self.slow >= self.at_once / SLOW_SHARE {
                self.reduce(now_ms);
            }
            return;
        }
        self.quick += 1;
        if self.quick >= self.at_once {
            self.set_limit(self.at_once + 1);
        }
    }

    fn reduce(&mut self, now_ms: u64) {
        if now_ms.saturating_sub(self.reduced_ms) >= REDUCE_INTERVAL_MS {
            self.reduced_ms = now_ms;
            self.set_limit((self.at_once / 2).max(MIN_CONCURRENCY));
        }
    }

    fn set_limit(&mut self, at_once: usize) {
        self.at_once = at_once.min(self.max_at_once);
        self.quick = 0;
        self.slow = 0;
    }

    fn capacity(&self) -> usize {
        let carried =
            usize::try_from(self.throughput.per_second() * LONGEST_S).unwrap_or(usize::MAX);
        carried.max(self.at_once).min(self.most)
    }

    /// `ticket` is the arrival time of a shopper who was here before. A session has one slot: a
    /// repeated request takes it over.
    pub(super) fn enter(
        &mut self,
        now_ms: u64,
        session: Uuid,
        ticket: Option<u64>,
        waiter: W,
    ) -> Entered {
        let before = self
            .slots
            .remove(&session)
            .filter(|slot| self.waiting.remove(slot).is_some());
        let before = before
            .map(|slot| slot.arrived_ms)
            .into_iter()
            .chain(ticket)
            .min();
        let arrived_ms = before.unwrap_or(now_ms);
        if self.running < self.at_once {
            self.running += 1;
            self.arrivals.serve(arrived_ms);
            return Entered::Start;
        }
        if before.is_none() {
            self.arrivals.count(now_ms);
        }
        self.entered += 1;
        let slot = Slot {
            arrived_ms,
            number: self.entered,
        };
        if self.waiting.len() >= self.capacity() {
            match self.waiting.last_entry() {
                Some(last) if *last.key() > slot => {
                    let (session, _) = last.remove();
                    self.slots.remove(&session);
                }
                _ => return Entered::Full(arrived_ms),
            }
        }
        self.waiting.insert(slot, (session, waiter));
        self.slots.insert(session, slot);
        Entered::Wait(slot)
    }

    /// Removes a checkout that waits no longer.
    pub(super) fn leave(&mut self, slot: Slot) {
        if let Some((session, _)) = self.waiting.remove(&slot) {
            self.slots.remove(&session);
        }
    }

    /// A checkout has ended. Returns the next ones, which may start now.
    pub(super) fn finish(&mut self, now_ms: u64, took_ms: u64) -> Vec<W> {
        self.throughput.finished(now_ms, !self.waiting.is_empty());
        self.adapt(now_ms, took_ms);
        self.start_next()
    }

    /// The shop could not take a checkout, which therefore waits again. Fewer run at once from now
    /// on. Returns the next ones, which may start now.
    pub(super) fn refuse(&mut self, now_ms: u64) -> Vec<W> {
        self.reduce(now_ms);
        self.start_next()
    }

    fn start_next(&mut self) -> Vec<W> {
        self.running -= 1;
        let mut next = Vec::new();
        while self.running < self.at_once {
            let Some((slot, (session, waiter))) = self.waiting.pop_first() else {
                break;
            };
            self.running += 1;
            self.slots.remove(&session);
            self.arrivals.serve(slot.arrived_ms);
            next.push(waiter);
        }
        next
    }

    /// Removes all waiting checkouts, and refuses further ones.
    pub(super) fn close(&mut self) {
        self.most = 0;
        self.waiting.clear();
        self.slots.clear();
    }

    pub(super) fn estimate(&self, now_ms: u64, arrived_ms: u64) -> WaitEstimate {
        let position = self.arrivals.position(arrived_ms);
        let beyond = position.saturating_sub(self.capacity() as u64);
        let mut per_second = self.throughput.per_second();
        if now_ms.saturating_sub(arrived_ms) < SHORTEST_WAIT_MS {
            per_second = per_second.max(HOPED_PER_SECOND);
        }
        // Half of the expected time, because an empty queue wastes more than a request that comes
        // too early.
        let expected_s = beyond.div_ceil(2 * per_second);
        let longest_s = MAX_RETRY_AFTER_S.max(position / RETRIES_PER_SECOND);
        WaitEstimate {
            position,
            retry_after_s: expected_s.clamp(1, longest_s),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn session(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// Ends a quick checkout.
    fn finish<W>(queue: &mut Queue<W>, now_ms: u64) -> Option<W> {
        queue.finish(now_ms, 10).pop()
    }

    #[test]
    fn fewer_checkouts_run_at_once_while_they_are_slow() {
        let mut queue = Queue::new(64, 1_000);
        for number in 0..200_u32 {
            queue.enter(0, session(number.into()), None, number);
        }
        let started: usize = (0..80)
            .map(|nth| queue.finish(1_000 * nth, 5_000).len())
            .sum();
        assert!(
            queue.running == MIN_CONCURRENCY && started < 30,
            "{} run, {started} started",
            queue.running
        );
        while finish(&mut queue, 100_000).is_some() {}
        assert!(
            queue.waiting.is_empty() && queue.at_once > MIN_CONCURRENCY,
            "{}",
            queue.at_once
        );
    }

    #[test]
    fn a_few_slow_checkouts_and_a_slow_database_leave_the_limit() {
        let mut queue = Queue::new(64, 1_000);
        for number in 0..1_000_u32 {
            queue.enter(0, session(number.into()), None, number);
            let took_ms = if number % 20 == 0 { 9_000 } else { 2_600 };
            queue.finish(1_000 * u64::from(number), took_ms);
            assert_eq!(queue.at_once, 64);
        }
    }

    #[test]
    fn fewer_checkouts_run_at_once_while_the_shop_refuses_some() {
        let mut queue = Queue::new(64, 1_000);
        for number in 0..100_u32 {
            queue.enter(0, session(number.into()), None, number);
        }
        let started: usize = (1..=6).map(|nth| queue.refuse(2_000 * nth).len()).sum();
        assert_eq!(started, 0);
        assert_eq!(queue.at_once, MIN_CONCURRENCY);
    }

    #[test]
    fn a_shopper_with_a_ticket_comes_before_those_who_arrived_later() {
        let mut queue = Queue::new(1, 2);
        assert_eq!(queue.enter(5, session(0), None, 0_u32), Entered::Start);
        for number in 1..=2_u32 {
            assert!(matches!(
                queue.enter(10 * u64::from(number), session(number.into()), None, number),
                Entered::Wait(_)
            ));
        }
        assert_eq!(queue.enter(30, session(3), None, 3), Entered::Full(30));
        assert!(
            matches!(queue.enter(40, session(4), Some(15), 4), Entered::Wait(_)),
            "the last one loses the place"
        );
        assert_eq!(
            [
                finish(&mut queue, 50),
                finish(&mut queue, 50),
                finish(&mut queue, 50)
            ],
            [Some(1), Some(4), None]
        );
        assert_eq!(queue.enter(60, session(5), None, 5), Entered::Start);
    }

    #[test]
    fn a_session_has_one_slot_and_keeps_it() {
        let mut queue = Queue::new(1, 10);
        queue.enter(0, session(0), None, 0);
        queue.enter(1, session(1), None, 1);
        queue.enter(2, session(2), None, 2);
        assert!(matches!(
            queue.enter(3, session(1), None, 3),
            Entered::Wait(Slot { arrived_ms: 1, .. })
        ));
        assert_eq!(
            [
                finish(&mut queue, 4),
                finish(&mut queue, 4),
                finish(&mut queue, 4)
            ],
            [Some(3), Some(2), None]
        );
    }

    #[test]
    fn positions_and_waits_grow_with_the_crowd() {
        let mut queue = Queue::new(1, 100);
        let outlooks: Vec<_> = (0..20_000_u64)
            .filter_map(
                |nth| match queue.enter(nth / 10, session(nth.into()), None, ()) {
                    Entered::Full(arrived) => Some(queue.estimate(nth / 10, arrived)),
                    _ => None,
                },
            )
            .collect();
        assert!(outlooks.is_sorted_by_key(|estimate| (estimate.position, estimate.retry_after_s)));
        let last = outlooks.last().unwrap();
        assert!(
            (19_700..=20_000).contains(&last.position) && last.retry_after_s >= 10,
            "{last:?}"
        );
        queue.close();
        assert_eq!(queue.waiting.len(), 0);
        assert_eq!(finish(&mut queue, 0), None);
    }

    #[test]
    fn a_slow_start_of_a_rush_sends_nobody_away_for_long() {
        let mut queue = Queue::new(1, 10_000);
        for nth in 0..10_000_u64 {
            let now_ms = nth / 10;
            queue.enter(now_ms, session(nth.into()), None, ());
            if nth % 100 == 0 {
                finish(&mut queue, now_ms);
            }
        }
        assert!(queue.throughput.per_second() <= 300);
        assert_eq!(queue.estimate(999, 999).retry_after_s, 4);
        // The shop is still slow when the shopper returns.
        assert!(queue.estimate(4_999, 999).retry_after_s > 10);
    }

    #[derive(Clone, Debug)]
    enum Step {
        Enter { session: u128, ticket: Option<u64> },
        Leave(usize),
        Finish,
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            3 => (0_u128..12, prop::option::of(0_u64..100)).prop_map(|(session, ticket)| Step::Enter { session, ticket }),
            1 => any::<usize>().prop_map(Step::Leave),
            2 => Just(Step::Finish),
        ]
    }

    proptest! {
        /// Compares the queue with a sorted list.
        #[test]
        fn whoever_arrived_first_is_served_first(steps in prop::collection::vec(step(), 1..200)) {
            let mut queue = Queue::new(2, 4);
            let mut list = Vec::<(Slot, u128)>::new();
            let mut running = 0;
            for (now, step) in (100..).zip(steps) {
                match step {
                    Step::Enter { session: number, ticket } => {
                        let had_slot = list.iter().any(|(_, known)| *known == number);
                        list.retain(|(_, known)| *known != number);
                        match queue.enter(now, session(number), ticket, number) {
                            Entered::Start => { running += 1; prop_assert!(running <= 2 && list.is_empty()) }
                            Entered::Wait(slot) => {
                                list.push((slot, number));
                                list.sort();
                                list.truncate(4);
                            }
                            Entered::Full(arrived) => {
                                prop_assert!(!had_slot && list.len() == 4 && list.iter().all(|(slot, _)| slot.arrived_ms <= arrived));
                            }
                        }
                    }
                    Step::Leave(nth) if !list.is_empty() => queue.leave(list.remove(nth % list.len()).0),
                    Step::Finish if running > 0 => {
                        let next = (!list.is_empty()).then(|| list.remove(0).1);
                        running -= u32::from(next.is_none());
                        prop_assert_eq!(finish(&mut queue, now), next);
                    }
                    Step::Leave(_) | Step::Finish => {}
                }
                prop_assert_eq!(queue.waiting.len(), list.len());
                prop_assert_eq!(queue.slots.len(), list.len());
            }
        }
    }
}
