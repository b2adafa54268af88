//! Writes the ledger to its checkpoint. One thread collects what changed since the last round, and
//! another one with a low priority writes it.

use std::{
    io,
    sync::{Arc, mpsc},
    thread::{self, JoinHandle},
    time::Duration,
};

use super::state_machine::SharedState;
use crate::{background, storage::CheckpointStore};

/// Pause between two writes. A long pause merges the changes of a page into one write. A clean stop
/// then writes at most what changed in this time: about 300 MB at 200,000 commands a second.
const WRITE_INTERVAL: Duration = Duration::from_secs(10);

/// The running thread. If nothing calls `finish`, the checkpoint stays incomplete, and the next
/// start ignores it.
pub(super) struct Checkpointer {
    stop: mpsc::Sender<()>,
    thread: JoinHandle<io::Result<()>>,
}

impl Checkpointer {
    pub(super) fn start(shared: Arc<SharedState>, mut store: CheckpointStore) -> io::Result<Self> {
        let (stop, stopped) = mpsc::channel();
        let run = move || {
            loop {
                let waited = stopped.recv_timeout(WRITE_INTERVAL);
                if waited == Err(mpsc::RecvTimeoutError::Disconnected) {
                    return Ok(());
                }
                if let Err(error) = write(&shared, &mut store) {
                    tracing::error!(%error, "cannot write the checkpoint; the next start rebuilds the state from snapshot and log");
                    return Err(error);
                }
                if waited.is_ok() {
                    return store.close();
                }
            }
        };
        let thread = thread::Builder::new()
            .name("checkpointer".to_owned())
            .spawn(run)?;
        Ok(Self { stop, thread })
    }

    /// Writes the last changes, and marks the checkpoint as complete. Call it after Raft has
    /// stopped.
    pub(super) fn finish(self) -> io::Result<()> {
        // This fails if the thread has already ended. `join` then returns its error.
        let _ = self.stop.send(());
        self.thread
            .join()
            .map_err(|_| io::Error::other("the checkpointer panicked"))?
    }
}

fn write(shared: &SharedState, store: &mut CheckpointStore) -> io::Result<()> {
    let (changes, meta, replace) = {
        let mut applied = shared.write();
        shared.ensure_whole()?;
        let replace = std::mem::take(&mut applied.replaced);
        if replace {
            applied.inventory.mark_all();
        }
        (
            applied.inventory.take_changes(),
            applied.encode_meta()?,
            replace,
        )
    };
    if changes.is_empty() && !replace {
        return Ok(());
    }
    let write_pages = move || {
        background::lower_priority();
        store.write(changes.encode(), meta, replace)
    };
    let written = thread::scope(|scope| scope.spawn(write_pages).join());
    written.map_err(|_| io::Error::other("the database of the checkpoint panicked"))?
}

#[cfg(test)]
mod tests {
    use std::{
        fs,
        panic::{AssertUnwindSafe, catch_unwind},
        path::Path,
    };

    use storefront_types::{CommandId, Quantity, ReservationId, Sku};
    use uuid::Uuid;

    use super::*;
    use crate::{
        ledger::{Command, Line, LogTime},
        storage::{SnapshotDir, recover},
    };

    fn start(directory: &Path) -> (Arc<SharedState>, Checkpointer) {
        let (applied, store) =
            recover(directory, &SnapshotDir::open(directory, 0).unwrap()).unwrap();
        let shared = Arc::new(SharedState::new(applied));
        (shared.clone(), Checkpointer::start(shared, store).unwrap())
    }

    #[test]
    fn only_a_complete_checkpoint_counts() {
        let folder = tempfile::tempdir().unwrap();
        let is_complete = || folder.path().join("state/clean").exists();
        start(folder.path()).1.finish().unwrap();
        assert!(is_complete());
        let (shared, checkpointer) = start(folder.path());
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let _applied = shared.write();
            panic!("while the node applies an entry");
        }));
        assert!(panicked.is_err() && checkpointer.finish().is_err());
        assert!(
            !is_complete(),
            "the next start would trust a ledger that a panic interrupted"
        );
        let Checkpointer { stop, thread } = start(folder.path()).1;
        drop(stop);
        thread.join().unwrap().unwrap();
        assert!(
            !is_complete(),
            "the next start would trust an old checkpoint"
        );
    }

    #[test]
    fn a_replaced_checkpoint_has_the_whole_ledger_and_no_deleted_address() {
        let folder = tempfile::tempdir().unwrap();
        let load =
            || recover(folder.path(), &SnapshotDir::open(folder.path(), 0).unwrap()).unwrap();
        let (applied, mut store) = load();
        let shared = SharedState::new(applied);
        let id = ReservationId::new(Uuid::from_u128(2));
        let quantity = Quantity::new(1).unwrap();
        let sku: Sku = "cup".parse().unwrap();
        let location = "eu-1".parse().unwrap();
        let lines = vec![Line {
            sku: sku.clone(),
            quantity,
            locations: vec![],
            may_split: true,
        }];
        let receive = Command::Receive {
            id: CommandId::new(Uuid::from_u128(1)),
            sku,
            location,
            quantity,
        };
        let purchase = Command::Purchase {
            id,
            lines,
            memo: Some("Jane Doe".into()),
        };
        for command in [receive, purchase, Command::Acknowledge { ids: vec![id] }] {
            shared.write().inventory.apply(LogTime(1), &command);
            shared.write().replaced = matches!(command, Command::Acknowledge { .. });
            write(&shared, &mut store).unwrap();
        }
        store.close().unwrap();
        let file = folder.path().join("state/sled/db");
        // sled's threads release the lock a moment later. A real start is in another process.
        fs::File::open(&file).unwrap().lock().unwrap();
        let database = fs::read(file).unwrap();
        assert!(!database.windows(8).any(|bytes| bytes == b"Jane Doe"));
        assert_eq!(
            load().0.inventory.state_hash(),
            shared.read().inventory.state_hash()
        );
    }

    #[test]
    fn a_damaged_checkpoint_does_not_stop_the_start() {
        let folder = tempfile::tempdir().unwrap();
        start(folder.path()).1.finish().unwrap();
        let database = folder.path().join("state/sled/db");
        fs::write(
            &database,
            vec![0x5a; fs::metadata(&database).unwrap().len().try_into().unwrap()],
        )
        .unwrap();
        start(folder.path()).1.finish().unwrap();
    }
}
