//! Starts server processes that end with their parent.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write},
    net::{TcpListener, TcpStream},
    ops::Range,
    os::{
        linux::net::SocketAddrExt,
        unix::{
            net::{SocketAddr, UnixListener},
            process::CommandExt,
        },
    },
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{
        LazyLock,
        atomic::{AtomicU32, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

/// Time limit for a server to accept connections. After a crash, PostgreSQL first replays its log.
const START_LIMIT: Duration = Duration::from_secs(30);

#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error("could not run {program}: {source}")]
    Run { program: String, source: io::Error },
    #[error("{program} failed. Its log says why: {log}")]
    Failed { program: String, log: PathBuf },
    #[error("{program} was not ready after {START_LIMIT:?}. Its log may say why: {log}")]
    TooSlow { program: String, log: PathBuf },
    #[error("{path}: {source}")]
    File { path: PathBuf, source: io::Error },
    #[error("PostgreSQL 14 or later is not installed")]
    NoPostgres,
    #[error(
        "the data in {data} needs PostgreSQL {version}: {reason}. Install that version beside the \
        others, and start again. On Debian and Ubuntu: sudo apt-get install postgresql-common && \
        sudo /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh && \
        sudo apt-get install --no-install-recommends postgresql-{version}"
    )]
    OtherVersion {
        data: PathBuf,
        version: u32,
        reason: String,
    },
}

/// Ports for servers. Linux uses higher ports for outgoing connections (`ip_local_port_range` in
/// ip(7)), so none of those can take a server's port before the server binds it.
const PORTS: Range<u16> = 12_000..32_000;

/// Ports between the first choices of two processes. Tests run in several processes and restart
/// their servers. If all of them searched the whole range, one could take a port while its server
/// restarts.
const PORTS_PER_PROCESS: u32 = 100;

/// Number of ports to try before the search fails.
const MAX_TRIES: usize = 1_000;

/// Returns the offset of ports with which no other running process begins. An abstract socket is the
/// lock, because it ends with the process, and belongs to the network namespace like the ports.
fn own_ports() -> u32 {
    static BLOCK: LazyLock<(u32, Option<UnixListener>)> = LazyLock::new(|| {
        let blocks = u32::from(PORTS.end - PORTS.start) / PORTS_PER_PROCESS;
        let first = std::process::id() % blocks;
        let lock = |block| {
            let name = SocketAddr::from_abstract_name(format!("storefront-ports-{block}")).ok()?;
            Some((block, Some(UnixListener::bind_addr(&name).ok()?)))
        };
        let found = (first..blocks).chain(0..first).find_map(lock);
        found.unwrap_or((first, None))
    });
    BLOCK.0 * PORTS_PER_PROCESS
}

/// Binds a free port of the loopback interface. Hold the listener while you search for more ports,
/// so that each port is different.
pub fn free_listener() -> io::Result<TcpListener> {
    static TRIED: AtomicU32 = AtomicU32::new(0);
    let next = || {
        let offset = own_ports().wrapping_add(TRIED.fetch_add(1, Ordering::Relaxed))
            % u32::from(PORTS.end - PORTS.start);
        PORTS.start + u16::try_from(offset).unwrap_or_default()
    };
    let bound = (0..MAX_TRIES).find_map(|_| TcpListener::bind(("127.0.0.1", next())).ok());
    bound.ok_or_else(|| io::ErrorKind::AddrInUse.into())
}

/// Variables that a server gets in addition to those of this process.
pub type Environment = [(&'static str, String)];

/// Finds a free port of the loopback interface.
pub fn free_port() -> io::Result<u16> {
    Ok(free_listener()?.local_addr()?.port())
}

/// Prepares a program that ends with its parent: the kernel sends it `signal` when the thread that
/// started it ends. If this process is root, the program runs as `user`.
pub fn guarded(program: &Path, user: Option<&str>, signal: &str) -> Command {
    let mut command = Command::new("setpriv");
    // In its own process group, the program gets no Ctrl-C from the terminal. The launcher gets it,
    // and stops its processes in order.
    command.process_group(0).args(["--pdeathsig", signal]);
    if let Some(user) = user.filter(|_| rustix::process::geteuid().is_root()) {
        command.args(["--reuid", user, "--regid", user, "--init-groups"]);
    }
    command.arg(program);
    command
}

/// Writes a file that only its owner can read. After a crash, it has the old content or the new one.
pub fn write_private(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let folder = path.parent().ok_or(io::ErrorKind::IsADirectory)?;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    file.persist(&path)?;
    File::open(folder)?.sync_all()
}

pub(crate) fn log_file(path: &Path) -> Result<File, ServerError> {
    let open = OpenOptions::new().create(true).append(true).open(path);
    open.map_err(|source| ServerError::File {
        path: path.to_owned(),
        source,
    })
}

pub(crate) fn log_to(command: &mut Command, log: &Path) -> Result<(), ServerError> {
    let output = log_file(log)?;
    let error = output.try_clone().map_err(|source| ServerError::File {
        path: log.to_owned(),
        source,
    })?;
    command.stdin(Stdio::null()).stdout(output).stderr(error);
    Ok(())
}

/// Starts a server and waits until its port accepts connections.
pub fn serve(
    mut command: Command,
    program: &str,
    port: u16,
    log: &Path,
) -> Result<Child, ServerError> {
    log_to(&mut command, log)?;
    let mut child = command.spawn().map_err(|source| ServerError::Run {
        program: program.to_owned(),
        source,
    })?;
    let began = Instant::now();
    while TcpStream::connect(("127.0.0.1", port)).is_err() {
        if !matches!(child.try_wait(), Ok(None)) {
            return Err(ServerError::Failed {
                program: program.to_owned(),
                log: log.to_owned(),
            });
        }
        if began.elapsed() > START_LIMIT {
            let _ = child.kill();
            return Err(ServerError::TooSlow {
                program: program.to_owned(),
                log: log.to_owned(),
            });
        }
        thread::sleep(Duration::from_millis(20));
    }
    Ok(child)
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    #[test]
    fn write_private_replaces_a_public_file() {
        let file = std::env::temp_dir().join(format!("storefront-private-{}", std::process::id()));
        fs::write(&file, "public").unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o644)).unwrap();
        write_private(&file, b"secret").unwrap();
        let mode = fs::metadata(&file).unwrap().permissions().mode();
        let text = fs::read(&file).unwrap();
        fs::remove_file(&file).unwrap();
        assert_eq!(mode & 0o777, 0o600);
        assert_eq!(text.as_slice(), &b"secret"[..]);
    }
}
