//! Polls the inventory nodes during a run. Records each change of the leader, and whether all
//! replicas are in sync.

use std::{collections::VecDeque, time::Duration};

use futures_util::future::{join, join_all};
use inventory_api::{ClusterView, InventoryClient};
use tokio::sync::watch;

use super::{Meter, leader};
use crate::run::{LeaderTerm, Replicas};

/// Pause between two polls for the leader. It limits the precision of the times in a report.
const LEADER_PAUSE: Duration = Duration::from_millis(50);

/// Short, so that a silent node does not delay the news of an election.
const LEADER_DEADLINE: Duration = Duration::from_millis(200);

const REPLICAS_PAUSE: Duration = Duration::from_millis(200);

/// Every node must respond, also from another continent.
const REPLICAS_DEADLINE: Duration = Duration::from_millis(WITHIN_MS);

/// A replica is in sync if it has applied what the newest log had this long ago.
const WITHIN_MS: u64 = 1_000;

/// Limit for the recorded changes. A run has far fewer elections.
const MAX_CHANGES: usize = 10_000;

/// The name, the address and a client of a node.
type Node = (String, String, InventoryClient);

/// Polls until `end` is true.
pub(super) async fn inventory(
    nodes: Vec<Node>,
    meter: &Meter,
    end: watch::Receiver<bool>,
) -> (Vec<LeaderTerm>, Vec<Replicas>) {
    let now_ms = || meter.now() / 1_000_000;
    join(
        leader_terms(&nodes, now_ms, &end),
        replicas(&nodes, now_ms, &end),
    )
    .await
}

async fn poll_all(nodes: &[Node], deadline: Duration) -> Vec<leader::Poll<'_>> {
    let polls = nodes
        .iter()
        .map(|(_, address, client)| leader::poll(client, address, deadline));
    join_all(polls).await
}

async fn leader_terms(
    nodes: &[Node],
    now_ms: impl Fn() -> u64,
    end: &watch::Receiver<bool>,
) -> Vec<LeaderTerm> {
    let mut seen: Vec<LeaderTerm> = Vec::new();
    while !*end.borrow() && seen.len() < MAX_CHANGES {
        let polls = poll_all(nodes, LEADER_DEADLINE).await;
        if let Some((term, address)) = leader::of(&polls) {
            let node = nodes.iter().find(|(_, of, _)| Some(of) == address);
            let leader = node.map(|(name, ..)| name.clone());
            if seen
                .last()
                .is_none_or(|last| (last.term, &last.leader) != (term, &leader))
            {
                seen.push(LeaderTerm {
                    at_ms: now_ms(),
                    term,
                    leader,
                });
            }
        }
        tokio::time::sleep(LEADER_PAUSE).await;
    }
    seen
}

async fn replicas(
    nodes: &[Node],
    now_ms: impl Fn() -> u64,
    end: &watch::Receiver<bool>,
) -> Vec<Replicas> {
    let mut seen: Vec<Replicas> = Vec::new();
    let mut heads = Heads::default();
    while !*end.borrow() && seen.len() < MAX_CHANGES {
        let at_ms = now_ms();
        let polls = poll_all(nodes, REPLICAS_DEADLINE).await;
        let asked = Vec::from_iter(polls.into_iter().map(|poll| (poll.address, poll.view)));
        let in_sync = heads.in_sync(at_ms, &asked);
        if seen.last().is_none_or(|last| last.in_sync != in_sync) {
            seen.push(Replicas { at_ms, in_sync });
        }
        tokio::time::sleep(REPLICAS_PAUSE).await;
    }
    seen
}

/// The last index of the newest log at each poll, for the time that a replica may be behind.
#[derive(Default)]
struct Heads(VecDeque<(u64, u64)>);

