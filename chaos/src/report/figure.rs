//! One number of a run, or why it has none. Every report takes its numbers from here. Pure.

use std::fmt;

use crate::{
    check::RECOVERED,
    run::{Alarm, Fault, Outage, Recovered, Run, Task},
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

    /// Milliseconds are shown as seconds.
    pub(super) fn with_unit(self, unit: &str) -> String {
        match self {
            Self::Known(ms) if unit == MS => seconds(ms),
            _ if self.has_number() => format!("{self} {unit}"),
            _ => self.to_string(),
        }
    }
}

pub(super) const MS: &str = "ms";

pub(super) fn seconds(ms: u64) -> String {
    format!("{:.1} s", ms as f64 / 1e3)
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
    pub(crate) alarm: Figure,
    pub(crate) primary: Figure,
    pub(crate) sign_in: Figure,
    pub(crate) ship: Figure,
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
            alarm: match first_alarm(run, fault) {
                Some(alarm) => Figure::Known(alarm.from_ms - fault.from_ms),
                None => run
                    .alarms
                    .as_ref()
                    .map_or(Figure::Unknown, |_| Figure::NotApplicable),
            },
            primary: primary(run, fault, not_seen),
            sign_in: task(run, fault, Task::SignIn, not_seen),
            ship: task(run, fault, Task::Ship, not_seen),
        }
    });
    times.collect()
}

/// A fault that has just healed can still cause something.
const AFTEREFFECT_MS: u64 = 5_000;

fn is_during(fault: &Fault, at_ms: u64) -> bool {
    at_ms >= fault.from_ms && fault.to_ms.is_none_or(|to| at_ms <= to + AFTEREFFECT_MS)
}

pub(super) fn first_alarm<'a>(run: &'a Run, fault: &Fault) -> Option<&'a Alarm> {
    let mut alarms = run.alarms.iter().flatten();
    alarms.find(|alarm| is_during(fault, alarm.from_ms))
}

/// Until PostgreSQL had a primary again.
fn primary(run: &Run, fault: &Fault, not_seen: Figure) -> Figure {
    let Some((_, changes)) = run.primaries.split_first() else {
        return Figure::Unknown;
    };
    let Some(loss) = changes.iter().position(|of| is_during(fault, of.at_ms)) else {
        return Figure::NotApplicable;
    };
    let next = changes[loss..].iter().find(|of| of.primary.is_some());
    next.map_or(not_seen, |of| Figure::Known(of.at_ms - fault.from_ms))
}

/// Until a task worked again. 0: it never stopped.
fn task(run: &Run, fault: &Fault, task: Task, not_seen: Figure) -> Figure {
    let trials = run.trials.iter().filter(|trial| {
        let was_open =
            trial.from_ms < fault.from_ms && trial.to_ms.is_none_or(|to| to > fault.from_ms);
        trial.task == task && (was_open || is_during(fault, trial.from_ms))
    });
    let times = trials.map(|trial| match trial.to_ms {
        Some(_) if trial.attempts == 1 => Figure::Known(0),
        Some(to_ms) => Figure::Known(to_ms - fault.from_ms),
        None => not_seen,
    });
    times.max().unwrap_or(Figure::Unknown)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::{Primary, Trial};

    #[test]
    fn alarms_primaries_and_trials_count_for_the_fault_of_their_time() {
        let fault = |from_ms| Fault {
            from_ms,
            to_ms: Some(from_ms + 10_000),
            ..Fault::default()
        };
        let primary = |(at_ms, name): (u64, Option<&str>)| Primary {
            at_ms,
            primary: name.map(str::to_owned),
        };
        let trial = |(task, from_ms, to_ms, attempts)| Trial {
            task,
            from_ms,
            to_ms,
            attempts,
        };
        let alarm = |from_ms| Alarm {
            from_ms,
            ..Alarm::default()
        };
        let run = Run {
            faults: vec![fault(1_000), fault(60_000)],
            alarms: Some(vec![alarm(0), alarm(3_000), alarm(4_000)]),
            primaries: [(0, Some("eu")), (2_000, None), (24_000, Some("us"))]
                .map(primary)
                .into(),
            trials: [
                (Task::SignIn, 1_100, Some(26_000), 13),
                (Task::SignIn, 60_100, Some(60_900), 1),
                (Task::Ship, 1_100, None, 40),
            ]
            .map(trial)
            .into(),
            ..Run::default()
        };
        let shown = recovery_times(&run)
            .into_iter()
            .map(|of| [of.alarm, of.primary, of.sign_in, of.ship].map(|time| time.with_unit(MS)));
        let expected = [
            ["2.0 s", "23.0 s", "25.0 s", "unknown"],
            ["-", "-", "0.0 s", "unknown"],
        ];
        assert_eq!(Vec::from_iter(shown), expected);
    }
}
