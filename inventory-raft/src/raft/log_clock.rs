//! Keeps the log's clock running while it is ahead of the nodes' clocks.
//!
//! It never goes back. If it stood still until real time arrives, no hold would end, and no sale would
//! get older. So it runs at half speed on the leader's monotonic clock, until real time catches up.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use crate::ledger::LogTime;

/// Holds last this many times as long, and the log's clock is right after this many times its lead.
const SLOWDOWN: u32 = 2;

/// A lower bound for the time of this leader's next entry.
#[derive(Default)]
pub(crate) struct LogClock(Mutex<Option<Anchor>>);

#[derive(Clone, Copy)]
struct Anchor {
    clock: LogTime,
    applied: Instant,
}

impl Anchor {
    fn after(self, elapsed: Duration) -> LogTime {
        let ms = (elapsed / SLOWDOWN).as_millis();
        self.clock.plus_ms(u64::try_from(ms).unwrap_or(u64::MAX))
    }
}

impl LogClock {
    fn lock(&self) -> MutexGuard<'_, Option<Anchor>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Follows the ledger's clock after an entry. A new leader starts from it, because the entries of
    /// the last one may be earlier than this node's count.
    pub(super) fn follow(&self, clock: LogTime, is_new_leader: bool) {
        let mut anchor = self.lock();
        if is_new_leader || anchor.is_none_or(|old| old.after(old.applied.elapsed()) < clock) {
            let applied = Instant::now();
            *anchor = Some(Anchor { clock, applied });
        }
    }

    /// What this clock showed `age` ago. `None` if it has jumped since.
    pub(crate) fn before(&self, age: Duration) -> Option<LogTime> {
        let anchor = (*self.lock())?;
        Some(anchor.after(anchor.applied.elapsed().checked_sub(age)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn it_runs_at_half_speed_and_knows_no_time_before_a_jump() {
        let second = Duration::from_secs(1);
        let clock = LogClock::default();
        clock.follow(LogTime(9_000), false);
        tokio::time::advance(4 * second).await;
        clock.follow(LogTime(10_000), false);
        assert_eq!(clock.before(Duration::ZERO), Some(LogTime(11_000)));
        assert_eq!(clock.before(second), Some(LogTime(10_500)));
        clock.follow(LogTime(50_000), false);
        assert_eq!(clock.before(Duration::ZERO), Some(LogTime(50_000)));
        assert_eq!(clock.before(second), None);
    }
}
