//! Every response of a peer contains its wall clock, the commands that it knows, and its
//! [`Condition`].
//!
//! The log's clock never goes back. One entry from a leader whose wall clock is two days ahead
//! would end every hold, forget every outcome, and make every correct command id "too old" until
//! real time catches up. So the leader uses the latest time that a majority of the clocks has
//! reached.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use super::condition::{Condition, OwnCondition};
use crate::ledger::{LogTime, OLDEST_PEER_SET};

/// A difference of two clocks that raises an alarm. The alert `ClockWrong` uses the same limit.
pub(super) const MAX_SKEW_MS: u64 = 1_000;

/// Age at which a report no longer raises an alarm. Nodes contact each other every second.
const MAX_AGE: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct Report {
    pub(crate) clock: LogTime,
    /// See [`crate::ledger::Command::since`].
    pub(crate) command_set: u32,
    pub(crate) condition: Condition,
}

/// A node as this node has last seen it.
#[derive(Default)]
pub(super) struct Observed {
    pub(super) condition: Condition,
    /// How far its clock is at least ahead of this node's.
    pub(super) ahead_ms: i64,
}

struct Received {
    report: Report,
    /// When this node sent its request. The monotonic clock measures the time since then, so a jump
    /// of the wall clock does not matter.
    asked: Instant,
    /// See [`Observed::ahead_ms`].
    ahead_ms: i64,
}

/// The last report of each peer.
#[derive(Clone, Default)]
pub(crate) struct PeerReports {
    received: Arc<Mutex<BTreeMap<u64, Received>>>,
    pub(super) own: OwnCondition,
}

impl PeerReports {
    pub(crate) fn record(&self, peer: u64, report: Report, asked: Instant) {
        // The peer read its clock at some time of the exchange, which can take long. Only a difference
        // beyond that time is certain.
        let ours = crate::clock::now().0;
        let elapsed_ms = u64::try_from(asked.elapsed().as_millis()).unwrap_or(u64::MAX);
        let nearest = report.clock.0.clamp(ours.saturating_sub(elapsed_ms), ours);
        let ahead_ms = report.clock.0.wrapping_sub(nearest).cast_signed();
        metrics::gauge!("inventory_peer_clock_ahead_ms", "peer" => peer.to_string())
            .set(ahead_ms as f64);
        let received = Received {
            report,
            asked,
            ahead_ms,
        };
        self.received
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(peer, received);
    }

    /// This node, which has the id `ours`, and the peers with current reports.
    pub(super) fn observed(&self, ours: u64) -> BTreeMap<u64, Observed> {
        let own = Observed {
            condition: self.own.now(),
            ahead_ms: 0,
        };
        self.current().into_iter().chain([(ours, own)]).collect()
    }

    fn current(&self) -> Vec<(u64, Observed)> {
        let known = self.received.lock().unwrap_or_else(PoisonError::into_inner);
        let current = known
            .iter()
            .filter(|(_, peer)| peer.asked.elapsed() < MAX_AGE);
        let observed = |peer: &Received| Observed {
            condition: peer.report.condition.clone(),
            ahead_ms: peer.ahead_ms,
        };
        current.map(|(id, peer)| (*id, observed(peer))).collect()
    }

    /// Peers whose clocks differ from this node's, and by how many milliseconds they are ahead.
    pub(crate) fn skewed(&self) -> Vec<(u64, i64)> {
        let clocks = self
            .current()
            .into_iter()
            .map(|(id, peer)| (id, peer.ahead_ms));
        clocks
            .filter(|(_, ms)| ms.unsigned_abs() > MAX_SKEW_MS)
            .collect()
    }

    /// Returns whether a peer's current report has a command set that this node cannot work with.
    pub(super) fn is_outdated(&self, peer: u64) -> bool {
        let known = self.received.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(&peer).is_some_and(|peer| {
            peer.report.command_set < OLDEST_PEER_SET && peer.asked.elapsed() < MAX_AGE
        })
    }

    /// The newest command set that all `members` know.
    pub(super) fn command_set(&self, members: impl Iterator<Item = u64>) -> u32 {
        let known = self.received.lock().unwrap_or_else(PoisonError::into_inner);
        members
            .map(|id| {
                known
                    .get(&id)
                    .map_or(OLDEST_PEER_SET, |peer| peer.report.command_set)
            })
            .min()
            .unwrap_or(u32::MAX)
    }

