//! A follower that missed many large batches catches up while clients continue to write.

use inventory_api::{
    BatchRequest, CommandRequest, InventoryClient, LineRequest, Memo, PurchaseRequest,
    ReceiveRequest,
};
use serde_json::Value;
use storefront_types::{CommandId, LocationId, Quantity};
use test_support::eventually;
use uuid::Uuid;

use super::cluster::{Cluster, context, is_ok, line, purchase, sku};

/// Each purchase has a memo and the names of 256 locations. A batch has about 1 MiB, and is one log
/// entry.
const PURCHASES: u64 = 80;
const MEMO_BYTES: usize = 3_900;

async fn send(client: &InventoryClient, commands: impl Iterator<Item = CommandRequest>) {
    let outcomes = client
        .batch(
            &context(),
            &BatchRequest {
                commands: commands.collect(),
            },
        )
        .await
        .unwrap();
    assert!(outcomes.iter().all(is_ok));
}

async fn buy(client: &InventoryClient, locations: &[LocationId]) {
    let purchase = |_| {
        let lines = vec![LineRequest {
            locations: locations.to_vec(),
            ..line("cup", 1)
        }];
        let memo = Some(Memo(vec![0; MEMO_BYTES].into()));
        CommandRequest::Purchase(PurchaseRequest {
            lines,
            memo,
            ..purchase(Uuid::now_v7(), "cup", 1)
        })
    };
    send(client, (0..PURCHASES).map(purchase)).await;
}

async fn a_follower_returns_after(batches: usize) {
    // On a busy machine, short election timeouts would change the leader often.
    let mut cluster = Cluster::with(&["--election-ms", "5000"], false).await;
    let client = cluster.client();
    let locations: Vec<LocationId> = (0..256)
        .map(|n| format!("{n:030}").parse().unwrap())
        .collect();
    let receive = |location: &LocationId| {
        let id = CommandId::new(Uuid::now_v7());
        let quantity = Quantity::new(1_000_000).unwrap();
        CommandRequest::Receive(ReceiveRequest {
            id,
            sku: sku("cup"),
            location: location.clone(),
            quantity,
        })
    };
    send(&client, locations.iter().map(receive)).await;
    let follower = (cluster.leader().await + 1) % 3;
    cluster.kill(follower);
    for _ in 0..batches {
        buy(&client, &locations).await;
    }
    cluster.start_node(follower);
    let sold = async |at: usize| {
        cluster
            .ask::<Value>(at, "/v1/stock/cup?consistency=local")
            .await?["totals"]["sold"]
            .as_u64()
    };
    eventually("the follower to catch up", async || {
        buy(&client, &locations).await;
        let behind = sold(follower).await?;
        let newest = sold(cluster.leader().await).await?;
        (behind + 2 * PURCHASES >= newest).then_some(())
    })
    .await;
}

/// More entries than one append request has.
#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_missed_large_entries_catches_up() {
    a_follower_returns_after(12).await;
}

mod nightly {
    /// More entries than the cache has. The leader has also taken snapshots.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_follower_that_missed_200_large_entries_catches_up() {
        super::a_follower_returns_after(200).await;
    }
}
