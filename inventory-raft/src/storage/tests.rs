//! Damages the real files of a node in every place. The node must refuse them, or have everything
//! that it acknowledged. What a crash leaves must start.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use openraft::{
    RaftLogReader,
    storage::{RaftLogStorage, RaftLogStorageExt},
};
use storefront_types::{CommandId, Quantity};
use tempfile::TempDir;
use uuid::Uuid;

use super::{data_dir::DataDirError, raft_types::Payload, *};
use crate::ledger::{Command, Entry, LogTime};

const FILE_RECORDS: usize = 8;
const SECTOR: usize = 512;

/// The content of each file, by its path in the data directory.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// What a node knows after its start.
#[derive(Debug, PartialEq)]
struct Known {
    directory: Uuid,
    peer: Option<Uuid>,
    vote: Option<Vote>,
    snapshot_hash: String,
    entries: Vec<LogEntry>,
}

fn log_id(term: u64, index: u64) -> LogId {
    LogId {
        leader_id: Vote::new(term, 1).leader_id,
        index,
    }
}

fn receive(index: u64) -> Command {
    Command::Receive {
        id: CommandId::new(Uuid::from_u128(u128::MAX - u128::from(index))),
        sku: "lamp".parse().unwrap(),
        location: "eu-1".parse().unwrap(),
        quantity: Quantity::new(1).unwrap(),
    }
}

fn entry(term: u64, index: u64, commands: usize) -> LogEntry {
    LogEntry {
        log_id: log_id(term, index),
        payload: Payload::Normal(Entry::new(LogTime(index), &vec![receive(index); commands])),
    }
}

fn is_log(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "wal")
}

struct Node {
    folder: TempDir,
    /// What the folder has now.
    files: Files,
}

impl Node {
    /// A stopped node with a peer, a snapshot, and all kinds of records in four log files. Also
    /// returns the log files that its purge has deleted.
    async fn with_history() -> (Self, Files) {
        let mut node = Self {
            folder: tempfile::tempdir().unwrap(),
            files: Files::new(),
        };
        let path = node.folder.path();
        let data_dir = DataDir::open(path, "test", 1).unwrap();
        let peers = Arc::new(KnownPeers::open(path, 1, data_dir.id).unwrap());
        peers.register(2, Uuid::from_u128(2)).await.unwrap();
        let mut log = LogStore::with_files_of(FILE_RECORDS, path).unwrap();
        log.save_vote(&Vote::new(1, 1)).await.unwrap();
        let first = (0..20).map(|index| entry(1, index, 1));
        log.blocking_append(first).await.unwrap();
        let mut applied = Applied {
            last_applied: Some(log_id(1, 15)),
            ..Applied::default()
        };
        applied.inventory.apply(LogTime(1), &receive(0));
        let snapshots = SnapshotDir::open(path, 0).unwrap();
        let frozen = applied.inventory.freeze();
        snapshots
            .write(&frozen, &BTreeSet::new(), &applied.snapshot_meta())
            .unwrap();
        let mut purged = read_all(path);
        log.purge(log_id(1, 15)).await.unwrap();
        log.save_vote(&Vote::new(2, 1)).await.unwrap();
        log.truncate_after(Some(log_id(1, 17))).await.unwrap();
        let second = (18..24).map(|index| entry(2, index, 1));
        log.blocking_append(second).await.unwrap();
        log.save_committed(Some(log_id(2, 20))).await.unwrap();
        log.blocking_append([entry(2, 24, 40), entry(2, 25, 1)])
            .await
            .unwrap();
        drop(log);
        node.files = read_all(path);
        purged.retain(|path, _| !node.files.contains_key(path));
        assert_eq!(purged.len(), 2);
        assert_eq!(node.files.keys().filter(|path| is_log(path)).count(), 4);
        (node, purged)
    }

    fn put(&mut self, files: &Files) {
        let folder = self.folder.path();
        for path in self.files.keys().filter(|path| !files.contains_key(*path)) {
            fs::remove_file(folder.join(path)).unwrap();
        }
        for (path, bytes) in files {
            if self.files.get(path) != Some(bytes) {
                fs::create_dir_all(folder.join(path).parent().unwrap()).unwrap();
                fs::write(folder.join(path), bytes).unwrap();
            }
        }
        self.files = files.clone();
    }

