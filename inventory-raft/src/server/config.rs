//! Command line and environment.

use std::{collections::BTreeMap, net::SocketAddr, path::PathBuf, time::Duration};

use storefront_service::ListenArgs;
use storefront_tls::TlsArgs;

use super::monitor::Limits;
use crate::{
    raft::RaftConfig,
    storage::{Peer, PeerArg, members},
};

/// A node of the inventory cluster, a stock ledger that Raft replicates.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "inventory-raft", version)]
#[command(mut_arg("listen", |arg| arg.default_value_if("standalone", "true", "127.0.0.1:7000")))]
pub struct Config {
    /// Start a cluster of only this node, unless it exists. Defaults: --node-id 1 --region local
    /// --listen 127.0.0.1:7000 --raft-listen 127.0.0.1:7001. See docs/develop/inventory-quickstart.md
    #[arg(long)]
    pub standalone: bool,
    /// Id of this node. Never use the id of another node, even if that node lost its data
    #[arg(
        long,
        env = "NODE_ID",
        required = false,
        required_unless_present = "standalone",
        default_value_if("standalone", "true", "1")
    )]
    pub node_id: u64,
    /// Name of the cluster. The node refuses peers of other clusters
    #[arg(long, env = "CLUSTER_ID", default_value = "inventory")]
    pub cluster_id: String,
    /// Region of this node
    #[arg(
        long,
        env = "REGION",
        required = false,
        required_unless_present = "standalone",
        default_value_if("standalone", "true", "local")
    )]
    pub region: String,
    /// Directory for the log, the state and the snapshots
    #[arg(long, env = "DATA_DIR")]
    pub data_dir: PathBuf,
    #[command(flatten)]
    pub listen: ListenArgs,
    #[command(flatten)]
    pub tls: TlsArgs,
    /// Address for peers
    #[arg(
        long,
        env = "RAFT_LISTEN",
        required = false,
        required_unless_present = "standalone",
        default_value_if("standalone", "true", "127.0.0.1:7001")
    )]
    pub raft_listen: SocketAddr,
    /// First members, including this node: ID=REGION@CLIENT_HOST:PORT@RAFT_HOST:PORT, separated by
    /// commas
    #[arg(long, env = "PEERS", value_delimiter = ',')]
    pub peers: Vec<PeerArg>,
    /// Start a new cluster with the given peers, unless it exists. You can pass this to all first
    /// members
    #[arg(long, env = "BOOTSTRAP")]
    pub bootstrap: bool,
    /// Milliseconds between two heartbeats: at least 1.4 times the longest round trip between
    /// members
    #[arg(long, env = "HEARTBEAT_MS", default_value_t = 100)]
    pub heartbeat_ms: u64,
    /// Milliseconds without a message from the leader after which followers replace it. It takes up
    /// to 1.3 times as long
    #[arg(long, env = "ELECTION_MS", default_value_t = 400)]
    pub election_ms: u64,
    /// First guess of the region of PostgreSQL's primary. Its voter leads while it is healthy, unless
    /// `orders` finds the primary elsewhere. Neighbouring regions can follow, separated by commas
    #[arg(long, env = "LEADER_REGION")]
    pub leader_region: Option<String>,
    /// Seconds for which the memo of an order stays after its acknowledgement, so that the shop can
    /// record it again if PostgreSQL goes back in time. Above 256 MiB, the oldest ones go earlier
    #[arg(long, env = "KEEP_MEMOS_S", default_value_t = 24 * 60 * 60, value_parser = clap::value_parser!(u64).range(..=47 * 60 * 60))]
    pub keep_memos_s: u64,
    /// Log entries between two snapshots
    #[arg(long, env = "SNAPSHOT_EVERY", default_value_t = 50_000)]
    pub snapshot_every: u64,
    /// Seconds between two compactions of the log. They remove names and addresses of shoppers from
    /// the log within three times this time
    #[arg(long, env = "COMPACT_EVERY_S", default_value_t = 8 * 60 * 60, value_parser = clap::value_parser!(u64).range(1..))]
    pub compact_every_s: u64,
    /// Bytes that must stay free on the disk. With fewer, the node refuses new reservations, skips
    /// snapshots and raises an alarm
    #[arg(long, env = "MIN_FREE_BYTES", default_value_t = 256 * 1024 * 1024)]
    pub min_free_bytes: u64,
    /// Maximum size of the data directory in bytes, or 0 for no limit. Above it, the node refuses
    /// new reservations and raises an alarm
    #[arg(long, env = "MAX_DATA_BYTES", default_value_t = 0)]
    pub max_data_bytes: u64,
    /// Maximum memory in bytes, without what new records can reuse. Above it, the node refuses
    /// reservations and raises an alarm
    #[arg(long, env = "MAX_MEMORY_BYTES", default_value_t = 4 * 1024 * 1024 * 1024)]
    pub max_memory_bytes: u64,
    /// For drills: a file with the offset of this node's clock in milliseconds. A positive offset
    /// puts it ahead. The node follows changes of the file
    #[arg(long, env = "CLOCK_OFFSET_FILE")]
    pub clock_offset_file: Option<PathBuf>,
    /// Threads for clients and peers. The default is half of the processors. The log, snapshots and
    /// the checkpoint have their own threads
    #[arg(long, env = "WORKERS", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub workers: Option<u16>,
}

