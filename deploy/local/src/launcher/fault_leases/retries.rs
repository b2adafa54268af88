//! The leases of process faults, and the retries for faults that did not heal. Pure: callers pass
//! the time.

use std::{collections::BTreeMap, time::Duration};

use deploy_api::{LeasedFault, Leases, ProcessFault, TooManyFaults};

/// Pause before a retry. It doubles each time, up to 30 s.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct RetriedLeases {
    leases: Leases<LeasedFault>,
    /// Number of failed attempts to heal a fault. The fault stays here until it is healed.
    failed: BTreeMap<String, u32>,
}

impl RetriedLeases {
    pub(super) fn get(&self, id: &str) -> Option<&LeasedFault> {
        self.leases.get(id)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &LeasedFault, Duration)> {
        self.leases.iter()
    }

    /// The faults of a process, without those that are being healed.
    pub(super) fn of(&self, process: &str) -> Vec<ProcessFault> {
        let held = self
            .iter()
            .filter(|(id, ..)| !self.failed.contains_key(*id));
        let own = held.filter(|(_, leased, _)| leased.processes.iter().any(|of| of == process));
        own.map(|(_, leased, _)| leased.fault).collect()
    }

    pub(super) fn set(
        &mut self,
        leased: LeasedFault,
        until: Duration,
    ) -> Result<(), TooManyFaults> {
        self.leases.set(&leased.id.clone(), leased, until).map(drop)
    }

    /// Returns false if the fault does not exist, or if it is already being healed.
    pub(super) fn renew(&mut self, id: &str, until: Duration) -> bool {
        !self.failed.contains_key(id) && self.leases.renew(id, until)
    }

    /// Removes the fault, so that the caller can heal it.
    pub(super) fn end(&mut self, id: &str) -> Option<LeasedFault> {
        self.leases.end(id)
    }

    pub(super) fn end_all(&mut self) -> Vec<LeasedFault> {
        self.leases
            .end_all()
            .into_iter()
            .map(|(_, leased)| leased)
            .collect()
    }

    pub(super) fn expire(&mut self, now: Duration) -> Vec<LeasedFault> {
        self.leases
            .expire(now)
            .into_iter()
            .map(|(_, leased)| leased)
            .collect()
    }

    /// Records the result of healing a removed fault. After each failure, `expire` returns the
    /// fault after a longer pause.
    pub(super) fn record_attempt(&mut self, leased: &LeasedFault, is_healed: bool, now: Duration) {
        if is_healed {
            self.failed.remove(&leased.id);
            return;
        }
        let failures = self.failed.entry(leased.id.clone()).or_default();
        let pause = FIRST_PAUSE
            .saturating_mul(1_u32.checked_shl(*failures).unwrap_or(u32::MAX))
            .min(LONGEST_PAUSE);
        *failures = failures.saturating_add(1);
        // There is room for this fault, because its lease was removed before.
        let _ = self.leases.set(&leased.id, leased.clone(), now + pause);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(of: u64) -> Duration {
        Duration::from_secs(of)
    }

    #[test]
    fn a_fault_that_does_not_heal_is_retried_with_growing_pauses() {
        let mut leases = RetriedLeases::default();
        let mut now = seconds(5);
        let leased = LeasedFault {
            id: "a".to_owned(),
            processes: vec!["x".to_owned()],
            fault: ProcessFault::Down,
            lease_ms: 5_000,
        };
        leases.set(leased, now).unwrap();
        assert!(leases.expire(seconds(4)).is_empty() && leases.renew("a", now));
        let mut pauses = Vec::new();
        for _ in 0..40 {
            let taken = leases.expire(now);
            assert_eq!(taken.len(), 1);
            assert_eq!(leases.iter().count(), 0);
            leases.record_attempt(&taken[0], false, now);
            assert!(
                !leases.renew("a", seconds(1_000_000)),
                "a fault that is being healed cannot be renewed"
            );
            let next = leases.iter().next().unwrap().2;
            assert!(leases.expire(next - Duration::from_millis(1)).is_empty());
            pauses.push((next - now).as_secs());
            now = next;
        }
        assert_eq!(pauses[..7], [1, 2, 4, 8, 16, 30, 30]);
        assert!(pauses[7..].iter().all(|pause| *pause == 30));
        let taken = leases.end("a").unwrap();
        leases.record_attempt(&taken, true, now);
        assert!(leases.get("a").is_none() && leases.expire(seconds(10_000_000)).is_empty());
        leases.set(taken, now).unwrap();
        assert!(
            leases.renew("a", now),
            "a new fault with the same id can be renewed"
        );
    }
}
