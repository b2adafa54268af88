//! `target/deploy/<name>/topology.json`: the processes of a running topology and their addresses.
//! Other tools read it.

pub mod assistant;
mod control;
mod fault;
pub mod installation;
mod inventory;
mod lease;
pub mod links;
mod process;
pub mod shops;

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

pub use control::{Command, Control, ControlAddress, ControlError, MAX_LINE_BYTES, Reply, Request};
pub use fault::{
    ActiveFault, Damage, LeasedFault, MAX_LEASE, MIN_VOTERS, POWER_CUT_DELAY, ProcessFault,
};
pub use lease::{Leases, MAX_FAULTS, TooManyFaults};
pub use process::{children, cpu_time, started};

/// The region of the fault proxy and of the stand-ins for other companies. No fault of a region affects
/// them.
pub const NO_REGION: &str = "everywhere";

/// In the data directory of a shop whose settings name a payment sandbox. Has its `host:port`.
pub const SANDBOX_FILE: &str = "sandbox-address";

/// Beside `topology.json`, or in the folder of a machine. Has a JSON list of the problems that `orders`
/// cannot report, for the dashboard and the live page.
pub const PROBLEMS_FILE: &str = "problems.json";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topology {
    pub name: String,
    pub supervisor_pid: u32,
    /// When the supervisor started, in clock ticks since boot. The system reuses process ids, but
    /// never together with this time.
    #[serde(default)]
    pub supervisor_started: u64,
    pub processes: Vec<Process>,
    pub links: Vec<Link>,
    /// PostgreSQL URLs by database name (`catalog`, `orders`).
    pub databases: std::collections::BTreeMap<String, String>,
    /// Client certificate for the inventory. Absent if the inventory speaks plaintext.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inventory_tls: Option<TlsFiles>,
    /// The services behind the edge and the dashboard ask for that certificate too.
    #[serde(default)]
    pub has_service_tls: bool,
    /// The launcher runs a debug build, which serves a fraction of the load.
    #[serde(default)]
    pub is_unoptimized: bool,
    /// Only if a site file describes the shop, because the launcher does not run it.
    #[serde(skip)]
    pub site: Option<SiteAccess>,
}

/// Files that a shop of the launcher has in its data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiteAccess {
    pub staff_keys: Option<PathBuf>,
}

/// Paths of PEM files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TlsFiles {
    pub ca: PathBuf,
    pub cert: PathBuf,
    pub key: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProcessKind {
    Inventory,
    Edge,
    Catalog,
    Orders,
    Accounts,
    /// The dashboard for staff.
    Admin,
    Notifications,
    /// Receives the e-mails and SMS of `notifications`.
    Mailbox,
    /// The test payment provider.
    Payments,
    Postgres,
    Redis,
    /// Elects the primary of a PostgreSQL with standbys.
    Etcd,
    /// Forwards connections to the PostgreSQL primary.
    Haproxy,
    /// The fault proxy, which forwards the connections between the others.
    Links,
}

impl ProcessKind {
    /// Such processes exist only for faults, and are never their target.
    pub fn injects_faults(self) -> bool {
        self == Self::Links
    }
}

/// One process. Addresses are `host:port`. For servers without HTTP, `http` is their own port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    pub name: String,
    pub kind: ProcessKind,
    pub region: String,
    /// `null` if the process does not run.
    pub pid: Option<u32>,
    pub http: String,
    pub admin: Option<String>,
    pub data_dir: Option<PathBuf>,
}

impl Process {
    /// Where a service reports its health without TLS. A site file names no admin ports.
    pub fn report_address(&self) -> &str {
        self.admin.as_ref().unwrap_or(&self.http)
    }
}

/// A link of the fault proxy: the connections that one process opens to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The name in the fault proxy.
    pub name: String,
    /// Names of processes.
    pub from: String,
    pub to: String,
    pub from_region: String,
    pub to_region: String,
    /// Where `from` connects.
    pub address: String,
    /// Where `to` listens.
    pub target: String,
    /// `host:port` of the fault proxy's control API.
    pub control: String,
    /// The simulated round-trip time between the two regions.
    #[serde(default)]
    pub round_trip_ms: u64,
}

#[derive(Debug, thiserror::Error)]
pub enum TopologyError {
    #[error(
        "no topology file at {path}: start one with `{} up`",
        installation::launcher()
    )]
    Missing { path: PathBuf },
    #[error("{path} is not a topology file: {source}")]
    Malformed {
        path: PathBuf,
        source: serde_json::Error,
    },
}

impl Topology {
    pub fn read(path: &Path) -> Result<Self, TopologyError> {
        let text = std::fs::read_to_string(path).map_err(|_| TopologyError::Missing {
            path: path.to_owned(),
        })?;
        let read: Self =
            serde_json::from_str(&text).map_err(|source| TopologyError::Malformed {
                path: path.to_owned(),
                source,
            })?;
        Ok(read.without_ended_processes(started))
    }

