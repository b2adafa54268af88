//! Runs the commands of the live page, and keeps the end of their output.

use std::{
    collections::VecDeque,
    io,
    path::PathBuf,
    process::Stdio,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::SystemTime,
};

use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde::Serialize;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, BufReader},
    net::unix::pipe::Receiver,
    process::{Child, Command},
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use super::{outcome::Outcome, timeline::unix_ms};

/// Load and a fault for each of five regions fit. Finished tasks make room.
const MAX_TASKS: usize = 8;

/// Enough for the verdict of a drill. Longer lines are split.
const MAX_LINES: usize = 100;
const MAX_LINE_BYTES: u64 = 2_000;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    Story,
    Load,
    Drill,
    Fault,
    Move,
}

impl Kind {
    /// A shop allows one run at a time.
    pub(super) const fn is_run(self) -> bool {
        matches!(self, Self::Story | Self::Load | Self::Drill)
    }
}

pub(super) struct NewTask {
    pub(super) title: String,
    pub(super) kind: Kind,
    pub(super) command: Command,
}

#[derive(Clone, Serialize)]
pub(super) struct Task {
    id: u64,
    title: String,
    kind: Kind,
    began_ms: u128,
    /// `None` while it runs.
    ended_ms: Option<u128>,
    output: VecDeque<String>,
    has_failed: bool,
    outcome: Option<Outcome>,
    #[serde(skip)]
    stop: CancellationToken,
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Tasks {
    /// Oldest first.
    all: Arc<Mutex<Vec<Task>>>,
    running: TaskTracker,
}

impl Tasks {
    fn all(&self) -> MutexGuard<'_, Vec<Task>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn list(&self) -> Vec<Task> {
        self.all().clone()
    }

    pub(super) fn report(&self, id: u64) -> Option<PathBuf> {
        let task = self.list().into_iter().find(|task| task.id == id)?;
        Some(task.outcome?.report)
    }

    /// Interrupts all tasks, and waits for them, because a run deletes its test products at its end.
    pub(crate) async fn finish(&self) {
        self.interrupt(|_| true);
        self.running.close();
        self.running.wait().await;
    }

    /// Like Ctrl-C.
    pub(super) fn interrupt(&self, is_meant: impl Fn(Kind) -> bool) {
        for task in self.all().iter().filter(|task| is_meant(task.kind)) {
            task.stop.cancel();
        }
    }

    pub(super) fn start(&self, mut new: NewTask) -> anyhow::Result<()> {
        let NewTask { title, kind, .. } = new;
        let mut all = self.all();
        // A double click must not inject a second fault.
        let is_same = |task: &Task| task.title == title || (task.kind.is_run() && kind.is_run());
        let mut running = all.iter().filter(|task| task.ended_ms.is_none());
        ensure!(
            !running.any(is_same),
            "An earlier command still runs. Wait for it, or stop it."
        );
        let id = all.last().map_or(0, |last| last.id + 1);
        if all.len() == MAX_TASKS {
            let finished = all.iter().position(|task| task.ended_ms.is_some());
            all.remove(finished.context("Too many commands are running. Wait for one.")?);
        }
        let (output, input) = io::pipe()?;
        let output = Receiver::from_owned_fd(output.into())?;
        new.command
            .stdin(Stdio::null())
            // Otherwise, the terminal's Ctrl-C would be a second interrupt.
            .process_group(0)
            .stdout(input.try_clone()?)
            .stderr(input);
        let child = new.command.kill_on_drop(true).spawn();
        let child = child.with_context(|| format!("cannot run {title}"))?;
        let stop = CancellationToken::new();
        all.push(Task {
            id,
            title,
            kind,
            began_ms: unix_ms(SystemTime::now()),
            ended_ms: None,
            output: VecDeque::new(),
            has_failed: false,
            outcome: None,
            stop: stop.clone(),
        });
        let tasks = self.clone();
        self.running.spawn(async move {
            let (succeeded, ()) = tokio::join!(finish(child, stop), tasks.record(id, output));
            tasks.change(id, |task| {
                task.ended_ms = Some(unix_ms(SystemTime::now()));
                task.outcome = task.output.iter().find_map(|line| Outcome::named_in(line));
                task.has_failed = !succeeded;
            });
        });
        Ok(())
    }

    fn change(&self, id: u64, change: impl FnOnce(&mut Task)) {
        if let Some(task) = self.all().iter_mut().find(|task| task.id == id) {
            change(task);
        }
    }

    async fn record(&self, id: u64, output: Receiver) {
        let mut output = BufReader::new(output);
        let mut line = Vec::new();
        while let Ok(1..) = (&mut output)
            .take(MAX_LINE_BYTES)
            .read_until(b'\n', &mut line)
            .await
        {
            self.change(id, |task| {
                if task.output.len() == MAX_LINES {
                    task.output.pop_front();
                }
                task.output
                    .push_back(String::from_utf8_lossy(&line).into_owned());
            });
            line.clear();
        }
    }
}

/// Returns whether the command has succeeded.
async fn finish(mut child: Child, stop: CancellationToken) -> bool {
    stop.run_until_cancelled(child.wait()).await;
    // A child that has ended has no id.
    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        let _ = kill_process(pid, Signal::INT);
    }
    child.wait().await.is_ok_and(|status| status.success())
}
