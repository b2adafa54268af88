//! A circuit breaker for PostgreSQL. Pure: callers pass the time.
//!
//! It opens when a connection breaks, or when a call times out and no other call got an answer
//! since that call began. So one slow statement or a full pool does not count as an outage. It also
//! opens when commits stall, although PostgreSQL then still answers reads.
//!
//! While it is open, calls fail at once. A background task probes PostgreSQL every second. In a
//! process without this task, one call per second is the probe.

use std::time::Duration;

/// Time between two probes during an outage.
pub(crate) const PROBE_INTERVAL: Duration = Duration::from_millis(1_000);

#[derive(Debug)]
pub(crate) struct CircuitBreaker {
    /// Time of PostgreSQL's last answer.
    answered_at: Option<Duration>,
    /// Time of the next probe. `None` while the circuit breaker is closed.
    probe_at: Option<Duration>,
    /// A background task probes PostgreSQL, so no call has to.
    has_background_probe: bool,
    /// Commits wait for the standby, so only a commit shows that the outage has ended.
    is_stalled: bool,
}

impl CircuitBreaker {
    pub(crate) const fn new() -> Self {
        Self {
            answered_at: None,
            probe_at: None,
            has_background_probe: false,
            is_stalled: false,
        }
    }

    pub(crate) fn use_background_probe(&mut self) {
        self.has_background_probe = true;
    }

    pub(crate) fn is_open(&self) -> bool {
        self.probe_at.is_some()
    }

    /// Returns whether a call may use PostgreSQL now. During an outage, a permitted call is the
    /// probe, so this schedules the next one.
    pub(crate) fn allows_call(&mut self, now: Duration) -> bool {
        match &mut self.probe_at {
            None => true,
            Some(at) if *at <= now && !self.has_background_probe => {
                *at = now + PROBE_INTERVAL;
                true
            }
            Some(_) => false,
        }
    }

    /// Closes the circuit breaker, because PostgreSQL answered. An error message is an answer too.
    pub(crate) fn answered(&mut self, now: Duration) {
        self.answered_at = Some(self.answered_at.map_or(now, |last| last.max(now)));
        if !self.is_stalled {
            self.probe_at = None;
        }
    }

    /// Opens the circuit breaker until [`Self::committed`].
    pub(crate) fn stalled(&mut self, now: Duration) {
        self.is_stalled = true;
        self.open(now);
    }

    /// Closes the circuit breaker, because the background probe has committed.
    pub(crate) fn committed(&mut self, now: Duration) {
        self.is_stalled = false;
        self.answered(now);
    }

    /// Opens the circuit breaker, unless PostgreSQL answered another call since `began`.
    pub(crate) fn timed_out(&mut self, began: Duration, now: Duration) {
        if self.answered_at.is_none_or(|last| last < began) {
            self.open(now);
        }
    }

    /// Opens the circuit breaker.
    pub(crate) fn open(&mut self, now: Duration) {
        self.probe_at = Some(now + PROBE_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn one_slow_call_beside_fast_ones_is_no_outage() {
        let mut breaker = CircuitBreaker::new();
        assert!(breaker.allows_call(at(0)));
        breaker.answered(at(900));
        breaker.timed_out(at(0), at(1_500));
        assert!(breaker.allows_call(at(1_501)));
    }

    #[test]
    fn after_a_timeout_one_call_per_second_is_the_probe() {
        let mut breaker = CircuitBreaker::new();
        breaker.answered(at(10));
        breaker.timed_out(at(20), at(1_520));
        assert!(!breaker.allows_call(at(1_521)));
        assert!(breaker.allows_call(at(2_520)));
        assert!(!breaker.allows_call(at(2_521)), "there is only one probe");
        breaker.answered(at(2_530));
        assert!(breaker.allows_call(at(2_531)));
    }

    #[test]
    fn with_a_background_probe_calls_fail_until_it_succeeds() {
        let mut breaker = CircuitBreaker::new();
        breaker.use_background_probe();
        assert!(breaker.allows_call(at(0)));
        breaker.open(at(10));
        assert!(!breaker.allows_call(at(60_000)));
        breaker.answered(at(60_001));
        assert!(breaker.allows_call(at(60_002)));
    }

    #[test]
    fn only_a_commit_ends_a_stall() {
        let mut breaker = CircuitBreaker::new();
        breaker.use_background_probe();
        breaker.stalled(at(10));
        breaker.answered(at(11));
        assert!(!breaker.allows_call(at(12)));
        breaker.committed(at(13));
        assert!(breaker.allows_call(at(14)));
    }

    #[test]
    fn a_broken_connection_opens_it_at_once() {
        let mut breaker = CircuitBreaker::new();
        breaker.answered(at(10));
        breaker.open(at(11));
        assert!(!breaker.allows_call(at(12)));
        assert!(breaker.allows_call(at(1_011)));
    }
}
