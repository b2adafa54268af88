//! The disk and the network that a simulation gives to a node, and what it sees of the node.

use std::{
    collections::BTreeSet,
    io,
    path::{Path, PathBuf},
};

use bytes::Bytes;
use futures_util::{future::BoxFuture, stream::BoxStream};

use crate::{
    ledger::{Command, Inventory, LogTime, Outcome},
    storage,
};

/// Runs when the log is synced, or when the sync has failed.
pub type Synced = Box<dyn FnOnce(io::Result<()>) + Send>;

/// The simulated disk of a log.
pub trait Journal: Send + Sync + 'static {
    /// The node has accepted its files, and starts with this vote and this last entry.
    fn opened(&self, vote: Option<StoredVote>, last: Option<Position>) -> io::Result<()>;
    /// The node follows another leader or candidate.
    fn voted(&self, vote: StoredVote);
    /// The node adds these entries to its log. A sync follows.
    fn appended(&self, entries: &[WrittenEntry]);
    /// Injects a bug: the node does not write its votes.
    fn drops_votes(&self) -> bool;
    /// Syncs the log up to the position `end`.
    fn sync(&self, end: u64, synced: Synced);
}

/// The files in a data directory.
#[derive(Debug)]
pub struct Files {
    /// In their order, each with the position of its first byte in the log.
    pub log: Vec<(u64, PathBuf)>,
    pub snapshot: Option<PathBuf>,
    /// Records how much of the log is synced.
    pub mark: PathBuf,
}

impl Files {
    pub fn of(data_dir: &Path) -> io::Result<Self> {
        Ok(Self {
            log: storage::log_files(data_dir)?,
            snapshot: storage::newest_path(data_dir)?,
            mark: data_dir.join(storage::MARK_FILE),
        })
    }
}

/// A request of one node to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rpc {
    Vote,
    PreVote,
    TransferLeader,
    /// The body ends with a whole snapshot file.
    Snapshot,
}

/// The body of a request or response.
pub type Chunks<'a> = BoxStream<'a, io::Result<Bytes>>;

/// A simulated network, as one node sees it.
pub trait Network: Send + Sync + 'static {
    /// Sends a request to node `to`. The caller has a time limit.
    fn call(&self, to: u64, rpc: Rpc, body: Bytes) -> BoxFuture<'static, io::Result<Bytes>>;
    /// Sends a stream of append requests to node `to`. Returns the stream of results.
    fn stream(
        &self,
        to: u64,
        requests: Chunks<'static>,
    ) -> BoxFuture<'static, io::Result<Chunks<'static>>>;
}

/// The position of a log entry, and the leader that wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub index: u64,
    pub term: u64,
    pub leader: u64,
}

/// One set of voters, or two during a change.
pub type Voters = Vec<BTreeSet<u64>>;

/// An entry that a node adds to its log.
#[derive(Debug)]
pub struct WrittenEntry {
    pub position: Position,
    /// A hash of the entry.
    pub content: [u8; 32],
    /// Only if the entry changes the membership.
    pub voters: Option<Voters>,
}

/// An entry that a node has just applied.
#[derive(Debug)]
pub struct AppliedEntry<'a> {
    pub position: Position,
    /// A hash of the entry.
    pub content: [u8; 32],
    /// False for Raft's own entries, which the ledger never sees. A batch may have no commands.
    pub is_batch: bool,
    pub time: LogTime,
    pub commands: &'a [Command],
    pub outcomes: &'a [Outcome],
    /// The voters after the entry.
    pub voters: &'a Voters,
    /// The ledger after the entry.
    pub inventory: &'a Inventory,
}

/// Gets each entry that a node applies.
pub type ApplyObserver = Box<dyn Fn(&AppliedEntry<'_>) + Send + Sync>;

/// Term, node, and whether the node won the election.
pub type StoredVote = (u64, u64, bool);
