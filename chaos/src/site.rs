//! A deployment that the launcher does not run. A site file says how to reach it and how to break it.

mod driver;
mod faults;
mod file;
mod guard;

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context;
use deploy_api::{NO_REGION, Process, ProcessKind, SiteAccess, TlsFiles, Topology, installation};
use reqwest::Url;
use storefront_tls::{Connector, InventoryTlsArgs, Tls, TlsPaths};

use crate::gateway::{self, Paths};
pub use driver::Script;
pub(crate) use driver::{Commands, ISOLATE, SILENCING};
pub(crate) use faults::Faults;
use file::{Database, File, ProcessPart};

/// Stands for a process that runs on another machine.
const REMOTE_PID: u32 = 0;

#[derive(Debug)]
pub struct Site {
    pub(crate) file: PathBuf,
    /// The regions are far from each other.
    pub(crate) is_wan: bool,
    pub(crate) faults: Arc<Faults>,
    /// A process that is only a target of faults has an empty address.
    all: Topology,
}

impl Site {
    /// Reads the file and the credentials that it names. A program can open only one site, because
    /// `via` holds for all of its connections. Requires a Tokio runtime.
    pub fn open(path: &Path) -> anyhow::Result<Self> {
        let site = File::read(path).and_then(|file| Self::of(file, path));
        site.with_context(|| format!("cannot use the site file {}", path.display()))
    }

    fn of(file: File, path: &Path) -> anyhow::Result<Self> {
        let folder = path.parent().unwrap_or(Path::new(""));
        let in_folder = |of: &TlsFiles| TlsFiles {
            ca: folder.join(&of.ca),
            cert: folder.join(&of.cert),
            key: folder.join(&of.key),
        };
        let credentials = &file.credentials;
        let inventory_tls = credentials.inventory_tls.as_ref().map(in_folder);
        let overrides = file.processes.iter().filter_map(ProcessPart::via);
        InventoryTlsArgs {
            inventory_via: overrides.collect::<anyhow::Result<_>>()?,
            ..InventoryTlsArgs::plaintext()
        }
        .open()?;
        let service_tls = match credentials.service_tls.as_ref().map(in_folder) {
            Some(TlsFiles { ca, cert, key }) => {
                Some(Tls::open(TlsPaths { ca, cert, key })?.reloading())
            }
            None => None,
        };
        let https_ca = credentials.https_ca.as_ref().map(|ca| folder.join(ca));
        let mut processes = Vec::new();
        for part in &file.processes {
            processes.push(Process {
                name: part.name(),
                kind: part.kind,
                region: part.region.as_deref().unwrap_or(NO_REGION).to_owned(),
                pid: Some(REMOTE_PID),
                http: address(part, service_tls.as_ref(), https_ca.as_deref())?,
                admin: None,
                data_dir: None,
            });
        }
        let mut databases = BTreeMap::new();
        for (name, database) in file.databases.all() {
            let url = url(database, folder).with_context(|| format!("databases.{name}"))?;
            databases.insert(name.to_owned(), url);
        }
        let state = installation::home().join("sites").join(&file.name);
        Ok(Self {
            file: path.to_owned(),
            is_wan: file.wan,
            faults: Arc::new(Faults::new(
                file.driver()?,
                file.targets(),
                state.join("faults"),
            )),
            all: Topology {
                name: file.name.clone(),
                supervisor_pid: REMOTE_PID,
                supervisor_started: 0,
                processes,
                links: Vec::new(),
                databases,
                inventory_tls,
                // The addresses are those of gateways.
                has_service_tls: false,
                is_unoptimized: false,
                site: Some(SiteAccess {
                    staff_keys: credentials.staff_keys.as_ref().map(|at| folder.join(at)),
                }),
            },
        })
    }

    /// All processes. Those that a fault has ended have no process id.
    pub(crate) fn with_targets(&self) -> Topology {
        let mut topology = self.all.clone();
        let down = self.faults.down();
        for process in &mut topology.processes {
            process.pid = process.pid.filter(|_| !down.contains(&process.name));
        }
        topology
    }

    /// The processes to which this program can connect.
    pub(crate) fn topology(&self) -> Topology {
        let mut topology = self.with_targets();
        topology.processes.retain(|of| !of.http.is_empty());
        topology
    }

    /// Known only if there is one server.
    pub(crate) fn primary(&self) -> Option<String> {
        let processes = self.all.processes.iter();
        let mut servers = processes.filter(|of| of.kind == ProcessKind::Postgres);
        let first = servers.next()?;
        servers.next().is_none().then(|| first.name.clone())
    }
}

/// The `host:port` at which the load reaches a process.
fn address(
    part: &ProcessPart,
    service_tls: Option<&Tls>,
    https_ca: Option<&Path>,
) -> anyhow::Result<String> {
    if let Some(url) = &part.url {
        if let Some(address) = url.strip_prefix("http://") {
            return Ok(address.to_owned());
        }
        return gateway::open(url, Connector::public(https_ca)?, Paths::All);
    }
    match (&part.address, service_tls) {
        (Some(address), Some(tls)) if part.kind != ProcessKind::Inventory => {
            gateway::to_service(address, tls)
        }
        (address, _) => Ok(address.clone().unwrap_or_default()),
    }
}

fn url(database: &Database, folder: &Path) -> anyhow::Result<String> {
    let mut url = Url::parse(&database.url)?;
    anyhow::ensure!(
        url.password().is_none(),
        "move the password from the URL to a password_file"
    );
    if let Some(file) = &database.password_file {
        let file = folder.join(file);
        let password =
            fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        url.query_pairs_mut()
            .append_pair("password", password.trim_end_matches(['\r', '\n']));
    }
    Ok(url.into())
}
