//! `inventory --wan`: one caller on each continent, with a node in each and the leader in `us`.

use std::{net::SocketAddr, path::Path, sync::Arc, time::Duration};

use anyhow::Context;
use deploy::{Programs, Spec};
use fault_proxy::{Condition, Fault, Impairment, LinkSpec, Links};
use inventory_api::{
    Accepted, AdminClient, BatchRequest, InventoryClient, OutcomeCode, TransferLeaderRequest,
    paths::admin,
};
use local_servers::free_port;
use serde_json::json;
use storefront_types::CallContext;
use uuid::Uuid;

use super::{
    Bench,
    drive::round,
    etcd::Etcd,
    nodes::{Addresses, Nodes},
    purchases::receive_with,
    table::Measured,
};

/// The region of each node, and the name of its benchmark. The first one leads.
const REGIONS: [(&str, &str); 3] = [
    ("us", "inventory/purchase-from-us"),
    ("eu", "inventory/purchase-from-eu"),
    ("ap", "inventory/purchase-from-ap"),
];

/// The heartbeat and the election timeout of both systems, in milliseconds.
const TIMING: [&str; 2] = ["200", "1100"];

/// Longer than the benchmark of a region.
const LEASE_MS: u64 = 3_600_000;

const SKU: &str = "LAMP";

fn round_trip(ms: u64) -> Condition {
    Condition::both_ways(Impairment {
        latency_us: ms * 500,
        ..Impairment::default()
    })
}

/// Delayed links, which stay open as long as this value.
#[derive(Default)]
struct Network(Vec<Arc<Links>>);

impl Network {
    /// Returns an address that leads to `target`.
    fn link(&mut self, target: &str, round_trip_ms: u64) -> anyhow::Result<String> {
        let listen = SocketAddr::from(([127, 0, 0, 1], free_port()?));
        self.0.push(Links::open(vec![LinkSpec {
            name: target.to_owned(),
            from: String::new(),
            to: String::new(),
            listen,
            target: target.parse()?,
            base: round_trip(round_trip_ms),
        }])?);
        Ok(listen.to_string())
    }

    /// Changes the round trip of the link to `target`.
    fn delay(&self, target: &str, round_trip_ms: u64) -> anyhow::Result<()> {
        let leads_there = |links: &&Arc<Links>| links.views().iter().any(|to| to.name == target);
        let links = self.0.iter().find(leads_there).context("no such link")?;
        let fault = Fault {
            links: vec![target.to_owned()],
            condition: round_trip(round_trip_ms),
            lease_ms: LEASE_MS,
        };
        Ok(links.set("distance", fault)?)
    }
}

async fn buy(client: &InventoryClient) -> Option<u64> {
    let lines = json!([{"sku": SKU, "quantity": 1}]);
    let purchase = json!({"command": "purchase", "id": Uuid::now_v7(), "lines": lines});
    let batch: BatchRequest = serde_json::from_value(json!({"commands": [purchase]})).ok()?;
    let context = CallContext::background(Uuid::new_v4());
    let outcomes = client.batch(&context, &batch).await.ok()?;
    (outcomes.first()?.outcome == OutcomeCode::Ok).then_some(1)
}

/// Through etcd's JSON gateway, whose own time does not matter at these distances.
async fn put(http: &reqwest::Client, address: &str) -> Option<u64> {
    let put = http.post(format!("http://{address}/v3/kv/put"));
    let put = put.json(&json!({"key": "bGFtcA==", "value": "MQ=="}));
    let response = put.send().await.ok()?.error_for_status().ok()?;
    response.bytes().await.ok().map(|_| 1)
}

/// `etcd` is the folder for its program, if it runs too.
pub(super) async fn run(
    programs: &Programs,
    directory: &Path,
    etcd: Option<&Path>,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let spec = Spec::read(None)?.with_wan();
    let distance = |one: usize, other: usize| spec.round_trip_ms(REGIONS[one].0, REGIONS[other].0);
    let mut network = Network::default();

    // A member of etcd has one address for all peers, and sends its messages over their connections to it.
    // So each gets a share of the distance, such that two shares add up to each round trip.
    let all = distance(0, 1) + distance(1, 2) + distance(0, 2);
    let advertise =
        |at: usize, peer: &str| network.link(peer, all - 2 * distance((at + 1) % 3, (at + 2) % 3));
    // Before our nodes, because a download blocks this thread, and with it their links.
    let etcd = etcd
        .map(|tools| Etcd::start_behind(&directory.join("etcd"), tools, Some(TIMING), advertise))
        .transpose()?;
    let etcd_leader = match &etcd {
        Some(etcd) => Some(etcd.lead_from_first().await?),
        None => None,
    };

    let mut places = [(); 3]
        .map(|()| Addresses::free())
        .into_iter()
        .collect::<anyhow::Result<Vec<_>>>()?;
    // Clients use the address that the leader advertises, so that one has the distance.
    places[0].advertised = network.link(&places[0].client, 0)?;
    for from in 0..3 {
        let [heartbeat, election] = TIMING;
        let mut arguments =
            Vec::from(["--heartbeat-ms", heartbeat, "--election-ms", election].map(str::to_owned));
        for to in (0..3).filter(|to| *to != from) {
            let link = network.link(&places[to].raft, distance(from, to))?;
            arguments.push(format!("--via={}={link}", places[to].raft));
        }
        places[from].arguments = arguments;
    }
    let nodes = Nodes::start_at(programs, directory, places.clone()).await?;
    let operator = AdminClient::connect(vec![places[0].advertised.clone()], None)?;
    let transfer = TransferLeaderRequest { to: 1 };
    let _: Accepted = operator
        .post_to_leader(admin::TRANSFER_LEADER, &transfer)
        .await?;
    receive_with(&nodes.client(), &[SKU.parse()?]).await?;

    let time = Duration::from_secs(bench.args.seconds);
    for (at, (_, name)) in REGIONS.into_iter().enumerate() {
        bench.progress.set_message(name);
        network.delay(&places[0].client, distance(at, 0))?;
        let client = InventoryClient::new(vec![places[at].advertised.clone()]);
        let peer = etcd_leader
            .map(|leader| network.link(leader, distance(at, 0)))
            .transpose()?;
        let mut ours = Vec::new();
        let mut theirs = Vec::new();
        for _ in 0..bench.rounds {
            let client = client.clone();
            ours.push(round(vec![async move || buy(&client).await], time).await?);
            if let Some(peer) = peer.clone() {
                let http = reqwest::Client::new();
                theirs.push(round(vec![async move || put(&http, &peer).await], time).await?);
            }
        }
        anyhow::ensure!(
            nodes.leader().await? == 0,
            "the leader has left us during the benchmark"
        );
        bench.measured.push(Measured::of(name, "ours", &ours)?);
        if peer.is_some() {
            bench.measured.push(Measured::of(name, "etcd", &theirs)?);
        }
    }
    Ok(())
}
