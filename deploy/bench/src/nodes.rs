//! Runs three inventory nodes on free ports, without other services.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Child,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy::Programs;
use inventory_api::{Consistency, InventoryClient};
use local_servers::{free_port, guarded};
use storefront_types::CallContext;
use uuid::Uuid;

/// Time limit for a node to become ready, and for an election.
const START_LIMIT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(super) struct Node {
    pub(super) client: String,
    addresses: Addresses,
    pub(super) data: PathBuf,
    pub(super) child: Child,
}

/// Running nodes. Drop stops them, and deletes their data.
#[derive(Debug)]
pub(super) struct Nodes {
    pub(super) nodes: Vec<Node>,
    directory: PathBuf,
    program: PathBuf,
    peers: String,
}

/// Where a node listens, and how it reaches the others.
#[derive(Clone, Debug)]
pub(super) struct Addresses {
    pub(super) client: String,
    /// The client address that the membership has.
    pub(super) advertised: String,
    pub(super) raft: String,
    admin: String,
    pub(super) arguments: Vec<String>,
}

impl Addresses {
    pub(super) fn free() -> anyhow::Result<Self> {
        let address = || anyhow::Ok(format!("127.0.0.1:{}", free_port()?));
        let client = address()?;
        Ok(Self {
            advertised: client.clone(),
            client,
            raft: address()?,
            admin: address()?,
            arguments: Vec::new(),
        })
    }
}

pub(super) const MIB: f64 = 1_048_576.0;

/// Resident memory of a process in bytes.
pub(super) fn resident(pid: u32) -> anyhow::Result<u64> {
    memory(pid, "VmRSS")
}

/// Memory of a process in bytes. `kind` is a field of proc_pid_status(5).
pub(super) fn memory(pid: u32, kind: &str) -> anyhow::Result<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let kib = status.lines().find_map(|line| {
        line.strip_prefix(kind)?
            .strip_prefix(':')?
            .trim()
            .strip_suffix(" kB")?
            .parse::<u64>()
            .ok()
    });
    Ok(kib.with_context(|| format!("no {kind}"))? * 1024)
}

impl Nodes {
    /// Starts three nodes with empty directories below `directory`, and waits for a leader.
    pub(super) async fn start(programs: &Programs, directory: &Path) -> anyhow::Result<Self> {
        let places = vec![Addresses::free()?, Addresses::free()?, Addresses::free()?];
        Self::start_at(programs, directory, places).await
    }

    pub(super) async fn start_at(
        programs: &Programs,
        directory: &Path,
        places: Vec<Addresses>,
    ) -> anyhow::Result<Self> {
        let peer =
            |(id, at): (usize, &Addresses)| format!("{id}=r{id}@{}@{}", at.advertised, at.raft);
        let mut started = Self {
            nodes: Vec::new(),
            directory: directory.to_owned(),
            program: programs.path("inventory-raft"),
            peers: Vec::from_iter((1..).zip(&places).map(peer)).join(","),
        };
        for (id, addresses) in (1..).zip(places) {
            let data = directory.join(format!("node-{id}"));
            fs::create_dir_all(&data)?;
            let child = started.spawn(id, &addresses, &data)?;
            started.nodes.push(Node {
                client: addresses.advertised.clone(),
                addresses,
                data,
                child,
            });
        }
        started.leader().await?;
        // A new leader serves requests only after it has committed an entry.
        let any = "any".parse::<storefront_types::Sku>()?;
        started
            .client()
            .stock(
                &CallContext::background(Uuid::new_v4()),
                &any,
                Consistency::Linearizable,
            )
            .await?;
        Ok(started)
    }

    fn spawn(&self, id: usize, at: &Addresses, data: &Path) -> anyhow::Result<Child> {
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.directory.join(format!("node-{id}.log")))?;
        let mut command = guarded(&self.program, None, "KILL");
        command.args([
            "--node-id",
            &id.to_string(),
            "--region",
            &format!("r{id}"),
            "--cluster-id",
            "bench",
            "--bootstrap",
        ]);
        command.args([
            "--listen",
            &at.client,
            "--raft-listen",
            &at.raft,
            "--admin",
            &at.admin,
            "--peers",
            &self.peers,
            "--plaintext",
        ]);
        command
            .args(&at.arguments)
            .arg("--data-dir")
            .arg(data)
            .stdout(log)
            .spawn()
            .context("inventory-raft does not start")
    }

    /// Stops a node with SIGTERM or SIGKILL, and starts it again with its data. Returns the time
    /// until it was ready.
    pub(super) async fn restart(&mut self, at: usize, cleanly: bool) -> anyhow::Result<Duration> {
        let node = &mut self.nodes[at];
        if cleanly {
            let pid = rustix::process::Pid::from_child(&node.child);
            rustix::process::kill_process(pid, rustix::process::Signal::TERM)?;
        } else {
            node.child.kill()?;
        }
        node.child.wait()?;
        let began = Instant::now();
        let node = &self.nodes[at];
        self.nodes[at].child = self.spawn(at + 1, &node.addresses, &node.data)?;
        self.ready(at).await?;
        Ok(began.elapsed())
    }

    async fn ready(&self, at: usize) -> anyhow::Result<()> {
        let http = reqwest::Client::new();
        let began = Instant::now();
        let url = format!("http://{}/readyz", self.nodes[at].addresses.admin);
        while !http
            .get(&url)
            .send()
            .await
            .is_ok_and(|answer| answer.status().is_success())
        {
            ensure!(
                began.elapsed() < START_LIMIT,
                "node {} is not ready; see its log in {:?}",
                at + 1,
                self.directory
            );
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok(())
    }

    pub(super) fn client(&self) -> InventoryClient {
        InventoryClient::new(self.nodes.iter().map(|node| node.client.clone()).collect())
    }

    /// Index of the leader.
    pub(super) async fn leader(&self) -> anyhow::Result<usize> {
        let client = self.client().with_deadline(Duration::from_secs(2));
        let began = Instant::now();
        loop {
            let view = client
                .cluster(&CallContext::background(Uuid::new_v4()))
                .await;
            let leader = view.ok().and_then(|view| view.leader);
            let at = leader.and_then(|leader| {
                self.nodes
                    .iter()
                    .position(|node| node.client == leader.address)
            });
            if let Some(at) = at {
                return Ok(at);
            }
            ensure!(
                began.elapsed() < START_LIMIT,
                "no leader; see the logs in {:?}",
                self.directory
            );
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Resident memory of a node in bytes.
    pub(super) fn resident(&self, at: usize) -> anyhow::Result<u64> {
        resident(self.nodes[at].child.id())
    }

    /// Disk space of a node's files in bytes.
    pub(super) fn on_disk(&self, at: usize) -> anyhow::Result<u64> {
        fn of(directory: &Path) -> std::io::Result<u64> {
            let mut sum = 0;
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                let file = entry.metadata()?;
                sum += if file.is_dir() {
                    of(&entry.path())?
                } else {
                    std::os::unix::fs::MetadataExt::blocks(&file) * 512
                };
            }
            Ok(sum)
        }
        Ok(of(&self.nodes[at].data)?)
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // Ignore errors: the process may have ended.
            let _ = node.child.kill();
            let _ = node.child.wait();
        }
        let _ = fs::remove_dir_all(&self.directory);
    }
}
