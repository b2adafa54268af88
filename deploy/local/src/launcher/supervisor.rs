//! Starts and stops the processes of a topology.

mod growth;
mod layout;
mod outage;
mod statements;

use std::{
    collections::BTreeMap,
    fs, io,
    sync::{
        Arc, Mutex, MutexGuard, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::Duration,
};

use anyhow::{bail, ensure};
use deploy_api::{Process, ProcessKind, TlsFiles, Topology};
use local_servers::{ensure_installed, ensure_replication_installed};

use crate::{
    config::{
        secrets::{Secrets, write_private},
        topology::{Spec, is_late},
        topology_dir::{Assigned, TopologyDir},
    },
    launcher::{
        build::Programs,
        certificates::Certificates,
        commands,
        database::{self, Member},
        process_runner::{ProcessRunner, Service, Until},
        quorum,
        show::step,
        stores::{self, Found},
    },
};
use layout::{Layout, ManagedProcess};
pub(crate) use outage::Outage;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// When a process starts, relative to the others.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wave {
    /// The connections of all other processes pass through it.
    First,
    Alone,
    Postgres,
    NeedsDatabase,
    /// The first order does not need it.
    Late,
}

impl Wave {
    fn of(kind: ProcessKind) -> Self {
        match kind {
            ProcessKind::Links => Self::First,
            ProcessKind::Postgres => Self::Postgres,
            ProcessKind::Catalog | ProcessKind::Orders => Self::NeedsDatabase,
            _ if is_late(kind) => Self::Late,
            _ => Self::Alone,
        }
    }
}

/// A process that starts.
struct Starting {
    name: String,
    started: mpsc::Receiver<Result<(), String>>,
}

impl Starting {
    fn begin(managed: &ManagedProcess, until: Until) -> Self {
        Self {
            name: managed.process.name.clone(),
            started: managed.runner.start(until),
        }
    }

    fn wait(self) -> anyhow::Result<()> {
        self.started
            .recv()?
            .map_err(|error| anyhow::anyhow!("{}: {error}", self.name))
    }
}

/// A node is ready only if its cluster has a quorum. The shop then opens without the nodes that
/// failed, for example over damaged files, because `replace` needs a running shop.
fn wait_for_quorum(nodes: Vec<Starting>) -> anyhow::Result<()> {
    let count = nodes.len();
    let failed = nodes.into_iter().filter_map(|node| node.wait().err());
    let failed: Vec<String> = failed.map(|error| error.to_string()).collect();
    ensure!(
        failed.is_empty() || failed.len() < count,
        "{}",
        failed.join("\n")
    );
    for failure in failed {
        step("Warning", failure);
    }
    Ok(())
}

type BeforeStop = Box<dyn Fn(&Supervisor) + Send + Sync>;

struct Inner {
    dir: TopologyDir,
    secrets: Secrets,
    /// A new region replaces it.
    layout: Mutex<Arc<Layout>>,
    databases: BTreeMap<String, String>,
    programs: Programs,
    inventory_tls: Option<TlsFiles>,
    before_stop: OnceLock<BeforeStop>,
    stopping: AtomicBool,
    /// Only one caller at a time may start or stop processes.
    changing: Mutex<()>,
}

/// A running topology. Its processes end when this process ends.
#[derive(Clone)]
pub struct Supervisor(Arc<Inner>);

impl Supervisor {
    /// Starts no process. The caller has the lock of the directory, and has checked the data.
    pub(crate) fn planned(
        dir: TopologyDir,
        spec: &Spec,
        programs: Programs,
    ) -> anyhow::Result<Self> {
        install_servers(spec)?;
        let secrets = Secrets::load_or_make(&dir.data_of(""))?;
        Ok(Self(Arc::new(Inner::plan(dir, spec, secrets, programs)?)))
    }

    /// Starts the processes that the first order needs, in parallel, and returns when they are
    /// ready. The topology cannot be controlled yet.
    pub(crate) fn start_shop(
        dir: TopologyDir,
        spec: &Spec,
        programs: Programs,
    ) -> anyhow::Result<Self> {
        let found = stores::prepare(&dir, spec)?;
        let supervisor = Self::planned(dir, spec, programs)?;
        let first = supervisor
            .layout()
            .names(|managed| Wave::of(managed.process.kind) != Wave::Late);
        step("Starting", format!("{} processes", first.len()));
        supervisor.or_stop(supervisor.start_first(&found))?;
        supervisor.or_stop(supervisor.record_data())?;
        supervisor.write_topology()?;
        supervisor.0.dir.write_environment(&supervisor.topology())?;
        Ok(supervisor)
    }

