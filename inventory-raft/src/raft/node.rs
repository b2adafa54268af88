//! One Raft node: starts it, submits commands, and stops it.

use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::Router;
use inventory_api::{Leader, MemberRole, NodeState};
use openraft::{
    Config, RaftNetworkFactory, ReadPolicy, SnapshotPolicy,
    async_runtime::WatchReceiver,
    error::{ClientWriteError, LinearizableReadError, RaftError},
    network::NetSnapshot,
    storage::RaftLogStorage,
};
use storefront_tls::Tls;
use tokio::{sync::watch, time};

use super::{
    checkpointer::Checkpointer,
    condition::OwnCondition,
    contacts::Contacts,
    election_timeout::election_timeouts,
    leader_failure_detector::LeaderFailureDetector,
    network::{NetworkFactory, PeerServer, raft_router},
    peer_auth::PeerAuth,
    pings::Pings,
    progress::Progress,
    region_reports::RegionReports,
    state_machine::{Raft, SharedState, StateMachine},
    view::{self, View},
};
use crate::{
    ledger::{Attempt, Command, Entry, LogTime, Outcome},
    storage::{
        KnownPeers, LogId, LogStore, Peer, SnapshotDir, SnapshotFile, TypeConfig,
        limits::MAX_SUBMISSION_BYTES, recover,
    },
};

/// Log entries that a snapshot leaves in the log for followers that lag a little, for example after
/// a restart. They take about 30 MiB with single purchases, 250 MiB with full entries, and 2 GiB
/// with the largest batches.
const KEEP_ENTRIES: u64 = 2_000;

/// Entries in one append request, which also has a limit in bytes.
const MAX_APPEND_ENTRIES: u64 = 64;

/// Time limit for a proposal. It is longer than two elections. After it, the outcome is unknown.
pub(crate) const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(4);

/// Time limit for a ReadIndex round. It is longer than an election.
const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// Heartbeat intervals that a read waits for ReadIndex. Its heartbeat may wait for the one before it.
const READ_HEARTBEATS: u32 = 2;

/// Time without a quorum after which a node no longer names a leader. A majority needs at most a few
/// seconds to elect the next one.
const MAX_WITHOUT_QUORUM: Duration = Duration::from_secs(10);

pub(crate) struct RaftConfig {
    pub(crate) cluster_id: String,
    pub(crate) node_id: u64,
    pub(crate) data_dir: PathBuf,
    pub(crate) heartbeat: Duration,
    /// Time without a message from the leader after which followers replace it.
    pub(crate) election_timeout: Duration,
    /// Log entries between two snapshots.
    pub(crate) snapshot_every: u64,
    /// Bytes that a snapshot must leave free on the disk.
    pub(crate) min_free_bytes: u64,
    /// The first members of a new cluster.
    pub(crate) members: BTreeMap<u64, Peer>,
    pub(crate) bootstrap: bool,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum StartError {
    #[error(
        "cannot read the log or the state: {0}. If the disk is full, free space. If it is damaged, remove this node from the cluster, and \
         let it join under a new id with an empty directory"
    )]
    Storage(#[from] io::Error),
    #[error("invalid --heartbeat-ms or --election-ms: {0}")]
    Config(String),
    #[error("cannot start Raft: {0}. If the node lacks data, see docs/runbooks/damaged-node.md")]
    Raft(String),
}

/// Why a command has no outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SubmitError {
    #[error("too many commands wait")]
    QueueFull,
    #[error(
        "the commands take {0} bytes in the log, but one request may have only {MAX_SUBMISSION_BYTES} bytes"
    )]
    TooLarge(usize),
    #[error("a member runs a release that does not know this command")]
    OldMember,
    /// The command is certainly not in the log.
    #[error("this node is not the leader")]
    NotLeader,
    /// The command may be in the log.
    #[error("the outcome is unknown: {0}")]
    OutcomeUnknown(String),
}

/// Why a linearizable read failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReadError {
    #[error("too many reads wait")]
    QueueFull,
    #[error("this node is not the leader")]
    NotLeader,
    #[error("no quorum answered in time")]
    NoQuorum,
}

/// Log indexes, or 0 before the first entry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogProgress {
    /// The last entry in the log, which may not be synced yet.
    pub(crate) last_log: u64,
    pub(crate) applied: u64,
    /// The last entry in the newest snapshot.
    pub(crate) snapshot: u64,
    /// The last purged entry.
    pub(crate) purged: u64,
}

/// Counts the bytes of an entry until it is dropped.
struct Proposed<'a>(&'a AtomicUsize, usize);

