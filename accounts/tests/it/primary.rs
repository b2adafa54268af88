//! Jobs follow PostgreSQL's primary.

use std::{
    future::ready,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

use axum::{Json, Router, routing::get};
use serde_json::json;
use storefront_failover::REPORT_PATH;
use test_support::until;
use tokio::net::TcpListener;

use super::running::Running;

/// An `orders` that only reports its round trip to the primary.
struct Reporter {
    address: String,
    round_trip_ms: Arc<AtomicU64>,
    probes: Arc<AtomicU64>,
}

impl Reporter {
    async fn start(region: &'static str, round_trip_ms: u64) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let reporter = Self {
            address: listener.local_addr().unwrap().to_string(),
            round_trip_ms: Arc::new(round_trip_ms.into()),
            probes: Arc::default(),
        };
        let round_trip_ms = reporter.round_trip_ms.clone();
        let probes = reporter.probes.clone();
        let report = move || {
            probes.fetch_add(1, Relaxed);
            let database = json!({"round_trip_us": round_trip_ms.load(Relaxed) * 1_000});
            ready(Json(json!({"region": region, "database": database})))
        };
        let app = Router::new().route(REPORT_PATH, get(report));
        tokio::spawn(async move { axum::serve(listener, app).await });
        reporter
    }

    /// Each instance probes once a second.
    async fn is_probed(&self, times: u64) {
        let wanted = self.probes.load(Relaxed) + times;
        until("the probes", async || self.probes.load(Relaxed) >= wanted).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn erasures_run_beside_the_primary() {
    let eu = Reporter::start("eu", 300).await;
    let us = Reporter::start("us", 300).await;
    let ap = Reporter::start("ap", 1).await;
    let orders = [&eu, &us, &ap].map(|at| at.address.as_str()).join(",");
    let running = Running::start_with(&["--orders", &orders]).await;
    ap.is_probed(6).await;
    let mut sql = running.sql().await;
    let plan = "insert into erasure values (gen_random_uuid(), 'notifications', 'eu', '{ada@example.org}')";
    sqlx::query(plan).execute(&mut sql).await.unwrap();
    let mut tasks = async || -> i64 {
        let count = sqlx::query_scalar("select count(*) from erasure");
        count.fetch_one(&mut sql).await.unwrap()
    };
    ap.is_probed(8).await;
    assert_eq!(tasks().await, 1, "a far instance took the task");

    ap.round_trip_ms.store(300, Relaxed);
    us.round_trip_ms.store(1, Relaxed);
    until("the erasure", async || tasks().await == 0).await;
}
