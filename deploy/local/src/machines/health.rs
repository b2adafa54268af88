//! Which processes of a shop are ready, and whether it would survive the loss of a region.

use std::{
    net::{SocketAddr, TcpStream},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use deploy_api::{Process, ProcessKind};
use local_servers::{Patroni, readiness};
use serde_json::json;

use super::{etcd::Etcd, machine::Machine, postgres, shared::Region};
use crate::{
    config::wiring::Port,
    launcher::{
        postgres_roles,
        show::{self, Output, print_rows, say},
    },
    operate::region::Shop,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Exit code of `status` if a process is not ready.
const NOT_READY: u8 = 3;

/// With fewer voters, the loss of one stops all checkouts.
const MIN_VOTERS: usize = 3;

pub(super) fn is_ready(region: &Region, kind: ProcessKind) -> anyhow::Result<()> {
    let (port, path) = match kind {
        ProcessKind::Redis => {
            let address: SocketAddr = region.at(kind, Port::Main).parse()?;
            return Ok(TcpStream::connect_timeout(&address, CONNECT_TIMEOUT).map(drop)?);
        }
        ProcessKind::Etcd => (Port::Main, "/health"),
        ProcessKind::Postgres => {
            return Patroni::readiness(&region.at(kind, Port::Admin)).map_err(anyhow::Error::msg);
        }
        _ => (Port::Admin, "/readyz"),
    };
    readiness::ask(&region.at(kind, port), path).map_err(anyhow::Error::msg)
}

/// Each process, and why it is not ready.
pub(super) fn processes(machine: &Machine, all: &[Process]) -> Vec<(Process, Option<String>)> {
    crate::launcher::parallel::ask_all(all, |process| {
        let region = machine.shared.region(&process.region);
        let ready = region.and_then(|region| is_ready(region, process.kind));
        let reason = ready.err().map(|error| error.to_string());
        let line = |reason: String| reason.lines().next().unwrap_or_default().to_owned();
        (process.clone(), reason.map(line))
    })
}

/// The command that gives a region's machine the settings of this one.
pub(super) fn join_command(region: &str) -> String {
    format!("storefront join-file | ssh {region} storefront apply --region {region} --join -")
}

/// The regions that have no voter in etcd.
pub(super) fn absent<'a>(machine: &'a Machine, etcd: &Etcd) -> anyhow::Result<Vec<&'a str>> {
    let members = etcd.members()?;
    let is_absent = |region: &&Region| !members.iter().any(|at| at.is_of(region) && !at.is_learner);
    let regions = machine.shared.regions.iter();
    Ok(regions
        .filter(is_absent)
        .map(|at| at.name.as_str())
        .collect())
}

/// Fails unless the shop would go on selling and lose no order, whichever machine were lost now.
pub(super) fn check_redundancy(machine: &Machine, etcd: &Etcd) -> anyhow::Result<()> {
    let absent = absent(machine, etcd)?;
    let regions = &machine.shared.regions;
    let is_lacking = regions
        .iter()
        .any(|at| at.has_database() && absent.contains(&&*at.name));
    if is_lacking || regions.len() - absent.len() < MIN_VOTERS {
        bail!("{} must join first", absent.join(" and "));
    }
    let state = Shop::of(machine.topology())?.state()?;
    for region in regions.iter().filter(|at| !absent.contains(&&*at.name)) {
        let name = &region.name;
        ensure!(
            !state.is_drained(name),
            "{name} is drained. Run `storefront region return {name}`"
        );
        let voter = state.healthy_voter_in(name);
        voter.with_context(|| {
            format!("the inventory node in {name} is down, lags or is no voter")
        })?;
        is_ready(region, ProcessKind::Etcd).with_context(|| format!("etcd in {name} is down"))?;
    }
    let has_standby = regions.iter().any(|at| postgres::has_role(at, "sync"));
    ensure!(has_standby, "PostgreSQL has no synchronous standby");
    Ok(())
}

pub(crate) fn print_status(machine: &Machine, output: Output) -> anyhow::Result<u8> {
    let processes = processes(machine, &machine.topology().processes);
    let leader = show::leader(&machine.topology());
    let mut rows = vec![["PROCESS", "REGION", "ADDRESS", "STATE", ""].map(str::to_owned)];
    let mut list = Vec::new();
    for (process, reason) in &processes {
        let note = match (reason, process.kind) {
            (Some(reason), _) => Some(reason.clone()),
            (None, ProcessKind::Postgres) => postgres_roles::role(process),
            (None, ProcessKind::Edge) => show::certificate_problem(process),
            (None, _) => (leader.as_ref() == Some(&process.http)).then(|| "leader".to_owned()),
        };
        list.push(json!({
            "name": process.name, "kind": process.kind, "region": process.region, "http": process.http,
            "admin": process.admin, "ready": reason.is_none(), "note": note,
        }));
        rows.push([
            process.name.clone(),
            process.region.clone(),
            process.http.clone(),
            reason.as_ref().map_or("ready", |_| "NOT READY").to_owned(),
            note.unwrap_or_default(),
        ]);
    }
    match output {
        Output::Json => say(format_args!("{:#}", json!({"processes": list}))),
        Output::Table => print_rows(&rows),
    }
    let is_whole = processes.iter().all(|(_, reason)| reason.is_none());
    Ok(if is_whole { 0 } else { NOT_READY })
}

/// What each machine lacks of this one's settings and version, with the command that gives it that.
pub(super) fn differences(machine: &Machine, etcd: &Etcd) -> anyhow::Result<Vec<String>> {
    let state = &machine.state;
    let mut found = Vec::new();
    if state.inventory != state.services {
        found.push(format!(
            "The inventory and the services of {} are different builds. Finish the upgrade with `storefront apply --inventory` and `storefront apply`",
            machine.own.name
        ));
    }
    for peer in machine.others() {
        let name = &peer.name;
        let join = join_command(name);
        found.extend(match etcd.report_of(peer)? {
            None => Some(format!("{name} has not joined. Run: {join}")),
            Some(report) if report.revision != machine.shared.revision => Some(format!(
                "{name} has the settings with serial {}. Run: {join}",
                report.revision.serial
            )),
            Some(report)
                if report.services != state.services || report.inventory != state.inventory =>
            {
                Some(format!(
                    "{name} runs another build. Finish the upgrade on all machines"
                ))
            }
            Some(_) => None,
        });
    }
    Ok(found)
}
