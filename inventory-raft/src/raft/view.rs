//! A copy of the leader and the members. Each response names the leader, and reading it from
//! openraft's metrics is slow.

use std::sync::Arc;

use inventory_api::{Leader, Member, MemberRole, NodeState};
use openraft::{ServerState, async_runtime::WatchReceiver, metrics::RaftServerMetrics};
use tokio::sync::watch;

use super::state_machine::Raft;
use crate::storage::{Peer, TypeConfig};

/// The cluster, as this node knows it.
#[derive(Clone, Debug)]
pub(crate) struct View {
    pub(crate) state: NodeState,
    pub(crate) term: u64,
    pub(crate) leader: Option<Leader>,
    pub(crate) members: Vec<Member>,
}

impl View {
    fn of(metrics: &RaftServerMetrics<TypeConfig>) -> Self {
        let membership = &metrics.membership_config;
        let voters: Vec<u64> = membership.voter_ids().collect();
        let member = |(id, peer): (&u64, &Peer)| Member {
            id: *id,
            address: peer.client.clone(),
            region: peer.region.clone(),
            role: if voters.contains(id) {
                MemberRole::Voter
            } else {
                MemberRole::Learner
            },
        };
        let leader = metrics
            .current_leader
            .and_then(|id| Some((id, membership.get_node(&id)?)));
        Self {
            state: match metrics.state {
                ServerState::Leader => NodeState::Leader,
                ServerState::Follower => NodeState::Follower,
                ServerState::Candidate => NodeState::Candidate,
                ServerState::Learner => NodeState::Learner,
                ServerState::Shutdown => NodeState::Shutdown,
            },
            term: metrics.vote.leader_id.term,
            leader: leader.map(|(id, peer)| Leader {
                id,
                address: peer.client.clone(),
            }),
            members: membership.nodes().map(member).collect(),
        }
    }
}

/// The metrics without the time of the leader's last request, which changes with every entry.
fn without_contact(metrics: &RaftServerMetrics<TypeConfig>) -> RaftServerMetrics<TypeConfig> {
    RaftServerMetrics {
        last_leader_contact: None,
        ..metrics.clone()
    }
}

/// Updates the view when the vote, the state or the members change. The channel closes when Raft
/// stops. Tasks wait for this channel, because openraft's own would wake them for every entry.
pub(super) fn follow(raft: &Raft) -> watch::Receiver<Arc<View>> {
    let mut metrics = raft.server_metrics();
    let mut seen = without_contact(&metrics.borrow_watched());
    let (sender, views) = watch::channel(Arc::new(View::of(&seen)));
    tokio::spawn(async move {
        while metrics.changed().await.is_ok() {
            let latest = without_contact(&metrics.borrow_watched());
            if latest == seen {
                continue;
            }
            seen = latest;
            let view = Arc::new(View::of(&seen));
            let before = sender.send_replace(view.clone());
            if (before.term, &before.leader) != (view.term, &view.leader) {
                let leader = view.leader.as_ref().map(|leader| leader.id);
                metrics::counter!("inventory_leader_changes_total").increment(1);
                tracing::info!(term = view.term, ?leader, state = ?view.state, "the leader changed");
            }
        }
    });
    views
}
