//! The processes, links and leader of a topology at one time.

use std::collections::BTreeSet;

use deploy_api::{Link, NO_REGION, Process, ProcessKind, Topology};

#[derive(Clone, Debug)]
pub struct Snapshot {
    /// Without the fault proxy.
    pub processes: Vec<Process>,
    pub links: Vec<Link>,
    /// The process that leads the inventory.
    pub leader: Option<String>,
    pub term: u64,
    /// The process that is PostgreSQL's primary.
    pub primary: Option<String>,
    /// The voters of the inventory. All its nodes, if the voters are unknown.
    pub voters: BTreeSet<String>,
    /// The targets of the active faults.
    pub faulty: BTreeSet<String>,
}

impl Snapshot {
    /// `leader`: its address and term, according to the newest view of any node.
    pub fn of(topology: Topology, leader: Option<(String, u64)>) -> Self {
        let name = |address: &String| {
            topology
                .processes
                .iter()
                .find(|process| process.http == *address)
                .map(|found| found.name.clone())
        };
        let (address, term) = leader.unzip();
        let leader = address.as_ref().and_then(name);
        let processes: Vec<Process> = topology
            .processes
            .into_iter()
            .filter(|process| !process.kind.injects_faults())
            .collect();
        let mut known = Self {
            processes,
            links: topology.links,
            leader,
            term: term.unwrap_or_default(),
            primary: None,
            voters: BTreeSet::new(),
            faulty: BTreeSet::new(),
        };
        known.voters = known
            .of_kind(ProcessKind::Inventory)
            .map(str::to_owned)
            .collect();
        known
    }

    /// Keeps only the voters at these addresses.
    #[must_use]
    pub fn with_voters(mut self, addresses: &[String]) -> Self {
        let votes = |name: &String| {
            self.processes
                .iter()
                .any(|process| process.name == *name && addresses.contains(&process.http))
        };
        self.voters = self
            .voters
            .iter()
            .filter(|name| votes(name))
            .cloned()
            .collect();
        self
    }

    /// Keeps only the links that have one end in each list.
    #[must_use]
    pub(super) fn between(mut self, one: &[String], other: &[String]) -> Self {
        self.links.retain(|Link { from, to, .. }| {
            one.contains(from) && other.contains(to) || one.contains(to) && other.contains(from)
        });
        self
    }

    pub fn process(&self, name: &str) -> Option<&Process> {
        self.processes.iter().find(|process| process.name == name)
    }

    pub(super) fn region_of(&self, name: &str) -> Option<&str> {
        self.process(name).map(|process| process.region.as_str())
    }

    pub(crate) fn of_kind(&self, kind: ProcessKind) -> impl Iterator<Item = &str> {
        self.processes
            .iter()
            .filter(move |process| process.kind == kind)
            .map(|process| process.name.as_str())
    }

    pub(super) fn in_regions(&self, regions: &BTreeSet<&str>) -> BTreeSet<String> {
        let there = self
            .processes
            .iter()
            .filter(|process| regions.contains(process.region.as_str()));
        there.map(|process| process.name.clone()).collect()
    }

    /// Regions in the order of the topology.
    pub(crate) fn regions(&self) -> Vec<&str> {
        let mut regions: Vec<&str> = Vec::new();
        for process in &self.processes {
            if process.region != NO_REGION && !regions.contains(&process.region.as_str()) {
                regions.push(&process.region);
            }
        }
        regions
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn process(name: &str, kind: ProcessKind, region: &str) -> Process {
        let http = format!("{name}:1");
        let region = region.to_owned();
        let name = name.to_owned();
        Process {
            name,
            kind,
            region,
            pid: Some(1),
            http,
            admin: None,
            data_dir: None,
        }
    }

    fn link(from: &Process, to: &Process) -> Link {
        Link {
            name: format!("{}>{}", from.name, to.name),
            from: from.name.clone(),
            to: to.name.clone(),
            from_region: from.region.clone(),
            to_region: to.region.clone(),
            address: String::new(),
            target: String::new(),
            control: String::new(),
            round_trip_ms: 0,
        }
    }

    /// Three regions, with the leader in the second.
    pub(crate) fn snapshot() -> Snapshot {
        with_regions(&["eu", "us", "ap"])
    }

    pub(in crate::fault) fn with_regions(regions: &[&str]) -> Snapshot {
        let mut processes = vec![process("postgres", ProcessKind::Postgres, regions[0])];
        for region in regions {
            for (name, kind) in [
                ("redis", ProcessKind::Redis),
                ("catalog", ProcessKind::Catalog),
                ("inventory", ProcessKind::Inventory),
                ("orders", ProcessKind::Orders),
                ("edge", ProcessKind::Edge),
            ] {
                processes.push(process(&format!("{name}-{region}"), kind, region));
            }
        }
        let inventory: Vec<&Process> = processes
            .iter()
            .filter(|process| process.kind == ProcessKind::Inventory)
            .collect();
        let mut links = Vec::new();
        for from in &processes {
            let to = inventory
                .iter()
                .filter(|to| to.name != from.name && from.kind != ProcessKind::Redis);
            links.extend(to.map(|to| link(from, to)));
        }
        processes.push(process("links", ProcessKind::Links, "everywhere"));
        let topology = Topology {
            name: "test".to_owned(),
            supervisor_pid: 1,
            supervisor_started: 1,
            processes,
            links,
            databases: std::collections::BTreeMap::new(),
            inventory_tls: None,
            has_service_tls: false,
            is_unoptimized: false,
            site: None,
        };
        Snapshot::of(topology, Some((format!("inventory-{}:1", regions[1]), 4)))
    }
}
