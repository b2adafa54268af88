//! Adds a region to the plan of a running topology, and restarts services with their new settings.

use std::{
    path::Path,
    sync::{Arc, PoisonError},
};

use anyhow::Context;
use deploy_api::ProcessKind;

use super::{Starting, Supervisor, layout::Layout};
use crate::{
    config::{new_region, topology::Spec, topology_dir::Ports},
    launcher::{
        commands, links,
        process_runner::{Kind, Launch, ProcessRunner, Service, Until},
    },
};

impl Supervisor {
    /// Starts no process. Returns the running services whose settings have changed.
    pub(crate) fn add_region(&self, region: &str, file: &Path) -> anyhow::Result<Vec<String>> {
        let _one = self.lock_changes();
        let mut layout = Layout::clone(&self.layout());
        layout.spec = new_region::extend(&layout.spec, region, Spec::read(Some(file))?)?;
        let in_use = layout.ports.clone();
        let plan = commands::plan(self.dir(), &layout.spec, self.secrets(), in_use)?;
        layout.apply(self.dir(), plan, self.programs())?;
        let layout = Arc::new(layout);
        *self.0.layout.lock().unwrap_or_else(PoisonError::into_inner) = layout.clone();
        links::open(&layout.links, &self.secrets().control)?;
        self.write_topology()?;
        self.dir().write_environment(&self.topology())?;
        Ok(layout.names(|managed| managed.runner.is_outdated()))
    }

    /// Restarts a service, and waits until it is ready.
    pub(crate) fn reload(&self, name: &str) -> anyhow::Result<()> {
        let _one = self.lock_changes();
        let layout = self.layout();
        let managed = layout.managed(name)?;
        let service = managed.service.as_ref();
        let service = service.with_context(|| format!("{name} is no service"))?;
        let restart = || {
            let _ = managed.runner.stop().recv();
            Starting::begin(managed, Until::Ready).wait()
        };
        let restarted = match service.kind {
            ProcessKind::Edge => self.with_second_edge(service.clone(), restart),
            _ => restart(),
        };
        self.write_topology()?;
        restarted
    }

    /// Runs `work` while a copy of the edge shares its port (`SO_REUSEPORT`).
    fn with_second_edge(
        &self,
        mut edge: Service,
        work: impl FnOnce() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let name = format!("second-{}", edge.name);
        let port = Ports::load(self.dir(), self.layout().ports.clone())?.take(&name)?;
        let admin = format!("127.0.0.1:{port}");
        for argument in &mut edge.arguments {
            if *argument == edge.admin {
                argument.clone_from(&admin);
            }
        }
        let log = self.dir().log_of(&edge.name);
        let kind = Kind::Service(Box::new(Service { admin, ..edge }), self.programs().clone());
        let runner = ProcessRunner::new(
            &name,
            Launch {
                kind,
                log,
                environment: Vec::new(),
            },
        )?;
        let started = runner.start(Until::Ready);
        let done = Starting { name, started }.wait().and_then(|()| work());
        let _ = runner.stop().recv();
        done
    }
}
