//! Checks disk, memory, clocks, snapshots and the voters every second, and raises alarms.
//!
//! The leader refuses new reservations before the disks or the memory of half of the voters are full,
//! or its own until it has handed over. It can then still confirm or release those that it has.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, PoisonError},
    time::Duration,
};

use inventory_api::{Alarm, AlarmKind, node_problem};
use storefront_failover::ShopProblem;
use tokio::sync::watch;

use crate::{
    raft::RaftNode,
    storage::{bytes_below, free_bytes},
};

/// At full speed, the log grows by about 20 MB in this time, which is far less than the reserve.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// An alarm ends when the value is better than the limit by a tenth. Otherwise it could go on and
/// off all the time.
const HYSTERESIS: u64 = 10;

/// Operators hear of a limit when this much of it is used.
const WARNING_PERCENT: u64 = 80;

/// The ledger's clock may be this far ahead. The clocks that set it may differ by a second, and a new
/// leader's estimate of them by another.
const MAX_LEDGER_AHEAD_MS: u64 = 5_000;

/// Limits in bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) min_free_disk: u64,
    /// Size of the data directory, or 0 for no limit.
    pub(crate) max_data: u64,
    /// Memory of the process, without what new records can reuse.
    pub(crate) max_memory: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Status {
    pub(crate) free_disk: u64,
    pub(crate) data: u64,
    alarms: Vec<Alarm>,
    /// The leader must not take new reservations.
    pub(crate) is_full: bool,
    /// A limit that is near.
    warning: Option<String>,
}

impl Status {
    fn has(&self, kind: AlarmKind) -> bool {
        self.alarms.iter().any(|alarm| alarm.alarm == kind)
    }

    /// Without the alarm `restored`, which the placement has sooner.
    fn problems(&self, of_voters: &[Alarm]) -> Vec<ShopProblem> {
        let of_alarm = |alarm: &Alarm| {
            let detail = format!("inventory node {}: {}", alarm.node_id, alarm.detail);
            let (effect, runbook) = match alarm.alarm {
                AlarmKind::Restored => return None,
                AlarmKind::NoSpace | AlarmKind::NoMemory => {
                    return Some(ShopProblem::inventory_full(detail));
                }
                AlarmKind::Unhealthy | AlarmKind::UnfitToLead => {
                    return Some(node_problem(alarm.node_id, &alarm.detail));
                }
                AlarmKind::LedgerClockAhead => ("holds end late", "clock-skew"),
                AlarmKind::SnapshotFailed => ("the inventory's disk fills up", "disk-full"),
                AlarmKind::ClockSkew => {
                    ("holds and quotes may end at the wrong time", "clock-skew")
                }
            };
            let code = alarm.alarm.to_string();
            Some(ShopProblem::new(&code, effect, detail, runbook))
        };
        let alarms = self.alarms.iter().chain(of_voters);
        let mut problems: Vec<_> = alarms.filter_map(of_alarm).collect();
        if self.is_full && !problems.iter().any(|problem| problem.stops_sales) {
            let detail = "too many inventory nodes lack disk space or memory";
            problems.push(ShopProblem::inventory_full(detail));
        }
        if let Some(warning) = self.warning.as_ref().filter(|_| !self.is_full) {
            let effect = "checkouts will fail";
            let problem = ShopProblem::new("inventory_fills_up", effect, warning, "disk-full");
            problems.push(problem);
        }
        problems
    }
}

pub(crate) struct Monitor {
    node: Arc<RaftNode>,
    data_dir: PathBuf,
    limits: Limits,
    status: watch::Sender<Arc<Status>>,
}

fn is_over(used: u64, limit: u64, was_over: bool) -> bool {
    used > if was_over {
        limit - limit / HYSTERESIS
    } else {
        limit
    }
}

fn is_under(free: u64, limit: u64, was_under: bool) -> bool {
    free < if was_under {
        limit.saturating_add(limit / HYSTERESIS)
    } else {
        limit
    }
}

fn set_gauge(alarm: AlarmKind, is_raised: bool) {
    metrics::gauge!("inventory_alarm", "alarm" => alarm.to_string()).set(u8::from(is_raised));
}

fn log_change(alarm: AlarmKind, is_raised: bool, detail: Option<&str>) {
    let change = if is_raised { "started" } else { "ended" };
    tracing::warn!(%alarm, detail, "an alarm has {change}");
}

/// Memory of this process in bytes.
fn memory() -> io::Result<u64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let kib = status.lines().find_map(|line| {
        line.strip_prefix("VmRSS:")?
            .trim()
            .strip_suffix(" kB")?
            .parse::<u64>()
            .ok()
    });
    kib.map(|kib| kib * 1024)
        .ok_or_else(|| io::Error::other("/proc/self/status has no VmRSS"))
}

