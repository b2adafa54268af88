//! Checks the files of the log before the library opens them, because the library takes whatever it
//! finds for the whole log.
//!
//! The name of a file is the position of its first byte in the log, and its first record repeats the
//! state before it. The library writes that record only after it has synced the previous file. But
//! it creates the file before that, so empty files may follow the last records.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use raft_log::{RaftLogAction, WALRecord, chunked_wal::Config, codeq::Decode};

use super::{
    damage::damaged,
    files,
    log_store::{DIRECTORY, Record},
    raft_types::LogId,
    torn_write::is_torn,
};

/// A log that has everything that the node acknowledged.
#[derive(Default)]
pub(super) struct CheckedLog {
    /// The position after the last valid record.
    pub(super) end: u64,
    pub(super) purged: Option<LogId>,
    /// Files that have no record, or only purged entries.
    unused: Vec<PathBuf>,
    /// The file that may not be synced, with its valid records.
    last: Option<(PathBuf, Vec<u8>)>,
}

/// What consecutive files say about the entries of the log.
#[derive(Clone, Copy)]
struct Entries {
    /// The last entry that only earlier files have.
    earlier: Option<LogId>,
    purged: Option<LogId>,
}

/// Applies the valid records at the start of a file, and returns their size.
fn replay(file: &[u8], entries: &mut Option<Entries>) -> usize {
    let mut rest = file;
    loop {
        let valid = file.len() - rest.len();
        match (Record::decode(&mut rest), entries.as_mut()) {
            (Ok(WALRecord::Checkpoint(state)), None) => {
                *entries = Some(Entries {
                    earlier: state.last().map(|id| id.0),
                    purged: state.purged().map(|id| id.0),
                });
            }
            (Ok(WALRecord::Action(RaftLogAction::TruncateAfter(kept))), Some(entries)) => {
                entries.earlier = entries.earlier.min(kept.map(|id| id.0));
            }
            (Ok(WALRecord::Action(RaftLogAction::PurgeUpto(id))), Some(entries)) => {
                entries.purged = entries.purged.max(Some(id.0));
            }
            (Ok(_), Some(_)) => {}
            (Ok(_), None) | (Err(_), _) => return valid,
        }
    }
}

/// The files of the log in their order, each with the position of its first byte.
pub(crate) fn log_files(data_dir: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let with_start = |path: PathBuf| {
        let start = Config::parse_chunk_file_name(path.file_name()?.to_str()?).ok()?;
        Some((start, path))
    };
    let paths = files::list(&data_dir.join(DIRECTORY), "wal")?;
    Ok(paths.into_iter().filter_map(with_start).collect())
}

impl CheckedLog {
    /// Reads all records, and changes nothing. The log must reach the position `synced`.
    pub(super) fn read(data_dir: &Path, synced: u64) -> io::Result<Self> {
        let mut log = Self::default();
        let mut files = log_files(data_dir)?;
        let is_from_start = files.first().is_none_or(|(start, _)| *start == 0);
        while let Some((_, path)) = files.last()
            && files::read(path)?.iter().all(|byte| *byte == 0)
        {
            log.unused.extend(files.pop().map(|(_, path)| path));
        }
        // A crash during a purge may leave any of the purged files. So only the files after the last
        // break count, and the break matters only if entries before it are needed.
        let mut last_break = None;
        let mut first_used = 0;
        let mut entries = None;
        for (at, (start, path)) in files.iter().enumerate() {
            let mut bytes = files::read(path)?;
            let valid = replay(&bytes, &mut entries);
            log.end = start + valid as u64;
            let is_whole = valid == bytes.len();
            let bad_record =
                || damaged(path, format_args!("the record at byte {valid} is invalid"));
            match files.get(at + 1) {
                Some((next, _)) if is_whole && *next == log.end => {}
                Some((next, _)) => {
                    let end = log.end;
                    let gap =
                        format!("it ends at position {end}, but the next file begins at {next}");
                    last_break = Some(if is_whole {
                        damaged(path, gap)
                    } else {
                        bad_record()
                    });
                    first_used = at + 1;
                    entries = None;
                }
                None if !is_whole && !is_torn(&bytes, valid) => return Err(bad_record()),
                None if valid == 0 => log.unused.push(path.clone()),
                None => {
                    bytes.truncate(valid);
                    log.last = Some((path.clone(), bytes));
                }
            }
        }
        let directory = data_dir.join(DIRECTORY);
        let has_all_entries = match entries {
            Some(entries) => entries.earlier <= entries.purged,
            None => is_from_start && last_break.is_none(),
        };
        if !has_all_entries {
            return Err(
                last_break.unwrap_or_else(|| damaged(&directory, "its first records are missing"))
            );
        }
        if log.end < synced {
            let end = log.end;
            let short = format!("it ends at position {end}, but was synced up to {synced}");
            return Err(damaged(&directory, short));
        }
        log.purged = entries.and_then(|entries| entries.purged);
        log.unused
            .extend(files.drain(..first_used).map(|(_, path)| path));
        Ok(log)
    }

    /// Removes a torn write and the unused files. Afterwards, the log is synced up to its end.
    ///
    /// After a kill or a failed sync, the end of the log may exist only in the page cache. Raft
    /// acknowledges these entries to a leader without writing them again, and a power cut would then
    /// lose them. Another sync of the same file does not help: after a failed one, Linux considers the
    /// data as written. So this copies the last file.
    pub(super) fn repair(self, data_dir: &Path) -> io::Result<()> {
        let directory = data_dir.join(DIRECTORY);
        fs::create_dir_all(&directory)?;
        self.unused.iter().try_for_each(fs::remove_file)?;
        match &self.last {
            Some((path, records)) => files::replace(path, records),
            None => files::sync_dir(&directory),
        }
    }
}
