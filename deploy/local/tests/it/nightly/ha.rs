//! The shop loses the region of the PostgreSQL primary, or moves out of it.

use std::{
    path::Path,
    process::Stdio,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use audit::conservation;
use chaos::workload::{CheckoutResult, Journeys, Shopper};
use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use local_servers::ensure_replication_installed;
use serde_json::Value;
use test_support::{Client, eventually, saw, until};
use tokio::task::spawn_blocking;
use uuid::Uuid;

use crate::{
    running::{Running, program, text},
    shop::if_success,
    staff::api_key,
};

/// Number of shoppers who order while the region is down.
const SHOPPERS: usize = 6;

fn patroni(running: &Running, member: &str) -> Client {
    let address = running
        .topology()
        .process(member)
        .and_then(|process| process.admin.clone());
    Client::new(address.unwrap())
}

/// True if Patroni's REST API confirms this path for a member.
async fn says(running: &Running, member: &str, path: &str) -> bool {
    if_success(patroni(running, member).get(path))
        .await
        .is_some()
}

async fn start_time(running: &Running, member: &str) -> String {
    let state = patroni(running, member).get("/patroni").await.json();
    state["postmaster_start_time"].as_str().unwrap().to_owned()
}

async fn becomes(running: &Running, member: &str, path: &str) {
    until(&format!("{member} at {path}"), async || {
        says(running, member, path).await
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni, etcd and HAProxy"]
async fn region_status_and_operations_follow_a_failover() {
    ensure_replication_installed(|text| eprintln!("{text}")).unwrap();
    let spec = Spec::read(Some(Path::new("ha"))).unwrap();
    let running = Running::start(spec.with_links()).await;
    let topology = running.topology();
    let cookie = format!("staff={}", api_key(&running).await);
    let dashboards = topology.http_of(ProcessKind::Admin);
    let [eu, us] = [0, 1].map(|at| Client::new(&dashboards[at]).with_header("cookie", &cookie));
    eu.get("/").await.expect(200);
    let port = running.admin_port(topology.process("admin-us").unwrap());
    until("us to hear of the session", async || {
        port.get("/metrics").await.text.contains("/peer/session")
    })
    .await;
    let status = || {
        let mut deploy = program("deploy");
        deploy.args(["region", "status", "--name", &topology.name]);
        let said = saw(text(&deploy.output().unwrap()));
        assert!(!said.contains("cannot fail over"), "{said}");
        assert!(!said.contains("in us does not respond"), "{said}");
        said
    };
    becomes(&running, "postgres-us", "/sync").await;
    until("a healthy shop", async || !status().contains("Problem")).await;

    running.kill_all(of_region(&running, "eu")).await;
    let (page, ()) = tokio::join!(
        async { us.get("/operations").await },
        until("the failover", async || status()
            .contains("PostgreSQL is failing over")),
    );
    page.expect(200).has("<h1>Operations");
    until("its end", async || {
        let said = status();
        said.contains("could not survive another loss") && !said.contains("is failing over")
    })
    .await;
    until("the summary", async || {
        let page = saw(us.get("/operations").await.text);
        page.contains("Region eu is down or cut off. ap and us are selling. The shop could not")
    })
    .await;
}

async fn far_apart(payments: Payments) -> Running {
    ensure_replication_installed(|text| eprintln!("{text}")).unwrap();
    let spec = Spec::read(Some(Path::new("ha"))).unwrap();
    Running::of(spec.with_wan().with_payments(payments)).await
}

async fn health(edge: &str) -> Value {
    Client::new(edge).get("/health/region").await.json()["status"].take()
}

/// The promise of the runbook: the journeys begin 10 s after the new primary, and nothing is repeated.
async fn others_do_everything(running: &Running, journeys: &Journeys, skipped: &[&str]) {
    tokio::time::sleep(Duration::from_secs(10)).await;
    let done = journeys.run(&running.topology(), skipped).await.unwrap();
    assert_eq!(done.len() + skipped.len(), 3, "{done:?}");
    for journey in done {
        eprintln!("{journey}");
        assert_eq!(journey.passed.len(), 7, "{journey}");
    }
}

async fn audit_passes(running: &Running) {
    let mut audit = running.chaos(&["audit"]);
    let audited = spawn_blocking(move || audit.output().unwrap())
        .await
        .unwrap();
    assert!(audited.status.success(), "{}", text(&audited));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni, etcd and HAProxy"]
async fn the_whole_shop_follows_the_primary_when_its_region_is_killed_or_cut_off() {
    let running = far_apart(Payments::Sandbox).await;
    let journeys = Journeys::prepare(&running.topology()).await.unwrap();

    running.kill_all(of_region(&running, "eu")).await;
    becomes(&running, "postgres-us", "/primary").await;
    others_do_everything(&running, &journeys, &["eu"]).await;
    running.start_all_of(of_region(&running, "eu")).await;
    becomes(&running, "postgres-eu", "/sync").await;
    others_do_everything(&running, &journeys, &[]).await;
    assert_eq!(running.leader().await, "inventory-us");
    running
        .deploy(&["region", "return", "eu", "--with-primary"], 0)
        .await;
    becomes(&running, "postgres-us", "/sync").await;

    let cut = [
        "inject",
        "partition.isolate",
        "--target",
        "region-of(primary)",
        "--for",
        "5m",
    ];
    let mut injector = running.chaos(&cut).stdout(Stdio::null()).spawn().unwrap();
    becomes(&running, "postgres-us", "/primary").await;
    others_do_everything(&running, &journeys, &["eu"]).await;
    assert!(
        !says(&running, "postgres-eu", "/primary").await,
        "split brain"
    );
    assert_eq!(health(&running.edges()[0]).await, "cannot_sell");
    let mut command = running.chaos(&["journeys"]);
    let told = text(
        &spawn_blocking(move || command.output().unwrap())
            .await
            .unwrap(),
    );
    for result in ["eu cannot sell", "us can browse", "ap can browse"] {
        assert!(told.contains(result), "{told}");
    }
    let started = start_time(&running, "postgres-us").await;
    // The fault heals with its lease.
    injector.kill().unwrap();
    injector.wait().unwrap();
    becomes(&running, "postgres-eu", "/sync").await;
    assert_eq!(
        start_time(&running, "postgres-us").await,
        started,
        "the primary restarted"
    );
    // The command has deleted the test products.
    let journeys = Journeys::prepare(&running.topology()).await.unwrap();
    others_do_everything(&running, &journeys, &[]).await;
    audit_passes(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni, etcd and HAProxy"]
async fn an_evacuation_and_the_return_fail_no_checkout() {
    let running = far_apart(Payments::None).await;
    crate::stores::receive(&running, "CALM-1", 10_000).await;
    let journeys = Journeys::prepare(&running.topology()).await.unwrap();
    let edges = running.edges();
    let is_over = AtomicBool::new(false);
    let shop_at = async |edge: &String| {
        let mut orders = Vec::new();
        while !is_over.load(Ordering::Relaxed) {
            let guest = Shopper::guest(reqwest::Client::new(), edge, ("CALM-1", 1)).await;
            let heard = guest
                .unwrap()
                .check_out(edge, &Uuid::new_v4().to_string())
                .await;
            let CheckoutResult::Accepted(order) = heard else {
                panic!("{heard:?} at {edge}")
            };
            orders.push(order);
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        orders
    };
    let operator = async {
        let said = running
            .deploy(&["region", "evacuate", "eu", "--to", "ap"], 1)
            .await;
        assert!(said.contains("no standby"), "{said}");
        let evacuate = ["region", "evacuate", "eu", "--to", "us"];
        running
            .deploy(&[&evacuate[..], &["--dry-run"]].concat(), 0)
            .await;
        assert_eq!(health(&edges[0]).await, "sells");
        for _ in 0..2 {
            running.deploy(&evacuate, 0).await;
        }
        assert!(says(&running, "postgres-us", "/primary").await);
        assert_eq!(running.leader().await, "inventory-us");
        assert_eq!(health(&edges[0]).await, "drained");
        let done = journeys.run(&running.topology(), &[]).await.unwrap();
        assert!(
            done.len() == 2 && done.iter().all(|of| of.failure.is_none()),
            "{done:?}"
        );
        let said = running
            .deploy(&["region", "evacuate", "ap", "--to", "us"], 1)
            .await;
        assert!(said.contains("would lose its quorum"), "{said}");

        becomes(&running, "postgres-eu", "/sync").await;
        running
            .deploy(&["region", "return", "eu", "--with-primary"], 0)
            .await;
        assert!(says(&running, "postgres-eu", "/primary").await);
        assert_eq!(health(&edges[0]).await, "sells");
        is_over.store(true, Ordering::Relaxed);
    };
    let shoppers = futures_util::future::join_all(edges.iter().map(shop_at));
    let (orders, ()) = tokio::join!(shoppers, operator);
    eprintln!("{} checkouts", orders.concat().len());
    recorded(&running, &orders.concat()).await;
}
