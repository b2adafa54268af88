//! Keeps a real shop running unattended: restarts crashed processes, saves backups, renews the
//! internal certificates, rotates logs, and reports problems. The demo only publishes its problems,
//! because drills crash processes on purpose.

use std::{
    fs::{self, OpenOptions},
    net::SocketAddr,
    thread,
    time::{Duration, Instant},
};

use anyhow::Context;
use deploy_api::ProcessKind;
use local_servers::path_for_postgres;

use crate::{
    config::{
        secrets::{Secrets, write_private},
        settings::{Backups, Settings},
    },
    launcher::{
        certificates::Certificates, process_runner::MAX_LOG_BYTES, show::step, stores::ACME,
        supervisor::Supervisor,
    },
    operate::{
        archive::{self, Keeper, Primary},
        backup,
        doctor::{self, monitor},
        findings::Report,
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
pub(crate) fn publish_problems(supervisor: &Supervisor, settings: Option<Settings>) {
    let interval = match supervisor.topology().http_of(ProcessKind::Etcd).is_empty() {
        true => PUBLISH_INTERVAL,
        false => FAILOVER_PUBLISH_INTERVAL,
    };
    repeat(supervisor, interval, move |shop| {
        let of_archive = |settings| archive::known_problem(settings, Some(shop.dir().root()));
        let of_archive = settings.as_ref().and_then(of_archive);
        let found = Shop::unreported_problems(shop.topology(), of_archive)?;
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
    if let Some(mut keeper) = Keeper::new(&settings, supervisor.dir().root()) {
        let mut primary = None;
        repeat(supervisor, archive::PASS_INTERVAL, move |shop| {
            keeper.pass(match &primary {
                Some(primary) => primary,
                None => primary.insert(primary_of(shop)?),
            })
        });
    }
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
    mut task: impl FnMut(&Supervisor) -> anyhow::Result<()> + Send + 'static,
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
    report.problem(&archive::known_problem(settings, Some(dir.root())));
    if supervisor.is_stopping() {
        return Ok(());
    }
    monitor::tell_owners(dir.root(), (&topology, settings), report.failures, |_| true)
}

fn primary_of(supervisor: &Supervisor) -> anyhow::Result<Primary> {
    let dir = supervisor.dir();
    let topology = supervisor.topology();
    let secrets = Secrets::load(&dir.data_of(""))?.context("the shop has no secrets")?;
    let server = topology.process("postgres").context("no PostgreSQL")?;
    let address: SocketAddr = server.http.parse()?;
    Ok(Primary {
        shop: backup::id_of(dir).context("the shop has no id")?,
        stanza: secrets.stanza(),
        server: path_for_postgres(&dir.data_of(&server.name))?,
        host: address.ip().to_string(),
        port: address.port(),
        password: secrets.postgres,
        certificates: dir.data_of(ACME),
        topology,
    })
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
