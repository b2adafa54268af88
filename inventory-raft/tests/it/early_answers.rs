//! A client gets its outcome from the nearest node, before the leader's response arrives. The simulation checks
//! when a follower may commit.

use std::{
    fs,
    process::Command,
    time::{Duration, UNIX_EPOCH},
};

use fault_proxy::{Condition, Impairment};
use inventory_api::{Consistency, Stock, paths};
use serde_json::{Value, json};
use test_support::{eventually, until};
use uuid::Uuid;

use crate::{
    cluster::{Cluster, assert_sells_in_batch, context, receive, sku},
    links::{FAULT, distant, impair},
};

/// The request to a follower arrives long before the entry.
const ONE_WAY: Duration = Duration::from_millis(300);

/// A leader keeps its lease while a test delays or drops its messages.
const PATIENT: [&str; 2] = ["--election-ms", "4000"];

async fn local_stock(cluster: &Cluster, at: usize) -> u64 {
    let stock = cluster.ask::<Stock>(at, "/v1/stock/cup?consistency=local");
    stock.await.unwrap().on_hand()
}

/// Sends a request to the leader, and asks a follower for the same attempt. Returns the leader's body, and
/// the follower's if it has one.
async fn both_bodies(cluster: &Cluster, path: &str, body: Value) -> (Value, Option<Value>) {
    let attempt = Uuid::new_v4().to_string();
    let command = cluster.at_leader().await.post(path, body);
    let follower = &cluster.nodes[(cluster.leader().await + 1) % 3].http;
    let (early, by_leader) = tokio::join!(
        follower.get(&format!("{path}/{attempt}")),
        command.header("inventory-attempt", &attempt),
    );
    let early = (early.status == 200).then(|| early.json());
    (by_leader.expect(200).json(), early)
}

fn buy(cart: Uuid, name: &str, quantity: u32, allowances: &Value) -> Value {
    let lines = json!([{"sku": name, "quantity": quantity}]);
    let intent = json!({"buy": {"lines": lines, "memo": "bWVtbw==", "allowances": allowances}});
    let now_ms = UNIX_EPOCH.elapsed().unwrap().as_millis();
    json!({"cart": cart, "names": [cart], "has_key": true, "asked_at_ms": now_ms, "intent": intent})
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_that_only_a_follower_has_answered_survives_the_leader() {
    let (mut cluster, links) = distant(ONE_WAY, &PATIENT).await;
    let client = cluster.client_near(1);
    receive(&client, "cup", 5).await;
    cluster.level().await;
    let no_results = Condition {
        backward: Impairment {
            black_hole: true,
            ..Impairment::default()
        },
        ..Condition::default()
    };
    impair(&links, no_results, |link| link.from == 0);
    assert_sells_in_batch(&client, "cup").await;
    assert_eq!(local_stock(&cluster, 1).await, 4);
    assert_eq!(
        local_stock(&cluster, 0).await,
        5,
        "the leader has committed it"
    );
    cluster.kill(0);
    links.heal(FAULT);
    let stock = client
        .stock(&context(), &sku("cup"), Consistency::Linearizable)
        .await;
    assert_eq!(stock.unwrap().unwrap().on_hand(), 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_responds_as_the_leader_does_and_a_frozen_one_stops_no_sale() {
    let (cluster, _links) = distant(ONE_WAY, &PATIENT).await;
    let client = cluster.client_near(2).with_witness();
    client.start_selling();
    receive(&client, "cup", 5).await;

    let [sold, too_many, in_advance, closed] = [(); 4].map(|()| Uuid::now_v7());
    let none = json!([]);
    let allowance = json!([{"id": Uuid::now_v7(), "sku": "jug", "location": "eu-1", "units": 3}]);
    let checkouts = json!({"checkouts": [
        buy(sold, "cup", 1, &none),
        buy(too_many, "cup", 9, &none),
        buy(in_advance, "jug", 2, &allowance),
        {"cart": closed, "intent": {"close": {"ttl_ms": 60_000, "keeps_hold": false}}},
        {"cart": Uuid::now_v7(), "intent": "refuse"},
    ]});
    let lines = json!([{"sku": "cup", "quantity": 1}]);
    let batch = json!({"commands": [
        {"command": "purchase", "id": Uuid::now_v7(), "lines": lines},
        {"command": "confirm", "id": Uuid::now_v7()},
    ]});
    for (path, request) in [(paths::CHECKOUTS, checkouts), (paths::BATCH, batch)] {
        let (first, early) = both_bodies(&cluster, path, request.clone()).await;
        assert_eq!(early.as_ref(), Some(&first));
        let (repeated, early) = both_bodies(&cluster, path, request).await;
        assert_eq!(early.as_ref(), Some(&repeated));
        assert_ne!(first, repeated);
    }

    // Only the leader's response has a position, so the client still reads it after an early answer.
    let before = client.position_to_store().unwrap().index;
    assert_sells_in_batch(&client, "cup").await;
    until("the leader's position", async || {
        client.position_to_store().unwrap().index > before
    })
    .await;

    let nearest = cluster.nodes[2].process.as_ref().unwrap().id().to_string();
    assert!(
        Command::new("kill")
            .args(["-STOP", &nearest])
            .status()
            .unwrap()
            .success()
    );
    assert_sells_in_batch(&client, "cup").await;
    assert_eq!(local_stock(&cluster, 0).await, 1);
}

/// Slow tests.
mod nightly {
    use super::*;

    /// Only the leader knows that it has turned the purchase away.
    #[tokio::test(flavor = "multi_thread")]
    async fn no_follower_answers_for_a_full_leader() {
        let arguments = [PATIENT, ["--max-data-bytes", "30000000"]].concat();
        let (cluster, _links) = distant(ONE_WAY, &arguments).await;
        receive(&cluster.client(), "cup", 1_000).await;
        for at in 0..3 {
            fs::write(cluster.data_of(at).join("filler"), vec![1; 30_000_000]).unwrap();
        }
        let early = eventually("the leader to be full", async || {
            let checkouts = json!({"checkouts": [buy(Uuid::now_v7(), "cup", 1, &json!([]))]});
            let (by_leader, early) = both_bodies(&cluster, paths::CHECKOUTS, checkouts).await;
            (by_leader[0]["decision"] == "stale").then_some(early)
        });
        assert_eq!(early.await, None);
    }
}
