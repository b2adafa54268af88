//! Checks the free space of a disk.

use std::path::Path;

use anyhow::{Context, ensure};

use super::findings::Finding;

/// PostgreSQL's log alone can grow by 1 GB, and a full disk stops checkouts.
const MIN_FREE_BYTES: u64 = 2_000_000_000;

pub(crate) fn free_bytes(folder: &Path) -> anyhow::Result<u64> {
    // Before the first start, the folder is missing.
    let existing = folder.ancestors().find(|at| at.exists()).unwrap_or(folder);
    let disk = rustix::fs::statvfs(existing).with_context(|| folder.display().to_string())?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// `more_bytes` are needed beside the usual reserve.
pub(crate) fn check(folder: &Path, more_bytes: u64) -> Finding {
    let free = free_bytes(folder)?;
    let seen = format!("{} MB are free for {}", free / 1_000_000, folder.display());
    ensure!(
        free >= MIN_FREE_BYTES + more_bytes,
        "only {seen}. Enlarge the disk, or lower BACKUP_KEEP"
    );
    Ok(seen)
}
