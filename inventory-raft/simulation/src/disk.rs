//! The disk of a node. Its files are real, but the simulation decides when the log is synced, and
//! what a power cut leaves of the rest.

use std::{
    fs, io,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_raft::simulation::{Files, Journal, Position, StoredVote, Synced, WrittenEntry};
use tokio::{sync::mpsc, time::sleep};

use crate::{damage, plan::Bug, rng::Rng, world::World};

/// Syncs that may wait. Raft has far fewer in flight.
const QUEUE: usize = 4_096;

/// A node notices the loss of whatever it synced this long before it stopped.
const DETECTION_WINDOW: Duration = Duration::from_secs(1);

struct Content {
    /// A process has opened the log since the last crash.
    is_open: bool,
    /// The positions up to which the log is synced, with the time of each sync. The first one is
    /// from the start, and has the time 0.
    synced: Vec<(Duration, u64)>,
    /// The disk is full or broken, so every sync fails.
    is_failing: bool,
    /// The sync mark of the first start.
    first_mark: Option<Vec<u8>>,
    vote: Option<StoredVote>,
    /// The last entry, if the leader that wrote it has sent it, and no sync has been asked for it.
    acknowledges: Option<Position>,
    rng: Rng,
}

impl Content {
    fn follows_writer_of(&self, entry: &Position) -> bool {
        self.vote == Some((entry.term, entry.leader, true))
    }

    fn synced_at(&self, time: Duration) -> u64 {
        let last = self.synced.iter().rfind(|(at, _)| *at <= time);
        last.map_or(0, |(_, end)| *end)
    }
}

/// Survives the crashes of its node.
#[derive(Clone)]
pub(crate) struct Disk {
    content: Arc<Mutex<Content>>,
    world: World,
    node: u64,
}

impl Disk {
    pub(crate) fn new(world: World, node: u64, rng: Rng) -> Self {
        let content = Content {
            is_open: false,
            synced: Vec::new(),
            is_failing: false,
            first_mark: None,
            vote: None,
            acknowledges: None,
            rng,
        };
        Self {
            content: Arc::new(Mutex::new(content)),
            world,
            node,
        }
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.content.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn files(&self) -> io::Result<Files> {
        Files::of(&self.world.directory(self.node))
    }

    /// Makes all syncs fail until the next crash.
    pub(crate) fn fail(&self) {
        self.content().is_failing = true;
    }

    pub(crate) fn is_failing(&self) -> bool {
        self.content().is_failing
    }

    /// A node that stops now must notice the loss of any byte before this position.
    pub(crate) fn protected(&self, now: Duration) -> u64 {
        self.content()
            .synced_at(now.saturating_sub(DETECTION_WINDOW))
    }

    /// Ends the process with `kill`, in half of the cases by a power cut. A power cut tears what was
    /// not synced. Otherwise, the page cache keeps everything. Returns the number of affected bytes.
    pub(crate) fn crash(&self, kill: impl FnOnce()) -> io::Result<u64> {
        self.content().is_failing = false;
        if !std::mem::take(&mut self.content().is_open) {
            kill();
            return Ok(0);
        }
        // `kill` runs the destructors, which write the mark as at a clean stop.
        let path = self.files()?.mark;
        let mark = fs::read(&path)?;
        kill();
        let mut content = self.content();
        let is_stuck = self.world.plan.bug == Some(Bug::SyncNotRecorded);
        let stuck = content.first_mark.as_ref().filter(|_| is_stuck);
        fs::write(path, stuck.unwrap_or(&mark))?;
        if content.rng.percent(50) {
            return Ok(0);
        }
        let synced = content.synced_at(Duration::MAX);
        damage::tear(&self.files()?, synced, &mut content.rng)
    }

    /// Opens the disk for a new process on the current runtime.
    pub(crate) fn open(&self) -> Arc<OpenDisk> {
        let (queue, waiting) = mpsc::channel(QUEUE);
        tokio::spawn(sync(self.clone(), waiting));
        Arc::new(OpenDisk {
            disk: self.clone(),
            queue,
        })
    }
}

/// A request to sync the log up to `end`.
struct SyncRequest {
    end: u64,
    /// See [`Content::acknowledges`].
    acknowledges: Option<Position>,
    synced: Synced,
}

/// The disk of a running node.
pub(crate) struct OpenDisk {
    disk: Disk,
    queue: mpsc::Sender<SyncRequest>,
}

impl Journal for OpenDisk {
    fn opened(&self, vote: Option<StoredVote>, last: Option<Position>) -> io::Result<()> {
        let Disk { world, node, .. } = &self.disk;
        let files = self.disk.files()?;
        let end = damage::log_end(&files)?;
        let mut content = self.disk.content();
        world.note(&format_args!("n{node} starts with vote {vote:?}"));
        world.started(*node, vote);
        let synced = content.synced_at(Duration::MAX);
        if end < synced {
            world.state().violated(format!(
                "node {node} had synced {synced} bytes of its log, but starts with {end}"
            ));
        }
        let mark = fs::read(&files.mark)?;
        content.synced = vec![(Duration::ZERO, end)];
        content.first_mark.get_or_insert(mark);
        content.is_open = true;
        content.vote = vote;
        content.acknowledges = None;
        // A start syncs whatever the page cache has kept.
        if let Some(last) = last.filter(|last| content.follows_writer_of(last)) {
            world.state().commits.synced(*node, last);
        }
        Ok(())
    }

    fn voted(&self, vote: StoredVote) {
        self.disk.content().vote = Some(vote);
    }

    fn appended(&self, entries: &[WrittenEntry]) {
        self.disk.world.written(self.disk.node, entries);
        let mut content = self.disk.content();
        let last = entries.last().map(|last| last.position);
        content.acknowledges = last.filter(|last| content.follows_writer_of(last));
    }

    fn drops_votes(&self) -> bool {
        self.disk.world.plan.bug == Some(Bug::VoteNotPersisted)
    }

    fn sync(&self, end: u64, synced: Synced) {
        let synced = if self.disk.world.plan.bug == Some(Bug::AckBeforeSync) {
            synced(Ok(()));
            Box::new(|_| ())
        } else {
            synced
        };
        let request = SyncRequest {
            end,
            acknowledges: self.disk.content().acknowledges.take(),
            synced,
        };
        if let Err(full) = self.queue.try_send(request) {
            (full.into_inner().synced)(Err(io::Error::other("too many syncs wait")));
        }
    }
}

/// Runs one sync at a time. Records that arrive in the meantime share the next one.
async fn sync(disk: Disk, mut waiting: mpsc::Receiver<SyncRequest>) {
    let time = disk.world.plan.sync;
    let mut batch = Vec::new();
    while waiting.recv_many(&mut batch, QUEUE).await > 0 {
        let duration = {
            let rng = &mut disk.content().rng;
            let usual = rng.ms(0, u64::try_from(time.max.as_millis()).unwrap_or_default());
            if rng.percent(time.stalls_percent) {
                usual * 20
            } else {
                usual
            }
        };
        sleep(duration).await;
        for SyncRequest {
            end,
            acknowledges,
            synced,
        } in batch.drain(..)
        {
            if disk.is_failing() {
                synced(Err(io::ErrorKind::StorageFull.into()));
            } else {
                let now = turmoil::sim_elapsed().unwrap_or_default();
                disk.content().synced.push((now, end));
                if let Some(entry) = acknowledges {
                    disk.world.state().commits.synced(disk.node, entry);
                }
                synced(Ok(()));
            }
        }
    }
}
