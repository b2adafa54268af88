//! Probes instances in the background, so that no request of a user has to find out whether one
//! works again.

use std::{sync::Arc, time::Duration};

use http::{Request, StatusCode};
use http_body_util::{BodyExt, Limited};
use storefront_tls::{HttpClient, RequestBody};
use tokio::time::{Instant, sleep, timeout};

use super::{Distances, Health, REPORT_PATH, Report, State};

/// A new connection with TLS to another continent takes almost a second.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Pause between two probes of an instance that looks bad.
const RETRY: Duration = Duration::from_millis(500);

/// Shortest pause, however many requests fail.
const SHORTEST_PAUSE: Duration = Duration::from_millis(100);

const MAX_REPORT_BYTES: usize = 64 * 1024;

/// The pause for instances of `orders`, whose reports name the primary.
pub const PROBE_OFTEN: Duration = Duration::from_secs(1);

/// The pause for other instances. A failed request ends it early.
pub const PROBE_RARELY: Duration = Duration::from_secs(30);

/// Opens and closes the circuit breaker of an instance, and keeps its report. Calls `changed` with
/// each new state. Never returns.
pub async fn probe_instance(
    http: &HttpClient,
    address: &str,
    health: &Health,
    pause: Duration,
    changed: impl Fn(State),
) {
    health.probe_in_background();
    loop {
        let began = Instant::now();
        let attempt = || async { timeout(TIMEOUT, ask(http, address)).await.ok().flatten() };
        // One failure may be an idle connection that the server has just closed, or a short stall.
        let response = match attempt().await {
            None => attempt().await,
            response => response,
        };
        let state = match response {
            Some(report) => health.probe_succeeded(report),
            None => health.probe_failed(began.into_std()),
        };
        state.into_iter().for_each(&changed);
        sleep(SHORTEST_PAUSE).await;
        let pause = if health.looks_bad() { RETRY } else { pause };
        let _ = timeout(pause.saturating_sub(SHORTEST_PAUSE), health.suspected()).await;
    }
}

/// `None` if the instance fails. `Some(None)` if it responds without a report.
async fn ask(http: &HttpClient, address: &str) -> Option<Option<Report>> {
    let request = Request::get(format!("http://{address}{REPORT_PATH}"));
    let response = http
        .send(request.body(RequestBody::empty()).ok()?)
        .await
        .ok()?;
    let status = response.status();
    let body = Limited::new(response.into_body(), MAX_REPORT_BYTES);
    let body = body.collect().await.map(|body| body.to_bytes());
    match status {
        StatusCode::OK => Some(
            body.ok()
                .and_then(|body| serde_json::from_slice(&body).ok()),
        ),
        StatusCode::INTERNAL_SERVER_ERROR | StatusCode::BAD_GATEWAY => None,
        _ => Some(None),
    }
}

/// Finds the primary through the reports of all instances of `orders`. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Primary(Arc<[Arc<Health>]>);

impl Primary {
    pub fn measured_by(orders: impl IntoIterator<Item = Arc<Health>>) -> Self {
        Self(orders.into_iter().collect())
    }

    /// The reports of the instances that respond.
    pub fn reports(&self) -> Vec<Report> {
        let working = self.0.iter().filter(|health| !health.looks_bad());
        let reports = working.filter_map(|health| health.report());
        reports.map(Arc::unwrap_or_clone).collect()
    }

    /// Returns true if another region reaches the primary clearly faster.
    pub fn is_far(&self, region: &str) -> bool {
        Distances::of(&self.reports()).is_far(region)
    }

    /// Moves the instances of any service that are nearest to the primary to the front. The given
    /// order is the first guess: it decides between equals, and for instances without a report.
    pub fn sort<I>(&self, instances: &mut [I], health: impl Fn(&I) -> Arc<Health>) {
        let distances = Distances::of(&self.reports());
        instances.sort_by_cached_key(|instance| match health(instance).report() {
            Some(report) => distances.rank(&report.region).unwrap_or(u64::MAX),
            None => 0,
        });
    }
}