impl<'a> Proposed<'a> {
    fn new(sum: &'a AtomicUsize, bytes: usize) -> Self {
        sum.fetch_add(bytes, Ordering::Relaxed);
        Self(sum, bytes)
    }
}

impl Drop for Proposed<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, Ordering::Relaxed);
    }
}

pub(crate) struct RaftNode {
    pub(crate) raft: Raft,
    pub(crate) shared: Arc<SharedState>,
    pub(crate) cluster_id: Arc<str>,
    pub(crate) node_id: u64,
    pub(crate) region_reports: RegionReports,
    /// Held during a change of the membership.
    pub(super) changing: Arc<tokio::sync::Mutex<()>>,
    pub(super) view: watch::Receiver<Arc<View>>,
    started: time::Instant,
    pub(super) snapshots: SnapshotDir,
    checkpointer: Mutex<Option<Checkpointer>>,
    pub(super) contacts: Contacts,
    /// The size of the entries whose proposals wait.
    pub(super) proposed_bytes: AtomicUsize,
    /// `None` until this node has led.
    pub(super) progress: Mutex<Option<Progress>>,
}

impl RaftNode {
    pub(crate) async fn start(
        config: RaftConfig,
        known_peers: Arc<KnownPeers>,
        tls: Option<&Tls>,
    ) -> Result<(Self, Router), StartError> {
        let snapshots = SnapshotDir::open(&config.data_dir, config.min_free_bytes)?;
        let data_dir = config.data_dir.clone();
        let in_snapshots = snapshots.clone();
        let recovered = tokio::task::spawn_blocking(move || recover(&data_dir, &in_snapshots));
        let (applied, store) = recovered.await.map_err(io::Error::other)??;
        let shared = Arc::new(SharedState::new(applied));
        let checkpointer = Checkpointer::start(shared.clone(), store)?;
        let log = LogStore::open(&config.data_dir)?;
        let contacts = Contacts::new(config.election_timeout);
        let auth = PeerAuth {
            cluster_id: config.cluster_id.as_str().into(),
            known_peers,
            reports: contacts.reports.clone(),
        };
        let network = NetworkFactory::new(
            auth.clone(),
            contacts.clone(),
            config.heartbeat,
            tls.cloned(),
        );
        let node_id = config.node_id;
        let election_timeout = config.election_timeout;
        let detector = LeaderFailureDetector::default();
        let mut node =
            Self::begin(config, shared, snapshots, log, network.clone(), contacts).await?;
        node.checkpointer = Mutex::new(Some(checkpointer));
        let pings = Pings {
            node_id,
            network,
            tls: tls.cloned(),
            own: node.condition().clone(),
            election_timeout,
        };
        tokio::spawn(pings.run(node.raft.clone(), node.view.clone()));
        tokio::spawn(detector.clone().run(
            node.raft.clone(),
            node.view.clone(),
            node_id,
            election_timeout,
        ));
        let peers = raft_router(node.peer_server(), detector, auth);
        Ok((node, peers))
    }

    /// Runs Raft on the given log and network, without a checkpoint.
    pub(crate) async fn begin(
        config: RaftConfig,
        shared: Arc<SharedState>,
        snapshots: SnapshotDir,
        log: impl RaftLogStorage<TypeConfig>,
        network: impl RaftNetworkFactory<
            TypeConfig,
            Network: NetSnapshot<TypeConfig, SnapshotData = SnapshotFile>,
        >,
        contacts: Contacts,
    ) -> Result<Self, StartError> {
        let machine = StateMachine {
            shared: shared.clone(),
            snapshots: snapshots.clone(),
        };
        let raft = Raft::new(
            config.node_id,
            Arc::new(raft_config(&config)?),
            network,
            log,
            machine,
        )
        .await
        .map_err(|error| StartError::Raft(error.to_string()))?;
        contacts.quorum.follow(&raft);
        if config.bootstrap
            && !raft
                .is_initialized()
                .await
                .map_err(|error| StartError::Raft(error.to_string()))?
        {
            // Safe on several nodes, because all pass the same members.
            if let Err(error) = raft.initialize(config.members).await {
                tracing::info!(%error, "another node has already started the cluster");
            }
        }
        Ok(Self {
            view: view::follow(&raft),
            started: time::Instant::now(),
            raft,
            shared,
            cluster_id: config.cluster_id.as_str().into(),
            node_id: config.node_id,
            region_reports: RegionReports::default(),
            changing: Arc::default(),
            snapshots,
            checkpointer: Mutex::default(),
            contacts,
            proposed_bytes: AtomicUsize::new(0),
            progress: Mutex::default(),
        })
    }

