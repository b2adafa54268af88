//! Decides whether a process should receive traffic, and explains why not.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use axum::{Json, Router, routing::get};
use storefront_failover::{REPORT_PATH, Report};

use crate::jobs::routes::Registry;

/// Named conditions that must all hold. Every condition starts as unmet.
#[derive(Clone)]
pub struct Readiness {
    conditions: Arc<Mutex<BTreeMap<&'static str, Result<(), String>>>>,
    /// Problems that are no reason to send traffic elsewhere.
    problems: Arc<Mutex<BTreeMap<String, String>>>,
    report: Arc<Mutex<Report>>,
    pub(crate) jobs: Registry,
}

impl Readiness {
    pub fn new(names: &[&'static str]) -> Self {
        let unmet = |name: &&'static str| (*name, Err("starting".to_owned()));
        Self {
            conditions: Arc::new(Mutex::new(names.iter().map(unmet).collect())),
            problems: Arc::default(),
            report: Arc::default(),
            jobs: Registry::default(),
        }
    }

    /// Tells callers the region, so that they find the instance beside PostgreSQL's primary.
    #[must_use]
    pub fn in_region(self, region: &str) -> Self {
        self.with_report(|report| report.region = region.to_owned());
        self
    }

    /// Reads or changes the response to the health probes of other services.
    pub fn with_report<T>(&self, access: impl FnOnce(&mut Report) -> T) -> T {
        access(&mut self.report.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The report, with the jobs that keep failing.
    pub fn report(&self) -> Report {
        let mut report = self.with_report(|report| report.clone());
        report.problems.extend(self.jobs.problems());
        report
    }

    pub(crate) fn service_routes(&self) -> Router {
        self.with_report_route(self.jobs.service_routes())
    }

    /// Tools read the report here, because they need no certificate for the admin port.
    pub(crate) fn admin_routes(&self) -> Router {
        self.with_report_route(self.jobs.admin_routes())
    }

    /// A process that names no region, such as the public dashboard, has no report.
    fn with_report_route(&self, routes: Router) -> Router {
        if self.with_report(|report| report.region.is_empty()) {
            return routes;
        }
        let readiness = self.clone();
        let report = move || async move {
            let now_ms = time::OffsetDateTime::now_utc().unix_timestamp_nanos() / 1_000_000;
            Json(Report {
                now_ms: now_ms.try_into().ok(),
                ..readiness.report()
            })
        };
        routes.route(REPORT_PATH, get(report))
    }

    /// Sets one condition. `/readyz` shows the reason in `Err`.
    pub fn set(&self, name: &'static str, state: Result<(), String>) {
        self.conditions
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(name, state);
    }

    pub fn is_ready(&self) -> bool {
        self.unmet().is_empty()
    }

    /// Returns the unmet conditions with their reasons, ordered by name.
    pub fn unmet(&self) -> Vec<(&'static str, String)> {
        let conditions = self
            .conditions
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        conditions
            .iter()
            .filter_map(|(name, state)| Some((*name, state.as_ref().err()?.clone())))
            .collect()
    }

    /// Reports a problem, or clears it with `None`. `/readyz` shows the problem, but the process
    /// stays ready.
    pub fn report_problem(&self, name: &str, reason: Option<String>) {
        let mut problems = self.problems.lock().unwrap_or_else(PoisonError::into_inner);
        match reason {
            Some(reason) => problems.insert(name.to_owned(), reason),
            None => problems.remove(name),
        };
    }

    /// Returns the reported problems with their reasons, ordered by name.
    pub fn problems(&self) -> Vec<(String, String)> {
        let problems = self.problems.lock().unwrap_or_else(PoisonError::into_inner);
        problems
            .iter()
            .map(|(name, reason)| (name.clone(), reason.clone()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Readiness;

    #[test]
    fn is_ready_only_when_every_condition_holds() {
        let readiness = Readiness::new(&["log", "leader"]);
        readiness.set("log", Ok(()));
        assert_eq!(readiness.unmet(), vec![("leader", "starting".to_owned())]);
        readiness.set("leader", Ok(()));
        assert!(readiness.is_ready());
        readiness.set("log", Err("disk full".to_owned()));
        assert!(!readiness.is_ready());
    }
}
