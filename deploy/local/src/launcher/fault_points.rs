//! Fault points of a process: its disk and its clock. A process that restarts keeps their faults.

use std::{env, fs, io, path::PathBuf};

use anyhow::Context;
use deploy_api::{Process, ProcessFault, ProcessKind};
use disk_faults::{DiskFaults, Switch, Switches};
use local_servers::share_with_postgres;

use crate::{
    config::topology_dir::TopologyDir,
    launcher::{build::disk_faults_library, own_program::replace},
};

const SWITCHES: [Switch; 4] = [
    Switch::Full,
    Switch::SyncFails,
    Switch::SyncDelayMs,
    Switch::ClockOffsetMs,
];

pub(crate) struct FaultPoints<'a> {
    process: &'a Process,
    state: PathBuf,
}

/// The switch of a fault, with its value.
pub(crate) fn switch_of(fault: ProcessFault) -> Option<(Switch, i64)> {
    match fault {
        ProcessFault::DiskFull => Some((Switch::Full, 1)),
        ProcessFault::SyncFails => Some((Switch::SyncFails, 1)),
        ProcessFault::SlowDisk { latency_ms } => Some((Switch::SyncDelayMs, latency_ms.into())),
        ProcessFault::Clock { offset_ms } => Some((Switch::ClockOffsetMs, offset_ms)),
        ProcessFault::Down
        | ProcessFault::Stopped
        | ProcessFault::Paused
        | ProcessFault::Slow { .. }
        | ProcessFault::SlowStart { .. }
        | ProcessFault::PowerCut
        | ProcessFault::Corrupt(_)
        | ProcessFault::Demoted => None,
    }
}

impl<'a> FaultPoints<'a> {
    /// `None` for a kind of process that has none.
    pub(crate) fn of(dir: &TopologyDir, process: &'a Process) -> Option<Self> {
        let has_clock = ProcessFault::Clock { offset_ms: 0 }.applies_to(process.kind);
        has_clock.then(|| Self {
            process,
            state: dir.data_of("fault-points").join(&process.name),
        })
    }

    /// Heals disk and clock, and returns the environment that loads the fault points.
    pub(crate) fn environment(&self) -> anyhow::Result<Vec<(&'static str, String)>> {
        Switches::open(&self.state)?.forget_journal()?;
        self.set(&[])?;
        let mut library = disk_faults_library()?;
        let mut state = self.state.canonicalize()?;
        if self.process.kind == ProcessKind::Postgres {
            // Its user may not be allowed to read the original.
            let name = library.file_name().context("the library has no name")?;
            replace(&state.join(name), |new| fs::copy(&library, new).map(drop))?;
            state = share_with_postgres(&state)?;
            library = state.join(name);
        }
        let watched = self.watched()?;
        let mut environment = disk_faults::environment(&library, &state, watched.as_deref());
        for (name, value) in &mut environment {
            if let ("LD_PRELOAD", Ok(inherited)) = (*name, env::var(*name)) {
                *value = format!("{value} {inherited}");
            }
        }
        Ok(environment)
    }

    /// The real path of the data directory, which may not exist yet.
    fn watched(&self) -> io::Result<Option<PathBuf>> {
        let Some(data) = &self.process.data_dir else {
            return Ok(None);
        };
        match data.parent().zip(data.file_name()) {
            Some((parent, name)) if !data.exists() => Ok(Some(parent.canonicalize()?.join(name))),
            _ => data.canonicalize().map(Some),
        }
    }

    /// Gives the process these faults, and no others. Delays and offsets add up.
    pub(crate) fn set(&self, faults: &[ProcessFault]) -> io::Result<()> {
        let switches = Switches::open(&self.state)?;
        SWITCHES.into_iter().try_for_each(|switch| {
            let all = faults.iter().filter_map(|fault| switch_of(*fault));
            let values = all.filter_map(|(own, value)| (own == switch).then_some(value));
            switches.set(switch, values.sum())
        })
    }

    pub(crate) fn hits(&self, switch: Switch) -> io::Result<u64> {
        Switches::open(&self.state)?.hits(switch)
    }

    /// Begins to journal the writes that a power cut can undo. Only the journal of an inventory node
    /// is complete, because other servers use more of libc's functions.
    pub(crate) fn journal(&self) -> io::Result<Option<DiskFaults>> {
        let data = self.process.data_dir.as_ref();
        let data = data.filter(|_| self.process.kind == ProcessKind::Inventory);
        data.map(|data| DiskFaults::new(data, &self.state))
            .transpose()
    }

    pub(crate) fn forget_journal(&self) -> io::Result<()> {
        Switches::open(&self.state)?.forget_journal()
    }
}
