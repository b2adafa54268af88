//! The snapshots of a node. It keeps only the newest one.

use std::{
    collections::BTreeSet,
    fs, io,
    ops::Deref,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use tokio::sync::watch;
use tokio_util::io::StreamReader;

use super::{
    applied::Applied,
    damage::{damage, damaged},
    files,
    raft_types::{LogId, SnapshotMeta},
    snapshot_file::{self, SnapshotError},
};
use crate::{background, ledger::Frozen};

const DIRECTORY: &str = "snapshots";

pub(crate) fn newest_path(data_dir: &Path) -> io::Result<Option<PathBuf>> {
    Ok(files::list(&data_dir.join(DIRECTORY), "snapshot")?.pop())
}

/// Checks that the newest snapshot is intact, and has the entries up to `purged`. Changes nothing.
pub(super) fn check(data_dir: &Path, purged: Option<LogId>) -> io::Result<()> {
    let inspected = newest_path(data_dir)?.map(|path| snapshot_file::inspect(&path));
    let last = match inspected.transpose() {
        Ok(found) => found.map(|found| found.log_index),
        Err(error @ SnapshotError::Io { .. }) => return Err(io::Error::other(error)),
        Err(error) => return Err(damage(error)),
    };
    match purged {
        Some(LogId { index, .. }) if last < Some(index) => Err(damaged(
            &data_dir.join(DIRECTORY),
            format_args!(
                "it lacks the snapshot of the entries up to {index}, which the log no longer has"
            ),
        )),
        _ => Ok(()),
    }
}

/// The path of an unfinished snapshot. Deletes the file at the end, unless [`SnapshotDir::keep`]
/// has renamed it. Otherwise, each transfer that breaks off would leave a large file until the next
/// start.
#[derive(Debug)]
pub(crate) struct TemporaryFile(PathBuf);

impl Deref for TemporaryFile {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        // There may be no file.
        let _ = fs::remove_file(&self.0);
    }
}

/// A snapshot that openraft sends or installs.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFile {
    pub(crate) path: PathBuf,
    /// The content of a snapshot from a peer, until the node installs it.
    received: Arc<Mutex<Option<Applied>>>,
    /// Deletes the file of a snapshot from a peer if openraft does not install it.
    _temporary: Option<Arc<TemporaryFile>>,
    /// Counts in [`SnapshotDir::is_sending`] until it is dropped.
    pub(crate) transfer: Option<watch::Receiver<()>>,
    /// Set it if a transfer fails. See [`SnapshotDir::take_suspicion`].
    pub(crate) is_suspect: Arc<AtomicBool>,
}

impl SnapshotFile {
    fn new(path: PathBuf) -> Self {
        Self {
            path,
            received: Arc::default(),
            _temporary: None,
            transfer: None,
            is_suspect: Arc::default(),
        }
    }

    pub(crate) fn load(&self) -> io::Result<Applied> {
        let received = self
            .received
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take();
        received.map_or_else(
            || snapshot_file::load(&self.path).map_err(io::Error::other),
            Ok,
        )
    }
}

#[derive(Clone, Debug)]
pub(crate) struct SnapshotDir {
    directory: PathBuf,
    /// A new snapshot leaves this many bytes free on the disk, because the log needs them.
    min_free: u64,
    /// Each running transfer to a peer has a receiver.
    transfers: watch::Sender<()>,
    is_suspect: Arc<AtomicBool>,
    /// The newest snapshot that this process has written or read.
    known: Arc<Mutex<Option<SnapshotMeta>>>,
}

impl SnapshotDir {
    pub(crate) fn open(data_dir: &Path, min_free: u64) -> io::Result<Self> {
        let directory = data_dir.join(DIRECTORY);
        fs::create_dir_all(&directory)?;
        files::sync_dir(data_dir)?;
        // An earlier process did not finish these files.
        for file in files::list(&directory, "tmp")? {
            fs::remove_file(file)?;
        }
        Ok(Self {
            directory,
            min_free,
            transfers: watch::Sender::default(),
            is_suspect: Arc::default(),
            known: Arc::default(),
        })
    }

    /// Stands for the snapshot of a node that has none.
    pub(crate) fn missing(&self) -> SnapshotFile {
        SnapshotFile::new(self.directory.join("none"))
    }

    /// A new path for an unfinished snapshot.
    pub(crate) fn temporary(&self) -> TemporaryFile {
        TemporaryFile(self.directory.join(format!("{}.tmp", uuid::Uuid::new_v4())))
    }

    /// The same snapshot, which openraft sends to a peer.
    pub(crate) fn sent(&self, snapshot: SnapshotFile) -> SnapshotFile {
        SnapshotFile {
            transfer: Some(self.transfers.subscribe()),
            is_suspect: self.is_suspect.clone(),
            ..snapshot
        }
    }

