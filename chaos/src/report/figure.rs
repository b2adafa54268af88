//! One number of a run, or why it has none. Every report takes its numbers from here. Pure.

use std::fmt;

use crate::{
    check::RECOVERED,
    run::{Outage, Recovered, Run},
};

/// Ordered from good to bad, so the maximum of several figures is known only if all are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Figure {
    /// There was nothing to measure, such as an election without a lost leader.
    NotApplicable,
    Known(u64),
    AtLeast(u64),
    Unknown,
    /// A complete run did not see it happen.
    Never,
}

impl Figure {
    pub(crate) const fn known(self) -> Option<u64> {
        match self {
            Self::Known(value) => Some(value),
            _ => None,
        }
    }

    pub(super) const fn has_number(self) -> bool {
        matches!(self, Self::Known(_) | Self::AtLeast(_))
    }

    pub(super) fn with_unit(self, unit: &str) -> String {
        match self.has_number() {
            true => format!("{self} {unit}"),
            false => self.to_string(),
        }
    }
}

impl From<Option<u64>> for Figure {
    fn from(measured: Option<u64>) -> Self {
        measured.map_or(Self::Unknown, Self::Known)
    }
}

impl fmt::Display for Figure {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotApplicable => to.write_str("-"),
            Self::Known(value) => write!(to, "{value}"),
            Self::AtLeast(value) => write!(to, "at least {value}"),
            Self::Unknown => to.write_str("unknown"),
            Self::Never => to.write_str("never"),
        }
    }
}

/// The phases of a recovery, in milliseconds since the fault.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecoveryTimes {
    pub(crate) detected: Figure,
    pub(crate) elected: Figure,
    pub(crate) rto: Figure,
    pub(crate) normal_latency: Figure,
    pub(crate) backlog: Figure,
    pub(crate) in_sync: Figure,
}

/// One entry for each fault.
pub(super) fn recovery_times(run: &Run) -> Vec<RecoveryTimes> {
    let not_seen = match run.is_decided(RECOVERED) && !run.is_incomplete() {
        true => Figure::Never,
        false => Figure::Unknown,
    };
    let unmeasured = Recovered::default();
    let times = run.faults.iter().enumerate().map(|(nth, fault)| {
        let of = run.recovery.as_ref().and_then(|all| all.faults.get(nth));
        let first_poll = run.leader_terms.first();
        let was_watched = of.is_some() && first_poll.is_some_and(|at| at.at_ms <= fault.from_ms);
        let of = of.unwrap_or(&unmeasured);
        let no_election = match (of.detected_ms, was_watched) {
            (Some(_), _) => not_seen,
            (None, true) => Figure::NotApplicable,
            (None, false) => Figure::Unknown,
        };
        RecoveryTimes {
            detected: of.detected_ms.map_or(no_election, Figure::Known),
            elected: of.elected_ms.map_or(no_election, Figure::Known),
            rto: of.rto_ms.map_or(not_seen, Figure::Known),
            normal_latency: of.normal_latency_ms.into(),
            backlog: of.backlog_ms.into(),
            in_sync: of.in_sync_ms.into(),
        }
    });
    times.collect()
}

/// The longest time of a phase over all faults.
pub(crate) fn worst(run: &Run, phase: fn(&RecoveryTimes) -> Figure) -> Figure {
    let longest = recovery_times(run).iter().map(phase).max();
    longest.unwrap_or(Figure::NotApplicable)
}

/// The acknowledged operations that are lost.
pub(crate) fn rpo(run: &Run) -> Figure {
    match (run.rpo_ops, run.proven_losses()) {
        (Some(lost), _) => Figure::Known(lost),
        (None, 0) => Figure::Unknown,
        (None, lost) => Figure::AtLeast(lost),
    }
}

/// The longest time without a checkout at the edges of a region.
pub(crate) fn longest_outage(run: &Run) -> Option<&Outage> {
    let outages = &run.recovery.as_ref()?.outages;
    outages.iter().max_by_key(|outage| outage.length_ms())
}
