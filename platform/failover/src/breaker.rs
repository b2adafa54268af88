//! The circuit breaker of one instance. Background probes open and close it. Without them, it is
//! open for a while, and then half open with one request as the probe. Pure: callers pass the time.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::time::Duration;

/// Parts of the window. The oldest part expires as a whole.
const SLICES: u32 = 10;

/// If all instances of a service look bad, each one that is open still gets this many requests at
/// the same time. So shoppers notice at once when it works again, and only a few of them wait for
/// one that does not answer.
const MAX_CONCURRENT_TRIALS: u32 = 16;

#[derive(Clone, Debug)]
pub struct BreakerSettings {
    /// Consecutive failures that open the breaker.
    pub consecutive: u32,
    /// The breaker measures the share of failures over this time.
    pub window: Duration,
    /// With fewer requests in the window, the share does not count.
    pub min_outcomes: u32,
    /// Share of failures that opens the breaker, in percent.
    pub max_failed_percent: u32,
    /// Time until the first probe. Each failed probe doubles it, up to `longest_open`.
    pub open: Duration,
    pub longest_open: Duration,
}

impl Default for BreakerSettings {
    fn default() -> Self {
        Self {
            consecutive: 5,
            window: Duration::from_secs(10),
            min_outcomes: 20,
            max_failed_percent: 50,
            open: Duration::from_millis(500),
            longest_open: Duration::from_secs(10),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Closed,
    Open,
    HalfOpen,
}

/// Identifies a request, so that the breaker can ignore results of requests that began in an
/// earlier state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ticket {
    epoch: u64,
    role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Regular,
    /// Decides whether a half open breaker closes.
    Probe,
    /// A last resort beside an open breaker. Its success closes the breaker.
    Trial,
}

impl Ticket {
    pub(super) fn is_probe(&self) -> bool {
        self.role == Role::Probe
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Worked,
    Failed,
    /// The client gave up, which says nothing about the instance.
    Abandoned,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    Closed,
    Open {
        until: Duration,
        wait: Duration,
    },
    /// If no probe runs, the next request is one.
    HalfOpen {
        probing: bool,
        wait: Duration,
    },
}

#[derive(Clone, Copy, Debug, Default)]
struct Slice {
    nth: u64,
    worked: u32,
    failed: u32,
}

#[derive(Clone, Debug)]
pub(super) struct Breaker {
    settings: BreakerSettings,
    phase: Phase,
    /// Increases with each change of phase.
    epoch: u64,
    consecutive_failures: u32,
    slices: [Slice; SLICES as usize],
    /// Running requests that a breaker admitted as a last resort.
    trials: u32,
    has_background_probe: bool,
    /// How long the breaker was open before a background probe closed it, until a request succeeds.
    /// An instance can answer probes and still fail requests, so one failure opens it again.
    on_probation: Option<Duration>,
}

impl Breaker {
    pub(super) fn new(settings: BreakerSettings) -> Self {
        Self {
            settings,
            phase: Phase::Closed,
            epoch: 0,
            consecutive_failures: 0,
            slices: [Slice::default(); SLICES as usize],
            trials: 0,
            has_background_probe: false,
            on_probation: None,
        }
    }

    pub(super) fn use_background_probe(&mut self) {
        self.has_background_probe = true;
    }

    /// Records the result of a background probe.
    pub(super) fn probed(&mut self, now: Duration, has_worked: bool) {
        match (self.phase, has_worked) {
            (Phase::Closed, false) => self.open(now, self.settings.open),
            (Phase::Open { until, wait }, true) if now >= until => {
                self.enter(Phase::Closed);
                self.on_probation = Some(wait);
            }
            (Phase::HalfOpen { .. }, true) => self.enter(Phase::Closed),
            _ => {}
        }
    }

    fn open(&mut self, now: Duration, wait: Duration) {
        let wait = wait.min(self.settings.longest_open);
        self.enter(Phase::Open {
            until: now + wait,
            wait,
        });
    }

    pub(super) fn state(&self) -> State {
        match self.phase {
            Phase::Closed => State::Closed,
            Phase::Open { .. } => State::Open,
            Phase::HalfOpen { .. } => State::HalfOpen,
        }
    }

    /// Returns true if the breaker would admit a request now.
    pub(super) fn would_admit(&self, now: Duration) -> bool {
        match self.phase {
            Phase::Closed => true,
            Phase::Open { until, .. } => now >= until && !self.has_background_probe,
            Phase::HalfOpen { probing, .. } => !probing,
        }
    }

