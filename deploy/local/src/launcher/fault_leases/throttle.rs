//! Slows processes down by suspending them for a share of each period.

use std::{
    sync::mpsc::{self, RecvTimeoutError},
    thread::{self, JoinHandle},
    time::Duration,
};

use rustix::process::Signal;

use super::process_tree::signal_tree;
use crate::launcher::supervisor::Supervisor;

/// One suspension and the time until the next.
const PERIOD: Duration = Duration::from_millis(100);

/// Slows the processes down until it is dropped.
pub(crate) struct Throttle {
    end: Option<mpsc::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Throttle {
    /// Leaves a process alone while it `is_paused`.
    pub(crate) fn start(
        supervisor: Supervisor,
        names: Vec<String>,
        stopped_percent: u8,
        is_paused: impl Fn(&str) -> bool + Send + 'static,
    ) -> std::io::Result<Self> {
        let (end, ended) = mpsc::channel::<()>();
        let stopped = PERIOD * u32::from(stopped_percent) / 100;
        let signal = move |signal: Signal| {
            let topology = supervisor.topology();
            let names = names.iter().filter(|name| !is_paused(name));
            for process in names.filter_map(|name| topology.process(name)) {
                // Ignore errors: a process that does not run now may run in the next period.
                let _ = signal_tree(process, signal);
            }
        };
        let periods = move || {
            let mut is_over = false;
            while !is_over {
                signal(Signal::STOP);
                is_over = ended.recv_timeout(stopped) != Err(RecvTimeoutError::Timeout);
                signal(Signal::CONT);
                is_over = is_over
                    || ended.recv_timeout(PERIOD - stopped) != Err(RecvTimeoutError::Timeout);
            }
        };
        let thread = thread::Builder::new()
            .name("throttle".to_owned())
            .spawn(periods)?;
        Ok(Self {
            end: Some(end),
            thread: Some(thread),
        })
    }
}

impl Drop for Throttle {
    fn drop(&mut self) {
        drop(self.end.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
