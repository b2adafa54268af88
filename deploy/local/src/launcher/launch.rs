//! Starts a topology that `cargo deploy` and `cargo chaos` can control.

use std::sync::Arc;

use crate::{
    config::{topology::Spec, topology_dir::TopologyDir},
    launcher::{build::Programs, control, fault_leases::FaultLeases, supervisor::Supervisor},
};

impl Supervisor {
    /// Starts all processes, and returns when they are ready.
    pub fn start(dir: TopologyDir, spec: &Spec, programs: Programs) -> anyhow::Result<Self> {
        let supervisor = Self::open_shop(dir, spec, programs)?;
        supervisor.or_stop(supervisor.start_late())?;
        Ok(supervisor)
    }

    /// Starts the processes that the first order needs, in parallel, and returns when they are
    /// ready.
    pub(crate) fn open_shop(
        dir: TopologyDir,
        spec: &Spec,
        programs: Programs,
    ) -> anyhow::Result<Self> {
        dir.make()?;
        // Until the control API listens, nothing else shows that the shop runs.
        let _lock = dir.lock()?;
        let supervisor = Self::start_shop(dir, spec, programs)?;
        let faults = Arc::new(FaultLeases::default());
        faults.watch(&supervisor)?;
        let released = faults.clone();
        supervisor.before_stop(Box::new(move |supervisor| released.release(supervisor)));
        control::listen(supervisor.clone(), faults)?;
        Ok(supervisor)
    }
}
