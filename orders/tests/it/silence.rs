//! A network failure between `orders` and PostgreSQL that drops all packets, so no connection is
//! closed and no call gets an answer.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use serde_json::json;
use sqlx::postgres::PgPoolOptions;
use storefront_service::database::{Pool, PoolLimits, ReturnLimit};
use test_support::ServiceProcess;
use tokio::{
    io::copy,
    net::{TcpListener, TcpStream},
    sync::watch,
    time::timeout,
};

use super::running::{Running, Shopper, answer, eventually};

/// Concurrent requests. This is more than an instance has connections to PostgreSQL.
const REQUESTS: usize = 40;

/// A TCP proxy between `orders` and PostgreSQL. A connection that was open during the failure stays
/// dead after it.
pub(crate) struct Proxy {
    address: SocketAddr,
    drops_packets: watch::Sender<bool>,
}

impl Proxy {
    /// Starts a proxy for the PostgreSQL server of `url`.
    pub(crate) async fn start(url: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let server = url
            .rsplit_once('@')
            .unwrap()
            .1
            .split_once('/')
            .unwrap()
            .0
            .to_owned();
        let (drops_packets, seen) = watch::channel(false);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, server.clone(), seen.clone()));
            }
        });
        Self {
            address,
            drops_packets,
        }
    }

    /// Replaces the server's address in the URL with the proxy's.
    pub(crate) fn url(&self, url: &str) -> String {
        let (front, rest) = url.rsplit_once('@').unwrap();
        format!(
            "{front}@{}/{}",
            self.address,
            rest.split_once('/').unwrap().1
        )
    }

    pub(crate) fn drop_packets(&self) {
        self.drops_packets.send_replace(true);
    }

    pub(crate) fn heal(&self) {
        self.drops_packets.send_replace(false);
    }
}

async fn forward(client: TcpStream, server: String, mut drops: watch::Receiver<bool>) {
    let server = TcpStream::connect(server).await.unwrap();
    let (mut client_in, mut client_out) = client.into_split();
    let (mut server_in, mut server_out) = server.into_split();
    tokio::select! {
        biased;
        // Keeps both connections open, but never reads or writes again.
        () = async { drop(drops.wait_for(|drops_packets| *drops_packets).await) } => {
            std::future::pending::<()>().await;
        }
        _ = copy(&mut client_in, &mut server_out) => {}
        _ = copy(&mut server_in, &mut client_out) => {}
    }
}

/// Sends concurrent requests that need PostgreSQL, and returns how many succeed.
async fn successes(shopper: &Shopper) -> usize {
    let send = async |_| {
        let request = shopper
            .http
            .get(format!("{}/v1/orders", shopper.base))
            .bearer_auth(&shopper.token);
        request
            .send()
            .await
            .is_ok_and(|answer| answer.status() == 200)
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
    eventually("all requests to succeed", async || {
        (successes(shopper).await == REQUESTS).then_some(())
    })
    .await;
}

/// Returns the metric that counts connections in use.
async fn busy(running: &Running, orders: &ServiceProcess) -> Option<f64> {
    let text = running
        .http
        .get(format!("{}/metrics", orders.admin_url()))
        .send()
        .await
        .ok()?
        .text()
        .await
        .ok()?;
    text.lines()
        .find_map(|line| line.strip_prefix("orders_database_connections_busy "))?
        .parse()
        .ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_network_failure_orders_are_recorded_and_the_pool_has_all_its_connections() {
    let mut running = Running::start().await;
    let direct = running.database_url.clone();
    let proxy = Proxy::start(&direct).await;
    running.timeout_scale = 1;
    running.database_url = proxy.url(&direct);
    running.receive("LAMP", "eu-1", 100).await;
    let orders = running.orders(None, &[]).await;
    running.database_url = direct;
    let shopper = Shopper::guest(&running, &orders);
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
    Shopper::guest(&running, &orders).fill(&[("LAMP", 1)]).await;
    proxy.heal();

    let mut sql = running.sql().await;
    eventually("the order to be recorded", async || {
        let recorded = sqlx::query_scalar::<_, i64>("select count(*) from shop_order")
            .fetch_one(&mut sql)
            .await
            .unwrap();
        (recorded == 2).then_some(())
    })
    .await;
    eventually("a checkout that PostgreSQL records at once", async || {
        shopper
            .post("/v1/cart/add", &json!({"sku": "LAMP", "quantity": 1}))
            .send()
            .await
            .ok()?;
        (shopper.check_out().await.0 == 201).then_some(())
    })
    .await;
    eventually("all connections to return to the pool", async || {
        (busy(&running, &orders).await? == 0.0).then_some(())
    })
    .await;
    all_succeed(&shopper).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_region_without_postgresql_and_the_inventory_starts_no_cart() {
    let mut running = Running::start().await;
    let proxy = Proxy::start(&running.database_url).await;
    running.timeout_scale = 1;
    running.database_url = proxy.url(&running.database_url);
    // Nothing listens on this port.
    running.inventory_address = "127.0.0.1:1".to_owned();
    let orders = running.orders(None, &[]).await;
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("LAMP", 1)]).await;
    proxy.drop_packets();
    let line = json!({"sku": "LAMP", "quantity": 1});
    eventually("a refusal of new carts", async || {
        let guest = Shopper::guest(&running, &orders);
        (guest
            .post("/v1/cart/add", &line)
            .send()
            .await
            .ok()?
            .status()
            == 503)
            .then_some(())
    })
    .await;
    let (status, cart) = answer(shopper.post("/v1/cart/add", &line)).await;
    assert_eq!(status, 200, "an older cart can change: {cart}");
    assert_eq!(shopper.check_out().await.0, 503);
    // An edge waits 4 s for a cart.
    let look = shopper
        .http
        .get(format!("{}/v1/cart", shopper.base))
        .bearer_auth(&shopper.token)
        .header("x-deadline-ms", "4000");
    let (status, cart) = answer(look).await;
    assert_eq!(
        status, 200,
        "the shopper cannot see the cart after a refused checkout: {cart}"
    );
}

/// `accounts`, `catalog` and `notifications` share this pool.
#[tokio::test(flavor = "multi_thread")]
async fn the_pool_of_the_other_services_replaces_connections_that_a_network_failure_left() {
    let direct = test_support::database("silence").await;
    let proxy = Proxy::start(&direct).await;
    let limits = PoolLimits {
        connections: 1,
        patience: Duration::from_secs(1),
        statement: None,
    };
    let pool = storefront_service::database::pool(&proxy.url(&direct), "test", limits).unwrap();
    let pool = Pool::from(pool);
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
    let proxy = Arc::new(Proxy::start(&direct).await);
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
    eventually("a free slot", async || {
        (pool.inner().size() == 0).then_some(())
    })
    .await;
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
