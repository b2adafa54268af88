//! Runs the commands of the live page, and keeps the end of their output.

use std::{
    collections::VecDeque,
    io,
    process::Stdio,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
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

/// Load and a fault for each of five regions fit. Finished tasks make room.
const MAX_TASKS: usize = 8;

/// Enough for the verdict of a drill. Longer lines are split.
const MAX_LINES: usize = 100;
const MAX_LINE_BYTES: u64 = 2_000;

pub(super) struct NewTask {
    pub(super) title: String,
    /// Healing interrupts such a task.
    pub(super) injects: bool,
    pub(super) command: Command,
}

#[derive(Clone, Serialize)]
pub(super) struct Task {
    pub(super) id: u64,
    title: String,
    pub(super) injects: bool,
    output: VecDeque<String>,
    /// `None` while it runs.
    succeeded: Option<bool>,
    /// Tells an invalid or aborted drill from one that failed.
    exit_code: Option<i32>,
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

    /// Interrupts all tasks, and waits for them, because a run deletes its test products at its end.
    pub(crate) async fn finish(&self) {
        self.interrupt(|_| true);
        self.running.close();
        self.running.wait().await;
    }

    /// Like Ctrl-C.
    pub(super) fn interrupt(&self, is_meant: impl Fn(&Task) -> bool) {
        for task in self.all().iter().filter(|task| is_meant(task)) {
            task.stop.cancel();
        }
    }

    pub(super) fn start(
        &self,
        NewTask {
            title,
            injects,
            mut command,
        }: NewTask,
    ) -> anyhow::Result<()> {
        let mut all = self.all();
        // A double click must not kill the next leader too.
        let is_same = |task: &Task| task.succeeded.is_none() && task.title == title;
        ensure!(
            !all.iter().any(is_same),
            "This is running already. Wait for it, or stop it."
        );
        let id = all.last().map_or(0, |last| last.id + 1);
        if all.len() == MAX_TASKS {
            let finished = all.iter().position(|task| task.succeeded.is_some());
            all.remove(finished.context("Too many commands are running. Stop one of them.")?);
        }
        let (output, input) = io::pipe()?;
        let output = Receiver::from_owned_fd(output.into())?;
        command
            .stdin(Stdio::null())
            // Otherwise, the terminal's Ctrl-C would be a second interrupt.
            .process_group(0)
            .stdout(input.try_clone()?)
            .stderr(input);
        let child = command
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("cannot run {title}"))?;
        let stop = CancellationToken::new();
        all.push(Task {
            id,
            title,
            injects,
            output: VecDeque::new(),
            succeeded: None,
            exit_code: None,
            stop: stop.clone(),
        });
        let tasks = self.clone();
        self.running.spawn(async move {
            let (exit_code, ()) = tokio::join!(finish(child, stop), tasks.record(id, output));
            tasks.change(id, |task| {
                task.succeeded = Some(exit_code == Some(0));
                task.exit_code = exit_code;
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

/// Returns the exit code, unless a signal ended the command.
async fn finish(mut child: Child, stop: CancellationToken) -> Option<i32> {
    stop.run_until_cancelled(child.wait()).await;
    // A child that has ended has no id.
    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        let _ = kill_process(pid, Signal::INT);
    }
    child.wait().await.ok()?.code()
}
