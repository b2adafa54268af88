//! Ctrl-C and SIGTERM during a command with one or more runs. The first signal ends the current
//! run, and the second one ends the program.

use std::{io::IsTerminal, process};

use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// The usual exit code after SIGINT.
const INTERRUPTED: i32 = 130;

/// Cancelled by the first signal.
pub(super) struct Interrupts(CancellationToken);

impl Interrupts {
    /// Installs the signal handlers.
    pub(super) fn listen() -> anyhow::Result<Self> {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        let interrupted = CancellationToken::new();
        let shared = interrupted.clone();
        tokio::spawn(async move {
            loop {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
                if shared.is_cancelled() {
                    eprintln!("stopped at once; active faults heal when their leases expire");
                    process::exit(INTERRUPTED);
                }
                shared.cancel();
                eprintln!("stopping the run and writing its report");
                if std::io::stderr().is_terminal() {
                    eprintln!("press Ctrl-C again to stop at once");
                }
            }
        });
        Ok(Self(interrupted))
    }

    pub(super) fn any(&self) -> bool {
        self.0.is_cancelled()
    }

    /// Cancelled by the first signal, to end the current run.
    pub(super) fn first(&self) -> &CancellationToken {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader},
        process::{Command, Stdio},
    };

    use rustix::process::{Pid, Signal, kill_process};

    use super::*;

    const NAME: &str =
        "cli::interrupts::tests::the_first_signal_ends_the_run_and_the_second_the_program";
    const IS_CHILD: &str = "CHAOS_TEST_OF_INTERRUPTS";

    /// Runs this test program as a child, because signals affect a whole process.
    #[tokio::test]
    async fn the_first_signal_ends_the_run_and_the_second_the_program() {
        if std::env::var_os(IS_CHILD).is_some() {
            return run().await;
        }
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["--exact", NAME, "--nocapture"])
            .env(IS_CHILD, "1")
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut child = command.spawn().unwrap();
        let pid = Pid::from_child(&child);
        let mut said = BufReader::new(child.stdout.take().unwrap())
            .lines()
            .map_while(Result::ok);
        assert!(said.any(|line| line.contains("a run has started")));
        kill_process(pid, Signal::INT).unwrap();
        assert!(said.any(|line| line.contains("the run ends")));
        assert_eq!(
            child.try_wait().unwrap(),
            None,
            "the program still writes its report"
        );
        kill_process(pid, Signal::TERM).unwrap();
        assert_eq!(child.wait().unwrap().code(), Some(INTERRUPTED));
    }

    async fn run() {
        let interrupts = Interrupts::listen().unwrap();
        assert!(!interrupts.any());
        println!("a run has started");
        interrupts.first().cancelled().await;
        assert!(interrupts.any());
        println!("the run ends");
        std::future::pending().await
    }
}
