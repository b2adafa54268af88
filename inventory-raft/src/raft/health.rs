//! Finds the voters that the cluster cannot rely on, although their processes may run and respond.
//! Every node judges by the reports of its peers, and the leader also by their progress.

use std::{collections::BTreeMap, fmt, sync::PoisonError};

use inventory_api::AlarmKind;
use openraft::async_runtime::WatchReceiver;

use super::{
    condition::Condition,
    node::RaftNode,
    peer_reports::{MAX_SKEW_MS, Observed},
    progress::{MAX_DELAY, Progress},
};
use crate::storage::LogId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    Unreachable,
    SlowDisk,
    Full,
    Isolated,
    Starved,
    /// How far the clock is at least ahead of most others.
    WrongClock {
        ahead_ms: i64,
    },
    Silent,
    Behind,
}

impl Trouble {
    pub(crate) fn alarm(self) -> AlarmKind {
        match self {
            Self::Unreachable | Self::SlowDisk | Self::Silent | Self::Behind => {
                AlarmKind::Unhealthy
            }
            Self::Full | Self::Isolated | Self::Starved | Self::WrongClock { .. } => {
                AlarmKind::UnfitToLead
            }
        }
    }

    /// A clock near the limit may look wrong to one node and right to another. Without a margin, they
    /// would pass the leadership back and forth.
    pub(super) fn ends_leadership(self) -> bool {
        !matches!(self, Self::WrongClock { ahead_ms } if ahead_ms.unsigned_abs() <= 2 * MAX_SKEW_MS)
    }
}

/// Continues a sentence that names the node.
impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable => f.write_str("does not respond to the connections of most voters"),
            Self::SlowDisk => f.write_str("has a disk whose syncs hang"),
            Self::Full => f.write_str("lacks disk space or memory"),
            Self::Isolated => f.write_str("cannot connect to a quorum"),
            Self::Starved => f.write_str("had too little bandwidth to replicate as the leader"),
            Self::WrongClock { ahead_ms } => {
                let side = if *ahead_ms > 0 { "ahead of" } else { "behind" };
                let seconds = ahead_ms.unsigned_abs() / 1_000;
                write!(f, "has a clock that is {seconds} s {side} the others")
            }
            Self::Silent => f.write_str("does not answer the leader"),
            Self::Behind => write!(
                f,
                "lacks entries that were committed over {} s ago",
                MAX_DELAY.as_secs()
            ),
        }
    }
}

/// The trouble of `voter` that the reports show. `observed` has those of the voters that are current.
fn reported(voter: u64, voters: &[u64], observed: &BTreeMap<u64, Observed>) -> Option<Trouble> {
    let is_majority = |count: usize| count * 2 > voters.len();
    let misses_it = |other: &&Observed| other.condition.unreachable.contains(&voter);
    if is_majority(observed.values().filter(misses_it).count()) {
        return Some(Trouble::Unreachable);
    }
    let own = observed.get(&voter)?;
    let Condition {
        is_full,
        has_slow_disk,
        is_starved,
        unreachable,
    } = &own.condition;
    let reached = voters.iter().filter(|other| !unreachable.contains(other));
    let skews = observed.values().map(|other| own.ahead_ms - other.ahead_ms);
    let skews = Vec::from_iter(skews.filter(|ms| ms.unsigned_abs() > MAX_SKEW_MS));
    if *has_slow_disk {
        Some(Trouble::SlowDisk)
    } else if *is_full {
        Some(Trouble::Full)
    } else if !is_majority(reached.count()) {
        Some(Trouble::Isolated)
    } else if *is_starved {
        Some(Trouble::Starved)
    } else if is_majority(skews.len()) {
        let least = skews.into_iter().min_by_key(|ms| ms.unsigned_abs());
        least.map(|ahead_ms| Trouble::WrongClock { ahead_ms })
    } else {
        None
    }
}

