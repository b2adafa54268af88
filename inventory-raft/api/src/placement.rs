//! Where the shop runs: what operators have decided, and what the regions report.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storefront_failover::{Report, ShopProblem};
use storefront_types::Region;
use time::OffsetDateTime;
use uuid::Uuid;

/// `POST /admin/v1/placement/reports`. Each `orders` sends one every second.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstanceReport {
    /// New with each start.
    pub instance: Uuid,
    pub report: Report,
}

/// `GET /admin/v1/placement`, and the response to a report. Linearizable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// These regions report themselves as unhealthy, and do not keep the leader.
    pub drained: BTreeSet<String>,
    pub pinned_leader: Option<String>,
    /// The time of the snapshot from which the cluster was restored. It sells nothing until it is
    /// reconciled.
    #[serde(with = "time::serde::rfc3339::option")]
    pub restored_at: Option<OffsetDateTime>,
    /// The reports of the last seconds. A new leader has them after one second.
    pub reports: Vec<Report>,
    /// The leader's term.
    pub term: u64,
    pub leader_region: Option<String>,
    /// A client has just shown a [committed entry](crate::LogPosition) that the leader lacks, so it sells
    /// nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_behind: bool,
    /// Absent if the leader does not send it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_clock: Option<LogClock>,
}

/// The clock that stamps sales, holds and movements, in milliseconds since 1970. It can be far from every
/// other clock, so compare such stamps only with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogClock {
    /// No applied entry has a later stamp, and no later entry an earlier one. So it is a log position.
    pub applied_ms: u64,
    /// The stamp of an entry that the leader would write now.
    pub now_ms: u64,
}

/// The same responses, with what the leader has noticed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LeaderStatus {
    #[serde(flatten)]
    pub placement: Placement,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ShopProblem>,
}

impl LeaderStatus {
    pub const fn new(placement: Placement, problems: Vec<ShopProblem>) -> Self {
        Self {
            placement,
            problems,
        }
    }
}

/// `POST /admin/v1/placement`. Each change can be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlacementChange {
    Drain(Region),
    Undrain(Region),
    /// `None`: the leader follows PostgreSQL's primary again.
    PinLeader(Option<Region>),
}

/// `GET` and `POST /admin/v1/watermark`: the newest checkpoint that PostgreSQL has committed. It only
/// rises, so a database with an older checkpoint has lost commits. It stays while sales are held, so it
/// also says from when PostgreSQL has orders that the inventory has lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Watermark {
    /// On PostgreSQL's clock, in milliseconds since 1970.
    pub at_ms: u64,
}

impl Watermark {
    pub const fn new(at_ms: u64) -> Self {
        Self { at_ms }
    }
}
