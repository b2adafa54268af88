//! Keeps connections to the primary's region open. A new one costs a crossing, and two with TLS.

use std::time::Duration;

use axum::body::Body;
use http::Request;
use storefront_failover::PROBE_OFTEN;
use storefront_tls::POOL_IDLE_TIMEOUT;
use tokio::{
    task::JoinSet,
    time::{sleep, timeout},
};

use super::{UNREACHABLE_AFTER, Upstream};

/// The account's page makes this many calls at once.
const CONNECTIONS: usize = 6;

/// Leaves time for a round of requests before the pool closes the connections.
const KEEP_ALIVE_INTERVAL: Duration = POOL_IDLE_TIMEOUT.saturating_sub(Duration::from_secs(5));

impl Upstream {
    /// Never returns.
    pub(super) async fn keep_warm(&self, addresses: &[String]) {
        loop {
            sleep(PROBE_OFTEN).await;
            let mut calls = JoinSet::new();
            for address in self.remote_beside_primary(addresses) {
                let request = || Request::head(format!("http://{address}/")).body(Body::empty());
                for request in std::iter::repeat_with(request).take(CONNECTIONS).flatten() {
                    calls.spawn(timeout(2 * UNREACHABLE_AFTER, self.client.request(request)));
                }
            }
            if !calls.join_all().await.is_empty() {
                sleep(KEEP_ALIVE_INTERVAL).await;
            }
        }
    }

    fn remote_beside_primary<'a>(&self, addresses: &'a [String]) -> Vec<&'a String> {
        let mut reports = addresses.iter().filter_map(|at| self.health(at).report());
        let Some(beside) = reports.find(|report| report.is_beside_primary() == Some(true)) else {
            return Vec::new();
        };
        let is_there = |address: &&String| {
            let health = self.health(address);
            let report = health.report();
            report.is_some_and(|report| report.region == beside.region)
                && self.is_remote(&health)
                && !health.looks_bad()
        };
        addresses.iter().filter(is_there).collect()
    }
}