impl Heads {
    /// True if every member has applied the newest log of `WITHIN_MS` ago. A member without a
    /// response is not in sync.
    fn in_sync(&mut self, at_ms: u64, asked: &[(&str, Option<ClusterView>)]) -> bool {
        let views = || asked.iter().filter_map(|(_, view)| view.as_ref());
        let Some(newest) =
            views().max_by_key(|view| (view.term, view.leader.is_some(), view.last_log_index))
        else {
            return false;
        };
        self.0.push_back((at_ms, newest.last_log_index));
        while self
            .0
            .get(1)
            .is_some_and(|(then_ms, _)| then_ms + WITHIN_MS <= at_ms)
        {
            self.0.pop_front();
        }
        let wanted = self.0.front().map_or(0, |(_, index)| *index);
        let is_member = |address: &str| {
            newest
                .members
                .iter()
                .any(|member| member.address == address)
        };
        let members = || asked.iter().filter(|(address, _)| is_member(address));
        members().count() > 0
            && members().all(|(_, view)| {
                view.as_ref()
                    .is_some_and(|view| view.applied_index >= wanted)
            })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    };

    use axum::{Json, Router};
    use futures_util::FutureExt;
    use inventory_api::{Member, MemberRole, NodeState};
    use tokio::net::TcpListener;

    use super::*;

    fn view(term: u64, last: u64, applied: u64) -> Option<ClusterView> {
        let member = |id: u64| Member {
            id,
            address: format!("n{id}:1"),
            region: "eu".to_owned(),
            role: MemberRole::Voter,
        };
        Some(ClusterView {
            cluster_id: "c".to_owned(),
            node_id: 1,
            state: NodeState::Follower,
            term,
            leader: None,
            members: [1, 2].map(member).into(),
            last_log_index: last,
            applied_index: applied,
        })
    }

    #[tokio::test]
    async fn a_node_on_another_continent_can_be_in_sync() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let mut of_node = view(3, 10, 10).unwrap();
        of_node.members[0].address.clone_from(&address);
        let (end, ended) = watch::channel(false);
        let polls = Arc::new(AtomicU32::new(0));
        let respond = move || {
            end.send_replace(polls.fetch_add(1, Ordering::Relaxed) > 0);
            let round_trip = LEADER_DEADLINE + Duration::from_millis(20);
            let of_node = of_node.clone();
            tokio::time::sleep(round_trip).map(|()| Json(of_node))
        };
        tokio::spawn(axum::serve(listener, Router::new().fallback(respond)).into_future());
        let client = InventoryClient::new(vec![address.clone()]);
        let seen = replicas(&[("far".to_owned(), address, client)], || 0, &ended).await;
        assert!(seen.iter().any(|replicas| replicas.in_sync), "{seen:?}");
    }

    #[test]
    fn replicas_are_in_sync_if_they_have_everything_older_than_a_second() {
        let mut heads = Heads::default();
        let mut in_sync = |at_ms, one, other| {
            heads.in_sync(at_ms, &[("n1:1", one), ("n2:1", other), ("n3:1", None)])
        };
        assert!(
            in_sync(0, view(3, 10, 10), view(3, 10, 10)),
            "a node that is not a member does not count"
        );
        assert!(
            in_sync(500, view(3, 20, 20), view(3, 20, 12)),
            "it has everything that is older than a second"
        );
        assert!(in_sync(1_000, view(3, 30, 30), view(3, 20, 12)));
        assert!(
            !in_sync(1_500, view(3, 30, 30), view(3, 20, 12)),
            "it lacks entries that are older than a second"
        );
        assert!(
            !in_sync(1_600, view(3, 30, 30), None),
            "a member did not respond"
        );
        assert!(in_sync(1_700, view(3, 30, 30), view(3, 30, 29)));
        // A partitioned node has a longer log from an older term. Its extra entries will be
        // deleted.
        assert!(in_sync(2_000, view(4, 40, 40), view(3, 900, 35)));
        assert!(!in_sync(9_000, None, None));
    }
}
