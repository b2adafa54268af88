//! Asks Patroni for the role of each server.

use std::collections::BTreeMap;

use deploy_api::{Process, ProcessKind, Topology};
use local_servers::{Patroni, readiness};
use serde_json::Value;

fn ask(server: &Process, path: &str) -> Option<Value> {
    serde_json::from_str(&readiness::get(server.admin.as_ref()?, path).ok()?).ok()
}

/// A note for each server that runs, by its name. Empty for a single server.
pub(crate) fn roles(topology: &Topology) -> BTreeMap<&str, String> {
    let servers = topology.processes.iter();
    servers
        .filter(|server| server.kind == ProcessKind::Postgres && server.pid.is_some())
        .filter_map(|server| Some((server.name.as_str(), role(server)?)))
        .collect()
}

pub(crate) fn role(server: &Process) -> Option<String> {
    if ask(server, "/primary").is_some() {
        let lease_s = ask(server, "/config").and_then(|config| config["ttl"].as_u64());
        let lease = lease_s.map(|lease_s| format!(", lease {} s", Patroni::real_lease_s(lease_s)));
        return Some(format!("primary{}", lease.unwrap_or_default()));
    }
    if let Err(reason) = Patroni::readiness(server.admin.as_ref()?) {
        return Some(format!("not ready: {reason}"));
    }
    let cluster = ask(server, "/cluster")?;
    let mut members = cluster["members"].as_array()?.iter();
    let own = members.find(|member| member["name"] == server.name.as_str())?;
    let role = match own["role"].as_str()? {
        "sync_standby" => "synchronous standby",
        _ => "standby",
    };
    let lag = own["lag"].as_u64().map(|bytes| format!(", lag {bytes} B"));
    Some(format!("{role}{}", lag.unwrap_or_default()))
}
