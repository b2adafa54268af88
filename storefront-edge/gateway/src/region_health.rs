//! Whether DNS and load balancers should send shoppers to this region.

use std::{sync::Arc, time::Duration};

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use http::{StatusCode, header};
use serde_json::json;
use storefront_service::{Readiness, jobs::Job};
use storefront_tls::failover::{Report, is_drained};

use crate::storefront::Storefront;

pub const PATH: &str = "/health/region";

const PUBLISH_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
enum RegionHealth {
    Sells,
    Drained,
    /// With the reason, which may name internal addresses.
    CannotSell(String),
}

impl RegionHealth {
    fn of(shop: &Storefront) -> Self {
        let instances = shop.orders.iter();
        let instances = instances.map(|at| shop.upstream.health(&at.address));
        // An earlier release has no report, and counts as selling.
        let reports: Vec<Report> = instances
            .filter(|health| !health.looks_bad())
            .map(|health| {
                health
                    .report()
                    .map(Arc::unwrap_or_clone)
                    .unwrap_or_default()
            })
            .collect();
        if is_drained(&reports, shop.region.as_str()) {
            return Self::Drained;
        }
        let reasons = reports.into_iter().map(|report| report.cannot_sell);
        // `None` is the least.
        match reasons.min() {
            Some(None) => Self::Sells,
            Some(Some(reason)) => Self::CannotSell(reason),
            None => Self::CannotSell("no instance of `orders` responds".to_owned()),
        }
    }
}

/// Uses only what the probes know, so anybody may call it at any rate.
pub async fn respond(State(shop): State<Arc<Storefront>>) -> Response {
    let (code, status) = match RegionHealth::of(&shop) {
        RegionHealth::Sells => (StatusCode::OK, "sells"),
        RegionHealth::Drained => (StatusCode::SERVICE_UNAVAILABLE, "drained"),
        RegionHealth::CannotSell(_) => (StatusCode::SERVICE_UNAVAILABLE, "cannot_sell"),
    };
    let body = Json(json!({"region": shop.region, "status": status}));
    (code, [(header::CACHE_CONTROL, "no-store")], body).into_response()
}

/// Shows the health in the metrics, and its reason at `/readyz`. Never returns.
pub async fn publish((shop, readiness): (Arc<Storefront>, Readiness), job: Job) {
    let pass = || async {
        let health = RegionHealth::of(&shop);
        let is_drained = health == RegionHealth::Drained;
        let problem = match health {
            RegionHealth::CannotSell(reason) => Some(reason),
            RegionHealth::Sells | RegionHealth::Drained => None,
        };
        metrics::gauge!("edge_region_drained").set(u8::from(is_drained));
        metrics::gauge!("edge_region_can_sell").set(u8::from(problem.is_none()));
        readiness.report_problem("checkouts", problem);
        anyhow::Ok(())
    };
    job.every(PUBLISH_INTERVAL, pass).await;
}
