//! Finds out how many requests a service, or this process, can run at the same time. Pure: callers
//! pass the time and the measurements.
//!
//! If responses take much longer than in quiet times, requests wait in a queue. Little's law then
//! gives the limit: responses per second times the time that each may take. The rate of responses
//! does not grow with the queue, so the limit does not fall again for the same queue.
//!
//! Some kinds of requests always take longer than others, for example if they need a database in
//! another region. So each response is compared with the usual time of its kind. An overload delays
//! all kinds. If one of them is as quick as usual, the service has no queue.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{collections::BTreeMap, time::Duration};

/// Interval between two decisions.
const INTERVAL: Duration = Duration::from_millis(100);

/// Responses of a kind that are enough to judge it. With fewer, the interval continues.
const MIN_SAMPLES: u32 = 5;

/// The limit after timeouts, in percent of the running requests.
const AFTER_TIMEOUTS_PERCENT: usize = 50;

/// The lowest limit after a queue, in percent. An interval with nearly no responses may have been a
/// pause of the service.
const AFTER_A_QUEUE_PERCENT: usize = 10;

/// The limit after lag, in percent.
const AFTER_LAG_PERCENT: usize = 85;

/// The first limit. It must admit a rush at the start, but not so many requests that all of them
/// wait too long.
const FIRST: usize = 128;

/// After this time without an overload, a limit that nobody reaches returns to [`FIRST`].
const RECOVERY: Duration = Duration::from_secs(1);

/// At the lowest limit, each interval moves the quiet response time by this part towards the
/// measured one. This takes some ten seconds.
const BASELINE_SMOOTHING: u32 = 64;

/// Kinds with their own times. The shop has about a dozen. In front of any other application,
/// further kinds share the last entry.
const MAX_KINDS: usize = 64;

#[derive(Clone, Copy, Debug)]
pub struct LimitSettings {
    pub fewest: usize,
    pub most: usize,
    /// Responses may take twice as long as in quiet times, plus this time.
    pub slack: Duration,
}

/// Identifies requests that usually take the same time.
pub(crate) type Kind = u64;

/// The responses to one kind of requests since it was last judged.
#[derive(Clone, Copy, Debug, Default)]
struct Times {
    /// The mean response time without a queue.
    quiet: Option<Duration>,
    responses: u32,
    total: Duration,
    timeouts: u32,
}

/// The state of the service according to one kind of requests, with the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Quick,
    Slow,
    TimesOut,
}

impl Times {
    fn acceptable(&self, slack: Duration) -> Duration {
        self.quiet.unwrap_or_default() * 2 + slack
    }

    /// Judges the responses and learns from them. At the lowest limit there is no queue, so a
    /// higher response time is the new normal.
    fn judge(&mut self, slack: Duration, is_lowest: bool) -> Verdict {
        let mean = self.total / self.responses;
        let known = self.quiet.map_or(mean, |quiet| quiet.min(mean));
        let quiet = if is_lowest && self.timeouts == 0 {
            known + (mean - known) / BASELINE_SMOOTHING
        } else {
            known
        };
        self.quiet = Some(quiet);
        if self.timeouts * 10 > self.responses {
            Verdict::TimesOut
        } else if mean > self.acceptable(slack) {
            Verdict::Slow
        } else {
            Verdict::Quick
        }
    }
}

/// The limit of a service, derived from its response times.
#[derive(Clone, Debug)]
pub(crate) struct AdaptiveLimit {
    settings: LimitSettings,
    limit: usize,
    kinds: BTreeMap<Kind, Times>,
    since: Duration,
    responses: u32,
    /// The highest number of requests that ran at the same time in this interval.
    busiest: usize,
    last_overload: Duration,
}

impl AdaptiveLimit {
    pub(crate) fn new(settings: LimitSettings) -> Self {
        Self {
            settings,
            limit: settings.most.min(FIRST),
            kinds: BTreeMap::new(),
            since: Duration::ZERO,
            responses: 0,
            busiest: 0,
            last_overload: Duration::ZERO,
        }
    }

    pub(crate) fn current(&self) -> usize {
        self.limit
    }

