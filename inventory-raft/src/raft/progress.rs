//! Measures how long each voter has lacked a committed entry.

use std::{collections::BTreeMap, time::Duration};

use tokio::time::Instant;

/// Longest time in which a healthy voter answers the leader, and syncs a committed entry. It covers
/// the restart of a node.
pub(super) const MAX_DELAY: Duration = Duration::from_secs(5);

/// What the voters owe this node in one term of its leadership.
pub(super) struct Progress {
    pub(super) term: u64,
    pub(super) began: Instant,
    /// A committed index that the voter lacks, and since when it is committed.
    owed: BTreeMap<u64, (u64, Instant)>,
}

impl Progress {
    pub(super) fn new(term: u64) -> Self {
        Self {
            term,
            began: Instant::now(),
            owed: BTreeMap::new(),
        }
    }

    /// Measures time and not entries, because a quiet shop has few of them.
    pub(super) fn is_behind(&mut self, voter: u64, synced: u64, committed: u64) -> bool {
        let owed = self.owed.remove(&voter);
        let owed = owed.filter(|(index, _)| synced < *index);
        let owed = owed.or_else(|| (synced < committed).then(|| (committed, Instant::now())));
        self.owed.extend(owed.map(|owed| (voter, owed)));
        owed.is_some_and(|(_, since)| since.elapsed() > MAX_DELAY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn one_old_entry_makes_a_voter_behind_and_many_new_ones_do_not() {
        let mut progress = Progress::new(1);
        for second in 0..10 {
            let busy = progress.is_behind(2, second * 5_000, (second + 1) * 5_000);
            assert!(!busy);
            assert_eq!(progress.is_behind(3, 7, 8), second > MAX_DELAY.as_secs());
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert!(!progress.is_behind(3, 8, 8));
    }
}
