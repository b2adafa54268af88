//! The latest report of each `orders`. Only the leader gets them, and keeps them in memory.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_api::InstanceReport;
use storefront_failover::Report;
use tokio::time::Instant;
use uuid::Uuid;

/// Instances report every second. One that is silent for this long is gone.
const MAX_AGE: Duration = Duration::from_secs(3);

/// Further instances are ignored. Those of one region report the same.
const MAX_INSTANCES: usize = 256;

type Reports = BTreeMap<Uuid, (Instant, Report)>;

#[derive(Debug, Default)]
pub(crate) struct RegionReports(Mutex<Reports>);

impl RegionReports {
    fn fresh(&self) -> MutexGuard<'_, Reports> {
        let mut reports = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        reports.retain(|_, (at, _)| at.elapsed() < MAX_AGE);
        reports
    }

    pub(crate) fn record(&self, InstanceReport { instance, report }: InstanceReport) {
        let mut reports = self.fresh();
        if reports.len() < MAX_INSTANCES || reports.contains_key(&instance) {
            reports.insert(instance, (Instant::now(), report));
        }
    }

    pub(crate) fn all(&self) -> Vec<Report> {
        let reports = self.fresh();
        reports.values().map(|(_, report)| report.clone()).collect()
    }
}
