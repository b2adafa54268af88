//! The inventory's clock is far from those of `orders` and PostgreSQL.

use serde_json::json;
use test_support::until;
use time::{Duration, OffsetDateTime};

use super::{
    nodes::Nodes,
    rewind::{copy, reconcile, until_acknowledged},
    running::{Running, context, guest_with, new_guest},
};

#[tokio::test(flavor = "multi_thread")]
async fn while_the_logs_clock_is_ahead_orders_are_recovered_and_shoppers_buy_again() {
    let mut running = Running::start().await;
    let _nodes = Nodes::start(&mut running, 1).await;
    Nodes::jump_ahead_and_back(&running).await;
    let mut crashing = running.orders(Some("after-purchase"), &[]).await;
    let shopper = guest_with(&crashing, &[("LAMP", 1)]).await;
    let checkout = shopper.checkout(json!({})).new_key();
    assert!(checkout.try_send().await.is_err());
    crashing.crashed().await;
    assert_eq!(running.count("shop_order").await, 0);

    let orders = running.orders(None, &[]).await;
    running.until_count("shop_order", 1).await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    let outdated = shopper.checkout(json!({"quote_id": "outdated"}));
    outdated.key("k").await.expect(409).has("price-changed");
    shopper.cart().await;
    shopper.checkout(json!({})).key("k").await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_from_the_future_does_not_put_later_sales_on_sale_again() {
    let mut running = Running::start().await;
    let _nodes = Nodes::start(&mut running, 1).await;
    Nodes::jump_ahead_and_back(&running).await;
    let orders = running.orders(None, &[]).await;
    until("a watermark", async || {
        let watermark = running.inventory.watermark(&context()).await;
        watermark.unwrap().at_ms > 0
    })
    .await;
    let snapshot = running.save_inventory().await;
    new_guest(&orders).buy(&[("LAMP", 2)]).await;
    drop(orders);

    running.restore_inventory(snapshot).await;
    let orders = running.orders(None, &[]).await;
    running.execute("select pg_current_xact_id()").await;
    let checkpoint = "rewind_guard where checked_until > (select max(recorded_at) from shop_order)";
    running.until_count(checkpoint, 1).await;
    orders.run_job("rewind").await;
    reconcile(&running).await;
    assert_eq!(running.stock("LAMP").await.available(), 3);
    new_guest(&orders).buy(&[("LAMP", 1)]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_postgresql_lost_returns_although_the_logs_clock_is_behind() {
    let mut running = Running::start().await;
    Nodes::write_clock(&running, Duration::minutes(-20));
    let _nodes = Nodes::start(&mut running, 1).await;
    let orders = running.orders(None, &[]).await;
    let first = new_guest(&orders).buy(&[("MUG", 1)]).await;
    let found = running
        .inventory
        .reservation(&context(), first.parse().unwrap())
        .await;
    let stamp = found.unwrap().unwrap().changes[0].at;
    assert!(stamp < OffsetDateTime::now_utc() - Duration::minutes(19));
    let checkpoint = "rewind_guard where checked_until > (select max(recorded_at) from shop_order) + interval '1 second'";
    until("a later checkpoint", async || {
        running.execute("select pg_current_xact_id()").await;
        running.count(checkpoint).await == 1
    })
    .await;
    drop(orders);
    let old_state = copy(&running).await;
    let orders = running.orders(None, &[]).await;
    let lost = new_guest(&orders).buy(&[("LAMP", 1)]).await;
    until_acknowledged(&running, &lost).await;
    drop(orders);

    running.database_url = old_state;
    let _orders = running.orders(None, &[]).await;
    until("the comparison", async || {
        running
            .count("rewind_guard where is_compared_with_inventory()")
            .await
            == 1
    })
    .await;
    assert_eq!(
        running
            .count(&format!("shop_order where id = '{lost}'"))
            .await,
        1
    );
}
