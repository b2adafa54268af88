//! Remembers how the shop can reach its customers.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use notifications_api::Channels;

/// Only a restart of `notifications` changes them.
const REFRESH_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Default)]
struct Known {
    channels: Option<Channels>,
    asked_at: Option<Instant>,
}

#[derive(Default)]
pub(crate) struct LastChannels(Mutex<Known>);

impl LastChannels {
    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns `true` for one caller in each interval, so that an outage delays few pages.
    pub(crate) fn start_refresh(&self) -> bool {
        let mut known = self.lock();
        let is_due = known
            .asked_at
            .is_none_or(|at| at.elapsed() >= REFRESH_INTERVAL);
        if is_due {
            known.asked_at = Some(Instant::now());
        }
        is_due
    }

    pub(crate) fn put(&self, channels: Channels) {
        self.lock().channels = Some(channels);
    }

    /// `None` until `notifications` has answered once.
    pub(crate) fn get(&self) -> Option<Channels> {
        self.lock().channels
    }
}
