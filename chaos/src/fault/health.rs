//! Asks the shop how it is.

use std::{
    path::Path,
    time::{Duration, UNIX_EPOCH},
};

use deploy_api::{PROBLEMS_FILE, Process, ProcessKind, Topology};
use futures_util::future::join_all;
use storefront_failover::{REPORT_PATH, Report, ShopProblem, is_drained, problems};

use super::injector::Injector;

const TIMEOUT: Duration = Duration::from_secs(1);

impl Injector {
    /// An undrained region whose `orders` reports no primary. Checkouts succeed without it. Instances
    /// without a report, as on some sites, do not count.
    pub(crate) async fn region_without_database(&self, http: &reqwest::Client) -> Option<String> {
        let reports = reports(http, &self.topology().await.ok()?).await;
        let lacks =
            |report: &&Report| report.database.is_none() && !is_drained(&reports, &report.region);
        Some(reports.iter().find(lacks)?.region.clone())
    }
}

/// Those of the instances of `orders` that respond.
pub(crate) async fn reports(http: &reqwest::Client, topology: &Topology) -> Vec<Report> {
    let processes = topology.processes.iter();
    let orders = processes.filter(|process| process.kind == ProcessKind::Orders);
    let reports = join_all(orders.map(|orders| report(http, orders))).await;
    reports.into_iter().flatten().collect()
}

/// What `doctor` would list: the problems in the reports, and those that the launcher has published
/// beside `topology_file`.
pub(crate) fn shop_problems(reports: &[Report], topology_file: &Path) -> Vec<ShopProblem> {
    let now_s = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let mut found = problems(reports, &[], now_s);
    // The file is missing until the launcher's first check.
    let json = std::fs::read(topology_file.with_file_name(PROBLEMS_FILE)).unwrap_or_default();
    let mut published: Vec<ShopProblem> = serde_json::from_slice(&json).unwrap_or_default();
    published.retain(|one| found.iter().all(|known| known.code != one.code));
    found.extend(published);
    found
}

async fn report(http: &reqwest::Client, orders: &Process) -> Option<Report> {
    let request = http.get(format!("http://{}{REPORT_PATH}", orders.report_address()));
    let response = request.timeout(TIMEOUT).send().await.ok()?;
    response.error_for_status().ok()?.json().await.ok()
}