impl Monitor {
    pub(crate) fn new(node: Arc<RaftNode>, data_dir: &Path, limits: Limits) -> Arc<Self> {
        Arc::new(Self {
            node,
            data_dir: data_dir.to_owned(),
            limits,
            status: watch::Sender::default(),
        })
    }

    pub(crate) fn status(&self) -> Arc<Status> {
        self.status.borrow().clone()
    }

    pub(crate) fn alarms(&self) -> Vec<Alarm> {
        [self.status().alarms.clone(), self.of_voters()].concat()
    }

    pub(crate) fn problems(&self) -> Vec<ShopProblem> {
        self.status().problems(&self.of_voters())
    }

    /// Apart from [`Self::check`], which waits for the disk.
    fn of_voters(&self) -> Vec<Alarm> {
        let troubles = self.node.troubles();
        let view = self.node.view();
        let alarms = view.members.iter().filter_map(|member| {
            let trouble = troubles.get(&member.id)?;
            Some(Alarm {
                alarm: trouble.alarm(),
                node_id: member.id,
                detail: format!("node {} in {} {trouble}", member.id, member.region),
            })
        });
        alarms.collect()
    }

    fn check(&self) -> io::Result<()> {
        let free = free_bytes(&self.data_dir)?;
        let data = bytes_below(&self.data_dir)?;
        let memory = memory()?;
        // The process keeps the memory of removed records. Without this, the alarm would never end
        // after a burst of purchases.
        let memory =
            memory.saturating_sub(self.node.shared.read().inventory.reusable_bytes() as u64);
        let before = self.status();
        let Limits {
            min_free_disk,
            max_data,
            max_memory,
        } = self.limits;
        let had_space = !before.has(AlarmKind::NoSpace);
        let no_space = is_under(free, min_free_disk, !had_space)
            || max_data > 0 && is_over(data, max_data, !had_space);
        let no_memory = is_over(memory, max_memory, before.has(AlarmKind::NoMemory));
        let is_full = self.node.report_full(no_space || no_memory) || no_space || no_memory;
        let clocks: Vec<_> = self
            .node
            .skewed_clocks()
            .iter()
            .map(|(id, ms)| format!("that of node {id} is {ms} ms ahead"))
            .collect();
        let snapshot_error = self
            .node
            .shared
            .snapshot_error
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone();
        let (is_restored, kept_bytes) = {
            let inventory = &self.node.shared.read().inventory;
            let is_restored = inventory.settings().restored_at.is_some();
            (is_restored, inventory.kept_memos.bytes())
        };
        let ledger_clock = self.node.shared.read().inventory.clock();
        let ledger_ahead_ms = ledger_clock.0.saturating_sub(self.node.agreed_time().0);
        metrics::gauge!("inventory_kept_memo_bytes").set(kept_bytes as f64);
        let found = [
            (
                AlarmKind::Restored,
                is_restored.then(|| {
                    "the cluster sells nothing until `orders reconcile` has run".to_owned()
                }),
            ),
            (
                AlarmKind::NoSpace,
                no_space.then(|| {
                    format!(
                        "{free} bytes are free and {data} used. The node refuses new reservations"
                    )
                }),
            ),
            (
                AlarmKind::NoMemory,
                no_memory
                    .then(|| format!("the node uses {memory} bytes, and refuses new reservations")),
            ),
            (
                AlarmKind::SnapshotFailed,
                snapshot_error
                    .map(|error| format!("the log grows until a snapshot succeeds: {error}")),
            ),
            (
                AlarmKind::ClockSkew,
                (!clocks.is_empty())
                    .then(|| format!("compared with this node's clock, {}", clocks.join(", "))),
            ),
            (
                AlarmKind::LedgerClockAhead,
                (ledger_ahead_ms > MAX_LEDGER_AHEAD_MS).then(|| {
                    format!(
                        "the ledger's clock is {} s ahead, and runs at half speed until it is right",
                        ledger_ahead_ms / 1_000
                    )
                }),
            ),
        ];
        let mut alarms = Vec::new();
        for (alarm, detail) in found {
            set_gauge(alarm, detail.is_some());
            if detail.is_some() != before.has(alarm) {
                log_change(alarm, detail.is_some(), detail.as_deref());
            }
            alarms.extend(detail.map(|detail| Alarm {
                alarm,
                node_id: self.node.node_id,
                detail,
            }));
        }
        metrics::gauge!("inventory_disk_free_bytes").set(free as f64);
        metrics::gauge!("inventory_data_bytes").set(data as f64);
        metrics::gauge!("inventory_memory_bytes").set(memory as f64);
        metrics::gauge!("inventory_memory_max_bytes").set(max_memory as f64);
        let is_near = |used: u64, limit: u64| limit > 0 && used > limit / 100 * WARNING_PERCENT;
        let warning = if is_near(memory, max_memory) {
            Some(format!(
                "the inventory's leader uses {memory} of {max_memory} bytes of memory"
            ))
        } else if is_near(data, max_data) || is_near(min_free_disk, free) {
            Some(format!(
                "the inventory's leader has {free} bytes free on its disk, and {data} used"
            ))
        } else {
            None
        };
        self.status.send_replace(Arc::new(Status {
            warning,
            free_disk: free,
            data,
            alarms,
            is_full,
        }));
        Ok(())
    }

