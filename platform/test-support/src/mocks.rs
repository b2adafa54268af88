//! Stands in for the peers of a tested service.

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
use tokio::net::TcpListener;

use crate::wait::until;

/// Serves these routes until the test ends, and returns their `HOST:PORT`.
pub async fn serve_mock(routes: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { axum::serve(listener, routes).await });
    address
}

/// An `orders` that only reports its round trip to PostgreSQL's primary.
#[derive(Debug)]
pub struct Reporter {
    pub address: String,
    round_trip_ms: Arc<AtomicU64>,
    probes: Arc<AtomicU64>,
}

impl Reporter {
    pub async fn start(region: &'static str, round_trip_ms: u64) -> Self {
        let round_trip_ms = Arc::new(AtomicU64::new(round_trip_ms));
        let probes = Arc::new(AtomicU64::new(0));
        let reported = round_trip_ms.clone();
        let counted = probes.clone();
        let report = move || {
            counted.fetch_add(1, Relaxed);
            let database = json!({"round_trip_us": reported.load(Relaxed) * 1_000});
            ready(Json(json!({"region": region, "database": database})))
        };
        Self {
            address: serve_mock(Router::new().route(REPORT_PATH, get(report))).await,
            round_trip_ms,
            probes,
        }
    }

    pub fn set_round_trip_ms(&self, round_trip_ms: u64) {
        self.round_trip_ms.store(round_trip_ms, Relaxed);
    }

    /// Each instance probes once a second.
    pub async fn is_probed(&self, times: u64) {
        let wanted = self.probes.load(Relaxed) + times;
        until("the probes", async || self.probes.load(Relaxed) >= wanted).await;
    }
}
