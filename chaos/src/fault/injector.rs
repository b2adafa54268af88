//! Tells the launcher, or the driver of a site, to begin, renew and end faults.

use std::{
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, ensure};
use deploy_api::{ActiveFault, Control, LeasedFault, MAX_LEASE, ProcessFault, Topology};
use fault_proxy::{FaultView, LinkView, ProxyClient};
use inventory_api::AdminClient;
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};

use super::{
    admin::prompt_view,
    announcement::{Announcement, describe},
    kind::{Entry, Fault},
    partition::ShapeError,
    pick::Pick,
    plan::{Action, plan},
    primary,
    snapshot::Snapshot,
};
use crate::{
    deployment::Deployment,
    run,
    site::{Faults, Script, Site},
};

/// Longest wait for a process to work after its fault. A standby may need a new copy.
const READY_WITHIN: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Renewals during one lease. Two of them may fail.
const RENEWALS: u32 = 3;

/// A rolling restart waits this long after a process is ready, as the runbook and the chart do. Its callers
/// need a probe to find it.
const MIN_READY: Duration = Duration::from_secs(5);

/// Injects faults into a running topology.
#[derive(Clone)]
pub struct Injector {
    backend: Backend,
    proxy: Option<ProxyClient>,
    admin: AdminClient,
    /// The faults that consist of shell commands.
    scripts: Arc<Faults>,
}

/// A fault that is possible now.
#[derive(Clone, Debug)]
pub struct Planned {
    pub targets: Vec<String>,
    pub action: Action,
    /// As a report shows it, without its times.
    pub fault: run::Fault,
    /// How long it should last. `None` if that is unknown.
    pub time: Option<Duration>,
}

#[derive(Clone)]
enum Backend {
    Launcher(Control),
    Site(Arc<Site>),
}

/// The ids of a fault's parts. A partition in one direction needs two conditions for its links.
fn parts(id: &str, action: &Action) -> Vec<String> {
    match action {
        Action::Links(conditions) => (0..conditions.len())
            .map(|nth| format!("{id}.{nth}"))
            .collect(),
        _ => vec![id.to_owned()],
    }
}

fn millis(lease: Duration) -> u64 {
    u64::try_from(lease.as_millis()).unwrap_or(u64::MAX)
}

impl Injector {
    /// Fails with instructions if the topology does not run.
    pub async fn open(topology_file: &Path) -> anyhow::Result<Self> {
        let name = topology_file
            .parent()
            .and_then(Path::file_name)
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned();
        let control = Control::open(&Control::file_beside(topology_file), &name)?;
        let topology = control.status()?;
        let proxy = topology
            .links
            .first()
            .map(|link| ProxyClient::new(&link.control, control.token()))
            .transpose()?;
        Ok(Self {
            admin: topology.inventory_admin()?,
            backend: Backend::Launcher(control),
            proxy,
            scripts: Arc::new(Faults::without_driver(
                topology_file.with_file_name("faults"),
            )),
        })
    }

    pub async fn of(deployment: &Deployment) -> anyhow::Result<Self> {
        match deployment {
            Deployment::Launcher(file) => Self::open(file).await,
            Deployment::Site(site) => {
                let mut entries = site.faults.names().map(Entry::named);
                entries
                    .try_for_each(|entry| entry.map(drop))
                    .context("the site's driver")?;
                Ok(Self {
                    admin: site.topology().inventory_admin()?,
                    backend: Backend::Site(site.clone()),
                    proxy: None,
                    scripts: site.faults.clone(),
                })
            }
        }
    }

    pub(crate) fn site(&self) -> Option<&Site> {
        match &self.backend {
            Backend::Site(site) => Some(site),
            Backend::Launcher(_) => None,
        }
    }

    pub(crate) fn scripts(&self) -> &Faults {
        &self.scripts
    }

    pub(super) fn folder_of_announcements(&self) -> PathBuf {
        self.scripts.folder().with_file_name("announcements")
    }

    /// The active faults that any `chaos` on this machine has injected, the oldest first.
    pub fn announced(&self) -> Vec<Announcement> {
        Announcement::all_in(&self.folder_of_announcements())
    }

