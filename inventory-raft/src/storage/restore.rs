//! Inspects a snapshot file, or makes the data directory of a new cluster from it.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
    time::SystemTime,
};

use super::{
    DataDir, LogStore, Membership, PeerArg, SnapshotDir, Vote, members,
    snapshot_file::{self, Inspected, SnapshotError},
};

/// A node of a new cluster.
#[derive(Clone, Debug)]
pub struct Restore {
    pub file: PathBuf,
    /// Must be empty or missing.
    pub data_dir: PathBuf,
    pub cluster_id: String,
    pub node_id: u64,
    pub peers: Vec<PeerArg>,
}

#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    #[error("{0} is not empty. Choose a directory that does not exist")]
    NotEmpty(PathBuf),
    #[error("--peers does not contain node {0}")]
    NotAPeer(u64),
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error("cannot use the directory: {0}")]
    DataDir(String),
}

/// Reads a whole snapshot, and checks all checksums and the state hash.
pub fn inspect(file: &Path) -> Result<Inspected, SnapshotError> {
    snapshot_file::inspect(file)
}

/// Makes the data directory of one node. Call it for each first member, with the same file and
/// peers. The cluster sells nothing until it is reconciled.
pub async fn restore(wanted: &Restore) -> Result<Inspected, RestoreError> {
    let data_dir = &wanted.data_dir;
    let members = members(&wanted.peers);
    if !members.contains_key(&wanted.node_id) {
        return Err(RestoreError::NotAPeer(wanted.node_id));
    }
    let io_error = |source| RestoreError::Io {
        path: data_dir.clone(),
        source,
    };
    if data_dir.exists() && fs::read_dir(data_dir).map_err(io_error)?.next().is_some() {
        return Err(RestoreError::NotEmpty(data_dir.clone()));
    }
    let found = inspect(&wanted.file)?;
    let lock = DataDir::open(data_dir, &wanted.cluster_id, wanted.node_id);
    let _lock = lock.map_err(|error| RestoreError::DataDir(error.to_string()))?;
    let snapshots = SnapshotDir::open(data_dir, 0).map_err(io_error)?;
    let mut applied = snapshot_file::load(&wanted.file)?;
    applied.inventory.mark_restored();
    let ids: BTreeSet<u64> = members.keys().copied().collect();
    let membership = openraft::Membership::new(vec![ids.clone()], members);
    let membership = membership.map_err(|error| io_error(io::Error::other(error)))?;
    applied.membership = Membership::new(applied.last_applied, membership);
    snapshots
        .write(&applied.inventory.freeze(), &ids, &applied.snapshot_meta())
        .map_err(io_error)?;
    // Clients follow the leader of the highest term. The old cluster needs more than a second for
    // an election, so it never reaches this one.
    let now_s = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let term = now_s.as_secs().max(found.term + 1);
    LogStore::begin_after(
        data_dir,
        applied.last_applied,
        Vote::new(term, wanted.node_id),
    )
    .await
    .map_err(io_error)?;
    Ok(found)
}
