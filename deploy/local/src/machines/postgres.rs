//! This machine's PostgreSQL server.

use std::{
    fmt::Write,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use deploy_api::{ProcessKind, installation::FOLDER_OF_MACHINE};
use local_servers::{Patroni, PostgresPrograms, password_hash, postgres_client, readiness};

use super::{
    layout,
    machine::Machine,
    servers::{PATRONI_FILE, SOCKET_FOLDER},
    shared::{REPLICATOR, Region, SUPERUSER},
    system,
};
use crate::{
    config::{secrets::DATABASES, wiring::Port},
    launcher::{database::databases_script, show::step},
    operate::{
        disk,
        region::{self, Shop},
    },
};

/// A login takes several round trips between continents.
const CONNECT_TIMEOUT_S: &str = "10";

/// Less than the free space below which an inventory node has an alarm.
const MIN_FREE_BYTES: u64 = 200_000_000;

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

fn psql(host: &str) -> Command {
    let mut psql = Command::new(postgres_client("psql"));
    psql.args([
        "--no-psqlrc",
        "--no-password",
        "--tuples-only",
        "--no-align",
        "--set=ON_ERROR_STOP=1",
        "--dbname=postgres",
        "--port=5432",
    ]);
    psql.arg(format!("--username={SUPERUSER}"));
    psql.arg(format!("--host={host}"));
    psql
}

fn run(script: &str) -> anyhow::Result<String> {
    system::run_with_input(&mut psql(&format!("/run/{SOCKET_FOLDER}")), script)
}

/// Restarts the server in place if the mode differs, which no reload changes.
pub(super) fn set_archive_mode(
    machine: &Machine,
    is_on: bool,
    limit: Duration,
) -> anyhow::Result<()> {
    let wanted = if is_on { "on" } else { "off" };
    let mode = || anyhow::Ok(run("show archive_mode;")?.trim().to_owned());
    // A server that does not run gets the mode at its start, and must not hold up a repair.
    if !mode().is_ok_and(|mode| mode != wanted) {
        return Ok(());
    }
    step("Restarting", "PostgreSQL, for its archive");
    let own = machine.own.process(ProcessKind::Postgres);
    let file = layout::config(PATRONI_FILE).display().to_string();
    let restart = [
        "-c",
        &file,
        "restart",
        "--pending",
        "--force",
        &machine.shared.cluster,
        &own,
    ];
    // Patroni needs a moment to notice its new configuration.
    system::wait(limit, || {
        if mode()? == wanted {
            let rest = machine.own.at(ProcessKind::Postgres, Port::Admin);
            return Patroni::readiness(&rest).map_err(anyhow::Error::msg);
        }
        bail!(
            "for PostgreSQL: {}",
            system::run("patronictl", &restart)?.trim()
        )
    })
}

/// Hands the primary to the standby if this machine's disk is almost full. PostgreSQL would refuse writes
/// and keep running, so Patroni would not fail over.
pub(super) fn leave_full_disk(machine: &Machine) -> anyhow::Result<()> {
    let free = disk::free_bytes(&layout::data(ProcessKind::Postgres))?;
    if free >= MIN_FREE_BYTES || !has_role(&machine.own, "primary") {
        return Ok(());
    }
    let stays = "the disk of PostgreSQL's primary is full, and no standby with room can take over";
    let standby = machine.others().find(|peer| has_role(peer, "sync"));
    let standby = &standby.context(stays)?.name;
    let shop = Shop::of(machine.topology())?;
    // The inventory node on that disk knows whether it has room. Otherwise, the two would take turns.
    let nodes = shop.state()?.nodes;
    let mut there = nodes.iter().filter(|node| node.member.region == *standby);
    ensure!(
        there.any(|node| node.is_healthy && node.alarm.is_none()),
        stays
    );
    region::move_primary(&shop, standby)
}

/// Fails unless this machine has room for a copy of the primary.
pub(super) fn check_room_for_standby(machine: &Machine) -> anyhow::Result<()> {
    let primary = machine.others().find(|peer| has_role(peer, "primary"));
    let primary = primary.context(
        "no other machine has PostgreSQL's primary, which this one must copy. Wait a minute for the failover, or see `storefront status` on another machine",
    )?;
    let mut client = psql(&primary.private().to_string());
    client.env("PGPASSWORD", machine.shared.secrets.password(SUPERUSER));
    client.env("PGCONNECT_TIMEOUT", CONNECT_TIMEOUT_S);
    let query = "select sum(pg_database_size(oid)) from pg_database;";
    let said = system::run_with_input(&mut client, query)
        .with_context(|| format!("cannot read the size of PostgreSQL in {}", primary.name))?;
    let bytes: u64 = said.trim().parse().context("PostgreSQL names no size")?;
    disk::check(Path::new(FOLDER_OF_MACHINE), bytes)
        .map(drop)
        .with_context(|| {
            format!(
                "this machine needs {} MB for a copy of PostgreSQL, and a reserve",
                bytes / 1_000_000
            )
        })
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
    run(&(script + "commit;")).map(drop)
}

/// Only before the shop has opened: they have what an interrupted restore has written.
pub(super) fn drop_databases() -> anyhow::Result<()> {
    let statement = |name| format!("drop database if exists {name} with (force);\n");
    run(&DATABASES.map(statement).concat()).map(drop)
}
