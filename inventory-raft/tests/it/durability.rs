//! Successful commands survive kills, power cuts, full disks, failed syncs and incomplete records.

use std::{
    fs::{self, OpenOptions},
    io::Write,
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use disk_faults::Switch;
use inventory_api::Consistency;
use storefront_types::ReservationId;
use test_support::{eventually, until};
use tokio::task::JoinHandle;
use uuid::Uuid;

use super::cluster::{Cluster, assert_sells, context, is_ok, purchase, receive, sku};

/// Units of each SKU. No run sells all of them.
const UNITS: u32 = 1_000_000;

const SKUS: usize = 5;

/// Clients that buy one unit after another.
pub(crate) struct Buyers {
    stop: Arc<AtomicBool>,
    bought: Arc<Mutex<Vec<Uuid>>>,
    asked: Arc<AtomicUsize>,
    running: Vec<JoinHandle<()>>,
}

impl Buyers {
    pub(crate) async fn start(cluster: &Cluster) -> Self {
        for n in 0..SKUS {
            receive(&cluster.client(), &format!("sku-{n}"), UNITS).await;
        }
        let mut buyers = Self {
            stop: Arc::default(),
            bought: Arc::default(),
            asked: Arc::default(),
            running: Vec::new(),
        };
        for n in 0..8 {
            let new_client = cluster.clients();
            let stop = buyers.stop.clone();
            let bought = buyers.bought.clone();
            let asked = buyers.asked.clone();
            buyers.running.push(tokio::spawn(async move {
                let mut client = new_client();
                while !stop.load(Ordering::Relaxed) {
                    // A quarter of the buyers open a new connection for each purchase.
                    if n % 4 == 0 {
                        client = new_client();
                    }
                    let id = Uuid::now_v7();
                    asked.fetch_add(1, Ordering::Relaxed);
                    let outcome = client
                        .purchase(&context(), &purchase(id, &format!("sku-{}", n % SKUS), 1))
                        .await;
                    if outcome.is_ok_and(|outcome| is_ok(&outcome)) {
                        bought.lock().unwrap().push(id);
                    }
                }
            }));
        }
        buyers
    }

    /// Waits for `more` successful purchases.
    pub(crate) async fn buy(&self, more: usize) {
        let count = || self.bought.lock().unwrap().len();
        let before = count();
        until("purchases", async || count() >= before + more).await;
    }

    /// Stops the buyers. Checks that every successful purchase exists, and that the inventory sold
    /// nothing else. Returns the number of purchases without an outcome.
    pub(crate) async fn check(self, cluster: &Cluster) -> usize {
        self.stop.store(true, Ordering::Relaxed);
        for buyer in self.running {
            buyer.await.unwrap();
        }
        let client = cluster.client();
        let bought = self.bought.lock().unwrap().clone();
        for id in &bought {
            let found = client
                .reservation(&context(), ReservationId::new(*id))
                .await
                .unwrap();
            assert!(found.is_some(), "the successful purchase {id} is lost");
        }
        let mut sold = 0;
        for n in 0..SKUS {
            let name = sku(&format!("sku-{n}"));
            let stock = client
                .stock(&context(), &name, Consistency::Linearizable)
                .await
                .unwrap()
                .unwrap();
            assert_eq!(
                stock.totals.received - stock.totals.sold,
                stock.on_hand(),
                "{stock:?}"
            );
            sold += usize::try_from(stock.totals.sold).unwrap();
        }
        let asked = self.asked.load(Ordering::Relaxed);
        assert!(
            (bought.len()..=asked).contains(&sold),
            "{sold} sold, {} successful, {asked} sent",
            bought.len()
        );
        cluster.level().await;
        asked - bought.len()
    }
}

/// Number of kills. The nightly tests set more.
fn kills() -> usize {
    std::env::var("STOREFRONT_SOAK_KILLS")
        .ok()
        .and_then(|kills| kills.parse().ok())
        .unwrap_or(8)
}

#[tokio::test(flavor = "multi_thread")]
async fn kills_of_random_nodes_under_load_lose_no_purchase() {
    let mut cluster = Cluster::with(&["--snapshot-every", "300"], false).await;
    let buyers = Buyers::start(&cluster).await;
    for _ in 0..kills() {
        let random = Uuid::new_v4().into_bytes();
        buyers.buy(1 + usize::from(random[0]) / 4).await;
        tokio::time::sleep(Duration::from_micros(u64::from(random[1]) * 50)).await;
        let at = usize::from(random[2]) % 3;
        cluster.kill(at);
        if random[3].is_multiple_of(2) {
            buyers.buy(1).await;
        }
        cluster.start_node(at);
    }
    buyers.buy(1).await;
    buyers.check(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_power_cut_of_all_nodes_loses_no_purchase() {
    let mut cluster = Cluster::with(&["--snapshot-every", "300"], true).await;
    let buyers = Buyers::start(&cluster).await;
    let mut lost = 0;
    for _ in 0..kills() / 4 {
        buyers.buy(200).await;
        cluster
            .restart_all(async |cluster, at| lost += cluster.cut_power(at).writes)
            .await;
    }
    assert!(lost > 0, "no disk lost data, so the test proves nothing");
    buyers.buy(1).await;
    buyers.check(&cluster).await;
}

/// A leader sends entries to the followers before it has synced them itself. If it lost them and
/// led again in the same term, it would write other entries with the same indexes. The followers
/// would not notice.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_lost_unsynced_entries_does_not_reuse_their_indexes() {
    let mut cluster = Cluster::with(&[], true).await;
    let buyers = Buyers::start(&cluster).await;
    for _ in 0..kills() / 2 {
        buyers.buy(20).await;
        let at = cluster.leader().await;
        cluster.cut_power(at);
        // Restart it before the followers start an election.
        cluster.start_node(at);
    }
    buyers.buy(1).await;
    buyers.check(&cluster).await;
}

/// After a kill or a failed sync, the end of the log may exist only in the page cache. The
/// restarted node acknowledges those entries to its leader, so the next power cut must not take
/// them.
#[tokio::test(flavor = "multi_thread")]
async fn entries_that_survived_a_kill_or_a_failed_sync_survive_the_next_power_cut() {
    for fails_to_sync in [false, true] {
        let mut cluster = Cluster::with(&[], true).await;
        let client = cluster.client();
        receive(&client, "cup", 50).await;
        cluster.level().await;
        let leader = cluster.leader().await;
        let stopped = (leader + 1) % 3;
        let other = (leader + 2) % 3;
        let disk = cluster.nodes[stopped].disk.clone().unwrap();
        let switch = |on| {
            if fails_to_sync {
                disk.switch(Switch::SyncFails, on)
            } else {
                disk.switch(Switch::SyncLies, on)
            }
        };
        switch(true).unwrap();
        cluster.nodes[other]
            .disk
            .as_ref()
            .unwrap()
            .switch(Switch::SyncLies, true)
            .unwrap();
        let id = Uuid::now_v7();
        assert!(is_ok(
            &client
                .purchase(&context(), &purchase(id, "cup", 1))
                .await
                .unwrap()
        ));
        if fails_to_sync {
            cluster.wait_for_failure(stopped).await;
        } else {
            cluster.level().await;
            cluster.kill(stopped);
        }
        switch(false).unwrap();
        cluster.start_node(stopped);
        cluster.level().await;
        // The leader does not return, and the other follower loses the purchase.
        cluster.kill(leader);
        for at in [stopped, other] {
            cluster.cut_power(at);
        }
        for at in [stopped, other] {
            cluster.start_node(at);
        }
        let found = client
            .reservation(&context(), ReservationId::new(id))
            .await
            .unwrap();
        assert!(
            found.is_some(),
            "the power cut removed a successful purchase. A sync failed before: {fails_to_sync}"
        );
    }
}

/// Checks the other tests: on disks that do not sync, a power cut removes a successful purchase,
/// and the client notices.
#[tokio::test(flavor = "multi_thread")]
async fn a_power_cut_without_syncs_loses_purchases() {
    let mut cluster = Cluster::with(&[], true).await;
    let client = cluster.client();
    for node in &cluster.nodes {
        node.disk
            .as_ref()
            .unwrap()
            .switch(Switch::SyncLies, true)
            .unwrap();
    }
    receive(&client, "cup", 50).await;
    let id = Uuid::now_v7();
    assert!(is_ok(
        &client
            .purchase(&context(), &purchase(id, "cup", 1))
            .await
            .unwrap()
    ));
    cluster
        .restart_all(async |cluster, at| _ = cluster.cut_power(at))
        .await;
    let found = client
        .reservation(&context(), ReservationId::new(id))
        .await
        .unwrap();
    assert!(
        found.is_none(),
        "the power cut removed nothing, so the other tests would not notice a lost purchase"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_disk_is_full_or_fails_to_sync_stops_and_comes_back() {
    let mut cluster = Cluster::with(&[], true).await;
    let buyers = Buyers::start(&cluster).await;
    for fails_to_sync in [true, false] {
        for victim in ["follower", "leader"] {
            buyers.buy(20).await;
            let leader = cluster.leader().await;
            let at = if victim == "leader" {
                leader
            } else {
                (leader + 1) % 3
            };
            let disk = cluster.nodes[at].disk.clone().unwrap();
            let switch = |on| {
                if fails_to_sync {
                    disk.switch(Switch::SyncFails, on)
                } else {
                    disk.switch(Switch::Full, on)
                }
            };
            switch(true).unwrap();
            cluster.wait_for_failure(at).await;
            buyers.buy(20).await;
            switch(false).unwrap();
            cluster.start_node(at);
        }
    }
    buyers.buy(20).await;
    cluster
        .restart_all(async |cluster, at| _ = cluster.cut_power(at))
        .await;
    buyers.buy(1).await;
    buyers.check(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_removes_an_incomplete_record_at_the_end_of_its_log() {
    let mut cluster = Cluster::start().await;
    let buyers = Buyers::start(&cluster).await;
    for torn in [Torn::Begun, Torn::Cut, Torn::Zeros] {
        buyers.buy(30).await;
        let at = cluster.leader().await;
        cluster.kill(at);
        append(&cluster.newest_file(at, "log", "wal"), |log| match torn {
            Torn::Begun => vec![0; 3],
            // Every log file begins with a state record. Write it again without its last byte.
            Torn::Cut => log[..SHORTEST_STATE_RECORD - 1].to_vec(),
            Torn::Zeros => vec![0; 200],
        });
        cluster.start_node(at);
        // Stop another node, so that the cluster needs this one.
        let other = (at + 1) % 3;
        cluster.kill(other);
        buyers.buy(10).await;
        cluster.start_node(other);
    }
    buyers.check(&cluster).await;
}

/// Size of the shortest state record. It has no vote and no entry.
const SHORTEST_STATE_RECORD: usize = 18;

enum Torn {
    Begun,
    Cut,
    Zeros,
}

fn append(path: &Path, bytes: impl FnOnce(&[u8]) -> Vec<u8>) {
    let bytes = bytes(&fs::read(path).unwrap());
    OpenOptions::new()
        .append(true)
        .open(path)
        .unwrap()
        .write_all(&bytes)
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_a_damaged_log_does_not_start_and_the_others_continue() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "cup", 5).await;
    let at = cluster.leader().await;
    cluster.kill(at);
    append(&cluster.newest_file(at, "log", "wal"), |_| vec![0xab; 57]);
    cluster.start_node(at);
    cluster.wait_for_failure(at).await;
    let said = cluster.errors_of(at);
    assert!(
        said.contains("cannot read the log") && said.contains("under a new id"),
        "{said}"
    );
    assert_sells(&client, "cup", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolling_restart_under_load_loses_no_request() {
    let mut cluster = Cluster::start().await;
    let buyers = Buyers::start(&cluster).await;
    for at in 0..3 {
        buyers.buy(20).await;
        cluster.stop(at).await;
        buyers.buy(5).await;
        cluster.start_node(at);
        eventually("the node to serve", async || {
            cluster.view(at).await.filter(|view| view.leader.is_some())
        })
        .await;
    }
    buyers.buy(20).await;
    assert_eq!(
        buyers.check(&cluster).await,
        0,
        "purchases without an outcome"
    );
}
