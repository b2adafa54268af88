//! A guard is a shell that holds one fault of one instance. It outlives this program, and heals the
//! fault when its renewals stop. A file records the fault until it is healed.

use std::{
    fs::{self, File},
    io::Write,
    os::unix::{fs::FileExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, ChildStdin, Command, Stdio},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process_group};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::driver::{COMMAND, Commands};
use crate::shell::{MAX_OUTPUT_BYTES, Vars, exports, last_lines, seconds};

const SCRIPT: &str = include_str!("guard.sh");

/// Runs the shell `$1`. Then it deletes the log `$2` and the record `$3`, if the fault is healed.
const WRAPPER: &str = r#"sh -c "$1"; grep -qx @healed "$2" && rm -f "$2" "$3""#;

/// Timeout for the start of a shell, which may pull an image, and for `inject` and `heal`.
pub(super) const LIMIT: Duration = Duration::from_secs(120);

/// The same for the commands of a step, which may restore a backup.
const STEP_LIMIT: Duration = Duration::from_secs(3_600);

/// Timeout for `verify` to succeed.
const VERIFY_LIMIT: Duration = Duration::from_secs(15);

/// A guard may still inject and verify, and then tries three times to heal.
const STEPS: u32 = 5;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// All that is needed to heal a fault, even after the site file has changed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) process: String,
    pub(super) fault: String,
    pub(super) commands: Commands,
    pub(super) vars: Vars,
    pub(super) lease: Duration,
}

impl Record {
    fn limit(&self) -> Duration {
        if self.fault == COMMAND {
            STEP_LIMIT
        } else {
            LIMIT
        }
    }
}

#[derive(Debug)]
pub(super) struct Guard {
    pub(super) record: Record,
    path: PathBuf,
    shell: Mutex<Child>,
    input: ChildStdin,
    /// A pipe would break with this program, and take the shell with it.
    log: File,
}

