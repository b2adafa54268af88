//! One node runs, and works only halfway. The others must sell, and name it.

use std::{fs, num::NonZeroU64, process::Command, time::Duration};

use disk_faults::Switch;
use fault_proxy::{Condition, Impairment};
use inventory_api::{Alarms, Memo, PurchaseRequest, ReserveRequest, paths};
use storefront_types::ReservationId;
use test_support::{eventually, saw, until};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    cluster::{Cluster, context, is_ok, line, purchase, receive},
    durability::Buyers,
    links::{FAULT, delay, impair, linked},
};

/// The leader that the last node follows, which no test impairs.
async fn followed(cluster: &Cluster) -> Option<usize> {
    let leader = cluster.view(2).await?.leader?;
    cluster.nodes.iter().position(|node| node.id == leader.id)
}

async fn leader_leaves(cluster: &Cluster, bad: usize) {
    until("another leader", async || {
        followed(cluster).await.is_some_and(|leader| leader != bad)
    })
    .await;
}

/// The leader's alarms, each with its detail.
async fn alarms(cluster: &Cluster) -> Option<Vec<String>> {
    let alarms: Alarms = cluster
        .ask(followed(cluster).await?, paths::admin::ALARMS)
        .await?;
    let alarms = alarms.items.into_iter();
    Some(saw(alarms
        .map(|of| format!("{}: {}", of.alarm, of.detail))
        .collect()))
}

async fn leader_raises(cluster: &Cluster, alarm: &str) {
    eventually(alarm, async || {
        let raised = alarms(cluster).await?;
        raised.into_iter().find(|one| one.contains(alarm))
    })
    .await;
}

async fn alarms_end(cluster: &Cluster) {
    until("the alarms to end", async || {
        alarms(cluster)
            .await
            .is_some_and(|raised| raised.is_empty())
    })
    .await;
}

fn short_hold(sku: &str, units: u32) -> ReserveRequest {
    ReserveRequest {
        id: ReservationId::new(Uuid::now_v7()),
        lines: vec![line(sku, units)],
        ttl_ms: 1_000,
        memo: None,
    }
}

