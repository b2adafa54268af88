//! A client that shows its log position buys from no cluster that went back, and from every other one.

use std::{path::Path, process::Command, time::Duration};

use inventory_api::{InventoryClient, SEEN_HEADER, Watermark, paths};
use serde_json::json;
use test_support::until;
use uuid::Uuid;

use super::cluster::{Cluster, context, is_ok, purchase, receive};

fn witness(cluster: &Cluster) -> InventoryClient {
    let client = cluster.client().with_witness();
    client.start_selling();
    client
}

async fn buys(client: &InventoryClient) -> bool {
    let sale = purchase(Uuid::now_v7(), "cup", 1);
    let outcome = client.purchase(&context(), &sale).await;
    outcome.is_ok_and(|outcome| is_ok(&outcome))
}

async fn restart(cluster: &mut Cluster, meanwhile: impl Fn(&Path)) {
    cluster
        .restart_all(async |cluster, at| {
            cluster.kill(at);
            meanwhile(cluster.data_of(at));
        })
        .await;
}

fn save(data: &Path) {
    let copy = data.with_extension("copy");
    let copied = Command::new("cp").arg("-a").args([data, &copy]).status();
    assert!(copied.unwrap().success());
}

fn put_back(data: &Path) {
    std::fs::remove_dir_all(data).unwrap();
    std::fs::rename(data.with_extension("copy"), data).unwrap();
}

/// Another client fills the log again, and `elections` further leaders follow, before the witness returns.
async fn assert_held_after_regrowth(raises_watermark: bool, elections: usize) {
    let mut cluster = Cluster::start().await;
    receive(&cluster.client(), "cup", 10).await;
    restart(&mut cluster, save).await;
    let first = witness(&cluster);
    until("the watermark", async || {
        let wanted = Watermark::new(raises_watermark.into());
        first.raise_watermark(&context(), wanted).await.unwrap();
        first.watermark(&context()).await.unwrap() == wanted
    })
    .await;
    assert!(buys(&first).await);
    let seen = first.position_to_store().unwrap();

    restart(&mut cluster, put_back).await;
    let other = cluster.client();
    for _ in 0..seen.index {
        receive(&other, "pen", 1).await;
    }
    for _ in 0..elections {
        restart(&mut cluster, |_| ()).await;
        receive(&cluster.client(), "pen", 1).await;
    }
    let second = witness(&cluster).with_deadline(Duration::from_secs(2));
    second.recall(Some(seen), 0);
    until("the loss to be noticed", async || {
        assert!(!buys(&second).await, "the cluster sold a unit again");
        second.lost_position().is_some()
    })
    .await;
    let unaware = cluster.client().with_deadline(Duration::from_millis(500));
    assert!(!buys(&unaware).await, "the hold applies to all clients");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_log_that_has_grown_again_in_the_same_term_sells_nothing() {
    assert_held_after_regrowth(false, 0).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_log_that_has_grown_again_and_has_later_leaders_sells_nothing() {
    assert_held_after_regrowth(true, 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_a_follower_nor_a_deposed_or_restarted_leader_holds_sales() {
    let mut cluster = Cluster::start().await;
    let client = witness(&cluster);
    receive(&client, "cup", 1_000).await;
    let all_buy = async || {
        let sales = (0..20).map(|_| buys(&client));
        let sold = futures_util::future::join_all(sales).await;
        assert_eq!(client.lost_position(), None);
        assert!(!sold.contains(&false));
    };
    all_buy().await;

    let deposed = cluster.leader().await;
    let pid = cluster.nodes[deposed].process.as_ref().unwrap().id();
    let signal = |name: &str| {
        let sent = Command::new("kill").args([name, &pid.to_string()]).status();
        assert!(sent.unwrap().success());
    };
    signal("-STOP");
    all_buy().await;
    let seen = json!([client.position_to_store().unwrap()]).to_string();
    signal("-CONT");
    for node in &cluster.nodes {
        let placement = node.http.get(paths::admin::PLACEMENT);
        let answer = placement.header(SEEN_HEADER.as_str(), &seen).await;
        assert!(!answer.text.contains("is_behind"), "{answer}");
    }
    all_buy().await;

    for _ in 0..2 {
        restart(&mut cluster, |_| ()).await;
        all_buy().await;
    }
    let garbage = cluster.at_leader().await.get(paths::admin::PLACEMENT);
    garbage.header(SEEN_HEADER.as_str(), "7").await.expect(400);
}
