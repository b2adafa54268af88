//! The admin port: health checks, metrics and jobs.

use std::{sync::OnceLock, time::Duration};

use axum::{Router, response::IntoResponse, routing::get};
use http::{StatusCode, header};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};

use crate::Readiness;

/// Upper bounds of the latency buckets in seconds, from 250 us to 10 s. Each is about twice the
/// previous one.
const LATENCY_BUCKETS_S: [f64; 16] = [
    0.000_25, 0.000_5, 0.001, 0.002, 0.004, 0.008, 0.015, 0.03, 0.06, 0.125, 0.25, 0.5, 1.0, 2.5,
    5.0, 10.0,
];

/// Installs the process-wide metrics recorder. Later calls return the same one.
pub fn install_metrics() -> Option<&'static PrometheusHandle> {
    static HANDLE: OnceLock<Option<PrometheusHandle>> = OnceLock::new();
    let install = || {
        let installed = PrometheusBuilder::new()
            .set_buckets(&LATENCY_BUCKETS_S)
            .and_then(PrometheusBuilder::install_recorder)
            .inspect_err(|error| tracing::error!(%error, "metrics are off"));
        installed.ok()
    };
    HANDLE.get_or_init(install).as_ref()
}

/// Interval between two drains of the histogram buffers, which grow with each request, even if
/// nothing scrapes the metrics.
const UPKEEP: Duration = Duration::from_secs(5);

/// Drains the histogram buffers periodically. Never returns.
pub(crate) async fn upkeep() {
    let mut tick = tokio::time::interval(UPKEEP);
    loop {
        tick.tick().await;
        if let Some(handle) = install_metrics() {
            handle.run_upkeep();
        }
    }
}

pub(crate) fn router(readiness: Readiness) -> Router {
    readiness
        .admin_routes()
        .route("/livez", get(|| async { "ok\n" }))
        .route("/readyz", get(move || async move { readyz(&readiness) }))
        .route("/metrics", get(|| async { metrics_text() }))
}

fn readyz(readiness: &Readiness) -> impl IntoResponse + use<> {
    let problems: Vec<String> = readiness
        .problems()
        .into_iter()
        .map(|(name, reason)| format!("degraded: {name}: {reason}\n"))
        .collect();
    let unmet = readiness.unmet();
    if unmet.is_empty() {
        return (StatusCode::OK, format!("ok\n{}", problems.concat()));
    }
    let lines: Vec<String> = unmet
        .into_iter()
        .map(|(name, reason)| format!("{name}: {reason}\n"))
        .collect();
    (
        StatusCode::SERVICE_UNAVAILABLE,
        lines.concat() + &problems.concat(),
    )
}

fn metrics_text() -> impl IntoResponse {
    let text = install_metrics().map(|handle| {
        handle.run_upkeep();
        handle.render()
    });
    (
        [(header::CONTENT_TYPE, "text/plain; version=0.0.4")],
        text.unwrap_or_default(),
    )
}
