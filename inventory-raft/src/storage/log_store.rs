//! The Raft log and vote, in the files of the `raft-log` crate.
//!
//! A callback reports an append as stored only after `fdatasync`. If a sync fails, openraft stops,
//! and so does the process.

use std::{
    fmt::Debug,
    fs, io,
    ops::{Bound, RangeBounds},
    path::Path,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
    time::{Duration, Instant},
};

use openraft::{
    OptionalSend, RaftLogReader,
    storage::{IOFlushed, LogState, RaftLogStorage},
    type_config::TypeConfigExt,
};
use raft_log::{
    Callback, Config, RaftLog, RaftLogRecord, Types, api::raft_log_writer::RaftLogWriter,
    codeq::Span,
};

use super::{
    damage::damaged,
    format::Coded,
    limits::{LOG_CACHE_BYTES, LOG_FILE_BYTES, LOG_FILE_RECORDS, MAX_APPEND_BYTES},
    raft_types::{LogEntry, LogId, Payload, TypeConfig, Vote},
    sync_mark::SyncMark,
};

pub(super) const DIRECTORY: &str = "log";

/// Longest wait of a committed index for the next entry, which is written with it.
const COMMITTED_DELAY: Duration = Duration::from_millis(100);

/// Time limit of a read for an append request. Old entries come from the disk, and appends wait
/// until the read ends. A follower gets up to 32 requests in a round trip, so short reads keep the
/// disk busy for round trips of up to 160 ms.
const MAX_READ: Duration = Duration::from_millis(5);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogTypes;

impl Types for LogTypes {
    type LogId = Coded<LogId>;
    type LogPayload = Coded<Payload>;
    type Vote = Coded<Vote>;
    type Callback = Flushed;
    type UserData = String;

    fn log_index(log_id: &Self::LogId) -> u64 {
        log_id.0.index
    }

    fn payload_size(payload: &Self::LogPayload) -> u64 {
        payload_bytes(&payload.0)
    }
}

pub(super) type Record = RaftLogRecord<LogTypes>;

fn payload_bytes(payload: &Payload) -> u64 {
    match payload {
        Payload::Normal(entry) => 128 + entry.len() as u64,
        _ => 256,
    }
}

/// Reports that a write is synced.
pub(crate) struct Flushed {
    done: IOFlushed<TypeConfig>,
    began: Instant,
    /// The position in the log after the write.
    end: u64,
    mark: Arc<SyncMark>,
}

impl Callback for Flushed {
    fn send(self, result: Result<(), io::Error>) {
        metrics::histogram!("inventory_log_sync_duration_seconds").record(self.began.elapsed());
        match &result {
            Ok(()) => self.mark.advance(self.end),
            Err(error) => tracing::error!(%error, "cannot sync the log, so this node stops"),
        }
        self.done.io_completed(result);
    }
}

/// A simulation decides when the log is synced up to a position.
#[cfg(feature = "simulation")]
type SimulatedSync = Arc<dyn Fn(u64, Flushed) + Send + Sync>;

/// openraft's core writes to the log, and its replication tasks read from it.
#[derive(Clone)]
pub(crate) struct LogStore {
    log: Arc<Mutex<RaftLog<LogTypes>>>,
    mark: Arc<SyncMark>,
    pub(crate) max_read: Duration,
    #[cfg(feature = "simulation")]
    pub(crate) simulated_sync: Option<SimulatedSync>,
}

impl LogStore {
    /// Opens a log that [`super::DataDir::open`] has checked.
    pub(crate) fn open(data_dir: &Path) -> io::Result<Self> {
        Self::with_files_of(LOG_FILE_RECORDS, data_dir)
    }

    /// Opens a log that begins a new file after this many records.
    pub(crate) fn with_files_of(records: usize, data_dir: &Path) -> io::Result<Self> {
        let directory = &data_dir.join(DIRECTORY);
        fs::create_dir_all(directory)?;
        let mut config = Config::new(directory.display());
        config.wal.chunk_max_size = Some(LOG_FILE_BYTES);
        config.wal.chunk_max_records = Some(records);
        config.wal.truncate_incomplete_record = Some(false);
        // The batcher already collects commands in entries, so a wait for more entries only delays
        // them.
        config.wal.flush_batch_wait = Some(Duration::ZERO);
        config.log_cache_capacity = Some(LOG_CACHE_BYTES);
        let log = RaftLog::open(Arc::new(config))?;
        Ok(Self {
            log: Arc::new(Mutex::new(log)),
            mark: SyncMark::start(data_dir)?,
            max_read: MAX_READ,
            #[cfg(feature = "simulation")]
            simulated_sync: None,
        })
    }

