//! Runs a node in a simulation. Raft, the log, the ledger, the batcher and the ReadIndex batcher are
//! those of production. The simulation provides the syncs, the network and the clock.

mod interface;
mod log;
mod network;

use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{Arc, mpsc::Sender},
    time::Duration,
};

use bytes::Bytes;
pub use interface::{
    AppliedEntry, ApplyObserver, Chunks, Files, Journal, Network, Position, Rpc, StoredVote,
    Synced, Voters, WrittenEntry,
};
use inventory_api::{MemberRole, NodeState};
use openraft::{EntryPayload, async_runtime::WatchReceiver};
use storefront_service::Readiness;
use tokio::runtime::Handle;

pub use crate::raft::Mutant;
use crate::{
    clock,
    ledger::{Command, Inventory, LogTime, Outcome},
    raft::{
        Compaction, Contacts, MembershipRepair, PeerServer, PreferredLeader, RaftConfig, RaftNode,
        ReadError, SharedState, SubmitError,
    },
    server::{Batcher, Duties, ReadIndexBatcher, Replay},
    storage::{Applied, DataDir, LogEntry, Peer, SnapshotDir, newest_snapshot},
};

/// Longer than any simulation.
const NEVER: Duration = Duration::from_secs(1_000_000);

#[derive(Clone, Debug)]
pub struct Settings {
    pub node_id: u64,
    /// A real directory. It survives crashes.
    pub data_dir: PathBuf,
    pub heartbeat: Duration,
    pub election_timeout: Duration,
    /// Log entries between two snapshots.
    pub snapshot_every: u64,
    /// The disk has space for the log, but not for new snapshots.
    pub is_nearly_full: bool,
    /// The first members, or nothing on a node that joins later.
    pub members: Vec<u64>,
}

/// The state of a node at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    pub state: NodeState,
    pub term: u64,
    pub leader: Option<u64>,
    pub voters: Vec<u64>,
    pub learners: Vec<u64>,
    /// No change of the membership is in progress or incomplete.
    pub is_membership_stable: bool,
    pub applied: u64,
    /// The last entry in the log, which may not be synced yet.
    pub last_log: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartFailure {
    /// The node refuses its files.
    Damaged(String),
    Other(String),
}

/// Why a node has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The node certainly did nothing.
    NotExecuted,
    /// The node may have executed the commands.
    Unknown,
}

impl From<SubmitError> for Failure {
    fn from(error: SubmitError) -> Self {
        if matches!(error, SubmitError::OutcomeUnknown(_)) {
            Self::Unknown
        } else {
            Self::NotExecuted
        }
    }
}

impl From<ReadError> for Failure {
    fn from(_: ReadError) -> Self {
        Self::NotExecuted
    }
}

/// Replaces the wall clock of this process. The first call counts.
pub fn simulate_clock(now: fn() -> LogTime) {
    clock::SIMULATED.get_or_init(|| now);
}

fn peer(id: u64) -> Peer {
    Peer {
        client: format!("n{id}"),
        raft: format!("n{id}"),
        region: "sim".to_owned(),
    }
}

/// A running node.
#[derive(Clone)]
pub struct Node {
    node: Arc<RaftNode>,
    batcher: Batcher,
    reads: ReadIndexBatcher,
    peers: PeerServer,
    runtime: Handle,
}

impl Node {
    /// Checks the files, loads the newest snapshot and the log, and starts.
    pub async fn start(
        settings: Settings,
        journal: Arc<dyn Journal>,
        network: Arc<dyn Network>,
        observe: ApplyObserver,
    ) -> Result<Self, StartFailure> {
        let config = RaftConfig {
            cluster_id: "simulated".to_owned(),
            node_id: settings.node_id,
            data_dir: settings.data_dir,
            heartbeat: settings.heartbeat,
            election_timeout: settings.election_timeout,
            snapshot_every: settings.snapshot_every,
            // The free space of the real disk must not matter.
            min_free_bytes: if settings.is_nearly_full { u64::MAX } else { 0 },
            bootstrap: !settings.members.is_empty(),
            members: settings
                .members
                .into_iter()
                .map(|id| (id, peer(id)))
                .collect::<BTreeMap<_, _>>(),
        };
        DataDir::open(&config.data_dir, &config.cluster_id, config.node_id).map_err(|error| {
            if error.is_damage() {
                StartFailure::Damaged(error.to_string())
            } else {
                StartFailure::Other(error.to_string())
            }
        })?;
        let text = |error: io::Error| StartFailure::Other(error.to_string());
        let snapshots = SnapshotDir::open(&config.data_dir, config.min_free_bytes).map_err(text)?;
        let shared = Arc::new(SharedState::new(newest_snapshot(&snapshots).map_err(text)?));
        let observer =
            move |entry: &LogEntry, commands: &[_], applied: &Applied, outcomes: &[_]| {
                let WrittenEntry {
                    position, content, ..
                } = log::identify(entry);
                let time = if let EntryPayload::Normal(batch) = &entry.payload {
                    batch.time
                } else {
                    applied.inventory.clock()
                };
                observe(&AppliedEntry {
                    position,
                    content,
                    is_batch: matches!(entry.payload, EntryPayload::Normal(_)),
                    time,
                    commands,
                    outcomes,
                    voters: applied.membership.get_joint_config(),
                    inventory: &applied.inventory,
                });
            };
        shared.observer.get_or_init(|| Box::new(observer));
        let log = log::JournalLog::open(&config.data_dir, journal)
            .await
            .map_err(text)?;
        let contacts = Contacts::new(config.election_timeout);
        let links = network::Links {
            network,
            contacts: contacts.clone(),
        };
        let node = RaftNode::begin(config, shared, snapshots, log, links, contacts)
            .await
            .map_err(|error| StartFailure::Other(error.to_string()))?;
        let node = Arc::new(node);
        let batcher = Batcher::start(node.clone());
        let reads = ReadIndexBatcher::start(node.clone());
        Ok(Self {
            peers: node.peer_server(),
            node,
            batcher,
            reads,
            runtime: Handle::current(),
        })
    }

