//! How a client notices that the cluster has lost committed entries.

use http::HeaderName;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// In a request: a JSON array of the [`LogPosition`]s that the client has seen. A leader whose log
/// lacks one of them sells nothing.
pub const SEEN_HEADER: HeaderName = HeaderName::from_static("inventory-seen");

/// In the response to a request with [`SEEN_HEADER`]: the leader's [`LogPosition`] as JSON, or the
/// one that it lacks.
pub const POSITION_HEADER: HeaderName = HeaderName::from_static("inventory-position");

/// A committed log entry. A cluster that went back uses its terms and indexes again, so they are not
/// enough to recognize the entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition {
    pub cluster_id: String,
    pub term: u64,
    /// The id of the node that led.
    pub leader: u64,
    pub index: u64,
    /// New with each start of that node, which then needs a new term to lead.
    pub process: Uuid,
    /// The [`crate::Watermark`] at this entry. Elections and other clients do not raise it.
    pub watermark_ms: u64,
    /// A leader has lacked this entry. No later state of its log changes that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_lost: bool,
}
