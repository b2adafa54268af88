//! A real cluster: three processes of the built binary, on ports of their own, with logs that sync.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use disk_faults::{DiskFaults, Undone};
use http::Request;
use http_body_util::BodyExt;
use inventory_api::{
    BatchRequest, ClusterView, CommandRequest, InventoryClient, LineRequest, Memo, Outcome,
    OutcomeCode, PurchaseRequest, ReceiveRequest, paths,
};
use local_servers::free_listener;
use serde::de::DeserializeOwned;
use storefront_tls::{Connector, ExpectedPeer, HttpClient, RequestBody, Tls};
use storefront_types::{CallContext, CommandId, Quantity, ReservationId, Sku};
use tempfile::TempDir;
use test_support::{Client, eventually, until};
use uuid::Uuid;

use super::identities::{Identities, security};

pub(crate) struct Node {
    pub(crate) id: u64,
    pub(crate) client: String,
    /// Reaches the client port in plaintext.
    pub(crate) http: Client,
    pub(crate) raft: String,
    pub(crate) admin: String,
    /// More arguments for this node.
    pub(crate) arguments: Vec<String>,
    data: PathBuf,
    /// A disk that can lose unsynced data.
    pub(crate) disk: Option<DiskFaults>,
    pub(crate) process: Option<Child>,
}

/// Three nodes. Dropping it kills them.
pub(crate) struct Cluster {
    pub(crate) nodes: Vec<Node>,
    /// More arguments for every node that starts.
    pub(crate) arguments: Vec<String>,
    /// Without certificates, the cluster uses plaintext.
    pub(crate) identities: Option<Identities>,
    folder: TempDir,
}

/// Returns different free ports. Another process could still take one before the node starts.
fn free_ports(count: usize) -> Vec<String> {
    let listeners: Vec<_> = (0..count).map(|_| free_listener().unwrap()).collect();
    listeners
        .iter()
        .map(|listener| listener.local_addr().unwrap().to_string())
        .collect()
}

fn clock_file(data: &Path) -> PathBuf {
    data.with_extension("clock")
}

pub(crate) fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

impl Cluster {
    pub(crate) async fn start() -> Self {
        Self::with(&[], false).await
    }

    /// `faults` gives the nodes disks that can lose unsynced data.
    pub(crate) async fn with(arguments: &[&str], faults: bool) -> Self {
        Self::made(arguments, faults, false).await
    }

    /// Uses mutual TLS, with its own certificate authority.
    pub(crate) async fn over_tls() -> Self {
        Self::made(&[], false, true).await
    }

