//! What the run folders of earlier releases need.

use crate::{
    check::{Outcome, SAFETY, Verdict},
    run::Run,
};

/// Releases up to `fcc32fc4` judged only the checks that an experiment listed. Adds each other safety
/// check that `recheck` can decide.
pub(crate) fn add_safety_checks(run: &mut Run, recheck: impl Fn(&'static str) -> Verdict) {
    for check in SAFETY {
        let verdict = recheck(check);
        if run.verdict(check).is_none() && verdict.outcome != Outcome::Skipped {
            run.checks.push(verdict);
        }
    }
}
