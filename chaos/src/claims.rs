//! What a run may claim: its grade, and only those figures that its verdicts support. Pure.

use crate::{
    check::{AS_CONFIRMED, EXACTLY_ONCE, NO_LOST_ACK, NO_OVERSELL, ONE_ORDER, SOLD_OUT, is_safety},
    run::{Grade, Run, Waiver},
    verdict::{Outcome, Verdict},
};

/// These checks compare responses with the stores, so they see no violation in a result that the run
/// did not look up.
const NEED_LOOKUPS: [&str; 5] = [NO_OVERSELL, EXACTLY_ONCE, AS_CONFIRMED, ONE_ORDER, SOLD_OUT];

impl Run {
    /// A violation always means `Fail`. A run without any proof never passes.
    pub fn grade(&self) -> Grade {
        let any = |outcome| self.checks.iter().any(|check| check.outcome == outcome);
        let is_open = self.invalid.is_some() || self.open_checks().next().is_some();
        if any(Outcome::Fail) {
            Grade::Fail
        } else if self.aborted.is_some() {
            Grade::Aborted
        } else if is_open || !any(Outcome::Pass) {
            Grade::Invalid
        } else {
            Grade::Pass
        }
    }

    /// The checks that have not failed, but keep the run from passing.
    pub(crate) fn open_checks(&self) -> impl Iterator<Item = &Verdict> {
        self.checks.iter().filter(|verdict| match verdict.outcome {
            Outcome::Pass | Outcome::Fail => false,
            Outcome::Undecided => true,
            Outcome::Skipped => is_safety(&verdict.check),
        })
    }

    pub(crate) fn verdict(&self, check: &str) -> Option<&Verdict> {
        self.checks.iter().find(|verdict| verdict.check == check)
    }

    pub(crate) fn is_decided(&self, check: &str) -> bool {
        self.verdict(check)
            .is_some_and(|verdict| matches!(verdict.outcome, Outcome::Pass | Outcome::Fail))
    }

    /// The run was aborted or has a flaw, so what it did not see may still have happened.
    pub(crate) fn is_incomplete(&self) -> bool {
        self.aborted.is_some() || self.invalid.is_some()
    }

    /// A lower bound of the RPO.
    pub(crate) fn proven_losses(&self) -> u64 {
        let found = self.verdict(NO_LOST_ACK);
        let found = found.map(|verdict| verdict.violations.len() as u64 + verdict.more);
        self.rpo_ops.or(found).unwrap_or_default()
    }

    /// Takes these checks out of the grade, except those of safety.
    pub(crate) fn waive(&mut self, why: &str, is_meant: impl Fn(&str) -> bool) {
        let verdicts = self.checks.extract_if(.., |verdict| {
            is_meant(&verdict.check) && !is_safety(&verdict.check)
        });
        self.waived.extend(verdicts.map(|verdict| Waiver {
            why: why.to_owned(),
            verdict,
        }));
    }

    /// Removes every claim that the verdicts do not support. A second call changes nothing.
    pub(crate) fn limit_claims(&mut self) {
        if !self.is_decided(NO_LOST_ACK) {
            self.rpo_ops = self.rpo_ops.filter(|lost| *lost > 0);
        }
        if self.rpo_ops.is_none() {
            self.retract_what_needs_lookups();
        }
        // An overloaded shop may be slow and forget carts, but it may never oversell.
        if self.steady_ms.is_none() && self.faults.is_empty() && self.is_incomplete() {
            self.waive("the shop was never steady", |_| true);
        }
    }

    fn retract_what_needs_lookups(&mut self) {
        for fault in self.recovery.iter_mut().flat_map(|of| &mut of.faults) {
            fault.backlog_ms = None;
        }
        let lookups = self.verdict(NO_LOST_ACK);
        if lookups.is_none_or(|verdict| verdict.outcome == Outcome::Skipped) {
            return;
        }
        for verdict in &mut self.checks {
            if verdict.outcome == Outcome::Pass && NEED_LOOKUPS.contains(&verdict.check.as_str()) {
                verdict.outcome = Outcome::Undecided;
                verdict.summary = "the run did not look up all results".to_owned();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_passes_only_with_proof() {
        let verdict = |outcome| Verdict::new("x", outcome, String::new(), Vec::new());
        let graded = |outcomes: &[Outcome], invalid: Option<&str>| {
            let checks = outcomes.iter().map(|outcome| verdict(*outcome)).collect();
            Run {
                checks,
                invalid: invalid.map(str::to_owned),
                ..Run::default()
            }
            .grade()
        };
        use Outcome::{Fail, Pass, Skipped, Undecided};
        assert_eq!(graded(&[Pass, Skipped], None), Grade::Pass);
        assert_eq!(graded(&[Pass], Some("no effect")), Grade::Invalid);
        assert_eq!(graded(&[Pass, Undecided], None), Grade::Invalid);
        assert_eq!(graded(&[Skipped], None), Grade::Invalid);
        assert_eq!(graded(&[Pass, Fail], Some("no effect")), Grade::Fail);
        let aborted = |outcome| Run {
            aborted: Some("operator".to_owned()),
            checks: vec![verdict(outcome)],
            ..Run::default()
        };
        assert_eq!(aborted(Pass).grade(), Grade::Aborted);
        assert_eq!(aborted(Fail).grade(), Grade::Fail);
    }
}
