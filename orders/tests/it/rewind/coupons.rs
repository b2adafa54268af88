//! Whichever store loses a change of a discount's limit, the uses left follow the stored limit.

use test_support::{ServiceProcess, until};

use super::{copy, reconcile, until_acknowledged};
use crate::{
    coupon_limits::{cancel, left, redeem, set_limit},
    paying::{LONG_MS, Shop},
    quotes::winter,
    running::as_owner,
};

/// Stops `orders`, and returns the URL of a copy of its database.
async fn back_up(shop: &Shop, orders: ServiceProcess) -> String {
    orders.settle().await;
    orders.run_job("rewind").await;
    drop(orders);
    copy(&shop.running).await
}

/// Loses one more use with everything since the backup. Its order shows the loss, whatever the
/// watermark is.
async fn redeem_and_rewind(shop: &mut Shop, orders: ServiceProcess, url: String) -> ServiceProcess {
    let lost = redeem(shop, &orders).await;
    until_acknowledged(&shop.running, &lost).await;
    drop(orders);
    shop.running.database_url = url;
    let orders = shop.orders(None).await;
    let running = &shop.running;
    let has_loss = async || running.count("database_loss").await > 0;
    until("the comparison", has_loss).await;
    running.until_count("order_to_hold", 0).await;
    orders
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_raise_and_a_repeated_cancellation_count_once() {
    let (mut shop, orders) = Shop::open(100, LONG_MS).await;
    winter(&orders, 4).await;
    let first = redeem(&shop, &orders).await;
    let path = format!("orders/{first}");
    let staff = as_owner(&orders);
    let is_paid = async || staff.get(&path).await.json()["is_paid"] == true;
    until("the payment", is_paid).await;
    let backup = back_up(&shop, orders).await;

    let orders = shop.orders(None).await;
    set_limit(&orders, 10).await;
    cancel(&orders, &first).await;
    assert_eq!(left(&shop.running, &orders).await, 10);

    let orders = redeem_and_rewind(&mut shop, orders, backup).await;
    assert_eq!(left(&shop.running, &orders).await, 2, "2 uses of 4");
    set_limit(&orders, 10).await;
    assert_eq!(left(&shop.running, &orders).await, 8, "2 uses of 10");
    cancel(&orders, &first).await;
    assert_eq!(left(&shop.running, &orders).await, 9, "1 use of 10");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_discount_keeps_its_uses_when_staff_create_it_again() {
    let (mut shop, orders) = Shop::open(100, LONG_MS).await;
    let backup = back_up(&shop, orders).await;
    let orders = shop.orders(None).await;
    winter(&orders, 5).await;

    let orders = redeem_and_rewind(&mut shop, orders, backup).await;
    winter(&orders, 5).await;
    assert_eq!(left(&shop.running, &orders).await, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_used_discount_without_its_row_gets_no_uses_before_the_comparison() {
    let (shop, orders) = Shop::open(100, LONG_MS).await;
    winter(&orders, 5).await;
    let order = redeem(&shop, &orders).await;
    until_acknowledged(&shop.running, &order).await;
    let never = "create or replace function is_compared_with_inventory() returns boolean language sql as 'select false'";
    shop.running.execute(never).await;
    shop.running.execute("delete from coupon_stock").await;
    assert_eq!(left(&shop.running, &orders).await, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_inventory_gets_a_lowered_limit_that_the_stock_history_lacks() {
    let (mut shop, orders) = Shop::open(100, LONG_MS).await;
    winter(&orders, 10).await;
    assert_eq!(left(&shop.running, &orders).await, 10);
    let snapshot = shop.running.save_inventory().await;
    let order = redeem(&shop, &orders).await;
    until_acknowledged(&shop.running, &order).await;
    set_limit(&orders, 3).await;
    assert_eq!(left(&shop.running, &orders).await, 2);
    drop(orders);

    let uncopied = "delete from stock_movement where movement ->> 'kind' = 'adjusted'";
    shop.running.execute(uncopied).await;
    shop.running.restore_inventory(snapshot).await;
    reconcile(&shop.running).await;
    let orders = shop.orders(None).await;
    assert_eq!(left(&shop.running, &orders).await, 2);
}
