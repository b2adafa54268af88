//! The ledger together with Raft's own state.

use std::{collections::BTreeSet, io};

use super::{Coded, LogId, Membership, SnapshotMeta};
use crate::ledger::Inventory;

/// The ledger at one position in the log.
#[derive(Debug, Default)]
pub(crate) struct Applied {
    pub(crate) inventory: Inventory,
    pub(crate) last_applied: Option<LogId>,
    pub(crate) membership: Membership,
    /// The ids of all members that the cluster ever had. It never uses an id again.
    pub(crate) used_node_ids: BTreeSet<u64>,
    /// The next checkpoint must replace all pages, because the ledger comes from a snapshot, or
    /// because sled still has deleted names and addresses.
    pub(crate) replaced: bool,
}

impl Applied {
    /// Index of the last applied log entry, or 0.
    pub(crate) fn index(&self) -> u64 {
        self.last_applied.map_or(0, |last| last.index)
    }

    pub(crate) fn snapshot_meta(&self) -> SnapshotMeta {
        SnapshotMeta {
            last_log_id: self.last_applied,
            last_membership: self.membership.clone(),
        }
    }

    /// The position in the log, as checkpoints store it.
    pub(crate) fn encode_meta(&self) -> io::Result<Vec<u8>> {
        let membership = Coded(self.membership.clone());
        postcard::to_vec(&(Coded(self.last_applied), membership, &self.used_node_ids))
            .map_err(io::Error::other)
    }
}
