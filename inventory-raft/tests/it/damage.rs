//! One node with damaged files cannot make the cluster sell a unit twice, and stops no other node.

use std::{fs, path::Path};

use inventory_api::{
    Accepted, AddLearnerRequest, AdminClient, MemberRequest, NodeStatus, paths::admin,
};
use test_support::{eventually, until};
use uuid::Uuid;

use super::cluster::{Cluster, context, is_ok, purchase, receive};

const LAMPS: u32 = 5;

/// Returns the number of successful purchases.
async fn buy_lamps(cluster: &Cluster, attempts: u32) -> u32 {
    let client = cluster.client();
    let mut sold = 0;
    for _ in 0..attempts {
        let order = purchase(Uuid::now_v7(), "lamp", 1);
        sold += u32::from(is_ok(&client.purchase(&context(), &order).await.unwrap()));
    }
    sold
}

async fn status(cluster: &Cluster, at: usize) -> NodeStatus {
    eventually("a status", async || cluster.ask(at, admin::STATUS).await).await
}

/// The leader and the two followers.
async fn roles(cluster: &Cluster) -> [usize; 3] {
    cluster.level().await;
    let leader = cluster.leader().await;
    [0, 1, 2].map(|after| (leader + after) % 3)
}

fn flip(path: &Path, at: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[at] ^= 0x10;
    fs::write(path, bytes).unwrap();
}

/// Follows the runbook.
async fn replace(cluster: &mut Cluster, at: usize) {
    let ctl = AdminClient::connect(cluster.addresses(), None).unwrap();
    let old = MemberRequest {
        id: cluster.nodes[at].id,
    };
    eventually("the removal", async || {
        ctl.post_to_leader::<Accepted>(admin::REMOVE, &old)
            .await
            .ok()
    })
    .await;
    fs::remove_dir_all(cluster.data_of(at)).unwrap();
    let id = 4;
    cluster.nodes[at].id = id;
    cluster.start_node(at);
    let learner = AddLearnerRequest {
        id,
        region: format!("r{id}"),
        client: cluster.nodes[at].client.clone(),
        raft: cluster.nodes[at].raft.clone(),
    };
    eventually("the new voter", async || {
        ctl.post_to_leader::<Accepted>(admin::MEMBERS, &learner)
            .await
            .ok()?;
        ctl.post_to_leader::<Accepted>(admin::PROMOTE, &MemberRequest { id })
            .await
            .ok()
    })
    .await;
}

/// Two nodes sell all lamps while the third is down. One of the two then gets the `damage`, which is
/// passed its log file and the offset of the sales in it. Together with the third node, it would
/// be a majority that knows of no sale.
async fn sells_each_lamp_once(is_killed: bool, damage: fn(&Path, usize)) {
    let mut cluster = Cluster::start().await;
    receive(&cluster.client(), "lamp", LAMPS).await;
    let [leader, damaged, behind] = roles(&cluster).await;
    let log = cluster.newest_file(damaged, "log", "wal");
    let before_sales = fs::read(&log).unwrap().len();
    cluster.kill(behind);
    assert_eq!(buy_lamps(&cluster, LAMPS).await, LAMPS);
    cluster.kill(leader);
    if is_killed {
        cluster.kill(damaged);
    } else {
        cluster.stop(damaged).await;
    }
    damage(&log, before_sales);
    let evidence = fs::read(&log).ok();
    cluster.start_node(behind);
    for _ in 0..2 {
        cluster.start_node(damaged);
        cluster.wait_for_failure(damaged).await;
        let said = cluster.errors_of(damaged);
        assert!(said.contains("docs/runbooks/damaged-node.md"), "{said}");
        assert_eq!(fs::read(&log).ok(), evidence);
    }
    cluster.start_node(leader);
    assert_eq!(buy_lamps(&cluster, 1).await, 0);
    replace(&mut cluster, damaged).await;
    cluster.level().await;
    cluster.kill(leader);
    assert_eq!(buy_lamps(&cluster, 1).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flipped_bit_in_a_length_sells_nothing_twice() {
    // A record has a type of 4 bytes, and then a big-endian length.
    sells_each_lamp_once(true, |log, sales| flip(log, sales + 5)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_log_sells_nothing_twice() {
    sells_each_lamp_once(true, |log, _| fs::remove_file(log).unwrap()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_copy_of_the_log_sells_nothing_twice() {
    sells_each_lamp_once(false, |log, sales| {
        fs::write(log, &fs::read(log).unwrap()[..sales]).unwrap();
    })
    .await;
}

/// Sells until the node `at` has purged entries that a node which is down now needs.
async fn purge_past_now(cluster: &Cluster, at: usize) {
    let now = status(cluster, at).await.last_log_index;
    until("a purge", async || {
        buy_lamps(cluster, 1).await;
        status(cluster, at).await.snapshot_index > now + 40
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_leader_writes_a_damaged_snapshot_again_for_a_follower() {
    let mut cluster = Cluster::with(&["--snapshot-every", "20"], false).await;
    receive(&cluster.client(), "lamp", 10_000).await;
    let damages: [fn(&Path); 3] = [
        |file| flip(file, fs::read(file).unwrap().len() / 2),
        |file| flip(file, 0),
        |file| fs::remove_file(file).unwrap(),
    ];
    for damage in damages {
        let [leader, behind, other] = roles(&cluster).await;
        cluster.kill(behind);
        purge_past_now(&cluster, leader).await;
        // The other node may lead by now.
        for at in [leader, other] {
            damage(&cluster.newest_file(at, "snapshots", "snapshot"));
        }
        cluster.start_node(behind);
        cluster.level().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_snapshot_is_repaired_after_a_clean_stop_and_refused_after_a_crash() {
    let mut cluster = Cluster::with(&["--snapshot-every", "20"], false).await;
    receive(&cluster.client(), "lamp", 10_000).await;
    let [_, at, _] = roles(&cluster).await;
    purge_past_now(&cluster, at).await;
    cluster.stop(at).await;
    flip(&cluster.newest_file(at, "snapshots", "snapshot"), 0);
    for _ in 0..2 {
        cluster.start_node(at);
        cluster.level().await;
        cluster.kill(at);
    }
    flip(&cluster.newest_file(at, "snapshots", "snapshot"), 200);
    cluster.start_node(at);
    cluster.wait_for_failure(at).await;
    let said = cluster.errors_of(at);
    assert!(said.contains("docs/runbooks/damaged-node.md"), "{said}");
    assert_eq!(buy_lamps(&cluster, 1).await, 1);
}
