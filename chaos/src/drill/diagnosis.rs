//! Asks the processes of the launcher for their versions, logs and metrics.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Seek, SeekFrom},
    path::{Path, PathBuf},
    time::Duration,
};

use deploy_api::{Process, ProcessKind, Topology};
use futures_util::future::join_all;
use tokio::{process::Command, time::timeout};

/// Only the end of a longer log is kept.
const MAX_LOG_BYTES: u64 = 16 * 1024 * 1024;
const TIMEOUT: Duration = Duration::from_secs(3);

/// The logs of a shop, each with its length when a run began.
pub(super) struct Logs(Vec<(PathBuf, u64)>);

impl Logs {
    pub(super) fn beside(topology_file: &Path) -> Self {
        let files = fs::read_dir(topology_file.with_file_name("logs"));
        let files = files.into_iter().flatten().flatten();
        Self(
            files
                .map(|file| (file.path(), file.metadata().map_or(0, |of| of.len())))
                .collect(),
        )
    }

    /// Copies what was logged since then.
    pub(super) fn save(&self, folder: &Path) -> io::Result<()> {
        for (path, before) in &self.0 {
            let (Ok(mut log), Some(name)) = (File::open(path), path.file_name()) else {
                continue;
            };
            let length = log.metadata()?.len();
            // A process that starts may delete its log.
            let from = if length < *before { 0 } else { *before };
            log.seek(SeekFrom::Start(
                from.max(length.saturating_sub(MAX_LOG_BYTES)),
            ))?;
            fs::create_dir_all(folder)?;
            io::copy(&mut log, &mut File::create(folder.join(name))?)?;
        }
        Ok(())
    }
}

pub(super) async fn save_metrics(topology: &Topology, folder: &Path) -> io::Result<()> {
    let http = reqwest::Client::new();
    let read = async |process: &Process| {
        let request = http.get(format!("http://{}/metrics", process.admin.as_ref()?));
        let response = request.timeout(TIMEOUT).send().await.ok()?;
        let metrics = response.error_for_status().ok()?.text().await.ok()?;
        Some((format!("{}.txt", process.name), metrics))
    };
    let all = join_all(topology.processes.iter().map(read)).await;
    all.into_iter().flatten().try_for_each(|(name, metrics)| {
        fs::create_dir_all(folder)?;
        fs::write(folder.join(name), metrics)
    })
}

/// The version of each service, from the binary that one of its processes runs. Empty for a site.
pub(super) async fn versions(topology: &Topology) -> BTreeMap<String, String> {
    use ProcessKind::{Catalog, Edge, Inventory, Orders};
    let version = async |kind| {
        let mut processes = topology.processes.iter();
        let pid = processes.find_map(|of| of.pid.filter(|_| of.kind == kind))?;
        let arguments = fs::read_to_string(format!("/proc/{pid}/cmdline")).ok()?;
        let mut command = Command::new(format!("/proc/{pid}/exe"));
        // The installed binary is the service whose name it has.
        command
            .arg0(arguments.split('\0').next()?)
            .arg("--version")
            .kill_on_drop(true);
        let printed = timeout(TIMEOUT, command.output()).await.ok()?.ok()?.stdout;
        let (program, version) = str::from_utf8(&printed).ok()?.trim().split_once(' ')?;
        Some((program.to_owned(), version.to_owned()))
    };
    let all = join_all([Inventory, Orders, Catalog, Edge].map(version)).await;
    all.into_iter().flatten().collect()
}
