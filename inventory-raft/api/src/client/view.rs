//! The known nodes and the leader.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use tokio::sync::Notify;

use crate::{ClusterView, NodeState};

/// Pause between two looks at the first node while the client uses another one.
const FAILBACK_INTERVAL: Duration = Duration::from_secs(5);

/// Longer than an election. Without a leader for this long, the cluster may have gone back to an
/// earlier term.
const EARLIER_TERM_AFTER: Duration = Duration::from_secs(5);

/// The last known leader. Only a leader with a higher term replaces it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LeaderView {
    pub(super) term: u64,
    /// `host:port`, or `None` if there is no known leader.
    pub(super) address: Option<String>,
}

#[derive(Debug)]
struct Inner {
    addresses: Vec<String>,
    leader: LeaderView,
    /// This leader did not respond. Other nodes may still name it, so the client trusts only the
    /// leader's own view.
    gone: Option<LeaderView>,
    /// When the last leader failed.
    gone_at: Option<Instant>,
    /// Earlier terms belong to a cluster that a restore has replaced.
    first_term: u64,
    /// Index of the node for requests that every node answers.
    next: usize,
    /// The last time that [`Members::left_first`] named the first node.
    first_tried_at: Option<Instant>,
    /// The TLS error of the last search for the leader.
    untrusted: Option<String>,
}

#[derive(Debug)]
pub(super) struct Members {
    inner: Mutex<Inner>,
    /// Held by the one call that looks for the leader.
    pub(super) search: tokio::sync::Mutex<()>,
    new_leader: Notify,
}