impl Guard {
    /// Starts the shell, which waits for a word. `path` has the record.
    pub(super) fn start(record: Record, path: &Path) -> anyhow::Result<Self> {
        let Commands {
            shell,
            inject,
            verify,
            heal,
        } = &record.commands;
        let mut vars = record.vars.clone();
        let own = [
            ("INJECT", inject.clone()),
            ("VERIFY", verify.clone()),
            ("HEAL", heal.clone()),
            ("LEASE", seconds(record.lease)),
            ("LIMIT", seconds(record.limit())),
            ("VERIFY_LIMIT", seconds(VERIFY_LIMIT)),
        ];
        vars.extend(own.map(|(name, value)| (format!("CHAOS_{name}"), value)));
        // An earlier guard of this fault may still write to its log.
        let log_path = path.with_extension("log");
        let _ = fs::remove_file(&log_path);
        let mut options = File::options();
        let log = options.read(true).append(true).create(true).open(&log_path);
        let log = log.with_context(|| format!("cannot write {}", log_path.display()))?;
        let mut shell = Command::new("sh")
            .args(["-c", WRAPPER, "guard", shell])
            .args([&log_path, path])
            .envs(&record.vars)
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log.try_clone()?)
            // Ctrl-C must not reach it.
            .process_group(0)
            .spawn()
            .context("cannot run sh")?;
        let guard = Self {
            record,
            path: path.to_owned(),
            input: shell.stdin.take().context("sh has no input")?,
            shell: Mutex::new(shell),
            log,
        };
        // A shell reads a whole block before it runs any of it, so later lines are the script's input.
        guard.tell(&format!("{{\n{}{SCRIPT}}}", exports(&vars)));
        Ok(guard)
    }

    /// If the shell has ended, its log says why.
    pub(super) fn tell(&self, line: &str) {
        let _ = (&self.input).write_all(format!("{line}\n").as_bytes());
    }

    fn shell(&self) -> MutexGuard<'_, Child> {
        self.shell.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn has_ended(&self) -> bool {
        !matches!(self.shell().try_wait(), Ok(None))
    }

    /// The end of the log.
    fn printed(&self) -> String {
        let length = self.log.metadata().map_or(0, |log| log.len());
        let from = length.saturating_sub(MAX_OUTPUT_BYTES);
        let mut bytes = vec![0; usize::try_from(length - from).unwrap_or_default()];
        let _ = self.log.read_exact_at(&mut bytes, from);
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// The last word of `guard.sh`.
    fn state(&self) -> Option<&'static str> {
        let states = [
            "ready",
            "injected",
            "verified",
            "unverified",
            "healing",
            "healed",
        ];
        let printed = self.printed();
        let mut words = printed.lines().filter_map(|line| line.strip_prefix('@'));
        words
            .rfind(|word| states.contains(word))
            .and_then(|word| states.into_iter().find(|state| *state == word))
    }

    fn failure(&self, what: &str) -> anyhow::Error {
        let printed = self.printed();
        let said = last_lines(printed.lines().filter(|line| !line.starts_with('@')));
        anyhow::anyhow!("{}: {what}: {said}", self.record.process)
    }

    /// Waits while the guard is in one of these states, and returns the next one.
    async fn after(&self, states: &[Option<&str>], limit: Duration) -> Option<&'static str> {
        let began = Instant::now();
        loop {
            let has_ended = self.has_ended();
            let state = self.state();
            if has_ended || !states.contains(&state) || began.elapsed() > limit {
                return state;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    pub(super) async fn ready(&self) -> anyhow::Result<()> {
        match self.after(&[None], LIMIT).await {
            Some("ready") => Ok(()),
            _ => Err(self.failure("the shell did not start")),
        }
    }

    pub(super) async fn inject(&self) -> anyhow::Result<()> {
        self.tell("inject");
        match self.after(&[Some("ready")], self.record.limit()).await {
            Some("injected" | "verified" | "unverified") => Ok(()),
            _ => Err(self.failure("`inject` failed")),
        }
    }

    pub(super) async fn verified(&self) -> anyhow::Result<()> {
        match self.after(&[Some("injected")], LIMIT).await {
            Some("verified") => Ok(()),
            _ => Err(self.failure("`verify` failed")),
        }
    }

    /// Returns false if the fault has ended.
    pub(super) fn renew(&self) -> bool {
        // Without the record, another program has healed it.
        let holds = self.path.exists()
            && !self.has_ended()
            && !matches!(self.state(), Some("healing" | "healed"));
        self.tell(if holds { "renew" } else { "end" });
        holds
    }

    /// Heals the fault, if there is one.
    pub(super) async fn end(&self) -> anyhow::Result<()> {
        if self.state().is_none() {
            self.kill();
            let _ = fs::remove_file(self.path.with_extension("log"));
            let _ = fs::remove_file(&self.path);
            return Ok(());
        }
        self.tell("end");
        if self.healed().await.is_ok() {
            return Ok(());
        }
        // The connection to the shell may have been lost.
        Self::heal(self.record.clone(), &self.path).await
    }

    /// Heals a fault in a new shell.
    pub(super) async fn heal(record: Record, path: &Path) -> anyhow::Result<()> {
        let guard = Self::start(record, path)?;
        guard.ready().await.inspect_err(|_| guard.kill())?;
        guard.tell("heal");
        guard.healed().await
    }

    async fn healed(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        while !self.has_ended() {
            if began.elapsed() > STEPS * self.record.limit() {
                bail!(self.failure("the shell does not end"));
            }
            sleep(POLL_INTERVAL).await;
        }
        match self.state() {
            Some("healed") => Ok(()),
            _ => Err(self.failure("`heal` failed")),
        }
    }

    /// Only for a shell that has injected nothing.
    fn kill(&self) {
        let mut shell = self.shell();
        if matches!(shell.try_wait(), Ok(None)) {
            let _ = kill_process_group(Pid::from_child(&shell), Signal::KILL);
            let _ = shell.wait();
        }
    }
}