    /// Sets whether this node is nearly full. Returns true if so many other voters are full that
    /// the rest is no majority.
    pub(super) fn report_full(&self, is_full: bool, voters: &[u64]) -> bool {
        self.own.set_full(is_full);
        let known = self.received.lock().unwrap_or_else(PoisonError::into_inner);
        let full = voters
            .iter()
            .filter_map(|voter| known.get(voter))
            .filter(|peer| peer.report.condition.is_full)
            .count();
        full > 0 && full * 2 >= voters.len()
    }

    /// This node's clock, corrected if it is ahead of most `voters`, or far behind them. `voters`
    /// includes this node.
    pub(super) fn agreed_time(&self, ours: LogTime, voters: &[u64]) -> LogTime {
        let known = self.received.lock().unwrap_or_else(PoisonError::into_inner);
        // Counted from the request, so a slow response never makes a peer's clock look late.
        let now = |peer: &Received| {
            peer.report
                .clock
                .plus_ms(u64::try_from(peer.asked.elapsed().as_millis()).unwrap_or(u64::MAX))
        };
        let mut clocks: Vec<LogTime> = voters
            .iter()
            .filter_map(|voter| known.get(voter))
            .map(now)
            .chain([ours])
            .collect();
        clocks.sort_unstable();
        let majority = voters.len() / 2 + 1;
        // Before a majority has reported, the earliest clock counts.
        let agreed = clocks[clocks.len().saturating_sub(majority)];
        ours.clamp(LogTime(agreed.0.saturating_sub(MAX_SKEW_MS)), agreed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;

    fn at(clock: LogTime) -> Report {
        Report {
            clock,
            command_set: OLDEST_PEER_SET + 1,
            condition: Condition::default(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn one_wrong_clock_does_not_move_the_log_ahead() {
        let reports = PeerReports::default();
        let right = LogTime(1_000 * HOUR);
        assert_eq!(
            reports.agreed_time(right, &[1]),
            right,
            "a single node has no other clock"
        );
        reports.record(2, at(right), Instant::now());
        reports.record(3, at(right), Instant::now());
        let ahead = right.plus_ms(48 * HOUR);
        let behind = LogTime(right.0 - 48 * HOUR);
        assert_eq!(reports.agreed_time(ahead, &[1, 2, 3]), right);
        assert_eq!(
            reports.agreed_time(behind, &[1, 2, 3]).plus_ms(MAX_SKEW_MS),
            right,
            "its stock would seem to be days old"
        );
        tokio::time::advance(Duration::from_secs(5)).await;
        let now = right.plus_ms(5_000);
        assert_eq!(
            reports.agreed_time(ahead, &[1, 2, 3]),
            now,
            "time must pass without new reports"
        );
        // A follower's wrong clock changes nothing, in either direction.
        for wrong in [ahead, LogTime(0)] {
            reports.record(3, at(wrong), Instant::now());
            assert_eq!(reports.agreed_time(now, &[1, 2, 3]), now);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_that_takes_5_s_raises_no_clock_alarm() {
        let reports = PeerReports::default();
        let asked = Instant::now();
        tokio::time::advance(Duration::from_secs(5)).await;
        // The wall clock does not advance with tokio's.
        reports.record(2, at(LogTime(crate::clock::now().0 - 5_000)), asked);
        assert!(reports.skewed().is_empty(), "{:?}", reports.skewed());
    }

    #[test]
    fn one_full_node_of_three_is_no_risk() {
        let reports = PeerReports::default();
        for (full, is_at_risk) in [(2, false), (3, true)] {
            let mut report = at(LogTime(0));
            report.condition.is_full = true;
            reports.record(full, report, Instant::now());
            assert_eq!(reports.report_full(false, &[1, 2, 3]), is_at_risk);
        }
    }

    #[test]
    fn a_new_command_waits_for_the_last_member() {
        let reports = PeerReports::default();
        reports.record(2, at(LogTime(0)), Instant::now());
        assert_eq!(
            reports.command_set([2, 3].into_iter()),
            OLDEST_PEER_SET,
            "node 3 may lack the new command"
        );
        reports.record(3, at(LogTime(0)), Instant::now());
        assert_eq!(reports.command_set([2, 3].into_iter()), OLDEST_PEER_SET + 1);
    }
}
