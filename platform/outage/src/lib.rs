//! Logs when background work begins to fail and when it works again, and counts the attempts in
//! between. One line for each attempt would hide everything else during an outage.

use std::{
    fmt::Display,
    time::{Duration, Instant},
};

/// Work that follows a stream never returns a success. After this time without a failure, the next
/// one begins a new outage.
const OUTAGE_ENDS_AFTER: Duration = Duration::from_secs(120);

/// The state of one loop.
#[derive(Debug)]
pub struct Outage {
    work: &'static str,
    consequence: &'static str,
    last_failure: Option<Instant>,
}

impl Outage {
    /// `work` is a label of `background_failures_total`. `consequence` is the message in the log.
    pub fn of(work: &'static str, consequence: &'static str) -> Self {
        metrics::counter!("background_failures_total", "work" => work).increment(0);
        Self {
            work,
            consequence,
            last_failure: None,
        }
    }

    /// Notes the result of an attempt, and returns its value.
    pub fn note<T>(&mut self, result: Result<T, impl Display>) -> Option<T> {
        let work = self.work;
        match result {
            Ok(value) => {
                if self.last_failure.take().is_some() {
                    tracing::info!(work, "the work succeeds again");
                }
                Some(value)
            }
            Err(error) => {
                metrics::counter!("background_failures_total", "work" => work).increment(1);
                let before = self.last_failure.replace(Instant::now());
                if before.is_none_or(|before| before.elapsed() > OUTAGE_ENDS_AFTER) {
                    tracing::warn!(work, error = format!("{error:#}"), "{}", self.consequence);
                }
                None
            }
        }
    }
}
