//! Starts a topology in the background.

use std::{
    fs, io,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use deploy_api::{Control, Topology};
use tokio::signal::unix::{SignalKind, signal};

use crate::{config::topology_dir::TopologyDir, launcher::own_program::own_program};

/// Longest wait for the topology. The first start builds some of the services, and imports the
/// catalog, which takes minutes for a large export.
const START_LIMIT: Duration = Duration::from_secs(900);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Runs this program again as the supervisor, with the same arguments, and waits until its topology
/// is ready. Prints the supervisor's steps while it waits. Ctrl-C stops the topology.
pub(crate) fn spawn(dir: &TopologyDir, arguments: &[String]) -> anyhow::Result<Topology> {
    dir.make()?;
    if dir.control().is_ok() {
        bail!("{:?} already runs", dir.name);
    }
    let log = dir.log_of("supervisor");
    let output = fs::File::create(&log)?;
    let mut command = Command::new("setsid");
    command
        .arg(own_program()?)
        .arg("supervise")
        .args(arguments.iter().filter(|argument| *argument != "--detach"));
    command
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output);
    // Ctrl-C does not reach the supervisor, because it has a session of its own.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let mut interrupts = runtime.block_on(async { signal(SignalKind::interrupt()) })?;
    let mut supervisor = command.spawn().context("cannot run setsid")?;
    let mut steps = fs::File::open(&log)?;
    let began = Instant::now();
    loop {
        let ended = supervisor.try_wait()?;
        io::copy(&mut steps, &mut io::stderr())?;
        if let Some(topology) = dir
            .control()
            .ok()
            .filter(Control::is_ready)
            .and_then(|control| control.status().ok())
        {
            io::copy(&mut steps, &mut io::stderr())?;
            return Ok(topology);
        }
        if let Some(status) = ended {
            bail!("the supervisor ended with {status}; see {}", log.display());
        }
        let is_interrupted = runtime.block_on(async {
            tokio::time::timeout(POLL_INTERVAL, interrupts.recv())
                .await
                .is_ok()
        });
        if is_interrupted || began.elapsed() > START_LIMIT {
            // The kernel then ends the supervisor's processes.
            supervisor.kill()?;
            supervisor.wait()?;
            bail!(
                "the topology was not ready after {} s and was stopped; see {}",
                began.elapsed().as_secs(),
                log.display()
            );
        }
    }
}