async fn sells_a_cup(cluster: &Cluster) {
    let client = cluster.client();
    receive(&client, "cup", 1).await;
    let cup = purchase(Uuid::now_v7(), "cup", 1);
    assert!(is_ok(&client.purchase(&context(), &cup).await.unwrap()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_nobody_can_connect_to_hands_over_and_returns_when_they_can() {
    let (cluster, links) = linked(&[]).await;
    impair(&links, Condition::cut(), |link| link.to == 0);
    leader_leaves(&cluster, 0).await;
    leader_raises(&cluster, "unhealthy: node 1 in r1 does not respond").await;
    sells_a_cup(&cluster).await;
    links.heal(FAULT);
    alarms_end(&cluster).await;
    until("the preferred leader", async || {
        followed(&cluster).await == Some(0)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_refuses_only_new_clients_hands_over() {
    let (cluster, links) = linked(&[]).await;
    let refuse = Condition {
        refuse: true,
        ..Condition::default()
    };
    impair(&links, refuse, |link| link.to == 0 && link.port == "client");
    leader_leaves(&cluster, 0).await;
    leader_raises(&cluster, "unhealthy: node 1 in r1 does not respond").await;
}

fn narrow() -> Condition {
    Condition::both_ways(Impairment {
        bytes_per_s: NonZeroU64::new(2_000),
        ..Impairment::default()
    })
}

/// It commits all that arrives, but hardly a checkout does.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_almost_no_bandwidth_for_requests_hands_over() {
    let (cluster, links) = linked(&[]).await;
    impair(&links, narrow(), |link| link.to == 0);
    leader_leaves(&cluster, 0).await;
    leader_raises(&cluster, "unhealthy: node 1 in r1 does not respond").await;
    links.heal(FAULT);
    alarms_end(&cluster).await;
}

/// Heartbeats still pass, and no follower can get the whole log.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_almost_no_bandwidth_to_its_followers_steps_down() {
    let (cluster, links) = linked(&["--election-ms", "1500"]).await;
    let client = cluster.client();
    receive(&client, "lamp", 100).await;
    impair(&links, narrow(), |link| link.from == 0);
    let lamp = PurchaseRequest {
        memo: Some(Memo(vec![7; 30_000].into())),
        ..purchase(Uuid::now_v7(), "lamp", 1)
    };
    assert!(is_ok(&client.purchase(&context(), &lamp).await.unwrap()));
    leader_leaves(&cluster, 0).await;
    leader_raises(&cluster, "node 1 in r1 had too little bandwidth").await;
    links.heal(FAULT);
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_syncs_hang_hands_over_although_nobody_buys() {
    let (cluster, _links) = linked(&[]).await;
    let disk = cluster.nodes[0].disk.as_ref().unwrap();
    disk.switch(Switch::SyncDelayMs, true).unwrap();
    leader_leaves(&cluster, 0).await;
    leader_raises(
        &cluster,
        "unhealthy: node 1 in r1 has a disk whose syncs hang",
    )
    .await;
    sells_a_cup(&cluster).await;
    // It cannot store its vote, so it never learns of the new leader.
    until("the old leader to miss its quorum", async || {
        cluster.view(0).await.unwrap().leader.is_none()
    })
    .await;
    let own: Alarms = cluster.ask(0, paths::admin::ALARMS).await.unwrap();
    assert_eq!(Vec::from_iter(own.items.iter().map(|of| of.node_id)), [1]);
    disk.switch(Switch::SyncDelayMs, false).unwrap();
    alarms_end(&cluster).await;
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_clock_is_behind_hands_over_so_that_holds_end() {
    let (cluster, _links) = linked(&[]).await;
    let client = cluster.client();
    receive(&client, "lamp", 5).await;
    cluster.set_clock(0, -30 * 60_000).await;
    let hold = short_hold("lamp", 5);
    assert!(is_ok(&client.reserve(&context(), &hold).await.unwrap()));
    until("the hold to end", async || {
        let lamp = purchase(Uuid::now_v7(), "lamp", 1);
        is_ok(&client.purchase(&context(), &lamp).await.unwrap())
    })
    .await;
    leader_raises(&cluster, "unfit_to_lead: node 1 in r1 has a clock").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_leader_hands_over_instead_of_refusing_purchases() {
    let (cluster, _links) = linked(&["--max-data-bytes", "30000000"]).await;
    fs::write(cluster.data_of(0).join("filler"), vec![1; 30_000_000]).unwrap();
    leader_leaves(&cluster, 0).await;
    leader_raises(&cluster, "unfit_to_lead: node 1 in r1 lacks disk space").await;
    sells_a_cup(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_only_the_leader_cannot_reach_is_named() {
    let (cluster, links) = linked(&[]).await;
    impair(&links, Condition::cut(), |link| {
        link.from == 0 && link.to == 1
    });
    leader_raises(
        &cluster,
        "unhealthy: node 2 in r2 does not answer the leader",
    )
    .await;
    links.heal(FAULT);
    alarms_end(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ledger_whose_clock_was_moved_ahead_raises_an_alarm() {
    let cluster = Cluster::start().await;
    for at in 0..3 {
        cluster.set_clock(at, 20 * 60_000).await;
    }
    let client = cluster.client();
    receive(&client, "cup", 100_000).await;
    until("the ledger's clock to follow", async || {
        let held = client.reserve(&context(), &short_hold("cup", 1)).await;
        held.unwrap().expires_at > Some(OffsetDateTime::now_utc() + Duration::from_mins(10))
    })
    .await;
    for at in 0..3 {
        cluster.set_clock(at, 0).await;
    }
    leader_raises(&cluster, "ledger_clock_ahead").await;
}

/// The round trip is longer than the leader's lease and than seven heartbeats. The purchases take longer
/// than any timer that judges a node.
#[tokio::test(flavor = "multi_thread")]
async fn links_that_are_slow_within_the_election_timeout_cause_no_election_and_no_alarm() {
    const ONE_WAY: Duration = Duration::from_millis(550);
    let (cluster, links) = linked(&["--election-ms", "1500"]).await;
    let buyers = Buyers::start(&cluster).await;
    let term = cluster.view(0).await.unwrap().term;
    let slow = delay(ONE_WAY);
    impair(&links, slow, |link| link.from == 0 || link.to == 0);
    for _ in 0..10 {
        buyers.buy(8).await;
        assert_eq!(cluster.view(2).await.unwrap().term, term);
        assert_eq!(alarms(&cluster).await, Some(Vec::new()));
    }
    links.heal(FAULT);
    assert_eq!(buyers.check(&cluster).await, 0);
}

/// Nothing in its own folder tells the node that it had more.
#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_returns_with_an_older_folder_gets_its_entries_again() {
    let mut cluster = Cluster::start().await;
    let buyers = Buyers::start(&cluster).await;
    let follower = (cluster.leader().await + 1) % 3;
    let data = cluster.data_of(follower).to_owned();
    let older = data.with_extension("older");
    cluster.kill(follower);
    let copied = Command::new("cp").arg("-a").args([&data, &older]).status();
    assert!(copied.unwrap().success());
    cluster.start_node(follower);
    buyers.buy(50).await;
    buyers.check(&cluster).await;
    cluster.level().await;
    cluster.kill(follower);
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&older, &data).unwrap();
    cluster.start_node(follower);
    cluster.level().await;
    cluster.kill((follower + 1) % 3);
    sells_a_cup(&cluster).await;
}
