//! Runs `chaos live` beside a topology. It belongs to no region, so no fault stops it.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    process::{Child, Stdio},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use local_servers::guarded;
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    config::{secrets::write_private, topology_dir::without_other_shop},
    launcher::{show::step, supervisor::Supervisor},
};

const START_LIMIT: Duration = Duration::from_secs(30);

/// The page ends at once, unless it has started a run. That gets a minute.
const QUICK_STOP: Duration = Duration::from_secs(2);
const STOP_LIMIT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(crate) struct LivePage(Child);

impl LivePage {
    /// Returns when the page is served, and the topology's `live_url_file` has its URL.
    pub(crate) fn start(supervisor: &Supervisor, has_controls: bool) -> anyhow::Result<Self> {
        let dir = supervisor.dir();
        // That of an earlier start.
        let _ = fs::remove_file(dir.live_url_file());
        let log = dir.log_of("live");
        let mut command = guarded(&supervisor.programs().path("chaos"), None, "TERM");
        without_other_shop(&mut command)
            .args(["live", "--topology"])
            .arg(dir.topology_file())
            .args(has_controls.then_some("--controls"))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(File::create(&log)?);
        let (tell, told) = mpsc::channel();
        thread::spawn(move || -> anyhow::Result<()> {
            let mut page = command.spawn()?;
            let mut url = String::new();
            BufReader::new(page.stdout.as_mut().context("no output")?).read_line(&mut url)?;
            ensure!(!url.is_empty());
            tell.send((page, url))?;
            // The kernel ends the page with the thread that started it.
            loop {
                thread::park();
            }
        });
        let started = told.recv_timeout(START_LIMIT).ok();
        let (page, url) =
            started.with_context(|| format!("it did not start; see {}", log.display()))?;
        write_private(&dir.live_url_file(), url.as_bytes())?;
        Ok(Self(page))
    }

    /// Call this while the shop still runs, so that a drill can clean up.
    pub(crate) fn stop(mut self) {
        let _ = kill_process(Pid::from_child(&self.0), Signal::TERM);
        if !self.ends_within(QUICK_STOP) {
            step("Waiting", "up to a minute for a run of the live page");
            self.ends_within(STOP_LIMIT);
        }
    }

    fn ends_within(&mut self, limit: Duration) -> bool {
        let began = Instant::now();
        while matches!(self.0.try_wait(), Ok(None)) {
            if began.elapsed() > limit {
                return false;
            }
            thread::sleep(POLL_INTERVAL);
        }
        true
    }
}
