//! The ledger as openraft's state machine. The state is in memory, so `apply` never waits for a
//! disk.

#[cfg(feature = "simulation")]
use std::sync::OnceLock;
use std::{
    collections::BTreeSet,
    io,
    sync::{
        Arc, Mutex, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use futures_util::{Stream, StreamExt};
use openraft::{
    EntryPayload, OptionalSend, RaftSnapshotBuilder,
    storage::{EntryResponder, RaftStateMachine, Snapshot},
};
use tokio::time::Instant;

use super::{
    attempts::Attempts, change_feed::ChangeFeed, consistency_check::StateHashes,
    log_clock::LogClock,
};
use crate::{
    background,
    ledger::{Command, Frozen, Outcome},
    storage::{
        Applied, LogEntry, LogId, Membership, SnapshotDir, SnapshotFile, SnapshotMeta, TypeConfig,
    },
};

pub(crate) type Raft = openraft::Raft<TypeConfig, StateMachine>;

/// A simulation sees each entry that a node applies, with the state after it.
#[cfg(feature = "simulation")]
pub(crate) type ApplyObserver =
    Box<dyn Fn(&LogEntry, &[Command], &Applied, &[Outcome]) + Send + Sync>;

/// The ledger, and what requests need to know about it. Only log entries and snapshots change the
/// ledger.
pub(crate) struct SharedState {
    applied: RwLock<Applied>,
    /// The latest committed index from the leader, and when a quorum last confirmed one. An
    /// `Instant`, because the wall clock may jump.
    leader_commit: Mutex<(u64, Option<Instant>)>,
    pub(crate) feed: ChangeFeed,
    pub(crate) attempts: Attempts,
    pub(crate) log_clock: LogClock,
    /// The blank entry with which the latest leader began. It changes under the lock of `applied`.
    pub(super) first_of_leader: Mutex<Option<LogId>>,
    /// Bytes of commands applied since the last snapshot began.
    pub(super) bytes_since_snapshot: AtomicU64,
    /// Size of the last snapshot.
    pub(super) snapshot_bytes: AtomicU64,
    /// Take the next snapshot even while a peer receives the last one.
    pub(super) snapshot_requested: AtomicBool,
    /// Why the last snapshot failed, if it did.
    pub(crate) snapshot_error: Mutex<Option<String>>,
    pub(crate) state_hashes: Arc<StateHashes>,
    #[cfg(feature = "simulation")]
    pub(crate) observer: OnceLock<ApplyObserver>,
}

impl SharedState {
    pub(crate) fn new(applied: Applied) -> Self {
        Self {
            feed: ChangeFeed::new(applied.index()),
            applied: RwLock::new(applied),
            attempts: Attempts::default(),
            leader_commit: Mutex::default(),
            log_clock: LogClock::default(),
            first_of_leader: Mutex::default(),
            bytes_since_snapshot: AtomicU64::new(0),
            snapshot_bytes: AtomicU64::new(0),
            snapshot_requested: AtomicBool::new(false),
            snapshot_error: Mutex::default(),
            state_hashes: Arc::default(),
            #[cfg(feature = "simulation")]
            observer: OnceLock::new(),
        }
    }

    /// Records the leader's committed index, and when a quorum confirmed it.
    pub(super) fn record_leader_commit(&self, index: u64, confirmed: Option<Instant>) {
        let mut known = self
            .leader_commit
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        *known = (known.0.max(index), known.1.max(confirmed));
    }

    /// The committed index that the leader last sent, or 0.
    pub(crate) fn leader_commit(&self) -> u64 {
        self.leader_commit
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .0
    }

    /// The applied state has all changes up to this time, if the node knows one. `led` is the last time
    /// at which a quorum followed this node.
    pub(super) fn complete_until(&self, led: Option<Instant>) -> Option<Instant> {
        let applied = self.read();
        let (commit, confirmed) = *self
            .leader_commit
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        led.or(confirmed.filter(|_| applied.index() >= commit))
    }

    /// When a quorum last confirmed another leader that this node follows.
    pub(super) fn leader_confirmed(&self) -> Option<Instant> {
        self.leader_commit
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .1
    }

    /// Applies one log entry. Returns one outcome for each of its commands.
    ///
    /// # Errors
    /// The entry cannot be decoded. The node must stop.
    fn apply(&self, entry: &LogEntry) -> io::Result<Vec<Outcome>> {
        // Decode before taking the lock, so that readers do not wait for it.
        let (commands, attempts) = match &entry.payload {
            EntryPayload::Normal(batch) => batch.decode_with_attempts().map_err(|error| {
                io::Error::new(
                    io::ErrorKind::InvalidData,
                    format!("cannot apply entry {}: {error}", entry.log_id),
                )
            })?,
            EntryPayload::Blank | EntryPayload::Membership(_) => Default::default(),
        };
        let mut applied = self.write();
        let outcomes = match &entry.payload {
            EntryPayload::Blank => Vec::new(),
            EntryPayload::Normal(batch) => {
                self.bytes_since_snapshot
                    .fetch_add(batch.len() as u64, Ordering::Relaxed);
                applied.inventory.apply_entry(batch.time, &commands)
            }
            EntryPayload::Membership(membership) => {
                applied
                    .used_node_ids
                    .extend(membership.nodes().map(|(id, _)| *id));
                applied.membership = Membership::new(Some(entry.log_id), membership.clone());
                Vec::new()
            }
        };
        let is_new_leader = matches!(entry.payload, EntryPayload::Blank);
        if is_new_leader {
            let first = self.first_of_leader.lock();
            *first.unwrap_or_else(PoisonError::into_inner) = Some(entry.log_id);
        }
        self.log_clock
            .follow(applied.inventory.clock(), is_new_leader);
        if commands.contains(&Command::ComputeHash) {
            self.state_hashes
                .compute(entry.log_id.index, applied.inventory.freeze());
        }
        #[cfg(feature = "simulation")]
        if let Some(observe) = self.observer.get() {
            observe(entry, &commands, &applied, &outcomes);
        }
        // Publish under the lock. Otherwise a reader could see the new state first, and then get
        // the same change again.
        self.feed
            .publish(entry.log_id.index, applied.inventory.take_touched());
        // Last, so that an entry whose application panicked does not count as applied.
        applied.last_applied = Some(entry.log_id);
        drop(applied);
        for attempt in &attempts {
            self.attempts.applied(attempt, &commands, &outcomes);
        }
        Ok(outcomes)
    }

    /// Call it while you hold the lock.
    ///
    /// # Errors
    /// A panic may have interrupted a change of the ledger, so no task may store it.
    pub(super) fn ensure_whole(&self) -> io::Result<()> {
        let damaged = || io::Error::other("a panic interrupted a change of the ledger");
        if self.applied.is_poisoned() {
            Err(damaged())
        } else {
            Ok(())
        }
    }

    pub(crate) fn read(&self) -> RwLockReadGuard<'_, Applied> {
        self.applied.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn write(&self) -> RwLockWriteGuard<'_, Applied> {
        self.applied.write().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone)]
pub(crate) struct StateMachine {
    pub(super) shared: Arc<SharedState>,
    pub(super) snapshots: SnapshotDir,
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, Membership), io::Error> {
        let applied = self.shared.read();
        Ok((applied.last_applied, applied.membership.clone()))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let began = Instant::now();
            let outcomes = self.shared.apply(&entry)?;
            metrics::histogram!("inventory_apply_duration_seconds").record(began.elapsed());
            if let Some(responder) = responder {
                responder.send(outcomes);
            }
        }
        Ok(())
    }

    /// After a snapshot, openraft purges the log. A peer that still receives the last snapshot
    /// needs these entries next. So the node skips snapshots until the transfer ends, except those
    /// that an operator or [`super::Compaction`] requests.
    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let is_requested = self
            .shared
            .snapshot_requested
            .swap(false, Ordering::Relaxed);
        (force || is_requested || !self.snapshots.is_sending()).then(|| self.clone())
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        let received = snapshot.clone();
        let new = background::run_blocking(move || received.load()).await?;
        self.snapshots.keep(&snapshot.path, meta)?;
        let old = {
            let mut applied = self.shared.write();
            self.shared.feed.restart(new.index());
            tracing::info!(index = new.index(), "installed a snapshot");
            std::mem::replace(&mut *applied, new)
        };
        background::drop_in_background(old);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf>, io::Error> {
        let newest = self.snapshots.newest().map_err(io::Error::other)?;
        Ok(newest.map(|(snapshot, meta)| Snapshot {
            meta,
            snapshot: self.snapshots.sent(snapshot),
        }))
    }
}