    /// Removes the ids of ended processes. A supervisor that was killed could not remove them, and
    /// the system may have reused them. While the supervisor lives, an ended child keeps its id as
    /// a zombie. `started` returns the start time of a running process.
    fn without_ended_processes(mut self, started: impl Fn(u32) -> Option<u64>) -> Self {
        let is_supervised = started(self.supervisor_pid) == Some(self.supervisor_started);
        for process in &mut self.processes {
            process.pid = process
                .pid
                .filter(|pid| is_supervised && started(*pid).is_some());
        }
        self
    }

    /// Replaces the passwords in database URLs by `***`, for output that may end up in logs.
    #[must_use]
    pub fn without_passwords(mut self) -> Self {
        for url in self.databases.values_mut() {
            let account = url
                .rsplit_once('@')
                .and_then(|(login, server)| Some((login.rsplit_once(':')?.0, server)));
            if let Some((account, server)) = account {
                *url = format!("{account}:***@{server}");
            }
        }
        self
    }

    pub fn process(&self, name: &str) -> Option<&Process> {
        self.processes.iter().find(|process| process.name == name)
    }

    /// The client certificate for the main port of a service, if it asks for one.
    pub fn service_tls(&self, kind: ProcessKind) -> Option<&TlsFiles> {
        use ProcessKind::{Accounts, Catalog, Notifications, Orders};
        let is_internal = matches!(kind, Accounts | Catalog | Notifications | Orders);
        let certificate = self.inventory_tls.as_ref();
        certificate.filter(|_| self.has_service_tls && is_internal)
    }

    /// The URL of a database. It avoids the proxy of a region that is lost.
    pub fn database_url(&self, name: &str) -> Option<String> {
        let url = self.databases.get(name)?;
        let (running, stopped): (Vec<_>, Vec<_>) = (self.processes.iter())
            .filter(|at| at.kind == ProcessKind::Haproxy)
            .partition(|at| at.pid.is_some());
        let lost = stopped.iter().find(|at| url.contains(&at.http));
        Some(match lost.zip(running.last()) {
            Some((lost, other)) => url.replace(&lost.http, &other.http),
            None => url.clone(),
        })
    }

    /// `host:port` of the payment sandbox: one of the processes, or the one that the settings name.
    pub fn sandbox(&self) -> Option<String> {
        self.http_of(ProcessKind::Payments).pop().or_else(|| {
            let mut processes = self.processes.iter();
            let node = processes.find(|process| process.kind == ProcessKind::Inventory)?;
            std::fs::read_to_string(node.data_dir.as_ref()?.with_file_name(SANDBOX_FILE)).ok()
        })
    }

    /// `host:port` of all processes of a kind, in the order of the file.
    pub fn http_of(&self, kind: ProcessKind) -> Vec<String> {
        self.processes
            .iter()
            .filter(|p| p.kind == kind)
            .map(|p| p.http.clone())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topology() -> Topology {
        let process = |name: &str, pid| Process {
            name: name.to_owned(),
            kind: ProcessKind::Redis,
            region: "eu".to_owned(),
            pid,
            http: "127.0.0.1:1".to_owned(),
            admin: None,
            data_dir: None,
        };
        Topology {
            name: "test".to_owned(),
            supervisor_pid: 10,
            supervisor_started: 500,
            processes: vec![
                process("a", Some(11)),
                process("b", Some(12)),
                process("c", None),
            ],
            links: Vec::new(),
            databases: std::collections::BTreeMap::new(),
            inventory_tls: None,
            has_service_tls: false,
            is_unoptimized: false,
            site: None,
        }
    }

    #[test]
    fn ids_of_ended_processes_are_removed() {
        let pids = |started: fn(u32) -> Option<u64>| {
            topology()
                .without_ended_processes(started)
                .processes
                .iter()
                .map(|process| process.pid)
                .collect::<Vec<_>>()
        };
        assert_eq!(
            pids(|pid| Some(if pid == 10 { 500 } else { 600 })),
            [Some(11), Some(12), None]
        );
        assert_eq!(
            pids(|pid| (pid != 12).then_some(500)),
            [Some(11), None, None],
            "one process ended"
        );
        assert_eq!(
            pids(|pid| (pid != 10).then_some(500)),
            [None, None, None],
            "the supervisor was killed"
        );
        assert_eq!(
            pids(|_| Some(900)),
            [None, None, None],
            "another process has the supervisor's id"
        );
    }

    #[test]
    fn without_passwords_keeps_the_rest_of_the_url() {
        let url = |password: &str| format!("postgres://orders:{password}@127.0.0.1:5432/orders");
        let databases = |password: &str| {
            std::collections::BTreeMap::from([("orders".to_owned(), url(password))])
        };
        let topology = Topology {
            databases: databases("secret"),
            ..topology()
        };
        assert_eq!(topology.without_passwords().databases, databases("***"));
    }
}