    /// Records a response or a timeout. `running` requests ran at the same time. Returns the new
    /// limit.
    pub(crate) fn record(
        &mut self,
        now: Duration,
        kind: Kind,
        took: Duration,
        in_time: bool,
        running: usize,
    ) -> usize {
        let is_known = self.kinds.contains_key(&kind) || self.kinds.len() < MAX_KINDS;
        let times = self
            .kinds
            .entry(if is_known { kind } else { Kind::MAX })
            .or_default();
        times.responses += 1;
        times.total += took;
        times.timeouts += u32::from(!in_time);
        self.responses += 1;
        self.busiest = self.busiest.max(running);
        let elapsed = now.saturating_sub(self.since);
        if elapsed >= INTERVAL
            && self
                .kinds
                .values()
                .any(|kind| kind.responses >= MIN_SAMPLES)
        {
            self.decide(now, elapsed);
            self.since = now;
            self.responses = 0;
            self.busiest = 0;
        }
        self.limit
    }

    fn decide(&mut self, now: Duration, elapsed: Duration) {
        let LimitSettings {
            fewest,
            most,
            slack,
        } = self.settings;
        let is_lowest = self.limit.min(self.busiest) <= fewest;
        let mut state = Verdict::TimesOut;
        let mut judged = 0;
        let mut acceptable = Duration::ZERO;
        for times in self.kinds.values_mut() {
            if times.responses < MIN_SAMPLES {
                continue;
            }
            state = state.min(times.judge(slack, is_lowest));
            judged += times.responses;
            acceptable += times.acceptable(slack) * times.responses;
            *times = Times {
                quiet: times.quiet,
                ..Times::default()
            };
        }
        let acceptable = acceptable / judged.max(1);
        // A limit that was not reached says nothing, so start from the number of running requests.
        let reduced = |percent: usize| (self.limit.min(self.busiest) * percent / 100).max(fewest);
        if state != Verdict::Quick {
            self.last_overload = now;
        }
        self.limit = match state {
            Verdict::TimesOut => reduced(AFTER_TIMEOUTS_PERCENT),
            Verdict::Slow if is_lowest => self.limit,
            Verdict::Slow => {
                let carried =
                    u128::from(self.responses) * acceptable.as_nanos() / elapsed.as_nanos().max(1);
                usize::try_from(carried)
                    .unwrap_or(most)
                    .clamp(reduced(AFTER_A_QUEUE_PERCENT), self.limit)
            }
            Verdict::Quick if self.busiest * 2 >= self.limit => {
                (self.limit + self.limit.isqrt().max(1)).min(most)
            }
            // Do not raise an unused limit above the first one: the next rush would fill it, and
            // all its requests would wait.
            Verdict::Quick if now.saturating_sub(self.last_overload) >= RECOVERY => {
                self.limit.max(FIRST.min(most))
            }
            Verdict::Quick => self.limit,
        };
    }
}

/// The limit of this process, derived from its lag: the time that a ready task waits for a
/// processor.
#[derive(Clone, Debug)]
pub struct LagLimit {
    settings: LimitSettings,
    limit: usize,
    since: Duration,
    least: Option<Duration>,
    busiest: usize,
}

impl LagLimit {
    /// `slack`: a lag above this during a whole interval is an overload.
    pub fn new(settings: LimitSettings) -> Self {
        Self {
            settings,
            limit: settings.most,
            since: Duration::ZERO,
            least: None,
            busiest: 0,
        }
    }

