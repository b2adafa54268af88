//! Data that a node shares with its network.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use openraft::raft::TransferLeaderRequest;

use super::{
    early_commit::{Offered, Offers},
    peer_reports::PeerReports,
    quorum_contact::QuorumContact,
};
use crate::storage::TypeConfig;

type Transfer = TransferLeaderRequest<TypeConfig>;

#[derive(Clone, Default)]
pub(crate) struct Contacts {
    pub(crate) reports: PeerReports,
    pub(crate) quorum: QuorumContact,
    pub(super) offered: Offered,
    /// The last term in which this node has [starved](super::starvation), or 0.
    abdicated: Arc<AtomicU64>,
}

impl Contacts {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            quorum: QuorumContact::new(election_timeout),
            ..Self::default()
        }
    }

    pub(super) fn abdicate(&self, term: u64) {
        self.abdicated.store(term, Ordering::Relaxed);
    }

    /// A starved leader cannot send the rest of its log, so its successor must not wait for that. A successor
    /// that lacks a committed entry still gets no majority.
    pub(crate) fn transfer(&self, request: Transfer) -> Transfer {
        let from = *request.from_leader();
        match from.leader_id.term == self.abdicated.load(Ordering::Relaxed) {
            true => Transfer::new(from, *request.to_node_id(), None),
            false => request,
        }
    }

    /// For a new append stream.
    pub(crate) fn offers_to(&self, peer: u64) -> Offers {
        let own = self.reports.own.clone();
        Offers::new(peer, self.quorum.metrics(), self.offered.clone(), own)
    }
}
