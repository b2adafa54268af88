//! The log of production, in real files. A simulated disk decides when they count as synced.

use std::{fmt::Debug, io, ops::RangeBounds, path::Path, sync::Arc, time::Duration};

use openraft::{
    EntryPayload, OptionalSend, RaftLogReader,
    storage::{IOFlushed, LogState, RaftLogStorage},
};
use raft_log::Callback;

use super::interface::{Journal, Position, StoredVote, WrittenEntry};
use crate::storage::{Flushed, LogEntry, LogId, LogStore, TypeConfig, Vote};

/// So few that a short run has many files.
const FILE_RECORDS: usize = 100;

pub(super) fn stored(vote: &Vote) -> StoredVote {
    (vote.leader_id.term, vote.leader_id.node_id, vote.committed)
}

fn position(log_id: LogId) -> Position {
    Position {
        index: log_id.index,
        term: log_id.leader_id.term,
        leader: log_id.leader_id.node_id,
    }
}

/// The same position has the same content in every log.
pub(super) fn identify(entry: &LogEntry) -> WrittenEntry {
    // This cannot fail for an entry that came from a log.
    let content = postcard::to_vec(entry).unwrap_or_default();
    WrittenEntry {
        position: position(entry.log_id),
        content: *blake3::hash(&content).as_bytes(),
        voters: match &entry.payload {
            EntryPayload::Membership(members) => Some(members.get_joint_config().clone()),
            EntryPayload::Blank | EntryPayload::Normal(_) => None,
        },
    }
}

#[derive(Clone)]
pub(super) struct JournalLog {
    log: LogStore,
    journal: Arc<dyn Journal>,
}

impl JournalLog {
    pub(super) async fn open(data_dir: &Path, journal: Arc<dyn Journal>) -> io::Result<Self> {
        let mut log = LogStore::with_files_of(FILE_RECORDS, data_dir)?;
        let disk = journal.clone();
        log.simulated_sync = Some(Arc::new(move |end, flushed: Flushed| {
            disk.sync(end, Box::new(|result| flushed.send(result)));
        }));
        let last = log.get_log_state().await?.last_log_id.map(position);
        journal.opened(log.read_vote().await?.as_ref().map(stored), last)?;
        Ok(Self { log, journal })
    }
}

impl RaftLogReader<TypeConfig> for JournalLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<LogEntry>, io::Error> {
        self.log.try_get_log_entries(range).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        self.log.read_vote().await
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<LogEntry>, io::Error> {
        // Real time must not matter. Some requests get only one entry, as if the next one were too
        // large. Memos of 30 kB never fill a request.
        self.log.max_read = if start.is_multiple_of(5) {
            Duration::ZERO
        } else {
            Duration::MAX
        };
        self.log.limited_get_log_entries(start, end).await
    }
}

impl RaftLogStorage<TypeConfig> for JournalLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        self.log.get_log_state().await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.journal.voted(stored(vote));
        if self.journal.drops_votes() {
            return Ok(());
        }
        self.log.save_vote(vote).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        self.log.save_committed(committed).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        self.log.read_committed().await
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
        let entries: Vec<_> = entries.into_iter().collect();
        let identified: Vec<_> = entries.iter().map(identify).collect();
        self.journal.appended(&identified);
        self.log.append(entries, callback).await
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> Result<(), io::Error> {
        self.log.truncate_after(last_log_id).await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        self.log.purge(log_id).await?;
        self.log.delete_purged_files()
    }
}
