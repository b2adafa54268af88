//! A topology for a benchmark, with products and their stock.

use std::path::PathBuf;

use deploy::{Programs, Spec, Supervisor, TopologyDir, seed, target_directory};

/// Name and pages of the shop. They stay fixed, so that the figures of all commits are comparable.
const PROFILE: &str = include_str!("shop.json");

/// Drop stops the topology, and deletes its data unless it is kept.
pub(super) struct BenchTopology {
    pub(super) supervisor: Supervisor,
    name: String,
    is_kept: bool,
}

impl Drop for BenchTopology {
    fn drop(&mut self) {
        self.supervisor.stop();
        if !self.is_kept {
            let _ = std::fs::remove_dir_all(folder(&self.name));
        }
    }
}

/// Has the data and the logs of a topology.
pub(super) fn folder(name: &str) -> PathBuf {
    target_directory().join("deploy").join(name)
}

impl BenchTopology {
    /// `kind` distinguishes topologies that run at the same time.
    pub(super) fn start(kind: &str, spec: &Spec, programs: &Programs) -> anyhow::Result<Self> {
        let name = format!("bench-{kind}-{}", std::process::id());
        let topology = Self::open(name, false, spec, programs)?;
        topology.import(&[])?;
        Ok(topology)
    }

    /// Starts a topology with the data that it has, or without products.
    pub(super) fn open(
        name: String,
        is_kept: bool,
        spec: &Spec,
        programs: &Programs,
    ) -> anyhow::Result<Self> {
        let directory = TopologyDir::of(&name)?.with_any_ports();
        Ok(Self {
            supervisor: Supervisor::start(directory, spec, programs.clone())?,
            name,
            is_kept,
        })
    }

    /// Keeps the data and the logs after the end. Returns their folder.
    pub(super) fn keep(&mut self) -> PathBuf {
        self.is_kept = true;
        folder(&self.name)
    }

    pub(super) fn topology_file(&self) -> PathBuf {
        folder(&self.name).join("topology.json")
    }

    /// Imports product files. Without any, the shop gets the demo products.
    pub(super) fn import(&self, files: &[PathBuf]) -> anyhow::Result<()> {
        seed(&self.supervisor, files, PROFILE)
    }
}