impl Config {
    /// By default, half of the processors. On two processors, a single client then waits 273 us
    /// instead of 346 us, because fewer threads hand over work. Many clients see no difference.
    pub fn worker_threads(&self) -> usize {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        self.workers.map_or(processors.div_ceil(2), usize::from)
    }

    pub(super) fn limits(&self) -> Limits {
        Limits {
            min_free_disk: self.min_free_bytes,
            max_data: self.max_data_bytes,
            max_memory: self.max_memory_bytes,
        }
    }

    fn first_members(&self) -> anyhow::Result<BTreeMap<u64, Peer>> {
        if !self.standalone || !self.peers.is_empty() {
            return Ok(members(&self.peers));
        }
        // The cluster stores both addresses, and sends clients and later members there.
        for address in [self.listen.listen, self.raft_listen] {
            anyhow::ensure!(
                !address.ip().is_unspecified() && address.port() != 0,
                "nobody can connect to {address}. Listen on one IP address and port, or name the node's addresses with --peers"
            );
        }
        let own = Peer {
            client: self.listen.listen.to_string(),
            raft: self.raft_listen.to_string(),
            region: self.region.clone(),
        };
        Ok(BTreeMap::from([(self.node_id, own)]))
    }

    pub(super) fn raft(&self) -> anyhow::Result<RaftConfig> {
        Ok(RaftConfig {
            cluster_id: self.cluster_id.clone(),
            node_id: self.node_id,
            data_dir: self.data_dir.clone(),
            heartbeat: Duration::from_millis(self.heartbeat_ms),
            election_timeout: Duration::from_millis(self.election_ms),
            snapshot_every: self.snapshot_every,
            min_free_bytes: self.min_free_bytes,
            members: self.first_members()?,
            bootstrap: self.bootstrap || self.standalone,
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    fn parse(flags: &str) -> Result<Config, clap::Error> {
        Config::try_parse_from(format!("inventory-raft --data-dir node {flags}").split(' '))
    }

    #[test]
    fn a_standalone_node_is_its_only_member() {
        let raft = parse("--standalone").unwrap().raft().unwrap();
        assert!(raft.bootstrap);
        assert_eq!(Vec::from_iter(raft.members.keys()), [&1]);
        assert_eq!(raft.members[&1].client, "127.0.0.1:7000");
        assert_eq!(raft.members[&1].raft, "127.0.0.1:7001");
    }

    #[test]
    fn a_wildcard_address_needs_peers() {
        let wildcard = "--standalone --listen 0.0.0.0:7000";
        assert!(parse(wildcard).unwrap().raft().is_err());
        let named = parse(&format!("{wildcard} --peers 1=eu@stock:7000@stock:7001"));
        assert_eq!(
            named.unwrap().raft().unwrap().members[&1].client,
            "stock:7000"
        );
    }

    #[test]
    fn other_nodes_get_no_defaults() {
        let missing = parse("--plaintext").unwrap_err().to_string();
        for flag in ["--node-id", "--region", "--raft-listen"] {
            assert!(missing.contains(flag), "{missing}");
        }
        let member = parse("--node-id 2 --region eu --raft-listen 127.0.0.1:7011").unwrap();
        assert_eq!(member.listen.listen.port(), 0);
        assert!(!member.raft().unwrap().bootstrap);
    }
}
