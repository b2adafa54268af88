//! Starts the services that the first order does not need. Shoppers already buy then, so no failure
//! here stops the shop.

use std::{thread, time::Duration};

use anyhow::Context;
use deploy_api::installation::launcher;
use rustix::process::nice;

use crate::{
    launcher::{
        build::Programs,
        show::{self, step},
        supervisor::Supervisor,
    },
    operate::real_shop,
};

/// The services of the shop have a niceness of 5 at most.
const BUILD_NICENESS: i32 = 10;

/// Pause between two looks at a service that did not become ready. It keeps a crash loop cheap.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Returns when each service is ready, or has been reported.
pub(crate) fn build_and_start(supervisor: &Supervisor, release: bool) {
    if let Err(error) = build(release) {
        let advice = "The shop sells without accounts, messages and dashboard until its next start";
        return step("Warning", format_args!("{error:#}. {advice}"));
    }
    let Err(error) = supervisor.start_late() else {
        return;
    };
    if supervisor.is_stopping() {
        return;
    }
    step("Warning", format_args!("{error:#}"));
    let pending = show::pending(&supervisor.topology());
    for name in &pending {
        let logs = format!("{} logs {name}{}", launcher(), supervisor.dir().name_flag());
        step(
            "Warning",
            format_args!("{name} is not ready. The shop stays open, and retries it; see `{logs}`"),
        );
    }
    let supervisor = supervisor.clone();
    thread::spawn(move || retry(&supervisor, pending));
}

fn build(release: bool) -> anyhow::Result<Programs> {
    let build = thread::spawn(move || {
        // The shop needs the processors more than the compiler. On Linux, this changes only this thread
        // and the programs that it starts.
        nice(BUILD_NICENESS)?;
        Programs::build_late(release)
    });
    build.join().ok().context("the build panicked")?
}

/// A service that runs repeats its own start, for example its migration.
fn retry(supervisor: &Supervisor, mut pending: Vec<String>) {
    while !pending.is_empty() && !supervisor.is_stopping() {
        thread::sleep(RETRY_INTERVAL);
        // A real shop restarts every crashed process.
        if !real_shop::is_real(supervisor.dir()) {
            let mut crashed = supervisor.crashed();
            crashed.retain(|name| pending.contains(name));
            if let Err(error) = supervisor.restart(&crashed) {
                step("Warning", format_args!("{error:#}"));
            }
        }
        let not_ready = show::pending(&supervisor.topology());
        for name in pending.extract_if(.., |name| !not_ready.contains(name)) {
            step("Ready", name);
        }
    }
}
