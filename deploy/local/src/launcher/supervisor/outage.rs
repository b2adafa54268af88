//! Lets the start of a shop outlast a brief loss of PostgreSQL.

use std::{
    sync::mpsc::RecvTimeoutError,
    thread,
    time::{Duration, Instant},
};

use anyhow::{anyhow, bail, ensure};
use deploy_api::{ProcessKind, installation::launcher};
use local_servers::readiness;

use super::{Starting, Supervisor};
use crate::launcher::{
    database::{self, Member},
    show::step,
};

/// A step of the start is repeated for this long after its first failure. A crash recovery or a
/// failover of PostgreSQL takes less time.
const OUTAGE_LIMIT: Duration = Duration::from_secs(60);

const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// These are not ready without a primary, and they may begin before there is one.
const NEED_PRIMARY: [ProcessKind; 4] = [
    ProcessKind::Haproxy,
    ProcessKind::Catalog,
    ProcessKind::Orders,
    ProcessKind::Edge,
];

/// A failure that can end when PostgreSQL returns.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Outage(String);

impl Outage {
    pub(crate) fn of(failure: impl std::fmt::Display) -> Self {
        Self(format!("{failure:#}"))
    }
}

impl Supervisor {
    /// Repeats `attempt` while it fails with an [`Outage`].
    pub(crate) fn despite_outage<T>(
        &self,
        mut attempt: impl FnMut() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let mut first_failure = None;
        loop {
            let outage = match attempt() {
                Err(error) if error.is::<Outage>() && !self.is_stopping() => error,
                done => return done,
            };
            let since = first_failure.get_or_insert_with(|| {
                step("Retrying", format_args!("for {OUTAGE_LIMIT:?}: {outage}"));
                Instant::now()
            });
            if since.elapsed() > OUTAGE_LIMIT {
                let failure = anyhow!("{outage}; gave up after {OUTAGE_LIMIT:?} of retries");
                return Err(match self.primary_port() {
                    Ok(_) => failure,
                    Err(cause) => failure.context(cause),
                });
            }
            self.restart_crashed_postgres();
            thread::sleep(RETRY_INTERVAL);
        }
    }

    /// Waits until a process is ready. Its own time limit may have passed while PostgreSQL was away.
    pub(super) fn wait_despite_outage(&self, starting: Starting) -> anyhow::Result<()> {
        let failure = loop {
            match starting.started.recv_timeout(RETRY_INTERVAL) {
                Err(RecvTimeoutError::Timeout) => self.restart_crashed_postgres(),
                started => match started? {
                    Ok(()) => return Ok(()),
                    Err(error) => break format!("{}: {error}", starting.name),
                },
            }
        };
        let layout = self.layout();
        let managed = layout.managed(&starting.name)?;
        let needs_primary = NEED_PRIMARY.contains(&managed.process.kind);
        let Some(admin) = managed.process.admin.as_ref().filter(|_| needs_primary) else {
            bail!(failure);
        };
        self.despite_outage(|| {
            ensure!(managed.runner.pid().is_some(), "{failure}");
            Ok(readiness::ask(admin, "/readyz").map_err(|_| Outage::of(&failure))?)
        })
    }

    pub(super) fn primary_port(&self) -> Result<u16, Outage> {
        let mut servers = self.topology().processes;
        servers.retain(|process| process.kind == ProcessKind::Postgres);
        let members = Vec::from_iter(servers.iter().map(Member::of));
        database::primary(&members, &self.secrets().postgres).ok_or_else(|| {
            let logs = servers.iter();
            let logs = logs.map(|server| format!("`{} logs {}`", launcher(), server.name));
            let logs = Vec::from_iter(logs).join(" and ");
            Outage(format!("PostgreSQL is down (see {logs})"))
        })
    }

    /// Nothing else restarts a process before the shop is ready.
    fn restart_crashed_postgres(&self) {
        let crashed = self.layout().names(|managed| {
            managed.process.kind == ProcessKind::Postgres && managed.runner.has_crashed()
        });
        if let Err(error) = self.restart(&crashed) {
            step("Warning", format_args!("{error:#}"));
        }
    }
}
