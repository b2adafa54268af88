//! `orders` sells while PostgreSQL is stopped, also after a restart, and while it or Redis only reads.

use std::{process::Command, time::Duration};

use local_servers::{Postgres, free_port};
use serde_json::json;
use sqlx::Executor;
use test_support::{Client, eventually, until};

use super::running::{Running, guest_with, new_guest};

const PASSWORD: &str = "test";

/// Closes all connections, as an operator does.
pub(crate) fn stop(server: &mut Postgres) {
    let stopped = Command::new("kill")
        .args(["-INT", &server.child.id().to_string()])
        .status();
    assert!(stopped.unwrap().success());
    server.child.wait().unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_while_postgresql_is_stopped_does_not_close_the_region() {
    let mut running = Running::start().await;
    running.receive("MUG", "eu-1", 100).await;
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(
        folder.path(),
        std::os::unix::fs::PermissionsExt::from_mode(0o755),
    )
    .unwrap();
    let place = folder.path().join("server");
    let port = free_port().unwrap();
    let start = || Postgres::start(&place, port, PASSWORD, &place.with_extension("log")).unwrap();
    let mut server = start();
    running.timeout_scale = 1;
    running.database_url = server.url(PASSWORD, "postgres");
    let orders = running.orders(None, &[]).await;
    new_guest(&orders).buy(&[("MUG", 1)]).await;
    drop(orders);
    stop(&mut server);

    // This waits until the new process is ready.
    let orders = running.orders(None, &[]).await;
    let shopper = guest_with(&orders, &[("MUG", 2)]).await;
    let (status, order) = shopper.check_out().await;
    assert_eq!(status, 202, "{order}");

    let mut server = start();
    let path = format!("/v1/orders/{}", order["id"].as_str().unwrap());
    until("the recorded order", async || {
        shopper.get(&path).await.json()["status"] == "placed"
    })
    .await;
    assert_eq!(running.count("shop_order").await, 2);
    Client::new(orders.admin).get("/readyz").await.expect(200);
    stop(&mut server);
}

/// The region of the standby is lost, so its shoppers come to another one, which keeps their carts in
/// PostgreSQL.
#[tokio::test(flavor = "multi_thread")]
async fn shoppers_of_another_region_buy_while_commits_wait_for_a_lost_standby() {
    let mut running = Running::start().await;
    running.receive("MUG", "eu-1", 100).await;
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(
        folder.path(),
        std::os::unix::fs::PermissionsExt::from_mode(0o755),
    )
    .unwrap();
    let place = folder.path().join("server");
    let log = place.with_extension("log");
    let mut server = Postgres::start(&place, free_port().unwrap(), PASSWORD, &log).unwrap();
    running.timeout_scale = 1;
    running.database_url = server.url(PASSWORD, "postgres");
    let orders = running.orders_in("us", &running.redis_url, None, &[]).await;
    new_guest(&orders).buy(&[("MUG", 1)]).await;

    let mut sql = running.sql().await;
    let lose = "alter system set synchronous_standby_names = 'lost'";
    sql.execute(lose).await.unwrap();
    sql.execute("select pg_reload_conf()").await.unwrap();
    let mut writer = running.sql().await;
    let writing = tokio::spawn(async move {
        let write = "select pg_logical_emit_message(true, 'test', '')";
        while writer.execute(write).await.is_ok() {}
    });
    until("a commit that waits for the standby", async || {
        let waits = "select exists (select from pg_stat_activity where wait_event = 'SyncRep')";
        sqlx::query_scalar(waits).fetch_one(&mut sql).await.unwrap()
    })
    .await;
    let shopper = eventually("a cart that takes a line", async || {
        let shopper = new_guest(&orders);
        let line = json!({"sku": "MUG", "quantity": 2});
        let status = shopper.post("/v1/cart/add", line).await.status;
        (status == 200).then_some(shopper)
    })
    .await;
    let (status, order) = shopper.check_out().await;
    assert_eq!(status, 202, "{order}");

    writing.abort();
    let go_on = "alter system reset synchronous_standby_names";
    sql.execute(go_on).await.unwrap();
    sql.execute("select pg_reload_conf()").await.unwrap();
    let path = format!("/v1/orders/{}", order["id"].as_str().unwrap());
    until("the recorded order", async || {
        shopper.get(&path).await.json()["status"] == "placed"
    })
    .await;
    assert_eq!(running.count("shop_order").await, 2);
    stop(&mut server);
}

async fn limit_memory(running: &Running, bytes: u64) {
    let mut redis =
        storefront_service::connect_redis(&running.redis_url, Duration::from_secs(5)).unwrap();
    let limited: redis::RedisResult<()> = redis::cmd("CONFIG")
        .arg("SET")
        .arg("maxmemory")
        .arg(bytes)
        .query_async(&mut redis)
        .await;
    limited.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_redis_does_not_close_the_region() {
    let (running, orders) = Running::with_stock().await;
    // Redis answers reads, and refuses to write.
    limit_memory(&running, 1).await;
    let shopper = new_guest(&orders);
    shopper.buy(&[("MUG", 1)]).await;
    limit_memory(&running, 0).await;
    shopper.buy(&[("MUG", 2)]).await;
}
