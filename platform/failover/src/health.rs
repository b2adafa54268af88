//! Whether an instance works, as its last requests and probes show.

use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use tokio::sync::Notify;

use super::{
    Report,
    breaker::{Breaker, BreakerSettings, Outcome, State, Ticket},
};

/// A clock that was set back is noticed after this time.
const CLOCK_MAX_AGE: Duration = Duration::from_secs(3);

/// The circuit breaker of one instance, for requests that run at the same time.
#[derive(Debug)]
pub struct Health {
    created: Instant,
    breaker: Mutex<Breaker>,
    /// The log says that the instance fails.
    is_logged: AtomicBool,
    /// With the time of its arrival.
    report: Mutex<Option<(Arc<Report>, Instant)>>,
    /// The instance's clock in a recent report that came soonest, with the time of its arrival.
    clock: Mutex<Option<(i64, Instant)>>,
    /// When a request or a probe last succeeded.
    worked_at: Mutex<Option<Instant>>,
    /// A request has failed.
    suspicion: Notify,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Health {
    pub fn new(settings: BreakerSettings) -> Self {
        Self {
            created: Instant::now(),
            breaker: Mutex::new(Breaker::new(settings)),
            is_logged: AtomicBool::new(false),
            report: Mutex::default(),
            clock: Mutex::default(),
            worked_at: Mutex::default(),
            suspicion: Notify::new(),
        }
    }

    fn breaker(&self) -> MutexGuard<'_, Breaker> {
        lock(&self.breaker)
    }

    /// Returns the new state if `change` led to one.
    fn change(&self, change: impl FnOnce(&mut Breaker)) -> Option<State> {
        let mut breaker = self.breaker();
        let before = breaker.state();
        change(&mut breaker);
        Some(breaker.state()).filter(|after| *after != before)
    }

    /// The response to the last probe that had one.
    pub fn report(&self) -> Option<Arc<Report>> {
        self.report_within(Duration::MAX)
    }

    /// Like [`Self::report`], but `None` if the report is older than `max_age`.
    pub fn report_within(&self, max_age: Duration) -> Option<Arc<Report>> {
        let (report, at) = lock(&self.report).clone()?;
        (at.elapsed() < max_age).then_some(report)
    }

    /// What the instance's clock showed at a past moment, also if it is wrong, or the instance is paused.
    pub fn clock_ms_at(&self, moment: std::time::Instant) -> Option<i64> {
        let (now_ms, at) = (*lock(&self.clock))?;
        let ms = |age: Duration| i64::try_from(age.as_millis()).ok();
        now_ms.checked_add(ms(at.elapsed())? - ms(moment.elapsed())?)
    }

    /// A delayed report makes the clock seem behind, which would misorder a shopper's requests.
    fn note_clock(&self, now_ms: Option<i64>) {
        let arrival = Instant::now();
        let known = self.clock_ms_at(arrival);
        let mut clock = lock(&self.clock);
        if now_ms >= known || clock.is_none_or(|(_, at)| at.elapsed() > CLOCK_MAX_AGE) {
            *clock = now_ms.map(|now_ms| (now_ms, arrival));
        }
    }

    /// The time since the last success of a request or a probe.
    pub fn silent_for(&self) -> Duration {
        lock(&self.worked_at).unwrap_or(self.created).elapsed()
    }

    pub(super) fn probe_in_background(&self) {
        self.breaker().use_background_probe();
    }

    pub(super) fn probe_succeeded(&self, report: Option<Report>) -> Option<State> {
        *lock(&self.worked_at) = Some(Instant::now());
        self.note_clock(report.as_ref().and_then(|report| report.now_ms));
        *lock(&self.report) = report.map(|report| (Arc::new(report), Instant::now()));
        self.change(|breaker| breaker.probed(self.created.elapsed(), true))
    }

    /// An instance that has answered a request since the probe `began` is only slow.
    pub(super) fn probe_failed(&self, began: Instant) -> Option<State> {
        if *lock(&self.worked_at) > Some(began) {
            return None;
        }
        self.change(|breaker| breaker.probed(self.created.elapsed(), false))
    }

    /// Returns when a request fails, or has failed since the last call.
    pub(super) async fn suspected(&self) {
        self.suspicion.notified().await;
    }

    /// Returns true if the instance would get no request now, unless all others look bad, too.
    pub fn is_open(&self) -> bool {
        !self.breaker().would_admit(self.created.elapsed())
    }

    /// Returns true unless all is well. While one request probes the instance, this is still true.
    pub fn looks_bad(&self) -> bool {
        self.breaker().state() != State::Closed
    }

    /// Logs once that the instance fails, and once that it works again. Many probes may fail in
    /// between. Returns whether there was something to log.
    pub fn log_change(&self, address: &str, state: State) -> bool {
        let fails = match state {
            State::Open => true,
            State::Closed => false,
            State::HalfOpen => return false,
        };
        if self.is_logged.swap(fails, Ordering::Relaxed) == fails {
            return false;
        }
        if fails {
            tracing::warn!(
                upstream = address,
                "the instance fails; a line follows when it works again"
            );
        } else {
            tracing::info!(upstream = address, "the instance works again");
        }
        true
    }

    /// Returns `None` if the instance failed recently. `is_last_resort`: no other one looks better.
    pub fn begin(&self, is_last_resort: bool) -> Option<Attempt<'_>> {
        let now = self.created.elapsed();
        let ticket = self.breaker().admit(now, is_last_resort)?;
        Some(Attempt {
            health: self,
            ticket: Some(ticket),
        })
    }
}

/// A request to an instance. If it is dropped without a result, its client has given up, which says
/// nothing about the instance.
#[derive(Debug)]
pub struct Attempt<'a> {
    health: &'a Health,
    /// `None` after the result is known.
    ticket: Option<Ticket>,
}

impl Attempt<'_> {
    /// Returns true if this request decides whether the instance works again.
    pub fn is_probe(&self) -> bool {
        self.ticket.is_some_and(|ticket| ticket.is_probe())
    }

    /// Records the result. Returns the new state of the circuit breaker if that changed.
    pub fn finish(mut self, outcome: Outcome) -> Option<State> {
        self.record(outcome)
    }

    fn record(&mut self, outcome: Outcome) -> Option<State> {
        let ticket = self.ticket.take()?;
        let health = self.health;
        let changed = health.change(|breaker| {
            breaker.record(health.created.elapsed(), ticket, outcome);
        });
        match outcome {
            Outcome::Worked => *lock(&health.worked_at) = Some(Instant::now()),
            Outcome::Failed => health.suspicion.notify_one(),
            Outcome::Abandoned => {}
        }
        changed
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        self.record(Outcome::Abandoned);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_has_one_line_for_an_outage_and_one_for_its_end() {
        let health = Health::new(BreakerSettings::default());
        let changes = [
            State::Open,
            State::HalfOpen,
            State::Open,
            State::Closed,
            State::Closed,
        ];
        let logged = changes.map(|state| health.log_change("accounts:8000", state));
        assert_eq!(logged, [true, false, false, true, false]);
    }
}
