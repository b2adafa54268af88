//! What the tests of a service need: its process, and a Redis of its own.
//!
//! ```no_run
//! # async fn start(folder: &std::path::Path) {
//! use std::process::Command;
//! use test_support::{ServiceProcess, TestRedis, database};
//!
//! let redis = TestRedis::start(folder);
//! let mut command = Command::new("orders");
//! command.args(["serve", "--redis-url", &redis.url()]);
//! command.env("DATABASE_URL", database("orders").await);
//! let orders = ServiceProcess::start(command, &folder.join("orders.log")).await;
//! # }
//! ```

use std::{
    fs::OpenOptions,
    io::{BufRead, BufReader, Write},
    net::{SocketAddr, TcpStream},
    ops::Deref,
    path::Path,
    process::{Child, Command, ExitStatus, Stdio},
    time::Duration,
};

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    task::spawn_blocking,
    time::{sleep, timeout},
};

use local_servers::{Redis, free_listener, free_port, readiness, serve};

use crate::eventually_blocking;

/// How often a test looks whether a process has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A private Redis that ends with this value. Tests that stop their Redis, or count its keys, need
/// one; the others can share the one of [`crate::redis_url`].
#[derive(Debug)]
pub struct TestRedis(Redis);

impl TestRedis {
    /// Starts a server with its data in `folder`.
    ///
    /// # Panics
    /// If the server does not start.
    pub fn start(folder: &Path) -> Self {
        let port = free_port().unwrap_or_else(|error| panic!("{error}"));
        let log = folder.join("redis.log");
        let server = Redis::start(&folder.join("redis"), port, &log);
        let server = Self(server.unwrap_or_else(|error| panic!("{error}")));
        // Redis accepts connections before it has read or created its files.
        eventually_blocking("Redis to answer", || {
            let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
            stream.set_read_timeout(Some(Duration::from_secs(1))).ok()?;
            stream.write_all(b"PING\r\n").ok()?;
            let reply = BufReader::new(stream).lines().next()?.ok();
            reply.filter(|reply| reply == "+PONG")
        });
        server
    }

    /// `kill -9`.
    pub fn kill(&mut self) {
        // This fails only if the server has already ended.
        let _ = self.0.child.kill();
        let _ = self.0.child.wait();
    }
}

impl Deref for TestRedis {
    type Target = Redis;

    fn deref(&self) -> &Redis {
        &self.0
    }
}

impl Drop for TestRedis {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Any other server. It ends with this value.
#[derive(Debug)]
pub struct TestServer(Child);

impl TestServer {
    /// Runs a [`local_servers::guarded`] command, and waits until `port` accepts connections.
    ///
    /// # Panics
    /// If the server does not start.
    pub fn start(command: Command, port: u16, log: &Path) -> Self {
        let name = format!("{command:?}");
        Self(serve(command, &name, port, log).unwrap_or_else(|error| {
            let said = std::fs::read_to_string(log).unwrap_or_default();
            panic!("{error}\n{said}")
        }))
    }

    pub fn pid(&self) -> Pid {
        Pid::from_child(&self.0)
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        // With its own process group, a guarded server takes its children along.
        let pid = i32::try_from(self.0.id()).ok().and_then(Pid::from_raw);
        let _ = pid.map(|pid| kill_process_group(pid, Signal::KILL));
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A process of the tested service. Dropping this value kills it.
#[derive(Debug)]
pub struct ServiceProcess {
    child: Child,
    /// Address of the public port.
    pub http: SocketAddr,
    /// Address of the port with `/readyz` and `/metrics`.
    pub admin: SocketAddr,
}

impl ServiceProcess {
    /// Runs `command` with free ports in `--listen` and `--admin`, and waits until it is ready, or
    /// until it ended because a fault point crashed it. Appends its output to `log`.
    ///
    /// # Panics
    /// If the program cannot run, or is not ready in time.
    pub async fn start(command: Command, log: &Path) -> Self {
        Self::start_at(free_address(), command, log).await
    }

    /// Like [`ServiceProcess::start`], at an address that others know.
    ///
    /// # Panics
    /// If the program cannot run, or is not ready in time.
    pub async fn start_at(http: SocketAddr, mut command: Command, log: &Path) -> Self {
        let admin = free_address();
        let output = OpenOptions::new().create(true).append(true).open(log);
        let output = output.unwrap_or_else(|error| panic!("{}: {error}", log.display()));
        command
            .args(["--listen", &http.to_string()])
            .args(["--admin", &admin.to_string()])
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(Stdio::inherit());
        let child = command.spawn();
        let child = child.unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let mut process = Self { child, http, admin };
        let ready = timeout(readiness::LIMIT, process.ready_or_ended()).await;
        assert!(
            ready.is_ok(),
            "{command:?} is not ready; see {}",
            log.display()
        );
        process
    }

    async fn ready_or_ended(&mut self) {
        let admin = self.admin.to_string();
        while self.exit_status().is_none() {
            let address = admin.clone();
            // The tested service may need other services, which run on the threads of this test.
            let answer = spawn_blocking(move || readiness::ask(&address, "/readyz")).await;
            if matches!(answer, Ok(Ok(()))) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// URL of the public port.
    pub fn url(&self) -> String {
        format!("http://{}", self.http)
    }

    /// URL of the port with `/readyz` and `/metrics`.
    pub fn admin_url(&self) -> String {
        format!("http://{}", self.admin)
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// `None` while the process runs.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Waits until a fault point crashes the process.
    ///
    /// # Panics
    /// If the process still runs after a minute, or ended without an error.
    pub async fn crashed(&mut self) {
        let ended = async {
            loop {
                if let Some(status) = self.exit_status() {
                    return status;
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        let status = timeout(readiness::LIMIT, ended).await;
        assert!(
            status.is_ok_and(|status| !status.success()),
            "the process did not crash"
        );
    }

    /// `kill -9`.
    pub fn kill(&mut self) {
        // This fails only if the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for ServiceProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

/// An address for a service that starts later. Each call returns another one.
///
/// # Panics
/// If no port is free.
pub fn free_address() -> SocketAddr {
    let address = free_listener().and_then(|listener| listener.local_addr());
    address.unwrap_or_else(|error| panic!("{error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_servers::ensure_installed;

    #[test]
    fn a_redis_ends_with_its_test() {
        ensure_installed(|text| eprintln!("{text}")).unwrap();
        let folder = std::env::temp_dir().join(format!("storefront-redis-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let redis = TestRedis::start(&folder);
        let port = redis.port;
        assert!(TcpStream::connect(("127.0.0.1", port)).is_ok());
        drop(redis);
        assert!(TcpStream::connect(("127.0.0.1", port)).is_err());
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[tokio::test]
    async fn a_process_that_ends_early_is_a_crash() {
        let log = std::env::temp_dir().join(format!("storefront-crash-{}", std::process::id()));
        let mut command = Command::new("sh");
        command.args(["-c", "echo \"$@\"; exit 3"]);
        let mut process = ServiceProcess::start(command, &log).await;
        process.crashed().await;
        let said = std::fs::read_to_string(&log).unwrap();
        std::fs::remove_file(&log).unwrap();
        assert!(said.contains(&process.http.to_string()), "{said}");
        assert!(said.contains(&process.admin.to_string()), "{said}");
    }
}
