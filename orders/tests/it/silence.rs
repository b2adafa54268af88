//! A network failure between `orders` and PostgreSQL that drops all packets, so no connection is
//! closed and no call gets an answer.

use std::{sync::Arc, time::Duration};

use serde_json::json;
use sqlx::postgres::PgPoolOptions;
use storefront_service::database::{Pool, PoolLimits, ReturnLimit, service_pool};
use test_support::{Client, Proxy, ServiceProcess, Shopper, eventually, until};
use tokio::{sync::Semaphore, time::timeout};

use super::running::{Running, guest_with, new_guest};

/// Concurrent requests. This is more than an instance has connections to PostgreSQL.
const REQUESTS: usize = 40;

/// Sends concurrent requests that need PostgreSQL, and returns how many succeed.
async fn successes(shopper: &Shopper) -> usize {
    let send = async |_| {
        let request = shopper.get("/v1/orders");
        request
            .try_send()
            .await
            .is_ok_and(|answer| answer.status == 200)
    };
    futures_util::future::join_all((0..REQUESTS).map(send))
        .await
        .into_iter()
        .filter(|is_success| *is_success)
        .count()
}

/// Waits until all concurrent requests succeed. On a busy machine, the service may reject some at
/// first.
async fn all_succeed(shopper: &Shopper) {
    until("all requests to succeed", async || {
        successes(shopper).await == REQUESTS
    })
    .await;
}

