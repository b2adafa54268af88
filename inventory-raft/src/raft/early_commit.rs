//! Lets a follower commit an entry one message before the leader does.
//!
//! With at most three voters, the leader and one follower are a majority. So the leader *offers* a follower
//! the last entry that it has synced itself. Once the follower has synced that entry too, it knows what the
//! leader will conclude from its result, and commits it. The reasons for each condition are in
//! `docs/adr/2027-01-09-followers-commit-early.md`.

#[cfg(test)]
mod model;
#[cfg(any(test, feature = "simulation"))]
pub(crate) mod mutant;

use std::{
    collections::BTreeSet,
    future::pending,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use openraft::async_runtime::WatchReceiver;
use tokio::time::Instant;

use super::{
    condition::OwnCondition,
    quorum_contact::Metrics,
    state_machine::Raft,
    wire::{Request, TimedRequest},
};
use crate::storage::{LogId, Vote};

/// A nearer follower gets no offers. They would cost both nodes more work than they save its clients.
const MIN_ROUND_TRIP: Duration = Duration::from_millis(10);

/// What a leader knows at one moment.
#[derive(Clone, Copy)]
struct Facts<'a> {
    vote: Vote,
    peer: u64,
    /// `None` while the membership is joint, or not committed.
    voters: Option<&'a BTreeSet<u64>>,
    /// The last entry on the leader's disk.
    synced: LogId,
    /// The last entry that the peer has got on this stream.
    sent: LogId,
}

impl Facts<'_> {
    fn offer(self) -> Option<LogId> {
        let voters = self.voters?;
        let leader = self.vote.leader_id;
        let are_majority =
            voters.len() <= 3 && voters.contains(&leader.node_id) && voters.contains(&self.peer);
        let offer = self.synced.min(self.sent);
        // A majority commits no entry of an earlier leader (figure 8 of the Raft paper).
        (are_majority && offer.leader_id == leader).then_some(offer)
    }
}

/// The highest entry that this node has offered. A follower may have answered a client with it, so
/// linearizable reads wait for it.
#[derive(Clone, Default)]
pub(crate) struct Offered(Arc<Mutex<Option<LogId>>>);

impl Offered {
    fn lock(&self) -> MutexGuard<'_, Option<LogId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn highest(&self) -> Option<LogId> {
        #[cfg(feature = "simulation")]
        if mutant::Mutant::ReadIgnoresOffers.is_injected() {
            return None;
        }
        *self.lock()
    }
}

/// The offers of one append stream.
#[derive(Default)]
pub(crate) struct Offers {
    peer: u64,
    metrics: Option<Metrics>,
    offered: Offered,
    own: OwnCondition,
    /// A request without entries that continues the stream. `None` before the first entry, so heartbeats
    /// offer nothing.
    note: Option<TimedRequest>,
    /// The highest offer or committed entry that the stream has carried.
    told: Option<LogId>,
}

impl Offers {
    pub(super) fn new(
        peer: u64,
        metrics: Option<Metrics>,
        offered: Offered,
        own: OwnCondition,
    ) -> Self {
        Self {
            peer,
            metrics,
            offered,
            own,
            ..Self::default()
        }
    }

    fn available(&self) -> Option<LogId> {
        let (note, _) = self.note.as_ref()?;
        let seen = self.metrics.as_ref()?.borrow_watched();
        if seen.vote != note.vote {
            return None;
        }
        let is_committed = seen.committed_membership_config == seen.membership_config;
        let facts = Facts {
            vote: note.vote,
            peer: self.peer,
            voters: match seen.membership_config.get_joint_config().as_slice() {
                [voters] if is_committed => Some(voters),
                _ => None,
            },
            synced: (*seen.replication.as_ref()?.get(&seen.id)?)?,
            sent: note.prev_log_id?,
        };
        let offer = facts.offer();
        #[cfg(feature = "simulation")]
        let offer = offer.max(mutant::injected_offer(facts));
        offer.filter(|offer| Some(*offer) > self.told.max(seen.cluster_committed))
    }

    /// The offer that goes with the next request of the stream.
    pub(super) fn attach(&mut self, request: &mut Request, made: Instant) -> Option<LogId> {
        self.note.take_if(|(note, _)| note.vote != request.vote);
        if let Some(last) = request.entries.last() {
            let is_distant = !self.own.is_within(self.peer, MIN_ROUND_TRIP);
            let note = empty(request.vote, last.log_id, request.leader_commit);
            self.note = is_distant.then_some((note, made));
        }
        self.told = self.told.max(request.leader_commit);
        self.told = Some(self.available()?);
        let mut highest = self.offered.lock();
        *highest = (*highest).max(self.told);
        #[cfg(feature = "simulation")]
        if mutant::Mutant::CommitBeforeSync.is_injected() {
            request.leader_commit = self.told;
        }
        self.told
    }

    /// Waits for a new offer, and returns a request that can carry it. The leader sends entries before it
    /// has synced them, so no further request may follow.
    pub(super) async fn note(&self) -> TimedRequest {
        if let (Some(metrics), Some(note)) = (&self.metrics, &self.note)
            && note.0.prev_log_id > self.told
        {
            let mut metrics = metrics.clone();
            loop {
                if self.available().is_some() {
                    return note.clone();
                }
                if metrics.changed().await.is_err() {
                    break;
                }
            }
        }
        pending().await
    }
}

fn empty(vote: Vote, after: LogId, leader_commit: Option<LogId>) -> Request {
    Request {
        vote,
        prev_log_id: Some(after),
        leader_commit,
        entries: Vec::new(),
    }
}

/// Commits an offered entry. Call it only after Raft has reported that it is synced, because Raft applies
/// a committed entry before its sync.
pub(super) fn accept(raft: &Raft, vote: Vote, offer: LogId) {
    metrics::counter!("inventory_early_commits_total").increment(1);
    let raft = raft.clone();
    // The result waits for the sync of later entries. After a failure, the leader's commit follows.
    tokio::spawn(async move { raft.append_entries(empty(vote, offer, Some(offer))).await });
}
