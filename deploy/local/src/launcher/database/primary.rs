//! Finds the PostgreSQL primary, creates the databases, and waits for a synchronous standby.

use std::{
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use anyhow::bail;
use deploy_api::{Process, installation::launcher};
use local_servers::{
    Postgres, password_hash,
    readiness::{self, LIMIT},
};

use crate::config::secrets::{DATABASES, Secrets};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// One PostgreSQL server.
pub(crate) struct Member {
    name: String,
    region: String,
    port: u16,
    /// `host:port` of Patroni. `None` for a single server.
    rest: Option<String>,
    directory: Option<PathBuf>,
}

impl Member {
    pub(crate) fn of(process: &Process) -> Self {
        let port = process
            .http
            .rsplit(':')
            .next()
            .and_then(|port| port.parse().ok())
            .unwrap_or_default();
        Self {
            name: process.name.clone(),
            region: process.region.clone(),
            port,
            rest: process.admin.clone(),
            directory: process.data_dir.clone(),
        }
    }

    /// True if the server has no data yet.
    pub(crate) fn is_new(&self) -> bool {
        self.directory
            .as_ref()
            .is_none_or(|directory| !directory.join("data").join("PG_VERSION").exists())
    }

    /// Patroni reports the new role a moment before PostgreSQL accepts writes, so check both.
    fn is_primary(&self, password: &str) -> bool {
        let chosen = self
            .rest
            .as_ref()
            .is_none_or(|rest| readiness::ask(rest, "/primary").is_ok());
        chosen
            && Postgres::query(self.port, password, "select pg_is_in_recovery()")
                .is_ok_and(|said| said == "f")
    }
}

fn wait<T>(
    what: &str,
    members: &[Member],
    mut look: impl FnMut() -> Option<T>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    loop {
        if let Some(found) = look() {
            return Ok(found);
        }
        if began.elapsed() > LIMIT {
            let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
            bail!(
                "{what} after {LIMIT:?}; see `{} logs {}`",
                launcher(),
                names.join(&format!("` and `{} logs ", launcher()))
            );
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// Waits until these etcd members know the version of their cluster. Patroni 3.0 crashes before that.
pub(crate) fn wait_for_etcd(clients: &[String], members: &[Member]) -> anyhow::Result<()> {
    let is_decided = |client: &String| {
        readiness::get(client, "/version").is_ok_and(|version| !version.contains("not_decided"))
    };
    let look = || clients.iter().all(is_decided).then_some(());
    wait("etcd has no quorum", members, look)
}

/// The port of the primary.
pub(crate) fn primary(members: &[Member], password: &str) -> Option<u16> {
    let primary = members.iter().find(|member| member.is_primary(password));
    primary.map(|member| member.port)
}

/// Returns the port of the primary.
pub(crate) fn wait_for_primary(members: &[Member], password: &str) -> anyhow::Result<u16> {
    let look = || primary(members, password);
    wait("no PostgreSQL is the primary", members, look)
}

/// The services' databases that the primary at `port` lacks.
pub(crate) fn missing_databases(port: u16, secrets: &Secrets) -> anyhow::Result<Vec<&'static str>> {
    let all = Postgres::query(port, &secrets.postgres, "select datname from pg_database")?;
    let is_missing = |name: &&str| all.lines().all(|found| found != *name);
    Ok(DATABASES.into_iter().filter(is_missing).collect())
}

/// SQL for psql that gives each service its role and its database, unless it has them.
pub(crate) fn databases_script(passwords: &[(&str, String)]) -> String {
    // The server's log shows slow and failed statements, and these have passwords.
    let mut script =
        "set log_min_duration_statement = -1; set log_min_error_statement = panic;\n".to_owned();
    // One psql does it all, because the services wait. `\gexec` runs the statement that a query
    // returns.
    for (name, password) in passwords {
        let hash = password_hash(password);
        script.push_str(&format!(
            "select 'create role {name} login password ''{hash}''' \
                 where not exists (select from pg_roles where rolname = '{name}') \\gexec\n\
             select 'create database {name} owner {name}' \
                 where not exists (select from pg_database where datname = '{name}') \\gexec\n"
        ));
    }
    // `orders` reports the lag of the standbys.
    script + "grant pg_read_all_stats to orders;\n"
}

/// Creates a role and a database for each service. `port` is that of the primary.
pub(crate) fn create_databases(
    port: u16,
    members: &[Member],
    secrets: &Secrets,
    data: &Path,
) -> anyhow::Result<()> {
    let mut script = databases_script(&secrets.databases(data)?);
    // `orders` reports the region of the primary. Patroni sets that itself.
    if let [Member { region, .. }] = members {
        script.push_str(&format!(
            "alter database orders set storefront.region = '{region}';\n"
        ));
    }
    Postgres::query(port, &secrets.postgres, &script)?;
    Ok(())
}

/// Waits until a standby confirms every commit before the client gets its response. A single server
/// has no standby, so this returns at once.
pub(crate) fn wait_for_standby(members: &[Member]) -> anyhow::Result<()> {
    let is_synchronous = |member: &Member| {
        member
            .rest
            .as_ref()
            .is_some_and(|rest| readiness::ask(rest, "/sync").is_ok())
    };
    let look = || (members.len() == 1 || members.iter().any(is_synchronous)).then_some(());
    wait("no PostgreSQL is a synchronous standby", members, look)
}
