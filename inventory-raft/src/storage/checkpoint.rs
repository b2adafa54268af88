//! A copy of the ledger in sled, so that a start after a clean stop needs no replay.
//!
//! sled's `flush` does not sync on Linux, so `close` syncs its files. A node ignores the checkpoint
//! unless it was closed.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use uuid::Uuid;

use super::{
    files::{sync_dir, sync_tree},
    limits::{CHECKPOINT_BATCH_BYTES, CHECKPOINT_CACHE_BYTES},
};
use crate::ledger::StoredPage;

pub(super) const DIRECTORY: &str = "state";

/// This file exists from a clean stop to the next start.
const CLEAN_MARKER: &str = "clean";

/// Has the position in the log. Ledger records use other keys, which begin with 1 or more.
const META_KEY: [u8; 1] = [0];

pub(crate) struct CheckpointStore {
    directory: PathBuf,
    /// The directory of the database. A clean stop renames it to `sled`.
    path: PathBuf,
    db: sled::Db,
}

/// Content of a checkpoint.
pub(super) struct Stored {
    pub(super) meta: Vec<u8>,
    pub(super) pages: Vec<StoredPage>,
}

/// Returns true if the node stopped cleanly, and so has a complete checkpoint.
pub(super) fn exists(data_dir: &Path) -> bool {
    data_dir.join(DIRECTORY).join(CLEAN_MARKER).exists()
}

fn open_database(path: &Path) -> io::Result<sled::Db> {
    let config = sled::Config::new()
        .path(path)
        .cache_capacity(CHECKPOINT_CACHE_BYTES)
        .flush_every_ms(None);
    config.open().map_err(io::Error::other)
}

impl CheckpointStore {
    /// Opens the store. Returns no content after an unclean stop.
    pub(super) fn open(directory: &Path) -> io::Result<(Self, Option<Stored>)> {
        let marker = directory.join(CLEAN_MARKER);
        let path = directory.join("sled");
        let is_clean = marker.exists();
        if !is_clean && directory.exists() {
            tracing::info!(
                "the last stop was not clean; rebuilding the state from snapshot and log"
            );
            fs::remove_dir_all(directory)?;
        }
        fs::create_dir_all(directory)?;
        let store = Self {
            directory: directory.to_owned(),
            db: open_database(&path)?,
            path,
        };
        if !is_clean {
            return Ok((store, None));
        }
        let stored = store.read_all()?;
        fs::remove_file(&marker)?;
        sync_dir(directory)?;
        Ok((store, stored))
    }

    fn read_all(&self) -> io::Result<Option<Stored>> {
        let mut stored = Stored {
            meta: Vec::new(),
            pages: Vec::new(),
        };
        for record in self.db.iter() {
            let (key, value) = record.map_err(io::Error::other)?;
            match key[..] == META_KEY {
                true => stored.meta = value.to_vec(),
                false => stored.pages.push((key.to_vec(), value.to_vec())),
            }
        }
        Ok((!stored.meta.is_empty()).then_some(stored))
    }

    /// Writes changed pages and their position in the log. `replace` first deletes all pages.
    pub(crate) fn write(
        &mut self,
        pages: impl Iterator<Item = StoredPage>,
        meta: Vec<u8>,
        replace: bool,
    ) -> io::Result<()> {
        if replace && !self.db.is_empty() {
            // sled keeps deleted data in its files. It may also delete files of the old database
            // later, so the new one needs another path.
            let path = self.directory.join(Uuid::new_v4().to_string());
            self.db = open_database(&path)?;
            fs::remove_dir_all(std::mem::replace(&mut self.path, path))?;
        }
        let mut rest = pages.peekable();
        while rest.peek().is_some() {
            let mut batch = sled::Batch::default();
            let mut bytes = 0;
            while let Some((key, value)) = rest.next_if(|_| bytes < CHECKPOINT_BATCH_BYTES) {
                bytes += value.len();
                batch.insert(key, value);
            }
            self.db.apply_batch(batch).map_err(io::Error::other)?;
            self.db.flush().map_err(io::Error::other)?;
        }
        self.db.insert(META_KEY, meta).map_err(io::Error::other)?;
        self.db.flush().map(drop).map_err(io::Error::other)
    }

    /// Syncs everything, and marks the checkpoint as complete.
    pub(crate) fn close(self) -> io::Result<()> {
        let Self {
            directory,
            path,
            db,
        } = self;
        db.flush().map_err(io::Error::other)?;
        drop(db);
        fs::rename(path, directory.join("sled"))?;
        sync_tree(&directory.join("sled"))?;
        File::create(directory.join(CLEAN_MARKER))?.sync_all()?;
        sync_dir(&directory)
    }
}