    /// Starts with these files. Returns `None` if the node refuses them.
    async fn start(&mut self, files: &Files) -> Option<Known> {
        self.put(files);
        let path = self.folder.path();
        let known = match DataDir::open(path, "test", 1) {
            Ok(data_dir) => {
                let mut log = LogStore::open(path).unwrap();
                let snapshot = newest_snapshot(&SnapshotDir::open(path, 0).unwrap()).unwrap();
                let peers = KnownPeers::open(path, 1, data_dir.id).unwrap();
                Some(Known {
                    directory: data_dir.id,
                    peer: peers.directory_of(2),
                    vote: log.read_vote().await.unwrap(),
                    snapshot_hash: snapshot.inventory.state_hash(),
                    entries: log.try_get_log_entries(..).await.unwrap(),
                })
            }
            Err(DataDirError::NewerFormat { .. } | DataDirError::OlderFormat { .. }) => None,
            Err(error) => {
                assert!(error.is_damage(), "{error}");
                None
            }
        };
        self.files = read_all(path);
        assert!(
            known.is_some() || self.files == *files,
            "a refusal has changed the files"
        );
        known
    }

    /// The files with a mark that lags behind, at `position`.
    fn marked(&mut self, files: &Files, position: u64) -> Files {
        self.put(files);
        sync_mark::create(self.folder.path(), position).unwrap();
        self.files = read_all(self.folder.path());
        self.files.clone()
    }

    /// The position of each log file, and its path in the directory.
    fn log_files(&self) -> Vec<(u64, PathBuf)> {
        let folder = self.folder.path();
        let files = log_files(folder).unwrap().into_iter();
        files
            .map(|(start, path)| (start, path.strip_prefix(folder).unwrap().to_owned()))
            .collect()
    }
}

/// Leaves out the locks, which are empty.
fn read_all(folder: &Path) -> Files {
    let mut files = Files::new();
    for directory in ["", "log", "snapshots"] {
        for file in fs::read_dir(folder.join(directory)).into_iter().flatten() {
            let file = file.unwrap();
            let name = file.file_name();
            if file.file_type().unwrap().is_file() && !name.eq_ignore_ascii_case("lock") {
                files.insert(
                    Path::new(directory).join(name),
                    fs::read(file.path()).unwrap(),
                );
            }
        }
    }
    files
}

fn changed(files: &Files, path: &Path, change: impl FnOnce(&mut Vec<u8>)) -> Files {
    let mut files = files.clone();
    change(files.get_mut(path).unwrap());
    files
}

fn without(files: &Files, is_lost: impl Fn(&Path) -> bool) -> Files {
    let mut files = files.clone();
    files.retain(|path, _| !is_lost(path));
    files
}

async fn flip_each_byte(
    node: &mut Node,
    files: &Files,
    flips: &[u8],
    is_chosen: fn(&Path) -> bool,
) {
    let whole = node.start(files).await.unwrap();
    for (path, bytes) in files.iter().filter(|(path, _)| is_chosen(path)) {
        for at in 0..bytes.len() {
            for flip in flips {
                let flipped = changed(files, path, |bytes| bytes[at] ^= flip);
                let known = node.start(&flipped).await;
                assert!(
                    known.is_none_or(|known| known == whole),
                    "{path:?} loses data if byte {at} flips by {flip}"
                );
            }
        }
    }
}

#[tokio::test]
async fn no_flipped_byte_loses_anything() {
    let (mut node, _) = Node::with_history().await;
    let files = node.files.clone();
    flip_each_byte(&mut node, &files, &[1, 16, 255], |_| true).await;
}

/// This is also all that shows damage in a directory without a mark.
#[tokio::test]
async fn no_flipped_byte_after_the_mark_loses_anything() {
    let (mut node, _) = Node::with_history().await;
    let files = node.marked(&node.files.clone(), 0);
    let flips = [1, 2, 4, 8, 16, 32, 64, 128, 255];
    flip_each_byte(&mut node, &files, &flips, is_log).await;
}

#[tokio::test]
async fn no_cut_and_no_zeroed_end_loses_anything() {
    let (mut node, _) = Node::with_history().await;
    let files = node.files.clone();
    let whole = node.start(&files).await.unwrap();
    for (path, bytes) in &files {
        for at in 0..bytes.len() {
            let cut = changed(&files, path, |bytes| bytes.truncate(at));
            let zeroed = changed(&files, path, |bytes| bytes[at..].fill(0));
            for damaged in [cut, zeroed] {
                let known = node.start(&damaged).await;
                assert!(
                    known.is_none_or(|known| known == whole),
                    "{path:?} loses data if it ends at byte {at}"
                );
            }
        }
    }
}

