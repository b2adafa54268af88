//! Names committed entries to clients, and recognizes them later.

use std::{cmp::Ordering, sync::PoisonError};

use inventory_api::{LogPosition, NodeState};
use uuid::Uuid;

use super::node::RaftNode;
use crate::storage::LogId;

/// In openraft, a node with a higher id can replace a leader within a term.
fn leader_of(entry: LogId) -> (u64, u64) {
    (entry.leader_id.term, entry.leader_id.node_id)
}

impl RaftNode {
    /// The last applied entry, if this process has written it as the leader.
    pub(crate) fn position(&self, process: Uuid) -> Option<LogPosition> {
        let view = self.view();
        let applied = self.shared.read();
        let last = applied.last_applied?;
        let is_own =
            view.state == NodeState::Leader && leader_of(last) == (view.term, self.node_id);
        is_own.then(|| LogPosition {
            cluster_id: self.cluster_id.to_string(),
            term: view.term,
            leader: self.node_id,
            index: last.index,
            process,
            watermark_ms: applied.inventory.watermark.0,
            is_lost: false,
        })
    }

    /// Returns whether the applied state can have come from this entry. `false` proves a loss only after
    /// [`Self::ensure_linearizable`], because this node may lag.
    pub(crate) fn has_applied(&self, seen: &LogPosition, process: Uuid) -> bool {
        let applied = self.shared.read();
        let first = self.shared.first_of_leader.lock();
        let Some(first) = *first.unwrap_or_else(PoisonError::into_inner) else {
            return false;
        };
        let fits_leader = match (seen.term, seen.leader).cmp(&leader_of(first)) {
            Ordering::Less => seen.index < first.index,
            Ordering::Equal => seen.leader != self.node_id || seen.process == process,
            Ordering::Greater => false,
        };
        fits_leader
            && !seen.is_lost
            && seen.index <= applied.index()
            && seen.watermark_ms <= applied.inventory.watermark.0
    }
}
