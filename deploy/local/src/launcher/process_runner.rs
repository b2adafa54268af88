//! Starts and stops processes. Each process has its own thread, because the kernel kills a child
//! when the *thread* that started it ends.

use std::{
    fs,
    path::PathBuf,
    process::{Child, Stdio},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use deploy_api::{ProcessKind, children};
use local_servers::{
    Environment, Haproxy, HttpRouter, Location, Patroni, Postgres, Redis, guarded, postmaster,
    readiness,
};
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    config::topology_dir::without_other_shop,
    launcher::{
        build::Programs, etcd_members::EtcdMember, inventory_node::InventoryNode, logs, scheduling,
    },
};

/// Time limit for a process to stop after a signal. An edge drains connections for 30 s, and its
/// admin port for one more.
pub(crate) const STOP_LIMIT: Duration = Duration::from_secs(35);

/// A process deletes its log at the start if the file is larger than this.
pub(crate) const MAX_LOG_BYTES: u64 = 64 * 1024 * 1024;

/// The command line and the addresses of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Service {
    pub(crate) name: String,
    pub(crate) kind: ProcessKind,
    pub(crate) region: String,
    pub(crate) program: &'static str,
    pub(crate) arguments: Vec<String>,
    /// Secrets go here, because all users can read command lines.
    pub(crate) environment: Vec<(&'static str, String)>,
    /// Variables of the launcher that the service does not inherit.
    pub(crate) ignored: Vec<&'static str>,
    pub(crate) http: String,
    pub(crate) admin: String,
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) node: Option<InventoryNode>,
}

/// A program with its settings.
pub(crate) enum Kind {
    Service(Box<Service>, Programs),
    Postgres {
        /// As NAME=VALUE.
        parameters: Vec<String>,
        directory: PathBuf,
        port: u16,
        password: String,
    },
    Patroni(Box<Patroni>, Location),
    Etcd(Box<EtcdMember>),
    Router(HttpRouter),
    Haproxy(Box<Haproxy>),
    Redis {
        directory: PathBuf,
        port: u16,
        password: String,
    },
}

/// How a process starts.
pub(crate) struct Launch {
    pub(crate) kind: Kind,
    pub(crate) log: PathBuf,
    /// The variables of its fault points.
    pub(crate) environment: Vec<(&'static str, String)>,
}

/// The state that a start waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Until {
    /// The process is ready.
    Ready,
    /// The process runs. It may not be ready before others run.
    Alive,
}

enum Request {
    Start(Until, mpsc::Sender<Result<(), String>>),
    Kill(mpsc::Sender<Result<(), String>>),
    Stop(mpsc::Sender<Result<(), String>>),
}

/// Starts and stops one process.
#[derive(Clone)]
pub(crate) struct ProcessRunner {
    requests: mpsc::Sender<Request>,
    pid: Arc<Mutex<Option<u32>>>,
    /// Requests to stop that still wait. They end the wait for a process that starts.
    stops: Arc<AtomicUsize>,
    /// New settings for the next start.
    next: Arc<Mutex<Option<Kind>>>,
}

impl ProcessRunner {
    pub(crate) fn new(name: &str, launch: Launch) -> std::io::Result<Self> {
        let (requests, received) = mpsc::channel();
        let pid = Arc::new(Mutex::new(None));
        let stops = Arc::new(AtomicUsize::new(0));
        let next = Arc::new(Mutex::new(None));
        let changed = next.clone();
        let shared = pid.clone();
        let waiting = stops.clone();
        thread::Builder::new()
            .name(name.to_owned())
            .spawn(move || {
                scheduling::prepare_thread(match &launch.kind {
                    Kind::Service(service, _) => Some(service.program),
                    _ => None,
                });
                run_requests(launch, &changed, &shared, &waiting, &received);
            })?;
        Ok(Self {
            requests,
            pid,
            stops,
            next,
        })
    }

    /// Changes the settings from the next start on.
    pub(crate) fn reconfigure(&self, kind: Kind) {
        *self.next.lock().unwrap_or_else(PoisonError::into_inner) = Some(kind);
    }

    /// True if the process runs with earlier settings.
    pub(crate) fn is_outdated(&self) -> bool {
        let next = self.next.lock().unwrap_or_else(PoisonError::into_inner);
        next.is_some() && self.pid().is_some()
    }

    /// `None` if the process does not run.
    pub(crate) fn pid(&self) -> Option<u32> {
        let pid = *self.pid.lock().unwrap_or_else(PoisonError::into_inner);
        // The process may have ended by itself.
        pid.filter(|pid| deploy_api::started(*pid).is_some())
    }