#[tokio::test]
async fn a_node_refuses_to_start_without_any_of_its_files() {
    let (mut node, _) = Node::with_history().await;
    let files = node.files.clone();
    for lost in files.keys().filter(|path| !path.ends_with("peers.copy")) {
        let known = node.start(&without(&files, |path| path == lost)).await;
        assert_eq!(known, None, "{lost:?} is lost");
    }
    let no_log = without(&files, is_log);
    assert_eq!(node.start(&no_log).await, None);
    let log = node.folder.path().join("log");
    fs::remove_dir_all(&log).unwrap();
    assert_eq!(node.start(&no_log).await, None);
    assert!(!log.exists());
}

#[tokio::test]
async fn a_torn_write_starts_with_all_records_before_it() {
    let (mut node, _) = Node::with_history().await;
    let (start, last) = node.log_files().pop().unwrap();
    let files = node.marked(&node.files.clone(), start);
    let whole = node.start(&files).await.unwrap();
    let length = files[&last].len();
    assert!(length > 2 * SECTOR);
    let mut kept = 0;
    // One zero at the end is a changed byte, which no crash leaves.
    for at in 0..length - 1 {
        let cut = changed(&files, &last, |bytes| bytes.truncate(at));
        let known = node.start(&cut).await.expect("a cut write must start");
        assert!(whole.entries.starts_with(&known.entries));
        assert!(known.entries.len() >= kept, "a cut at {at} loses too much");
        kept = known.entries.len();
        let mut torn = vec![changed(&files, &last, |bytes| bytes[at..].fill(0))];
        if at.is_multiple_of(SECTOR) {
            let end = length.min(at + SECTOR);
            torn.push(changed(&files, &last, |bytes| bytes[at..end].fill(0)));
        }
        for torn in torn {
            let zeroed = node.start(&torn).await;
            assert_eq!(zeroed.as_ref(), Some(&known), "zeros begin at {at}");
        }
    }
    assert_eq!(kept, whole.entries.len() - 1);
}

#[tokio::test]
async fn a_write_whose_first_sector_is_lost_starts_wherever_it_begins() {
    let (mut node, _) = Node::with_history().await;
    let (_, last) = node.log_files().pop().unwrap();
    let mut files = node.files.clone();
    for index in 26..50 {
        let before = node.start(&files).await;
        let begin = files[&last].len();
        let mut log = LogStore::open(node.folder.path()).unwrap();
        log.blocking_append([entry(2, index, 20)]).await.unwrap();
        drop(log);
        node.files = read_all(node.folder.path());
        let written = node.files.clone();
        let mut torn = written[&last].clone();
        torn[begin..(begin + 1).next_multiple_of(SECTOR)].fill(0);
        if torn != written[&last] {
            let torn = changed(&files, &last, |bytes| *bytes = torn);
            assert_eq!(node.start(&torn).await, before, "it begins at {begin}");
        }
        files = written;
    }
}

/// The library has created the later files, but their records wait for the sync of this one.
#[tokio::test]
async fn a_crash_during_a_truncation_or_a_change_of_files_starts() {
    let (mut node, _) = Node::with_history().await;
    let [_, _, (start, middle), (_, last)] = node.log_files().try_into().unwrap();
    let files = node.marked(&node.files.clone(), start);
    let files = changed(&files, &last, Vec::clear);
    for at in 0..=files[&middle].len() {
        let cut = changed(&files, &middle, |bytes| bytes.truncate(at));
        let known = node.start(&cut).await;
        assert!(known.is_some(), "the file ends at {at}");
        assert_eq!(node.start(&node.files.clone()).await, known);
    }
}

#[tokio::test]
async fn a_crash_during_a_purge_starts_with_any_of_the_purged_files() {
    let (mut node, purged) = Node::with_history().await;
    let files = node.files.clone();
    let whole = node.start(&files).await;
    let each = purged.clone().into_iter().map(|file| Files::from([file]));
    for mut left in each.chain([purged]) {
        left.extend(files.clone());
        assert_eq!(node.start(&left).await, whole);
    }
}

