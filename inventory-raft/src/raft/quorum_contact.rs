//! When each peer last followed this leader. Without a quorum, other nodes may sell stock under a
//! new leader.
//!
//! openraft's own times can be too late. It takes the response to a snapshot for a contact during its
//! last attempt, although [`super::snapshot_transfer`] may have got it before, and it counts the
//! heartbeats that [`QuorumContact::heartbeat`] presumes. So they only decide how long this node goes on
//! leading. Reads, the age of stock and the choice of voters use the times here.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};

use openraft::{
    RaftMetrics, ServerState, async_runtime::WatchReceiver, network::RPCOption,
    type_config::alias::WatchReceiverOf,
};
use tokio::time::{Instant, timeout};

use super::{election_timeout::election_timeouts, state_machine::Raft, wire::Answer};
use crate::storage::TypeConfig;

pub(super) type Metrics = WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>;

/// When openraft made the newest requests that a peer accepted.
#[derive(Clone, Copy)]
struct Accepted {
    any: Instant,
    /// With a round trip in which the peer could also win a vote.
    quickly: Option<Instant>,
}

#[derive(Clone, Default)]
pub(crate) struct QuorumContact {
    election_timeout: Duration,
    metrics: Arc<OnceLock<Metrics>>,
    accepted: Arc<Mutex<BTreeMap<u64, Accepted>>>,
}

impl QuorumContact {
    pub(super) fn new(election_timeout: Duration) -> Self {
        Self {
            election_timeout,
            ..Self::default()
        }
    }

    pub(super) fn follow(&self, raft: &Raft) {
        self.metrics.get_or_init(|| raft.metrics());
    }

    pub(super) fn metrics(&self) -> Option<Metrics> {
        self.metrics.get().cloned()
    }

    /// No request is given up sooner, because a link that is within the election timeout still works.
    /// The rest is for the peer's sync.
    pub(super) fn longest_round_trip(&self) -> Duration {
        self.election_timeout * 5 / 4
    }

    fn accepted(&self) -> MutexGuard<'_, BTreeMap<u64, Accepted>> {
        self.accepted.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that `peer` has accepted a request that openraft `made` at that time.
    pub(super) fn record(&self, peer: u64, made: Instant) {
        // A candidate gives its vote request up after the shortest timeout, and both sides sync first.
        let (shortest, _) = election_timeouts(self.election_timeout);
        let quickly = (made.elapsed() < shortest * 3 / 4).then_some(made);
        let mut accepted = self.accepted();
        let known = accepted
            .entry(peer)
            .or_insert(Accepted { any: made, quickly });
        // Heartbeats have their own stream, and can overtake entries.
        known.any = known.any.max(made);
        known.quickly = known.quickly.max(quickly);
    }

    /// Returns true if `peer` has accepted a request that is younger than `age`.
    pub(super) fn has_answered(&self, peer: u64, age: Duration) -> bool {
        let accepted = self.accepted().get(&peer).map(|known| known.any);
        accepted.is_some_and(|made| made.elapsed() < age)
    }

    /// Like [`Self::has_answered`], over a link on which the peer could win an election.
    pub(super) fn has_answered_quickly(&self, peer: u64, age: Duration) -> bool {
        let accepted = self.accepted().get(&peer).and_then(|known| known.quickly);
        accepted.is_some_and(|made| made.elapsed() < age)
    }

    /// Waits for the result of a heartbeat, but only for one interval: openraft sends no further one
    /// meanwhile, so the follower would start an election.
    ///
    /// openraft counts only results of that interval, and a leader without them falls silent. So this
    /// presumes a success while the peer's results take less than the election timeout.
    pub(crate) async fn heartbeat(
        &self,
        peer: u64,
        option: &RPCOption,
        result: impl Future<Output = Option<Answer>>,
    ) -> Option<Answer> {
        let interval = option.hard_ttl();
        timeout(interval * 9 / 10, result)
            .await
            .unwrap_or_else(|_| {
                self.has_answered(peer, self.election_timeout + interval)
                    .then_some(Ok(Ok(None)))
            })
    }

    /// A time at which a quorum certainly followed this node. `None` if this node does not lead, or
    /// has not reached a quorum yet.
    ///
    /// Also `None` until a new leader has applied its first entry. Before, it may lack changes that
    /// an earlier leader committed.
    pub(super) fn latest(&self) -> Option<Instant> {
        let metrics = self.metrics.get()?.borrow_watched();
        let applied_by = metrics
            .last_applied
            .map(|last| (last.leader_id.term, last.leader_id.node_id));
        if metrics.state != ServerState::Leader
            || applied_by != Some((metrics.current_term, metrics.id))
        {
            return None;
        }
        let accepted = self.accepted();
        let of_majority = |voters: &BTreeSet<u64>| {
            let time = |id: &u64| {
                if *id == metrics.id {
                    Some(Instant::now())
                } else {
                    accepted.get(id).map(|known| known.any)
                }
            };
            let mut times: Vec<_> = voters.iter().map(time).collect();
            times.sort_unstable();
            times.into_iter().nth_back(voters.len() / 2).flatten()
        };
        // During a change of the members, the leader needs a majority of the old voters and of the
        // new ones.
        metrics
            .membership_config
            .get_joint_config()
            .iter()
            .map(of_majority)
            .min()
            .flatten()
    }
}

#[cfg(test)]
impl QuorumContact {
    /// Node 1 leads term 2 with three voters. It has applied an entry of `term`.
    pub(super) fn after_entry_of(term: u64) -> Self {
        use openraft::type_config::TypeConfigExt;

        use crate::storage::{LogId, Membership, Vote};

        let contact = Self::new(Duration::from_millis(400));
        let mut metrics = RaftMetrics::<TypeConfig>::new_initial(1);
        let members = openraft::Membership::new_with_defaults(vec![BTreeSet::from([1, 2, 3])], []);
        metrics.state = ServerState::Leader;
        metrics.membership_config = Arc::new(Membership::new(None, members));
        metrics.current_term = 2;
        metrics.last_applied = Some(LogId {
            leader_id: Vote::new(term, 1).leader_id,
            index: 7,
        });
        contact
            .metrics
            .get_or_init(|| TypeConfig::watch_channel(metrics).1);
        contact
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    #[test]
    fn a_new_leader_that_lacks_committed_entries_has_no_current_stock() {
        for (term, is_current) in [(1, false), (2, true)] {
            let contact = QuorumContact::after_entry_of(term);
            contact.record(2, Instant::now());
            assert_eq!(contact.latest().is_some(), is_current);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn presumed_heartbeats_end_with_the_election_timeout_and_prove_no_contact() {
        let contact = QuorumContact::after_entry_of(2);
        let option = RPCOption::new(Duration::from_millis(100));
        let is_presumed = async || contact.heartbeat(2, &option, pending()).await.is_some();
        assert!(!is_presumed().await, "the peer has never answered");
        let answered = Instant::now();
        contact.record(2, answered);
        let mut presumed = 0;
        while is_presumed().await {
            presumed += 1;
        }
        assert_eq!(presumed, 5);
        assert_eq!(contact.latest(), Some(answered));
    }
}
