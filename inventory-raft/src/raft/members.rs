//! Changes the membership. A new node joins as a learner, and becomes a voter when it has caught
//! up.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use openraft::{
    ChangeMembers,
    async_runtime::WatchReceiver,
    error::{ChangeMembershipError, ClientWriteError, RaftError},
    raft::ClientWriteResponse,
};
use tokio::{
    task::JoinHandle,
    time::{Instant, error::Elapsed, timeout},
};

use super::node::RaftNode;
use crate::storage::{Peer, TypeConfig};

/// Entries that a learner may lack when it becomes a voter. It gets them within two seconds, and
/// commits may wait for it until then.
const MAX_LAG: u64 = 1_000;

/// Time limit of a change. It takes up to two rounds, and a new node may still be starting.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);

/// Time limit for a voter to answer a heartbeat.
const ALIVE_TIMEOUT: Duration = Duration::from_secs(3);

/// Pause before the heartbeats, or the first entry of a new leader, are checked again.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, thiserror::Error)]
pub(crate) enum MemberError {
    #[error("this node is not the leader")]
    NotLeader,
    #[error("node {0} is already a member, with another address or region")]
    AlreadyMember(u64),
    #[error(
        "another node used id {0} before. Choose a new id, because a node that lost its data could vote twice"
    )]
    IdUsedBefore(u64),
    #[error("node {0} is not a member")]
    NotMember(u64),
    #[error("node {0} is the leader. Transfer the leadership first")]
    IsLeader(u64),
    #[error("node {id} lacks {behind} entries. Wait until it lacks at most {MAX_LAG}")]
    Lagging { id: u64, behind: u64 },
    #[error(
        "without node {id}, {alive} of {voters} voters are alive, which is no quorum. Start another voter first"
    )]
    WouldLoseQuorum {
        id: u64,
        alive: usize,
        voters: usize,
    },
    #[error("another change of the membership is in progress. Wait for it")]
    InProgress,
    #[error("it is unknown whether the membership has changed: {0}")]
    Unknown(String),
}

/// Whether a request had anything to change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Made,
    /// An earlier request did the same.
    NotNeeded,
}

type Changed = Result<Change, MemberError>;

/// A change that continues when its caller disconnects.
pub(super) type Changing = JoinHandle<
    Result<
        Result<
            ClientWriteResponse<TypeConfig>,
            RaftError<TypeConfig, ClientWriteError<TypeConfig>>,
        >,
        Elapsed,
    >,
>;

impl RaftNode {
    /// Adds a node that gets the log and does not vote.
    pub(crate) async fn add_learner(&self, id: u64, peer: Peer) -> Changed {
        if let Some(known) = self.committed_member(id)? {
            return if known == peer {
                Ok(Change::NotNeeded)
            } else {
                Err(MemberError::AlreadyMember(id))
            };
        }
        self.change(ChangeMembers::AddNodes(BTreeMap::from([(id, peer)])))
            .await
    }

    /// Makes a learner a voter.
    pub(crate) async fn promote(&self, id: u64) -> Changed {
        self.check_member(id)?;
        let behind = {
            let receiver = self.raft.metrics();
            let metrics = receiver.borrow_watched();
            let matched = metrics
                .replication
                .as_ref()
                .ok_or(MemberError::NotLeader)?
                .get(&id)
                .copied()
                .flatten();
            let last = metrics.last_log_index.unwrap_or_default();
            // openraft reports no replication to the leader itself, which has its whole log.
            let has = if id == self.node_id {
                last
            } else {
                matched.map_or(0, |matched| matched.index)
            };
            last.saturating_sub(has)
        };
        if behind > MAX_LAG {
            return Err(MemberError::Lagging { id, behind });
        }
        self.change(ChangeMembers::AddVoterIds(BTreeSet::from([id])))
            .await
    }

    /// Makes a voter a learner. A leader can demote itself. It leads until the change is committed,
    /// and then transfers the leadership ([`super::membership_repair`]).
    pub(crate) async fn demote(&self, id: u64) -> Changed {
        self.check_member(id)?;
        self.check_quorum_without(id).await?;
        self.change(ChangeMembers::RemoveVoters(BTreeSet::from([id])))
            .await
    }

    /// Removes a node. No other node may use its id.
    pub(crate) async fn remove(&self, id: u64) -> Changed {
        let was_member = self.shared.read().used_node_ids.contains(&id);
        if was_member && self.committed_member(id)?.is_none() {
            return Ok(Change::NotNeeded);
        }
        self.check_member(id)?;
        if id == self.node_id {
            return Err(MemberError::IsLeader(id));
        }
        let membership = self
            .raft
            .server_metrics()
            .borrow_watched()
            .membership_config
            .clone();
        if membership.voter_ids().any(|voter| voter == id) {
            self.check_quorum_without(id).await?;
            self.change(ChangeMembers::RemoveVoters(BTreeSet::from([id])))
                .await?;
        }
        self.change(ChangeMembers::RemoveNodes(BTreeSet::from([id])))
            .await
    }

