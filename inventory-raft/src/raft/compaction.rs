//! Decides when a node takes a snapshot, besides the number of entries, which openraft counts.

use std::{
    io,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{node::RaftNode, state_machine::SharedState};
use crate::{
    background,
    storage::{SnapshotDir, limits::MIN_SNAPSHOT_LOG_BYTES},
};

/// Transfers to a peer that is down fail all the time. So the pause after a check of the snapshot is
/// this many times as long as the check, and at least [`MIN_CHECK_PAUSE`].
const CHECK_PAUSE_FACTOR: u32 = 20;
const MIN_CHECK_PAUSE: Duration = Duration::from_secs(1);

/// Removes old data from the log and the checkpoint at regular times, because it contains names and
/// addresses of shoppers.
pub(crate) struct Compaction {
    every: Duration,
    last: Instant,
    /// At most one [`check_snapshot`].
    checking: JoinSet<()>,
}

impl Compaction {
    /// An entry stays in the log for up to three times `every`: until the next snapshot, until the
    /// purge after it, and until the purge after the last entry of the same file.
    pub(crate) fn new(every: Duration) -> Self {
        Self {
            every,
            last: Instant::now(),
            checking: JoinSet::new(),
        }
    }

    pub(crate) async fn step(&mut self, node: &RaftNode) {
        self.checking.try_join_next();
        if self.checking.is_empty() && node.snapshots.take_suspicion() {
            self.checking
                .spawn(check_snapshot(node.snapshots.clone(), node.shared.clone()));
        }
        let due_bytes =
            MIN_SNAPSHOT_LOG_BYTES.max(node.shared.snapshot_bytes.load(Ordering::Relaxed));
        let is_time = self.last.elapsed() >= self.every;
        // openraft ignores a request while it still completes the last snapshot, so repeat it.
        let is_requested = node.shared.snapshot_requested.load(Ordering::Relaxed);
        if !is_time
            && !is_requested
            && node.shared.bytes_since_snapshot.load(Ordering::Relaxed) <= due_bytes
        {
            return;
        }
        node.shared.write().replaced |= is_time;
        let purged = if is_time {
            node.purge_log_before_snapshot().await
        } else {
            Ok(())
        };
        self.last = if is_time { Instant::now() } else { self.last };
        if let Err(error) = purged.and(node.trigger_snapshot().await) {
            tracing::warn!(error, "cannot compact the log");
        }
    }
}

/// Requests a new snapshot if the newest one is damaged. An intact one stays, because a peer also
/// refuses a snapshot that does not fit on its disk.
async fn check_snapshot(snapshots: SnapshotDir, shared: Arc<SharedState>) {
    let began = Instant::now();
    let verify = move || snapshots.verify().map_err(io::Error::other);
    if let Err(error) = background::run("check-snapshot", verify).await {
        tracing::error!(%error, "cannot read the snapshot; writing a new one from memory. Check this node's disk");
        shared.snapshot_requested.store(true, Ordering::Relaxed);
    }
    sleep(MIN_CHECK_PAUSE.max(began.elapsed() * CHECK_PAUSE_FACTOR)).await;
}
