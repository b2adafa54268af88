//! Journals the changes to the files of the watched directory.

use std::{
    ffi::{c_int, c_void},
    fs::{self, File},
    io::{Read, Seek, SeekFrom},
    mem::ManuallyDrop,
    os::{
        fd::{AsRawFd, FromRawFd},
        unix::fs::{FileExt, MetadataExt},
    },
    path::{Path, PathBuf},
    sync::{
        Mutex, OnceLock, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
};

use crate::{
    journal::{JOURNAL, KEPT, Operation},
    real::real,
    switch::{STATE_VARIABLE, Switch, WATCHED_VARIABLE},
};

pub(crate) struct Watch {
    watched: PathBuf,
    state: PathBuf,
    journal: Mutex<File>,
    /// Number of entries in the journal.
    pub(crate) entries: AtomicUsize,
    /// Number of files that were saved in the state directory.
    kept: AtomicUsize,
}

static WATCH: OnceLock<Watch> = OnceLock::new();

pub(crate) fn start() -> Option<()> {
    WATCH.set(Watch::start()?).ok()
}

/// Returns `None` if no directory is watched.
pub(crate) fn watch() -> Option<&'static Watch> {
    WATCH.get()
}

/// Wraps the caller's descriptor, and does not close it on drop.
fn borrowed(fd: c_int) -> ManuallyDrop<File> {
    // SAFETY: the caller passed an open descriptor, and `ManuallyDrop` keeps it open.
    ManuallyDrop::new(unsafe { File::from_raw_fd(fd) })
}

impl Watch {
    fn start() -> Option<Self> {
        let watched = PathBuf::from(std::env::var_os(WATCHED_VARIABLE)?);
        let state = PathBuf::from(std::env::var_os(STATE_VARIABLE)?);
        let journal = File::options()
            .create(true)
            .append(true)
            .open(state.join(JOURNAL))
            .ok()?;
        // An earlier process that stopped cleanly left its entries. Continue their numbering.
        let bytes = fs::read(state.join(JOURNAL)).ok()?;
        let mut entries = 0;
        let mut rest = &bytes[..];
        while let Some((_, after)) = Operation::decode(rest) {
            entries += 1;
            rest = after;
        }
        let kept = AtomicUsize::new(entries);
        Some(Self {
            watched,
            state,
            journal: Mutex::new(journal),
            entries: AtomicUsize::new(entries),
            kept,
        })
    }

    pub(crate) fn is_below(&self, path: &str) -> bool {
        Path::new(path).starts_with(&self.watched)
    }

    pub(crate) fn is_watched(&self, fd: c_int) -> bool {
        fs::read_link(format!("/proc/self/fd/{fd}"))
            .is_ok_and(|path| path.starts_with(&self.watched))
    }

