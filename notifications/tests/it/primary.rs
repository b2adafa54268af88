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
use test_support::{Client, until};
use tokio::net::TcpListener;

use super::running::{Running, email};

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
async fn a_far_instance_sends_codes_and_overdue_messages_and_resumes_beside_the_primary() {
    let running = Running::start().await;
    let eu = Reporter::start("eu", 1).await;
    let ap = Reporter::start("ap", 300).await;
    let orders = format!("{},{}", eu.address, ap.address);
    let far = running
        .notifications_with("ap", &["--orders", &orders])
        .await;
    ap.is_probed(3).await;
    let payment = json!({
        "id": uuid::Uuid::new_v4(), "contact": {"email": "late@example.org"}, "language": "en",
        "amount": {"amount": 100, "currency": "EUR"},
    });
    running.voided_payments.lock().unwrap().push(payment);
    let order = running.order(email("ada@example.org"));
    running.publish("order-placed", &order, 1).await;
    let code = json!({"to": {"email": "bob@example.org"}, "code": "493817", "language": "en", "minutes": 1});
    Client::new(far.http).post("/v1/codes", code).await;
    running.first("bob@example.org").await;
    assert!(running.received("ada@example.org").await.is_empty());

    // No instance runs in `eu`.
    assert_eq!(running.outcomes(1).await, ["sent"]);
    let waited = sqlx::query_scalar("select done_at - created_at >= interval '5 s' from message");
    let has_waited: bool = waited.fetch_one(&mut running.sql().await).await.unwrap();
    assert!(has_waited, "a nearer instance had no head start");
    // By then, the job for voided payments is due again.
    ap.is_probed(4).await;
    assert!(running.received("late@example.org").await.is_empty());

    eu.round_trip_ms.store(300, Relaxed);
    ap.round_trip_ms.store(1, Relaxed);
    running.first("late@example.org").await;
}