    async fn made(arguments: &[&str], faults: bool, tls: bool) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let identities = tls.then(|| Identities::new(&folder.path().join("tls")));
        let mut ports = free_ports(9).into_iter();
        let mut next = || ports.next().unwrap();
        let node = |id: u64| {
            let data = folder.path().join(format!("node-{id}"));
            let disk = faults.then(|| {
                DiskFaults::new(&data, &folder.path().join(format!("disk-{id}"))).unwrap()
            });
            // The loaded library compares paths as the process gives them.
            let data = if faults {
                data.canonicalize().unwrap()
            } else {
                data
            };
            let client = next();
            Node {
                id,
                http: Client::new(&client),
                client,
                raft: next(),
                admin: next(),
                arguments: Vec::new(),
                data,
                disk,
                process: None,
            }
        };
        let nodes = (1..=3).map(node).collect();
        let arguments = arguments
            .iter()
            .map(|&argument| argument.to_owned())
            .collect();
        let mut cluster = Self {
            nodes,
            arguments,
            identities,
            folder,
        };
        for at in 0..3 {
            cluster.start_node(at);
        }
        cluster.first_election_ends().await;
        cluster
    }

    /// All nodes start as candidates of one term. In openraft, a higher id then replaces a leader
    /// that has just won, so only a leader that every node follows stays.
    pub(crate) async fn first_election_ends(&self) {
        eventually("all nodes to follow one leader", async || {
            let mut leaders = Vec::new();
            for at in 0..self.nodes.len() {
                leaders.push(self.view(at).await?.leader?.id);
            }
            leaders.iter().all(|id| *id == leaders[0]).then_some(())
        })
        .await;
    }

    pub(crate) fn start_node(&mut self, at: usize) {
        let peers: Vec<_> = self
            .nodes
            .iter()
            .map(|n| format!("{}=r{}@{}@{}", n.id, n.id, n.client, n.raft))
            .collect();
        let log = std::fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(self.folder.path().join(format!("{at}.log")))
            .unwrap();
        let errors =
            std::fs::File::create(self.folder.path().join(format!("{at}.errors"))).unwrap();
        let node = &mut self.nodes[at];
        let mut command = Command::new(env!("CARGO_BIN_EXE_inventory-raft"));
        if let Some(disk) = &node.disk {
            disk.apply(&mut command).unwrap();
        }
        let child = command
            .args([
                "--node-id",
                &node.id.to_string(),
                "--region",
                &format!("r{}", node.id),
                "--cluster-id",
                "test",
            ])
            // A later node joins the cluster.
            .args((node.id <= 3).then_some("--bootstrap"))
            .args([
                "--listen",
                &node.client,
                "--raft-listen",
                &node.raft,
                "--admin",
                &node.admin,
                "--peers",
                &peers.join(","),
            ])
            .args(["--data-dir", node.data.to_str().unwrap()])
            .args([
                "--clock-offset-file",
                clock_file(&node.data).to_str().unwrap(),
            ])
            .args(security(self.identities.as_ref().map(|of| &of.nodes[at])))
            .args(&self.arguments)
            .args(&node.arguments)
            .stdout(Stdio::from(log))
            .stderr(Stdio::from(errors))
            .spawn();
        node.process = Some(child.unwrap());
    }

    /// Sets a running node's clock ahead of the machine's.
    pub(crate) async fn set_clock(&self, at: usize, ahead_ms: i64) {
        std::fs::write(clock_file(&self.nodes[at].data), ahead_ms.to_string()).unwrap();
        let series = "inventory_clock_ahead_ms ";
        until("the clock to be set", async || {
            self.counted(at, series).await == (ahead_ms != 0)
        })
        .await;
    }

    /// `kill -9`.
    pub(crate) fn kill(&mut self, at: usize) {
        let mut process = self.nodes[at].process.take().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
    }

    /// Cuts the power of a node. Its disk loses all unsynced data.
    pub(crate) fn cut_power(&mut self, at: usize) -> Undone {
        self.kill(at);
        self.nodes[at]
            .disk
            .as_ref()
            .unwrap()
            .undo_unsynced()
            .unwrap()
    }

    pub(crate) fn data_of(&self, at: usize) -> &Path {
        &self.nodes[at].data
    }

    pub(crate) fn newest_file(&self, at: usize, folder: &str, extension: &str) -> PathBuf {
        let files = std::fs::read_dir(self.data_of(at).join(folder)).unwrap();
        files
            .map(|file| file.unwrap().path())
            .filter(|path| path.extension().is_some_and(|of| of == extension))
            .max()
            .unwrap()
    }

    /// Ends all nodes, each with `end`, and starts them again.
    pub(crate) async fn restart_all(&mut self, mut end: impl AsyncFnMut(&mut Self, usize)) {
        for at in 0..3 {
            end(self, at).await;
        }
        for at in 0..3 {
            self.start_node(at);
        }
    }

    /// Sends SIGTERM, and waits for the exit.
    pub(crate) async fn stop(&mut self, at: usize) {
        let mut process = self.nodes[at].process.take().unwrap();
        assert!(
            Command::new("kill")
                .arg(process.id().to_string())
                .status()
                .unwrap()
                .success()
        );
        eventually("a clean stop", async || process.try_wait().unwrap()).await;
    }

    /// Waits until a node stops by itself with an error.
    pub(crate) async fn wait_for_failure(&mut self, at: usize) {
        let mut process = self.nodes[at].process.take().unwrap();
        let exit = eventually("the node to stop by itself", async || {
            process.try_wait().unwrap()
        })
        .await;
        assert!(
            !exit.success(),
            "the node cannot continue, but exits with success"
        );
    }

    pub(crate) fn log_of(&self, at: usize) -> String {
        std::fs::read_to_string(self.folder.path().join(format!("{at}.log"))).unwrap()
    }

    /// The standard error of the node's last process.
    pub(crate) fn errors_of(&self, at: usize) -> String {
        std::fs::read_to_string(self.folder.path().join(format!("{at}.errors"))).unwrap()
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.nodes.iter().map(|node| node.client.clone()).collect()
    }

    fn tls(&self) -> Option<&Tls> {
        self.identities.as_ref().map(|of| &of.client)
    }

    pub(crate) fn client(&self) -> InventoryClient {
        self.clients()()
    }

    /// A client in the region of this node.
    pub(crate) fn client_near(&self, at: usize) -> InventoryClient {
        let mut addresses = self.addresses();
        addresses.rotate_left(at);
        InventoryClient::new(addresses).with_deadline(Duration::from_secs(15))
    }

    /// Makes clients that share no connections.
    pub(crate) fn clients(&self) -> impl Fn() -> InventoryClient + use<> {
        let addresses = self.addresses();
        let tls = self.tls().cloned();
        move || {
            InventoryClient::new(addresses.clone())
                .with_tls(tls.as_ref())
                .with_deadline(Duration::from_secs(15))
        }
    }

    /// Sends a GET request to one node.
    pub(crate) async fn ask<T: DeserializeOwned>(&self, at: usize, path: &str) -> Option<T> {
        let http = HttpClient::new(Connector::of(self.tls(), ExpectedPeer::AnyNode));
        let request = Request::get(format!("http://{}{path}", self.nodes[at].client))
            .body(RequestBody::empty())
            .unwrap();
        let body = http
            .send(request)
            .await
            .ok()?
            .into_body()
            .collect()
            .await
            .ok()?;
        serde_json::from_slice(&body.to_bytes()).ok()
    }

    pub(crate) async fn view(&self, at: usize) -> Option<ClusterView> {
        self.ask(at, "/v1/cluster").await
    }

    /// Returns true if a metric of the node is not 0.
    pub(crate) async fn counted(&self, at: usize, series: &str) -> bool {
        self.metrics(at).await.lines().any(|line| {
            line.strip_prefix(series)
                .is_some_and(|count| count.trim() != "0")
        })
    }

    pub(crate) async fn metrics(&self, at: usize) -> String {
        let admin = self.nodes[at].http.at(&self.nodes[at].admin);
        admin.get("/metrics").await.text
    }

    /// Waits until the leader knows that all other clocks are correct. It asks the other nodes
    /// every second.
    pub(crate) async fn clocks_agree(&self) {
        eventually("the leader to see that all clocks agree", async || {
            let metrics = self.metrics(self.leader().await).await;
            let ahead = metrics
                .lines()
                .filter_map(|line| line.strip_prefix("inventory_peer_clock_ahead_ms{"));
            let ahead: Vec<f64> = ahead
                .filter_map(|line| line.rsplit_once(' ')?.1.parse().ok())
                .collect();
            (ahead.len() == self.nodes.len() - 1 && ahead.iter().all(|ms| ms.abs() < 60_000.0))
                .then_some(())
        })
        .await;
    }

    /// Returns the index of the leader.
    pub(crate) async fn leader(&self) -> usize {
        eventually("a leader", async || {
            for at in 0..3 {
                if let Some(view) = self.view(at).await
                    && view
                        .leader
                        .is_some_and(|leader| leader.id == self.nodes[at].id)
                {
                    return Some(at);
                }
            }
            None
        })
        .await
    }

    pub(crate) async fn at_leader(&self) -> &Client {
        &self.nodes[self.leader().await].http
    }

    /// Waits until all running nodes have the same state, and returns its hash.
    pub(crate) async fn level(&self) -> String {
        eventually("equal state on every node", async || {
            let mut hashes = Vec::new();
            for at in (0..3).filter(|at| self.nodes[*at].process.is_some()) {
                // Nodes that have just started are equal too, but may not have applied their log. A
                // linearizable read could wait for that, but a slow one appends an entry, which
                // advances the ledger's clock and so changes the hash.
                let status: serde_json::Value = self.ask(at, paths::admin::STATUS).await?;
                let body: serde_json::Value = self.ask(at, paths::admin::STATE_HASH).await?;
                (body["applied_index"] == status["last_log_index"]).then_some(())?;
                hashes.push((body["applied_index"].clone(), body["hash"].clone()));
            }
            hashes
                .windows(2)
                .all(|pair| pair[0] == pair[1])
                .then(|| hashes[0].1.to_string())
        })
        .await
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for at in 0..self.nodes.len() {
            if std::thread::panicking() {
                let log = self.log_of(at);
                let last: Vec<_> = log.lines().rev().take(12).collect();
                eprintln!(
                    "node {}: {}\n{last:#?}",
                    self.nodes[at].id,
                    self.errors_of(at)
                );
            }
            if let Some(mut process) = self.nodes[at].process.take() {
                let _ = process.kill();
                let _ = process.wait();
            }
        }
    }
}

