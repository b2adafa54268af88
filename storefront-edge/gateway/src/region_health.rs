//! Whether DNS and load balancers should send shoppers to this region.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use http::{StatusCode, header};
use serde_json::json;
use storefront_edge_server::PublicCertificate;
use storefront_failover::{Report, is_drained};
use storefront_service::{Readiness, jobs::Job};

use crate::storefront::Storefront;

pub const PATH: &str = "/health/region";

const PUBLISH_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
enum RegionHealth {
    Sells,
    Drained,
    /// Browsers refuse this edge, for this reason. Health checks of DNS ignore certificates.
    BadCertificate(String),
    CannotSell {
        /// It may name internal addresses.
        reason: String,
        /// No other region does better, so this one stays in DNS for browsing.
        is_everywhere: bool,
    },
}

impl RegionHealth {
    fn of(shop: &Storefront) -> Self {
        let instances = shop.orders.iter();
        let instances = instances.map(|at| shop.upstream.health(&at.address));
        // An instance counts as selling until its first report.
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
        let certificate = shop.certificate.as_ref();
        if let Some(reason) = certificate.and_then(PublicCertificate::problem) {
            return Self::BadCertificate(reason);
        }
        let reasons = reports.iter().map(|report| report.cannot_sell.clone());
        // `None` is the least.
        let (reason, has_one_cause) = match reasons.min() {
            Some(None) if !shop.personal_catalog.is_down() => return Self::Sells,
            // Carts need prices. The edge has the catalogs of all regions.
            Some(None) => ("no catalog responds".to_owned(), true),
            Some(Some(reason)) => (reason, have_one_cause(&reports)),
            None => ("no instance of `orders` responds".to_owned(), false),
        };
        Self::CannotSell {
            reason,
            is_everywhere: has_one_cause && hears_several_regions(shop, &reports),
        }
    }
}

fn have_one_cause(reports: &[Report]) -> bool {
    let causes = BTreeSet::from_iter(reports.iter().map(|report| {
        let cause = report.problems.iter().find(|problem| problem.stops_sales);
        cause.map(|cause| &cause.code)
    }));
    matches!(Vec::from_iter(causes)[..], [Some(_)])
}

/// Whether there are several regions, and all report. A drained one may be switched off.
fn hears_several_regions(shop: &Storefront, reports: &[Report]) -> bool {
    let drained = || reports.iter().flat_map(|report| &report.drained);
    let is_drained = |region: &str| drained().any(|name| name == region);
    let regions = BTreeSet::from_iter(shop.orders.iter().map(|at| at.region.as_str()));
    let reports_or_left =
        |region: &&str| is_drained(region) || reports.iter().any(|report| report.region == *region);
    regions.len() > 1 && regions.iter().all(reports_or_left) && !is_drained(shop.region.as_str())
}

/// Uses only what the probes know, so anybody may call it at any rate.
pub async fn respond(State(shop): State<Arc<Storefront>>) -> Response {
    let health = RegionHealth::of(&shop);
    let (code, status) = match health {
        RegionHealth::Sells => (StatusCode::OK, "sells"),
        RegionHealth::Drained => (StatusCode::SERVICE_UNAVAILABLE, "drained"),
        RegionHealth::CannotSell {
            is_everywhere: true,
            ..
        } => (StatusCode::OK, "cannot_sell"),
        RegionHealth::CannotSell { .. } | RegionHealth::BadCertificate(_) => {
            (StatusCode::SERVICE_UNAVAILABLE, "cannot_sell")
        }
    };
    let mut body = json!({"region": shop.region, "status": status});
    if let RegionHealth::BadCertificate(reason) = health {
        body["reason"] = reason.into();
    }
    (code, [(header::CACHE_CONTROL, "no-store")], Json(body)).into_response()
}

/// Shows the health in the metrics, and its reason at `/readyz`. Never returns.
pub async fn publish((shop, readiness): (Arc<Storefront>, Readiness), job: Job) {
    let pass = || async {
        let health = RegionHealth::of(&shop);
        let is_drained = health == RegionHealth::Drained;
        let problem = match health {
            RegionHealth::CannotSell { reason, .. } | RegionHealth::BadCertificate(reason) => {
                Some(reason)
            }
            RegionHealth::Sells | RegionHealth::Drained => None,
        };
        metrics::gauge!("edge_region_drained").set(u8::from(is_drained));
        metrics::gauge!("edge_region_can_sell").set(u8::from(problem.is_none()));
        readiness.report_problem("checkouts", problem);
        anyhow::Ok(())
    };
    job.every(PUBLISH_INTERVAL, pass).await;
}
