//! Compares two runs.

use std::collections::BTreeSet;

use serde::Serialize;
use toml::Table;

use super::{
    headlines::{headlines, phases},
    story::word,
};
use crate::{
    check::Outcome,
    run::{Grade, Run},
};

/// One difference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Change {
    pub what: String,
    pub before: String,
    pub after: String,
    /// True if a check or the verdict no longer passes or has begun to fail, and for a slower recovery.
    pub is_worse: bool,
}

/// Why the differences of two runs may not be those of the shop.
pub fn incomparable(before: &Run, after: &Run) -> Option<String> {
    if before.name != after.name {
        return Some(format!(
            "the runs are of different drills, {} and {}",
            before.name, after.name
        ));
    }
    let was = conditions(before)?;
    let is = conditions(after)?;
    let sections = BTreeSet::from_iter(was.keys().chain(is.keys()).map(String::as_str));
    let changed = sections
        .into_iter()
        .filter(|of| was.get(*of) != is.get(*of));
    let changed = Vec::from_iter(changed).join(", ");
    (!changed.is_empty()).then(|| format!("the experiments of the runs differ in: {changed}"))
}

/// The sections of the experiment, without the one that has its description and its seed.
fn conditions(run: &Run) -> Option<Table> {
    let mut file: Table = toml::from_str(run.experiment.as_ref()?).ok()?;
    file.remove("experiment");
    Some(file)
}

/// Returns only differences, the verdict first.
pub fn diff(before: &Run, after: &Run) -> Vec<Change> {
    let mut changes = Vec::new();
    let mut compare = |what: String, before: String, after: String, is_worse: bool| {
        if before != after {
            changes.push(Change {
                what,
                before,
                after,
                is_worse,
            });
        }
    };
    let grade = |run: &Run| word(run.grade()).to_owned();
    compare(
        "verdict".to_owned(),
        grade(before),
        grade(after),
        before.grade() == Grade::Pass || after.grade() == Grade::Fail,
    );
    let checks: BTreeSet<&String> = before
        .checks
        .iter()
        .chain(&after.checks)
        .map(|check| &check.check)
        .collect();
    for name in checks {
        let outcome = |run: &Run| run.verdict(name).map(|verdict| verdict.outcome);
        let text = |run: &Run| match outcome(run) {
            Some(outcome) => format!("{outcome:?}").to_lowercase(),
            None if run.waived.iter().any(|of| of.verdict.check == *name) => "waived".to_owned(),
            None => "missing".to_owned(),
        };
        compare(
            name.clone(),
            text(before),
            text(after),
            outcome(before) == Some(Outcome::Pass) || outcome(after) == Some(Outcome::Fail),
        );
    }
    for (was, is) in headlines(before).into_iter().zip(headlines(after)) {
        compare(
            was.name.to_owned(),
            was.shown(),
            is.shown(),
            is.is_worse_than(&was),
        );
    }
    for was in phases(before) {
        if let Some(is) = phases(after).into_iter().find(|is| is.name == was.name) {
            compare(format!("p99 {}", was.name), was.p99, is.p99, false);
        }
    }
    compare(
        "seed".to_owned(),
        before.seed.to_string(),
        after.seed.to_string(),
        false,
    );
    compare(
        "topology".to_owned(),
        before.topology.clone(),
        after.topology.clone(),
        false,
    );
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Verdict;

    #[test]
    fn a_check_that_no_longer_passes_is_worse() {
        let run = |outcome| {
            let checks = vec![Verdict::new(
                "no_oversell",
                outcome,
                String::new(),
                Vec::new(),
            )];
            Run {
                checks,
                ..Run::default()
            }
        };
        let good = run(Outcome::Pass);
        let bad = run(Outcome::Undecided);
        assert_eq!(diff(&good, &good), []);
        let worse: Vec<(String, bool)> = diff(&good, &bad)
            .into_iter()
            .map(|change| (change.what, change.is_worse))
            .collect();
        assert_eq!(
            worse,
            [
                ("verdict".to_owned(), true),
                ("no_oversell".to_owned(), true)
            ]
        );
        assert!(diff(&bad, &good).iter().all(|change| !change.is_worse));
    }
}
