//! Starts nodes, and runs the command line.

use std::{
    fs::File,
    path::{Path, PathBuf},
    process::{Child, Command, Output},
};

use dev_ca::DevCa;
use local_servers::free_listener;
use serde_json::Value;
use tempfile::TempDir;
use test_support::{built_program, eventually_blocking, saw};

pub(crate) struct Node {
    pub(crate) id: u64,
    pub(crate) client: String,
    pub(crate) raft: String,
    process: Option<Child>,
}

/// Dropping it kills the nodes.
pub(crate) struct Cluster {
    pub(crate) nodes: Vec<Node>,
    cluster_id: &'static str,
    arguments: Vec<String>,
    /// Without a CA, the cluster uses plaintext.
    pub(crate) ca: Option<DevCa>,
    pub(crate) folder: TempDir,
}

impl Cluster {
    /// Starts `first` nodes as a new cluster, with the ids from 1.
    pub(crate) fn new(cluster_id: &'static str, count: u64, arguments: &[&str]) -> Self {
        let listeners: Vec<_> = (0..2 * count).map(|_| free_listener().unwrap()).collect();
        let mut ports = listeners
            .iter()
            .map(|listener| listener.local_addr().unwrap().to_string());
        let node = |id| Node {
            id,
            client: ports.next().unwrap(),
            raft: ports.next().unwrap(),
            process: None,
        };
        let nodes = (1..=count).map(node).collect();
        let arguments = arguments
            .iter()
            .map(|&argument| argument.to_owned())
            .collect();
        Self {
            nodes,
            cluster_id,
            arguments,
            ca: None,
            folder: tempfile::tempdir().unwrap(),
        }
    }

    /// TLS flags for `node/1` or `client`.
    pub(crate) fn security(&self, who: &str) -> Vec<String> {
        let Some(ca) = &self.ca else {
            return vec!["--plaintext".to_owned()];
        };
        let name = format!("storefront://{}/{who}", self.cluster_id)
            .parse()
            .unwrap();
        let files = ca.identity(&who.replace('/', "-"), &name).unwrap();
        let flags = [
            ("--tls-ca", &files.ca),
            ("--tls-cert", &files.cert),
            ("--tls-key", &files.key),
        ];
        flags
            .iter()
            .flat_map(|(flag, path)| [(*flag).to_owned(), text(path).to_owned()])
            .collect()
    }

    pub(crate) fn data(&self, id: u64) -> PathBuf {
        self.folder.path().join(format!("node-{id}"))
    }

    pub(crate) fn peers(&self, count: usize) -> String {
        let peer = |node: &Node| format!("{}=r{}@{}@{}", node.id, node.id, node.client, node.raft);
        self.nodes
            .iter()
            .take(count)
            .map(peer)
            .collect::<Vec<_>>()
            .join(",")
    }

    /// Starts a node. The first `first` nodes form a new cluster, and the others wait until an
    /// operator adds them.
    pub(crate) fn start(&mut self, id: u64, first: usize) {
        let data = self.data(id);
        let peers = self.peers(first);
        let security = self.security(&format!("node/{id}"));
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.folder.path().join(format!("{id}.log")))
            .unwrap();
        let node = self.nodes.iter_mut().find(|node| node.id == id).unwrap();
        let program = built_program(env!("CARGO_BIN_EXE_inventoryctl"), "inventory-raft");
        let mut command = Command::new(program);
        command.args([
            "--node-id",
            &id.to_string(),
            "--region",
            &format!("r{id}"),
            "--cluster-id",
            self.cluster_id,
        ]);
        command.args([
            "--listen",
            &node.client,
            "--raft-listen",
            &node.raft,
            "--data-dir",
            data.to_str().unwrap(),
        ]);
        command.args(&self.arguments).args(security);
        if usize::try_from(id).unwrap() <= first {
            command.args(["--bootstrap", "--peers", &peers]);
        }
        node.process = Some(command.stdout(log).spawn().unwrap());
    }

    pub(crate) fn kill(&mut self, id: u64) {
        let node = self.nodes.iter_mut().find(|node| node.id == id).unwrap();
        let mut process = node.process.take().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
    }

    /// Runs `inventoryctl` with these nodes.
    pub(crate) fn ctl(&self, arguments: &[&str]) -> Output {
        self.secured("json", arguments)
    }

    fn secured(&self, output: &str, arguments: &[&str]) -> Output {
        let security = self.security("client/operator");
        self.ctl_with(
            output,
            &security
                .iter()
                .map(String::as_str)
                .chain(arguments.iter().copied())
                .collect::<Vec<_>>(),
        )
    }

    /// Runs `inventoryctl` without the TLS flags.
    pub(crate) fn ctl_with(&self, output: &str, arguments: &[&str]) -> Output {
        self.command(output, arguments).output().unwrap()
    }

    /// `inventoryctl` without the TLS flags.
    pub(crate) fn command(&self, output: &str, arguments: &[&str]) -> Command {
        let endpoints: Vec<&str> = self.nodes.iter().map(|node| node.client.as_str()).collect();
        let mut command = Command::new(env!("CARGO_BIN_EXE_inventoryctl"));
        command
            .args(["--output", output, "--endpoints", &endpoints.join(",")])
            .args(arguments);
        command
    }

    /// Runs a command that must succeed. Returns its output for people.
    pub(crate) fn table(&self, arguments: &[&str]) -> String {
        let output = self.secured("table", arguments);
        assert!(
            output.status.success(),
            "{arguments:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs a command that must succeed. Returns its JSON.
    pub(crate) fn ask(&self, arguments: &[&str]) -> Value {
        let output = self.ctl(arguments);
        assert!(
            output.status.success(),
            "{arguments:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        serde_json::from_slice(&output.stdout).unwrap_or(Value::Null)
    }

    /// Repeats a command until it succeeds.
    pub(crate) fn insist(&self, arguments: &[&str]) {
        eventually_blocking(&format!("{arguments:?} to succeed"), || {
            saw(self.ctl(arguments)).status.success().then_some(())
        });
    }

    /// Runs a command that must fail with this exit code and this text.
    pub(crate) fn refused(&self, code: i32, says: &str, arguments: &[&str]) {
        refused(self.ctl(arguments), code, says, arguments);
    }

    /// Runs a command that must succeed, and say this.
    pub(crate) fn says(&self, says: &str, arguments: &[&str]) {
        self.refused(0, says, arguments);
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.nodes.iter().map(|node| node.client.clone()).collect()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            if let Some(mut process) = node.process.take() {
                let _ = process.kill();
                let _ = process.wait();
            }
        }
    }
}

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

pub(crate) fn refused(output: Output, code: i32, says: &str, arguments: &[&str]) {
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        output.status.code() == Some(code) && said.contains(says),
        "{arguments:?}: {:?}, {said}",
        output.status
    );
}
