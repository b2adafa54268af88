//! Two Redis servers under a real Sentinel, behind one address that leads to the primary.

use std::{fs, path::Path, time::Duration};

use local_servers::{free_port, guarded};
use redis::FromRedisValue;
use test_support::{Proxy, Shopper, TestRedis, TestServer, eventually};

use crate::running::{Running, guest_with};

async fn ask<T: FromRedisValue>(port: u16, command: &str) -> Option<T> {
    let url = format!("redis://127.0.0.1:{port}");
    let mut redis = storefront_service::connect_redis(&url, Duration::from_secs(5)).ok()?;
    let mut words = command.split(' ');
    let mut command = redis::cmd(words.next()?);
    command.arg(words.collect::<Vec<_>>());
    command.query_async(&mut redis).await.ok()
}

async fn primary(sentinel: u16) -> Option<u16> {
    let (_, port): (String, u16) = ask(sentinel, "SENTINEL GET-MASTER-ADDR-BY-NAME shop").await?;
    Some(port)
}

fn start_sentinel(folder: &Path, port: u16, first: u16) -> TestServer {
    let file = folder.join("sentinel.conf");
    let settings = format!(
        "port {port}\nbind 127.0.0.1\ndir {}\nsentinel monitor shop 127.0.0.1 {first} 1\n\
         sentinel down-after-milliseconds shop 2000\nsentinel failover-timeout shop 5000\n",
        folder.display()
    );
    fs::write(&file, settings).unwrap();
    let mut command = guarded(Path::new("redis-server"), None, "KILL");
    command.arg(file).arg("--sentinel");
    TestServer::start(command, port, &folder.join("sentinel.log"))
}

/// Leads each new connection to the primary, and leaves open ones alone, as a name in DNS does.
async fn address_of_primary(sentinel: u16) -> String {
    let resolve = move || async move { Some(format!("127.0.0.1:{}", primary(sentinel).await?)) };
    format!("redis://{}", Proxy::resolving(resolve).await.address)
}

async fn follows(replica: u16) {
    eventually("a replica that has the data", async || {
        let info: String = ask(replica, "INFO replication").await?;
        info.contains("master_link_status:up").then_some(())
    })
    .await;
}

/// Buys a cart with two lines, and waits until the primary has the event.
async fn buys_its_cart(running: &Running, shopper: &Shopper, after: &str) {
    let order = eventually("an order", async || {
        let (status, order) = shopper.check_out().await;
        assert!([201, 503].contains(&status), "{order}");
        (status == 201).then_some(order)
    })
    .await;
    assert_eq!(
        order["lines"].as_array().unwrap().len(),
        2,
        "{after}: {order}"
    );
    let id = order["id"].as_str().unwrap();
    running.until_event_of(id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn carts_and_events_survive_a_planned_failover_and_a_crash() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let first = TestRedis::start(folders[0].path());
    let mut second = TestRedis::start(folders[1].path());
    let follow = format!("REPLICAOF 127.0.0.1 {}", first.port);
    ask::<()>(second.port, &follow).await.unwrap();
    follows(second.port).await;
    let sentinel = free_port().unwrap();
    let _sentinel = start_sentinel(folders[0].path(), sentinel, first.port);
    let mut running = Running::start().await;
    running.timeout_scale = 1;
    running.redis_url = address_of_primary(sentinel).await;
    for sku in ["LAMP", "MUG"] {
        running.receive(sku, "eu-1", 100).await;
    }
    let orders = running.orders(None, &[]).await;

    let ann = guest_with(&orders, &[("MUG", 1)]).await;
    let failover = async || ask::<()>(sentinel, "SENTINEL FAILOVER shop").await;
    eventually("Sentinel to know the replica", failover).await;
    follows(first.port).await;
    assert_eq!(primary(sentinel).await, Some(second.port));
    ann.fill(&[("LAMP", 1)]).await;
    buys_its_cart(&running, &ann, "after the planned failover").await;

    let bob = guest_with(&orders, &[("MUG", 1)]).await;
    // A crash loses the changes of the last half second.
    eventually("PostgreSQL to have the cart", async || {
        let unsaved: u8 = ask(second.port, "EXISTS carts-unsaved").await?;
        (unsaved == 0).then_some(())
    })
    .await;
    second.kill();
    eventually("the new primary", async || {
        primary(sentinel).await.filter(|port| *port == first.port)
    })
    .await;
    bob.fill(&[("LAMP", 1)]).await;
    buys_its_cart(&running, &bob, "after the crash").await;
}