impl Members {
    pub(super) fn new(addresses: Vec<String>) -> Self {
        let inner = Inner {
            addresses,
            leader: LeaderView::default(),
            gone: None,
            gone_at: None,
            first_term: 0,
            next: 0,
            first_tried_at: None,
            untrusted: None,
        };
        Self {
            inner: Mutex::new(inner),
            search: tokio::sync::Mutex::default(),
            new_leader: Notify::new(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn leader(&self) -> LeaderView {
        self.lock().leader.clone()
    }

    /// Waits until a leader other than `old` is known.
    pub(super) async fn another_leader(&self, old: &LeaderView) {
        loop {
            let new_leader = self.new_leader.notified();
            let leader = self.leader();
            if leader.address.is_some() && leader != *old {
                return;
            }
            new_leader.await;
        }
    }

    /// The node for requests that every node answers.
    pub(super) fn any(&self) -> String {
        let inner = self.lock();
        inner.addresses.get(inner.next).cloned().unwrap_or_default()
    }

    /// The first node, which is the nearest one.
    pub(super) fn nearest(&self) -> Option<String> {
        self.lock().addresses.first().cloned()
    }

    /// All nodes except the first `known`. The list only grows.
    pub(super) fn after(&self, known: usize) -> Vec<String> {
        self.lock().addresses.iter().skip(known).cloned().collect()
    }

    pub(super) fn rotate(&self) {
        let mut inner = self.lock();
        inner.next = (inner.next + 1) % inner.addresses.len().max(1);
    }

    /// The first node, if the client has left it and should look whether it works again.
    pub(super) fn left_first(&self, now: Instant) -> Option<String> {
        let mut inner = self.lock();
        if inner.next == 0
            || inner
                .first_tried_at
                .is_some_and(|at| now < at + FAILBACK_INTERVAL)
        {
            return None;
        }
        inner.first_tried_at = Some(now);
        inner.addresses.first().cloned()
    }

    pub(super) fn use_first(&self) {
        self.lock().next = 0;
    }

    /// Call this if a node does not respond or does not lead. The client then uses other nodes.
    pub(super) fn failed(&self, address: &str) {
        let mut inner = self.lock();
        if inner.leader.address.as_deref() == Some(address) {
            inner.gone = Some(inner.leader.clone());
            inner.gone_at = Some(Instant::now());
            inner.leader.address = None;
        }
        if inner
            .addresses
            .get(inner.next)
            .is_some_and(|next| next == address)
        {
            inner.next = (inner.next + 1) % inner.addresses.len().max(1);
        }
    }

    /// Records a leader, if its term is new. Ignores unknown nodes.
    pub(super) fn hint(&self, term: u64, address: &str) {
        let mut inner = self.lock();
        let leader = LeaderView {
            term,
            address: Some(address.to_owned()),
        };
        let newer = term > inner.leader.term
            || (term == inner.leader.term && inner.leader.address.is_none());
        if newer
            && inner.gone.as_ref() != Some(&leader)
            && inner.addresses.iter().any(|known| known == address)
        {
            (inner.leader, inner.gone, inner.untrusted) = (leader, None, None);
            self.new_leader.notify_waiters();
        }
    }

    pub(super) fn require_term(&self, term: u64) {
        let mut inner = self.lock();
        inner.first_term = inner.first_term.max(term);
        if inner.leader.term < term {
            inner.leader = LeaderView {
                term,
                address: None,
            };
        }
    }

    /// Lets a client with a witness reach a cluster that went back, and so learn of the loss.
    pub(super) fn accept_earlier_term(&self, view: &ClusterView, now: Instant) {
        let mut inner = self.lock();
        let is_overdue = inner
            .gone_at
            .is_some_and(|at| now >= at + EARLIER_TERM_AFTER);
        let leads = view.state == NodeState::Leader && view.leader.is_some();
        if leads && is_overdue && inner.leader.address.is_none() && view.term >= inner.first_term {
            inner.leader.term = inner.leader.term.min(view.term);
        }
    }

    pub(super) fn learn(&self, view: &ClusterView) {
        {
            let mut inner = self.lock();
            for member in &view.members {
                if !inner.addresses.contains(&member.address) {
                    inner.addresses.push(member.address.clone());
                }
            }
            if view.state == NodeState::Leader {
                inner.gone = None;
            }
        }
        if let Some(leader) = &view.leader {
            self.hint(view.term, &leader.address);
        }
    }

    pub(super) fn note_untrusted(&self, reason: String) {
        self.lock().untrusted = Some(reason);
    }

    pub(super) fn untrusted(&self) -> Option<String> {
        self.lock().untrusted.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_higher_term_of_a_known_member_replaces_the_leader() {
        let members = Members::new(vec!["a".into(), "b".into()]);
        let leader = |term, address: &str| LeaderView {
            term,
            address: Some(address.to_owned()),
        };
        members.hint(2, "a");
        members.hint(1, "b");
        members.hint(3, "stranger");
        assert_eq!(members.leader(), leader(2, "a"));
        members.hint(3, "b");
        assert_eq!(members.leader(), leader(3, "b"));
    }

    #[test]
    fn the_first_node_is_tried_again_from_time_to_time() {
        let members = Members::new(vec!["a".into(), "b".into()]);
        let now = Instant::now();
        assert_eq!(members.left_first(now), None);
        members.failed("a");
        assert_eq!(members.left_first(now).as_deref(), Some("a"));
        assert_eq!(members.left_first(now), None);
        assert_eq!(members.any(), "b");
        assert_eq!(
            members.left_first(now + FAILBACK_INTERVAL).as_deref(),
            Some("a")
        );
        members.use_first();
        assert_eq!(members.any(), "a");
    }

    #[test]
    fn an_earlier_term_counts_only_without_another_leader_and_above_the_fence() {
        let members = Members::new(vec!["a".into(), "b".into()]);
        let offer = |term, after| {
            let address = "b".to_owned();
            let view = ClusterView {
                cluster_id: String::new(),
                node_id: 2,
                state: NodeState::Leader,
                term,
                leader: Some(crate::Leader { id: 2, address }),
                members: Vec::new(),
                last_log_index: 0,
                applied_index: 0,
            };
            members.accept_earlier_term(&view, Instant::now() + after);
            members.learn(&view);
            members.leader().address
        };
        members.require_term(4);
        members.hint(9, "a");
        assert_eq!(offer(5, EARLIER_TERM_AFTER).as_deref(), Some("a"));
        members.failed("a");
        assert_eq!(offer(5, Duration::ZERO), None);
        assert_eq!(offer(3, EARLIER_TERM_AFTER), None);
        assert_eq!(offer(5, EARLIER_TERM_AFTER).as_deref(), Some("b"));
    }

    #[test]
    fn a_leader_that_failed_counts_again_only_on_its_own_word() {
        let members = Members::new(vec!["a".into(), "b".into()]);
        members.hint(2, "a");
        members.failed("a");
        members.hint(2, "a");
        assert_eq!(
            members.leader(),
            LeaderView {
                term: 2,
                address: None
            }
        );
        let leader = crate::Leader {
            id: 1,
            address: "a".into(),
        };
        let cluster_id = String::new();
        let state = NodeState::Leader;
        let leader = Some(leader);
        members.learn(&ClusterView {
            cluster_id,
            node_id: 1,
            state,
            term: 2,
            leader,
            members: Vec::new(),
            last_log_index: 0,
            applied_index: 0,
        });
        assert_eq!(members.leader().address.as_deref(), Some("a"));
    }
}
