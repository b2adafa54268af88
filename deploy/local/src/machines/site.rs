//! The files with which drills, Prometheus and `inventoryctl` find the shop.

use deploy_api::{ProcessKind, installation::SITE_OF_MACHINE};
use serde_json::{Map, Value, json};

use super::{
    files::PROMETHEUS_TARGETS, layout, machine::Machine, shared::Region, system::Reader, unit::File,
};
use crate::config::{settings::Settings, topology_dir::environment, wiring::Port};

fn process(machine: &Machine, region: &Region, kind: ProcessKind) -> Value {
    let others = machine.shared.regions.iter().filter(|at| *at != region);
    let peers = Vec::from_iter(others.map(|at| at.private().to_string()));
    let mut process = json!({"kind": kind, "region": region.name, "vars": {
        "UNIT": layout::unit(kind), "HOST": region.address, "PRIVATE": region.private(), "PEERS": peers.join(", "),
    }});
    let address = region.at(kind, Port::Main);
    match kind {
        ProcessKind::Edge | ProcessKind::Admin => {
            process["url"] = format!("http://{address}").into()
        }
        ProcessKind::Inventory | ProcessKind::Catalog | ProcessKind::Orders => {
            process["address"] = address.into();
        }
        _ => {}
    }
    process
}

pub(super) fn files(machine: &Machine, settings: &Settings) -> anyhow::Result<Vec<File>> {
    let file = |path, reader, text| File { path, reader, text };
    let mut files = Vec::new();
    let mut databases = Map::new();
    for name in ["accounts", "orders"] {
        let password = layout::config(&format!("keys/{name}-password"));
        let proxy = machine.own.at(ProcessKind::Haproxy, Port::Main);
        let url = format!("postgres://{name}@{proxy}/{name}");
        databases.insert(
            name.to_owned(),
            json!({"url": url, "password_file": password}),
        );
        files.push(file(
            password,
            Reader::Root,
            machine.shared.secrets.password(name),
        ));
    }
    let mut processes = Vec::new();
    let mut targets = Vec::new();
    for region in &machine.shared.regions {
        for kind in region.kinds() {
            // A drill reaches PostgreSQL through this one.
            if kind != ProcessKind::Haproxy || *region != machine.own {
                processes.push(process(machine, region, kind));
            }
            let labels = json!({"service": layout::name(kind), "region": region.name});
            let admin = region.find(kind, Port::Admin);
            targets.extend(admin.map(|admin| json!({"targets": [admin], "labels": labels})));
        }
    }
    // The sandbox asks for the payments of test orders too.
    let sandbox = settings.stripe.as_ref().and_then(|stripe| stripe.sandbox());
    processes.extend(sandbox.map(|url| json!({"kind": ProcessKind::Payments, "url": url})));
    let tls = machine.tls_files("operator");
    let site = json!({
        "name": machine.shared.cluster, "wan": true, "process": processes, "databases": databases,
        "credentials": {"staff_keys": machine.token_keys().staff, "inventory_tls": tls, "service_tls": tls},
        "driver": {"builtin": "systemd", "vars": {"HERE": machine.own.name}},
    });
    files.extend([
        file(
            SITE_OF_MACHINE.into(),
            Reader::Root,
            toml::to_string(&site)?,
        ),
        file(
            layout::own(PROMETHEUS_TARGETS),
            Reader::Everybody,
            format!("{:#}\n", json!(targets)),
        ),
        file(
            layout::own("env"),
            Reader::Everybody,
            environment(&machine.topology()),
        ),
    ]);
    Ok(files)
}