    /// The member with this id, without changes that are still in progress.
    fn committed_member(&self, id: u64) -> Result<Option<Peer>, MemberError> {
        // Another node may lack the latest changes.
        if !self.is_leader() {
            return Err(MemberError::NotLeader);
        }
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow_watched();
        Ok(metrics.committed_membership_config.get_node(&id).cloned())
    }

    fn check_member(&self, id: u64) -> Result<(), MemberError> {
        let is_member = self.view().members.iter().any(|member| member.id == id);
        if is_member {
            Ok(())
        } else {
            Err(MemberError::NotMember(id))
        }
    }

    /// Checks that a quorum of the other voters is alive. Only heartbeats after this call count,
    /// because a change that cannot be committed stops the cluster.
    async fn check_quorum_without(&self, id: u64) -> Result<(), MemberError> {
        let asked = Instant::now();
        loop {
            let (alive, voters) = self.alive_since(asked, id)?;
            if alive * 2 > voters {
                return Ok(());
            }
            if asked.elapsed() > ALIVE_TIMEOUT {
                return Err(MemberError::WouldLoseQuorum { id, alive, voters });
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// The number of voters other than `id` that answered a heartbeat since `asked`, and the number
    /// of all of them.
    fn alive_since(&self, asked: Instant, id: u64) -> Result<(usize, usize), MemberError> {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow_watched();
        metrics.heartbeat.as_ref().ok_or(MemberError::NotLeader)?;
        let is_alive = |voter: &u64| {
            *voter == self.node_id || self.contacts.quorum.has_answered(*voter, asked.elapsed())
        };
        let rest: BTreeSet<u64> = metrics
            .membership_config
            .voter_ids()
            .filter(|voter| *voter != id)
            .collect();
        Ok((
            rest.iter().filter(|voter| is_alive(voter)).count(),
            rest.len(),
        ))
    }

    pub(super) async fn change(&self, change: ChangeMembers<u64, Peer>) -> Changed {
        match self.begin_change(change)?.await {
            Ok(Ok(Ok(_))) => Ok(Change::Made),
            Ok(Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))))) => {
                Err(MemberError::NotLeader)
            }
            Ok(Ok(Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_),
            ))))) => Err(MemberError::InProgress),
            Ok(Ok(Err(error))) => Err(MemberError::Unknown(error.to_string())),
            Ok(Err(_)) => Err(MemberError::Unknown(
                "no quorum answered in time".to_owned(),
            )),
            Err(error) => Err(MemberError::Unknown(error.to_string())),
        }
    }

    /// Starts a task, because the caller may disconnect between the two steps of a change.
    pub(super) fn begin_change(
        &self,
        change: ChangeMembers<u64, Peer>,
    ) -> Result<Changing, MemberError> {
        let turn = self.changing.clone().try_lock_owned();
        // Check this only now, because the previous change may have added the same id. openraft
        // would then ignore the new addresses, but report success.
        if let ChangeMembers::AddNodes(nodes) = &change
            && let Some(id) = nodes
                .keys()
                .find(|id| self.shared.read().used_node_ids.contains(*id))
        {
            return Err(MemberError::IdUsedBefore(*id));
        }
        let turn = turn.map_err(|_| MemberError::InProgress)?;
        let raft = self.raft.clone();
        Ok(tokio::spawn(async move {
            let changed = timeout(CHANGE_TIMEOUT, async {
                loop {
                    match raft.change_membership(change.clone(), true).await {
                        // A new leader must commit its first entry before.
                        Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
                            ChangeMembershipError::UncommittedLeaderLog(_),
                        ))) => tokio::time::sleep(CHECK_INTERVAL).await,
                        changed => return changed,
                    }
                }
            })
            .await;
            drop(turn);
            changed
        }))
    }
}

#[cfg(test)]
mod tests {
    use test_support::eventually;

    use super::*;

    #[tokio::test]
    async fn of_two_requests_with_one_id_only_the_first_succeeds() {
        let folder = tempfile::tempdir().unwrap();
        let node = RaftNode::alone(folder.path()).await;
        eventually("the first request to succeed", async || {
            node.add_learner(2, Peer::default()).await.ok()
        })
        .await;
        // The second request saw the members before the first one changed them.
        let other = Peer {
            raft: "other".to_owned(),
            ..Peer::default()
        };
        let second = node
            .change(ChangeMembers::AddNodes(BTreeMap::from([(2, other)])))
            .await;
        assert!(
            matches!(second, Err(MemberError::IdUsedBefore(2))),
            "{second:?}"
        );
    }
}
