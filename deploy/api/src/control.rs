//! A client for the supervisor's control port. Each connection carries one request and one reply,
//! as lines of JSON.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use serde::{Deserialize, Serialize};

use crate::{Topology, fault::ActiveFault, fault::LeasedFault, shops};

/// Read timeout. The supervisor answers `Start` only when the processes are ready.
const REPLY_TIMEOUT: Duration = Duration::from_secs(120);

/// Limit for one line. A topology with all its links needs less than 60 KiB.
pub const MAX_LINE_BYTES: u64 = 1024 * 1024;

/// The file `control.json`. Only its owner can read it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ControlAddress {
    pub address: String,
    pub token: String,
    /// True when the launcher has also imported the catalog and the stock.
    pub ready: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Command {
    Status,
    Kill(Vec<String>),
    /// Stops processes with SIGTERM.
    Stop(Vec<String>),
    Start(Vec<String>),
    Down,
    /// Injects a fault into processes until its lease expires.
    Inject(LeasedFault),
    /// The duration of the new lease in milliseconds.
    Renew(String, u64),
    Heal(String),
    HealAll,
    ActiveFaults,
    /// Asks which of these processes are not ready.
    Unready(Vec<String>),
    /// Plans a region of the topology file at this absolute path, and opens its links.
    AddRegion(String, PathBuf),
    /// Restarts a service with its current settings.
    Reload(String),
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Request {
    pub token: String,
    pub command: Command,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Reply {
    Status(Box<Topology>),
    Done,
    /// The started processes that are not ready.
    Started(Vec<String>),
    ActiveFaults(Vec<ActiveFault>),
    Failed(String),
    /// The services that run with earlier settings.
    Outdated(Vec<String>),
}

#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    #[error("the topology {name:?} does not run; {}", shops::advice(.name))]
    NotRunning { name: String },
    #[error("the supervisor does not respond: {0}")]
    Unreachable(#[from] std::io::Error),
    #[error("{0}")]
    Failed(String),
    #[error("unexpected reply from the supervisor: {0}")]
    Unexpected(String),
}

type ControlResult<T> = Result<T, ControlError>;

/// A client of a running supervisor.
#[derive(Clone, Debug)]
pub struct Control {
    address: ControlAddress,
}

impl Control {
    /// The path of the control file that belongs to a topology file.
    pub fn file_beside(topology: &Path) -> PathBuf {
        topology.with_file_name("control.json")
    }

    /// Fails if the topology does not run. `name` is only for the error message.
    pub fn open(file: &Path, name: &str) -> ControlResult<Self> {
        let not_running = || ControlError::NotRunning {
            name: name.to_owned(),
        };
        let bytes = std::fs::read(file).map_err(|_| not_running())?;
        let control = Self {
            address: serde_json::from_slice(&bytes).map_err(|_| not_running())?,
        };
        // A supervisor that was killed leaves its file behind, so check that it answers.
        control.status().map_err(|_| not_running())?;
        Ok(control)
    }

    pub fn is_ready(&self) -> bool {
        self.address.ready
    }

    /// The bearer token for all control APIs of the topology.
    pub fn token(&self) -> &str {
        &self.address.token
    }

    pub fn status(&self) -> ControlResult<Topology> {
        match self.send(Command::Status)? {
            Reply::Status(topology) => Ok(*topology),
            other => Err(unexpected(&other)),
        }
    }

    pub fn kill(&self, processes: &[String]) -> ControlResult<()> {
        self.send(Command::Kill(processes.to_vec())).map(drop)
    }

    /// Returns when the processes have ended.
    pub fn stop(&self, processes: &[String]) -> ControlResult<()> {
        self.send(Command::Stop(processes.to_vec())).map(drop)
    }

    /// Returns the started processes that wait for others that are down.
    pub fn start(&self, processes: &[String]) -> ControlResult<Vec<String>> {
        self.not_ready_after(Command::Start(processes.to_vec()))
    }

    /// Those of the processes that do not run, or do not work yet.
    pub fn unready(&self, processes: &[String]) -> ControlResult<Vec<String>> {
        self.not_ready_after(Command::Unready(processes.to_vec()))
    }

    fn not_ready_after(&self, command: Command) -> ControlResult<Vec<String>> {
        match self.send(command)? {
            Reply::Started(early) => Ok(early),
            other => Err(unexpected(&other)),
        }
    }

    /// Injects a fault into processes until its lease expires or a client heals it.
    pub fn inject(&self, fault: LeasedFault) -> ControlResult<()> {
        self.send(Command::Inject(fault)).map(drop)
    }

    /// Fails if the lease has expired.
    pub fn renew(&self, id: &str, lease: Duration) -> ControlResult<()> {
        self.send(Command::Renew(
            id.to_owned(),
            u64::try_from(lease.as_millis()).unwrap_or(u64::MAX),
        ))
        .map(drop)
    }

    /// Returns when the processes run again, unless another fault keeps them down. Succeeds even if
    /// the lease has expired.
    pub fn heal(&self, id: &str) -> ControlResult<()> {
        self.send(Command::Heal(id.to_owned())).map(drop)
    }

    pub fn heal_all(&self) -> ControlResult<()> {
        self.send(Command::HealAll).map(drop)
    }

    pub fn active_faults(&self) -> ControlResult<Vec<ActiveFault>> {
        match self.send(Command::ActiveFaults)? {
            Reply::ActiveFaults(faults) => Ok(faults),
            other => Err(unexpected(&other)),
        }
    }

    /// Adds the processes of a region without starting them. Returns the running services that do not
    /// know it yet.
    pub fn add_region(&self, region: &str, topology: &Path) -> ControlResult<Vec<String>> {
        match self.send(Command::AddRegion(region.to_owned(), topology.to_owned()))? {
            Reply::Outdated(names) => Ok(names),
            other => Err(unexpected(&other)),
        }
    }

    /// Restarts a service, even if the caller ends meanwhile. The port of an edge stays open.
    pub fn reload(&self, process: &str) -> ControlResult<()> {
        self.send(Command::Reload(process.to_owned())).map(drop)
    }

    /// Returns when everything has stopped.
    pub fn down(&self) -> ControlResult<()> {
        let pid = self.status()?.supervisor_pid;
        self.send(Command::Down)?;
        while Path::new(&format!("/proc/{pid}")).exists() && self.status().is_ok() {
            thread::sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    fn send(&self, command: Command) -> ControlResult<Reply> {
        let mut stream = TcpStream::connect(&self.address.address)?;
        stream.set_read_timeout(Some(REPLY_TIMEOUT))?;
        let malformed = |error: serde_json::Error| ControlError::Unexpected(error.to_string());
        let request = Request {
            token: self.address.token.clone(),
            command,
        };
        stream.write_all(
            serde_json::to_string(&request)
                .map_err(malformed)?
                .as_bytes(),
        )?;
        stream.write_all(b"\n")?;
        let mut line = String::new();
        BufReader::new(stream.take(MAX_LINE_BYTES)).read_line(&mut line)?;
        match serde_json::from_str(&line).map_err(malformed)? {
            Reply::Failed(reason) => Err(ControlError::Failed(reason)),
            reply => Ok(reply),
        }
    }
}

fn unexpected(reply: &Reply) -> ControlError {
    ControlError::Unexpected(format!("{reply:?}"))
}