pub(crate) type SnapshotOf = openraft::alias::SnapshotOf<TypeConfig, SnapshotFile>;

impl StateMachine {
    fn freeze(&self) -> io::Result<(Frozen, BTreeSet<u64>, SnapshotMeta)> {
        self.shared.bytes_since_snapshot.store(0, Ordering::Relaxed);
        let applied = self.shared.read();
        self.shared.ensure_whole()?;
        let meta = applied.snapshot_meta();
        Ok((
            applied.inventory.freeze(),
            applied.used_node_ids.clone(),
            meta,
        ))
    }

    fn write_snapshot(
        &self,
        (frozen, used_node_ids, meta): (Frozen, BTreeSet<u64>, SnapshotMeta),
    ) -> io::Result<SnapshotOf> {
        let began = Instant::now();
        let snapshot = self.snapshots.write(&frozen, &used_node_ids, &meta)?;
        self.shared
            .snapshot_bytes
            .store(std::fs::metadata(&snapshot.path)?.len(), Ordering::Relaxed);
        metrics::histogram!("inventory_snapshot_duration_seconds").record(began.elapsed());
        Ok(Snapshot { meta, snapshot })
    }
}

impl RaftSnapshotBuilder<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;

    /// openraft stops the node on an error here. So if the disk is full, return the last snapshot
    /// instead, and keep the log.
    async fn build_snapshot(&mut self) -> Result<SnapshotOf, io::Error> {
        let machine = self.clone();
        let frozen = self.freeze();
        let written = background::run("snapshot", move || machine.write_snapshot(frozen?)).await;
        let failed = written.as_ref().err().map(ToString::to_string);
        self.shared
            .snapshot_error
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone_from(&failed);
        let Some(error) = failed else { return written };
        self.shared.ensure_whole()?;
        tracing::warn!(error, "skipped a snapshot; the log keeps its entries");
        let last = self.get_current_snapshot().await?;
        // openraft ignores a snapshot that is not newer than the last one.
        Ok(last.unwrap_or_else(|| Snapshot {
            meta: SnapshotMeta::default(),
            snapshot: self.snapshots.missing(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use test_support::eventually;

    use super::*;
    use crate::{raft::RaftNode, storage::DataDir};

    /// The files are those of a node that was killed after a snapshot and more entries.
    #[tokio::test]
    async fn a_node_starts_with_the_files_of_the_previous_release() {
        let folder = tempfile::tempdir().unwrap();
        let files = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/previous-release/.");
        let copied = std::process::Command::new("cp")
            .args(["--recursive", files])
            .arg(folder.path())
            .status();
        assert!(copied.unwrap().success());
        DataDir::open(folder.path(), "test", 1).unwrap();
        let node = RaftNode::alone(folder.path()).await;
        eventually("the node to lead", async || {
            node.ensure_linearizable().await.ok()
        })
        .await;
        let stock = node
            .shared
            .read()
            .inventory
            .stock(&"cup".parse().unwrap())
            .unwrap()
            .clone();
        assert_eq!(stock.on_hand(), 7);
        assert_eq!(stock.reserved(), 3);
        assert_eq!(stock.totals.sold, 3);
    }

    #[tokio::test]
    async fn a_ledger_that_a_panic_interrupted_gets_no_snapshot() {
        let folder = tempfile::tempdir().unwrap();
        let snapshots = SnapshotDir::open(folder.path(), 0).unwrap();
        let mut machine = StateMachine {
            shared: Arc::new(SharedState::new(Applied::default())),
            snapshots,
        };
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let _applied = machine.shared.write();
            panic!("while the node applies an entry");
        }));
        assert!(panicked.is_err() && machine.build_snapshot().await.is_err());
        assert!(
            machine.snapshots.newest().unwrap().is_none(),
            "the next start would trust it"
        );
    }
}
