//! Starts and stops the processes of a topology.

use std::{
    collections::BTreeMap,
    fs, io,
    path::PathBuf,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::Duration,
};

use anyhow::{Context, bail};
use deploy_api::{Link, Process, ProcessKind, TlsFiles, Topology, installation::launcher};
use test_servers::{ensure_installed, ensure_replication_installed};

use crate::{
    build::Programs,
    certificates::Certificates,
    commands::{self, Plan},
    database::{self, Member},
    process_runner::{Kind, ProcessRunner, Service, Until},
    quorum,
    secrets::{Secrets, TokenKeys},
    show::step,
    topology::{LATE, Spec},
    topology_dir::TopologyDir,
};

const POLL: Duration = Duration::from_millis(50);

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
            _ if LATE.iter().any(|(late, _)| *late == kind) => Self::Late,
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
    fn wait(self) -> anyhow::Result<()> {
        self.started
            .recv()?
            .map_err(|error| anyhow::anyhow!("{}: {error}", self.name))
    }
}

struct ManagedProcess {
    process: Process,
    runner: ProcessRunner,
}

type BeforeStop = Box<dyn Fn(&Supervisor) + Send + Sync>;

struct Inner {
    dir: TopologyDir,
    secrets: Secrets,
    processes: BTreeMap<String, ManagedProcess>,
    /// In the order of `status`.
    order: Vec<String>,
    databases: BTreeMap<String, String>,
    programs: Programs,
    locations: Vec<String>,
    inventory_tls: Option<TlsFiles>,
    links: Vec<Link>,
    has_fault_points: bool,
    before_stop: OnceLock<BeforeStop>,
    stopping: AtomicBool,
    /// Only one caller at a time may start or stop processes.
    changing: Mutex<()>,
}

/// A running topology. Its processes end when this process ends.
#[derive(Clone)]
pub struct Supervisor(Arc<Inner>);

impl Supervisor {
    /// Starts the processes that the first order needs, in parallel, and returns when they are
    /// ready. The topology cannot be controlled yet.
    pub(crate) fn start_shop(
        dir: TopologyDir,
        spec: &Spec,
        programs: Programs,
    ) -> anyhow::Result<Self> {
        install_servers(spec)?;
        dir.make()?;
        if dir.control().is_ok() {
            bail!(
                "{0:?} already runs; stop it with `{1} down --name {0}`",
                dir.name,
                launcher()
            );
        }
        let secrets = Secrets::load_or_make(&dir.data_of(""))?;
        let token_keys = TokenKeys::load_or_make(&dir.data_of(""))?;
        let certificates = Certificates::open(&dir, spec.inventory.plaintext)?;
        let plan = commands::plan(&dir, spec, &secrets, &certificates, &token_keys)?;
        let inner = Inner {
            inventory_tls: certificates.operator()?,
            ..managed_processes(dir, spec, secrets, plan, programs)?
        };
        let supervisor = Self(Arc::new(inner));
        step(
            "Starting",
            format!(
                "{} processes",
                supervisor.0.order.len() - supervisor.wave(Wave::Late).count()
            ),
        );
        supervisor.or_stop(supervisor.start_first())?;
        supervisor.write_topology()?;
        supervisor.0.dir.write_environment(&supervisor.topology())?;
        Ok(supervisor)
    }

    /// Stops all processes if a step of the start failed. Otherwise they would end after this
    /// process, and disturb the next start.
    pub(crate) fn or_stop<T>(&self, step: anyhow::Result<T>) -> anyhow::Result<T> {
        step.inspect_err(|_| self.stop())
    }

    /// The names of the processes of a wave.
    fn wave(&self, wanted: Wave) -> impl Iterator<Item = &String> {
        self.0
            .order
            .iter()
            .filter(move |name| Wave::of(self.0.processes[*name].process.kind) == wanted)
    }