    /// True if the process has ended, and nobody has asked for that.
    pub(crate) fn has_crashed(&self) -> bool {
        let pid = *self.pid.lock().unwrap_or_else(PoisonError::into_inner);
        pid.is_some_and(|pid| deploy_api::started(pid).is_none())
    }

    fn send(
        &self,
        request: impl FnOnce(mpsc::Sender<Result<(), String>>) -> Request,
    ) -> mpsc::Receiver<Result<(), String>> {
        let (reply, done) = mpsc::channel();
        // The thread runs as long as this sender exists.
        let _ = self.requests.send(request(reply));
        done
    }

    /// Starts the process. The result arrives when it has reached `until`.
    pub(crate) fn start(&self, until: Until) -> mpsc::Receiver<Result<(), String>> {
        self.send(|reply| Request::Start(until, reply))
    }

    /// Sends SIGKILL, as after a crash.
    pub(crate) fn kill(&self) -> mpsc::Receiver<Result<(), String>> {
        self.send(Request::Kill)
    }

    /// Sends SIGTERM, and SIGKILL after a time limit.
    pub(crate) fn stop(&self) -> mpsc::Receiver<Result<(), String>> {
        self.stops.fetch_add(1, Ordering::AcqRel);
        self.send(Request::Stop)
    }
}

fn run_requests(
    mut launch: Launch,
    next: &Mutex<Option<Kind>>,
    pid: &Mutex<Option<u32>>,
    stops: &AtomicUsize,
    requests: &mpsc::Receiver<Request>,
) {
    let mut child: Option<Child> = None;
    let publish = |child: &Option<Child>| {
        *pid.lock().unwrap_or_else(PoisonError::into_inner) = child.as_ref().map(Child::id)
    };
    while let Ok(request) = requests.recv() {
        match request {
            Request::Start(until, reply) => {
                let running = child.as_mut().is_some_and(is_running);
                let done = match running {
                    true => Err("it already runs".to_owned()),
                    false => {
                        publish(&None);
                        let next = next.lock().unwrap_or_else(PoisonError::into_inner).take();
                        launch.kind = next.unwrap_or(launch.kind);
                        start(&launch, &mut child, pid, stops, until)
                    }
                };
                publish(&child);
                let _ = reply.send(done);
            }
            Request::Kill(reply) => {
                let done = match &mut child {
                    Some(running) => end(running, &launch.kind, Signal::KILL),
                    None => Err("it does not run".to_owned()),
                };
                child = None;
                publish(&child);
                let _ = reply.send(done);
            }
            Request::Stop(reply) => {
                stops.fetch_sub(1, Ordering::AcqRel);
                if let Some(running) = &mut child {
                    let signal = if matches!(launch.kind, Kind::Postgres { .. }) {
                        Signal::INT
                    } else {
                        Signal::TERM
                    };
                    let _ = end(running, &launch.kind, signal);
                }
                child = None;
                publish(&child);
                let _ = reply.send(Ok(()));
            }
        }
    }
}

/// When a process ends, some of its threads may still wait for the disk. It looks like a zombie
/// then, but the kernel has not released it yet. So wait.
fn is_running(child: &mut Child) -> bool {
    let began = Instant::now();
    while matches!(child.try_wait(), Ok(None)) {
        if deploy_api::started(child.id()).is_some() || began.elapsed() > STOP_LIMIT {
            return true;
        }
        thread::sleep(Duration::from_millis(10));
    }
    false
}

