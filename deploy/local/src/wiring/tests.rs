//! Compose and the chart are written by hand, so these tests compare them with the function.

use std::collections::BTreeMap;

use super::*;
use crate::topology::Spec;

const COMPOSE: &str = include_str!("../../../compose.regions.yaml");
const CHART: &str = include_str!("../../../helm/templates/_environment.tpl");

const SERVICES: [ProcessKind; 6] = [Edge, Orders, Catalog, Accounts, Notifications, Admin];

/// The containers of `compose.regions.yaml`.
struct Containers(Spec);

impl Network for Containers {
    fn own(&self, of: &Instance, port: Port) -> Option<String> {
        let port = match (of.kind, port) {
            (Redis, _) => 6379,
            (Inventory, Port::Main) => 7000,
            (Inventory, Port::Peer) => 7001,
            (_, Port::Main) => 8000,
            (_, Port::Peer) => 8001,
            (_, Port::Admin) => 9000,
        };
        Some(format!("{}:{port}", of.name))
    }

    fn reach(&self, _: &Instance, to: &Instance, port: Port) -> anyhow::Result<String> {
        Ok(self.own(to, port).unwrap())
    }

    fn database_url(&self, _: &Instance, database: &str) -> anyhow::Result<String> {
        Ok(format!("postgres://{database}@postgres/{database}"))
    }

    fn round_trip_ms(&self, from: &str, to: &str) -> u64 {
        self.0.round_trip_ms(from, to)
    }
}

fn variables(kind: ProcessKind, region: &str) -> BTreeMap<&'static str, String> {
    let mut instances = Vec::new();
    for region in ["eu", "us", "ap"] {
        for kind in SERVICES.into_iter().chain([Inventory, Redis]) {
            let name = format!("{kind:?}-{region}").to_lowercase();
            instances.push(Instance {
                name: name.trim_end_matches("-eu").to_owned(),
                kind,
                region: region.to_owned(),
            });
        }
    }
    let wiring = Wiring {
        instances: &instances,
        network: &Containers(Spec::read(None).unwrap().with_wan()),
        keys: &TokenKeys {
            guest: "/secrets/guest-key.json".into(),
            shopper: "/secrets/shopper-key.json".into(),
            staff: "/secrets/staff-key.json".into(),
            public: "/secrets/token-keys.json".into(),
        },
        database_region: "eu",
        leader_regions: Some("eu".to_owned()),
        heartbeat_ms: 308,
        election_ms: 1_100,
    };
    let mut all = instances.iter();
    let own = all.find(|of| of.kind == kind && of.region == region);
    BTreeMap::from_iter(wiring.variables(own.unwrap()).unwrap())
}

/// The lines `NAME: value` from `start` to the next empty line.
fn block<'a>(text: &'a str, start: &str) -> BTreeMap<&'a str, &'a str> {
    let (_, rest) = text.split_once(start).unwrap();
    let lines = rest.lines().skip(1).take_while(|line| !line.is_empty());
    lines
        .filter_map(|line| line.trim().split_once(": "))
        .collect()
}

#[test]
fn the_regions_of_compose_have_these_addresses() {
    for region in ["us", "ap"] {
        for kind in [Edge, Orders, Catalog, Accounts, Notifications] {
            let name = format!("{kind:?}-{region}").to_lowercase();
            let mut given = block(COMPOSE, "\nx-common:");
            given.extend(block(COMPOSE, &format!("\nx-{region}:")));
            if kind == Edge {
                given.extend(block(COMPOSE, "\nx-edges:"));
            }
            let (_, service) = COMPOSE.split_once(&format!("\n  {name}:\n")).unwrap();
            let service = service.split("\n\n").next().unwrap().replace('"', "");
            for (variable, wanted) in variables(kind, region) {
                let Some(given) = given.get(variable) else {
                    let line = format!("{variable}: {wanted}");
                    assert!(service.contains(&line), "{name} lacks {line}");
                    continue;
                };
                // `orders` ignores itself among the others.
                let given = given.replace(&format!("{name}:8000,"), "");
                assert_eq!(given, wanted, "{variable} of {name}");
            }
        }
    }
}

#[test]
fn the_chart_sets_each_variable() {
    for kind in SERVICES.into_iter().chain([Inventory]) {
        let name = program(kind).trim_start_matches("storefront-");
        let given = block(CHART, &format!("define \"environment.{name}\""));
        for variable in variables(kind, "us").into_keys() {
            assert!(given.contains_key(variable), "{name} lacks {variable}");
        }
    }
}

#[test]
fn the_nearest_region_is_the_first_fallback() {
    let orders = variables(Orders, "ap");
    assert_eq!(
        orders["CATALOG"],
        "catalog-ap:8000,catalog-us:8000,catalog:8000"
    );
    assert_eq!(orders["ORDERS"], "orders-us:8000,orders:8000");
}
