//! The admin API below `/admin/v1`.

use std::{collections::BTreeMap, fmt};

use serde::{Deserialize, Serialize};
use storefront_failover::ShopProblem;
use utoipa::ToSchema;

use crate::{Leader, NodeState};

/// `GET /admin/v1/status`: the status of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeStatus {
    pub node_id: u64,
    pub cluster_id: String,
    pub region: String,
    pub version: String,
    pub state: NodeState,
    pub term: u64,
    pub leader: Option<Leader>,
    pub last_log_index: u64,
    pub applied_index: u64,
    /// The last entry in the newest snapshot, or 0.
    pub snapshot_index: u64,
    /// The last entry that the node has removed from its log, or 0.
    pub purged_index: u64,
    /// Size of the data directory.
    pub data_bytes: u64,
    /// Free bytes on the disk.
    pub free_bytes: u64,
    pub alarms: Vec<Alarm>,
    /// The shortest of the last round trips to each other member that responds, by its id.
    #[serde(default)]
    pub round_trips_ms: BTreeMap<u64, u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlarmKind {
    /// The disk is nearly full. The node refuses new reservations, but still confirms and releases
    /// them.
    NoSpace,
    /// The node uses too much memory, and refuses new reservations.
    NoMemory,
    /// The node cannot write a snapshot, so its log grows.
    SnapshotFailed,
    /// The clocks of two nodes differ by more than a second.
    ClockSkew,
    /// The cluster was restored from a snapshot, and sells nothing until it is reconciled.
    Restored,
    /// A voter makes no progress, its disk hangs, or most voters cannot connect to it. Other nodes raise
    /// this alarm for it, too.
    Unhealthy,
    /// A voter still counts for a quorum, but has a wrong clock, is nearly full, cannot connect to a
    /// quorum itself, or could not replicate as the leader. Other nodes raise this alarm for it, too.
    UnfitToLead,
    /// Most clocks were ahead. The ledger's clock never goes back, so it runs slowly until they reach it.
    LedgerClockAhead,
}

impl AlarmKind {
    /// The alarms whose detail names a voter, and says what is wrong with it.
    pub const OF_VOTERS: [Self; 2] = [Self::Unhealthy, Self::UnfitToLead];

    pub fn is_about_voter(self) -> bool {
        Self::OF_VOTERS.contains(&self)
    }
}

impl fmt::Display for AlarmKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Alarm {
    pub alarm: AlarmKind,
    /// The node that the alarm is about.
    pub node_id: u64,
    pub detail: String,
}

/// The shop's problem if a node is down, or has an alarm of voters. `detail` names the node.
pub fn node_problem(node_id: u64, detail: &str) -> ShopProblem {
    let code = format!("inventory_node:{node_id}");
    let effect = "the inventory has less redundancy";
    ShopProblem::new(&code, effect, detail, "unhealthy-node")
}

/// `GET /admin/v1/alarms`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Alarms {
    pub items: Vec<Alarm>,
}

/// `POST /admin/v1/members`: adds a node as a learner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddLearnerRequest {
    /// An id that no node of this cluster has ever had.
    pub id: u64,
    pub region: String,
    /// `host:port` of its client API.
    pub client: String,
    /// `host:port` of its Raft RPCs.
    pub raft: String,
}

/// `POST /admin/v1/members/promote`, `/demote` and `/remove`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberRequest {
    pub id: u64,
}

/// `POST /admin/v1/transfer-leader`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TransferLeaderRequest {
    pub to: u64,
}

/// The response to a change of the members or the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Accepted {
    pub accepted: bool,
    /// The cluster was in the requested state before, so the request changed nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unchanged: bool,
}

/// `POST /admin/v1/state-hash`: every node hashes its state at this log index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ComputeHashesResponse {
    pub index: u64,
}

/// `GET /admin/v1/state-hash`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StateHash {
    pub node_id: u64,
    pub applied_index: u64,
    /// BLAKE3 over all records. All nodes have the same hash at the same index.
    pub hash: String,
}
