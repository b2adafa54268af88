//! Sends forwarded purchases to the instance whose report says that it is beside the leader and the
//! primary.

use std::time::Duration;

use async_trait::async_trait;
use storefront_failover::{Health, PeerError, Peers};
use storefront_types::{CallContext, Region};
use tokio::{sync::watch, time::sleep};

use super::forwarder::{ForwardedPurchase, ForwardedResult, Forwarder, NotForwarded};

/// Only instances of `orders` call it.
pub(crate) const FORWARD_PATH: &str = "/internal/v1/forwarded-purchases";

/// The edge gives up an attempt after this time.
const TIMEOUT: Duration = Duration::from_secs(9);

const PROBE_INTERVAL: Duration = Duration::from_millis(500);

/// An instance without a newer report is paused or cut off. This allows for a round trip of 700 ms, and
/// is shorter than an election between continents.
const MAX_REPORT_AGE: Duration = Duration::from_millis(1_200);

const CHECK_INTERVAL: Duration = Duration::from_millis(100);

pub struct LiveForwarder {
    peers: Peers,
    region: Region,
    /// Another instance is nearer to the primary.
    is_far: watch::Receiver<bool>,
}

impl LiveForwarder {
    /// Probes begin when the instance is far from the primary for the first time. Requires a Tokio
    /// runtime.
    pub fn new(addresses: &[String], region: Region, is_far: watch::Receiver<bool>) -> Self {
        let peers = Peers::new(addresses, TIMEOUT);
        let probed = peers.clone();
        let mut becomes_far = is_far.clone();
        tokio::spawn(async move {
            if becomes_far.wait_for(|is_far| *is_far).await.is_ok() {
                probed.start_probes(PROBE_INTERVAL);
            }
        });
        Self {
            peers,
            region,
            is_far,
        }
    }

    fn is_target(&self, health: &Health) -> bool {
        health.report_within(MAX_REPORT_AGE).is_some_and(|report| {
            report.is_steady
                && report.cannot_sell.is_none()
                && report.is_beside_leader
                && report.is_beside_primary() == Some(true)
                && report.region != self.region.as_str()
        })
    }

    fn target(&self) -> Option<(usize, &Health)> {
        let mut all = self.peers.health().enumerate();
        all.find(|(_, health)| self.is_target(health) && !health.looks_bad())
    }

    async fn send(
        &self,
        context: &CallContext,
        purchase: &ForwardedPurchase,
    ) -> Result<ForwardedResult, PeerError> {
        let gone = || PeerError::Unavailable("no instance is beside the leader".to_owned());
        let (position, health) = self.target().ok_or_else(gone)?;
        // A bank can take seconds, so a timeout could not tell a slow instance from a lost one.
        let lost = async {
            while self.is_target(health) {
                sleep(CHECK_INTERVAL).await;
            }
            PeerError::Unknown("the instance is silent, or has lost a store".to_owned())
        };
        let sent = self
            .peers
            .post_to(position, context, FORWARD_PATH, purchase);
        let response = tokio::select! {
            response = sent => response?,
            error = lost => return Err(error),
        };
        let status = response.status();
        if status.is_client_error() {
            return Err(PeerError::Unavailable(status.to_string()));
        }
        serde_json::from_slice(response.body())
            .map_err(|error| PeerError::Unknown(format!("{status}: {error}")))
    }
}

#[async_trait]
impl Forwarder for LiveForwarder {
    fn has_target(&self) -> bool {
        *self.is_far.borrow() && self.target().is_some()
    }

    async fn forward(
        &self,
        context: &CallContext,
        purchase: ForwardedPurchase,
    ) -> Result<ForwardedResult, NotForwarded> {
        let sent = self.send(context, &purchase).await;
        let outcome = if sent.is_ok() { "answered" } else { "failed" };
        metrics::counter!("orders_forwarded_purchases_total", "outcome" => outcome).increment(1);
        sent.map_err(|error| {
            tracing::info!(%error, "a forwarded purchase runs in its home region");
            match error {
                PeerError::Unavailable(_) => NotForwarded::Unsent,
                PeerError::Unknown(_) => NotForwarded::Unanswered,
            }
        })
    }
}
