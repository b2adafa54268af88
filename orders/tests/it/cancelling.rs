//! A cancelled order returns its units and its money once, whichever process crashes.

use serde_json::json;
use sqlx::Executor;
use test_support::eventually;

use super::{
    requests::ask_for,
    running::{Running, as_owner, guest_with, new_guest},
    transitions::at_rest,
};

#[tokio::test(flavor = "multi_thread")]
async fn units_come_back_once_though_the_process_dies_at_every_step() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 2).await;
    running.receive("LAMP", "us-1", 3).await;
    let mut orders = running.orders(Some("after-transition"), &[]).await;
    let shopper = new_guest(&orders);
    let id = shopper.buy(&[("LAMP", 4)]).await;
    assert_eq!(running.stock("LAMP").await.on_hand(), 1);
    // The process crashes after the SQL commit, so the response is lost.
    assert!(
        ask_for(&shopper, &id, "cancel", json!({}))
            .try_send()
            .await
            .is_err()
    );
    orders.crashed().await;
    assert_eq!(
        running.stock("LAMP").await.on_hand(),
        1,
        "units come back after the SQL commit"
    );
    let sooner = "update order_effect set next_attempt_at = now() where done_at is null";
    for point in ["after-plan", "after-receipt", "after-receipt"] {
        let mut orders = running.orders(Some(point), &[]).await;
        orders.crashed().await;
        // Do not wait until the lease of the crashed process ends.
        running.execute(sooner).await;
    }
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let told = at_rest(&staff, &id).await;
    assert_eq!(told["order"]["status"], json!("cancelled"));
    assert_eq!(told["order"]["refunds"][0]["state"], json!("nothing_taken"));
    assert_eq!(
        running.on_hand("LAMP").await,
        [("eu-1".to_owned(), 2), ("us-1".to_owned(), 3)]
    );
    assert_eq!(
        running.stock("LAMP").await.totals.received,
        9,
        "5 at first, 4 again"
    );
    // A repeated cancellation at another process changes nothing.
    let shopper = shopper.at(orders.http);
    ask_for(&shopper, &id, "cancel", json!({}))
        .await
        .expect(200);
    let told = at_rest(&staff, &id).await;
    assert_eq!(told["version"].as_i64(), Some(2));
    assert_eq!(running.stock("LAMP").await.on_hand(), 5);
    let stranger = new_guest(&orders);
    ask_for(&stranger, &id, "cancel", json!({}))
        .await
        .expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_is_accepted_and_not_yet_recorded_can_be_called_off() {
    let running = Running::start().await;
    running.receive("MUG", "eu-1", 3).await;
    // The recovery does not record this order.
    let orders = running
        .orders(None, &["--reconcile-after-ms", "3600000"])
        .await;
    let shopper = guest_with(&orders, &[("MUG", 2)]).await;
    let mut sql = running.sql().await;
    // PostgreSQL responds, but cannot store an order.
    sql.execute("alter table shop_order rename to shop_order_elsewhere")
        .await
        .unwrap();
    let (status, order) = shopper.check_out().await;
    assert_eq!(status, 202, "{order}");
    assert_eq!(order["status"], json!("accepted"), "{order}");
    let cancel = format!("/v1/orders/{}/cancel", order["id"].as_str().unwrap());
    shopper.post(&cancel, json!({})).await.expect(500);
    sql.execute("alter table shop_order_elsewhere rename to shop_order")
        .await
        .unwrap();
    let done = eventually("`orders` to use PostgreSQL again", async || {
        let answer = shopper
            .post(&cancel, json!({"reason": "changed my mind"}))
            .await;
        (answer.status == 200).then_some(answer)
    })
    .await;
    assert_eq!(done.json()["status"], "cancelled");
    let staff = as_owner(&orders);
    at_rest(&staff, order["id"].as_str().unwrap()).await;
    assert_eq!(running.stock("MUG").await.on_hand(), 3);
    let events = running.until_events(2).await;
    let kinds: Vec<_> = events
        .iter()
        .map(|event| event["type"].as_str().unwrap())
        .collect();
    assert_eq!(
        kinds,
        ["orders.order-placed.v1", "orders.order-cancelled.v1"]
    );
    assert_eq!(events[1]["data"]["reason"], "changed my mind");
}