    /// The error says why the fault is not possible now.
    pub fn plan(&self, pick: &Pick, snapshot: &Snapshot, seed: u64) -> anyhow::Result<Planned> {
        let name = pick.entry.name;
        let mut targets = pick.target.resolve(snapshot, seed)?;
        let script = |commands| {
            Action::Commands(Script {
                fault: name.to_owned(),
                processes: targets.clone(),
                commands,
                vars: pick.vars(),
            })
        };
        let action = match (&pick.commands, &pick.peer) {
            (Some(own), _) => script(own.clone()),
            _ if self.site().is_some() && pick.fault != Fault::LeaderTransfer => {
                let damages = matches!(
                    pick.fault,
                    Fault::Process(ProcessFault::PowerCut | ProcessFault::Corrupt(_))
                );
                ensure!(!damages, "{name} damages data, so it needs a demo shop");
                ensure!(pick.peer.is_none(), "a site has no faults of single links");
                script(self.scripts.find(name, &targets)?.clone())
            }
            (None, Some(peer)) => {
                let peers = peer.resolve(snapshot, seed)?;
                let between = snapshot.clone().between(&targets, &peers);
                ensure!(!between.links.is_empty(), ShapeError::NothingBetween);
                plan(pick.fault, &targets, &between)?
            }
            (None, None) => plan(pick.fault, &targets, snapshot)?,
        };
        if let Action::Processes { processes, .. } = &action {
            targets.clone_from(processes);
        }
        Ok(Planned {
            fault: run::Fault {
                peer: pick.peer.as_ref().map(ToString::to_string),
                ..describe(name, &targets, snapshot)
            },
            targets,
            action,
            time: Some(pick.time).filter(|time| !time.is_zero()),
        })
    }

