//! Prints topologies for people and programs.

use std::{
    array,
    fmt::Display,
    io::{self, Write},
    process::Command,
};

use clap::ValueEnum;
use deploy_api::{
    Process, ProcessKind, Topology,
    installation::{launcher, tool},
};
use local_servers::readiness;

use crate::{
    config::{topology::is_late, topology_dir::TopologyDir},
    launcher::{build::Programs, parallel::ask_all, postgres_roles},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    Table,
    Json,
}

/// Prints a step of a command, in the layout of cargo's own steps. Results go to stdout, steps to
/// stderr.
pub fn step(verb: &str, what: impl Display) {
    let _ = writeln!(io::stderr(), "{verb:>12} {what}");
}

/// Prints a line. After `| head`, nobody may read it, and the shop must run on.
pub fn say(line: impl Display) {
    let _ = writeln!(io::stdout(), "{line}");
}

/// Prints rows in aligned columns.
pub(crate) fn print_rows<const N: usize>(rows: &[[String; N]]) {
    let width = |column: usize| {
        rows.iter()
            .map(|row| row[column].chars().count())
            .max()
            .unwrap_or_default()
    };
    let widths: [usize; N] = array::from_fn(width);
    for row in rows {
        let cells: Vec<String> = row
            .iter()
            .zip(widths)
            .map(|(cell, width)| format!("{cell:<width$}"))
            .collect();
        say(format_args!("{}", cells.join("  ").trim_end()));
    }
}

/// The names of the services that start after the shop has opened, and are not ready.
pub(crate) fn pending(topology: &Topology) -> Vec<String> {
    let is_ready = |process: &Process| {
        let is_ready = |admin: &String| readiness::ask(admin, "/readyz").is_ok();
        process.pid.is_some() && process.admin.as_ref().is_none_or(is_ready)
    };
    let names = ask_all(&topology.processes, |process| {
        (is_late(process.kind) && !is_ready(process)).then(|| process.name.clone())
    });
    names.into_iter().flatten().collect()
}

/// Why an edge has left DNS, if its certificate is the reason.
pub(crate) fn certificate_problem(edge: &Process) -> Option<String> {
    let refusal = readiness::get(&edge.http, "/health/region").err()?;
    let health: serde_json::Value = serde_json::from_str(&refusal).ok()?;
    health["reason"].as_str().map(str::to_owned)
}

pub(crate) fn print_status(topology: &Topology, output: Output) -> anyhow::Result<()> {
    if output == Output::Json {
        say(format_args!("{}", status_json(topology)?));
        return Ok(());
    }
    let pending = pending(topology);
    let leader = leader(topology);
    let mut roles = postgres_roles::roles(topology);
    let mut rows = vec![["PROCESS", "REGION", "ADDRESS", "ADMIN", "PID", ""].map(str::to_owned)];
    for process in &topology.processes {
        let pid = process
            .pid
            .map_or_else(|| "not running".to_owned(), |pid| pid.to_string());
        // The other nodes may not know yet that the leader has ended.
        let leads = process.kind == ProcessKind::Inventory
            && process.pid.is_some()
            && leader.as_ref() == Some(&process.http);
        let note = if leads {
            "leader".to_owned()
        } else if process.pid.is_some() && pending.contains(&process.name) {
            "not ready".to_owned()
        } else if process.kind == ProcessKind::Edge && process.pid.is_some() {
            certificate_problem(process).unwrap_or_default()
        } else {
            roles.remove(process.name.as_str()).unwrap_or_default()
        };
        let admin = process.admin.clone().unwrap_or_default();
        rows.push([
            process.name.clone(),
            process.region.clone(),
            process.http.clone(),
            admin,
            pid,
            note,
        ]);
    }
    print_rows(&rows);
    Ok(())
}

fn status_json(topology: &Topology) -> serde_json::Result<String> {
    serde_json::to_string_pretty(&topology.clone().without_passwords())
}

/// The address of the node that leads the inventory, if any node knows it.
pub(crate) fn leader(topology: &Topology) -> Option<String> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .ok()?;
    let view = runtime
        .block_on(topology.inventory_admin().ok()?.view())
        .ok()?;
    view.leader.map(|leader| leader.address)
}

