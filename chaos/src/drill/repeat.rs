//! Summarises repeated runs: medians and worst values. Pure.

use serde::Serialize;

use crate::{
    report::figure::{Figure, RecoveryTimes, longest_outage, rpo, worst},
    run::{Grade, Outage, Run},
};

/// One number over all runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Repeats {
    pub what: String,
    pub median: Option<u64>,
    /// `None` if a run should have this number, but has not.
    pub worst: Option<u64>,
    /// Runs without this number, for example because checkouts did not recover.
    pub without: usize,
}

fn of(what: impl Into<String>, mut figures: Vec<Figure>) -> Repeats {
    let without = figures.iter().filter(|of| of.known().is_none()).count();
    figures.retain(|figure| *figure != Figure::NotApplicable);
    figures.sort_unstable();
    let median = figures.get(figures.len().saturating_sub(1) / 2);
    Repeats {
        what: what.into(),
        median: median.and_then(|figure| figure.known()),
        worst: figures.last().and_then(|figure| figure.known()),
        without,
    }
}

/// All times are in milliseconds.
pub fn summary(runs: &[Run]) -> Vec<Repeats> {
    let longest = |run: &Run| Figure::from(longest_outage(run).map(Outage::length_ms));
    let each =
        |phase: fn(&RecoveryTimes) -> Figure| runs.iter().map(|run| worst(run, phase)).collect();
    let mut numbers = vec![
        of("rto_ms", each(|times| times.rto)),
        of("detected_ms", each(|times| times.detected)),
        of("elected_ms", each(|times| times.elected)),
        of("backlog_ms", each(|times| times.backlog)),
        of("in_sync_ms", each(|times| times.in_sync)),
        of(
            "longest_without_a_checkout_ms at the edges of a region",
            runs.iter().map(longest).collect(),
        ),
        of("rpo_ops", runs.iter().map(rpo).collect()),
        of(
            "not_passed",
            runs.iter()
                .map(|run| Figure::Known(u64::from(run.grade() != Grade::Pass)))
                .collect(),
        ),
    ];
    let first = runs.first().and_then(|run| run.recovery.as_ref());
    for Outage { region, .. } in first
        .into_iter()
        .flat_map(|recovery| &recovery.shopper_outages)
    {
        let is_own = |outage: &&Outage| outage.region == *region;
        let length = |run: &Run| {
            run.recovery
                .as_ref()?
                .shopper_outages
                .iter()
                .find(is_own)
                .map(Outage::length_ms)
        };
        numbers.push(of(
            format!("longest_without_a_checkout_ms for shoppers of {region}"),
            runs.iter().map(length).map(Figure::from).collect(),
        ));
    }
    numbers
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::{Fault, Recovered, Recovery};

    #[test]
    fn a_run_without_recovery_counts_as_the_worst() {
        let run = |rto_ms: Option<u64>| {
            let faults = vec![Recovered {
                rto_ms,
                ..Recovered::default()
            }];
            let shopper_outages = vec![Outage {
                region: "eu".to_owned(),
                from_ms: 0,
                to_ms: rto_ms.unwrap_or_default(),
            }];
            Run {
                faults: vec![Fault::default()],
                recovery: Some(Recovery {
                    faults,
                    shopper_outages,
                    ..Recovery::default()
                }),
                ..Run::default()
            }
        };
        let rto = |runs: &[Option<u64>]| {
            summary(&runs.iter().copied().map(run).collect::<Vec<_>>())[0].clone()
        };
        let three = rto(&[Some(900), Some(300), Some(500)]);
        assert_eq!(three.median, Some(500));
        assert_eq!(three.worst, Some(900));
        assert_eq!(three.without, 0);
        let lost = rto(&[Some(900), None, None]);
        assert_eq!(lost.median, None);
        assert_eq!(lost.worst, None);
        assert_eq!(lost.without, 2);
        assert_eq!(rto(&[]).median, None);
        let of_shoppers = summary(&[Some(900), Some(300)].map(run)).pop().unwrap();
        assert!(
            of_shoppers.what.ends_with(" eu") && of_shoppers.worst == Some(900),
            "{of_shoppers:?}"
        );
        assert!(
            summary(&[])
                .iter()
                .any(|of| of.what.ends_with(" at the edges of a region"))
        );
    }
}