    /// Makes an empty log for a node that starts from a snapshot, which has the entries up to `last`.
    /// Its first election has a later term than `vote`.
    pub(super) async fn begin_after(
        data_dir: &Path,
        last: Option<LogId>,
        vote: Vote,
    ) -> io::Result<()> {
        let begin = |log: &mut RaftLog<LogTypes>| {
            log.save_vote(Coded(vote))?;
            last.map_or(Ok(()), |last| log.purge(Coded(last)).map(drop))
        };
        Self::open(data_dir)?.synced(begin).await
    }

    /// Deletes the files of a purge whose simulated sync is complete.
    #[cfg(feature = "simulation")]
    pub(crate) fn delete_purged_files(&self) -> io::Result<()> {
        self.lock().flush(true, None)
    }

    fn lock(&self) -> MutexGuard<'_, RaftLog<LogTypes>> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins to sync the log, which ends at the position `end`.
    fn flush(
        &self,
        log: &mut RaftLog<LogTypes>,
        end: u64,
        done: IOFlushed<TypeConfig>,
    ) -> io::Result<()> {
        self.mark.ensure_works()?;
        let flushed = Flushed {
            done,
            began: Instant::now(),
            end,
            mark: self.mark.clone(),
        };
        #[cfg(feature = "simulation")]
        if let Some(sync) = &self.simulated_sync {
            sync(end, flushed);
            return Ok(());
        }
        log.flush(true, Some(flushed))
    }

    /// Writes, and waits for the sync and the mark. Only rare writes can afford both.
    async fn synced(
        &self,
        write: impl FnOnce(&mut RaftLog<LogTypes>) -> io::Result<()> + Send,
    ) -> io::Result<()> {
        let (sender, synced) = TypeConfig::oneshot();
        {
            let mut log = self.lock();
            write(&mut log)?;
            let end = log.stat().open_chunk.global_end;
            self.flush(&mut log, end, IOFlushed::signal(sender))?;
        }
        synced
            .await
            .map_err(|_| io::Error::other("the log's writer has stopped"))??;
        self.mark.clone().write().await
    }
}

/// Writes the committed index if no entry follows. Without it, a restarted cluster would show an
/// older state until there is a leader.
async fn write_later(log: Weak<Mutex<RaftLog<LogTypes>>>) {
    tokio::time::sleep(COMMITTED_DELAY).await;
    let Some(strong) = log.upgrade() else { return };
    drop(log);
    // If the log's writer has stopped, the next entry reports it.
    let _ = strong
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .flush(false, None);
}

/// Begins a new file by filling the current one with votes. The library deletes only whole files,
/// so purged entries would otherwise stay on the disk of a quiet shop for months.
fn finish_file(log: &mut RaftLog<LogTypes>) -> io::Result<()> {
    let Some(vote) = log.log_state().vote().cloned() else {
        return Ok(());
    };
    for _ in log.stat().open_chunk.records_count..log.config().wal.chunk_max_records() as u64 {
        log.save_vote(vote.clone())?;
    }
    Ok(())
}

/// Old entries come from the disk. If one has a wrong checksum, openraft stops, and so does the
/// process.
fn read(log: &RaftLog<LogTypes>, from: u64, to: u64) -> impl Iterator<Item = io::Result<LogEntry>> {
    log.read(from, to).map(move |read| match read {
        Ok((Coded(log_id), Coded(payload))) => Ok(LogEntry { log_id, payload }),
        Err(error) => Err(damaged(Path::new(&log.config().wal.dir), error)),
    })
}

