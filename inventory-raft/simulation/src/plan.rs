//! The cluster, the faults and the workload that a seed chooses, and the bugs that tests inject.

use std::{str::FromStr, time::Duration};

use inventory_raft::simulation::Mutant;

use crate::rng::Rng;

/// An injected bug of the software.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// The disk reports a write as synced before the sync.
    AckBeforeSync,
    /// The ledger loses stored refusals.
    RefusalDropped,
    /// A linearizable read returns the local state.
    StaleRead,
    /// The sync mark never advances, so a node cannot notice that its log has lost its end.
    SyncNotRecorded,
    /// A node does not write its votes.
    VoteNotPersisted,
    /// A wrong rule for early commits.
    EarlyCommit(Mutant),
}

impl Bug {
    const NAMES: [(Self, &str); 13] = [
        (Self::AckBeforeSync, "ack-before-sync"),
        (Self::RefusalDropped, "refusal-dropped"),
        (Self::StaleRead, "stale-read"),
        (Self::VoteNotPersisted, "vote-not-persisted"),
        (Self::SyncNotRecorded, "sync-not-recorded"),
        (
            Self::EarlyCommit(Mutant::OfferBeforeSync),
            "offer-before-sync",
        ),
        (
            Self::EarlyCommit(Mutant::CommitBeforeSync),
            "commit-before-sync",
        ),
        (
            Self::EarlyCommit(Mutant::ReadIgnoresOffers),
            "read-ignores-offers",
        ),
        (
            Self::EarlyCommit(Mutant::OfferOfEarlierTerm),
            "offer-of-earlier-term",
        ),
        (
            Self::EarlyCommit(Mutant::OfferOutlivesLeader),
            "offer-outlives-leader",
        ),
        (
            Self::EarlyCommit(Mutant::OfferToLearner),
            "offer-to-learner",
        ),
        (
            Self::EarlyCommit(Mutant::OfferAmongManyVoters),
            "offer-among-many-voters",
        ),
        (
            Self::EarlyCommit(Mutant::OfferByOldMembership),
            "offer-by-old-membership",
        ),
    ];

    pub fn name(self) -> &'static str {
        let named = Self::NAMES.into_iter().find(|(bug, _)| *bug == self);
        named.map_or("", |(_, name)| name)
    }
}

impl FromStr for Bug {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let names = || Self::NAMES.map(|(_, name)| name).join(", ");
        let named = Self::NAMES.into_iter().find(|(_, own)| *own == name);
        named
            .map(|(bug, _)| bug)
            .ok_or_else(|| format!("unknown bug. Available: {}", names()))
    }
}

/// Settings of a run besides its seed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// A bug to inject.
    pub bug: Option<Bug>,
    /// Number of first members. By default, the seed decides.
    pub nodes: Option<u64>,
    /// Prints all events.
    pub trace: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct SyncTime {
    pub(crate) max: Duration,
    /// This percentage of the syncs takes twenty times as long.
    pub(crate) stalls_percent: u64,
}

/// One run.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) bug: Option<Bug>,
    /// The first members have the ids 1 to `nodes`.
    pub(crate) nodes: u64,
    pub(crate) clients: u64,
    /// Duration of the faults.
    pub(crate) faults: Duration,
    pub(crate) snapshot_every: u64,
    pub(crate) sync: SyncTime,
    pub(crate) max_latency: Duration,
    /// Percentage of datagrams that are lost.
    pub(crate) lost_percent: u64,
    /// Percentage of snapshots that arrive damaged.
    pub(crate) damaged_percent: u64,
    /// Probability that a message breaks its link for a while.
    pub(crate) link_failure: f64,
    /// Mean time between faults of each kind, in milliseconds, or `None` for no faults.
    pub(crate) crash_every: Option<u64>,
    pub(crate) power_cut_every: Option<u64>,
    pub(crate) disk_failure_every: Option<u64>,
    pub(crate) cut_every: Option<u64>,
    pub(crate) change_every: Option<u64>,
    pub(crate) damage_every: Option<u64>,
    /// Longest time that a crashed node is down, in milliseconds.
    pub(crate) max_away: u64,
    /// How far the clock of node 1 is ahead, in milliseconds.
    pub(crate) clock_ahead: u64,
    /// Size of large memos. The others have a few bytes.
    pub(crate) memo_bytes: usize,
    /// Percentage of starts with a disk that has no space for new snapshots.
    pub(crate) nearly_full_percent: u64,
}

/// Nodes that may join later.
const SPARE_NODES: u64 = 2;

const THREE_DAYS_MS: u64 = 3 * 24 * 60 * 60 * 1_000;

impl Plan {
    /// The first members, and the nodes that may join later.
    pub(crate) fn hosts(&self) -> u64 {
        self.nodes
            + if self.change_every.or(self.damage_every).is_some() {
                SPARE_NODES
            } else {
                0
            }
    }

    pub(crate) fn of(rng: &mut Rng, options: &Options) -> Self {
        let every =
            |rng: &mut Rng, choices: &[u64]| Some(*rng.pick(choices)).filter(|mean| *mean > 0);
        let plan = Self {
            bug: options.bug,
            nodes: options.nodes.unwrap_or(*rng.pick(&[3, 3, 5])),
            clients: rng.between(2, 4),
            faults: rng.ms(3_000, 7_000),
            snapshot_every: *rng.pick(&[15, 60, 1_000]),
            sync: SyncTime {
                max: Duration::from_millis(*rng.pick(&[1, 5, 15, 50])),
                stalls_percent: *rng.pick(&[0, 0, 3]),
            },
            max_latency: Duration::from_millis(*rng.pick(&[4, 30, 30, 250])),
            lost_percent: *rng.pick(&[0, 0, 2, 15]),
            link_failure: *rng.pick(&[0.0, 0.0, 0.000_5, 0.003]),
            crash_every: every(rng, &[0, 400, 1_000, 1_500]),
            power_cut_every: every(rng, &[0, 0, 2_500]),
            cut_every: every(rng, &[0, 500, 1_500]),
            change_every: every(rng, &[0, 0, 1_200]),
            max_away: *rng.pick(&[40, 700, 2_500]),
            damaged_percent: *rng.pick(&[0, 30]),
            disk_failure_every: every(rng, &[0, 0, 1_500]),
            clock_ahead: *rng.pick(&[0, 0, THREE_DAYS_MS]),
            memo_bytes: *rng.pick(&[100, 100, 30_000]),
            nearly_full_percent: *rng.pick(&[0, 30]),
            damage_every: every(rng, &[0, 600, 1_500]),
        };
        // The cluster survives one bad node. A voter that leaves, or a leader without space for a
        // new snapshot, would be a second one.
        match (plan.damage_every, plan.change_every) {
            (Some(_), None) => Self {
                nearly_full_percent: 0,
                ..plan
            },
            _ => Self {
                damage_every: None,
                ..plan
            },
        }
    }
}
