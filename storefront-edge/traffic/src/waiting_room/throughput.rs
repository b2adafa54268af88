//! Measures the speed of the waiting room, and calculates a shopper's position in it. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::collections::VecDeque;

/// Checkouts a second before the first measurement: what a shop on a small machine can do. If it is
/// too high, shoppers wait longer on the first connection. If it is too low, more of them get a
/// ticket.
const ASSUMED_PER_SECOND: u64 = 500;

/// Length of a measurement.
const INTERVAL_MS: u64 = 500;

/// Measures how many checkouts finish in a second.
#[derive(Debug)]
pub(super) struct Throughput {
    per_second: u64,
    since_ms: u64,
    finished: u64,
}

impl Default for Throughput {
    fn default() -> Self {
        Self {
            per_second: ASSUMED_PER_SECOND,
            since_ms: 0,
            finished: 0,
        }
    }
}

impl Throughput {
    /// At least 1.
    pub(super) fn per_second(&self) -> u64 {
        self.per_second
    }

    /// Counts only while others wait. In quiet times, the rate shows the demand and not what the
    /// shop can do.
    pub(super) fn finished(&mut self, now_ms: u64, others_wait: bool) {
        let elapsed_ms = now_ms.saturating_sub(self.since_ms);
        if !others_wait || self.finished == 0 {
            (self.since_ms, self.finished) = (now_ms, u64::from(others_wait));
            return;
        }
        self.finished += 1;
        if elapsed_ms >= INTERVAL_MS {
            // The first one only started the interval.
            let measured = (self.finished - 1) * 1_000 / elapsed_ms;
            self.per_second = ((self.per_second + measured) / 2).max(1);
            (self.since_ms, self.finished) = (now_ms, 1);
        }
    }
}

/// Arrivals in the same slot share a position.
const SLOT_MS: u64 = 10;

/// Ten minutes, which take 1 MB. Earlier arrivals count as served.
const MAX_SLOTS: usize = 60_000;

/// Counts the shoppers who arrived while others waited. So the arrival time in a ticket is enough
/// to calculate the position, and the edge stores no tickets.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    /// Slot, and the number of arrivals until its end.
    slots: VecDeque<(u64, u64)>,
    /// Arrivals before the first slot.
    before: u64,
    /// The latest arrival time of a shopper who was served.
    served_ms: u64,
}

impl Arrivals {
    pub(super) fn count(&mut self, now_ms: u64) {
        let slot = now_ms / SLOT_MS;
        match self.slots.back_mut() {
            Some((last, count)) if *last >= slot => *count += 1,
            last => {
                let count = last.map_or(0, |(_, count)| *count) + 1;
                self.slots.push_back((slot, count));
            }
        }
        if self.slots.len() > MAX_SLOTS {
            self.before = self.slots.pop_front().map_or(0, |(_, count)| count);
        }
    }

    pub(super) fn serve(&mut self, arrived_ms: u64) {
        self.served_ms = self.served_ms.max(arrived_ms);
    }

    fn until(&self, at_ms: u64) -> u64 {
        let slots = self
            .slots
            .partition_point(|(slot, _)| *slot <= at_ms / SLOT_MS);
        slots
            .checked_sub(1)
            .and_then(|last| self.slots.get(last))
            .map_or(self.before, |(_, count)| *count)
    }

    /// Returns the position of a shopper who arrived at this time. The next one to be served has
    /// position 1.
    pub(super) fn position(&self, arrived_ms: u64) -> u64 {
        self.until(arrived_ms)
            .saturating_sub(self.until(self.served_ms))
            .max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pace_follows_what_finishes_while_others_wait() {
        let mut throughput = Throughput::default();
        // One checkout a second is the demand here.
        (0..20).for_each(|second| throughput.finished(second * 1_000, false));
        assert_eq!(throughput.per_second(), ASSUMED_PER_SECOND);
        (20_000..30_000).for_each(|now| throughput.finished(now, true));
        assert!(
            (995..=1_000).contains(&throughput.per_second()),
            "{}",
            throughput.per_second()
        );
        // All services hang for a minute.
        throughput.finished(90_000, true);
        (90_000..95_000).for_each(|now| throughput.finished(now, true));
        assert!(throughput.per_second() > 900, "{}", throughput.per_second());
    }

    #[test]
    fn positions_shrink_while_others_are_served() {
        let mut arrivals = Arrivals::default();
        (0..1_000).for_each(|now| arrivals.count(now));
        assert_eq!(arrivals.position(999), 990);
        arrivals.serve(500);
        assert_eq!(arrivals.position(999), 490);
        assert_eq!(arrivals.position(400), 1);
        let mut later = Arrivals::default();
        later.serve(500);
        (510..520).for_each(|now| later.count(now));
        assert_eq!(later.position(519), 10);
    }
}
