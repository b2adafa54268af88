//! An instance that lacks the shop's payment provider sells nothing.

use std::process::Command;

use serde_json::{Value, json};
use test_support::{Client, ServiceProcess, TestRedis, eventually, tools::succeed, until};

use super::{
    paying::{LONG_MS, Shop, key, order_of, pay, problem},
    requests::act,
    running::{Running, as_owner, guest_with},
};

/// Nothing listens there.
const NO_DATABASE: &str = "postgres://orders@127.0.0.1:1/orders";

async fn cannot_sell(orders: &ServiceProcess) -> Value {
    let report = Client::new(orders.http).get("/internal/v1/health").await;
    report.json()["cannot_sell"].take()
}

async fn check_out(orders: &ServiceProcess) -> (u16, Value) {
    let shopper = guest_with(orders, &[("LAMP", 1)]).await;
    shopper.check_out().await
}

async fn assert_refuses(orders: &ServiceProcess) {
    let refused = check_out(orders).await;
    assert_eq!(problem(&refused), (503, "unavailable"), "{}", refused.1);
    assert!(refused.1["detail"].to_string().contains("PAYMENTS"));
    until_reported(orders).await;
}

async fn until_reported(orders: &ServiceProcess) {
    eventually("a report that names the setting", async || {
        let reason = cannot_sell(orders).await;
        reason.as_str()?.contains("PAYMENTS").then_some(())
    })
    .await;
}

/// Leaves the stores as a release has left them.
async fn forget_provider(running: &Running) {
    running.execute("delete from shop_provider").await;
    let redis = redis::Client::open(running.redis_url.as_str()).unwrap();
    let mut redis = redis.get_multiplexed_async_connection().await.unwrap();
    let deleted = redis::AsyncCommands::del::<_, ()>(&mut redis, "shop-provider");
    deleted.await.unwrap();
}

