//! Runs a private etcd member on the loopback interface.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Child,
};

use crate::{
    programs,
    spawn::{ServerError, guarded, serve},
};

/// etcd's default. A member starts an election after ten intervals without a heartbeat.
const HEARTBEAT_MS: u64 = 100;

/// One member of a cluster. All of them need the same `members`.
#[derive(Clone, Debug)]
pub struct Etcd {
    pub name: String,
    /// Name of the cluster. etcd rejects members of other clusters.
    pub cluster: String,
    pub directory: PathBuf,
    pub client: u16,
    pub peer: u16,
    /// Name and peer port of every member, including this one.
    pub members: Vec<(String, u16)>,
}

fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

impl Etcd {
    /// Returns when the client port accepts connections. Requests also need a majority of the
    /// members.
    pub fn start(&self, log: &Path) -> Result<Child, ServerError> {
        self.start_behind(None, log)
    }

    /// The `Host` of requests to the member with this peer port, if members use a proxy. Go sends
    /// nothing for 127.0.0.1 through a proxy. Linux takes this address for the same.
    pub fn proxied_host(peer: u16) -> String {
        format!("0.0.0.0:{peer}")
    }

    /// The URL at which other members reach the one with this peer port.
    pub fn peer_url(proxy: Option<u16>, peer: u16) -> String {
        match proxy {
            Some(_) => format!("http://{}", Self::proxied_host(peer)),
            None => url(peer),
        }
    }

    /// Like [`Self::start`], but reaches the other members through the HTTP proxy at this port.
    pub fn start_behind(&self, proxy: Option<u16>, log: &Path) -> Result<Child, ServerError> {
        self.start_in("new", proxy, log)
    }

    /// Like [`Self::start_behind`], for a member that a running cluster has added.
    pub fn join_behind(&self, proxy: Option<u16>, log: &Path) -> Result<Child, ServerError> {
        self.start_in("existing", proxy, log)
    }

    fn start_in(&self, state: &str, proxy: Option<u16>, log: &Path) -> Result<Child, ServerError> {
        fs::create_dir_all(&self.directory).map_err(|source| ServerError::File {
            path: self.directory.clone(),
            source,
        })?;
        let peer_url = |port: u16| Self::peer_url(proxy, port);
        let members: Vec<String> = self
            .members
            .iter()
            .map(|(name, peer)| format!("{name}={}", peer_url(*peer)))
            .collect();
        let mut command = guarded(&programs::etcd(), None, "TERM");
        command.args([
            "--name",
            &self.name,
            "--logger",
            "zap",
            "--log-outputs",
            "stderr",
            "--data-dir",
        ]);
        command.arg(self.directory.join("data"));
        command.args(["--listen-client-urls", &url(self.client)]);
        command.args(["--advertise-client-urls", &url(self.client)]);
        command.args(["--listen-peer-urls", &url(self.peer)]);
        command.args(["--initial-advertise-peer-urls", &peer_url(self.peer)]);
        for name in ["HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy"] {
            command.env_remove(name);
        }
        command.envs(proxy.map(|port| ("HTTP_PROXY", url(port))));
        command.args([
            "--initial-cluster",
            &members.join(","),
            "--initial-cluster-token",
            &self.cluster,
            "--initial-cluster-state",
            state,
        ]);
        let heartbeat = HEARTBEAT_MS.to_string();
        let election = (10 * HEARTBEAT_MS).to_string();
        command.args([
            "--heartbeat-interval",
            &heartbeat,
            "--election-timeout",
            &election,
        ]);
        // Otherwise, a member that returns from a partition forces an election.
        command.arg("--pre-vote");
        // For Patroni before 3.0.3. etcd 3.6 would refuse the flag.
        command.env("ETCD_ENABLE_V2", "true");
        // Patroni writes a few kilobytes each second, and nothing reads old revisions.
        command.args([
            "--auto-compaction-mode",
            "periodic",
            "--auto-compaction-retention",
            "1h",
        ]);
        serve(command, "etcd", self.client, log)
    }
}
