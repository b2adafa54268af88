//! The contents of `run.json`, from which reports are made.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use deploy_api::{NO_REGION, Topology};
use serde::{Deserialize, Serialize};

use crate::verdict::Verdict;

/// All times are milliseconds since the run began.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub name: String,
    #[serde(default)]
    pub hypothesis: String,
    pub seed: u64,
    pub topology: String,
    /// The versions of this program, of the services and of the machine.
    pub versions: BTreeMap<String, String>,
    /// The user who started the run.
    #[serde(default)]
    pub operator: Option<String>,
    /// The command that repeats the run.
    pub command: String,
    /// RFC 3339.
    pub began_at: String,
    pub length_ms: u64,
    /// When the shop was steady, before the first fault. `None`: the run did not wait for it, or it
    /// never was.
    #[serde(default)]
    pub steady_ms: Option<u64>,
    pub samples: Vec<Sample>,
    pub faults: Vec<Fault>,
    pub leader_terms: Vec<LeaderTerm>,
    /// Empty if the run did not measure it. The same holds for the next one.
    #[serde(default)]
    pub primaries: Vec<Primary>,
    #[serde(default)]
    pub trials: Vec<Trial>,
    /// `None` if the shop did not report its problems.
    #[serde(default)]
    pub alarms: Option<Vec<Alarm>>,
    #[serde(default)]
    pub replicas: Vec<Replicas>,
    pub load: Load,
    /// The share of checkouts that must succeed, in parts per million. The rest is the error
    /// budget.
    pub objective_ppm: u64,
    #[serde(default)]
    pub recovery: Option<Recovery>,
    /// Only for a shuffled schedule.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub downtime: Vec<Downtime>,
    /// Acknowledged operations that were lost. `None`: the run did not look up all of them.
    #[serde(default)]
    pub rpo_ops: Option<u64>,
    #[serde(default)]
    pub checks: Vec<Verdict>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waived: Vec<Waiver>,
    /// Why the run proves nothing, whatever the checks say. For example, a fault had no effect.
    #[serde(default)]
    pub invalid: Option<String>,
    /// Why the run ended early.
    #[serde(default)]
    pub aborted: Option<String>,
    /// The text of the experiment file, to repeat the run.
    #[serde(default)]
    pub experiment: Option<String>,
}

/// A check that does not count for the grade.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Waiver {
    pub why: String,
    pub verdict: Verdict,
}

impl Waiver {
    /// Why the check does not count, and what it found.
    pub(crate) fn summary(&self) -> String {
        format!("{}; {}", self.why, self.verdict.summary)
    }
}

/// The responses to one kind of request, in one region and second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sample {
    /// The second in which the requests were due.
    pub second: u64,
    pub region: String,
    /// `checkout`, `browse` or `inventory`.
    pub kind: String,
    /// Successful requests. The response "sold out" counts as a success.
    pub ok: u64,
    pub errors: BTreeMap<String, u64>,
    /// Latencies count from the time at which a request was due.
    pub p50_us: u64,
    pub p99_us: u64,
    pub p999_us: u64,
    pub max_us: u64,
}

impl Sample {
    pub fn failed(&self) -> u64 {
        self.errors.values().sum()
    }
}

/// A fault, and when it was active.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    pub name: String,
    pub target: String,
    /// It hit only the links between its target and this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    /// Somebody else has caused it, not the run.
    #[serde(default)]
    pub is_outside: bool,
    pub from_ms: u64,
    /// `None`: until the end of the run.
    pub to_ms: Option<u64>,
    /// The observed effect.
    #[serde(default)]
    pub proof: Option<String>,
    /// Regions whose edges the fault breaks. Until it heals, their shoppers use other regions.
    #[serde(default)]
    pub without: Vec<String>,
    /// Regions whose edges may show older stock until the fault heals. Empty: all regions.
    #[serde(default)]
    pub regions: Vec<String>,
}

impl Fault {
    /// Its name and its target, for people.
    pub(crate) fn label(&self) -> String {
        let peer = self.peer.as_ref().map(|peer| format!(" with {peer}"));
        format!(
            "{} {}{}",
            self.name,
            self.short_target(),
            peer.unwrap_or_default()
        )
        .trim()
        .to_owned()
    }

    /// The names of its processes.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &str> {
        self.target.split(", ")
    }

    pub(crate) fn short_target(&self) -> String {
        short_target(&self.target)
    }
}

/// Says "region eu" for a list of all its processes. No smaller target has an edge and an inventory node.
pub(crate) fn short_target(processes: &str) -> String {
    let regions_of = |prefix: &str| -> Vec<&str> {
        processes
            .split(", ")
            .filter_map(|name| name.strip_prefix(prefix))
            .collect()
    };
    match (&regions_of("edge-")[..], &regions_of("inventory-")[..]) {
        ([region], [same]) if region == same => format!("region {region}"),
        _ => processes.to_owned(),
    }
}

/// The leader from this time on, according to the nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaderTerm {
    pub at_ms: u64,
    pub term: u64,
    /// Name of the process. `None`: there is no leader.
    pub leader: Option<String>,
}

/// PostgreSQL's primary from this time on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Primary {
    pub at_ms: u64,
    /// Name of the process, or on a site of its region. `None`: there is no primary.
    pub primary: Option<String>,
}

/// A problem that the shop has listed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Alarm {
    pub code: String,
    /// With its runbook.
    pub text: String,
    pub from_ms: u64,
    /// `None`: until the end of the run.
    pub to_ms: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Task {
    SignIn,
    Ship,
}

/// Attempts at a task, from a disturbance until one succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trial {
    pub task: Task,
    pub from_ms: u64,
    /// `None`: none succeeded before the run ended.
    pub to_ms: Option<u64>,
    /// 1 if the first one succeeded before a second was due.
    pub attempts: u32,
}