    /// Stops all processes if a step of the start failed. Otherwise they would end after this
    /// process, and disturb the next start.
    pub(crate) fn or_stop<T>(&self, step: anyhow::Result<T>) -> anyhow::Result<T> {
        step.inspect_err(|_| self.stop())
    }

    fn layout(&self) -> Arc<Layout> {
        let layout = self.0.layout.lock();
        layout.unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn lock_changes(&self) -> MutexGuard<'_, ()> {
        let changing = self.0.changing.lock();
        changing.unwrap_or_else(PoisonError::into_inner)
    }

    /// Lets later starts see if data is missing, or that of another shop.
    pub(crate) fn record_data(&self) -> anyhow::Result<()> {
        let dir = self.dir();
        stores::mark_stores(dir, self.secrets())?;
        if self.is_real() {
            let data = dir.data_of("");
            write_private(&dir.last_data_file(), data.as_os_str().as_encoded_bytes())?;
        }
        Ok(())
    }

    fn is_real(&self) -> bool {
        self.layout().spec.settings.is_some()
    }

    fn start_first(&self, found: &Found) -> anyhow::Result<()> {
        let layout = self.layout();
        let wave = |wanted: Wave| {
            let all = layout.processes.iter();
            all.filter(move |managed| Wave::of(managed.process.kind) == wanted)
        };
        let begin = |managed| Starting::begin(managed, Until::Ready);
        for managed in wave(Wave::First) {
            begin(managed).wait()?;
        }
        let lost = found.lost_nodes();
        for name in &lost {
            step("Warning", stores::lost_node(self.dir(), name));
        }
        let alone = wave(Wave::Alone).filter(|managed| !lost.contains(&managed.process.name));
        let (nodes, others): (Vec<_>, Vec<_>) =
            alone.partition(|managed| managed.process.kind == ProcessKind::Inventory);
        let mut nodes: Vec<Starting> = nodes.into_iter().map(begin).collect();
        let mut waiting: Vec<Starting> = others.into_iter().map(begin).collect();
        let mut servers = wave(Wave::Postgres).map(|managed| &managed.process);
        let is_new = servers.clone().all(|server| Member::of(server).is_new());
        let new_primary = servers.next().filter(|_| is_new);
        let (members, standbys) = self.start_primary(!found.is_created)?;
        if layout.spec.counts_statements {
            self.load_statement_counts()?;
        }
        if !found.is_created {
            // Before any service can store something.
            nodes.drain(..).try_for_each(Starting::wait)?;
            stores::mark_created(self.dir(), self.secrets())?;
        }
        wait_for_quorum(nodes)?;
        // The first instance creates the schema, which takes a minute from another continent.
        let (near, others): (Vec<_>, Vec<_>) = wave(Wave::NeedsDatabase).partition(|managed| {
            new_primary.is_some_and(|primary| primary.region == managed.process.region)
        });
        let near: Vec<Starting> = near.into_iter().map(begin).collect();
        let wait = |starting| self.wait_despite_outage(starting);
        near.into_iter().try_for_each(wait)?;
        waiting.extend(others.into_iter().map(begin));
        waiting.into_iter().try_for_each(wait)?;
        let started = standbys.into_iter().try_for_each(Starting::wait);
        match started.and_then(|()| database::wait_for_standby(&members)) {
            // A new copy can take longer than any start, and the primary sells without it.
            Err(error) if found.is_created => {
                step(
                    "Warning",
                    format!("PostgreSQL cannot fail over yet: {error:#}"),
                );
                Ok(())
            }
            result => result,
        }
    }

    /// Creates empty databases, and starts no service.
    pub(crate) fn start_postgres(&self) -> anyhow::Result<()> {
        let layout = self.layout();
        let helpers = layout.processes.iter().filter(|managed| {
            matches!(
                managed.process.kind,
                ProcessKind::Etcd | ProcessKind::Haproxy
            )
        });
        let helpers = helpers.map(|managed| Starting::begin(managed, Until::Ready));
        let helpers: Vec<Starting> = helpers.collect();
        let (members, standbys) = self.start_primary(true)?;
        helpers
            .into_iter()
            .chain(standbys)
            .try_for_each(Starting::wait)?;
        database::wait_for_standby(&members)
    }

