//! Replaces a leader whose heartbeats reach the followers, but whose entries do not, for example because
//! its links have almost no bandwidth.
//!
//! No follower has its whole log, so it cannot hand over as usual. It asks the follower with the most
//! entries to start an election at once, and stays out of that election.

use std::{cmp::Reverse, sync::atomic::Ordering, time::Duration};

use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep};

use super::{
    health::Trouble,
    node::{PROPOSAL_TIMEOUT, RaftNode},
};

/// Time for each byte that waits, as if two followers shared a link of 1 MB/s. No other leader could be
/// expected to do better.
const TIME_PER_BYTE: Duration = Duration::from_micros(2);

/// Longest round trips in which the node starts no election. Its log is the longest, so it would win.
const ABSTAIN_ROUND_TRIPS: u32 = 4;

/// How long the node is unfit to lead. Only leading shows whether its links have recovered, so the time
/// doubles with each failure, until it has been fit for the longest one.
const SHORTEST_PENALTY: Duration = Duration::from_secs(30);
const LONGEST_PENALTY: Duration = Duration::from_mins(16);

#[derive(Debug, Default)]
pub(super) struct Starvation {
    /// The term and index of an entry that this leader has synced, and when its commit is overdue.
    waiting: Option<(u64, u64, Instant)>,
    /// The last penalty, and its end.
    penalty: Option<(Duration, Instant)>,
}

impl Starvation {
    pub(super) async fn step(&mut self, node: &RaftNode) {
        let Some(to) = self.successor(node) else {
            return;
        };
        self.waiting = None;
        node.condition().set_starved_until(self.next_penalty());
        tracing::warn!(
            to,
            "giving up the leadership, because the followers respond, but get no entries"
        );
        node.contacts.abdicate(node.view().term);
        let raft = node.raft.clone();
        let pause = node.contacts.quorum.longest_round_trip() * ABSTAIN_ROUND_TRIPS;
        raft.runtime_config().elect(false);
        tokio::spawn(async move {
            sleep(pause).await;
            raft.runtime_config().elect(true);
        });
        if let Err(error) = node.transfer_leader(to).await {
            tracing::warn!(error, "cannot transfer the leadership");
        }
    }

    /// `None` unless this leader starves, and the other voters can do without it.
    fn successor(&mut self, node: &RaftNode) -> Option<u64> {
        let contact = &node.contacts.quorum;
        let receiver = node.raft.metrics();
        let (term, synced, committed) = {
            let seen = receiver.borrow_watched();
            let committed = seen.cluster_committed.map_or(0, |last| last.index);
            (seen.current_term, seen.replication.clone(), committed)
        };
        // A leader without a quorum has another problem, and starts anew when the quorum returns.
        let answers = |id: &u64| contact.has_answered(*id, contact.longest_round_trip());
        let voters = node.voters();
        let mut others = Vec::from_iter(voters.iter().copied().filter(answers));
        let is_majority = |others: &[u64]| others.len() * 2 > voters.len();
        let leads = is_majority(&others) && node.raft.runtime_config().is_elect_enabled();
        let Some(synced) = synced.filter(|_| leads) else {
            self.waiting = None;
            return None;
        };
        let synced = |id: u64| {
            synced
                .get(&id)
                .copied()
                .flatten()
                .map_or(0, |last| last.index)
        };
        // The client has given up by then, and a follower whose disk hangs has reported it.
        let limit = PROPOSAL_TIMEOUT.max(contact.longest_round_trip() * 2);
        let bytes = node.proposed_bytes.load(Ordering::Relaxed);
        let limit = limit + TIME_PER_BYTE * u32::try_from(bytes).unwrap_or(u32::MAX);
        if !self.is_overdue(term, synced(node.node_id), committed, limit) {
            return None;
        }
        let troubles = node.troubles();
        others.retain(|id| troubles.get(id) != Some(&Trouble::SlowDisk));
        let is_starved = |id: &u64| troubles.get(id) == Some(&Trouble::Starved);
        // If all have starved, the network is too slow for any leader.
        let would_help = is_majority(&others) && !others.iter().all(is_starved);
        let rank = |id: &u64| (synced(*id), Reverse(is_starved(id)));
        others
            .iter()
            .copied()
            .max_by_key(rank)
            .filter(|_| would_help)
    }

    /// Times one entry after the other. Counting them would not do, because a quiet shop has few.
    fn is_overdue(&mut self, term: u64, synced: u64, committed: u64, limit: Duration) -> bool {
        self.waiting
            .take_if(|(of_term, index, _)| *of_term != term || *index <= committed);
        if synced > committed {
            self.waiting
                .get_or_insert((term, synced, Instant::now() + limit));
        }
        self.waiting.is_some_and(|(.., due)| due <= Instant::now())
    }

    /// Returns its end.
    fn next_penalty(&mut self) -> Instant {
        let recent = self
            .penalty
            .filter(|(_, end)| end.elapsed() < LONGEST_PENALTY);
        let penalty = recent.map_or(SHORTEST_PENALTY, |(last, _)| {
            (last * 2).min(LONGEST_PENALTY)
        });
        self.penalty.insert((penalty, Instant::now() + penalty)).1
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn one_old_entry_starves_a_leader_and_many_new_ones_do_not() {
        let mut busy = Starvation::default();
        let mut starved = Starvation::default();
        for second in 0..6 {
            let committed = second * 1_000;
            assert!(!busy.is_overdue(1, committed + 900, committed, SECOND * 4));
            assert_eq!(
                starved.is_overdue(1, 8 + committed, 7, SECOND * 4),
                second >= 4
            );
            advance(SECOND).await;
        }
        assert!(!starved.is_overdue(2, 9, 7, SECOND * 4));
    }

    #[tokio::test(start_paused = true)]
    async fn the_penalty_doubles_until_the_node_has_been_fit_for_long() {
        let mut starvation = Starvation::default();
        for seconds in [30, 60, 120, 240, 480, 960, 960] {
            let penalty = starvation.next_penalty() - Instant::now();
            assert_eq!(penalty.as_secs(), seconds);
            advance(penalty + SECOND * 15).await;
        }
        advance(LONGEST_PENALTY).await;
        assert_eq!(starvation.next_penalty() - Instant::now(), SHORTEST_PENALTY);
    }
}
