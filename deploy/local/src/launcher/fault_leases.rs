//! Injects faults into processes, and heals them when their leases expire, even if `chaos` was
//! killed.

mod process_tree;
mod retries;
mod throttle;
mod voters;

use std::{
    collections::BTreeMap,
    mem::discriminant,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use deploy_api::{ActiveFault, LeasedFault, MAX_LEASE, Process, ProcessFault, ProcessKind};
use rustix::process::Signal;

use crate::launcher::{fault_points::FaultPoints, supervisor::Supervisor};
use process_tree::signal_tree;
use retries::RetriedLeases;
use throttle::Throttle;
use voters::Voters;

/// Pause between two checks for expired leases.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Limit for the processes of one fault. A topology has a few dozen.
const MAX_PROCESSES: usize = 1_000;

/// Limit for the offset of a clock: a day, as after a wrong time zone.
const MAX_CLOCK_MS: u64 = 24 * 3_600 * 1_000;

pub(crate) struct FaultLeases {
    leases: Mutex<RetriedLeases>,
    throttles: Mutex<BTreeMap<String, Throttle>>,
    voters: Arc<Voters>,
    /// Serialises the changes.
    changing: Mutex<()>,
    began: Instant,
}

impl Default for FaultLeases {
    fn default() -> Self {
        let leases = Mutex::default();
        let throttles = Mutex::default();
        let voters = Arc::default();
        let changing = Mutex::default();
        Self {
            leases,
            throttles,
            voters,
            changing,
            began: Instant::now(),
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// True if a process cannot have both faults at the same time. A process has four parts: whether it
/// runs, its clock, its disk and its vote.
fn same_part(one: &ProcessFault, other: &ProcessFault) -> bool {
    let part = |fault: &ProcessFault| match fault {
        ProcessFault::Clock { .. } => 1,
        ProcessFault::DiskFull | ProcessFault::SyncFails => 2,
        ProcessFault::Demoted => 3,
        _ => 0,
    };
    discriminant(one) == discriminant(other) || part(one) == part(other)
}

fn check(leased: &LeasedFault) -> anyhow::Result<()> {
    let longest = MAX_LEASE.as_millis();
    ensure!(
        leased.lease_ms > 0 && u128::from(leased.lease_ms) <= longest,
        "lease_ms must be 1 to {longest}; renew the lease for a longer fault"
    );
    ensure!(
        !leased.processes.is_empty() && leased.processes.len() <= MAX_PROCESSES,
        "a fault needs 1 to {MAX_PROCESSES} processes"
    );
    match leased.fault {
        ProcessFault::Slow { stopped_percent } | ProcessFault::SlowStart { stopped_percent } => {
            ensure!(
                (1..=99).contains(&stopped_percent),
                "stopped_percent must be 1 to 99"
            );
        }
        ProcessFault::Clock { offset_ms } => {
            ensure!(
                (1..=MAX_CLOCK_MS).contains(&offset_ms.unsigned_abs()),
                "offset_ms must be 1 to {MAX_CLOCK_MS}, or negative"
            );
        }
        _ => {}
    }
    Ok(())
}

impl FaultLeases {
    /// Heals faults with expired leases until the process ends.
    pub(crate) fn watch(self: &Arc<Self>, supervisor: &Supervisor) -> anyhow::Result<()> {
        self.voters.watch(supervisor)?;
        let faults = self.clone();
        let supervisor = supervisor.clone();
        let poll = move || loop {
            thread::sleep(POLL_INTERVAL);
            let _one = lock(&faults.changing);
            let expired = lock(&faults.leases).expire(faults.began.elapsed());
            for leased in expired {
                eprintln!(
                    "the lease of the fault {} expired; healing {}",
                    leased.id,
                    leased.processes.join(", ")
                );
                if let Err(error) = faults.heal_or_retry(&supervisor, &leased) {
                    eprintln!("cannot heal the fault {} yet: {error:#}", leased.id);
                }
            }
        };
        thread::Builder::new()
            .name("fault-leases".to_owned())
            .spawn(poll)?;
        Ok(())
    }

    pub(crate) fn inject(
        &self,
        supervisor: &Supervisor,
        leased: LeasedFault,
    ) -> anyhow::Result<()> {
        check(&leased)?;
        let _one = lock(&self.changing);
        let processes = processes(supervisor, &leased)?;
        // Reject impossible faults before they begin. Healing them would fail too, and be retried
        // forever.
        check_support(supervisor, &leased, &processes)?;
        {
            let mut leases = lock(&self.leases);
            ensure!(
                leases.get(&leased.id).is_none(),
                "the fault {:?} already exists; heal it first",
                leased.id
            );
            let taken = leases.iter().find(|(_, other, _)| {
                same_part(&other.fault, &leased.fault)
                    && other
                        .processes
                        .iter()
                        .any(|name| leased.processes.contains(name))
            });
            if let Some((id, ..)) = taken {
                bail!("the fault {id:?} already affects one of these processes; heal it first");
            }
            let until = self.began.elapsed() + Duration::from_millis(leased.lease_ms);
            leases.set(leased.clone(), until)?;
        }
        let done = self.apply(supervisor, &leased, &processes);
        if done.is_err() {
            lock(&self.leases).end(&leased.id);
            let _ = self.heal_or_retry(supervisor, &leased);
        }
        done
    }

    fn apply(
        &self,
        supervisor: &Supervisor,
        leased: &LeasedFault,
        processes: &[Process],
    ) -> anyhow::Result<()> {
        match leased.fault {
            ProcessFault::Down => {
                let running = processes.iter().filter(|process| process.pid.is_some());
                supervisor.kill_all(
                    &running
                        .map(|process| process.name.clone())
                        .collect::<Vec<_>>(),
                )?;
            }
            ProcessFault::Stopped => supervisor.stop_all(&leased.processes)?,
            ProcessFault::Paused => processes
                .iter()
                .try_for_each(|process| signal_tree(process, Signal::STOP))?,
            ProcessFault::Slow { stopped_percent } => {
                self.slow(supervisor, leased, stopped_percent)?
            }
            ProcessFault::SlowStart { stopped_percent } => {
                supervisor.kill_all(&leased.processes)?;
                self.slow(supervisor, leased, stopped_percent)?;
                // Do not wait until the processes are ready, because the fault delays that.
                supervisor.begin_all(&leased.processes)?;
            }
            ProcessFault::Clock { offset_ms } => {
                each(supervisor, processes, |points| points.set_clock(offset_ms))?
            }
            ProcessFault::DiskFull => each(supervisor, processes, |points| points.set_full(true))?,
            ProcessFault::SyncFails => {
                each(supervisor, processes, |points| points.set_sync_fails(true))?
            }
            ProcessFault::Demoted => self.voters.demote(supervisor, processes)?,
        }
        Ok(())
    }

    fn slow(
        &self,
        supervisor: &Supervisor,
        leased: &LeasedFault,
        stopped_percent: u8,
    ) -> anyhow::Result<()> {
        let throttle = Throttle::start(
            supervisor.clone(),
            leased.processes.clone(),
            stopped_percent,
        )?;
        lock(&self.throttles).insert(leased.id.clone(), throttle);
        Ok(())
    }

    /// Heals a fault. If this fails, the background thread retries it.
    fn heal_or_retry(&self, supervisor: &Supervisor, leased: &LeasedFault) -> anyhow::Result<()> {
        let done = self.undo(supervisor, &leased.id, leased);
        lock(&self.leases).record_attempt(leased, done.is_ok(), self.began.elapsed());
        done
    }

    fn undo(&self, supervisor: &Supervisor, id: &str, leased: &LeasedFault) -> anyhow::Result<()> {
        let topology = supervisor.topology();
        // Ignore processes that are no longer in the topology, so that the others still heal.
        let processes: Vec<Process> = leased
            .processes
            .iter()
            .filter_map(|name| topology.process(name).cloned())
            .collect();
        match leased.fault {
            ProcessFault::Down | ProcessFault::Stopped => start_missing(supervisor, &processes),
            ProcessFault::Paused => processes
                .iter()
                .try_for_each(|process| signal_tree(process, Signal::CONT)),
            ProcessFault::Slow { .. } | ProcessFault::SlowStart { .. } => {
                // Drop resumes the processes.
                drop(lock(&self.throttles).remove(id));
                Ok(())
            }
            ProcessFault::Clock { .. } => {
                each(supervisor, &processes, |points| points.set_clock(0))
            }
            ProcessFault::DiskFull => each(supervisor, &processes, |points| points.set_full(false)),
            ProcessFault::SyncFails => each(supervisor, &processes, |points| {
                points.set_sync_fails(false)
            }),
            ProcessFault::Demoted => {
                self.voters.promote(&leased.processes);
                Ok(())
            }
        }?;
        // An inventory node stops when its disk fails, so start it again.
        match leased.fault {
            ProcessFault::DiskFull | ProcessFault::SyncFails => {
                start_missing(supervisor, &processes)
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn renew(&self, id: &str, lease_ms: u64) -> anyhow::Result<()> {
        ensure!(
            Duration::from_millis(lease_ms) <= MAX_LEASE,
            "lease_ms must be at most {}",
            MAX_LEASE.as_millis()
        );
        let until = self.began.elapsed() + Duration::from_millis(lease_ms);
        ensure!(
            lock(&self.leases).renew(id, until),
            "unknown fault {id:?}; its lease may have expired"
        );
        Ok(())
    }

    pub(crate) fn heal(&self, supervisor: &Supervisor, id: &str) -> anyhow::Result<()> {
        let ended = {
            let _one = lock(&self.changing);
            let leased = lock(&self.leases).end(id);
            leased
                .map(|leased| self.heal_or_retry(supervisor, &leased).map(|()| leased))
                .transpose()?
        };
        // Wait without the lock. Healing another fault may restore the quorum that this one needs.
        if ended.is_some_and(|leased| leased.fault == ProcessFault::Demoted) {
            self.voters.wait()
        } else {
            Ok(())
        }
    }

    /// Tries to heal all faults, even after a failure. The error lists all failures.
    pub(crate) fn heal_all(&self, supervisor: &Supervisor) -> anyhow::Result<()> {
        let mut failed: Vec<String> = {
            let _one = lock(&self.changing);
            let all = lock(&self.leases).end_all();
            let undo = |leased: &LeasedFault| {
                self.heal_or_retry(supervisor, leased)
                    .err()
                    .map(|error| format!("{}: {error:#}", leased.id))
            };
            all.iter().filter_map(undo).collect()
        };
        failed.extend(self.voters.wait().err().map(|error| format!("{error:#}")));
        ensure!(
            failed.is_empty(),
            "cannot heal all faults: {}",
            failed.join("; ")
        );
        Ok(())
    }

    /// Resumes all processes, so that they can stop cleanly. Starts none.
    pub(crate) fn release(&self, supervisor: &Supervisor) {
        let _one = lock(&self.changing);
        lock(&self.throttles).clear();
        for leased in lock(&self.leases).end_all() {
            for process in processes(supervisor, &leased).into_iter().flatten() {
                let _ = signal_tree(&process, Signal::CONT);
            }
        }
    }

    pub(crate) fn active(&self) -> Vec<ActiveFault> {
        let now = self.began.elapsed();
        let view = |(id, leased, until): (&str, &LeasedFault, Duration)| ActiveFault {
            id: id.to_owned(),
            processes: leased.processes.clone(),
            fault: leased.fault,
            left_ms: u64::try_from(until.saturating_sub(now).as_millis()).unwrap_or(u64::MAX),
            reason: (leased.fault == ProcessFault::Demoted)
                .then(|| self.voters.error_of(&leased.processes))
                .flatten(),
        };
        let mut active: Vec<ActiveFault> = lock(&self.leases).iter().map(view).collect();
        active.extend(self.voters.pending_promotions());
        active
    }
}

/// The current state of the affected processes.
fn processes(supervisor: &Supervisor, leased: &LeasedFault) -> anyhow::Result<Vec<Process>> {
    let topology = supervisor.topology();
    let find = |name: &String| {
        topology
            .process(name)
            .cloned()
            .with_context(|| format!("unknown process {name:?}"))
    };
    leased.processes.iter().map(find).collect()
}

fn check_support(
    supervisor: &Supervisor,
    leased: &LeasedFault,
    processes: &[Process],
) -> anyhow::Result<()> {
    let needs_points = matches!(
        leased.fault,
        ProcessFault::Clock { .. } | ProcessFault::DiskFull | ProcessFault::SyncFails
    );
    let has_points = || {
        let are_nodes = processes
            .iter()
            .all(|process| process.kind == ProcessKind::Inventory && process.data_dir.is_some());
        supervisor.has_fault_points() && are_nodes
    };
    ensure!(
        !needs_points || has_points(),
        "disk and clock faults need inventory nodes, and a topology with fault points"
    );
    Ok(())
}

fn start_missing(supervisor: &Supervisor, processes: &[Process]) -> anyhow::Result<()> {
    let missing = processes
        .iter()
        .filter(|process| process.pid.is_none())
        .map(|process| process.name.clone());
    let missing: Vec<String> = missing.collect();
    if missing.is_empty() {
        Ok(())
    } else {
        supervisor.start_all_of(&missing).map(drop)
    }
}

/// Changes the fault points of each process.
fn each(
    supervisor: &Supervisor,
    processes: &[Process],
    set: impl Fn(&FaultPoints) -> std::io::Result<()>,
) -> anyhow::Result<()> {
    processes
        .iter()
        .try_for_each(|process| Ok(set(&FaultPoints::of(supervisor.dir(), &process.name))?))
}
