//! Loads the ledger at the start of a node.

use std::{
    fs, io,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use super::{Applied, CheckpointStore, Coded, SnapshotDir, checkpoint};
use crate::ledger::Inventory;

/// Loads the checkpoint after a clean stop, and otherwise the newest snapshot. Raft then replays
/// the rest of the log.
pub(crate) fn recover(
    data_dir: &Path,
    snapshots: &SnapshotDir,
) -> io::Result<(Applied, CheckpointStore)> {
    let directory = data_dir.join(checkpoint::DIRECTORY);
    // sled may panic if its files are damaged.
    let opened = catch_unwind(AssertUnwindSafe(|| open_checkpoint(&directory)));
    let (store, stored) = match opened.unwrap_or_else(|_| Err(io::Error::other("sled panicked"))) {
        Ok(opened) => opened,
        Err(error) => {
            tracing::warn!(%error, "cannot read the checkpoint; rebuilding the state from snapshot and log");
            fs::remove_dir_all(&directory)?;
            open_checkpoint(&directory)?
        }
    };
    let snapshot_index = snapshots.newest_index()?;
    if let Some(applied) = stored.filter(|applied| applied.index() >= snapshot_index) {
        tracing::info!(
            index = applied.index(),
            "loaded the checkpoint of a clean stop"
        );
        if let Err(error) = repair_snapshot(snapshots, &applied) {
            // The checkpoint is the only copy, so the next start needs it too.
            store.close()?;
            return Err(error);
        }
        return Ok((applied, store));
    }
    Ok((newest_snapshot(snapshots)?, store))
}

/// Replaces a damaged snapshot, because a start after a crash has no checkpoint. openraft replaces a
/// missing one.
fn repair_snapshot(snapshots: &SnapshotDir, applied: &Applied) -> io::Result<()> {
    if let Err(error) = snapshots.verify() {
        tracing::error!(%error, "cannot read the snapshot; writing a new one from the checkpoint");
        let frozen = applied.inventory.freeze();
        snapshots.write(&frozen, &applied.used_node_ids, &applied.snapshot_meta())?;
    }
    Ok(())
}

fn open_checkpoint(directory: &Path) -> io::Result<(CheckpointStore, Option<Applied>)> {
    let (store, stored) = CheckpointStore::open(directory)?;
    let Some(stored) = stored else {
        return Ok((store, None));
    };
    let (Coded(last_applied), Coded(membership), used_node_ids) =
        postcard::from_bytes(&stored.meta).map_err(io::Error::other)?;
    let inventory = Inventory::from_pages(&stored.pages).map_err(io::Error::other)?;
    Ok((
        store,
        Some(Applied {
            inventory,
            last_applied,
            membership,
            used_node_ids,
            replaced: false,
        }),
    ))
}

/// Loads the newest snapshot. Without one, the ledger is empty.
pub(crate) fn newest_snapshot(snapshots: &SnapshotDir) -> io::Result<Applied> {
    let Some((file, _)) = snapshots.newest().map_err(io::Error::other)? else {
        return Ok(Applied {
            replaced: true,
            ..Applied::default()
        });
    };
    let applied = file.load()?;
    tracing::info!(index = applied.index(), "loaded the newest snapshot");
    Ok(applied)
}
