//! Checks whether the regions reach PostgreSQL's primary. Checkouts succeed without it.

use std::time::Duration;

use deploy_api::{Process, ProcessKind};
use futures_util::future::join_all;
use storefront_failover::{REPORT_PATH, Report, is_drained};

use super::injector::Injector;

const TIMEOUT: Duration = Duration::from_secs(1);

impl Injector {
    /// An undrained region whose `orders` reports no primary. Instances without a report, as on some
    /// sites, do not count.
    pub(crate) async fn region_without_database(&self, http: &reqwest::Client) -> Option<String> {
        let topology = self.topology().await.ok()?;
        let processes = topology.processes.iter();
        let orders = processes.filter(|process| process.kind == ProcessKind::Orders);
        let reports = join_all(orders.map(|orders| report(http, orders))).await;
        let reports = Vec::from_iter(reports.into_iter().flatten());
        let lacks =
            |report: &&Report| report.database.is_none() && !is_drained(&reports, &report.region);
        Some(reports.iter().find(lacks)?.region.clone())
    }
}

async fn report(http: &reqwest::Client, orders: &Process) -> Option<Report> {
    let request = http.get(format!("http://{}{REPORT_PATH}", orders.report_address()));
    let response = request.timeout(TIMEOUT).send().await.ok()?;
    response.error_for_status().ok()?.json().await.ok()
}