    fn add(&self, entry: &Operation) {
        if !Switch::Journal.is_on() {
            return;
        }
        let journal = self.journal.lock().unwrap_or_else(PoisonError::into_inner);
        let bytes = entry.encode();
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            // SAFETY: the slice is valid. This must be libc's own write: ours would journal the
            // journal.
            let written = unsafe {
                (real().write)(
                    journal.as_raw_fd(),
                    rest.as_ptr().cast::<c_void>(),
                    rest.len(),
                )
            };
            let Ok(written) = usize::try_from(written) else {
                std::process::abort()
            };
            rest = &rest[written..];
        }
        self.entries.fetch_add(1, Ordering::SeqCst);
    }

    /// Journals the bytes that a write of `length` bytes will replace. Without `offset`, the write
    /// begins at the descriptor's position.
    pub(crate) fn journal_write(&self, fd: c_int, offset: Option<u64>, length: usize) {
        if !Switch::Journal.is_on() {
            return;
        }
        let mut file = borrowed(fd);
        let Ok(metadata) = file.metadata() else {
            return;
        };
        let appends = fs::read_to_string(format!("/proc/self/fdinfo/{fd}"))
            .ok()
            .and_then(|info| {
                info.lines().find_map(|line| {
                    u32::from_str_radix(line.strip_prefix("flags:")?.trim(), 8).ok()
                })
            })
            .is_some_and(|flags| flags & 0o2000 != 0);
        let at = offset.unwrap_or_else(|| match appends {
            true => metadata.len(),
            false => file.seek(SeekFrom::Current(0)).unwrap_or(0),
        });
        let overlap = metadata.len().saturating_sub(at).min(length as u64);
        let mut before = vec![0; usize::try_from(overlap).unwrap_or(0)];
        // A write-only descriptor cannot be read, so open the file again.
        let path = format!("/proc/self/fd/{fd}");
        if !before.is_empty()
            && File::open(path)
                .and_then(|reader| reader.read_exact_at(&mut before, at))
                .is_err()
        {
            std::process::abort();
        }
        self.add(&Operation::Wrote {
            inode: metadata.ino(),
            offset: at,
            length: metadata.len(),
            before,
        });
    }

    pub(crate) fn journal_truncate(&self, fd: c_int, length: u64) {
        if !Switch::Journal.is_on() {
            return;
        }
        let Ok(metadata) = borrowed(fd).metadata() else {
            return;
        };
        let lost = metadata.len().saturating_sub(length);
        let mut before = vec![0; usize::try_from(lost).unwrap_or(0)];
        if lost > 0 {
            let reader = File::open(format!("/proc/self/fd/{fd}"));
            if reader
                .and_then(|reader| reader.read_exact_at(&mut before, length))
                .is_err()
            {
                std::process::abort();
            }
        }
        self.add(&Operation::Wrote {
            inode: metadata.ino(),
            offset: length,
            length: metadata.len(),
            before,
        });
    }

    pub(crate) fn journal_truncate_path(&self, path: &str) {
        if !Switch::Journal.is_on() {
            return;
        }
        let mut before = Vec::new();
        let Ok(mut file) = File::open(path) else {
            return;
        };
        let (Ok(metadata), Ok(_)) = (file.metadata(), file.read_to_end(&mut before)) else {
            return;
        };
        self.add(&Operation::Wrote {
            inode: metadata.ino(),
            offset: 0,
            length: metadata.len(),
            before,
        });
    }

    pub(crate) fn journal_sync(&self, fd: c_int, upto: usize) {
        if let Ok(metadata) = borrowed(fd).metadata() {
            self.add(&Operation::Synced {
                inode: metadata.ino(),
                upto,
            });
        }
    }

    /// Skips directories, because a file system with a journal writes their changes at the next
    /// sync.
    pub(crate) fn journal_failed_sync(&self, fd: c_int) {
        if let Some(metadata) = borrowed(fd).metadata().ok().filter(fs::Metadata::is_file) {
            self.add(&Operation::SyncFailed {
                inode: metadata.ino(),
            });
        }
    }

    fn directory_of(path: &str) -> u64 {
        let parent = Path::new(path)
            .parent()
            .and_then(|parent| fs::metadata(parent).ok());
        parent.map_or(0, |metadata| metadata.ino())
    }

    pub(crate) fn journal_create(&self, fd: c_int, path: &str) {
        if let Ok(metadata) = borrowed(fd).metadata() {
            let directory = Self::directory_of(path);
            self.add(&Operation::Created {
                inode: metadata.ino(),
                directory,
                path: path.to_owned(),
            });
        }
    }

    /// Hard-links a file into the state directory, so that its content survives a removal.
    fn keep(&self, path: &str) -> Option<String> {
        let name = format!(
            "{KEPT}{}-{}",
            std::process::id(),
            self.kept.fetch_add(1, Ordering::SeqCst)
        );
        fs::hard_link(path, self.state.join(&name))
            .ok()
            .map(|()| name)
    }

    pub(crate) fn journal_rename(&self, from: &str, to: &str) {
        if !Switch::Journal.is_on() {
            return;
        }
        let kept = self.keep(to).unwrap_or_else(|| "-".to_owned());
        self.add(&Operation::Renamed {
            directory: Self::directory_of(to),
            from: from.to_owned(),
            to: to.to_owned(),
            kept,
        });
    }

    pub(crate) fn journal_remove(&self, path: &str) {
        if !Switch::Journal.is_on() {
            return;
        }
        if let Some(kept) = self.keep(path) {
            self.add(&Operation::Removed {
                directory: Self::directory_of(path),
                path: path.to_owned(),
                kept,
            });
        }
    }
}
