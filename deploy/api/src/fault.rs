//! Faults of processes, and their leases.

use std::{collections::BTreeMap, time::Duration};

use serde::{Deserialize, Serialize};

use crate::ProcessKind;

/// Longest lease of a fault. After its last renewal, a fault ends within this time.
pub const MAX_LEASE: Duration = Duration::from_secs(60);

/// A fault must leave the inventory at least this many voters. With two, every acknowledged command
/// is on two disks. A higher limit would forbid all drills on a cluster of three.
pub const MIN_VOTERS: usize = 2;

/// A power cut comes this long after its request. It undoes the unsynced writes of that time.
pub const POWER_CUT_DELAY: Duration = Duration::from_secs(1);

/// What happens to the newest file of an inventory node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Damage {
    /// One bit flips.
    Flip,
    /// The second half is lost.
    Cut,
    Delete,
}

/// A fault of a process, until it heals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProcessFault {
    /// Killed with SIGKILL, and started again at the end.
    Down,
    /// Stopped with SIGTERM, and started again at the end.
    Stopped,
    /// Suspended with SIGSTOP, together with its child processes. It keeps its connections and does
    /// not respond.
    Paused,
    /// Suspended for this share of every 100 ms.
    Slow { stopped_percent: u8 },
    /// Killed and started again at once. The new process is slow from the beginning.
    SlowStart { stopped_percent: u8 },
    /// The clock of the process is ahead by this time, or behind if it is negative.
    Clock { offset_ms: i64 },
    /// Writes below its data directory fail with ENOSPC.
    DiskFull,
    /// Syncs of its files fail with EIO.
    SyncFails,
    /// Each sync of its files takes this much longer.
    SlowDisk { latency_ms: u32 },
    /// Killed, and started again at the end. An inventory node loses what it has not synced.
    PowerCut,
    /// An inventory node is killed, and started with a damaged log. A new node replaces it at the
    /// end.
    Corrupt(Damage),
    /// An inventory node is a learner: it receives the log, but does not vote. It becomes a voter
    /// again when the fault heals.
    Demoted,
}

impl ProcessFault {
    /// True if the fault can change a process of this kind.
    pub fn applies_to(self, kind: ProcessKind) -> bool {
        use ProcessKind::{Catalog, Etcd, Haproxy, Inventory, Links, Postgres, Redis};
        match self {
            Self::Down
            | Self::Stopped
            | Self::Paused
            | Self::Slow { .. }
            | Self::SlowStart { .. }
            | Self::PowerCut => true,
            Self::Clock { .. } => !matches!(kind, Etcd | Haproxy | Links),
            Self::DiskFull | Self::SyncFails | Self::SlowDisk { .. } => {
                matches!(kind, Inventory | Postgres | Redis | Catalog)
            }
            Self::Corrupt(_) | Self::Demoted => kind == Inventory,
        }
    }
}

/// A request to inject a fault into processes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeasedFault {
    /// The client chooses this name.
    pub id: String,
    pub processes: Vec<String>,
    pub fault: ProcessFault,
    /// The fault heals this long after the last renewal.
    pub lease_ms: u64,
}

/// An active fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActiveFault {
    pub id: String,
    pub processes: Vec<String>,
    pub fault: ProcessFault,
    pub left_ms: u64,
    /// Why the fault has no effect yet, or did not heal yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// What it has done to the disk or the clock of each process so far.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub effects: BTreeMap<String, String>,
}
