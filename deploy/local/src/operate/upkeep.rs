//! Keeps a real shop running unattended: restarts crashed processes, saves backups, renews the
//! internal certificates, rotates logs, and reports problems. The demo only publishes its problems,
//! because drills crash processes on purpose.

use std::{
    fs::{self, OpenOptions},
    thread,
    time::{Duration, Instant},
};

use deploy_api::ProcessKind;

use crate::{
    config::{
        secrets::write_private,
        settings::{Backups, Settings},
    },
    launcher::{
        certificates::Certificates, process_runner::MAX_LOG_BYTES, show::step,
        supervisor::Supervisor,
    },
    operate::{
        backup,
        doctor::{self, Report, monitor},
        region::Shop,
    },
};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(60 * 60);

/// Pause after a failure, as a multiple of the task's interval. It is at most an hour.
const BACKOFF: u32 = 10;

/// Short enough for somebody who watches a fault on the live page.
const PUBLISH_INTERVAL: Duration = Duration::from_secs(5);

/// With a standby. Its failover takes little more than the lease of 5 s, and the pages must name it
/// while it lasts.
const FAILOVER_PUBLISH_INTERVAL: Duration = Duration::from_secs(2);

/// Tells the dashboard and the live page the problems that they cannot find themselves.
pub(crate) fn publish_problems(supervisor: &Supervisor) {
    let interval = match supervisor.topology().http_of(ProcessKind::Etcd).is_empty() {
        true => PUBLISH_INTERVAL,
        false => FAILOVER_PUBLISH_INTERVAL,
    };
    repeat(supervisor, interval, |shop| {
        let found = Shop::unreported_problems(shop.topology())?;
        let file = shop.dir().problems_file();
        if shop.is_stopping() || fs::read(&file).is_ok_and(|known| known == found) {
            return Ok(());
        }
        write_private(&file, &found)
    });
}

pub(crate) fn begin(supervisor: &Supervisor, settings: Settings) {
    let backups = settings.backups.clone();
    let audited = settings.clone();
    repeat(supervisor, SECOND, |shop| shop.restart(&shop.crashed()));
    repeat(supervisor, MINUTE, rotate_logs);
    repeat(supervisor, MINUTE, renew_certificates);
    repeat(supervisor, MINUTE, move |shop| save_if_due(shop, &backups));
    repeat(supervisor, monitor::INTERVAL, move |shop| {
        report_problems(shop, &settings)
    });
    let started = Instant::now();
    repeat(supervisor, HOUR, move |shop| {
        match started.elapsed() < HOUR {
            true => Ok(()),
            false => monitor::audit_if_due(shop.dir().root(), &shop.topology(), &audited),
        }
    });
}

/// Each task has a thread, so that a long backup delays no restart.
fn repeat(
    supervisor: &Supervisor,
    interval: Duration,
    task: impl Fn(&Supervisor) -> anyhow::Result<()> + Send + 'static,
) {
    let supervisor = supervisor.clone();
    thread::spawn(move || {
        while !supervisor.is_stopping() {
            let done = task(&supervisor);
            if let Err(error) = &done {
                step("Error", command_line::explain(error));
            }
            thread::sleep(HOUR.min(interval * done.map_or(BACKOFF, |()| 1)));
        }
    });
}

fn report_problems(supervisor: &Supervisor, settings: &Settings) -> anyhow::Result<()> {
    let dir = supervisor.dir();
    let topology = supervisor.topology();
    let mut report = Report::quiet();
    report.add("processes", doctor::all_run(&topology));
    doctor::check_regularly(&mut report, dir, Some(&topology), settings);
    if supervisor.is_stopping() {
        return Ok(());
    }
    monitor::tell_owners(dir.root(), (&topology, settings), report.failures, |_| true)
}

fn save_if_due(supervisor: &Supervisor, backups: &Backups) -> anyhow::Result<()> {
    let shop = backup::id_of(supervisor.dir());
    if backup::age(shop.as_deref(), &backups.folder).is_none_or(|age| age >= backup::INTERVAL) {
        let topology = supervisor.topology();
        let source = backup::Source::of(supervisor.dir(), &topology, supervisor.programs())?;
        let saved = source.save(backups)?;
        step("Saved", saved.display());
    }
    Ok(())
}

/// Services reload the files.
fn renew_certificates(supervisor: &Supervisor) -> anyhow::Result<()> {
    let certificates = Certificates::open(supervisor.dir(), false)?;
    for service in supervisor.services() {
        match &service.node {
            Some(node) => drop(node.arguments()?),
            None => drop(certificates.client(&service.name)?),
        }
    }
    certificates.operator().map(drop)
}

/// Processes keep their logs open, so a long log is copied and emptied.
fn rotate_logs(supervisor: &Supervisor) -> anyhow::Result<()> {
    for process in supervisor.topology().processes {
        let log = supervisor.dir().log_of(&process.name);
        if fs::metadata(&log).is_ok_and(|found| found.len() > MAX_LOG_BYTES) {
            fs::copy(&log, log.with_extension("log.1"))?;
            OpenOptions::new().write(true).open(&log)?.set_len(0)?;
        }
    }
    Ok(())
}
