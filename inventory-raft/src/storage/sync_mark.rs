//! The file `synced` records how many bytes of the log are synced. Without it, a log that has lost
//! its end would look like one whose last write was torn.
//!
//! The position counts all bytes that the log ever had. Truncations and purges are records too, so
//! it only grows, also while nothing updates this file. The mark may lag behind the log,
//! but is never ahead of it.

use std::{
    fs::File,
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, OnceLock, PoisonError, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use super::{damage::damaged, files};
use crate::background;

pub(crate) const FILE: &str = "synced";

/// Pause between two writes of the mark. Commits do not wait for them. The mark may lag by a second,
/// and this leaves half of it for the write.
const WRITE_INTERVAL: Duration = Duration::from_millis(500);

/// The position and its CRC-32, big-endian.
const COPY_BYTES: usize = 12;

/// Two copies, so that a flipped bit loses nothing. They share a sector, which a disk writes as a
/// whole or not at all.
fn encode(position: u64) -> Vec<u8> {
    let position = position.to_be_bytes();
    let checksum = crc32fast::hash(&position).to_be_bytes();
    [position.as_slice(), &checksum].concat().repeat(2)
}

fn decode(copy: &[u8]) -> Option<u64> {
    let (position, checksum) = copy.split_first_chunk()?;
    (crc32fast::hash(position).to_be_bytes() == checksum).then(|| u64::from_be_bytes(*position))
}

/// Returns `None` if there is no mark.
pub(super) fn read(data_dir: &Path) -> io::Result<Option<u64>> {
    let path = data_dir.join(FILE);
    let Some(bytes) = files::read_if_exists(&path)? else {
        return Ok(None);
    };
    let position = bytes.chunks(COPY_BYTES).filter_map(decode).max();
    position
        .map(Some)
        .ok_or_else(|| damaged(&path, "its checksum is wrong"))
}

/// Writes a new mark. The log must be synced up to `position`.
pub(super) fn create(data_dir: &Path, position: u64) -> io::Result<()> {
    files::replace(&data_dir.join(FILE), &encode(position))
}

/// The mark of an open log. Dropping it writes the last position.
pub(super) struct SyncMark {
    path: PathBuf,
    /// Stays open, because a burst of connections can use up the descriptors.
    file: File,
    synced: AtomicU64,
    /// The position in the file. Locked during a write.
    written: Mutex<u64>,
    /// Why a write in the background failed.
    failure: OnceLock<String>,
}

impl SyncMark {
    /// Starts the task that writes the mark.
    pub(super) fn start(data_dir: &Path) -> io::Result<Arc<Self>> {
        let path = data_dir.join(FILE);
        if !path.try_exists()? {
            create(data_dir, 0)?;
        }
        let mark = Arc::new(Self {
            file: File::options().write(true).open(&path)?,
            path,
            synced: AtomicU64::new(0),
            written: Mutex::new(0),
            failure: OnceLock::new(),
        });
        tokio::spawn(write_regularly(Arc::downgrade(&mark)));
        Ok(mark)
    }

    /// Call it after the log is synced up to `position`.
    pub(super) fn advance(&self, position: u64) {
        self.synced.fetch_max(position, Ordering::Relaxed);
    }

    /// # Errors
    /// The mark no longer follows the log, so the node must acknowledge nothing more.
    pub(super) fn ensure_works(&self) -> io::Result<()> {
        self.failure
            .get()
            .map_or(Ok(()), |failure| Err(io::Error::other(failure.clone())))
    }

    pub(super) async fn write(self: Arc<Self>) -> io::Result<()> {
        background::run_blocking(move || self.write_blocking()).await
    }

    /// Overwrites the file, which takes one sync and no free space.
    fn write_blocking(&self) -> io::Result<()> {
        let mut written = self.written.lock().unwrap_or_else(PoisonError::into_inner);
        let position = self.synced.load(Ordering::Relaxed);
        if position == *written {
            return Ok(());
        }
        let wrote = self.file.write_all_at(&encode(position), 0);
        let synced = wrote.and_then(|()| self.file.sync_data());
        synced.map_err(|error| files::naming(&self.path, &error))?;
        *written = position;
        Ok(())
    }
}

impl Drop for SyncMark {
    fn drop(&mut self) {
        if let Err(error) = self.write_blocking() {
            tracing::error!(%error, "cannot record how much of the log is synced");
        }
    }
}

async fn write_regularly(mark: Weak<SyncMark>) {
    loop {
        tokio::time::sleep(WRITE_INTERVAL).await;
        let Some(mark) = mark.upgrade() else { return };
        if let Err(error) = mark.clone().write().await {
            tracing::error!(%error, "cannot record how much of the log is synced, so this node stops at its next write");
            mark.failure.get_or_init(|| error.to_string());
            return;
        }
    }
}