fn start(
    launch: &Launch,
    child: &mut Option<Child>,
    pid: &Mutex<Option<u32>>,
    stops: &AtomicUsize,
    until: Until,
) -> Result<(), String> {
    let Launch {
        kind,
        log,
        environment,
    } = launch;
    let is_wanted = || stops.load(Ordering::Acquire) == 0;
    if !is_wanted() {
        return Err("it was stopped".to_owned());
    }
    if fs::metadata(log).is_ok_and(|found| found.len() > MAX_LOG_BYTES) {
        fs::remove_file(log).map_err(|error| error.to_string())?;
    }
    let log_start = fs::metadata(log).map_or(0, |found| found.len());
    // Address and path for the readiness check. An open port is enough for the other servers.
    let mut health_check: Option<(String, &str)> = None;
    let local = |port: u16| format!("127.0.0.1:{port}");
    let failed = |error: local_servers::ServerError| error.to_string();
    let started = match kind {
        Kind::Postgres {
            directory,
            port,
            password,
            parameters,
        } => {
            Postgres::start_in(environment, parameters, directory, *port, password, log)
                .map_err(failed)?
                .child
        }
        Kind::Redis {
            directory,
            port,
            password,
        } => {
            Redis::start_with(directory, *port, Some(password), environment, log)
                .map_err(failed)?
                .child
        }
        Kind::Patroni(member, location) => {
            health_check = Some((local(member.rest), ""));
            member
                .start_at(location, environment, log)
                .map_err(failed)?
        }
        Kind::Etcd(member) => {
            health_check = Some((local(member.client()), "/health"));
            member.start(log).map_err(|error| format!("{error:#}"))?
        }
        Kind::Router(router) => router.start(log).map_err(failed)?,
        Kind::Haproxy(proxy) => {
            health_check = Some((local(proxy.admin), "/readyz"));
            proxy.start(log).map_err(failed)?
        }
        Kind::Service(service, programs) => {
            health_check = Some((
                service.admin.clone(),
                if until == Until::Alive {
                    "/livez"
                } else {
                    "/readyz"
                },
            ));
            spawn(service, programs, environment, log).map_err(|error| format!("{error:#}"))?
        }
    };
    let started = child.insert(started);
    // Publish the id now, because a fault may affect the process before it is ready.
    *pid.lock().unwrap_or_else(PoisonError::into_inner) = Some(started.id());
    let waits = until == Until::Ready || matches!(kind, Kind::Service(..));
    let Some((address, path)) = health_check.filter(|_| waits) else {
        return Ok(());
    };
    let check = || match kind {
        Kind::Patroni(..) => Patroni::readiness(&address),
        _ => readiness::ask(&address, path),
    };
    let ready = readiness::wait(check, || {
        is_wanted() && matches!(started.try_wait(), Ok(None))
    });
    ready.map_err(|error| {
        let path = log.display();
        match logs::last_error(log, log_start) {
            Some(last) => format!("{error}. The last error in {path}:\n{last}"),
            None => format!("{error}; see {path}"),
        }
    })
}

fn spawn(
    service: &Service,
    programs: &Programs,
    environment: &Environment,
    log: &PathBuf,
) -> anyhow::Result<Child> {
    let output = fs::OpenOptions::new().create(true).append(true).open(log)?;
    let errors = output.try_clone()?;
    let mut command = guarded(&programs.path(service.program), None, "KILL");
    without_other_shop(&mut command).args(&service.arguments);
    for name in &service.ignored {
        command.env_remove(name);
    }
    command.envs(service.environment.iter().chain(environment).cloned());
    command.stdin(Stdio::null()).stdout(output).stderr(errors);
    let Some(node) = &service.node else {
        return Ok(command.spawn()?);
    };
    let child = command.args(node.arguments()?).spawn()?;
    node.join_if_new(child.id())?;
    Ok(child)
}

/// Sends a signal, and waits for the end. Sends SIGKILL after a time limit.
fn end(child: &mut Child, kind: &Kind, signal: Signal) -> Result<(), String> {
    if signal == Signal::KILL {
        return kill(child, kind);
    }
    let pid = i32::try_from(child.id())
        .ok()
        .and_then(Pid::from_raw)
        .ok_or("no process id")?;
    kill_process(pid, signal).map_err(|error| error.to_string())?;
    let began = Instant::now();
    while matches!(child.try_wait(), Ok(None)) {
        if began.elapsed() > STOP_LIMIT {
            return kill(child, kind);
        }
        thread::sleep(Duration::from_millis(10));
    }
    Ok(())
}

/// Sends SIGKILL to the process, and to descendants that would survive it: those of PostgreSQL, and
/// the PostgreSQL server under Patroni.
fn kill(child: &mut Child, kind: &Kind) -> Result<(), String> {
    let descendants = match kind {
        Kind::Postgres { .. } => children(child.id()),
        Kind::Patroni(member, _) => {
            let postmaster = postmaster(&member.directory);
            postmaster
                .into_iter()
                .chain(postmaster.into_iter().flat_map(children))
                .collect()
        }
        _ => Vec::new(),
    };
    child.kill().map_err(|error| error.to_string())?;
    for descendant in descendants {
        if let Some(pid) = i32::try_from(descendant).ok().and_then(Pid::from_raw) {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
    child.wait().map(drop).map_err(|error| error.to_string())
}