    /// Returns true while openraft sends a snapshot to a peer.
    pub(crate) fn is_sending(&self) -> bool {
        self.transfers.receiver_count() > 0
    }

    /// Returns true if a transfer has failed since the last call. The reason may be a damaged file.
    pub(crate) fn take_suspicion(&self) -> bool {
        self.is_suspect.swap(false, Ordering::Relaxed)
    }

    /// Reads the whole newest snapshot, and checks it.
    pub(crate) fn verify(&self) -> Result<(), SnapshotError> {
        let newest = self.newest()?;
        newest.map_or(Ok(()), |(file, _)| {
            snapshot_file::inspect(&file.path).map(drop)
        })
    }

    /// Saves, syncs and checks a snapshot from a peer, if it fits on the disk.
    pub(crate) async fn receive(
        &self,
        chunks: impl Stream<Item = io::Result<Bytes>> + Unpin,
    ) -> io::Result<SnapshotFile> {
        let mut input = StreamReader::new(
            chunks.map(|chunk| files::check_space(&self.directory, self.min_free).and(chunk)),
        );
        let temporary = self.temporary();
        let mut file = tokio::fs::File::create(&*temporary).await?;
        tokio::io::copy(&mut input, &mut file).await?;
        file.sync_data().await?;
        self.check(temporary).await
    }

    /// Checks a snapshot from a peer. openraft stops a node that cannot install a snapshot, so
    /// openraft must only get valid ones.
    pub(crate) async fn check(&self, file: TemporaryFile) -> io::Result<SnapshotFile> {
        let unchecked = SnapshotFile::new(file.0.clone());
        let load = move || {
            let received = Arc::new(Mutex::new(Some(
                snapshot_file::load(&file).map_err(io::Error::other)?,
            )));
            Ok(SnapshotFile {
                received,
                _temporary: Some(Arc::new(file)),
                ..unchecked
            })
        };
        background::run_blocking(load).await
    }

    /// Writes a new snapshot.
    pub(crate) fn write(
        &self,
        frozen: &Frozen,
        used_node_ids: &BTreeSet<u64>,
        meta: &SnapshotMeta,
    ) -> io::Result<SnapshotFile> {
        fs::create_dir_all(&self.directory)?;
        let temporary = self.temporary();
        snapshot_file::write(&temporary, frozen, used_node_ids, meta, self.min_free)?;
        self.keep(&temporary, meta)
    }

    /// Gives a complete file its final name, and deletes older snapshots.
    pub(crate) fn keep(&self, temporary: &Path, meta: &SnapshotMeta) -> io::Result<SnapshotFile> {
        let path = self.directory.join(format!(
            "{:020}.snapshot",
            meta.last_log_id.map_or(0, |last| last.index)
        ));
        fs::rename(temporary, &path)?;
        files::sync_dir(&self.directory)?;
        self.remember(meta);
        for older in files::list(&self.directory, "snapshot")?
            .into_iter()
            .filter(|file| *file < path)
        {
            fs::remove_file(older)?;
        }
        Ok(SnapshotFile::new(path))
    }

    fn known(&self) -> MutexGuard<'_, Option<SnapshotMeta>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns false if a newer snapshot is known.
    fn remember(&self, meta: &SnapshotMeta) -> bool {
        let mut known = self.known();
        let is_newest = known
            .as_ref()
            .is_none_or(|known| known.last_log_id <= meta.last_log_id);
        if is_newest {
            *known = Some(meta.clone());
        }
        is_newest
    }

    /// The last entry of the newest snapshot, or 0. It comes from the name, so the file may be damaged.
    pub(super) fn newest_index(&self) -> io::Result<u64> {
        let newest = files::list(&self.directory, "snapshot")?.pop();
        let index = newest.and_then(|path| path.file_stem()?.to_str()?.parse().ok());
        Ok(index.unwrap_or(0))
    }

    /// The newest snapshot. Reads only its header.
    ///
    /// openraft would stop a running node whose snapshot is lost or unreadable, although the node can
    /// write another one. So it gets [`Self::missing`], whose transfer fails.
    pub(crate) fn newest(&self) -> Result<Option<(SnapshotFile, SnapshotMeta)>, SnapshotError> {
        let found = self.read_newest();
        if let Ok(Some((_, meta))) = &found
            && self.remember(meta)
        {
            return found;
        }
        let known = self.known().clone();
        known.map_or(found, |meta| Ok(Some((self.missing(), meta))))
    }

