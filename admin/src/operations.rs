//! Data of the Operations page: PostgreSQL, certificates, the checkout error budget, background jobs and chaos drills.

mod summary;

use std::{
    cmp::Reverse,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use http::{StatusCode, header};
use minijinja::context;
use orders_api::Status;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use storefront_failover::{Expiry, Overview, Peers, Primary, Report, ShopProblem, problems};
use storefront_types::CallContext;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use tokio::task::spawn_blocking;

use self::summary::{Facts, sells};
use crate::{
    config::Config,
    jobs::{JobReport, JobSources},
    legacy,
    templates::render,
};

/// Limit for the metrics of an edge.
const TIMEOUT: Duration = Duration::from_secs(1);

/// An objective of 99.9 % allows one failure in this many checkouts.
/// `docs/operate/observability.md` explains the error budget.
const CHECKOUTS_PER_FAILURE: u64 = 1_000;

/// The same as for the alerts `CertificateExpires` and `CertificateAuthorityExpires`.
const CERTIFICATE_WARNING: time::Duration = time::Duration::days(7);
const CA_WARNING: time::Duration = time::Duration::days(30);

const MAX_DRILLS: usize = 5;

/// A failover of PostgreSQL takes a few of these.
const RELOAD_AFTER_S: &str = "5";

/// Where the page reads.
pub(crate) struct Sources {
    edges: Vec<Peers>,
    jobs: JobSources,
    primary: Primary,
    /// `chaos` creates a folder in it for each run.
    drills: Option<PathBuf>,
    problems_file: Option<PathBuf>,
    backups_stay_local: bool,
}

/// What the page knows without `GET status`.
pub(crate) struct Readings<'a> {
    reports: Vec<Report>,
    problems: Vec<ShopProblem>,
    jobs: JobReport<'a>,
    /// The variables of the template that need no status.
    variables: Value,
}

impl Readings<'_> {
    /// Returns all variables of the template. `status` is `None` if `orders` has not answered.
    pub(crate) fn with_status(mut self, status: Option<&Status>) -> Value {
        let facts = Facts::new(status, &self.reports, self.problems, &self.jobs);
        self.variables["summary"] = json!(facts.summary());
        self.variables["problems"] = json!(facts.problems);
        self.variables["jobs"] = json!(self.jobs);
        self.variables
    }
}

/// The part of `run.json` that the page shows.
#[derive(Debug, Deserialize, Serialize)]
struct Drill {
    #[serde(default)]
    folder: String,
    name: String,
    began_at: String,
    invalid: Option<String>,
    aborted: Option<String>,
    /// `None` if unknown.
    rpo_ops: Option<u64>,
    checks: Vec<Check>,
    recovery: Option<Recovery>,
}

#[derive(Debug, Deserialize, Serialize)]
struct Check {
    check: String,
    outcome: String,
}

#[derive(Debug, Deserialize, Serialize)]
struct Recovery {
    #[serde(default)]
    faults: Vec<Fault>,
}

#[derive(Debug, Deserialize, Serialize)]
struct Fault {
    rto_ms: Option<u64>,
}

impl Sources {
    pub(crate) fn new(config: &Config, primary: Primary) -> Self {
        let edges = config
            .edges
            .iter()
            .map(|edge| Peers::in_plaintext(std::slice::from_ref(edge), TIMEOUT))
            .collect();
        Self {
            edges,
            jobs: JobSources::new(config),
            primary,
            drills: config.drills.clone(),
            problems_file: config.problems_file.clone(),
            backups_stay_local: config.backups_stay_local,
        }
    }

