//! The background task that records accepted orders: instances share the work, and a bad order does
//! not stop it.

use serde_json::json;
use test_support::{Shopper, until};

use super::running::{Running, guest_with, metrics_of};

/// The first key of the advisory locks on orders that an instance is recording.
const LOCK_KIND: i32 = 0x7265_636F;

async fn recorded(running: &Running) -> Vec<String> {
    let ids = sqlx::query_scalar("select id::text from shop_order order by id");
    ids.fetch_all(&mut running.sql().await).await.unwrap()
}

/// Creates an order that PostgreSQL lacks, because the instance crashed after the purchase.
async fn unrecorded_order(running: &Running) -> String {
    let mut orders = running
        .orders(Some("after-purchase"), &["--reconcile-after-ms", "3600000"])
        .await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    let request = shopper.checkout(json!({})).new_key();
    assert!(request.try_send().await.is_err(), "the instance died");
    orders.crashed().await;
    let page = running
        .inventory
        .unacknowledged(&super::running::context(), 0, 100, None)
        .await
        .unwrap();
    page.items.last().unwrap().id.uuid().to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_skips_orders_that_another_one_is_recording() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 10).await;
    let theirs = unrecorded_order(&running).await;
    let ours = unrecorded_order(&running).await;
    assert_ne!(theirs, ours);
    // Lock one order, as another instance would.
    let mut other = running.sql().await;
    let claim = sqlx::query("select pg_advisory_lock($1, hashtext($2))")
        .bind(LOCK_KIND)
        .bind(&theirs);
    claim.execute(&mut other).await.unwrap();
    let orders = running.orders(None, &["--reconcile-after-ms", "0"]).await;
    until("our order to be recorded", async || {
        recorded(&running).await == [ours.clone()]
    })
    .await;
    // The task continues with other orders and skips this one.
    let acknowledged = async || {
        let page = running
            .inventory
            .unacknowledged(&super::running::context(), 0, 100, None)
            .await
            .unwrap();
        page.items
            .iter()
            .map(|left| left.id.uuid().to_string())
            .collect::<Vec<_>>()
    };
    until("our order to be acknowledged", async || {
        acknowledged().await == [theirs.clone()]
    })
    .await;
    assert_eq!(recorded(&running).await.join(" "), ours);
    drop(other);
    until("both orders to be recorded", async || {
        recorded(&running).await.len() == 2
    })
    .await;
    drop(orders);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_postgresql_refuses_delays_no_other_and_is_not_lost() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    let orders = running.orders(None, &["--reconcile-after-ms", "0"]).await;
    let poisoned = async || {
        let metrics = metrics_of(&orders).await;
        let mut lines = metrics.lines();
        let count = lines.find_map(|line| line.strip_prefix("orders_poisoned_total "));
        count.unwrap().to_owned()
    };
    assert_eq!(poisoned().await, "0", "an alert needs the first increase");
    running
        .execute("alter table shop_order add constraint poison check (total_amount <> 6000)")
        .await;
    let mut shoppers = Vec::new();
    for nth in 0..12 {
        let shopper = guest_with(&orders, &[("LAMP", if nth == 5 { 3 } else { 1 })]).await;
        shoppers.push(shopper);
    }
    // Send the checkouts concurrently, so that several orders share an SQL commit with the bad one.
    let answers = futures_util::future::join_all(shoppers.iter().map(Shopper::check_out)).await;
    for (nth, (status, order)) in answers.iter().enumerate() {
        assert_eq!(*status, if nth == 5 { 202 } else { 201 }, "{nth}: {order}");
    }
    assert_eq!(recorded(&running).await.len(), 11);
    until("an error in the log and the metrics", async || {
        let is_logged = running
            .log()
            .await
            .contains("PostgreSQL refuses an accepted order");
        is_logged && poisoned().await != "0"
    })
    .await;
    running
        .execute("alter table shop_order drop constraint poison")
        .await;
    until("the refused order to be recorded", async || {
        recorded(&running).await.len() == 12
    })
    .await;
}
