//! One problem of a shop, with its effect and its runbook.

use std::{collections::BTreeSet, fmt};

use serde::{Deserialize, Serialize};

/// A report with a dozen problems stays below the leader's limit.
const MAX_DETAIL_CHARS: usize = 300;

pub(super) const NO_LEADER: &str = "no_leader";
const JOB: &str = "job:";
const BUCKET: &str = "bucket";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ShopProblem {
    /// Stays the same while the problem lasts.
    pub code: String,
    /// What it means for shoppers or staff.
    pub effect: String,
    /// What was seen. It may name internal addresses.
    pub detail: String,
    /// A path in the repository.
    pub runbook: String,
    pub stops_sales: bool,
    /// The regions that report it. Empty if it belongs to none.
    pub regions: BTreeSet<String>,
}

impl ShopProblem {
    /// `runbook` is the name of a page in `docs/runbooks`.
    pub fn new(code: &str, effect: &str, detail: impl fmt::Display, runbook: &str) -> Self {
        Self {
            code: code.to_owned(),
            effect: effect.to_owned(),
            detail: detail.to_string().chars().take(MAX_DETAIL_CHARS).collect(),
            runbook: format!("docs/runbooks/{runbook}.md"),
            ..Self::default()
        }
    }

    pub fn stopping_sales(code: &str, detail: impl fmt::Display, runbook: &str) -> Self {
        Self {
            stops_sales: true,
            ..Self::new(code, "checkouts fail", detail, runbook)
        }
    }

    pub fn no_leader(detail: impl fmt::Display) -> Self {
        Self::stopping_sales(NO_LEADER, detail, "no-leader")
    }

    pub fn inventory_full(detail: impl fmt::Display) -> Self {
        Self::stopping_sales("inventory_full", detail, "disk-full")
    }

    /// The copy of the shop away from its machines is missing, or lacks something.
    pub fn of_bucket(detail: impl fmt::Display) -> Self {
        let effect = "the loss of all machines would lose data";
        Self::new(BUCKET, effect, detail, "backup-missing")
    }

    pub fn is_of_bucket(&self) -> bool {
        self.code == BUCKET
    }

    pub fn failing_job(name: &str, consequence: &str, error: &str, runbook: &str) -> Self {
        let detail = format!("the job {name}: {error}");
        Self::new(&format!("{JOB}{name}"), consequence, detail, runbook)
    }

    pub fn is_job(&self) -> bool {
        self.code.starts_with(JOB)
    }
}

impl fmt::Display for ShopProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.effect)?;
        if !self.regions.is_empty() {
            let regions = Vec::from_iter(self.regions.iter().map(String::as_str));
            write!(f, " in {}", regions.join(", "))?;
        }
        let detail = self.detail.trim_end_matches('.');
        write!(f, ": {detail}. See {}", self.runbook)
    }
}
