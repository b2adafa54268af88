//! Describes a run in a few sentences.

use super::figure::{Figure, RecoveryTimes, recovery_times, rpo, seconds};
use crate::{
    check::{Outcome, SAFETY},
    run::{Grade, Run},
};

pub fn word(grade: Grade) -> &'static str {
    match grade {
        Grade::Pass => "PASS",
        Grade::Fail => "FAIL",
        Grade::Invalid => "INVALID",
        Grade::Aborted => "ABORTED",
    }
}

fn list<'a>(checks: impl Iterator<Item = &'a str>) -> String {
    Vec::from_iter(checks).join(", ").replace('_', " ")
}

/// Explains the verdict.
pub fn verdict(run: &Run) -> String {
    let failed = run.checks.iter().filter(|of| of.outcome == Outcome::Fail);
    match (run.grade(), &run.invalid) {
        (Grade::Pass, _) if run.waived.is_empty() => "Every check holds.".to_owned(),
        (Grade::Pass, _) => "Every check holds that is not waived.".to_owned(),
        (Grade::Fail, _) => format!(
            "Failed checks: {}.",
            list(failed.map(|of| of.check.as_str()))
        ),
        (Grade::Aborted, _) => format!(
            "Aborted{}: {}.",
            if run.faults.is_empty() {
                ""
            } else {
                " and healed"
            },
            run.aborted.as_deref().unwrap_or_default()
        ),
        (Grade::Invalid, Some(why)) => format!("The run proves nothing: {why}."),
        (Grade::Invalid, None) => {
            let open = list(run.open_checks().map(|of| of.check.as_str()));
            if open.is_empty() {
                "The run proves nothing: there was nothing to check.".to_owned()
            } else {
                format!("Undecided: {open}.")
            }
        }
    }
}

/// One sentence for each fault, one about lost operations, and those about what was not judged.
pub fn sentences(run: &Run) -> Vec<String> {
    let mut sentences = Vec::new();
    for (fault, times) in run.faults.iter().zip(recovery_times(run)) {
        let what = format!("At {}: {}", seconds(fault.from_ms), fault.label());
        let until = fault.to_ms.map_or(" until the end".to_owned(), |to| {
            format!(" for {}", seconds(to.saturating_sub(fault.from_ms)))
        });
        let source = if fault.is_outside {
            ", not caused by the run"
        } else {
            ""
        };
        sentences.push(format!("{what}{until}{source}. {}.", phases(&times)));
    }
    if run.faults.is_empty() {
        sentences.push(format!(
            "The run saw no fault in {}.",
            seconds(run.length_ms)
        ));
    }
    sentences.push(match rpo(run) {
        Figure::Known(0) => "No acknowledged operation is lost.".to_owned(),
        lost @ (Figure::Known(1) | Figure::AtLeast(1)) => {
            capitalized(&format!("{lost} acknowledged operation is lost."))
        }
        lost if lost.has_number() => {
            capitalized(&format!("{lost} acknowledged operations are lost."))
        }
        _ => "Whether an acknowledged operation is lost is unknown.".to_owned(),
    });
    if let (Grade::Fail, Some(why)) = (run.grade(), &run.aborted) {
        sentences.push(format!("The run ended early: {why}."));
    }
    let waived = run.waived.iter().map(|of| of.verdict.check.as_str());
    // An older `run.json` has only the checks that its experiment listed.
    let missing = SAFETY.into_iter().filter(|of| run.verdict(of).is_none());
    for (what, checks) in [("Waived", list(waived)), ("Not checked", list(missing))] {
        if !checks.is_empty() {
            sentences.push(format!("{what}: {checks}."));
        }
    }
    sentences
}

fn phases(of: &RecoveryTimes) -> String {
    let after = |what: &str, ms: Option<u64>| Some(format!("{what} after {}", seconds(ms?)));
    // Zero means that no order waited, or that no replica fell behind.
    let took = |time: Figure| time.known().filter(|ms| *ms > 0);
    let checkouts = match of.rto {
        Figure::Known(0) => "checkouts never stopped".to_owned(),
        Figure::Known(ms) => format!("checkouts recovered after {}", seconds(ms)),
        Figure::Never => "checkouts did not recover".to_owned(),
        _ => "the recovery time is unknown".to_owned(),
    };
    let phases = [
        after("lost leader noticed", of.detected.known()),
        after("new leader", of.elected.known()),
        Some(checkouts),
        after("normal latency", of.normal_latency.known()),
        after("first alarm", of.alarm.known()),
        after("PostgreSQL had a primary again", of.primary.known()),
        after("sign-in worked again", took(of.sign_in)),
        after("shipping worked again", took(of.ship)),
        after("all orders recorded", took(of.backlog)),
        after("replicas in sync", took(of.in_sync)),
    ];
    capitalized(&Vec::from_iter(phases.into_iter().flatten()).join(", "))
}

fn capitalized(text: &str) -> String {
    let (first, rest) = text.split_at(1);
    first.to_uppercase() + rest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::{Fault, Recovered, Recovery};

    #[test]
    fn a_sentence_describes_a_fault_and_its_recovery() {
        let name = "process.kill".to_owned();
        let target = "inventory-eu".to_owned();
        let fault = Fault {
            name,
            target,
            from_ms: 4_000,
            to_ms: Some(8_000),
            ..Fault::default()
        };
        let detected_ms = Some(300);
        let elected_ms = Some(900);
        let rto_ms = Some(1_100);
        let backlog_ms = Some(0);
        let in_sync_ms = Some(4_600);
        let of = Recovered {
            detected_ms,
            elected_ms,
            rto_ms,
            backlog_ms,
            in_sync_ms,
            ..Recovered::default()
        };
        let recovery = Some(Recovery {
            faults: vec![of],
            ..Recovery::default()
        });
        let run = Run {
            faults: vec![fault],
            recovery,
            rpo_ops: Some(2),
            ..Run::default()
        };
        let expected = "At 4.0 s: process.kill inventory-eu for 4.0 s. Lost leader noticed after 0.3 s, new leader after 0.9 s, checkouts recovered after 1.1 s, replicas in sync after 4.6 s.";
        assert_eq!(
            sentences(&run)[..2],
            [expected, "2 acknowledged operations are lost."]
        );
        assert_eq!(
            verdict(&run),
            "The run proves nothing: there was nothing to check."
        );
    }
}
