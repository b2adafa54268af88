//! Everything that touches the disk: the Raft log, snapshots, the checkpoint of the ledger, and the
//! identity of the data directory.
//!
//! A node acknowledges a log entry only after the log is synced. Snapshot and log together always
//! contain the whole state. The checkpoint in sled only makes a start after a clean stop faster. A node
//! whose files may lack something that it acknowledged does not start ([`DataDir::open`]).

mod applied;
mod checkpoint;
mod damage;
mod data_dir;
mod export;
mod files;
mod format;
mod known_peers;
pub(crate) mod limits;
mod log_check;
mod log_codec;
mod log_store;
mod raft_types;
mod recovery;
mod restore;
mod snapshot_dir;
mod snapshot_file;
mod sync_mark;
#[cfg(test)]
mod tests;
mod torn_write;

pub(crate) use applied::Applied;
pub(crate) use checkpoint::CheckpointStore;
pub(crate) use data_dir::DataDir;
pub use export::{Exported, export};
pub(crate) use files::{bytes_below, free_bytes};
#[cfg(test)]
pub(crate) use format::assert_bytes;
pub(crate) use format::{Coded, Format};
pub(crate) use known_peers::{KnownPeers, RegisterError, WrongDirectory};
pub(crate) use log_store::LogStore;
pub use raft_types::PeerArg;
pub(crate) use raft_types::{
    LogEntry, LogId, Membership, Peer, SnapshotMeta, TypeConfig, Vote, members,
};
#[cfg(feature = "simulation")]
pub(crate) use recovery::newest_snapshot;
pub(crate) use recovery::recover;
pub use restore::{Restore, RestoreError, inspect, restore};
pub(crate) use snapshot_dir::{SnapshotDir, SnapshotFile};
pub use snapshot_file::{Inspected, SnapshotError};
#[cfg(feature = "simulation")]
pub(crate) use {
    log_check::log_files, log_store::Flushed, snapshot_dir::newest_path,
    sync_mark::FILE as MARK_FILE,
};