    pub(crate) async fn read(&self, context: &CallContext) -> Readings<'_> {
        let folder = self.drills.clone();
        let drills = spawn_blocking(move || folder.map(|folder| latest(&folder)));
        let metrics = join_all(self.edges.iter().map(|edge| edge.get(context, "/metrics")));
        let (metrics, drills, jobs) = tokio::join!(metrics, drills, self.jobs.read(context));
        let counts: Vec<_> = metrics
            .iter()
            .flatten()
            .map(|answer| checkouts(&String::from_utf8_lossy(answer.body())))
            .collect();
        let sum = |count: fn(&(u64, u64)) -> u64| counts.iter().map(count).sum::<u64>();
        let all = sum(|(all, _)| *all);
        let failed = sum(|(_, failed)| *failed);
        let budget =
            json!({"checkouts": all, "failed": failed, "allowed": all / CHECKOUTS_PER_FAILURE});
        let reports = self.primary.reports();
        let failover = Overview::of(&reports);
        let now_s = OffsetDateTime::now_utc().unix_timestamp().cast_unsigned();
        let mut found = problems(&reports, &[], now_s);
        let mut published = self.published_problems().await.unwrap_or_default();
        if self.backups_stay_local {
            published.push(ShopProblem::of_bucket(
                "no backup leaves the shop's machines",
            ));
        }
        published.retain(|one| found.iter().all(|known| known.code != one.code));
        found.extend(published);
        let variables = json!({
            "edges": self.edges.len(), "answered": counts.len(), "budget": budget, "drills": drills.ok(),
            "certificate": expiry(failover.certificate.as_ref(), CERTIFICATE_WARNING),
            "ca": expiry(failover.ca.as_ref(), CA_WARNING),
            "failover": failover,
        });
        Readings {
            reports,
            problems: found,
            jobs,
            variables,
        }
    }

    /// The page for a session that cannot be checked. Anybody can get it, so it says only what shoppers
    /// can see too: whether the database answers, and whether the shop sells.
    pub(crate) fn sign_in_unavailable(&self) -> Response {
        let reports = self.primary.reports();
        let lacks_database = reports.iter().any(|report| report.database.is_none());
        let sells = reports.iter().any(sells);
        let page = render(
            "sign_in_unavailable.html",
            context! { lacks_database, sells },
        );
        let retry = [header::REFRESH, header::RETRY_AFTER].map(|name| (name, RELOAD_AFTER_S));
        (StatusCode::SERVICE_UNAVAILABLE, retry, page).into_response()
    }

    /// `None` until the first check has written the file.
    async fn published_problems(&self) -> Option<Vec<ShopProblem>> {
        let json = tokio::fs::read(self.problems_file.as_ref()?).await.ok()?;
        serde_json::from_slice(&json).ok()
    }

    /// Returns the page that `chaos` wrote about a drill.
    pub(crate) async fn report(&self, drill: &str) -> Option<String> {
        let is_name = drill
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_');
        let folder = self.drills.as_ref().filter(|_| is_name)?;
        tokio::fs::read_to_string(folder.join(drill).join("report.html"))
            .await
            .ok()
    }
}

fn expiry(expiry: Option<&Expiry>, warning: time::Duration) -> Option<Value> {
    let Expiry { not_after, region } = expiry?;
    let at = OffsetDateTime::from_unix_timestamp(not_after.cast_signed()).ok()?;
    let is_soon = at - OffsetDateTime::now_utc() < warning;
    Some(json!({"at": at.format(&Rfc3339).ok()?, "region": region, "is_soon": is_soon}))
}

/// Reads from the metrics of an edge how many checkouts it completed, and how many of them failed.
fn checkouts(metrics: &str) -> (u64, u64) {
    let counts = metrics.lines().filter_map(|line| {
        let (status, count) = line
            .strip_prefix("edge_checkouts_total{status=\"")?
            .split_once("\"} ")?;
        Some((status.starts_with('5'), count.parse::<u64>().ok()?))
    });
    counts.fold((0, 0), |(all, failed), (is_failure, count)| {
        (all + count, failed + if is_failure { count } else { 0 })
    })
}

/// Reads the latest runs. `chaos` writes `run.json` at the end of a run.
fn latest(folder: &Path) -> Vec<Drill> {
    let runs = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    let written =
        |run: PathBuf| Some((run.join("run.json").metadata().ok()?.modified().ok()?, run));
    let mut runs: Vec<_> = runs.filter_map(written).collect();
    runs.sort_unstable_by_key(|(at, _)| Reverse(*at));
    let read = |(_, run): (_, PathBuf)| {
        let drill: Drill = serde_json::from_slice(&fs::read(run.join("run.json")).ok()?).ok()?;
        let is_proof = |of: &Check| of.check == "no_lost_ack" && of.outcome == "pass";
        let has_lost_none = drill.checks.iter().any(is_proof);
        Some(Drill {
            rpo_ops: legacy::lost_orders(drill.rpo_ops, has_lost_none),
            folder: run.file_name()?.to_str()?.to_owned(),
            ..drill
        })
    };
    runs.into_iter().take(MAX_DRILLS).filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_only_errors_of_the_shop_as_failures() {
        let metrics = "# TYPE edge_checkouts_total counter\nedge_checkouts_total{status=\"201\"} 1990\n\
            edge_checkouts_total{status=\"409\"} 8\nedge_checkouts_total{status=\"503\"} 2\nedge_places 9\n";
        assert_eq!(checkouts(metrics), (2_000, 2));
    }

    #[test]
    fn a_drill_has_lost_no_order_only_if_its_check_says_so() {
        for (outcome, recorded, shown) in [
            ("pass", json!(0), json!(0)),
            ("fail", json!(2), json!(2)),
            ("undecided", json!(0), Value::Null),
            ("undecided", Value::Null, Value::Null),
        ] {
            let checks = json!([
                {"check": "no_oversell", "outcome": "pass"},
                {"check": "no_lost_ack", "outcome": outcome},
            ]);
            let run = json!({"name": "x", "began_at": "", "rpo_ops": recorded, "checks": checks});
            let runs = tempfile::tempdir().unwrap();
            fs::create_dir(runs.path().join("x")).unwrap();
            fs::write(runs.path().join("x/run.json"), run.to_string()).unwrap();
            assert_eq!(json!(latest(runs.path())[0])["rpo_ops"], shown, "{run}");
        }
    }
}
