//! Runs three etcd members, as a comparison with our inventory nodes.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command},
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use chaos::experiment::show;
use deploy::Programs;
use local_servers::{free_port, guarded};
use serde_json::{Value, json};

use super::drive::Round;

/// Time limit for the first election.
const START_LIMIT: Duration = Duration::from_secs(30);

/// Running members. Drop stops them, and deletes their data.
#[derive(Debug)]
pub(super) struct Etcd {
    members: Vec<(String, Child)>,
    /// The load generator.
    load: Option<PathBuf>,
    directory: PathBuf,
}

/// Returns the path of etcd. If it is not installed, unpacks Debian's package below `directory`,
/// because an installation would start a service.
fn program(directory: &Path) -> anyhow::Result<PathBuf> {
    let installed = PathBuf::from("/usr/bin/etcd");
    let unpacked = directory.join("etcd-server/usr/bin/etcd");
    if let Some(found) = [&installed, &unpacked]
        .into_iter()
        .find(|path| path.exists())
    {
        return Ok(found.clone());
    }
    fs::create_dir_all(directory)?;
    let run = |program: &str, arguments: &[&str]| -> anyhow::Result<()> {
        let output = Command::new(program)
            .args(arguments)
            .current_dir(directory)
            .output()
            .with_context(|| program.to_owned())?;
        ensure!(
            output.status.success(),
            "{program}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(())
    };
    run("apt-get", &["download", "-q", "etcd-server"])
        .context("cannot download etcd; install it with: apt-get install etcd-server")?;
    let package = fs::read_dir(directory)?.flatten().map(|file| file.path());
    let package = package
        .into_iter()
        .find(|path| path.extension().is_some_and(|of| of == "deb"))
        .context("apt-get downloaded no package")?;
    run(
        "dpkg",
        &[
            "-x",
            package.to_str().context("the path is not valid UTF-8")?,
            "etcd-server",
        ],
    )?;
    Ok(unpacked)
}

impl Etcd {
    /// Starts three members with empty directories below `directory`, and builds the client.
    pub(super) fn start(directory: &Path, tools: &Path) -> anyhow::Result<Self> {
        let built = Programs::build_package("bench-etcd", true)?;
        let mut started =
            Self::start_behind(directory, tools, None, |_, peer| Ok(peer.to_owned()))?;
        started.load = Some(built.path("bench-etcd"));
        Ok(started)
    }

    /// `advertise` gets the index and the peer address of each member, and returns the address that the
    /// others use. `timing` has the heartbeat and the election timeout.
    pub(super) fn start_behind(
        directory: &Path,
        tools: &Path,
        timing: Option<[&str; 2]>,
        mut advertise: impl FnMut(usize, &str) -> anyhow::Result<String>,
    ) -> anyhow::Result<Self> {
        let program = program(tools)?;
        let mut urls = Vec::new();
        for n in 1..=3 {
            let client = format!("127.0.0.1:{}", free_port()?);
            let peer = format!("127.0.0.1:{}", free_port()?);
            let advertised = format!("http://{}", advertise(n - 1, &peer)?);
            urls.push((n, client, format!("http://{peer}"), advertised));
        }
        let cluster = urls
            .iter()
            .map(|(n, .., advertised)| format!("m{n}={advertised}"))
            .collect::<Vec<_>>()
            .join(",");
        let mut started = Self {
            members: Vec::new(),
            load: None,
            directory: directory.to_owned(),
        };
        for (n, client, peer, advertised) in urls {
            fs::create_dir_all(directory)?;
            let log = File::create(directory.join(format!("m{n}.log")))?;
            let client_url = format!("http://{client}");
            let mut command = guarded(&program, None, "KILL");
            command.args([
                "--name",
                &format!("m{n}"),
                "--initial-cluster",
                &cluster,
                "--initial-cluster-state",
                "new",
            ]);
            command.args([
                "--listen-client-urls",
                &client_url,
                "--advertise-client-urls",
                &client_url,
            ]);
            command.args([
                "--listen-peer-urls",
                &peer,
                "--initial-advertise-peer-urls",
                &advertised,
            ]);
            if let Some([heartbeat, election]) = timing {
                command.args(["--heartbeat-interval", heartbeat]);
                command.args(["--election-timeout", election]);
            }
            // Its quota would end a long run; the others of its settings are its own.
            command
                .args(["--quota-backend-bytes", "8589934592"])
                .arg("--data-dir")
                .arg(directory.join(format!("m{n}")));
            let child = command
                .stdout(log.try_clone()?)
                .stderr(log)
                .spawn()
                .context("etcd does not start")?;
            started.members.push((client, child));
        }
        Ok(started)
    }

    /// Client address of the leader, according to etcd's metrics.
    async fn leader(&self) -> anyhow::Result<&str> {
        let http = reqwest::Client::new();
        let began = Instant::now();
        loop {
            for (client, _) in &self.members {
                let Ok(answer) = http.get(format!("http://{client}/metrics")).send().await else {
                    continue;
                };
                if answer
                    .text()
                    .await?
                    .lines()
                    .any(|line| line == "etcd_server_is_leader 1")
                {
                    return Ok(client);
                }
            }
            ensure!(
                began.elapsed() < START_LIMIT,
                "no etcd member leads; see the logs in {:?}",
                self.directory
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Makes the first member the leader, and returns its client address.
    pub(super) async fn lead_from_first(&self) -> anyhow::Result<&str> {
        let first = self.members[0].0.as_str();
        let leader = self.leader().await?;
        let post = async |member: &str, action: &str, body: Value| {
            let url = format!("http://{member}/v3/maintenance/{action}");
            let response = reqwest::Client::new().post(url).json(&body).send().await?;
            response.error_for_status()?.json::<Value>().await
        };
        let status = post(first, "status", json!({})).await?;
        let target = json!({"targetID": status["header"]["member_id"]});
        post(leader, "transfer-leadership", target).await?;
        ensure!(self.leader().await? == first, "etcd keeps its leader");
        Ok(first)
    }

    /// Runs one round of `bench-etcd`.
    pub(super) async fn round(
        &self,
        workload: &str,
        callers: usize,
        time: Duration,
    ) -> anyhow::Result<Round> {
        let callers = callers.to_string();
        let time = show(time);
        let mut command = Command::new(self.load.as_ref().context("bench-etcd is not built")?);
        command.args([
            "--endpoint",
            self.leader().await?,
            "--workload",
            workload,
            "--callers",
            &callers,
            "--for",
            &time,
        ]);
        // This blocks the thread, which has nothing else to do.
        let output = command.output().context("bench-etcd does not start")?;
        ensure!(
            output.status.success(),
            "bench-etcd: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        for (_, child) in &mut self.members {
            // Ignore errors: the process may have ended.
            let _ = child.kill();
            let _ = child.wait();
        }
        let _ = fs::remove_dir_all(&self.directory);
    }
}
