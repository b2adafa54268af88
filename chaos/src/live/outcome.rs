//! What the live page says about a finished run.

use std::path::PathBuf;

use serde::Serialize;

use crate::{
    check::NO_LOST_ACK,
    report::{figure::rpo, verdict},
    run::{Grade, Run},
};

#[derive(Clone, Serialize)]
pub(super) struct Outcome {
    grade: Grade,
    verdict: String,
    /// Such as `0`, `at least 2` or `unknown`.
    lost: String,
    acknowledged: Option<u64>,
    #[serde(skip)]
    pub(super) report: PathBuf,
}

impl Outcome {
    /// Reads the run, if this line of its output names the report.
    pub(super) fn named_in(line: &str) -> Option<Self> {
        let report = PathBuf::from(line.strip_prefix("The report is ")?.trim_end());
        let run = Run::read(&report.with_file_name("run.json")).ok()?;
        let acknowledged = run.verdict(NO_LOST_ACK).and_then(|check| {
            let (before, _) = check.summary.split_once(" acknowledged")?;
            before.rsplit(' ').next()?.parse().ok()
        });
        Some(Self {
            grade: run.grade(),
            verdict: verdict(&run),
            lost: rpo(&run).to_string(),
            acknowledged,
            report,
        })
    }
}
