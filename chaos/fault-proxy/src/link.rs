//! One directed link: its condition and its counters.

use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use deploy_api::links::{Condition, Impairment, LinkSpec};
use tokio::sync::{Semaphore, watch};

use crate::schedule::BandwidthLimit;

/// Open connections of one link. More wait in the kernel's queue. A connection pool of the
/// storefront has up to 256.
const MAX_CONNECTIONS: usize = 2_048;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Forward,
    Backward,
}

impl Direction {
    pub(crate) fn of(self, condition: &Condition) -> Impairment {
        match self {
            Self::Forward => condition.forward,
            Self::Backward => condition.backward,
        }
    }
}

/// State that all connections of a link share.
pub(crate) struct LinkState {
    pub(crate) spec: LinkSpec,
    pub(crate) condition: watch::Sender<Condition>,
    /// Times in the schedule are relative to this instant.
    pub(crate) began: Instant,
    lines: [Mutex<BandwidthLimit>; 2],
    bytes: [AtomicU64; 2],
    pub(crate) accepted: AtomicU64,
    pub(crate) open: AtomicU64,
    resets: AtomicU64,
    pub(crate) throttled: AtomicU64,
    pub(crate) lost: AtomicU64,
    pub(crate) places: Semaphore,
}

impl LinkState {
    pub(crate) fn new(spec: LinkSpec) -> Arc<Self> {
        Arc::new(Self {
            condition: watch::Sender::new(spec.base),
            spec,
            began: Instant::now(),
            lines: Default::default(),
            bytes: Default::default(),
            accepted: AtomicU64::new(0),
            open: AtomicU64::new(0),
            resets: AtomicU64::new(0),
            throttled: AtomicU64::new(0),
            lost: AtomicU64::new(0),
            places: Semaphore::new(MAX_CONNECTIONS),
        })
    }

    pub(crate) fn line(&self, direction: Direction) -> MutexGuard<'_, BandwidthLimit> {
        self.lines[direction as usize]
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn count(&self, direction: Direction, bytes: usize) {
        self.bytes[direction as usize].fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(crate) fn bytes(&self, direction: Direction) -> u64 {
        self.bytes[direction as usize].load(Ordering::Relaxed)
    }

    pub(crate) fn count_reset(&self) {
        self.resets.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn resets(&self) -> u64 {
        self.resets.load(Ordering::Relaxed)
    }
}