    pub(crate) fn peer_server(&self) -> PeerServer {
        PeerServer {
            raft: self.raft.clone(),
            shared: self.shared.clone(),
            snapshots: self.snapshots.clone(),
        }
    }

    /// The time for the next log entry. It is ahead of this node's clock, or of most voters' clocks,
    /// only while the ledger's clock is.
    pub(crate) fn log_time(&self) -> LogTime {
        let slowed = self.shared.log_clock.before(Duration::ZERO);
        let wall = self.agreed_time().min(crate::clock::now());
        wall.max(slowed.unwrap_or_default())
    }

    /// The time, even if this node's clock is wrong.
    pub(crate) fn agreed_time(&self) -> LogTime {
        self.contacts
            .reports
            .agreed_time(crate::clock::now(), &self.voters())
    }

    pub(super) fn voters(&self) -> Vec<u64> {
        self.view()
            .members
            .iter()
            .filter(|member| member.role == MemberRole::Voter)
            .map(|voter| voter.id)
            .collect()
    }

    /// What this node reports to its peers about itself.
    pub(crate) fn condition(&self) -> &OwnCondition {
        &self.contacts.reports.own
    }

    /// Reports to the peers whether this node is nearly full. Returns true if so many peers are
    /// full that the rest is no majority.
    pub(crate) fn report_full(&self, is_full: bool) -> bool {
        self.contacts.reports.report_full(is_full, &self.voters())
    }

    /// Peers whose clocks differ from this node's, and by how many milliseconds they are ahead.
    pub(crate) fn skewed_clocks(&self) -> Vec<(u64, i64)> {
        self.contacts.reports.skewed()
    }

    /// Checks that all members support this set of commands. A node stops at an unknown
    /// command in the log.
    pub(crate) fn check_known(&self, needed: u32) -> Result<(), SubmitError> {
        let view = self.view();
        let others = view
            .members
            .iter()
            .map(|member| member.id)
            .filter(|id| *id != self.node_id);
        // A member that is down has not reported to a restarted leader.
        let is_used = || self.shared.read().inventory.used_command_set() >= needed;
        if needed > 1 && self.contacts.reports.command_set(others) < needed && !is_used() {
            Err(SubmitError::OldMember)
        } else {
            Ok(())
        }
    }

    /// Acts as if a peer had reported this set of commands.
    #[cfg(test)]
    pub(crate) fn record_command_set(&self, peer: u64, command_set: u32) {
        let report = super::peer_reports::Report {
            clock: crate::clock::now(),
            command_set,
            condition: super::condition::Condition::default(),
        };
        let reports = &self.contacts.reports;
        reports.record(peer, report, tokio::time::Instant::now());
    }

    /// Replicates commands as one log entry, and applies it. Returns its index, and one outcome for
    /// each command. Call [`Self::check_known`] first.
    pub(crate) async fn submit(
        &self,
        commands: &[Command],
        attempts: &[Attempt],
    ) -> Result<(u64, Vec<Outcome>), SubmitError> {
        let entry = Entry::with_attempts(self.log_time(), commands, attempts);
        self.replicate(entry).await
    }

