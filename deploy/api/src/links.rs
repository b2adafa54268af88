//! The JSON types of the fault proxy's control API.

mod condition;

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

pub use condition::{Condition, ConditionError, Impairment, MAX_DELAY};

/// A link in the file that the proxy reads when it starts, or in `POST /v1/links`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkSpec {
    /// `FROM>TO`. If there are several links between two processes, the purpose follows.
    pub name: String,
    pub from: String,
    pub to: String,
    /// Where the caller connects.
    pub listen: SocketAddr,
    /// Where the called process listens.
    pub target: SocketAddr,
    /// The condition without faults: the latency between the regions.
    #[serde(default)]
    pub base: Condition,
}

/// An item of `GET /v1/links`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkView {
    pub name: String,
    pub from: String,
    pub to: String,
    pub listen: SocketAddr,
    pub target: SocketAddr,
    /// The condition without faults.
    pub base: Condition,
    /// The condition with all active faults.
    pub now: Condition,
    /// Ids of the active faults on this link.
    pub faults: Vec<String>,
    pub open_connections: u64,
    pub accepted_connections: u64,
    /// Connections that faults reset.
    pub reset_connections: u64,
    pub forward_bytes: u64,
    pub backward_bytes: u64,
    /// How often a connection waited for bandwidth.
    pub throttled: u64,
    /// Chunks that were lost at least once.
    #[serde(default)]
    pub lost: u64,
}

/// `PUT /v1/faults/{id}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// Names of links.
    pub links: Vec<String>,
    pub condition: Condition,
    /// The fault heals this long after the last renewal.
    pub lease_ms: u64,
}

/// `POST /v1/faults/{id}/renew`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Renewal {
    pub lease_ms: u64,
}

/// An item of `GET /v1/faults`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultView {
    pub id: String,
    pub links: Vec<String>,
    pub condition: Condition,
    /// Time until the lease expires.
    pub left_ms: u64,
}

/// A list in a request or a response.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Items<T> {
    pub items: Vec<T>,
}
