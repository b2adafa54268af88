//! The process: starts storage, Raft, the client API and the port for peers, and runs the periodic
//! duties.

mod batcher;
mod config;
mod disk_probe;
mod http;
mod monitor;
mod read_index;

use std::{sync::Arc, time::Duration};

use anyhow::Context;
use storefront_service::{Listeners, PortAccess, Readiness, jobs::Jobs, serve_http, serve_routes};
use storefront_tls::{ExpectedPeer, Tls};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

pub(crate) use batcher::Batcher;
pub use config::Config;
pub use http::openapi;
pub(crate) use read_index::ReadIndexBatcher;

use crate::{
    raft::{Compaction, MembershipRepair, PreferredLeader, RaftNode},
    storage::{DataDir, KnownPeers},
};

/// Pause between two rounds of duties.
const TICK: Duration = Duration::from_millis(100);

/// The listener for peers.
#[derive(Debug)]
pub struct RaftListener(pub TcpListener);

impl RaftListener {
    pub async fn bind(config: &Config) -> anyhow::Result<Self> {
        let address = config.raft_listen;
        Ok(Self(TcpListener::bind(address).await.with_context(
            || format!("cannot listen for peers on {address}"),
        )?))
    }
}

/// Runs a node until `shutdown`. Returns an error if the node cannot continue, for example because
/// its disk fails.
pub async fn run(
    config: Config,
    listeners: Listeners,
    raft: RaftListener,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let settings = config.raft()?;
    let tls = config.tls.clone().choose()?;
    let tls = tls
        .map(|files| Tls::open_node(files, &config.cluster_id, config.node_id))
        .transpose()?
        .map(Tls::reloading);
    if let Some(file) = config.clock_offset_file.clone() {
        tokio::spawn(crate::clock::follow_offset(file));
    }
    let data_dir = DataDir::open(&config.data_dir, &config.cluster_id, config.node_id)?;
    let known_peers = KnownPeers::open(&config.data_dir, config.node_id, data_dir.id)
        .context("cannot read the list of peers")?;
    let known_peers = Arc::new(known_peers);
    let (node, peers) = RaftNode::start(settings, known_peers.clone(), tls.as_ref()).await?;
    let node = Arc::new(node);
    let batcher = Batcher::start(node.clone());
    let monitor = monitor::Monitor::new(node.clone(), &config.data_dir, config.limits());
    let readiness = Readiness::new(&["raft"]);
    let heartbeat = Duration::from_millis(config.heartbeat_ms);
    let duties = Duties {
        preferred_leader: PreferredLeader::new(config.leader_region.clone(), heartbeat),
        compaction: Compaction::new(Duration::from_secs(config.compact_every_s)),
        repair: MembershipRepair::default(),
        replay: Replay::default(),
    };
    let stopping = CancellationToken::new();
    let leader = node.clone();
    let stop = stopping.clone();
    tokio::spawn(async move {
        leader.hand_over_after(shutdown, heartbeat).await;
        stop.cancel();
    });
    let api = Arc::new(http::Api {
        node: node.clone(),
        batcher: batcher.clone(),
        reads: ReadIndexBatcher::start(node.clone()),
        monitor: monitor.clone(),
        region: config.region.clone(),
        keep_memos_ms: config.keep_memos_s * 1_000,
        guard: http::LossGuard::new(),
        stopping: stopping.clone(),
    });
    // Peers stay connected until the client port has drained, because pending proposals need their
    // answers.
    let raft_access = access(tls.as_ref(), ExpectedPeer::OtherNode, "raft");
    let peers = tokio::spawn(serve_routes(
        raft.0,
        raft_access,
        peers,
        CancellationToken::new(),
    ));
    let client_access = access(tls.as_ref(), ExpectedPeer::Member, "client");
    let served = tokio::select! {
        served = serve_http(client_access, listeners, http::service(api), readiness.clone(), stopping) => served,
        reason = node.failed() => Err(anyhow::anyhow!("Raft stopped: {reason}")),
        reason = known_peers.rejected() => Err(anyhow::anyhow!(reason)),
        () = monitor.run() => Ok(()),
        () = disk_probe::run(&config.data_dir, node.condition()) => Ok(()),
        () = duties.run(node.clone(), batcher, readiness.clone()) => Ok(()),
    };
    peers.abort();
    node.stop().await;
    drop(data_dir);
    served
}