impl RaftNode {
    /// The unhealthy voters, which may include this node.
    pub(crate) fn troubles(&self) -> BTreeMap<u64, Trouble> {
        let voters = self.voters();
        let mut observed = self.contacts.reports.observed(self.node_id);
        observed.retain(|id, _| voters.contains(id));
        let mut troubles = self.without_progress();
        for voter in &voters {
            match reported(*voter, &voters, &observed) {
                // These explain why the voter makes no progress.
                Some(cause) if cause.alarm() == AlarmKind::Unhealthy => {
                    _ = troubles.insert(*voter, cause)
                }
                Some(lesser) if voters.len() > 1 => _ = troubles.entry(*voter).or_insert(lesser),
                // A single voter leads whether it is fit or not.
                Some(_) | None => {}
            }
        }
        troubles
    }

    /// Empty unless a quorum follows this node. Otherwise it may be the one at fault, and the others may
    /// have a new leader.
    fn without_progress(&self) -> BTreeMap<u64, Trouble> {
        let followed = self.contacts.quorum.latest();
        if followed.is_none_or(|latest| latest.elapsed() > MAX_DELAY / 2) {
            return BTreeMap::new();
        }
        let own = self.raft.watch_log_progress().get();
        let own = own.and_then(|synced| synced.last_log_id);
        let seen = self.raft.metrics().borrow_watched().clone();
        let Some(replicated) = &seen.replication else {
            return BTreeMap::new();
        };
        let mut progress = self.progress.lock().unwrap_or_else(PoisonError::into_inner);
        progress.take_if(|known| known.term != seen.current_term);
        let progress = progress.get_or_insert_with(|| Progress::new(seen.current_term));
        let index = |log_id: Option<LogId>| log_id.map_or(0, |last| last.index);
        let mut troubles = BTreeMap::new();
        for voter in seen.membership_config.voter_ids() {
            let is_own = voter == self.node_id;
            let synced = match is_own {
                true => own,
                false => replicated.get(&voter).copied().flatten(),
            };
            if progress.is_behind(voter, index(synced), index(seen.cluster_committed)) {
                troubles.insert(voter, Trouble::Behind);
            }
            let answers = is_own || self.contacts.quorum.has_answered(voter, MAX_DELAY);
            if !answers && progress.began.elapsed() > MAX_DELAY {
                troubles.insert(voter, Trouble::Silent);
            }
        }
        troubles
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The troubles of three voters, after `change` of their reports.
    fn troubles(change: impl FnOnce(&mut [Observed; 3])) -> [Option<Trouble>; 3] {
        let mut reports = Default::default();
        change(&mut reports);
        let observed = (1..).zip(reports).collect();
        [1, 2, 3].map(|voter| reported(voter, &[1, 2, 3], &observed))
    }

    #[test]
    fn one_broken_link_blames_nobody() {
        let found = troubles(|[first, second, _]| {
            first.condition.unreachable.insert(2);
            second.condition.unreachable.insert(1);
        });
        assert_eq!(found, [None; 3]);
    }

    #[test]
    fn broken_links_of_one_node_blame_only_that_node() {
        let deaf = troubles(|[_, second, third]| {
            second.condition.unreachable.insert(1);
            third.condition.unreachable.insert(1);
        });
        assert_eq!(deaf, [Some(Trouble::Unreachable), None, None]);
        let mute = troubles(|[first, ..]| first.condition.unreachable.extend([2, 3]));
        assert_eq!(mute, [Some(Trouble::Isolated), None, None]);
    }

    #[test]
    fn the_clock_that_differs_from_most_is_wrong_whoever_compares_them() {
        let wrong = Trouble::WrongClock { ahead_ms: -5_000 };
        for clocks in [[0, 5_000, 5_300], [-5_000, 0, 300]] {
            let found = troubles(|reports| {
                for (report, ahead_ms) in reports.iter_mut().zip(clocks) {
                    report.ahead_ms = ahead_ms;
                }
            });
            assert_eq!(found, [Some(wrong), None, None]);
        }
        assert!(wrong.ends_leadership());
        assert!(!Trouble::WrongClock { ahead_ms: 1_100 }.ends_leadership());
    }
}
