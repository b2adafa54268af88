//! The planned processes of a topology, each with its runner.

use anyhow::Context;
use deploy_api::{Link, Process, ProcessKind};

use crate::{
    config::{
        topology::Spec,
        topology_dir::{Assigned, TopologyDir},
    },
    launcher::{
        build::Programs,
        commands::Plan,
        fault_points::FaultPoints,
        process_runner::{Kind, Launch, ProcessRunner, Service},
    },
};

#[derive(Clone)]
pub(super) struct ManagedProcess {
    pub(super) process: Process,
    pub(super) runner: ProcessRunner,
    /// The settings of its next start. `None` for a server such as PostgreSQL.
    pub(super) service: Option<Service>,
}

#[derive(Clone)]
pub(super) struct Layout {
    pub(super) spec: Spec,
    /// In the order of `status`.
    pub(super) processes: Vec<ManagedProcess>,
    pub(super) links: Vec<Link>,
    pub(super) ports: Assigned,
}

impl Layout {
    pub(super) fn new(spec: Spec) -> Self {
        Self {
            spec,
            processes: Vec::new(),
            links: Vec::new(),
            ports: Assigned::new(),
        }
    }

    /// Takes over all of a plan except PostgreSQL, which no new region changes.
    pub(super) fn apply(
        &mut self,
        dir: &TopologyDir,
        plan: Plan,
        programs: &Programs,
    ) -> anyhow::Result<()> {
        let etcd = plan.database.etcd(dir);
        // The members and their router each have a list of all members.
        let has_new_member = etcd.iter().any(|(new, _)| self.managed(&new.name).is_err());
        for (process, kind) in etcd {
            match self.managed(&process.name) {
                Ok(known) if has_new_member => known.runner.reconfigure(kind),
                _ => self.put(dir, process, kind)?,
            }
        }
        for (process, kind) in plan.database.proxies(dir) {
            self.put(dir, process, kind)?;
        }
        for (region, port) in plan.redis {
            let name = format!("redis-{region}");
            let directory = dir.data_of(&name);
            let process = Process {
                name,
                kind: ProcessKind::Redis,
                region,
                pid: None,
                http: format!("127.0.0.1:{port}"),
                admin: None,
                data_dir: Some(directory.clone()),
            };
            let kind = Kind::Redis {
                directory,
                port,
                password: plan.redis_password.clone(),
            };
            self.put(dir, process, kind)?;
        }
        for service in plan.services {
            let process = process_of(&service);
            let kind = Kind::Service(Box::new(service), programs.clone());
            self.put(dir, process, kind)?;
        }
        self.links = plan.links;
        self.ports = plan.ports;
        Ok(())
    }

    /// Adds a process, or changes the settings of a known service.
    pub(super) fn put(
        &mut self,
        dir: &TopologyDir,
        process: Process,
        kind: Kind,
    ) -> anyhow::Result<()> {
        let service = match &kind {
            Kind::Service(service, _) => Some(Service::clone(service)),
            _ => None,
        };
        let mut all = self.processes.iter_mut();
        match all.find(|known| known.process.name == process.name) {
            Some(known) if known.service == service => {}
            Some(known) => {
                known.service = service;
                known.runner.reconfigure(kind);
            }
            None => {
                let points = FaultPoints::of(dir, &process).filter(|_| self.spec.fault_points);
                let environment = points.map(|points| points.environment()).transpose()?;
                let launch = Launch {
                    kind,
                    log: dir.log_of(&process.name),
                    environment: environment.unwrap_or_default(),
                };
                self.processes.push(ManagedProcess {
                    runner: ProcessRunner::new(&process.name, launch)?,
                    process,
                    service,
                });
            }
        }
        Ok(())
    }

    pub(super) fn names(&self, wanted: impl Fn(&ManagedProcess) -> bool) -> Vec<String> {
        let found = self.processes.iter().filter(|managed| wanted(managed));
        found.map(|managed| managed.process.name.clone()).collect()
    }

    pub(super) fn managed(&self, name: &str) -> anyhow::Result<&ManagedProcess> {
        let known = || self.names(|_| true).join(", ");
        self.processes
            .iter()
            .find(|managed| managed.process.name == name)
            .with_context(|| format!("unknown process {name:?}. Available processes: {}", known()))
    }

    pub(super) fn all_of(&self, names: &[String]) -> anyhow::Result<Vec<&ManagedProcess>> {
        names.iter().map(|name| self.managed(name)).collect()
    }
}

fn process_of(service: &Service) -> Process {
    Process {
        name: service.name.clone(),
        kind: service.kind,
        region: service.region.clone(),
        pid: None,
        http: service.http.clone(),
        admin: Some(service.admin.clone()),
        data_dir: service.data_dir.clone(),
    }
}
