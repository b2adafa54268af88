//! Many shoppers at once share requests to the inventory, and each gets an outcome of their own.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use orders_api::{OrdersToTell, paths};
use serde_json::{Value, json};
use uuid::Uuid;

use super::running::{Running, new_guest};

#[tokio::test(flavor = "multi_thread")]
async fn each_of_many_shoppers_gets_their_own_outcome_and_the_same_one_again() {
    let (running, orders) = Running::with_stock().await;
    let units = u32::try_from(running.stock("MUG").await.available()).unwrap();
    let mut shoppers = Vec::new();
    // Every second one wants more than there is.
    for nth in 0..16 {
        let shopper = new_guest(&orders);
        let wanted = if nth % 2 == 0 { 1 } else { units + 20 };
        shopper.fill(&[("MUG", wanted)]).await;
        shoppers.push((shopper, Uuid::new_v4().to_string()));
    }
    running.receive("MUG", "eu-1", 8).await;
    let all_at_once = async || -> Vec<(u16, Value)> {
        let requests = shoppers
            .iter()
            .map(async |(shopper, key)| shopper.checkout(json!({})).key(key).await.parts());
        join_all(requests).await
    };
    let first = all_at_once().await;
    let again = all_at_once().await;
    for (nth, ((status, body), (repeated, same))) in first.iter().zip(&again).enumerate() {
        assert_eq!(*status, if nth % 2 == 0 { 201 } else { 409 }, "{body}");
        assert_eq!(repeated, status, "{same}");
        assert_eq!(same["id"], body["id"]);
    }
    let ids: BTreeSet<_> = first
        .iter()
        .filter_map(|(_, body)| body["id"].as_str())
        .collect();
    assert_eq!(ids.len(), 8);
    assert_eq!(running.stock("MUG").await.available(), u64::from(units));
    let cart = shoppers[0].0.cart().await;
    assert_eq!(cart["lines"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_of_messages_gets_its_orders_with_one_request() {
    let (running, orders) = Running::with_stock().await;
    let shopper = new_guest(&orders);
    let mut ids = Vec::new();
    for _ in 0..3 {
        ids.push(shopper.buy(&[("MUG", 1)]).await);
    }
    let browser = sqlx::query(
        "insert into order_browser (order_id, endpoint, p256dh, auth) values ($1::uuid, 'https://push.example', 'k', 'a')",
    );
    let mut sql = running.sql().await;
    browser.bind(&ids[1]).execute(&mut sql).await.unwrap();

    let request = json!({"ids": [ids[0], Uuid::new_v4()], "if_with_browsers": [ids[1], ids[2]]});
    let found: OrdersToTell = shopper.post(paths::ORDERS_TO_TELL, request).await.parse();
    let read = found
        .orders
        .iter()
        .map(|one| one.detail.order.id.to_string());
    let read: BTreeSet<String> = read.collect();
    assert_eq!(read, ids[..2].iter().cloned().collect::<BTreeSet<_>>());
    assert_eq!(json!(found.without_browsers), json!([ids[2]]));
}