    /// Returns a ticket if the request may be sent. `is_last_resort`: no other instance looks
    /// better.
    pub(super) fn admit(&mut self, now: Duration, is_last_resort: bool) -> Option<Ticket> {
        let role = if !self.would_admit(now) {
            if !is_last_resort || self.trials >= MAX_CONCURRENT_TRIALS {
                return None;
            }
            self.trials += 1;
            Role::Trial
        } else {
            match self.phase {
                Phase::Closed => Role::Regular,
                Phase::Open { wait, .. } => {
                    self.enter(Phase::HalfOpen {
                        probing: true,
                        wait,
                    });
                    Role::Probe
                }
                Phase::HalfOpen { wait, .. } => {
                    self.phase = Phase::HalfOpen {
                        probing: true,
                        wait,
                    };
                    Role::Probe
                }
            }
        };
        Some(Ticket {
            epoch: self.epoch,
            role,
        })
    }

    /// Records the result of a request.
    pub(super) fn record(&mut self, now: Duration, ticket: Ticket, outcome: Outcome) {
        if ticket.role == Role::Trial {
            self.trials -= 1;
            if outcome == Outcome::Worked && !matches!(self.phase, Phase::Closed) {
                self.enter(Phase::Closed);
            }
            return;
        }
        if ticket.epoch != self.epoch {
            return;
        }
        match (self.phase, outcome) {
            (Phase::Closed, Outcome::Worked) => {
                self.consecutive_failures = 0;
                self.on_probation = None;
                self.slice(now).worked += 1;
            }
            (Phase::Closed, Outcome::Failed) => {
                self.consecutive_failures += 1;
                self.slice(now).failed += 1;
                if let Some(wait) = self.on_probation {
                    self.open(now, wait * 2);
                } else if self.consecutive_failures >= self.settings.consecutive
                    || self.fails_too_often(now)
                {
                    self.open(now, self.settings.open);
                }
            }
            (Phase::HalfOpen { .. }, Outcome::Worked) => self.enter(Phase::Closed),
            (Phase::HalfOpen { wait, .. }, Outcome::Failed) => self.open(now, wait * 2),
            (Phase::HalfOpen { wait, .. }, Outcome::Abandoned) => {
                self.phase = Phase::HalfOpen {
                    probing: false,
                    wait,
                }
            }
            (Phase::Closed, Outcome::Abandoned) | (Phase::Open { .. }, _) => {}
        }
    }

    /// Changes the phase, and forgets all results.
    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.epoch += 1;
        self.on_probation = None;
        self.consecutive_failures = 0;
        self.slices = [Slice::default(); SLICES as usize];
    }

    fn slice(&mut self, now: Duration) -> &mut Slice {
        let nth = self.nth(now);
        let slice = &mut self.slices[usize::try_from(nth % u64::from(SLICES)).unwrap_or_default()];
        if slice.nth != nth {
            *slice = Slice {
                nth,
                ..Slice::default()
            };
        }
        slice
    }

    fn nth(&self, now: Duration) -> u64 {
        let slice = (self.settings.window / SLICES).max(Duration::from_millis(1));
        u64::try_from(now.as_micros() / slice.as_micros()).unwrap_or(u64::MAX)
    }