    /// Never returns.
    pub(crate) async fn run(self: Arc<Self>) {
        tokio::join!(self.check_resources(), self.publish_voters());
    }

    async fn publish_voters(&self) {
        let mut before: Vec<Alarm> = Vec::new();
        loop {
            let found = self.of_voters();
            for alarm in before.iter().chain(&found) {
                let is_same = |other: &Alarm| other.node_id == alarm.node_id;
                let is_raised = found.iter().any(is_same);
                metrics::gauge!("inventory_node_unhealthy", "node" => alarm.node_id.to_string())
                    .set(u8::from(is_raised));
                if is_raised != before.iter().any(is_same) {
                    log_change(alarm.alarm, is_raised, Some(&alarm.detail));
                }
            }
            for kind in AlarmKind::OF_VOTERS {
                set_gauge(kind, found.iter().any(|alarm| alarm.alarm == kind));
            }
            before = found;
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn check_resources(self: &Arc<Self>) {
        loop {
            let monitor = self.clone();
            let checked = tokio::task::spawn_blocking(move || monitor.check()).await;
            if let Err(error) = checked.map_err(io::Error::other).flatten() {
                tracing::warn!(%error, "cannot check disk and memory");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::Inventory;

    #[tokio::test]
    async fn memory_that_new_records_can_reuse_raises_no_alarm() {
        let folder = tempfile::tempdir().unwrap();
        let node = RaftNode::alone(folder.path()).await;
        // Page 10,000 of the outcomes is empty, and so are all pages before it. They take more than
        // 30 MB.
        let last_page = (vec![4, 0, 0, 0x27, 0x10], vec![1, 0]);
        node.shared.write().inventory = Inventory::from_pages(&[last_page]).unwrap();
        let limits = Limits {
            min_free_disk: 0,
            max_data: 0,
            max_memory: memory().unwrap() - 15_000_000,
        };
        let monitor = Monitor::new(node, folder.path(), limits);
        monitor.check().unwrap();
        assert!(!monitor.status().has(AlarmKind::NoMemory));
    }

    #[test]
    fn each_alarm_is_a_problem_that_says_whether_checkouts_fail() {
        for (alarm, expected) in [
            (AlarmKind::NoSpace, Some(("disk-full", true))),
            (AlarmKind::NoMemory, Some(("disk-full", true))),
            (AlarmKind::SnapshotFailed, Some(("disk-full", false))),
            (AlarmKind::ClockSkew, Some(("clock-skew", false))),
            (AlarmKind::LedgerClockAhead, Some(("clock-skew", false))),
            (AlarmKind::Unhealthy, Some(("unhealthy-node", false))),
            (AlarmKind::Restored, None),
        ] {
            let status = Status {
                alarms: vec![Alarm {
                    alarm,
                    node_id: 1,
                    detail: String::new(),
                }],
                ..Status::default()
            };
            let problems = status.problems(&[]).into_iter();
            let found = Vec::from_iter(problems.map(|one| (one.runbook, one.stops_sales)));
            let expected =
                expected.map(|(page, stops)| (format!("docs/runbooks/{page}.md"), stops));
            assert_eq!(found, Vec::from_iter(expected), "{alarm}");
        }
    }

    #[test]
    fn a_near_limit_warns_and_full_followers_stop_sales() {
        for (is_full, code) in [(false, "inventory_fills_up"), (true, "inventory_full")] {
            let status = Status {
                is_full,
                warning: Some("little memory".to_owned()),
                ..Status::default()
            };
            let problems = status.problems(&[]);
            assert_eq!(problems.len(), 1);
            assert_eq!(problems[0].code, code);
            assert_eq!(problems[0].stops_sales, is_full);
        }
    }

    #[test]
    fn an_alarm_ends_only_when_the_value_is_well_below_the_limit() {
        assert!(!is_over(1_000, 1_000, false) && is_over(1_001, 1_000, false));
        assert!(is_over(950, 1_000, true) && !is_over(900, 1_000, true));
        assert!(!is_under(100, 100, false) && is_under(99, 100, false));
        assert!(is_under(105, 100, true) && !is_under(110, 100, true));
        assert!(memory().unwrap() > 1024 * 1024);
    }
}