    /// Records the lag while `running` requests ran. Returns the new limit.
    ///
    /// The lowest lag of an interval counts, as in `CoDel` (RFC 8289), because a burst that ends
    /// within the interval is no overload.
    pub fn record(&mut self, now: Duration, lag: Duration, running: usize) -> usize {
        self.least = Some(self.least.map_or(lag, |least| least.min(lag)));
        self.busiest = self.busiest.max(running);
        if now.saturating_sub(self.since) >= INTERVAL {
            let LimitSettings {
                fewest,
                most,
                slack,
            } = self.settings;
            self.limit = if self.least.take().is_some_and(|least| least > slack) {
                (self.limit.min(self.busiest) * AFTER_LAG_PERCENT / 100).max(fewest)
            } else {
                // 5 % per interval: from a hundred to twenty thousand in eleven seconds.
                (self.limit + (self.limit / 20).max(1)).min(most)
            };
            (self.since, self.busiest) = (now, 0);
        }
        self.limit
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use proptest::prelude::*;

    use super::*;

    const SETTINGS: LimitSettings = LimitSettings {
        fewest: 4,
        most: 10_000,
        slack: Duration::from_millis(20),
    };

    const PAGE: Kind = 1;
    const REVIEWS: Kind = 2;

    /// A service that finishes `per_ms` requests per millisecond. Without a queue, each takes
    /// `base_ms`.
    struct Service {
        per_ms: usize,
        base_ms: u64,
        waiting: VecDeque<u64>,
        done_at: VecDeque<(u64, u64)>,
    }

    /// Clients give up after this time.
    const TIMEOUT_MS: u64 = 2_000;

    impl Service {
        fn in_flight(&self) -> usize {
            self.waiting.len() + self.done_at.len()
        }

        /// Returns the response times of the requests that end at `now`.
        fn step(&mut self, now: u64) -> Vec<u64> {
            let expired = self
                .waiting
                .iter()
                .take_while(|came| now - **came >= TIMEOUT_MS)
                .count();
            let mut took = vec![TIMEOUT_MS; expired];
            self.waiting.drain(..expired);
            for _ in 0..self.per_ms {
                let Some(came) = self.waiting.pop_front() else {
                    break;
                };
                self.done_at.push_back((now + self.base_ms, came));
            }
            while let Some((at, came)) = self.done_at.front().copied().filter(|(at, _)| *at <= now)
            {
                self.done_at.pop_front();
                took.push(at - came);
            }
            took
        }
    }

    /// Returns the goodput per millisecond and the 99th percentile over the last ten of twenty
    /// seconds, at `times` the capacity of the service.
    fn run(per_ms: usize, base_ms: u64, times: usize, limited: bool) -> (f64, u64) {
        let mut service = Service {
            per_ms,
            base_ms,
            waiting: VecDeque::new(),
            done_at: VecDeque::new(),
        };
        let mut limit = SETTINGS.most;
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        let mut all = Vec::new();
        for now in 0..20_000 {
            // The first second is quiet.
            let arrive = if now < 1_000 {
                usize::from(now % 2 == 0)
            } else {
                per_ms * times
            };
            for _ in 0..arrive {
                if !limited || service.in_flight() < limit {
                    service.waiting.push_back(now);
                }
            }
            let in_flight = service.in_flight();
            for took in service.step(now) {
                limit = adaptive.record(
                    Duration::from_millis(now),
                    PAGE,
                    Duration::from_millis(took),
                    took < TIMEOUT_MS,
                    in_flight,
                );
                if now >= 10_000 {
                    all.push(took);
                }
            }
        }
        all.sort_unstable();
        let useful = all.iter().filter(|took| **took < base_ms * 4 + 100).count();
        (
            useful as f64 / 10_000.0,
            all.get(all.len() * 99 / 100).copied().unwrap_or(u64::MAX),
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]
        #[test]
        fn ten_times_the_load_costs_a_fifth_of_the_goodput_at_most(per_ms in 1_usize..20, base_ms in 1_u64..60) {
            let (goodput, p99) = run(per_ms, base_ms, 10, true);
            prop_assert!(goodput >= 0.8 * per_ms as f64, "{goodput} of {per_ms}");
            prop_assert!(p99 <= base_ms * 3 + 60, "{p99} ms where {base_ms} is quiet");
        }
    }

    /// A service runs `at_once` requests at the same time, each for `takes_ms`. The load is 90 % of
    /// its capacity for three seconds, and then 900 % for five. Returns the lowest limit during the
    /// overload, and the share of the capacity that was used.
    fn flooded(at_once: usize, takes_ms: u64) -> (usize, f64) {
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        let mut lowest = usize::MAX;
        let mut answered = 0_u32;
        let mut due = 0;
        let mut waiting = VecDeque::new();
        let mut busy = VecDeque::new();
        let one = 10 * takes_ms;
        let permits = u64::try_from(at_once).unwrap();
        for now in 0..8_000 {
            due += permits * if now < 3_000 { 9 } else { 90 };
            for _ in 0..due / one {
                if waiting.len() + busy.len() < adaptive.current() {
                    waiting.push_back(now);
                }
            }
            due %= one;
            let in_flight = waiting.len() + busy.len();
            while let Some((_, came)) = busy.pop_front_if(|(at, _): &mut (u64, u64)| *at <= now) {
                adaptive.record(
                    Duration::from_millis(now),
                    PAGE,
                    Duration::from_millis(now - came),
                    true,
                    in_flight,
                );
                if now >= 3_000 {
                    (lowest, answered) = (lowest.min(adaptive.current()), answered + 1);
                }
            }
            while busy.len() < at_once {
                let Some(came) = waiting.pop_front() else {
                    break;
                };
                busy.push_back((now + takes_ms, came));
            }
        }
        (
            lowest,
            f64::from(answered) / (5_000.0 * at_once as f64 / takes_ms as f64),
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn a_shrinking_queue_does_not_lower_the_limit_again(at_once in 1_usize..40, takes_ms in 2_u64..100) {
            let (lowest, goodput) = flooded(at_once, takes_ms);
            prop_assert!(lowest >= at_once, "{lowest} places leave some of {at_once} idle");
            prop_assert!(goodput >= 0.95, "{goodput}");
        }
    }

    #[test]
    fn slow_consecutive_responses_are_no_queue() {
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        for now in 0..600_u64 {
            let took = Duration::from_millis(if now < 100 { 5 } else { 200 });
            assert_eq!(
                adaptive.record(Duration::from_millis(now * 250), PAGE, took, true, 1),
                FIRST,
                "after {now} answers"
            );
        }
    }

    #[test]
    fn without_a_limit_the_goodput_collapses() {
        let (goodput, _) = run(5, 10, 10, false);
        assert!(goodput < 1.0, "{goodput}");
    }

    #[test]
    fn a_service_that_becomes_slow_for_good_is_used_again() {
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        let mut limit = 0;
        for now in 0..600_u64 {
            let took = Duration::from_millis(if now < 100 { 5 } else { 200 });
            for _ in 0..5 {
                limit = adaptive.record(
                    Duration::from_millis(now * 100),
                    PAGE,
                    took,
                    true,
                    limit.min(300),
                );
            }
        }
        assert!(limit > 300, "{limit}");
    }

    #[test]
    fn a_route_that_is_always_slow_or_becomes_slow_lowers_nothing() {
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        for now in 0..2_000_u64 {
            let slow = if now < 1_000 { 300 } else { 2_000 };
            for (kind, took_ms) in [(PAGE, 5), (REVIEWS, slow)] {
                let limit = adaptive.record(
                    Duration::from_millis(now * 10),
                    kind,
                    Duration::from_millis(took_ms),
                    took_ms < TIMEOUT_MS,
                    60,
                );
                assert!(limit >= FIRST, "{limit} after {now} pages");
            }
        }
    }

    #[test]
    fn a_low_limit_recovers_a_second_after_the_busy_time() {
        let mut adaptive = AdaptiveLimit::new(SETTINGS);
        let mut run = |from: u64, took_ms: u64, running: usize| {
            (from..from + 100)
                .map(|at| {
                    adaptive.record(
                        Duration::from_millis(at * 20),
                        PAGE,
                        Duration::from_millis(took_ms),
                        true,
                        running,
                    )
                })
                .last()
                .unwrap()
        };
        run(0, 5, 10);
        assert!(run(100, 400, 100) < 20);
        assert_eq!(run(200, 5, 1), FIRST);
    }

    #[test]
    fn lasting_lag_lowers_the_limit_and_a_burst_does_not() {
        let mut lag_limit = LagLimit::new(SETTINGS);
        let mut run = |from: u64, late: fn(u64) -> u64| {
            (from..from + 100)
                .map(|at| {
                    lag_limit.record(
                        Duration::from_millis(at * 10),
                        Duration::from_millis(late(at)),
                        400,
                    )
                })
                .last()
        };
        assert_eq!(run(0, |at| if at % 5 == 0 { 0 } else { 300 }), Some(10_000));
        let low = run(100, |_| 60).unwrap_or_default();
        assert!((4..400).contains(&low), "{low}");
        assert!(run(200, |_| 0).unwrap_or_default() > low);
    }
}
