//! Injects faults into processes, and heals them when their leases expire, even if `chaos` was
//! killed. A process can have several faults at once.

mod process_tree;
mod restarts;
mod retries;
mod storage;
mod throttle;
mod voters;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::{ActiveFault, LeasedFault, MAX_LEASE, Process, ProcessFault};
use disk_faults::Switch;
use rustix::process::Signal;

use crate::launcher::{
    fault_points::{FaultPoints, switch_of},
    supervisor::Supervisor,
};
use process_tree::signal_tree;
use restarts::{Restarts, keeps_down};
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
    leases: Arc<Mutex<RetriedLeases>>,
    /// By the id of the fault.
    traces: Mutex<BTreeMap<String, Trace>>,
    voters: Arc<Voters>,
    /// Its lock serialises the changes.
    changing: Mutex<Restarts>,
    began: Instant,
}

/// What an active fault has set up.
enum Trace {
    Throttle(#[expect(dead_code, reason = "it works until it is dropped")] Throttle),
    /// The hits of the fault's switch at each process, before the fault.
    Hits(Switch, Vec<(Process, u64)>),
    /// What it has done to the files of each process.
    Effects(BTreeMap<String, String>),
}

impl Default for FaultLeases {
    fn default() -> Self {
        Self {
            leases: Arc::default(),
            traces: Mutex::default(),
            voters: Arc::default(),
            changing: Mutex::default(),
            began: Instant::now(),
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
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
            let mut restarts = lock(&faults.changing);
            let expired = lock(&faults.leases).expire(faults.began.elapsed());
            for leased in &expired {
                eprintln!(
                    "the lease of the fault {} expired; healing {}",
                    leased.id,
                    leased.processes.join(", ")
                );
            }
            if let Err(error) = faults.heal_or_retry(&supervisor, &expired, &mut restarts) {
                eprintln!("cannot heal a fault yet: {error:#}");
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
        let mut restarts = lock(&self.changing);
        let processes = processes(supervisor, &leased)?;
        // Reject impossible faults before they begin. Healing them would fail too, and be retried
        // forever.
        self.check_support(supervisor, leased.fault, &processes)?;
        let until = || self.began.elapsed() + Duration::from_millis(leased.lease_ms);
        {
            let mut leases = lock(&self.leases);
            ensure!(
                leases.get(&leased.id).is_none(),
                "the fault {:?} already exists; heal it first",
                leased.id
            );
            leases.set(leased.clone(), until())?;
        }
        match self.apply(supervisor, &leased, &processes) {
            Ok(trace) => {
                lock(&self.traces).extend(trace.map(|trace| (leased.id.clone(), trace)));
                // The client renews only after the reply, and a stop can take longer than a lease.
                lock(&self.leases).renew(&leased.id, until());
                Ok(())
            }
            Err(error) => {
                lock(&self.leases).end(&leased.id);
                let _ = self.heal_or_retry(supervisor, &[leased], &mut restarts);
                Err(error)
            }
        }
    }

    fn check_support(
        &self,
        supervisor: &Supervisor,
        fault: ProcessFault,
        processes: &[Process],
    ) -> anyhow::Result<()> {
        for process in processes {
            ensure!(
                fault.applies_to(process.kind),
                "{} cannot have this fault",
                process.name
            );
        }
        let is_damage = matches!(fault, ProcessFault::Corrupt(_));
        let needs_points = switch_of(fault).is_some() || fault == ProcessFault::PowerCut;
        ensure!(
            supervisor.has_fault_points() || !(needs_points || is_damage),
            "faults of disks and clocks need a demo shop, because they could damage the data of a real one"
        );
        let takes_vote = |fault| matches!(fault, ProcessFault::Corrupt(_) | ProcessFault::Demoted);
        // Two voters cannot replace one of them.
        let conflict = self.active(supervisor).into_iter().find(|other| {
            takes_vote(fault) && takes_vote(other.fault) && (is_damage || other.fault != fault)
        });
        if let Some(other) = conflict {
            anyhow::bail!(
                "the fault {:?} has taken the vote of an inventory node; heal it first",
                other.id
            );
        }
        match is_damage {
            true => storage::check_replaceable(supervisor, processes),
            false => Ok(()),
        }
    }

    fn apply(
        &self,
        supervisor: &Supervisor,
        leased: &LeasedFault,
        processes: &[Process],
    ) -> anyhow::Result<Option<Trace>> {
        let signal_all = |signal| processes.iter().try_for_each(|of| signal_tree(of, signal));
        match leased.fault {
            ProcessFault::Down => kill_running(supervisor, processes)?,
            ProcessFault::Stopped => {
                // A paused process would not get the signal.
                signal_all(Signal::CONT)?;
                supervisor.stop_all(&leased.processes)?;
            }
            ProcessFault::Paused => signal_all(Signal::STOP)?,
            ProcessFault::Slow { stopped_percent } => {
                return self.slow(supervisor, leased, stopped_percent).map(Some);
            }
            ProcessFault::SlowStart { stopped_percent } => {
                let killed = kill_running(supervisor, processes);
                let throttle =
                    killed.and_then(|()| self.slow(supervisor, leased, stopped_percent))?;
                let running = processes.iter().filter(|process| process.pid.is_some());
                // Do not wait until the processes are ready, because the fault delays that.
                supervisor.begin_all(&Vec::from_iter(running.map(|of| of.name.clone())))?;
                return Ok(Some(throttle));
            }
            ProcessFault::Clock { .. }
            | ProcessFault::DiskFull
            | ProcessFault::SyncFails
            | ProcessFault::SlowDisk { .. } => {
                let (switch, _) = switch_of(leased.fault).context("the fault has no switch")?;
                let before = |of: &Process| (of.clone(), hits(supervisor, of, switch));
                let before = processes.iter().map(before).collect();
                self.set_switches(supervisor, processes)?;
                return Ok(Some(Trace::Hits(switch, before)));
            }
            ProcessFault::PowerCut => {
                let lost = storage::cut_power(supervisor, processes)?;
                return Ok(Some(Trace::Effects(lost)));
            }
            ProcessFault::Corrupt(damage) => {
                let done = processes.iter().map(|node| {
                    Ok((
                        node.name.clone(),
                        storage::damage(supervisor, node, damage)?,
                    ))
                });
                return Ok(Some(Trace::Effects(done.collect::<anyhow::Result<_>>()?)));
            }
            ProcessFault::Demoted => self.voters.demote(supervisor, processes)?,
        }
        Ok(None)
    }

    fn slow(
        &self,
        supervisor: &Supervisor,
        leased: &LeasedFault,
        stopped_percent: u8,
    ) -> anyhow::Result<Trace> {
        let leases = self.leases.clone();
        let is_paused = move |name: &str| lock(&leases).of(name).contains(&ProcessFault::Paused);
        let names = leased.processes.clone();
        let throttle = Throttle::start(supervisor.clone(), names, stopped_percent, is_paused)?;
        Ok(Trace::Throttle(throttle))
    }

    fn set_switches(&self, supervisor: &Supervisor, processes: &[Process]) -> anyhow::Result<()> {
        for process in processes {
            if let Some(points) = FaultPoints::of(supervisor.dir(), process) {
                points.set(&lock(&self.leases).of(&process.name))?;
            }
        }
        Ok(())
    }

    fn restart(&self, supervisor: &Supervisor, restarts: &mut Restarts) -> anyhow::Result<()> {
        let is_kept_down = |name: &str| lock(&self.leases).of(name).into_iter().any(keeps_down);
        restarts.start(supervisor, is_kept_down)
    }

    /// Heals faults whose leases are removed, even after a failure. The error lists all failures, which
    /// the background thread retries.
    fn heal_or_retry(
        &self,
        supervisor: &Supervisor,
        all: &[LeasedFault],
        restarts: &mut Restarts,
    ) -> anyhow::Result<()> {
        // No process may start while it still has one of these faults.
        let undone = Vec::from_iter(all.iter().map(|leased| self.undo(supervisor, leased)));
        all.iter()
            .for_each(|leased| restarts.add(&leased.processes, leased.fault));
        let started = self.restart(supervisor, restarts);
        let mut failures = Vec::new();
        for (leased, undone) in all.iter().zip(undone) {
            let is_healed = undone.is_ok() && started.is_ok();
            lock(&self.leases).record_attempt(leased, is_healed, self.began.elapsed());
            failures.extend(
                undone
                    .err()
                    .map(|error| format!("{}: {error:#}", leased.id)),
            );
        }
        failures.extend(started.err().map(|error| format!("{error:#}")));
        ensure!(failures.is_empty(), "{}", failures.join("; "));
        Ok(())
    }

    fn undo(&self, supervisor: &Supervisor, leased: &LeasedFault) -> anyhow::Result<()> {
        let trace = lock(&self.traces).remove(&leased.id);
        // Ignore processes that are no longer in the topology, so that the others still heal.
        let mut processes = supervisor.topology().processes;
        processes.retain(|process| leased.processes.contains(&process.name));
        match leased.fault {
            ProcessFault::Paused => {
                let is_paused = |name| lock(&self.leases).of(name).contains(&ProcessFault::Paused);
                let mut free = processes.iter().filter(|of| !is_paused(&of.name));
                free.try_for_each(|process| signal_tree(process, Signal::CONT))
            }
            ProcessFault::Clock { .. }
            | ProcessFault::DiskFull
            | ProcessFault::SyncFails
            | ProcessFault::SlowDisk { .. } => self.set_switches(supervisor, &processes),
            // Without a trace, the node is not damaged, or an earlier attempt has discarded it.
            ProcessFault::Corrupt(_) if trace.is_some() => {
                let mut nodes = processes.iter();
                nodes.try_for_each(|node| storage::discard(supervisor, node))
            }
            ProcessFault::Demoted => {
                self.voters.promote(&leased.processes);
                Ok(())
            }
            ProcessFault::Down
            | ProcessFault::Stopped
            | ProcessFault::Slow { .. }
            | ProcessFault::SlowStart { .. }
            | ProcessFault::PowerCut
            | ProcessFault::Corrupt(_) => Ok(()),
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
        let mut restarts = lock(&self.changing);
        let leased = lock(&self.leases).end(id);
        self.heal_or_retry(supervisor, leased.as_slice(), &mut restarts)
    }

    pub(crate) fn heal_all(&self, supervisor: &Supervisor) -> anyhow::Result<()> {
        let healed = {
            let mut restarts = lock(&self.changing);
            let all = lock(&self.leases).end_all();
            self.heal_or_retry(supervisor, &all, &mut restarts)
        };
        // Wait without the lock. Healing another fault may restore the quorum that a promotion needs.
        let promoted = self.voters.wait();
        healed.and(promoted).context("cannot heal all faults")
    }

    /// Resumes all processes, so that they can stop cleanly. Starts none.
    pub(crate) fn release(&self, supervisor: &Supervisor) {
        let _one = lock(&self.changing);
        let all = lock(&self.leases).end_all();
        lock(&self.traces).clear();
        for leased in all {
            let processes = processes(supervisor, &leased).unwrap_or_default();
            if switch_of(leased.fault).is_some() {
                let _ = self.set_switches(supervisor, &processes);
            }
            for process in &processes {
                let _ = signal_tree(process, Signal::CONT);
            }
        }
    }

    /// Those of the processes that do not run, do not work yet, or do not vote yet.
    pub(crate) fn unready(&self, supervisor: &Supervisor, names: &[String]) -> Vec<String> {
        let mut unready = restarts::unready(&supervisor.topology(), names);
        let learners = self.voters.pending_promotions().into_iter();
        unready.extend(
            learners
                .flat_map(|of| of.processes)
                .filter(|of| names.contains(of)),
        );
        unready
    }

    pub(crate) fn active(&self, supervisor: &Supervisor) -> Vec<ActiveFault> {
        let now = self.began.elapsed();
        let view = |(id, leased, until): (&str, &LeasedFault, Duration)| ActiveFault {
            id: id.to_owned(),
            processes: leased.processes.clone(),
            fault: leased.fault,
            left_ms: u64::try_from(until.saturating_sub(now).as_millis()).unwrap_or(u64::MAX),
            reason: (leased.fault == ProcessFault::Demoted)
                .then(|| self.voters.error_of(&leased.processes))
                .flatten(),
            effects: BTreeMap::new(),
        };
        let mut active: Vec<ActiveFault> = lock(&self.leases).iter().map(view).collect();
        for fault in &mut active {
            if let Some(trace) = lock(&self.traces).get(&fault.id) {
                fault.effects = trace.effects(supervisor);
            }
        }
        active.extend(self.voters.pending_promotions());
        active
    }
}

impl Trace {
    fn effects(&self, supervisor: &Supervisor) -> BTreeMap<String, String> {
        match self {
            Self::Throttle(_) => BTreeMap::new(),
            Self::Effects(effects) => effects.clone(),
            Self::Hits(switch, before) => {
                let what = match switch {
                    Switch::ClockOffsetMs => "readings of its clock were wrong",
                    Switch::SyncDelayMs => "syncs were delayed",
                    Switch::SyncFails | Switch::SyncLies => "syncs failed",
                    Switch::Full | Switch::Journal => "writes failed",
                };
                let effect = |(process, before): &(Process, u64)| {
                    let count = hits(supervisor, process, *switch).saturating_sub(*before);
                    (count > 0).then(|| (process.name.clone(), format!("{count} {what}")))
                };
                before.iter().filter_map(effect).collect()
            }
        }
    }
}

fn hits(supervisor: &Supervisor, process: &Process, switch: Switch) -> u64 {
    let points = FaultPoints::of(supervisor.dir(), process);
    let hits = points.and_then(|points| points.hits(switch).ok());
    hits.unwrap_or_default()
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

/// Kills those that run now.
fn kill_running(supervisor: &Supervisor, processes: &[Process]) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let now = processes.iter().filter_map(|of| topology.process(&of.name));
    let running = now.filter(|process| process.pid.is_some());
    supervisor.kill_all(&Vec::from_iter(running.map(|of| of.name.clone())))
}
