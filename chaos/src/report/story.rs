//! Describes a run in a few sentences.

use crate::{
    check::Outcome,
    run::{Grade, Recovered, Run},
};

pub fn word(grade: Grade) -> &'static str {
    match grade {
        Grade::Pass => "PASS",
        Grade::Fail => "FAIL",
        Grade::Invalid => "INVALID",
        Grade::Aborted => "ABORTED",
    }
}

/// Explains the verdict.
pub fn verdict(run: &Run) -> String {
    let names = |outcome| {
        let of = run
            .checks
            .iter()
            .filter(|check| check.outcome == outcome)
            .map(|check| check.check.replace('_', " "));
        of.collect::<Vec<String>>().join(", ")
    };
    match (run.grade(), &run.invalid) {
        (Grade::Pass, _) => "Every check holds.".to_owned(),
        (Grade::Fail, _) => format!("Violated: {}.", names(Outcome::Fail)),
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
            let open = names(Outcome::Undecided);
            if open.is_empty() {
                "The run proves nothing: there was nothing to check.".to_owned()
            } else {
                format!("Undecided: {open}.")
            }
        }
    }
}

fn seconds(ms: u64) -> String {
    format!("{:.1} s", ms as f64 / 1e3)
}

/// One sentence for each fault, and one about lost operations.
pub fn sentences(run: &Run) -> Vec<String> {
    let mut sentences = Vec::new();
    let recovered = run
        .recovery
        .as_ref()
        .map(|recovery| recovery.faults.as_slice())
        .unwrap_or_default();
    for (at, fault) in run.faults.iter().enumerate() {
        let what = format!("At {}: {}", seconds(fault.from_ms), fault.label());
        let until = fault.to_ms.map_or(" until the end".to_owned(), |to| {
            format!(" for {}", seconds(to.saturating_sub(fault.from_ms)))
        });
        let after = recovered.get(at).map(phases).unwrap_or_default();
        sentences.push(format!("{what}{until}.{after}"));
    }
    if run.faults.is_empty() {
        sentences.push(format!(
            "The run injected no faults in {}.",
            seconds(run.length_ms)
        ));
    }
    sentences.push(match run.rpo_ops {
        0 => "No acknowledged operation is lost.".to_owned(),
        1 => "1 acknowledged operation is lost.".to_owned(),
        lost => format!("{lost} acknowledged operations are lost."),
    });
    sentences
}

fn phases(of: &Recovered) -> String {
    let mut phases = Vec::new();
    phases.extend(
        of.detected_ms
            .map(|ms| format!("lost leader noticed after {}", seconds(ms))),
    );
    phases.extend(
        of.elected_ms
            .map(|ms| format!("new leader after {}", seconds(ms))),
    );
    phases.push(match of.rto_ms {
        None => "checkouts did not recover".to_owned(),
        Some(0) => "checkouts never stopped".to_owned(),
        Some(ms) => format!("checkouts recovered after {}", seconds(ms)),
    });
    phases.extend(
        of.normal_latency_ms
            .map(|ms| format!("normal latency after {}", seconds(ms))),
    );
    // Zero means that no order waited, or that no replica fell behind.
    let took = |ms: Option<u64>| ms.filter(|ms| *ms > 0);
    phases
        .extend(took(of.backlog_ms).map(|ms| format!("all orders recorded after {}", seconds(ms))));
    phases.extend(took(of.in_sync_ms).map(|ms| format!("replicas in sync after {}", seconds(ms))));
    let text = phases.join(", ");
    let (first, rest) = text.split_at(1);
    format!(" {}{rest}.", first.to_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::{Fault, Recovery};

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
            rpo_ops: 2,
            ..Run::default()
        };
        let expected = "At 4.0 s: process.kill inventory-eu for 4.0 s. Lost leader noticed after 0.3 s, new leader after 0.9 s, checkouts recovered after 1.1 s, replicas in sync after 4.6 s.";
        assert_eq!(
            sentences(&run),
            [expected, "2 acknowledged operations are lost."]
        );
        assert_eq!(
            verdict(&run),
            "The run proves nothing: there was nothing to check."
        );
    }
}
