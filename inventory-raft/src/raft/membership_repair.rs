//! Finishes membership changes that a leader left incomplete. openraft leaves this to the
//! application.
//!
//! A stored log can have a change of a voter in two steps. Between them, an entry needs a
//! majority of the old voters and of the new ones. If the leader died between them, the cluster can stop
//! at the loss of one node. And a leader that lost its vote should not go on leading.

use std::{collections::BTreeSet, time::Duration};

use openraft::{
    ChangeMembers, ServerState, async_runtime::WatchReceiver, metrics::RaftServerMetrics,
};
use tokio::time::Instant;

use super::node::RaftNode;
use crate::storage::TypeConfig;

/// Pause between two attempts. A leader takes no commands while it transfers its leadership.
const RETRY_AFTER: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Incomplete {
    /// The first step is committed, and the second one is missing.
    JointMembership,
    /// The leader is not a voter. That is safe, but its own disk does not count for a majority.
    LeaderWithoutVote,
}

/// If this node leads, finds what a committed member change left undone.
fn incomplete(seen: &RaftServerMetrics<TypeConfig>) -> Option<Incomplete> {
    let membership = &seen.membership_config;
    if seen.state != ServerState::Leader || seen.committed_membership_config != *membership {
        return None;
    }
    if membership.get_joint_config().len() > 1 {
        return Some(Incomplete::JointMembership);
    }
    membership
        .voter_ids()
        .all(|voter| voter != seen.id)
        .then_some(Incomplete::LeaderWithoutVote)
}

#[derive(Debug, Default)]
pub(crate) struct MembershipRepair {
    last_attempt: Option<Instant>,
}

impl MembershipRepair {
    pub(crate) async fn step(&mut self, node: &RaftNode) {
        let found = incomplete(&node.raft.server_metrics().borrow_watched());
        let is_due = self
            .last_attempt
            .is_none_or(|last| last.elapsed() > RETRY_AFTER);
        let Some(found) = found.filter(|_| is_due) else {
            return;
        };
        self.last_attempt = Some(Instant::now());
        match found {
            Incomplete::JointMembership => {
                // This fails while an operator's change is between its steps. Do not wait for the
                // result, because the leader has other duties.
                if node
                    .begin_change(ChangeMembers::AddVoterIds(BTreeSet::new()))
                    .is_ok()
                {
                    tracing::info!("finishing an incomplete change of the membership");
                }
            }
            Incomplete::LeaderWithoutVote => {
                let Some(to) = node.most_complete_voter() else {
                    return;
                };
                tracing::info!(
                    to,
                    "transferring the leadership, because this leader is not a voter"
                );
                if let Err(error) = node.transfer_leader(to).await {
                    tracing::warn!(error, "cannot transfer the leadership");
                }
            }
        }
    }
}

impl RaftNode {
    /// The voter with the longest log.
    fn most_complete_voter(&self) -> Option<u64> {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow_watched();
        let replicated = metrics.replication.as_ref()?;
        metrics
            .membership_config
            .voter_ids()
            .max_by_key(|voter| replicated.get(voter).copied().flatten())
    }
}
