//! Tests a topology with links: a region is cut off, and is in sync again afterwards.

use std::{collections::BTreeSet, time::Duration};

use deploy_api::{ProcessKind, Topology};
use fault_proxy::{Condition, Fault};
use inventory_api::ClusterView;
use serde_json::json;
use storefront_types::CallContext;
use test_support::{eventually, until};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};
use uuid::Uuid;

use crate::{
    faults::link_proxy,
    running::{Running, lamps},
    shop::Api,
    stores::stores_agree,
};

/// The state of the cluster according to one node.
async fn view(topology: &Topology, node: &str) -> Option<ClusterView> {
    let mut alone = topology.clone();
    alone.processes.retain(|process| process.name == node);
    let client = alone
        .inventory()
        .unwrap()
        .with_deadline(Duration::from_secs(1));
    client
        .cluster(&CallContext::background(Uuid::new_v4()))
        .await
        .ok()
}

/// Waits until these nodes agree on one of them as the leader, and have applied the same log.
async fn level(topology: &Topology, nodes: &[&str]) {
    eventually(&format!("{nodes:?} to be in sync"), async || {
        let mut said = BTreeSet::new();
        for node in nodes {
            let view = view(topology, node).await?;
            let leader = view.leader?.address;
            nodes
                .iter()
                .any(|node| {
                    topology
                        .process(node)
                        .is_some_and(|process| process.http == leader)
                })
                .then_some(())?;
            said.insert((leader, view.term, view.applied_index));
        }
        (said.len() == 1).then_some(())
    })
    .await;
}

/// True if the server behind a link closes an empty connection after the client has closed its
/// side.
async fn answers(address: &str) -> bool {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.shutdown().await.unwrap();
    timeout(Duration::from_secs(5), stream.read_to_end(&mut Vec::new()))
        .await
        .is_ok()
}

async fn buys(api: &Api, edge: usize) -> u16 {
    api.guest(edge, "CALM-cut", 1).await.check_out().await.0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_region_survives_a_partition() {
    let running = Running::exclusive().await;
    running.sell(&lamps("cut")).await;
    let topology = running.topology();
    let api = Api::new(&running);
    assert!(
        topology
            .process("links")
            .is_some_and(|process| process.kind == ProcessKind::Links)
    );
    for edge in 0..3 {
        assert_eq!(buys(&api, edge).await, 201);
    }
    // No test buys this product, so no purge removes it from the cache.
    api.at(2).get("/v1/products/sale-cut").await.expect(200);
    assert!(answers(&topology.links[0].address).await);
    let proxy = link_proxy(&running);
    let used = proxy.links().await.unwrap();
    let unused: Vec<&str> = used
        .iter()
        .filter(|link| link.accepted_connections == 0 && link.to.starts_with("inventory"))
        .map(|link| &*link.name)
        .collect();
    // Every node connects to all others. If a connection bypassed its link, that link would be
    // unused.
    assert!(
        !unused.iter().any(|name| name.starts_with("inventory")),
        "{unused:?} were not used"
    );

    let between = topology
        .links
        .iter()
        .filter(|link| (link.from_region == "ap") != (link.to_region == "ap"));
    let links: Vec<String> = between.map(|link| link.name.clone()).collect();
    proxy
        .set(
            "cut",
            &Fault {
                links,
                condition: Condition::cut(),
                lease_ms: 60_000,
            },
        )
        .await
        .unwrap();
    level(&topology, &["inventory-eu", "inventory-us"]).await;
    let renewing = proxy.clone();
    let renewed = tokio::spawn(async move {
        while renewing.renew("cut", fault_proxy::MAX_LEASE).await.is_ok() {
            tokio::time::sleep(fault_proxy::MAX_LEASE / 10).await;
        }
    });
    let cut = [
        ("inventory-eu", "inventory-ap"),
        ("inventory-ap", "inventory-us"),
        ("edge-eu", "orders-ap"),
    ];
    let cut = cut.map(|(from, to)| {
        topology
            .links
            .iter()
            .find(|link| link.from == from && link.to == to)
            .unwrap()
    });
    let answering =
        futures_util::future::join_all(cut.iter().map(|link| answers(&link.address))).await;
    assert_eq!(
        answering, [false; 3],
        "some of these links are not cut: {cut:?}"
    );
    let before = view(&topology, "inventory-ap").await.unwrap().applied_index;
    for edge in 0..2 {
        until("a checkout in another region", async || {
            buys(&api, edge).await == 201
        })
        .await;
    }
    level(&topology, &["inventory-eu", "inventory-us"]).await;
    assert_eq!(
        view(&topology, "inventory-ap").await.unwrap().applied_index,
        before,
        "the cut region received log entries"
    );
    // The cut region still shows its cached pages.
    api.at(2).get("/v1/products/sale-cut").await.expect(200);

    renewed.abort();
    proxy.heal("cut").await.unwrap();
    level(&topology, &["inventory-eu", "inventory-us", "inventory-ap"]).await;
    assert!(view(&topology, "inventory-ap").await.unwrap().applied_index > before);
    eventually("a checkout in the healed region", async || {
        let guest = api.try_guest(2, "CALM-cut").await?;
        let answer = guest.checkout(json!({})).new_key().try_send().await.ok()?;
        (answer.status == 201).then_some(())
    })
    .await;
    stores_agree(&running).await;
}
