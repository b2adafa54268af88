//! Makes a snapshot from the directory of a stopped node, when its cluster has lost the quorum for
//! good.

use std::{io, path::Path};

use openraft::{EntryPayload, RaftLogReader, storage::RaftLogStorage};
use serde::Serialize;
use time::OffsetDateTime;

use super::{DataDir, LogStore, SnapshotDir, recovery::newest_snapshot, snapshot_file};
use crate::clock;

/// Entries in memory at once.
const PAGE: u64 = 256;

/// What a node had when it stopped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Exported {
    pub cluster_id: String,
    /// The time of the last entry. The other nodes may have accepted later commands.
    #[serde(with = "time::serde::rfc3339")]
    pub last_entry_at: OffsetDateTime,
    /// Accepted orders that PostgreSQL may lack.
    pub unrecorded_orders: usize,
}

/// Writes the newest snapshot and the whole log of a node to `file`. This includes entries that the
/// node did not know as committed, because their clients may have got a confirmation.
pub async fn export(data_dir: &Path, file: &Path) -> io::Result<Exported> {
    let (_lock, cluster_id) = DataDir::open_existing(data_dir).map_err(io::Error::other)?;
    let mut applied = newest_snapshot(&SnapshotDir::open(data_dir, 0)?)?;
    let mut log = LogStore::open(data_dir)?;
    let last = log.get_log_state().await?.last_log_id;
    let after = |id: Option<super::LogId>| id.map_or(0, |id| id.index + 1);
    while after(applied.last_applied) < after(last) {
        let next = after(applied.last_applied);
        let entries = log.try_get_log_entries(next..next + PAGE).await?;
        if entries
            .first()
            .is_none_or(|first| first.log_id.index != next)
        {
            return Err(io::Error::other(format!("the log lacks entry {next}")));
        }
        for entry in entries {
            // A restore replaces the members.
            if let EntryPayload::Normal(batch) = &entry.payload {
                let commands = batch.decode().map_err(io::Error::other)?;
                applied.inventory.apply_entry(batch.time, &commands);
                applied.inventory.take_touched();
            }
            applied.last_applied = Some(entry.log_id);
        }
    }
    let inventory = &applied.inventory;
    let meta = applied.snapshot_meta();
    snapshot_file::write(file, &inventory.freeze(), &applied.used_node_ids, &meta, 0)?;
    Ok(Exported {
        cluster_id,
        last_entry_at: clock::date(inventory.clock()),
        unrecorded_orders: inventory.unacknowledged.len(),
    })
}