#[tokio::test]
async fn a_crash_during_the_first_start_starts() {
    let mut node = Node {
        folder: tempfile::tempdir().unwrap(),
        files: Files::new(),
    };
    let first = node.start(&Files::new()).await;
    let files = node.files.clone();
    let (_, log) = node.log_files().pop().unwrap();
    for at in 0..files[&log].len() {
        let cut = changed(&files, &log, |bytes| bytes.truncate(at));
        assert_eq!(node.start(&cut).await, first);
    }
    assert_eq!(node.start(&without(&files, is_log)).await, first);
    let only_mark = without(&files, |path| !path.ends_with(sync_mark::FILE));
    assert!(node.start(&only_mark).await.is_some());
}

#[tokio::test]
async fn the_directory_of_an_earlier_release_needs_its_log_and_gets_a_mark() {
    let (mut node, _) = Node::with_history().await;
    let (_, last) = node.log_files().pop().unwrap();
    let files = node.files.clone();
    let whole = node.start(&files).await;
    let is_new = |path: &Path| path.ends_with(sync_mark::FILE) || path.ends_with("peers.copy");
    let earlier = changed(
        &without(&files, is_new),
        Path::new("identity.json"),
        |bytes| {
            let mut identity: serde_json::Map<_, _> = serde_json::from_slice(bytes).unwrap();
            identity.remove("checksum").unwrap();
            *bytes = serde_json::to_vec(&identity).unwrap();
        },
    );
    assert_eq!(node.start(&without(&earlier, is_log)).await, None);
    assert_eq!(node.start(&earlier).await, whole);
    assert_eq!(node.files, files);
    assert_eq!(
        node.start(&without(&files, |path| path == last)).await,
        None
    );
}

#[tokio::test(start_paused = true)]
async fn the_mark_follows_a_vote_at_once_and_an_entry_within_a_second() {
    let folder = tempfile::tempdir().unwrap();
    let mut log = LogStore::open(folder.path()).unwrap();
    let mark = || sync_mark::read(folder.path()).unwrap().unwrap();
    let end = || {
        log_files(folder.path()).unwrap()[0]
            .1
            .metadata()
            .unwrap()
            .len()
    };
    log.save_vote(&Vote::new(1, 1)).await.unwrap();
    assert_eq!(mark(), end());
    // Paused time would jump ahead while this task waits for the log's thread.
    let (release, released) = std::sync::mpsc::channel::<()>();
    let holds_time = tokio::task::spawn_blocking(move || released.recv());
    log.blocking_append([entry(1, 0, 1)]).await.unwrap();
    assert!(mark() < end(), "a commit waits for a second sync");
    drop(release);
    holds_time.await.unwrap().unwrap_err();
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    assert_eq!(mark(), end());
}

#[tokio::test]
async fn an_export_of_a_shortened_log_fails() {
    let (mut node, _) = Node::with_history().await;
    let (_, last) = node.log_files().pop().unwrap();
    let out = tempfile::NamedTempFile::new().unwrap();
    export(node.folder.path(), out.path()).await.unwrap();
    node.put(&changed(&node.files, &last, |bytes| bytes.truncate(600)));
    let error = export(node.folder.path(), out.path()).await.unwrap_err();
    assert!(
        error.to_string().contains("but was synced up to"),
        "{error}"
    );
}

#[tokio::test]
async fn a_running_node_gives_no_follower_a_damaged_entry() {
    let folder = tempfile::tempdir().unwrap();
    let mut log = LogStore::with_files_of(FILE_RECORDS, folder.path()).unwrap();
    // The first entry leaves the cache.
    let large = Entry::new(LogTime(1), &vec![receive(0); 30_000]);
    for index in 0..2 * limits::LOG_CACHE_BYTES / large.len() {
        let entry = LogEntry {
            log_id: log_id(1, index as u64),
            payload: Payload::Normal(large.clone()),
        };
        log.blocking_append([entry]).await.unwrap();
    }
    let (_, first) = log_files(folder.path()).unwrap().remove(0);
    let mut bytes = fs::read(&first).unwrap();
    bytes[1_000] ^= 1;
    fs::write(first, bytes).unwrap();
    let error = log.limited_get_log_entries(0, 1).await.unwrap_err();
    assert!(damage::is_damage(&error), "{error}");
}