    async fn replicate(&self, entry: Entry) -> Result<(u64, Vec<Outcome>), SubmitError> {
        let _proposed = Proposed::new(&self.proposed_bytes, entry.len());
        match time::timeout(PROPOSAL_TIMEOUT, self.raft.client_write(entry)).await {
            Ok(Ok(written)) => Ok((written.log_id.index, written.data)),
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))) => {
                Err(SubmitError::NotLeader)
            }
            Ok(Err(error)) => Err(SubmitError::OutcomeUnknown(error.to_string())),
            Err(_) => Err(SubmitError::OutcomeUnknown(
                "no quorum answered in time".to_owned(),
            )),
        }
    }

    /// Proves that this node leads, and has applied every command that completed before the call.
    ///
    /// ReadIndex needs a heartbeat, which this node gives up after one interval. On a busy machine or a
    /// slow link, every read would fail, and the retries would keep the machine busy. So an empty log
    /// entry, which has more time, proves the same after [`READ_HEARTBEATS`].
    pub(crate) async fn ensure_linearizable(&self) -> Result<(), ReadError> {
        let heartbeat = Duration::from_millis(self.raft.config().heartbeat_interval);
        let by_heartbeat = async {
            loop {
                match self.read_index().await {
                    Err(ReadError::NoQuorum) => time::sleep(heartbeat).await,
                    proved => return proved,
                }
            }
        };
        let by_log = async {
            time::sleep(heartbeat * READ_HEARTBEATS).await;
            metrics::counter!("inventory_reads_through_log_total").increment(1);
            // The ledger's clock is part of the state, and a read must not advance it.
            let clock = self.shared.read().inventory.clock();
            self.replicate(Entry::new(clock, &[])).await
        };
        tokio::select! {
            biased;
            proved = by_heartbeat => proved,
            Ok(_) = by_log => Ok(()),
            () = time::sleep(READ_TIMEOUT) => Err(ReadError::NoQuorum),
        }
    }

    /// ReadIndex (Raft section 6.4). It also waits for the entries that followers may have committed early.
    async fn read_index(&self) -> Result<(), ReadError> {
        let asked = time::Instant::now();
        let offered = self.contacts.offered.highest();
        loop {
            match self.raft.ensure_linearizable(ReadPolicy::ReadIndex).await {
                // openraft also accepts presumed heartbeats, and the late response to a snapshot.
                Ok(_) if self.contacts.quorum.latest() < Some(asked) => {}
                Ok(_) => {
                    let mut applied = self.raft.watch_apply_progress();
                    let reached = applied.wait_until_ge(&offered).await;
                    return reached.map(drop).map_err(|_| ReadError::NoQuorum);
                }
                Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(_))) => {
                    return Err(ReadError::NotLeader);
                }
                Err(_) => return Err(ReadError::NoQuorum),
            }
        }
    }

    /// Returns true if this node believes that it leads. Only a proposal or a ReadIndex round
    /// proves it.
    pub(crate) fn is_leader(&self) -> bool {
        self.view.borrow().state == NodeState::Leader
    }

    /// The leader, if a quorum followed it in the last [`MAX_WITHOUT_QUORUM`]. The view still names a
    /// leader that died with its quorum, because nobody can elect the next one.
    pub(crate) fn leader(&self) -> Option<Leader> {
        let confirmed = self
            .contacts
            .quorum
            .latest()
            .max(self.shared.leader_confirmed())
            .unwrap_or(self.started);
        self.view()
            .leader
            .clone()
            .filter(|_| confirmed.elapsed() < MAX_WITHOUT_QUORUM)
    }

    /// Returns true if this node has applied every change that was committed before `time`.
    pub(crate) fn is_complete_until(&self, time: time::Instant) -> bool {
        let latest = self.shared.complete_until(self.contacts.quorum.latest());
        latest.is_some_and(|latest| latest >= time)
    }

    /// The cluster, as this node knows it.
    pub(crate) fn view(&self) -> Arc<View> {
        self.view.borrow().clone()
    }

    pub(crate) fn log_progress(&self) -> LogProgress {
        let receiver = self.raft.data_metrics();
        let metrics = receiver.borrow_watched();
        let index = |log_id: Option<LogId>| log_id.map_or(0, |last| last.index);
        LogProgress {
            last_log: index(metrics.last_log),
            applied: index(metrics.last_applied),
            snapshot: index(metrics.snapshot),
            purged: index(metrics.purged),
        }
    }

    /// Makes every node hash its state at the same log index. Returns the index.
    pub(crate) async fn compute_hashes(&self) -> Result<u64, SubmitError> {
        Ok(self.submit(&[Command::ComputeHash], &[]).await?.0)
    }

    /// The path of the newest snapshot.
    pub(crate) fn newest_snapshot(&self) -> Result<Option<PathBuf>, String> {
        let newest = self.snapshots.newest().map_err(|error| error.to_string())?;
        Ok(newest.map(|(file, _)| file.path))
    }

    /// This node's state has all changes that are this old. `None` if the node cannot tell.
    pub(crate) fn state_age(&self) -> Option<Duration> {
        if let Some(latest) = self.shared.complete_until(self.contacts.quorum.latest()) {
            return Some(latest.elapsed());
        }
        // Only the stamp of the last applied entry is left, and one from the future says nothing.
        let stamp = self.shared.read().inventory.clock();
        let age = Duration::from_millis(self.agreed_time().0.checked_sub(stamp.0)?);
        Some(match self.shared.leader_confirmed() {
            Some(_) => age,
            None => age.max(self.started.elapsed()),
        })
    }

    /// [`Self::state_age`] as a time, or the epoch. A reader may ignore times before the
    /// latest one, so it uses the agreed time.
    pub(crate) fn as_of(&self) -> LogTime {
        let now = self.agreed_time();
        self.state_age().map_or(LogTime(0), |age| now.minus(age))
    }

    /// Resolves with the reason when Raft has stopped by itself, for example after a failed sync.
    pub(crate) async fn failed(&self) -> String {
        let mut views = self.view.clone();
        while views.changed().await.is_ok() {}
        match &self.raft.metrics().borrow_watched().running_state {
            Err(fatal) => fatal.to_string(),
            Ok(()) => "unknown reason".to_owned(),
        }
    }

    pub(crate) async fn trigger_snapshot(&self) -> Result<(), String> {
        self.shared
            .snapshot_requested
            .store(true, Ordering::Relaxed);
        self.raft
            .trigger()
            .snapshot()
            .await
            .map_err(|error| error.to_string())
    }

    /// Removes the entries in the last snapshot from the log, even those that followers might need.
    pub(super) async fn purge_log_before_snapshot(&self) -> Result<(), String> {
        self.raft
            .trigger()
            .purge_log(self.log_progress().snapshot)
            .await
            .map_err(|error| error.to_string())
    }

    pub(crate) async fn transfer_leader(&self, to: u64) -> Result<(), String> {
        self.raft
            .trigger()
            .transfer_leader(to)
            .await
            .map_err(|error| error.to_string())
    }

    /// Stops Raft, and completes the checkpoint. After a failure of Raft, the next start ignores
    /// the checkpoint.
    pub(crate) async fn stop(&self) {
        let failed = self
            .raft
            .metrics()
            .borrow_watched()
            .running_state
            .clone()
            .err();
        let stopped = self.raft.shutdown().await;
        let checkpointer = self
            .checkpointer
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take();
        if let Some(error) = failed
            .map(|fatal| fatal.to_string())
            .or(stopped.err().map(|error| error.to_string()))
        {
            return tracing::warn!(
                error,
                "Raft failed; the next start rebuilds the state from snapshot and log"
            );
        }
        let Some(checkpointer) = checkpointer else {
            return;
        };
        match tokio::task::spawn_blocking(|| checkpointer.finish())
            .await
            .map_err(io::Error::other)
            .flatten()
        {
            Ok(()) => tracing::info!("the checkpoint is complete"),
            Err(error) => {
                tracing::error!(%error, "cannot complete the checkpoint; the next start rebuilds the state")
            }
        }
    }
}

