//! Responses to reads.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::{LocationId, ReservationId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::command::{Allocation, Memo};

/// Reservations on one page of `GET /v1/reservations?memos=false`. The node needs about 4 ms to
/// read them.
pub const MAX_WITHOUT_MEMOS: u32 = 2_000;

pub(crate) fn is_zero(units: &u64) -> bool {
    *units == 0
}

/// The stock of a SKU at one location. `available` is `on_hand - reserved`, without the units that are
/// kept back for a [shortfall](crate::CorrectRequest) elsewhere.
///
/// `0 <= reserved <= on_hand`, unless the shop sells the SKU in advance. Then this holds for the sums
/// of all locations: `reserved + missing <= on_hand + in_advance`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockAt {
    pub location: LocationId,
    pub on_hand: u64,
    pub reserved: u64,
    pub available: u64,
    /// Units that were sold in advance, and did not arrive yet.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub missing: u64,
}

/// The units that the shop may sell before it has them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoldInAdvance {
    /// The number that the merchant allows.
    pub units: u64,
    /// Those that nobody has bought or reserved yet.
    pub available: u64,
}

/// Sums of all changes at all locations: `received + adjusted - sold = on_hand - missing`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockTotals {
    pub received: u64,
    pub adjusted: i64,
    pub sold: u64,
    /// Reserved units that counts did not find. Find them, or cancel orders.
    #[serde(default)]
    pub short: u64,
}

/// `GET /v1/stock/{sku}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Stock {
    pub sku: Sku,
    /// Increases by one with each change of the stock.
    pub version: u64,
    pub locations: Vec<StockAt>,
    pub totals: StockTotals,
    /// Missing for a SKU that is only sold from stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_advance: Option<SoldInAdvance>,
    /// Log index of the state that was read.
    pub log_index: u64,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub as_of: OffsetDateTime,
}

impl Stock {
    /// The stock of a SKU that the inventory does not know yet.
    pub fn none(sku: Sku) -> Self {
        Self {
            sku,
            version: 0,
            locations: Vec::new(),
            totals: StockTotals::default(),
            in_advance: None,
            log_index: 0,
            as_of: OffsetDateTime::now_utc(),
        }
    }

    /// Units that the shop can sell now, from stock or in advance.
    pub fn available(&self) -> u64 {
        let in_stock: u64 = self.locations.iter().map(|at| at.available).sum();
        in_stock + self.in_advance.map_or(0, |limit| limit.available)
    }

    /// Units that were sold in advance, and did not arrive yet.
    pub fn missing(&self) -> u64 {
        self.locations.iter().map(|at| at.missing).sum()
    }

    pub fn on_hand(&self) -> u64 {
        self.locations.iter().map(|at| at.on_hand).sum()
    }

    pub fn reserved(&self) -> u64 {
        self.locations.iter().map(|at| at.reserved).sum()
    }
}

/// `GET /v1/stock?limit=&cursor=&consistency=`: many SKUs, in the order of their names. The default
/// is a local read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockPage {
    pub items: Vec<Stock>,
    pub next_cursor: Option<String>,
    /// Pass the token of the first page to `GET /v1/changes?after=` to get all later changes.
    pub changes_token: String,
}

/// One line of `GET /v1/changes`: the stock of a SKU after a change. One line may contain several
/// changes of a SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum StockChange {
    Stock {
        /// To resume after this line, pass the token to `?after=`.
        token: String,
        sku: Sku,
        /// Ignore a line whose version is not newer. The first lines from another node can be old.
        version: u64,
        on_hand: u64,
        reserved: u64,
        /// Units that the shop can sell now, from stock or in advance.
        available: u64,
        #[serde(with = "time::serde::rfc3339")]
        #[schema(value_type = String, format = DateTime)]
        as_of: OffsetDateTime,
    },
    /// Arrives every half second.
    Heartbeat {
        token: String,
        /// The client has all changes up to this time. It does not advance while the node has no
        /// contact with the leader. The nodes' clocks can be wrong, so prefer `age_ms`.
        #[serde(
            default,
            with = "time::serde::rfc3339::option",
            skip_serializing_if = "Option::is_none"
        )]
        #[schema(value_type = Option<String>, format = DateTime)]
        as_of: Option<OffsetDateTime>,
        /// The client has all changes that were this old when the node sent this line. Missing while the
        /// node does not know.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        age_ms: Option<u64>,
        /// The age of the stream on the node's monotonic clock. It shows that a line was delayed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        stream_ms: Option<u64>,
    },
    /// The requested token is too old, or from before a restore. Read `GET /v1/stock`, and continue
    /// with its token.
    Compacted { oldest: String },
}

/// The state of a reservation.
// The ledger stores the numbers of the variants, so add new ones only at the end.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ReservationState {
    /// The units are reserved, and the reservation can expire.
    Reserved,
    /// The units are sold, but the caller has not acknowledged the reservation yet.
    Confirmed,
    /// The units are sold, and the caller has saved the reservation.
    Acknowledged,
    Released,
    Expired,
}

/// A change of a reservation.
// The ledger stores the numbers of the variants, so add new ones only at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    Reserved,
    Purchased,
    Confirmed,
    Extended,
    Released,
    Expired,
    Acknowledged,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReservationChange {
    pub change: ChangeKind,
    /// The version of each SKU after the change.
    #[schema(value_type = std::collections::BTreeMap<String, u64>)]
    pub versions: BTreeMap<Sku, u64>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReservationLine {
    pub sku: Sku,
    pub quantity: u64,
    pub allocations: Vec<Allocation>,
}

/// `GET /v1/reservations/{id}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Reservation {
    pub id: ReservationId,
    pub state: ReservationState,
    pub lines: Vec<ReservationLine>,
    pub changes: Vec<ReservationChange>,
    /// Only for a reservation that is not confirmed.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<OffsetDateTime>,
    /// The inventory keeps the memo until the reservation is acknowledged, released or expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memo: Option<Memo>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NodeState {
    Leader,
    Follower,
    Candidate,
    Learner,
    Shutdown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MemberRole {
    Voter,
    Learner,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Leader {
    pub id: u64,
    /// `host:port` of its client API.
    pub address: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Member {
    pub id: u64,
    /// `host:port` of its client API.
    pub address: String,
    pub region: String,
    pub role: MemberRole,
}

/// `GET /v1/cluster`: the cluster, as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterView {
    pub cluster_id: String,
    pub node_id: u64,
    pub state: NodeState,
    pub term: u64,
    pub leader: Option<Leader>,
    pub members: Vec<Member>,
    pub last_log_index: u64,
    pub applied_index: u64,
}

impl ClusterView {
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members
            .iter()
            .filter(|member| member.role == MemberRole::Voter)
    }
}