pub(crate) fn sku(name: &str) -> Sku {
    Sku::parse(name).unwrap()
}

pub(crate) async fn receive(client: &InventoryClient, name: &str, units: u32) -> Outcome {
    let id = CommandId::new(Uuid::now_v7());
    let location = "eu-1".parse().unwrap();
    let request = ReceiveRequest {
        id,
        sku: sku(name),
        location,
        quantity: Quantity::new(units).unwrap(),
    };
    client.receive(&context(), &request).await.unwrap()
}

pub(crate) fn line(name: &str, units: u32) -> LineRequest {
    LineRequest {
        sku: sku(name),
        quantity: Quantity::new(units).unwrap(),
        locations: Vec::new(),
        may_split: true,
    }
}

pub(crate) fn purchase(id: Uuid, name: &str, units: u32) -> PurchaseRequest {
    PurchaseRequest {
        id: ReservationId::new(id),
        lines: vec![line(name, units)],
        memo: Some(Memo("memo".into())),
    }
}

/// Buys units with a new id, and expects that the inventory sells them.
pub(crate) async fn assert_sells(client: &InventoryClient, name: &str, units: u32) {
    let request = purchase(Uuid::now_v7(), name, units);
    let outcome = client.purchase(&context(), &request).await.unwrap();
    assert!(is_ok(&outcome), "{outcome:?}");
}

/// Like [`assert_sells`] for one unit, in a request that the nearest node can answer too.
pub(crate) async fn assert_sells_in_batch(client: &InventoryClient, name: &str) {
    let commands = vec![CommandRequest::Purchase(purchase(Uuid::now_v7(), name, 1))];
    let outcomes = client.batch(&context(), &BatchRequest { commands }).await;
    assert!(is_ok(&outcomes.as_ref().unwrap()[0]), "{outcomes:?}");
}

pub(crate) fn is_ok(outcome: &Outcome) -> bool {
    outcome.outcome == OutcomeCode::Ok
}