    fn start_first(&self) -> anyhow::Result<()> {
        for name in self.wave(Wave::First) {
            self.begin(name, Until::Ready).wait()?;
        }
        let mut waiting: Vec<Starting> = self
            .wave(Wave::Alone)
            .map(|name| self.begin(name, Until::Ready))
            .collect();
        let members: Vec<Member> = self
            .wave(Wave::Postgres)
            .map(|name| Member::of(&self.0.processes[name].process))
            .collect();
        database::wait_for_etcd(&self.topology().http_of(ProcessKind::Etcd), &members)?;
        let mut servers = self.wave(Wave::Postgres);
        if members.len() == 1 || members.iter().all(Member::is_new) {
            // A single server says why it cannot start. In a new cluster, the first member must
            // become the primary. Later, the members agree on the last primary.
            self.begin(
                servers.next().context("no PostgreSQL in the plan")?,
                Until::Ready,
            )
            .wait()?;
        }
        waiting.extend(servers.map(|name| self.begin(name, Until::Ready)));
        let primary = database::wait_for_primary(&members, &self.0.secrets.postgres)?;
        database::create_databases(primary, &members, &self.0.secrets, &self.0.dir.data_of(""))?;
        waiting.extend(
            self.wave(Wave::NeedsDatabase)
                .map(|name| self.begin(name, Until::Ready)),
        );
        for starting in waiting {
            starting.wait()?;
        }
        database::wait_for_standby(&members)
    }

    /// Starts the processes that the first order does not need, except those that a user has
    /// already started.
    pub(crate) fn start_late(&self) -> anyhow::Result<()> {
        let stopped = self
            .wave(Wave::Late)
            .filter(|name| self.0.processes[*name].runner.pid().is_none());
        self.start_all_of(&stopped.cloned().collect::<Vec<_>>())
            .map(drop)
    }

    fn begin(&self, name: &str, until: Until) -> Starting {
        Starting {
            name: name.to_owned(),
            started: self.0.processes[name].runner.start(until),
        }
    }

    /// The current state of all processes.
    pub fn topology(&self) -> Topology {
        let process = |name: &String| {
            let managed = &self.0.processes[name];
            Process {
                pid: managed.runner.pid(),
                ..managed.process.clone()
            }
        };
        Topology {
            name: self.0.dir.name.clone(),
            supervisor_pid: std::process::id(),
            supervisor_started: deploy_api::started(std::process::id()).unwrap_or_default(),
            processes: self.0.order.iter().map(process).collect(),
            links: self.0.links.clone(),
            databases: self.0.databases.clone(),
            inventory_tls: self.0.inventory_tls.clone(),
        }
    }

    fn write_topology(&self) -> anyhow::Result<()> {
        let file = self.0.dir.topology_file();
        let temporary = file.with_extension("tmp");
        crate::secrets::write_private(&temporary, &serde_json::to_vec_pretty(&self.topology())?)?;
        fs::rename(&temporary, &file).with_context(|| file.display().to_string())
    }

    fn managed(&self, name: &str) -> anyhow::Result<&ManagedProcess> {
        let known = || self.0.order.join(", ");
        self.0
            .processes
            .get(name)
            .with_context(|| format!("unknown process {name:?}. Available processes: {}", known()))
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
        let _one = self
            .0
            .changing
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let processes = names
            .iter()
            .map(|name| self.managed(name))
            .collect::<anyhow::Result<Vec<_>>>()?;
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
        let _one = self
            .0
            .changing
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let mut running = Vec::new();
        for name in names {
            running.push(self.managed(name)?.process.kind);
        }
        let runs = |name: &&String| {
            !names.contains(name) && self.0.processes[*name].runner.pid().is_some()
        };
        running.extend(
            self.0
                .order
                .iter()
                .filter(runs)
                .map(|name| self.0.processes[name].process.kind),
        );
        let all: Vec<ProcessKind> = self
            .0
            .processes
            .values()
            .map(|managed| managed.process.kind)
            .collect();
        let can_work =
            |name: &&String| quorum::can_work(self.0.processes[*name].process.kind, &running, &all);
        let (ready, early): (Vec<&String>, Vec<&String>) = names.iter().partition(can_work);
        let until = |names: &[&String], until| {
            names
                .iter()
                .map(|name| self.begin(name, until))
                .collect::<Vec<_>>()
        };
        let waiting = until(&ready, Until::Ready)
            .into_iter()
            .chain(until(&early, Until::Alive))
            .collect::<Vec<_>>();
        let started: Vec<anyhow::Result<()>> = waiting.into_iter().map(Starting::wait).collect();
        self.write_topology()?;
        started.into_iter().collect::<anyhow::Result<()>>()?;
        Ok(early.into_iter().cloned().collect())
    }

