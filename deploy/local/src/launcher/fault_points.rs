//! Fault points of an inventory node: its disk and its clock.
//!
//! The switches are files, so a node that restarts keeps its faults.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use crate::{config::topology_dir::TopologyDir, launcher::build::disk_faults_library};

/// Switches of the library in `chaos/disk-faults`. While such a file exists, writes fail with
/// ENOSPC or syncs with EIO.
const FULL: &str = "full";
const SYNC_FAILS: &str = "sync-fails";

pub(crate) struct FaultPoints {
    directory: PathBuf,
}

/// Creates or deletes a file. Deleting a missing file succeeds.
fn set(file: &Path, exists: bool) -> io::Result<()> {
    match exists {
        true => File::create(file).map(drop),
        false => fs::remove_file(file).or_else(|error| {
            if error.kind() == io::ErrorKind::NotFound {
                Ok(())
            } else {
                Err(error)
            }
        }),
    }
}

impl FaultPoints {
    pub(crate) fn of(dir: &TopologyDir, process: &str) -> Self {
        Self {
            directory: dir.data_of("fault-points").join(process),
        }
    }

    /// Contains the clock's offset in milliseconds. Without the file, the clock is right.
    pub(crate) fn clock_file(&self) -> PathBuf {
        self.directory.join("clock-offset-ms")
    }

    fn disk(&self) -> PathBuf {
        self.directory.join("disk")
    }

    /// Heals disk and clock, and returns the environment that loads the disk's fault points into a
    /// process with the data directory `data`.
    pub(crate) fn environment(&self, data: &Path) -> anyhow::Result<Vec<(&'static str, String)>> {
        fs::create_dir_all(data)?;
        fs::create_dir_all(self.disk())?;
        self.set_full(false)?;
        self.set_sync_fails(false)?;
        self.set_clock(0)?;
        let text = |path: PathBuf| path.to_string_lossy().into_owned();
        Ok(vec![
            ("LD_PRELOAD", text(disk_faults_library()?)),
            ("DISK_FAULTS_WATCHED", text(data.canonicalize()?)),
            ("DISK_FAULTS_STATE", text(self.disk().canonicalize()?)),
            // The journal serves only to undo unsynced writes, which no fault of a topology does.
            ("DISK_FAULTS_NO_JOURNAL", "1".to_owned()),
        ])
    }

    pub(crate) fn set_full(&self, full: bool) -> io::Result<()> {
        set(&self.disk().join(FULL), full)
    }

    pub(crate) fn set_sync_fails(&self, fails: bool) -> io::Result<()> {
        set(&self.disk().join(SYNC_FAILS), fails)
    }

    pub(crate) fn set_clock(&self, offset_ms: i64) -> io::Result<()> {
        let file = self.clock_file();
        if offset_ms == 0 {
            return set(&file, false);
        }
        // The rename keeps the node from reading half a number.
        let written = file.with_extension("new");
        fs::write(&written, offset_ms.to_string())?;
        fs::rename(written, file)
    }
}