    fn read_newest(&self) -> Result<Option<(SnapshotFile, SnapshotMeta)>, SnapshotError> {
        let io_error = |source| SnapshotError::Io {
            path: self.directory.clone(),
            source,
        };
        let Some(path) = files::list(&self.directory, "snapshot")
            .map_err(io_error)?
            .pop()
        else {
            return Ok(None);
        };
        let meta = snapshot_file::meta(&path)?;
        Ok(Some((SnapshotFile::new(path), meta)))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::stream;
    use storefront_types::{CommandId, Quantity};
    use uuid::Uuid;

    use super::{snapshot_file::load, *};
    use crate::ledger::{Command, Inventory, LogTime};

    fn filled() -> Inventory {
        let mut inventory = Inventory::default();
        for n in 0..2_000_u32 {
            let command = Command::Receive {
                id: CommandId::new(Uuid::from_u128(u128::from(n))),
                sku: format!("sku-{n}").parse().unwrap(),
                location: "eu-1".parse().unwrap(),
                quantity: Quantity::new(n + 1).unwrap(),
            };
            inventory.apply(LogTime(1), &command);
        }
        inventory
    }

    fn written() -> (tempfile::TempDir, SnapshotDir, SnapshotFile, Inventory) {
        let folder = tempfile::tempdir().unwrap();
        let snapshots = SnapshotDir::open(folder.path(), 0).unwrap();
        let inventory = filled();
        let file = snapshots
            .write(
                &inventory.freeze(),
                &BTreeSet::from([7]),
                &SnapshotMeta::default(),
            )
            .unwrap();
        (folder, snapshots, file, inventory)
    }

    #[test]
    fn a_snapshot_can_be_read_and_so_can_one_of_the_previous_format() {
        let (_folder, snapshots, file, inventory) = written();
        let loaded = load(&file.path).unwrap();
        assert_eq!(loaded.inventory.state_hash(), inventory.state_hash());
        assert_eq!(loaded.used_node_ids, BTreeSet::from([7]));
        assert_eq!(snapshots.newest().unwrap().unwrap().0.path, file.path);
        snapshot_file::write_format_3(&file.path, &inventory.freeze()).unwrap();
        assert_eq!(
            load(&file.path).unwrap().inventory.state_hash(),
            inventory.state_hash()
        );
    }

    #[test]
    fn every_damage_is_found() {
        let (_folder, _, file, _) = written();
        let whole = fs::read(&file.path).unwrap();
        for at in (0..whole.len()).step_by(97) {
            let mut damaged = whole.clone();
            damaged[at] ^= 0x20;
            fs::write(&file.path, &damaged).unwrap();
            assert!(
                load(&file.path).is_err(),
                "a flipped bit at {at} was not found"
            );
        }
        fs::write(&file.path, &whole[..whole.len() - 9]).unwrap();
        assert!(matches!(
            load(&file.path),
            Err(SnapshotError::Truncated { .. })
        ));
        fs::write(&file.path, b"SFSNAP99 and more").unwrap();
        assert!(matches!(
            load(&file.path),
            Err(SnapshotError::UnknownFormat { .. })
        ));
    }

    #[tokio::test]
    async fn a_node_refuses_a_damaged_or_too_large_snapshot_and_deletes_one_that_it_does_not_install()
     {
        let (_folder, snapshots, file, _) = written();
        let files = || fs::read_dir(&snapshots.directory).unwrap().count();
        for (damage, min_free, is_valid) in [(0, 0, true), (1, 0, false), (0, u64::MAX, false)] {
            let mut bytes = fs::read(&file.path).unwrap();
            bytes[99] ^= damage;
            let receiver = SnapshotDir {
                min_free,
                ..snapshots.clone()
            };
            let received = receiver
                .receive(stream::iter([Ok(Bytes::from(bytes))]))
                .await;
            assert_eq!(
                received.is_ok(),
                is_valid,
                "a node that installs it would stop"
            );
            assert_eq!(
                files(),
                1 + usize::from(is_valid),
                "a node that installs it would stop"
            );
            drop(received);
            assert_eq!(files(), 1, "refused snapshots would fill the disk");
        }
    }

    #[test]
    fn a_snapshot_that_does_not_fit_leaves_no_file() {
        let (_folder, snapshots, file, inventory) = written();
        let full = SnapshotDir {
            min_free: u64::MAX,
            ..snapshots
        };
        assert!(
            full.write(
                &inventory.freeze(),
                &BTreeSet::new(),
                &SnapshotMeta::default()
            )
            .is_err()
        );
        let left: Vec<_> = fs::read_dir(&full.directory)
            .unwrap()
            .map(|file| file.unwrap().path())
            .collect();
        assert_eq!(left, [file.path]);
    }
}