/// True from this time on if every inventory node has applied what the newest log had a second
/// earlier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replicas {
    pub at_ms: u64,
    pub in_sync: bool,
}

/// Numbers of the load generator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    /// Arrivals that were due.
    pub offered: u64,
    /// Arrivals that did not start, because too many requests were open.
    pub shed: u64,
    /// The longest delay of the generator itself. With more than a few milliseconds, the measured
    /// latencies are wrong.
    pub lag_us: u64,
}

/// How the shop recovered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recovery {
    pub faults: Vec<Recovered>,
    /// For the edges of each region, the longest time without a successful checkout.
    pub outages: Vec<Outage>,
    /// The same for the shoppers of each region, who use the edges of other regions if theirs fail.
    #[serde(default)]
    pub shopper_outages: Vec<Outage>,
}

/// The phases of the recovery from one fault, in milliseconds since the fault.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recovered {
    pub fault: String,
    /// The cluster noticed the lost leader: the nodes knew no leader, or another one.
    pub detected_ms: Option<u64>,
    pub elected_ms: Option<u64>,
    /// Checkouts work again. 0: they never stopped. `None`: not before the run ended.
    pub rto_ms: Option<u64>,
    /// The p99 latency of a second is at most 1.2 times that before the fault.
    pub normal_latency_ms: Option<u64>,
    /// PostgreSQL has all orders that were accepted during the fault. 0: none waited longer than
    /// usual. `None`: not before the run ended, or not looked up.
    #[serde(default)]
    pub backlog_ms: Option<u64>,
    /// All inventory nodes are in sync. 0: none fell behind. `None`: not before the run ended, or
    /// not measured.
    #[serde(default)]
    pub in_sync_ms: Option<u64>,
}

/// A time without a successful checkout.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outage {
    pub region: String,
    pub from_ms: u64,
    pub to_ms: u64,
}

impl Outage {
    pub fn length_ms(&self) -> u64 {
        self.to_ms - self.from_ms
    }
}

/// The time without checkouts that the worst fault of a kind has caused.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Downtime {
    /// The fault and its target, as the experiment names them.
    pub kind: String,
    pub faults: u64,
    /// The region whose shoppers waited longest, at any edge.
    pub region: String,
    /// `None`: no shopper came during one of the faults. The same holds for `shop_ms`.
    pub region_ms: Option<u64>,
    /// No shopper of any region got a response.
    pub shop_ms: Option<u64>,
}

/// The verdict of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Grade {
    Pass,
    Fail,
    Invalid,
    /// The run ended early, and no check had failed until then.
    Aborted,
}

#[derive(Debug, thiserror::Error)]
pub enum RunError {
    #[error("cannot read {path}: {source}")]
    Unreadable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{path} is not a valid run.json: {source}")]
    Malformed {
        path: PathBuf,
        source: serde_json::Error,
    },
}

impl Run {
    pub fn read(path: &Path) -> Result<Self, RunError> {
        let text = std::fs::read(path).map_err(|source| RunError::Unreadable {
            path: path.to_owned(),
            source,
        })?;
        let mut run: Self =
            serde_json::from_slice(&text).map_err(|source| RunError::Malformed {
                path: path.to_owned(),
                source,
            })?;
        // A file can have a zero for what its run did not check.
        run.limit_claims();
        Ok(run)
    }

    /// The used part of the error budget in percent. `None`: there was no checkout.
    pub fn budget_spent(&self) -> Option<u64> {
        let checkouts = || {
            self.samples
                .iter()
                .filter(|sample| sample.kind == "checkout")
        };
        let failed: u64 = checkouts().map(Sample::failed).sum();
        let all = failed + checkouts().map(|sample| sample.ok).sum::<u64>();
        let allowed_ppm =
            (all > 0).then(|| all * 1_000_000_u64.saturating_sub(self.objective_ppm))?;
        Some(if failed == 0 {
            0
        } else {
            (failed * 100_000_000)
                .checked_div(allowed_ppm)
                .unwrap_or(u64::MAX)
        })
    }
}

/// Describes a topology in one line.
pub fn describe(topology: &Topology) -> String {
    let regions: BTreeSet<&str> = topology
        .processes
        .iter()
        .map(|process| process.region.as_str())
        .filter(|region| *region != NO_REGION)
        .collect();
    let regions: Vec<&str> = regions.into_iter().collect();
    format!(
        "{}: {} processes in {}",
        topology.name,
        topology.processes.len(),
        regions.join(", ")
    )
}

/// The versions of this program and of the operating system.
pub fn versions() -> BTreeMap<String, String> {
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let processors = std::thread::available_parallelism().map_or(0, usize::from);
    let machine = format!(
        "{} {}, {processors} processors",
        std::env::consts::OS,
        kernel.trim()
    );
    let build = if cfg!(debug_assertions) {
        "debug"
    } else {
        "release"
    };
    BTreeMap::from([
        (
            "chaos".to_owned(),
            format!("{} ({build})", env!("CARGO_PKG_VERSION")),
        ),
        ("machine".to_owned(), machine),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_budget_is_the_allowed_share_of_errors() {
        let errors = BTreeMap::from([("503".to_owned(), 5)]);
        let sample = Sample {
            kind: "checkout".to_owned(),
            ok: 9_995,
            errors,
            ..Sample::default()
        };
        let run = Run {
            samples: vec![sample],
            objective_ppm: 999_000,
            ..Run::default()
        };
        assert_eq!(run.budget_spent(), Some(50));
        assert_eq!(Run::default().budget_spent(), None);
    }
}