fn raft_config(config: &RaftConfig) -> Result<Config, StartError> {
    let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let (shortest, longest) = election_timeouts(config.election_timeout);
    let settings = Config {
        cluster_name: config.cluster_id.clone(),
        heartbeat_interval: ms(config.heartbeat),
        election_timeout_min: ms(shortest),
        election_timeout_max: ms(longest),
        snapshot_policy: SnapshotPolicy::LogsSinceLast(config.snapshot_every.max(1)),
        max_in_snapshot_log_to_keep: KEEP_ENTRIES.min(config.snapshot_every),
        max_payload_entries: MAX_APPEND_ENTRIES,
        enable_pre_vote: Some(true),
        // A leader without a quorum pauses its requests. Voters that still get them can then
        // elect another leader with the rest. This is the shortest pause that openraft accepts: the
        // leader's lease and one election timeout.
        quorum_loss_probe_interval: Some(2 * ms(longest)),
        // A restarted leader must win a new election. It sends entries before it has synced them.
        // If it lost them and went on leading in the same term, it would put other entries in their
        // places.
        enable_leader_restore: Some(false),
        // A node cannot tell the loss of its last second from a torn write. The leader has those
        // entries, so it stops counting them for that node, and sends them again.
        allow_log_reversion: Some(true),
        ..Config::default()
    };
    settings
        .validate()
        .map_err(|error| StartError::Config(error.to_string()))
}

#[cfg(test)]
impl RaftNode {
    /// Starts a cluster of one node.
    pub(crate) async fn alone(data_dir: &std::path::Path) -> Arc<Self> {
        let config = RaftConfig {
            cluster_id: "test".to_owned(),
            node_id: 1,
            data_dir: data_dir.to_owned(),
            heartbeat: Duration::from_millis(100),
            election_timeout: Duration::from_millis(400),
            snapshot_every: 1_000,
            min_free_bytes: 0,
            members: BTreeMap::from([(1, Peer::default())]),
            bootstrap: true,
        };
        let known_peers = KnownPeers::open(data_dir, config.node_id, uuid::Uuid::new_v4()).unwrap();
        Arc::new(
            Self::start(config, Arc::new(known_peers), None)
                .await
                .unwrap()
                .0,
        )
    }
}
