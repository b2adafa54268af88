//! Tests that no recorded order is lost with the region of the PostgreSQL primary.

use std::path::Path;

use chaos::{
    audit,
    check::conservation,
    workload::{CheckoutResult, Shopper},
};
use deploy::Spec;
use test_servers::ensure_replication_installed;
use uuid::Uuid;

use crate::running::{Running, eventually};

/// Number of shoppers who order while the region is down.
const SHOPPERS: usize = 6;

/// True if Patroni's REST API confirms this path for a member.
async fn says(running: &Running, member: &str, path: &str) -> bool {
    let address = running
        .topology()
        .process(member)
        .and_then(|process| process.admin.clone())
        .unwrap();
    reqwest::get(format!("http://{address}{path}"))
        .await
        .is_ok_and(|answer| answer.status().is_success())
}

async fn becomes(running: &Running, member: &str, path: &str) {
    eventually(&format!("{member} at {path}"), async || {
        says(running, member, path).await.then_some(())
    })
    .await;
}

/// The names of all processes in a region.
fn of_region(running: &Running, region: &str) -> Vec<String> {
    let processes = running.topology().processes;
    processes
        .into_iter()
        .filter(|process| process.region == region)
        .map(|process| process.name)
        .collect()
}

async fn ready(edge: &str) -> Shopper {
    let shopper = Shopper::register(reqwest::Client::new(), edge)
        .await
        .unwrap();
    shopper.add(edge, "CALM-1", 1).await.unwrap();
    shopper
}

async fn buys(shopper: &Shopper, edges: &[String]) -> Uuid {
    let heard = shopper
        .check_out_until_known(edges, 0, &Uuid::new_v4().to_string(), 6)
        .await;
    let CheckoutResult::Accepted(order) = heard else {
        panic!("{heard:?}")
    };
    order
}

/// Waits until both stores agree. PostgreSQL must have exactly these orders.
async fn recorded(running: &Running, accepted: &[Uuid]) {
    eventually("both stores to agree", async || {
        let totals = audit::read(&running.topology()).await.ok()?;
        (totals.unrecorded.is_empty() && conservation(&totals).is_empty()).then_some(())
    })
    .await;
    let orders = audit::orders_of(&running.topology(), "CALM-1")
        .await
        .unwrap();
    let lost: Vec<_> = accepted
        .iter()
        .filter(|order| !orders.contains_key(order))
        .collect();
    assert!(
        lost.is_empty() && orders.len() == accepted.len(),
        "lost {lost:?} of {accepted:?}; there are {orders:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni, etcd and HAProxy"]
async fn no_order_is_lost_when_the_region_of_the_primary_fails() {
    ensure_replication_installed(|text| eprintln!("{text}")).unwrap();
    let running = Running::of(Spec::read(Some(Path::new("ha"))).unwrap()).await;
    let edges = running.edges();
    let surviving = &edges[1..];
    let mut shoppers = Vec::new();
    for n in 0..SHOPPERS {
        shoppers.push(ready(&surviving[n % surviving.len()]).await);
    }
    let mut accepted = vec![buys(&ready(&edges[0]).await, &edges).await];
    assert!(
        says(&running, "postgres-eu", "/primary").await
            && says(&running, "postgres-us", "/sync").await
    );

    running.kill_all(of_region(&running, "eu")).await;
    for shopper in &shoppers {
        accepted.push(buys(shopper, surviving).await);
    }
    becomes(&running, "postgres-us", "/primary").await;
    recorded(&running, &accepted).await;

    let early = running.start_all_of(of_region(&running, "eu")).await;
    assert!(early.is_empty(), "{early:?}");
    becomes(&running, "postgres-eu", "/sync").await;
    assert!(says(&running, "postgres-us", "/primary").await);
    accepted.push(buys(&ready(&surviving[0]).await, surviving).await);
    recorded(&running, &accepted).await;

    // The region that came back has all data, so it can take over.
    running.kill("postgres-us").await;
    becomes(&running, "postgres-eu", "/primary").await;
    recorded(&running, &accepted).await;
}