    /// Returns when the primary has the databases. Other servers may still be starting.
    fn start_primary(&self, may_create: bool) -> anyhow::Result<(Vec<Member>, Vec<Starting>)> {
        let layout = self.layout();
        let all = layout.processes.iter();
        let servers = all.filter(|managed| Wave::of(managed.process.kind) == Wave::Postgres);
        let begin = |managed| Starting::begin(managed, Until::Ready);
        let members: Vec<Member> = servers
            .clone()
            .map(|managed| Member::of(&managed.process))
            .collect();
        database::wait_for_etcd(&self.topology().http_of(ProcessKind::Etcd), &members)?;
        let (mut empty, mut first): (Vec<_>, Vec<_>) =
            servers.partition(|managed| Member::of(&managed.process).is_new());
        if first.is_empty() {
            // In a new cluster, the first member becomes the primary.
            ensure!(!empty.is_empty(), "no PostgreSQL in the plan");
            first.push(empty.remove(0));
        }
        let mut others: Vec<Starting> = first.into_iter().map(begin).collect();
        if others.len() == 1 {
            // It says why it cannot start. Several members agree on the last primary.
            others.drain(..).try_for_each(Starting::wait)?;
        }
        database::wait_for_primary(&members, &self.0.secrets.postgres)?;
        // Without a primary to copy, an empty member could begin a new cluster.
        others.extend(empty.into_iter().map(begin));
        let secrets = self.secrets();
        self.despite_outage(|| {
            let primary = self.primary_port()?;
            if !may_create {
                let missing = database::missing_databases(primary, secrets).map_err(Outage::of)?;
                if !missing.is_empty() {
                    return Err(stores::lost_databases(self.dir(), &missing, self.is_real()));
                }
            }
            let data = self.dir().data_of("");
            Ok(
                database::create_databases(primary, &members, secrets, &data)
                    .map_err(Outage::of)?,
            )
        })?;
        Ok((members, others))
    }

    /// Starts the processes that the first order does not need, except those that a user has
    /// already started.
    pub(crate) fn start_late(&self) -> anyhow::Result<()> {
        let stopped = self.layout().names(|managed| {
            Wave::of(managed.process.kind) == Wave::Late && managed.runner.pid().is_none()
        });
        self.start_all_of(&stopped).map(drop)
    }

    /// The current state of all processes.
    pub fn topology(&self) -> Topology {
        let layout = self.layout();
        let process = |managed: &ManagedProcess| Process {
            pid: managed.runner.pid(),
            ..managed.process.clone()
        };
        Topology {
            name: self.0.dir.name.clone(),
            supervisor_pid: std::process::id(),
            supervisor_started: deploy_api::started(std::process::id()).unwrap_or_default(),
            processes: layout.processes.iter().map(process).collect(),
            links: layout.links.clone(),
            databases: self.0.databases.clone(),
            inventory_tls: self.0.inventory_tls.clone(),
            has_service_tls: layout.spec.service_tls,
            is_unoptimized: self.programs().is_unoptimized(),
            site: None,
        }
    }

    fn write_topology(&self) -> anyhow::Result<()> {
        let topology = serde_json::to_vec_pretty(&self.topology())?;
        write_private(&self.0.dir.topology_file(), &topology)
    }

    /// Sends SIGKILL.
    pub fn kill(&self, name: &str) -> anyhow::Result<()> {
        self.kill_all(&[name.to_owned()])
    }

    /// Kills several processes at once, with SIGKILL.
    pub fn kill_all(&self, names: &[String]) -> anyhow::Result<()> {
        self.end_all(names, ProcessRunner::kill)
    }

    /// Stops several processes at once, with SIGTERM.
    pub(crate) fn stop_all(&self, names: &[String]) -> anyhow::Result<()> {
        self.end_all(names, ProcessRunner::stop)
    }

    fn end_all(
        &self,
        names: &[String],
        end: fn(&ProcessRunner) -> mpsc::Receiver<Result<(), String>>,
    ) -> anyhow::Result<()> {
        let _one = self.lock_changes();
        let layout = self.layout();
        let processes = layout.all_of(names)?;
        let ended: Vec<_> = processes
            .iter()
            .map(|managed| end(&managed.runner))
            .collect();
        for (name, ended) in names.iter().zip(ended) {
            ended
                .recv()?
                .map_err(|error| anyhow::anyhow!("{name}: {error}"))?;
        }
        self.write_topology()
    }