/// The address of a process in a browser.
pub(crate) fn url(address: &str) -> String {
    format!(
        "http://localhost:{}",
        address.rsplit(':').next().unwrap_or_default()
    )
}

/// Prints the address of the shop.
pub(crate) fn print_open(topology: &Topology) {
    if let Some(edge) = topology.http_of(ProcessKind::Edge).first() {
        say(format_args!("The shop is open: {}", url(edge)));
    }
}

/// Prints all addresses, and what to try next. `stop` says how to stop the topology.
pub(crate) fn print_ready(dir: &TopologyDir, topology: &Topology, programs: &Programs, stop: &str) {
    let name = if topology.name == "default" {
        String::new()
    } else {
        format!(" --name {}", topology.name)
    };
    let edges: Vec<_> = topology
        .processes
        .iter()
        .filter(|process| process.kind == ProcessKind::Edge)
        .collect();
    say(format_args!("\nEach region has its own address:"));
    print_rows(
        &edges
            .iter()
            .map(|edge| [format!("  {}", edge.region), url(&edge.http)])
            .collect::<Vec<_>>(),
    );
    say(format_args!("\nTry next:"));
    print_rows(&[
        [
            format!("  {} status{name}", launcher()),
            "list the processes and the inventory's leader".to_owned(),
        ],
        [
            format!(
                "  {} kill inventory-{}{name}",
                launcher(),
                topology.processes[0].region
            ),
            "crash one of them".to_owned(),
        ],
        [
            format!("  {} status{name}", tool("inventoryctl")),
            "inspect the inventory".to_owned(),
        ],
        [
            format!(
                "  {} api-key create{name} --label test --permissions all",
                launcher()
            ),
            "get a key for the admin API".to_owned(),
        ],
    ]);
    say(format_args!("\n{stop} The data stays."));
    if let Ok(url) = std::fs::read_to_string(dir.live_url_file()) {
        say(format_args!(
            "Watch a failover on the live page: {}",
            url.trim()
        ));
    }
    if let Some(mailbox) = topology.http_of(ProcessKind::Mailbox).first() {
        say(format_args!(
            "E-mails and SMS of the shop: {}",
            url(mailbox)
        ));
    }
    let mut dashboards = topology
        .processes
        .iter()
        .filter(|process| process.kind == ProcessKind::Admin);
    if let Some(first) = dashboards.next() {
        print_dashboard(topology, programs, &url(&first.http));
        for other in dashboards {
            say(format_args!(
                "  If {} is down, open it in {}: {}/operations",
                first.region,
                other.region,
                url(&other.http)
            ));
        }
    }
}

pub(crate) fn print_dashboard(topology: &Topology, programs: &Programs, dashboard: &str) {
    match owner_link(topology, programs, dashboard) {
        Some(link) => say(format_args!(
            "The dashboard for staff is new. Open this link once to become its owner: {link}"
        )),
        None => say(format_args!("The dashboard for staff: {dashboard}")),
    }
}

/// The invitation of the first owner, unless the shop has one.
fn owner_link(topology: &Topology, programs: &Programs, dashboard: &str) -> Option<String> {
    let mut invite = Command::new(programs.path("accounts"));
    invite
        .args(["create-owner", "--admin-url", dashboard])
        .env("DATABASE_URL", topology.databases.get("accounts")?);
    let link = String::from_utf8(invite.output().ok()?.stdout).ok()?;
    Some(link.trim().to_owned()).filter(|link| !link.is_empty())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn status_json_has_no_passwords() {
        let databases = BTreeMap::from([(
            "orders".to_owned(),
            "postgres://orders:secret@127.0.0.1:5432/orders".to_owned(),
        )]);
        let topology = Topology {
            name: "test".to_owned(),
            supervisor_pid: 1,
            supervisor_started: 1,
            processes: Vec::new(),
            links: Vec::new(),
            databases,
            inventory_tls: None,
            has_service_tls: false,
            is_unoptimized: false,
            site: None,
        };
        let json = status_json(&topology).unwrap();
        assert!(
            json.contains("postgres://orders:***@127.0.0.1:5432/orders")
                && !json.contains("secret"),
            "{json}"
        );
    }
}
