//! Holds all sales while a client has seen a committed entry that this leader lacks.
//!
//! That takes a majority of nodes that have lost entries, so nothing that they store can keep the hold.
//! The clients keep it: each of their commands shows the entry, before the command runs.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_api::LogPosition;
use tokio::time::Instant;
use uuid::Uuid;

/// Each `orders` shows its position every second. This also covers the request that has shown it.
const HOLD: Duration = Duration::from_secs(10);

pub(crate) struct LossGuard {
    /// See [`LogPosition::process`].
    pub(super) process: Uuid,
    last_shown: Mutex<Option<Instant>>,
}

impl LossGuard {
    pub(crate) fn new() -> Self {
        Self {
            process: Uuid::new_v4(),
            last_shown: Mutex::default(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Instant>> {
        self.last_shown
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_holding(&self) -> bool {
        self.lock().is_some_and(|shown| shown.elapsed() < HOLD)
    }

    pub(super) fn hold(&self, lost: &LogPosition) {
        if !self.is_holding() {
            tracing::error!(
                lost.term,
                lost.index,
                "the cluster has lost committed entries, and holds all sales; see docs/runbooks/inventory-behind.md"
            );
        }
        *self.lock() = Some(Instant::now());
    }

    pub(super) fn release(&self) {
        *self.lock() = None;
    }
}