    /// Starts a process that does not run, and waits until it is ready.
    pub fn start_process(&self, name: &str) -> anyhow::Result<()> {
        self.start_all_of(&[name.to_owned()]).map(drop)
    }

    /// Starts stopped processes at the same time, and waits until they are ready. Returns those for
    /// which it does not wait, because processes that they need are down.
    pub fn start_all_of(&self, names: &[String]) -> anyhow::Result<Vec<String>> {
        self.start_until(names, Until::Ready)
    }

    /// Like [`Self::start_all_of`], but waits at most for `until`.
    pub(crate) fn start_until(
        &self,
        names: &[String],
        until: Until,
    ) -> anyhow::Result<Vec<String>> {
        let _one = self.lock_changes();
        let layout = self.layout();
        let kind = |managed: &ManagedProcess| managed.process.kind;
        let will_run = |managed: &&ManagedProcess| {
            names.contains(&managed.process.name) || managed.runner.pid().is_some()
        };
        let running: Vec<_> = layout.processes.iter().filter(will_run).map(kind).collect();
        let all: Vec<_> = layout.processes.iter().map(kind).collect();
        let mut waiting = Vec::new();
        let mut early = Vec::new();
        let mut refused = Ok(());
        for managed in layout.all_of(names)? {
            if let Err(error) = self.check_store(&managed.process) {
                refused = Err(error);
            } else if quorum::can_work(kind(managed), &running, &all) {
                waiting.push(Starting::begin(managed, until));
            } else {
                waiting.push(Starting::begin(managed, Until::Alive));
                early.push(managed.process.name.clone());
            }
        }
        let started: Vec<anyhow::Result<()>> = waiting.into_iter().map(Starting::wait).collect();
        self.write_topology()?;
        refused?;
        started.into_iter().collect::<anyhow::Result<()>>()?;
        Ok(early)
    }

    /// A store that starts without its data creates empty data. Only a demo may do that.
    fn check_store(&self, process: &Process) -> anyhow::Result<()> {
        let is_store = matches!(process.kind, ProcessKind::Inventory | ProcessKind::Postgres);
        if !is_store || !self.is_real() {
            return Ok(());
        }
        let found = stores::survey(self.dir())?;
        if let Some(fault) = found.fault() {
            bail!(stores::explain(self.dir(), &fault, true));
        }
        match found.lost_nodes().contains(&process.name) {
            true => Err(stores::lost_node(self.dir(), &process.name)),
            false => Ok(()),
        }
    }

    /// Starts stopped processes without waiting for them.
    pub(crate) fn begin_all(&self, names: &[String]) -> anyhow::Result<()> {
        names.iter().try_for_each(|name| {
            self.layout()
                .managed(name)
                .map(|managed| drop(managed.runner.start(Until::Alive)))
        })
    }

    /// Stops all processes. Each stops before those that it needs: first the edges, and last the
    /// databases.
    pub fn stop(&self) {
        self.0.stopping.store(true, Ordering::Release);
        if let Some(prepare) = self.0.before_stop.get() {
            prepare(self);
        }
        let waves: [&[ProcessKind]; 6] = [
            &[ProcessKind::Edge, ProcessKind::Admin],
            &[
                ProcessKind::Orders,
                ProcessKind::Catalog,
                ProcessKind::Accounts,
                ProcessKind::Notifications,
            ],
            &[
                ProcessKind::Inventory,
                ProcessKind::Payments,
                ProcessKind::Mailbox,
                ProcessKind::Haproxy,
            ],
            &[ProcessKind::Postgres, ProcessKind::Redis],
            &[ProcessKind::Etcd],
            &[ProcessKind::Links],
        ];
        let layout = self.layout();
        for wave in waves {
            let of_wave = layout
                .processes
                .iter()
                .filter(|managed| wave.contains(&managed.process.kind));
            let stopping: Vec<_> = of_wave.map(|managed| managed.runner.stop()).collect();
            for stopped in stopping {
                let _ = stopped.recv();
            }
        }
        let _ = fs::remove_file(self.0.dir.control_file());
        let _ = self.write_topology();
    }