    /// Starts stopped processes without waiting for them.
    pub(crate) fn begin_all(&self, names: &[String]) -> anyhow::Result<()> {
        names.iter().try_for_each(|name| {
            self.managed(name)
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
        for wave in waves {
            let of_wave = self
                .0
                .processes
                .values()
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

    pub(crate) fn dir(&self) -> &TopologyDir {
        &self.0.dir
    }

    /// True if the inventory nodes support disk and clock faults.
    pub(crate) fn has_fault_points(&self) -> bool {
        self.0.has_fault_points
    }

    pub(crate) fn secrets(&self) -> &Secrets {
        &self.0.secrets
    }

    pub(crate) fn programs(&self) -> &Programs {
        &self.0.programs
    }

    /// Stock locations, one for each region.
    pub(crate) fn locations(&self) -> &[String] {
        &self.0.locations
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

fn managed_processes(
    dir: TopologyDir,
    spec: &Spec,
    secrets: Secrets,
    plan: Plan,
    programs: Programs,
) -> anyhow::Result<Inner> {
    let mut processes = BTreeMap::new();
    let mut order = Vec::new();
    let mut add = |process: Process, kind: Kind| -> anyhow::Result<()> {
        let runner = ProcessRunner::new(&process.name, kind, dir.log_of(&process.name))?;
        order.push(process.name.clone());
        processes.insert(process.name.clone(), ManagedProcess { process, runner });
        Ok(())
    };
    let server = |name: &str, kind, region: &str, port: u16, data: &PathBuf| Process {
        name: name.to_owned(),
        kind,
        region: region.to_owned(),
        pid: None,
        http: format!("127.0.0.1:{port}"),
        admin: None,
        data_dir: Some(data.clone()),
    };
    for (process, kind) in plan.database.processes(&dir, &secrets)? {
        add(process, kind)?;
    }
    for (region, port) in plan.redis {
        let name = format!("redis-{region}");
        let data = dir.data_of(&name);
        add(
            server(&name, ProcessKind::Redis, &region, port, &data),
            Kind::Redis {
                directory: data.clone(),
                port,
            },
        )?;
    }
    for service in plan.services {
        add(
            process_of(&service),
            Kind::Service(Box::new(service), programs.clone()),
        )?;
    }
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
    let locations = spec
        .regions
        .iter()
        .map(|region| region.location.clone())
        .collect();
    let stopping = AtomicBool::new(false);
    let changing = Mutex::new(());
    Ok(Inner {
        dir,
        secrets,
        processes,
        order,
        databases,
        programs,
        locations,
        inventory_tls: None,
        links: plan.links,
        has_fault_points: spec.fault_points,
        before_stop: OnceLock::new(),
        stopping,
        changing,
    })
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

/// Blocks until Ctrl-C, SIGTERM, or `cargo deploy down`.
pub(crate) fn wait_for_stop(supervisor: &Supervisor) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime
        .block_on(async {
            let mut terminate =
                tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
            let mut look = tokio::time::interval(POLL);
            loop {
                tokio::select! {
                    _ = terminate.recv() => return Ok(()),
                    interrupted = tokio::signal::ctrl_c() => return interrupted,
                    _ = look.tick() => {
                        if supervisor.0.stopping.load(Ordering::Acquire) {
                            return Ok(());
                        }
                    }
                }
            }
        })
        .map_err(|error: io::Error| error.into())
}
