//! The main numbers of a run.

use super::figure::{Figure, MS, longest_outage, rpo, worst};
use crate::run::{Outage, Run, Sample};

/// Latency of checkouts in one phase of the run, as text. Without a successful one, it is unknown.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Phase {
    pub(super) name: &'static str,
    pub(super) seconds: usize,
    /// The p50 of the median second.
    pub(super) p50: String,
    /// The p99 of the worst second. The same holds for `p999`.
    pub(super) p99: String,
    pub(super) p999: String,
    pub(super) failed: u64,
}

pub(super) fn checkouts(run: &Run) -> impl Iterator<Item = &Sample> {
    run.samples
        .iter()
        .filter(|sample| sample.kind == "checkout")
}

/// The phases before the first fault, until the end of the last one, and after that.
pub(super) fn phases(run: &Run) -> Vec<Phase> {
    let Some(from_ms) = run.faults.iter().map(|fault| fault.from_ms).min() else {
        return vec![phase(run, "whole run", 0, u64::MAX)];
    };
    let to_ms = run
        .faults
        .iter()
        .map(|fault| fault.to_ms.unwrap_or(run.length_ms))
        .max()
        .unwrap_or(run.length_ms);
    vec![
        phase(run, "before", 0, from_ms),
        phase(run, "during", from_ms, to_ms),
        phase(run, "after", to_ms, u64::MAX),
    ]
}

/// Includes all seconds that begin in this time.
fn phase(run: &Run, name: &'static str, from_ms: u64, to_ms: u64) -> Phase {
    let inside = |sample: &&Sample| (from_ms..to_ms).contains(&(sample.second * 1_000));
    let all: Vec<&Sample> = checkouts(run).filter(inside).collect();
    let answered = || all.iter().filter(|sample| sample.ok > 0);
    let ms = |us: Option<u64>| match us {
        Some(us) => format!("{:.1} ms", us as f64 / 1e3),
        None => Figure::Unknown.to_string(),
    };
    let worst = |of: fn(&Sample) -> u64| ms(answered().map(|sample| of(sample)).max());
    let mut medians: Vec<u64> = answered().map(|sample| sample.p50_us).collect();
    medians.sort_unstable();
    let seconds: std::collections::BTreeSet<u64> = all.iter().map(|sample| sample.second).collect();
    Phase {
        name,
        seconds: seconds.len(),
        p50: ms(medians.get(medians.len() / 2).copied()),
        p99: worst(|sample| sample.p99_us),
        p999: worst(|sample| sample.p999_us),
        failed: all.iter().map(|sample| sample.failed()).sum(),
    }
}

/// One of the main numbers.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Headline {
    pub(super) name: &'static str,
    pub(super) value: Figure,
    pub(super) unit: &'static str,
    pub(super) note: String,
}

impl Headline {
    pub(super) fn shown(&self) -> String {
        self.value.with_unit(self.unit)
    }

    /// A slower recovery is worse, and so is one that is no longer known.
    pub(super) fn is_worse_than(&self, before: &Self) -> bool {
        let tolerance_ms = match self.name {
            RTO => 0,
            SIGN_IN | SHIP | PRIMARY => POLL_MS,
            _ => return false,
        };
        match (before.value, self.value) {
            (Figure::Known(was), Figure::Known(is)) => is > was + tolerance_ms,
            (was, is) => was != Figure::NotApplicable && is > was,
        }
    }
}

pub(super) const RTO: &str = "Recovery time (RTO)";
pub(super) const RPO: &str = "Lost operations (RPO)";
pub(super) const ALARM: &str = "First alarm";
pub(super) const PRIMARY: &str = "PostgreSQL primary";
pub(super) const SIGN_IN: &str = "Sign-in";
pub(super) const SHIP: &str = "Shipping";

/// The last three are polled, so smaller differences mean nothing.
const POLL_MS: u64 = 2_000;

