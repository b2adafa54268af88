//! This machine's PostgreSQL server.

use std::{fmt::Write, path::PathBuf, process::Command};

use anyhow::Context;
use deploy_api::ProcessKind;
use local_servers::{PostgresPrograms, password_hash, postgres_client, readiness};

use super::{
    machine::Machine,
    servers::SOCKET_FOLDER,
    shared::{REPLICATOR, Region, SUPERUSER},
    system,
};
use crate::{database::databases_script, secrets::DATABASES, wiring::Port};

/// The folder with the binaries of the shop's version.
pub(super) fn programs(machine: &Machine) -> anyhow::Result<PathBuf> {
    let version = machine.shared.postgres_version;
    let mut installed = PostgresPrograms::installed().into_iter();
    let found = installed.find(|programs| programs.version == version);
    let found = found.with_context(|| {
        format!("the shop has PostgreSQL {version}, which this machine lacks. Give all machines the same release of Debian, or install postgresql-{version}")
    })?;
    Ok(found.path(""))
}

/// Asks Patroni.
pub(super) fn has_role(region: &Region, role: &str) -> bool {
    let rest = region.at(ProcessKind::Postgres, Port::Admin);
    region.has_database() && readiness::ask(&rest, &format!("/{role}")).is_ok()
}

fn run(script: &str) -> anyhow::Result<()> {
    let mut psql = Command::new(postgres_client("psql"));
    psql.args([
        "--no-psqlrc",
        "--set=ON_ERROR_STOP=1",
        "--dbname=postgres",
        "--port=5432",
    ]);
    psql.arg(format!("--username={SUPERUSER}"));
    psql.arg(format!("--host=/run/{SOCKET_FOLDER}"));
    system::run_with_input(&mut psql, script).map(drop)
}

/// On the primary, creates the missing roles and databases, and sets all passwords.
pub(super) fn set_roles(machine: &Machine) -> anyhow::Result<()> {
    let secrets = &machine.shared.secrets;
    let mut script = databases_script(&DATABASES.map(|name| (name, secrets.password(name))));
    writeln!(
        script,
        "select 'create role {REPLICATOR} login replication' where not exists (select from pg_roles where rolname = '{REPLICATOR}') \\gexec\nbegin;"
    )?;
    for role in DATABASES.into_iter().chain([SUPERUSER, REPLICATOR]) {
        let hash = password_hash(&secrets.password(role));
        writeln!(script, "alter role {role} password '{hash}';")?;
    }
    run(&(script + "commit;"))
}

/// Only before the shop has opened: they have what an interrupted restore has written.
pub(super) fn drop_databases() -> anyhow::Result<()> {
    let drop = |name| format!("drop database if exists {name} with (force);\n");
    run(&DATABASES.map(drop).concat())
}