    fn fails_too_often(&self, now: Duration) -> bool {
        let nth = self.nth(now);
        let recent = self
            .slices
            .iter()
            .filter(|slice| nth - slice.nth.min(nth) < u64::from(SLICES));
        let (worked, failed) =
            recent.fold((0, 0), |(w, f), slice| (w + slice.worked, f + slice.failed));
        worked + failed >= self.settings.min_outcomes
            && failed * 100 >= self.settings.max_failed_percent * (worked + failed)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn opened() -> Breaker {
        let mut breaker = Breaker::new(BreakerSettings::default());
        for _ in 0..5 {
            let ticket = breaker.admit(ms(0), false).unwrap();
            breaker.record(ms(0), ticket, Outcome::Failed);
        }
        assert_eq!(breaker.state(), State::Open);
        breaker
    }

    #[test]
    fn with_background_probes_no_request_is_a_probe() {
        let at = Duration::from_millis;
        let mut breaker = Breaker::new(BreakerSettings::default());
        breaker.use_background_probe();
        breaker.probed(at(0), false);
        assert!(breaker.admit(at(60_000), false).is_none());

        breaker.probed(at(60_000), true);
        let ticket = breaker.admit(at(60_000), false).unwrap();
        breaker.record(at(60_000), ticket, Outcome::Failed);
        breaker.probed(at(60_999), true);
        assert_eq!(breaker.state(), State::Open, "the wait doubles");
        breaker.probed(at(61_000), true);
        assert_eq!(breaker.state(), State::Closed);
    }

    #[test]
    fn one_probe_decides_and_each_failed_probe_doubles_the_wait() {
        let mut breaker = opened();
        assert_eq!(breaker.admit(ms(499), false), None);
        let probe = breaker.admit(ms(500), false).unwrap();
        assert!(
            probe.is_probe() && breaker.admit(ms(501), false).is_none(),
            "a second request beside the probe"
        );
        breaker.record(ms(600), probe, Outcome::Failed);
        assert_eq!(breaker.admit(ms(1_599), false), None);
        assert_eq!(breaker.state(), State::Open);
        let abandoned = breaker.admit(ms(1_600), false).unwrap();
        breaker.record(ms(1_700), abandoned, Outcome::Abandoned);
        let probe = breaker.admit(ms(1_701), false).unwrap();
        breaker.record(ms(1_702), probe, Outcome::Worked);
        assert_eq!(breaker.state(), State::Closed);
    }

    #[test]
    fn a_high_share_of_failures_opens_the_breaker_and_old_failures_expire() {
        let mut breaker = Breaker::new(BreakerSettings::default());
        let mut run = |from: u64, outcomes: u32| {
            for nth in 0..outcomes {
                let Some(ticket) = breaker.admit(ms(from), false) else {
                    return State::Open;
                };
                breaker.record(
                    ms(from),
                    ticket,
                    if nth % 2 == 0 {
                        Outcome::Failed
                    } else {
                        Outcome::Worked
                    },
                );
            }
            breaker.state()
        };
        assert_eq!(run(0, 19), State::Closed);
        assert_eq!(run(30_000, 19), State::Closed, "old failures were counted");
        assert_eq!(run(30_000, 2), State::Open);
    }

    #[test]
    fn a_response_to_an_earlier_request_changes_nothing() {
        let mut breaker = Breaker::new(BreakerSettings::default());
        let slow = breaker.admit(ms(0), false).unwrap();
        for _ in 0..5 {
            let ticket = breaker.admit(ms(0), false).unwrap();
            breaker.record(ms(0), ticket, Outcome::Failed);
        }
        breaker.record(ms(1), slow, Outcome::Worked);
        assert_eq!(breaker.state(), State::Open);
    }

    #[test]
    fn as_a_last_resort_an_open_breaker_admits_a_few_and_a_success_closes_it() {
        let mut breaker = opened();
        let trials: Vec<Ticket> = std::iter::from_fn(|| breaker.admit(ms(1), true)).collect();
        assert_eq!(trials.len(), 16);
        breaker.record(ms(2), trials[0], Outcome::Failed);
        assert_eq!(breaker.state(), State::Open);
        assert!(breaker.admit(ms(3), true).is_some());
        breaker.record(ms(4), trials[1], Outcome::Worked);
        assert_eq!(breaker.state(), State::Closed);
    }

    proptest! {
        /// There is never more than one probe, an open breaker admits nothing too early, and only a
        /// successful probe closes it.
        #[test]
        fn never_two_probes_and_nothing_while_open(steps in prop::collection::vec((0_u64..400, 0_u8..4, any::<prop::sample::Index>()), 1..300)) {
            let mut breaker = Breaker::new(BreakerSettings::default());
            let mut now = Duration::ZERO;
            let mut out = Vec::<Ticket>::new();
            let mut opened_at = None;
            for (pause, what, which) in steps {
                now += ms(pause);
                let before = breaker.state();
                if what == 0 {
                    if let Some(ticket) = breaker.admit(now, false) {
                        if before == State::Open {
                            prop_assert!(now >= opened_at.unwrap_or_default() + ms(500));
                        }
                        prop_assert_eq!(ticket.is_probe(), before != State::Closed);
                        out.push(ticket);
                    }
                } else if !out.is_empty() {
                    let ticket = out.swap_remove(which.index(out.len()));
                    let outcome = [Outcome::Worked, Outcome::Failed, Outcome::Abandoned][usize::from(what - 1)];
                    breaker.record(now, ticket, outcome);
                    if before != State::Closed && breaker.state() == State::Closed {
                        prop_assert!(ticket.is_probe() && outcome == Outcome::Worked);
                    }
                }
                if before != State::Open && breaker.state() == State::Open {
                    opened_at = Some(now);
                }
                let probes = out.iter().filter(|ticket| ticket.is_probe() && ticket.epoch == breaker.epoch).count();
                prop_assert!(probes <= 1);
            }
        }
    }
}
