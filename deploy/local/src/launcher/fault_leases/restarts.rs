//! Starts the processes that faults have ended, once no other fault keeps them down.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use deploy_api::{Process, ProcessFault, ProcessKind, Topology};
use local_servers::{Patroni, readiness};

use crate::launcher::{
    inventory_node::is_joining, parallel::ask_all, process_runner::Until, supervisor::Supervisor,
};

/// A server may need this long to end after its disk has failed.
const DYING_TIME: Duration = Duration::from_secs(10);

/// The processes that must run again. One that still runs is watched until its time.
#[derive(Default)]
pub(super) struct Restarts(BTreeMap<String, Instant>);

/// True if a process that does not run stays down during this fault.
pub(super) fn keeps_down(fault: ProcessFault) -> bool {
    fault == ProcessFault::Paused || time_to_end(fault).is_some()
}

/// `None` if the fault ends no process.
fn time_to_end(fault: ProcessFault) -> Option<Duration> {
    match fault {
        ProcessFault::Down
        | ProcessFault::Stopped
        | ProcessFault::PowerCut
        | ProcessFault::Corrupt(_) => Some(Duration::ZERO),
        ProcessFault::DiskFull | ProcessFault::SyncFails => Some(DYING_TIME),
        ProcessFault::Paused
        | ProcessFault::Slow { .. }
        | ProcessFault::SlowStart { .. }
        | ProcessFault::SlowDisk { .. }
        | ProcessFault::Clock { .. }
        | ProcessFault::Demoted => None,
    }
}

impl Restarts {
    pub(super) fn add(&mut self, names: &[String], healed: ProcessFault) {
        if let Some(time) = time_to_end(healed) {
            let until = Instant::now() + time;
            self.0
                .extend(names.iter().map(|name| (name.clone(), until)));
        }
    }

    /// Does not wait until they are ready, because another fault may prevent that.
    pub(super) fn start(
        &mut self,
        supervisor: &Supervisor,
        is_kept_down: impl Fn(&str) -> bool,
    ) -> anyhow::Result<()> {
        if self.0.is_empty() || supervisor.is_stopping() {
            return Ok(());
        }
        let topology = supervisor.topology();
        let is_down = |name: &str| topology.process(name).is_some_and(|of| of.pid.is_none());
        let due = self.0.extract_if(.., |name, until| {
            !is_kept_down(name) && (is_down(name) || *until <= Instant::now())
        });
        let down = Vec::from_iter(due.map(|(name, _)| name).filter(|name| is_down(name)));
        match down.is_empty() {
            true => Ok(()),
            false => supervisor.start_until(&down, Until::Alive).map(drop),
        }
    }
}

/// Those of the processes that do not run, or do not work yet.
pub(super) fn unready(topology: &Topology, names: &[String]) -> Vec<String> {
    let processes = Vec::from_iter(names.iter().filter_map(|name| topology.process(name)));
    let found = ask_all(&processes, |process| {
        (process.pid.is_none() || !is_ready(process)).then(|| process.name.clone())
    });
    found.into_iter().flatten().collect()
}

fn is_ready(process: &Process) -> bool {
    match (process.kind, &process.admin) {
        (ProcessKind::Etcd, _) => readiness::ask(&process.http, "/health").is_ok(),
        (ProcessKind::Postgres, Some(patroni)) => Patroni::readiness(patroni).is_ok(),
        (ProcessKind::Inventory, _) if is_joining(process).unwrap_or(true) => false,
        (_, Some(admin)) => readiness::ask(admin, "/readyz").is_ok(),
        // Their start returns when they work.
        (_, None) => true,
    }
}