    /// Calls `prepare` once before the processes stop.
    pub(crate) fn before_stop(&self, prepare: BeforeStop) {
        self.0.before_stop.get_or_init(|| prepare);
    }

    pub(crate) fn ask_to_stop(&self) {
        self.0.stopping.store(true, Ordering::Release);
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.0.stopping.load(Ordering::Acquire)
    }

    /// The processes that have ended by themselves.
    pub(crate) fn crashed(&self) -> Vec<String> {
        let _one = self.lock_changes();
        self.layout()
            .names(|managed| managed.runner.has_crashed() && !self.is_stopping())
    }

    /// Starts crashed processes again, and says so.
    pub(crate) fn restart(&self, crashed: &[String]) -> anyhow::Result<()> {
        if crashed.is_empty() {
            return Ok(());
        }
        let names = crashed.join(", ");
        step("Restarting", format_args!("{names} after a crash"));
        self.start_all_of(crashed).map(drop)
    }

    pub(crate) fn services(&self) -> Vec<Service> {
        let layout = self.layout();
        let all = layout.processes.iter();
        all.filter_map(|managed| managed.service.clone()).collect()
    }

    pub(crate) fn dir(&self) -> &TopologyDir {
        &self.0.dir
    }

    /// True if the processes support disk and clock faults.
    pub(crate) fn has_fault_points(&self) -> bool {
        self.layout().spec.fault_points
    }

    pub(crate) fn secrets(&self) -> &Secrets {
        &self.0.secrets
    }

    pub(crate) fn programs(&self) -> &Programs {
        &self.0.programs
    }

    /// Stock locations, one for each region.
    pub(crate) fn locations(&self) -> Vec<String> {
        let layout = self.layout();
        let regions = layout.spec.regions.iter();
        regions.map(|region| region.location.clone()).collect()
    }
}

/// Installs PostgreSQL, Redis, and the other Debian packages that the topology needs.
pub(crate) fn install_servers(spec: &Spec) -> anyhow::Result<()> {
    let say = |text: &str| eprintln!("  {text}");
    match spec.postgres {
        Some(_) => ensure_replication_installed(say)?,
        None => ensure_installed(say)?,
    }
    Ok(())
}

impl Inner {
    fn plan(
        dir: TopologyDir,
        spec: &Spec,
        secrets: Secrets,
        programs: Programs,
    ) -> anyhow::Result<Self> {
        let plan = commands::plan(&dir, spec, &secrets, Assigned::new())?;
        // Drills stop the first regions, which have the PostgreSQL servers. The tools must still reach
        // the primary.
        let port = plan
            .database
            .port_for(spec.regions.last().map_or("", |region| &region.name));
        let url = |(name, password): (&str, String)| {
            (
                name.to_owned(),
                format!("postgres://{name}:{password}@127.0.0.1:{port}/{name}"),
            )
        };
        let databases = secrets.databases(&dir.data_of(""))?.map(url).into();
        let mut layout = Layout::new(spec.clone());
        let settings = spec.settings.as_ref();
        let bucket = settings.and_then(|settings| settings.backups.off_site.bucket());
        for (process, kind) in plan.database.servers(&dir, &secrets, bucket)? {
            layout.put(&dir, process, kind)?;
        }
        layout.apply(&dir, plan, &programs)?;
        Ok(Self {
            inventory_tls: Certificates::open(&dir, spec.inventory.plaintext)?.operator()?,
            dir,
            secrets,
            layout: Mutex::new(Arc::new(layout)),
            databases,
            programs,
            before_stop: OnceLock::new(),
            stopping: AtomicBool::new(false),
            changing: Mutex::new(()),
        })
    }
}

/// Blocks until Ctrl-C, SIGTERM, or `cargo deploy down`.
pub(crate) fn wait_for_stop(supervisor: &Supervisor) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime
        .block_on(async {
            let mut terminate =
                tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
            let mut look = tokio::time::interval(POLL_INTERVAL);
            loop {
                tokio::select! {
                    _ = terminate.recv() => return Ok(()),
                    interrupted = tokio::signal::ctrl_c() => return interrupted,
                    _ = look.tick() => {
                        if supervisor.is_stopping() {
                            return Ok(());
                        }
                    }
                }
            }
        })
        .map_err(|error: io::Error| error.into())
}