/// The entries from `start` that fit into one append request, but at least one. Stops reading after
/// `time`.
///
/// Returns no entries if the one at `start` is deleted. openraft may still ask for it, in a request
/// that it has given up. It would then send the later entries to a follower that lacks this one.
fn limit_append(
    start: u64,
    entries: impl Iterator<Item = io::Result<LogEntry>>,
    time: Duration,
) -> io::Result<Vec<LogEntry>> {
    let mut limited = Vec::new();
    let mut bytes = 0;
    let began = Instant::now();
    for entry in entries {
        let entry = entry?;
        if limited.is_empty() && entry.log_id.index != start {
            break;
        }
        bytes += payload_bytes(&entry.payload);
        if bytes > MAX_APPEND_BYTES as u64 && !limited.is_empty() {
            break;
        }
        limited.push(entry);
        if began.elapsed() >= time {
            break;
        }
    }
    Ok(limited)
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<LogEntry>, io::Error> {
        let from = match range.start_bound() {
            Bound::Included(from) => *from,
            Bound::Excluded(before) => before + 1,
            Bound::Unbounded => 0,
        };
        let to = match range.end_bound() {
            Bound::Included(last) => last + 1,
            Bound::Excluded(to) => *to,
            Bound::Unbounded => u64::MAX,
        };
        read(&self.lock(), from, to).collect()
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.lock().log_state().vote().map(|vote| vote.0))
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<LogEntry>, io::Error> {
        let limited = limit_append(start, read(&self.lock(), start, end), self.max_read)?;
        if (limited.len() as u64) < end - start {
            // openraft asks for the rest at once. Let waiting appends go first.
            tokio::task::yield_now().await;
        }
        Ok(limited)
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let log = self.lock();
        let state = log.log_state();
        let purged = state.purged().map(|id| id.0);
        Ok(LogState {
            last_purged_log_id: purged,
            last_log_id: state.last().map(|id| id.0).or(purged),
        })
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let vote = Coded(*vote);
        self.synced(|log| log.save_vote(vote).map(drop)).await
    }

    /// Leaves the write to the next append or vote, which saves a system call. A crash may lose the
    /// index, but the leader sends it again. In the file, the index comes after the entries that it
    /// covers.
    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        let Some(committed) = committed.map(Coded) else {
            return Ok(());
        };
        let mut log = self.lock();
        let is_news = log.log_state().committed() < Some(&committed);
        if is_news && log.log_state().last() >= Some(&committed) {
            log.commit(committed)?;
            // Only a waiting task has a weak reference. It writes this index, too.
            if Arc::weak_count(&self.log) == 0 {
                tokio::spawn(write_later(Arc::downgrade(&self.log)));
            }
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.lock().log_state().committed().map(|id| id.0))
    }

    async fn append<I>(
        &mut self,
        entries: I,
        callback: IOFlushed<TypeConfig>,
    ) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<_> = entries
            .into_iter()
            .map(|entry| (Coded(entry.log_id), Coded(entry.payload)))
            .collect();
        let mut log = self.lock();
        let end = log.append(entries)?.end().0;
        self.flush(&mut log, end, callback)
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> Result<(), io::Error> {
        let after = |log_id: Option<LogId>| log_id.map_or(0, |last| last.index + 1);
        if after(last_log_id) >= after(self.get_log_state().await?.last_log_id) {
            return Ok(());
        }
        self.synced(|log| log.truncate(after(last_log_id)).map(drop))
            .await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        self.synced(|log| {
            log.purge(Coded(log_id))?;
            finish_file(log)
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn blank(index: u64) -> LogEntry {
        LogEntry {
            log_id: LogId {
                leader_id: Vote::new(1, 1).leader_id,
                index,
            },
            payload: Payload::Blank,
        }
    }

    #[tokio::test]
    async fn a_slow_read_ends_early_because_appends_wait_for_it() {
        let folder = tempfile::tempdir().unwrap();
        let mut log = LogStore {
            max_read: Duration::ZERO,
            ..LogStore::open(folder.path()).unwrap()
        };
        log.append((0..3).map(blank), IOFlushed::noop())
            .await
            .unwrap();
        assert_eq!(log.limited_get_log_entries(1, 3).await.unwrap(), [blank(1)]);
    }

    #[tokio::test]
    async fn followers_get_no_entries_after_a_deleted_one() {
        let folder = tempfile::tempdir().unwrap();
        let mut log = LogStore::open(folder.path()).unwrap();
        log.append((0..3).map(blank), IOFlushed::noop())
            .await
            .unwrap();
        log.purge(blank(1).log_id).await.unwrap();
        assert_eq!(log.limited_get_log_entries(1, 3).await.unwrap(), []);
        assert_eq!(log.limited_get_log_entries(2, 3).await.unwrap(), [blank(2)]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_committed_index_is_written_with_the_next_entry_or_soon() {
        let folder = tempfile::tempdir().unwrap();
        let mut log = LogStore::open(folder.path()).unwrap();
        let size = |log: &LogStore| -> u64 {
            log.lock().wait_worker_idle().unwrap();
            let files = std::fs::read_dir(folder.path().join("log")).unwrap();
            files
                .map(|file| file.unwrap().metadata().unwrap().len())
                .sum()
        };
        let empty = size(&log);
        log.append([blank(0)], IOFlushed::noop()).await.unwrap();
        let one = size(&log);
        log.save_committed(Some(blank(0).log_id)).await.unwrap();
        assert_eq!(
            size(&log),
            one,
            "the committed index has its own system call"
        );
        log.append([blank(1)], IOFlushed::noop()).await.unwrap();
        let two = size(&log);
        assert!(two - one > one - empty, "the file has no committed index");
        log.save_committed(Some(blank(1).log_id)).await.unwrap();
        tokio::time::sleep(2 * COMMITTED_DELAY).await;
        assert!(size(&log) > two, "a quiet shop has no last committed index");
    }
}
