//! Detects an unresponsive instance. All requests that wait for it share one health probe.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep, sleep_until};

#[derive(Debug)]
pub(super) struct HealthProbe {
    heard_at: Mutex<Instant>,
    /// The end of the last probe without a response. Whoever holds the lock may probe.
    missed_at: tokio::sync::Mutex<Option<Instant>>,
}

impl HealthProbe {
    pub(super) fn new() -> Self {
        Self {
            heard_at: Mutex::new(Instant::now()),
            missed_at: tokio::sync::Mutex::default(),
        }
    }

    /// Notes any response. An instance that is slow but responds to others gets no probe.
    pub(super) fn heard(&self) {
        *self.heard_at.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }

    fn heard_at(&self) -> Instant {
        *self.heard_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns when the instance was quiet for `silence`, and then `probe` returned false.
    pub(super) async fn until_silent<F: Future<Output = bool>>(
        &self,
        silence: Duration,
        probe: impl Fn() -> F,
    ) {
        sleep(silence).await;
        let worried_at = Instant::now();
        loop {
            sleep_until(self.heard_at() + silence).await;
            let mut missed_at = self.missed_at.lock().await;
            if missed_at.is_some_and(|at| at >= worried_at) {
                return;
            }
            if self.heard_at().elapsed() < silence {
                continue;
            }
            if !probe().await {
                *missed_at = Some(Instant::now());
                return;
            }
            self.heard();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures_util::future::join_all;

    use super::*;

    #[tokio::test]
    async fn waiting_requests_share_their_probes() {
        let health_probe = HealthProbe::new();
        let probes = &Cell::new(0);
        let answers_twice = move || async move {
            probes.set(probes.get() + 1);
            sleep(Duration::from_millis(50)).await;
            probes.get() <= 2
        };
        let silence = Duration::from_millis(20);
        join_all((0..100).map(|_| health_probe.until_silent(silence, answers_twice))).await;
        assert_eq!(probes.get(), 3);
    }
}