    async fn supervisor<T: Send + 'static>(
        &self,
        ask: impl FnOnce(Control) -> Result<T, deploy_api::ControlError> + Send + 'static,
    ) -> anyhow::Result<T> {
        let Backend::Launcher(control) = self.backend.clone() else {
            anyhow::bail!("this needs a shop that the launcher runs");
        };
        Ok(spawn_blocking(move || ask(control)).await??)
    }

    pub async fn topology(&self) -> anyhow::Result<Topology> {
        match &self.backend {
            Backend::Launcher(_) => self.supervisor(|control| control.status()).await,
            Backend::Site(site) => Ok(site.topology()),
        }
    }

    /// The current processes, links, leader and primary.
    pub async fn snapshot(&self) -> anyhow::Result<Snapshot> {
        let topology = self.topology().await?;
        let view = prompt_view(&self.admin, &topology);
        let (primary, view, topology) = match &self.backend {
            Backend::Launcher(_) => {
                let (primary, view) = tokio::join!(primary::find(&topology), view);
                (primary, view, topology.clone())
            }
            Backend::Site(site) => (site.primary(), view.await, site.with_targets()),
        };
        let snapshot = match view {
            Some(view) => {
                let voters = Vec::from_iter(view.voters().map(|member| member.address.clone()));
                let leader = view.leader.map(|leader| (leader.address, view.term));
                Snapshot::of(topology, leader).with_voters(&voters)
            }
            None => Snapshot::of(topology, None),
        };
        let announced = self.announced();
        let faulty = announced.iter().flat_map(|of| of.fault.targets());
        Ok(Snapshot {
            primary,
            faulty: faulty.map(str::to_owned).collect(),
            ..snapshot
        })
    }

    /// All active faults, including those of other programs.
    pub async fn active(&self) -> anyhow::Result<(Vec<ActiveFault>, Vec<FaultView>)> {
        let processes = self.supervisor(|control| control.active_faults()).await?;
        let faults = match &self.proxy {
            Some(proxy) => proxy.faults().await?,
            None => Vec::new(),
        };
        Ok((processes, faults))
    }

    /// The number of active faults. On a site, each instance counts.
    pub(crate) async fn count_active(&self) -> anyhow::Result<usize> {
        if self.site().is_some() {
            return Ok(self.scripts.active());
        }
        let (processes, links) = self.active().await?;
        Ok(processes.len() + links.len() + self.scripts.active())
    }

    pub(super) async fn links(&self) -> anyhow::Result<Vec<LinkView>> {
        Ok(self.proxy()?.links().await?)
    }

    pub(super) fn admin(&self) -> &AdminClient {
        &self.admin
    }

    fn proxy(&self) -> anyhow::Result<&ProxyClient> {
        self.proxy
            .as_ref()
            .context("this topology has no fault proxy, so its connections cannot be disturbed")
    }

    /// The slow part of an injection, which breaks nothing yet.
    pub(super) async fn prepare(
        &self,
        id: &str,
        action: &Action,
        lease: Duration,
    ) -> anyhow::Result<()> {
        match action {
            Action::Commands(script) => self.scripts.prepare(id, script, lease).await,
            _ => Ok(()),
        }
    }

    pub(super) async fn begin(
        &self,
        id: &str,
        action: &Action,
        lease: Duration,
    ) -> anyhow::Result<()> {
        match action {
            Action::Commands(_) => self.scripts.begin(id, lease / RENEWALS).await,
            Action::Processes { processes, fault } => {
                self.inject_into(id, processes.clone(), *fault, lease).await
            }
            Action::Links(conditions) => {
                for (name, of) in parts(id, action).into_iter().zip(conditions) {
                    let fault = fault_proxy::Fault {
                        links: of.links.clone(),
                        condition: of.condition,
                        lease_ms: millis(lease),
                    };
                    self.proxy()?.set(&name, &fault).await?;
                }
                Ok(())
            }
            Action::Restart { processes } => {
                for (nth, process) in processes.iter().enumerate() {
                    if nth > 0 {
                        sleep(MIN_READY).await;
                    }
                    // With a lease, the process starts again even if this program is killed now.
                    self.inject_into(id, vec![process.clone()], ProcessFault::Stopped, MAX_LEASE)
                        .await?;
                    self.end(id, action).await?;
                }
                Ok(())
            }
            Action::Transfer { to } => {
                let topology = self.topology().await?;
                let address = topology
                    .process(to)
                    .map(|process| process.http.clone())
                    .context("unknown process")?;
                Ok(self.admin.transfer_leader(&address).await?)
            }
        }
    }

    async fn inject_into(
        &self,
        id: &str,
        processes: Vec<String>,
        fault: ProcessFault,
        lease: Duration,
    ) -> anyhow::Result<()> {
        let fault = LeasedFault {
            id: id.to_owned(),
            processes,
            fault,
            lease_ms: millis(lease),
        };
        self.supervisor(move |control| control.inject(fault)).await
    }

    pub(super) async fn renew(
        &self,
        id: &str,
        action: &Action,
        lease: Duration,
        lost: &AtomicBool,
    ) {
        let mut turns = tokio::time::interval(lease / RENEWALS);
        turns.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        // The first tick returns at once.
        turns.tick().await;
        loop {
            turns.tick().await;
            lost.fetch_or(!self.is_there(id, action, lease).await, Ordering::Relaxed);
        }
    }

    /// Renews all parts of the fault. Returns false if one of them no longer exists.
    pub(super) async fn is_there(&self, id: &str, action: &Action, lease: Duration) -> bool {
        if let Action::Commands(_) = action {
            return self.scripts.renew(id);
        }
        let mut all = true;
        for name in parts(id, action) {
            all &= match (&self.proxy, action) {
                (Some(proxy), Action::Links(_)) => proxy.renew(&name, lease).await.is_ok(),
                _ => self
                    .supervisor(move |control| control.renew(&name, lease))
                    .await
                    .is_ok(),
            };
        }
        all
    }

    pub(super) async fn end(&self, id: &str, action: &Action) -> anyhow::Result<()> {
        for name in parts(id, action) {
            match action {
                Action::Links(_) => self.proxy()?.heal(&name).await?,
                Action::Processes { processes, .. } | Action::Restart { processes } => {
                    self.supervisor(move |control| control.heal(&name)).await?;
                    self.until_ready(processes).await?;
                }
                Action::Commands(_) => self.scripts.end(&name).await?,
                Action::Transfer { .. } => {}
            }
        }
        Ok(())
    }

    /// Returns early if another fault, or a process that somebody has stopped, may keep them from
    /// becoming ready.
    async fn until_ready(&self, processes: &[String]) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let names = processes.to_vec();
            let unready = self
                .supervisor(move |control| control.unready(&names))
                .await?;
            if unready.is_empty() {
                return Ok(());
            }
            let (of_processes, of_links) = self.active().await?;
            let all = self.topology().await?.processes;
            let mut others = all.iter().filter(|of| !processes.contains(&of.name));
            // A promotion that still waits has no lease.
            if of_processes.iter().any(|fault| fault.left_ms > 0)
                || !of_links.is_empty()
                || others.any(|process| process.pid.is_none())
            {
                return Ok(());
            }
            ensure!(
                began.elapsed() < READY_WITHIN,
                "{} did not become ready within {} s",
                unready.join(", "),
                READY_WITHIN.as_secs()
            );
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Heals all faults, including those of other programs.
    pub async fn heal_all(&self) -> anyhow::Result<()> {
        if self.site().is_some() {
            return self.scripts.heal_all().await;
        }
        let active = self.supervisor(|control| control.active_faults()).await?;
        let heal_links = async || match &self.proxy {
            Some(proxy) => proxy.heal_all().await.context("cannot heal the links"),
            None => Ok(()),
        };
        let links = heal_links().await;
        // Heal the processes even if the fault proxy does not answer. It may be one of them.
        self.supervisor(|control| control.heal_all()).await?;
        if links.is_err() {
            heal_links().await?;
        }
        let processes = Vec::from_iter(active.into_iter().flat_map(|fault| fault.processes));
        let ready = self.until_ready(&processes).await;
        // Such a command may need the shop.
        self.scripts.heal_all().await.and(ready)
    }
}