fn access(tls: Option<&Tls>, expected: ExpectedPeer, port: &'static str) -> PortAccess {
    tls.map_or(PortAccess::Public, |tls| {
        PortAccess::Authenticated(tls.acceptor(expected, port))
    })
}

/// Regular tasks of a node.
pub(crate) struct Duties {
    pub(crate) preferred_leader: PreferredLeader,
    pub(crate) compaction: Compaction,
    pub(crate) repair: MembershipRepair,
    pub(crate) replay: Replay,
}

impl Duties {
    /// Never returns.
    pub(crate) async fn run(self, node: Arc<RaftNode>, batcher: Batcher, readiness: Readiness) {
        // A leader that cannot commit waits seconds for each expiry, and must hand over meanwhile.
        tokio::join!(
            biased;
            self.watch(&node, &batcher, &readiness),
            expire_holds(&node, &batcher, &readiness),
        );
    }

    async fn watch(mut self, node: &RaftNode, batcher: &Batcher, readiness: &Readiness) {
        let mut tick = ticks();
        loop {
            tick.tick().await;
            self.replay.step(node).await;
            self.repair.step(node).await;
            self.preferred_leader.step(node).await;
            self.compaction.step(node).await;
            let view = node.view();
            metrics::gauge!("inventory_has_leader").set(if node.leader().is_some() {
                1.0
            } else {
                0.0
            });
            metrics::gauge!("inventory_leads").set(if node.is_leader() { 1.0 } else { 0.0 });
            metrics::gauge!("inventory_queue_depth").set(batcher.depth() as f64);
            metrics::gauge!("inventory_term").set(view.term as f64);
            metrics::gauge!("inventory_applied_index").set(node.log_progress().applied as f64);
            metrics::gauge!("inventory_leader_commit_index")
                .set(node.shared.leader_commit() as f64);
            let leader = view
                .leader
                .as_ref()
                .map(|_| ())
                .ok_or_else(|| "the node knows no leader".to_owned());
            readiness.set("raft", leader.and_then(|()| self.replay.state()));
        }
    }
}

fn ticks() -> tokio::time::Interval {
    let mut tick = tokio::time::interval(TICK);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    tick
}

async fn expire_holds(node: &RaftNode, batcher: &Batcher, readiness: &Readiness) {
    let job =
        Jobs::new(readiness).register("expiry", "expired reservations still hold their units");
    let mut tick = ticks();
    loop {
        tick.tick().await;
        let expire = if node.is_leader() {
            node.shared.read().inventory.expire_due(node.log_time())
        } else {
            Vec::new()
        };
        if expire.is_empty() {
            job.succeeded();
        } else {
            job.note(batcher.submit(expire).await);
        }
    }
}

/// Finds out when a restarted node has applied everything that was committed before its start.
#[derive(Default)]
pub(crate) struct Replay {
    /// The leader's first committed index after the start.
    until: Option<u64>,
    is_complete: bool,
}

impl Replay {
    async fn step(&mut self, node: &RaftNode) {
        if self.is_complete {
            return;
        }
        if node.is_leader() {
            self.is_complete = node.ensure_linearizable().await.is_ok();
            return;
        }
        let commit = Some(node.shared.leader_commit()).filter(|commit| *commit > 0);
        self.until = self.until.or(commit);
        self.is_complete = self
            .until
            .is_some_and(|until| node.shared.read().index() >= until);
    }

    fn state(&self) -> Result<(), String> {
        if self.is_complete {
            Ok(())
        } else {
            Err("the node still applies log entries from before its start".to_owned())
        }
    }
}