fn command(running: &Running, action: &str) -> String {
    let mut orders = Command::new(env!("CARGO_BIN_EXE_orders"));
    orders.args(["payment-provider", action]);
    succeed(orders.env("DATABASE_URL", &running.database_url))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_without_the_provider_sells_to_nobody() {
    let (shop, correct) = Shop::open(10, LONG_MS).await;
    let running = &shop.running;
    let mut ada = shop.shopper(&correct, 1).await;
    let cart = ada.cart().await["id"].clone();
    let waiting = ada.checkout(json!({"cart_id": cart})).await.parts();
    assert_eq!(problem(&waiting), (402, "payment-action-required"));
    drop(correct);

    let wrong = running.orders(None, &[]).await;
    assert_refuses(&wrong).await;
    let bob = shop.shopper(&wrong, 1).await;
    let declined = pay(&bob, &key(), "pm_card_chargeDeclined").await.unwrap();
    assert_eq!(problem(&declined), (503, "unavailable"));
    let address = json!({"name": "Cy", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let order = json!({"delivery_address": address, "lines": [{"sku": "LAMP", "quantity": 1}]});
    let by_phone = as_owner(&wrong).post("orders", order).new_key();
    assert_eq!(problem(&by_phone.await.parts()), (503, "unavailable"));
    ada = ada.at(wrong.http);
    let again = ada.checkout(json!({"cart_id": cart})).await.parts();
    assert_eq!(problem(&again), (503, "unavailable"));
    let stock = running.stock("LAMP").await;
    assert_eq!(stock.on_hand(), 10);
    assert_eq!(stock.reserved(), 1, "Ada can still pay");
    let job = wrong.run_job("payment-provider").await;
    assert!(job["error"].to_string().contains("PAYMENTS=stripe"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_without_the_provider_leaves_refunds_to_the_others() {
    let (shop, correct) = Shop::open(10, LONG_MS).await;
    let running = &shop.running;
    let ada = shop.shopper(&correct, 1).await;
    let bought = pay(&ada, &key(), "pm_card_visa").await.unwrap();
    let order = order_of(&bought);
    shop.comes_to(order, "captured").await;
    drop(correct);
    let wrong = running.orders(None, &[]).await;
    let staff = as_owner(&wrong);
    act(&staff, order, "cancel", json!({}))
        .key("1")
        .await
        .expect(200);
    let mut sql = running.sql().await;
    let is_done: bool = eventually("an attempt to refund", async || {
        let tried = sqlx::query_scalar(
            "select done_at is not null from order_effect where kind = 'refund' and (done_at is not null or last_error is not null)",
        );
        tried.fetch_optional(&mut sql).await.unwrap()
    })
    .await;
    assert!(!is_done);
    drop(wrong);
    let correct = shop.orders(None).await;
    let staff = as_owner(&correct);
    until("the refund", async || {
        let shown = staff.get(&format!("orders/{order}")).await.json();
        shown["order"]["refunds"][0]["state"] == "done"
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_setting_switches_payments_on_and_only_a_command_switches_them_off() {
    let mut shop = Shop::at_the_sandbox(10).await;
    shop.hold_ms = LONG_MS;
    let running = &shop.running;
    let first = running.orders(None, &[]).await;
    assert_eq!(check_out(&first).await.0, 201);
    for _ in 0..2 {
        let second = shop.orders(None).await;
        let ada = shop.shopper(&second, 1).await;
        order_of(&pay(&ada, &key(), "pm_card_visa").await.unwrap());
        until_reported(&first).await;
        assert_refuses(&first).await;
        assert_eq!(command(running, "show"), "stripe\n");

        command(running, "remove");
        for orders in [&second, &first] {
            orders.run_job("payment-provider").await;
        }
        assert_eq!(command(running, "show"), "none\n");
        assert_eq!(check_out(&first).await.0, 201);
        until("a report without the problem", async || {
            cannot_sell(&first).await.is_null()
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn without_postgresql_only_the_correct_instance_sells() {
    let (mut shop, orders) = Shop::open(10, LONG_MS).await;
    shop.shopper(&orders, 1).await;
    orders.run_job("settings").await;
    drop(orders);
    shop.running.database_url = NO_DATABASE.to_owned();
    let wrong = shop.running.orders(None, &[]).await;
    assert_refuses(&wrong).await;
    let correct = shop.orders(None).await;
    let ada = shop.shopper(&correct, 1).await;
    let (status, order) = pay(&ada, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(status, 202, "{order}");
}

#[tokio::test(flavor = "multi_thread")]
async fn without_postgresql_another_region_shows_that_payments_are_on() {
    let mut shop = Shop::at_the_sandbox(10).await;
    let before = shop.running.orders(None, &[]).await;
    assert_eq!(check_out(&before).await.0, 201);
    drop(before);
    let folder = tempfile::tempdir().unwrap();
    let redis = TestRedis::start(folder.path());
    let flags = shop.provider.flags();
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let url = redis.url();
    let us = shop.running.orders_in("us", &url, None, &flags).await;
    shop.running.database_url = NO_DATABASE.to_owned();
    let peers = ["--orders", &us.http.to_string()];
    let eu = shop.running.orders(None, &peers).await;
    assert_refuses(&eu).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_payments_of_an_upgraded_shop_show_its_provider() {
    let (mut shop, orders) = Shop::open(10, LONG_MS).await;
    let ada = shop.shopper(&orders, 1).await;
    order_of(&pay(&ada, &key(), "pm_card_visa").await.unwrap());
    drop(orders);
    let url = shop.running.database_url.clone();
    for database in [NO_DATABASE, &url] {
        forget_provider(&shop.running).await;
        shop.running.database_url = database.to_owned();
        let wrong = shop.running.orders(None, &[]).await;
        assert_refuses(&wrong).await;
        shop.running.database_url.clone_from(&url);
    }

    // This shop has sold without its provider for a month.
    let running = &shop.running;
    forget_provider(running).await;
    let age = "update payment set created_at = now() - interval '30 days'";
    running.execute(age).await;
    let orders = running.orders(None, &[]).await;
    assert_eq!(check_out(&orders).await.0, 201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_a_provider_is_upgraded_without_postgresql() {
    let (mut running, orders) = Running::with_stock().await;
    assert_eq!(check_out(&orders).await.0, 201);
    drop(orders);
    forget_provider(&running).await;
    running.database_url = NO_DATABASE.to_owned();
    // The silent region may have a provider.
    let unsure = running.orders(None, &["--orders", "127.0.0.1:1"]).await;
    assert_refuses(&unsure).await;
    drop(unsure);
    let orders = running.orders(None, &[]).await;
    assert_eq!(check_out(&orders).await.0, 202);
}
