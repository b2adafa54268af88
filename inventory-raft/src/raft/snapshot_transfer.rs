//! Sends a snapshot to one peer in a task that outlasts openraft's attempts.
//!
//! openraft drops an attempt whenever the leader has no quorum for the length of its lease. If the
//! quorum needs this peer, and the snapshot itself delays the heartbeats on a slow link, a transfer
//! that began again each time would never end.

use std::{io, sync::atomic::Ordering};

use openraft::{
    error::{ReplicationClosed, StreamingError, Unreachable},
    raft::SnapshotResponse,
};
use tokio::task::JoinSet;

use super::state_machine::SnapshotOf;
use crate::storage::{LogId, TypeConfig};

/// Belongs to the link that openraft makes for one snapshot. Dropping it ends the transfer.
#[derive(Default)]
pub(crate) struct SnapshotTransfer {
    /// At most one task.
    running: JoinSet<io::Result<SnapshotResponse<TypeConfig>>>,
    /// The last entry in the snapshot that the task sends.
    last_log_id: Option<LogId>,
    is_retry: bool,
}

/// A copy of a link has no transfer, so the task's own copy cannot keep it alive.
impl Clone for SnapshotTransfer {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl SnapshotTransfer {
    /// Waits for the running transfer of this snapshot, or begins one with `begin`.
    pub(crate) async fn send<F>(
        &mut self,
        mut snapshot: SnapshotOf,
        cancel: impl Future<Output = ReplicationClosed>,
        begin: impl FnOnce(SnapshotOf) -> F,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>>
    where
        F: Future<Output = io::Result<SnapshotResponse<TypeConfig>>> + Send + 'static,
    {
        let is_suspect = snapshot.snapshot.is_suspect.clone();
        if self.running.is_empty() || self.last_log_id != snapshot.meta.last_log_id {
            // The peer may refuse this snapshot every time, so a retry does not delay the next one.
            if std::mem::replace(&mut self.is_retry, true) {
                snapshot.snapshot.transfer = None;
            }
            self.last_log_id = snapshot.meta.last_log_id;
            self.running = JoinSet::new();
            self.running.spawn(begin(snapshot));
        }
        tokio::select! {
            biased;
            Some(joined) = self.running.join_next() => {
                let sent = joined.map_err(io::Error::other).flatten();
                is_suspect.fetch_or(sent.is_err(), Ordering::Relaxed);
                sent.map_err(|error| StreamingError::Unreachable(Unreachable::new(&error)))
            }
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{future::pending, time::Duration};

    use tokio::time::{sleep, timeout};

    use super::*;
    use crate::storage::{SnapshotDir, SnapshotMeta, Vote};

    const TRANSFER: Duration = Duration::from_secs(3);
    const ATTEMPT: Duration = Duration::from_secs(2);

    #[tokio::test(start_paused = true)]
    async fn the_next_attempt_continues_the_transfer_only_of_the_same_snapshot() {
        let folder = tempfile::tempdir().unwrap();
        let snapshots = SnapshotDir::open(folder.path(), 0).unwrap();
        let vote = Vote::new(1, 1);
        let mut transfer = SnapshotTransfer::default();
        for (index, is_sent) in [(7, false), (8, false), (8, true), (8, false)] {
            let snapshot = SnapshotOf {
                meta: SnapshotMeta {
                    last_log_id: Some(LogId {
                        leader_id: vote.leader_id,
                        index,
                    }),
                    ..SnapshotMeta::default()
                },
                snapshot: snapshots.missing(),
            };
            let attempt = transfer.send(snapshot, pending(), move |_| async move {
                sleep(TRANSFER).await;
                Ok(SnapshotResponse::new(vote))
            });
            assert_eq!(timeout(ATTEMPT, attempt).await.is_ok(), is_sent);
        }
    }
}