pub(super) fn headlines(run: &Run) -> Vec<Headline> {
    let headline = |name, value, unit, note: &str| Headline {
        name,
        value,
        unit,
        note: note.to_owned(),
    };
    let of_leader = |name, value, note| match value {
        Figure::NotApplicable => headline(name, value, MS, "no fault caused an election"),
        _ => headline(name, value, MS, note),
    };
    let outage = longest_outage(run);
    let place = outage.map(|of| {
        format!(
            "at the edges of {}, beginning at {:.1} s",
            of.region,
            of.from_ms as f64 / 1e3
        )
    });
    let allowed_ppm = 1_000_000 - run.objective_ppm.min(1_000_000);
    let budget = match run.budget_spent() {
        Some(1..) if allowed_ppm == 0 => Figure::AtLeast(100),
        spent => spent.into(),
    };
    vec![
        headline(
            RTO,
            worst(run, |times| times.rto),
            MS,
            "from the fault until checkouts work again",
        ),
        headline(RPO, rpo(run), "ops", "acknowledged, but not in the stores"),
        of_leader(
            "Time to detect",
            worst(run, |times| times.detected),
            "until the cluster noticed the lost leader",
        ),
        of_leader(
            "New leader after",
            worst(run, |times| times.elected),
            "with a higher term",
        ),
        headline(
            "Longest without a checkout",
            outage.map(Outage::length_ms).into(),
            MS,
            &place.unwrap_or_default(),
        ),
        headline(
            "Error budget spent",
            budget,
            "%",
            &format!("{} % of the checkouts may fail", allowed_ppm as f64 / 1e4),
        ),
        headline(
            ALARM,
            worst(run, |times| times.alarm),
            MS,
            "until the shop listed a problem",
        ),
        headline(
            PRIMARY,
            worst(run, |times| times.primary),
            MS,
            "until there was one again",
        ),
        headline(
            SIGN_IN,
            worst(run, |times| times.sign_in),
            MS,
            "until shoppers could sign in",
        ),
        headline(
            SHIP,
            worst(run, |times| times.ship),
            MS,
            "until staff could ship",
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        check::{Outcome, RECOVERED, Verdict},
        run::{Fault, LeaderTerm, Recovered, Recovery},
    };

    #[test]
    fn latencies_are_split_into_before_during_and_after() {
        let sample = |second, p99_us| Sample {
            second,
            kind: "checkout".to_owned(),
            ok: 1,
            p99_us,
            ..Sample::default()
        };
        let samples = vec![
            sample(0, 10_000),
            sample(1, 12_000),
            sample(2, 900_000),
            sample(3, 11_000),
        ];
        let faults = vec![Fault {
            from_ms: 1_500,
            to_ms: Some(2_500),
            ..Fault::default()
        }];
        let shown = phases(&Run {
            samples,
            faults,
            length_ms: 4_000,
            ..Run::default()
        });
        let p99: Vec<(&str, &str)> = shown
            .iter()
            .map(|phase| (phase.name, phase.p99.as_str()))
            .collect();
        assert_eq!(
            p99,
            [
                ("before", "12.0 ms"),
                ("during", "900.0 ms"),
                ("after", "11.0 ms")
            ]
        );
    }

    #[test]
    fn a_run_that_kept_its_leader_has_no_election_time() {
        let shown = |faults: Vec<Recovered>| {
            let verdict = Verdict::new(RECOVERED, Outcome::Pass, String::new(), Vec::new());
            let run = Run {
                faults: vec![Fault::default(); faults.len()],
                leader_terms: vec![LeaderTerm::default()],
                checks: vec![verdict],
                recovery: Some(Recovery {
                    faults,
                    ..Recovery::default()
                }),
                ..Run::default()
            };
            headlines(&run)[2..4]
                .iter()
                .map(|headline| headline.value.to_string())
                .collect::<Vec<_>>()
        };
        let stays = Recovered {
            rto_ms: Some(5),
            ..Recovered::default()
        };
        let lost = Recovered {
            detected_ms: Some(70),
            ..stays.clone()
        };
        let replaced = Recovered {
            elected_ms: Some(300),
            ..lost.clone()
        };
        assert_eq!(shown(vec![stays.clone()]), ["-", "-"]);
        assert_eq!(shown(vec![stays.clone(), replaced.clone()]), ["70", "300"]);
        assert_eq!(shown(vec![stays, lost, replaced]), ["70", "never"]);
    }
}
