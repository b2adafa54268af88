//! Replicates the ledger with openraft: the state machine, the network between peers, the
//! membership, and the choice of the leader.

mod append_stream;
mod attempts;
mod change_feed;
mod checkpointer;
mod compaction;
mod condition;
#[cfg(test)]
mod conformance;
mod consistency_check;
mod contacts;
mod early_commit;
mod election_timeout;
mod health;
mod heartbeat_stream;
mod leader_failure_detector;
mod log_clock;
mod log_position;
mod members;
mod membership_repair;
mod network;
mod node;
mod peer_auth;
mod peer_reports;
mod pings;
mod preferred_leader;
mod progress;
mod quorum_contact;
mod region_reports;
mod snapshot_transfer;
mod starvation;
mod state_machine;
mod view;
mod wire;

pub(crate) use attempts::Decided;
pub(crate) use compaction::Compaction;
pub(crate) use condition::OwnCondition;
#[cfg(feature = "simulation")]
pub use early_commit::mutant::Mutant;
pub(crate) use members::{Change, MemberError};
pub(crate) use membership_repair::MembershipRepair;
pub(crate) use node::{PROPOSAL_TIMEOUT, RaftConfig, RaftNode, ReadError, SubmitError};
pub(crate) use preferred_leader::PreferredLeader;
pub(crate) use state_machine::SharedState;
pub(crate) use view::View;
#[cfg(feature = "simulation")]
pub(crate) use {
    append_stream::{Unanswered, answers, begun, request_body, serve},
    contacts::Contacts,
    network::{PeerServer, unreachable_peer},
    peer_auth::Sender,
    peer_reports::Report,
    snapshot_transfer::SnapshotTransfer,
    state_machine::SnapshotOf,
    wire::{Answer, Candidacy, TimedRequest},
};