/// Returns the metric that counts connections in use.
async fn busy(orders: &ServiceProcess) -> Option<f64> {
    let metrics = Client::new(orders.admin)
        .get("/metrics")
        .try_send()
        .await
        .ok()?;
    metrics
        .text
        .lines()
        .find_map(|line| line.strip_prefix("orders_database_connections_busy "))?
        .parse()
        .ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_network_failure_orders_are_recorded_and_the_pool_has_all_its_connections() {
    let mut running = Running::start().await;
    let direct = running.database_url.clone();
    let proxy = Proxy::to(&direct).await;
    running.timeout_scale = 1;
    running.database_url = proxy.url(&direct);
    running.receive("LAMP", "eu-1", 100).await;
    let orders = running.orders(None, &[]).await;
    running.database_url = direct;
    let shopper = new_guest(&orders);
    shopper.buy(&[("LAMP", 1)]).await;
    all_succeed(&shopper).await;
    shopper.fill(&[("LAMP", 1)]).await;

    proxy.drop_packets();
    // These requests use up the pool, because their connections wait for answers that never come.
    assert_eq!(successes(&shopper).await, 0);
    let (status, accepted) = shopper.check_out().await;
    assert_eq!(
        status, 202,
        "the checkout works without PostgreSQL: {accepted}"
    );
    new_guest(&orders).fill(&[("LAMP", 1)]).await;
    proxy.heal();

    running.until_count("shop_order", 2).await;
    eventually("a checkout that PostgreSQL records at once", async || {
        shopper
            .post("/v1/cart/add", json!({"sku": "LAMP", "quantity": 1}))
            .try_send()
            .await
            .ok()?;
        (shopper.check_out().await.0 == 201).then_some(())
    })
    .await;
    eventually("all connections to return to the pool", async || {
        (busy(&orders).await? == 0.0).then_some(())
    })
    .await;
    all_succeed(&shopper).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_region_without_postgresql_and_the_inventory_keeps_its_carts() {
    let mut running = Running::start().await;
    let proxy = Proxy::to(&running.database_url).await;
    running.timeout_scale = 1;
    running.database_url = proxy.url(&running.database_url);
    // Nothing listens on this port.
    running.inventory_address = "127.0.0.1:1".to_owned();
    let orders = running.orders(None, &[]).await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    proxy.drop_packets();
    let line = json!({"sku": "LAMP", "quantity": 1});
    let (status, cart) = shopper.post("/v1/cart/add", &line).await.parts();
    assert_eq!(status, 200, "an older cart can change: {cart}");
    assert_eq!(shopper.check_out().await.0, 503);
    // An edge waits 4 s for a cart.
    let look = shopper.get("/v1/cart").header("x-deadline-ms", "4000");
    let (status, cart) = look.await.parts();
    assert_eq!(
        status, 200,
        "the shopper cannot see the cart after a refused checkout: {cart}"
    );
}

/// `accounts`, `catalog` and `notifications` share this pool.
#[tokio::test(flavor = "multi_thread")]
async fn the_pool_of_the_other_services_replaces_connections_that_a_network_failure_left() {
    let direct = test_support::database("silence").await;
    let proxy = Proxy::to(&direct).await;
    let limits = PoolLimits {
        connections: 1,
        patience: Duration::from_secs(1),
        statement: None,
    };
    let pool = service_pool(&proxy.url(&direct), "test", limits, &[]).unwrap();
    let ask = async || sqlx::query("select 1").execute(&pool).await;
    ask().await.unwrap();
    // Without its probes, PostgreSQL would keep the locks of the abandoned session for two hours.
    let probes = sqlx::query_scalar("show tcp_keepalives_idle");
    let first_probe_s: String = probes.fetch_one(&pool).await.unwrap();
    assert_eq!(first_probe_s, "5");

    proxy.drop_packets();
    let given_up = timeout(Duration::from_millis(100), ask()).await;
    assert!(given_up.is_err(), "{given_up:?}");
    proxy.heal();
    eventually("a new connection", async || ask().await.ok()).await;
}

/// sqlx pings a returning connection after the hooks of its pool. The network fails between them.
#[tokio::test(flavor = "multi_thread")]
async fn a_connection_that_dies_while_it_returns_frees_its_slot() {
    let direct = test_support::database("returning").await;
    let proxy = Arc::new(Proxy::to(&direct).await);
    let failing = proxy.clone();
    let pool = PgPoolOptions::new()
        .max_connections(1)
        .after_release(move |_, _| {
            failing.drop_packets();
            Box::pin(async { Ok(true) })
        })
        .connect_lazy(&proxy.url(&direct))
        .unwrap();
    let limit = ReturnLimit {
        timeout: Duration::from_millis(100),
        metric: None,
    };
    let pool = Pool::new(pool, limit);
    pool.begin().await.unwrap().commit().await.unwrap();
    until("a free slot", async || pool.inner().size() == 0).await;
}

/// A starved server finishes the first handshake after its caller has given up, and no later one.
#[tokio::test(flavor = "multi_thread")]
async fn a_pool_keeps_a_connection_whose_handshake_outlasts_the_acquire_timeout() {
    let direct = test_support::database("late_handshake").await;
    let server = Proxy::to(&direct).await.address;
    let handshakes = Arc::new(Semaphore::new(0));
    let waiting = handshakes.clone();
    let starved = Proxy::resolving(move || {
        let waiting = waiting.clone();
        async move {
            waiting.acquire().await.ok()?.forget();
            Some(server.to_string())
        }
    });
    let limits = PoolLimits {
        connections: 4,
        patience: Duration::from_millis(200),
        statement: None,
    };
    let pool = service_pool(&starved.await.url(&direct), "test", limits, &[]).unwrap();
    let ask = async || sqlx::query("select 1").execute(&pool).await;
    let given_up = ask().await;
    assert!(
        matches!(given_up, Err(sqlx::Error::PoolTimedOut)),
        "{given_up:?}"
    );
    handshakes.add_permits(1);
    eventually("the first connection", async || ask().await.ok()).await;
}

/// On a starved machine, each handshake takes longer than a request may wait.
#[tokio::test(flavor = "multi_thread")]
async fn a_migration_gets_a_connection_that_the_pool_would_abandon() {
    let url = test_support::database("starved").await;
    let limits = PoolLimits {
        connections: 1,
        patience: Duration::ZERO,
        statement: None,
    };
    let pool = storefront_service::database::pool(&url, "test", limits).unwrap();
    assert!(pool.acquire().await.is_err());
    let migrations = sqlx::migrate::Migrator::with_migrations(Vec::new());
    let migrated = storefront_service::database::migrate(&pool, migrations).await;
    assert!(migrated.is_ok(), "{migrated:?}");
}
