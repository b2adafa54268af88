//! The HTTP API of the inventory: paths, requests, responses, and a client.

mod admin;
mod checkout;
mod client;
mod command;
mod command_tag;
mod correction;
mod identity;
mod ledger;
mod placement;
mod position;
mod preference;
mod query;
mod shelf;

use http::HeaderName;

pub use admin::{
    Accepted, AddLearnerRequest, Alarm, AlarmKind, Alarms, ComputeHashesResponse, MemberRequest,
    NodeStatus, StateHash, TransferLeaderRequest, node_problem,
};
pub use checkout::{
    CLOSED_SKU, CartReservation, Checkout, CheckoutBatch, CheckoutDecision, CheckoutIntent,
    CheckoutLookup, CheckoutOutcome, MAX_CART_HOLDS, MAX_CHECKOUT_NAMES, Terms, cart_ids,
    successor,
};
pub use client::{AdminClient, AdminError, ClientError, DEFAULT_DEADLINE, InventoryClient};
pub use command::*;
pub use correction::{CorrectRequest, Correction};
pub use identity::{IDENTITY_FILE, Identity};
pub use ledger::{
    Balance, LedgerPage, LevelChange, MAX_MOVEMENTS, Movement, MovementKind, MovementsRequest,
    SkuMovement,
};
pub use placement::{
    InstanceReport, LeaderStatus, LogClock, Placement, PlacementChange, Watermark,
};
pub use position::{LogPosition, POSITION_HEADER, SEEN_HEADER};
pub use preference::{MAX_PREFERRED, PREFER_HEADER, parse_preference};
pub use query::{
    ChangeKind, ClusterView, Leader, MAX_WITHOUT_MEMOS, Member, MemberRole, NodeState, Reservation,
    ReservationChange, ReservationLine, ReservationState, SoldInAdvance, Stock, StockAt,
    StockChange, StockPage, StockTotals,
};
pub use shelf::{MAX_SHELVES, ShelfStock, Shelves, ShelvesRequest};

/// Paths of the public API, for the router.
pub mod paths {
    pub use crate::command::command_paths::*;

    pub const RESERVATION: &str = "/v1/reservations/{id}";
    pub const RESERVATION_LOOKUP: &str = "/v1/reservation-lookup";
    pub const CHECKOUTS: &str = "/v1/checkouts";
    pub const CHECKOUTS_ATTEMPT: &str = "/v1/checkouts/{attempt}";
    pub const CHECKOUT_LOOKUP: &str = "/v1/checkout-lookup";
    pub const SHELVES: &str = "/v1/shelves";
    pub const EXTEND: &str = "/v1/reservations/{id}/extend";
    pub const ACKNOWLEDGE: &str = "/v1/reservations/acknowledge";
    pub const STOCK_LIST: &str = "/v1/stock";
    pub const STOCK: &str = "/v1/stock/{sku}";
    pub const LEDGER: &str = "/v1/ledger/{sku}";
    pub const MOVEMENTS: &str = "/v1/movements";
    pub const BATCH: &str = "/v1/batch";
    pub const BATCH_ATTEMPT: &str = "/v1/batch/{attempt}";
    pub const CHANGES: &str = "/v1/changes";
    pub const CLUSTER: &str = "/v1/cluster";

    /// Paths of the admin API, on the same port.
    pub mod admin {
        pub const STATUS: &str = "/admin/v1/status";
        pub const ALARMS: &str = "/admin/v1/alarms";
        pub const MEMBERS: &str = "/admin/v1/members";
        pub const PROMOTE: &str = "/admin/v1/members/promote";
        pub const DEMOTE: &str = "/admin/v1/members/demote";
        pub const REMOVE: &str = "/admin/v1/members/remove";
        pub const TRANSFER_LEADER: &str = "/admin/v1/transfer-leader";
        pub const SNAPSHOT: &str = "/admin/v1/snapshot";
        pub const STATE_HASH: &str = "/admin/v1/state-hash";
        pub const PLACEMENT: &str = "/admin/v1/placement";
        pub const REPORTS: &str = "/admin/v1/placement/reports";
        /// Like [`super::BATCH`], but a restored cluster sells to it.
        pub const RECONCILE_BATCH: &str = "/admin/v1/reconcile/batch";
        /// Lets a restored cluster sell again.
        pub const RECONCILED: &str = "/admin/v1/reconcile/done";
        /// Acknowledged reservations that still have their memos.
        pub const KEPT_MEMOS: &str = "/admin/v1/kept-memos";
        /// The movements of all SKUs since a time, without those of reservations.
        pub const STOCK_COMMANDS: &str = "/admin/v1/stock-commands";
        pub const WATERMARK: &str = "/admin/v1/watermark";
    }
}

/// `host:port` of the leader. Responses have this header if the node knows the leader.
pub const LEADER_HEADER: HeaderName = HeaderName::from_static("inventory-leader");

/// The term of the leader, as a decimal number. A leader with a higher term replaces one with a
/// lower term.
pub const TERM_HEADER: HeaderName = HeaderName::from_static("inventory-term");

/// A random UUID for one request to [`paths::CHECKOUTS`] or [`paths::BATCH`]. With it, the client can ask a
/// nearer node for the same response.
pub const ATTEMPT_HEADER: HeaderName = HeaderName::from_static("inventory-attempt");