    /// Runs the periodic duties. Returns the reason when Raft has stopped by itself.
    pub async fn run(&self) -> String {
        let duties = Duties {
            preferred_leader: PreferredLeader::new(None, Duration::ZERO),
            compaction: Compaction::new(NEVER),
            repair: MembershipRepair::default(),
            replay: Replay::default(),
        };
        tokio::select! {
            biased;
            reason = self.node.failed() => reason,
            () = duties.run(self.node.clone(), self.batcher.clone(), Readiness::new(&["raft"])) => String::new(),
        }
    }

    /// Submits commands as one request. Returns one outcome for each.
    pub async fn submit(&self, commands: Vec<Command>) -> Result<Vec<Outcome>, Failure> {
        Ok(self.batcher.submit(commands).await?)
    }

    /// Returns when this node certainly leads, and has applied every command that completed before
    /// the call.
    pub async fn linearize(&self) -> Result<(), Failure> {
        Ok(self.reads.wait().await?)
    }

    /// Reads the log index and the ledger of this node.
    pub fn read<T>(&self, read: impl FnOnce(u64, &Inventory) -> T) -> T {
        let applied = self.node.shared.read();
        read(applied.index(), &applied.inventory)
    }

    /// Sends the time up to which this node's state has all changes. The result arrives when the
    /// simulation continues, because the node reads its own clock.
    pub fn send_as_of(&self, to: Sender<LogTime>) {
        let node = self.node.clone();
        self.runtime.spawn(async move { to.send(node.as_of()) });
    }

    /// Injects a bug: the ledger loses all stored refusals.
    pub fn drop_refusals(&self) {
        self.node.shared.write().inventory.drop_refusals();
    }

    pub fn status(&self) -> NodeStatus {
        let view = self.node.view();
        let with_role = |role| {
            view.members
                .iter()
                .filter(|member| member.role == role)
                .map(|member| member.id)
                .collect()
        };
        let receiver = self.node.raft.server_metrics();
        let metrics = receiver.borrow_watched();
        NodeStatus {
            state: view.state,
            term: view.term,
            leader: view.leader.as_ref().map(|leader| leader.id),
            voters: with_role(MemberRole::Voter),
            learners: with_role(MemberRole::Learner),
            is_membership_stable: metrics.committed_membership_config == metrics.membership_config
                && metrics.membership_config.get_joint_config().len() < 2,
            applied: self.node.shared.read().index(),
            last_log: self.node.log_progress().last_log,
        }
    }

    /// Answers a peer. Calls `promised` before this node reports a vote to the peer.
    pub async fn answer(
        &self,
        rpc: Rpc,
        body: Bytes,
        promised: impl Fn(StoredVote),
    ) -> io::Result<Bytes> {
        network::answer(&self.peers, rpc, body, promised).await
    }

    /// Answers a peer's stream of append requests.
    pub fn answer_stream(&self, requests: Chunks<'static>) -> Chunks<'static> {
        network::answer_stream(&self.peers, requests)
    }

    pub async fn add_learner(&self, id: u64) -> Result<(), String> {
        self.node
            .add_learner(id, peer(id))
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    pub async fn promote(&self, id: u64) -> Result<(), String> {
        self.node
            .promote(id)
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    pub async fn demote(&self, id: u64) -> Result<(), String> {
        self.node
            .demote(id)
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    pub async fn remove(&self, id: u64) -> Result<(), String> {
        self.node
            .remove(id)
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    pub async fn transfer_leader(&self, to: u64) -> Result<(), String> {
        self.node.transfer_leader(to).await
    }
}
