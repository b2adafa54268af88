//! Judges a run with all checks, and finds missing data. Pure.

use audit::{SaleReport, StoreTotals};

use super::{observer::DOWN, orchestrator::Orchestrated};
use crate::{
    check::{
        BOUNDED_STALENESS, CONSERVATION, EVENT_FEED, Outcome, RECOVERED, SOLD_OUT, Verdict,
        Violation, audited, checkout_success, downtime, overall_checkout_success, sold_out,
    },
    experiment::{Experiment, Invariant},
    prove::{Evidence, Expected, prove},
    run::Run,
    workload::LoadResult,
};

/// The name of the check that fails if a fault is still active.
const HEALED: &str = "healed";

/// These fail if a node runs with a damaged log, or if a process ends that no step has ended.
const DAMAGE_DETECTED: &str = "damage_detected";
const NO_CRASH: &str = "no_crash";

/// Data that the run read after the load.
pub(super) struct FinalReads {
    pub(super) totals: Result<StoreTotals, String>,
    pub(super) sale: Result<SaleReport, String>,
    /// For a flash sale.
    pub(super) unsold: Option<Unsold>,
    /// If the experiment expects `event_feed`.
    pub(super) feed: Option<Verdict>,
    /// If the experiment has `settles_within`.
    pub(super) resources: Option<Verdict>,
}

/// The unsold units of a sale.
pub(super) struct Unsold {
    pub(super) sku: String,
    pub(super) of: u64,
    pub(super) units: Result<u64, String>,
}

/// `run` has everything except the verdicts.
pub(super) fn judge(
    run: &mut Run,
    experiment: &Experiment,
    load_result: &LoadResult,
    orchestrated: Orchestrated,
    reads: FinalReads,
) {
    let expect = &experiment.expect;
    let expected = Expected::of(experiment);
    let totals = reads.totals.as_ref();
    let proof = prove(
        &Evidence {
            history: &load_result.history,
            shop: &load_result.shop,
            totals: totals.ok(),
        },
        run,
        &expected,
    );
    run.proved(proof);
    run.downtime = downtime(
        &load_result.shop,
        &orchestrated.faults,
        &experiment.kinds_of_faults(),
    );
    run.checks.extend(audited(reads.sale.as_ref()));
    let unpolled = || Verdict::skipped(EVENT_FEED, "no poller followed the feed");
    run.checks.push(reads.feed.unwrap_or_else(unpolled));
    if let Err(why) = totals {
        // Without the stores, the history can prove a leak, but never that all units are there.
        let of_books = |verdict: &&mut Verdict| {
            verdict.check == CONSERVATION && verdict.outcome != Outcome::Fail
        };
        run.checks
            .iter_mut()
            .filter(of_books)
            .for_each(|verdict| *verdict = Verdict::skipped(CONSERVATION, why));
    }
    let wanted: Vec<&str> = expect
        .invariants
        .iter()
        .map(Invariant::check)
        .chain([RECOVERED])
        .collect();
    run.waive("[expect] does not list it", |name| !wanted.contains(&name));
    if run.faults.is_empty() {
        // Then the machine is the reason for slow responses and old stock.
        let of_times = [RECOVERED, BOUNDED_STALENESS];
        run.waive("no fault was injected", |name| of_times.contains(&name));
    }
    run.checks.extend(orchestrated.steady_again);
    run.checks.extend(orchestrated.probes);
    run.checks.extend(reads.resources);
    match expect.checkout_success_ppm {
        Some(least) if experiment.is_watch() => run
            .checks
            .push(overall_checkout_success(&run.samples, least)),
        Some(least) if !run.faults.is_empty() => {
            run.checks
                .push(checkout_success(&run.samples, &run.faults, least))
        }
        _ => {}
    }
    let lost = run.proven_losses();
    if lost > expect.rpo_ops {
        let what = format!(
            "{lost} acknowledged operations are lost; {} are allowed",
            expect.rpo_ops
        );
        run.checks
            .push(violated("rpo", "too many operations are lost", what));
    }
    run.checks
        .extend(reads.unsold.map(|unsold| match unsold.units {
            Ok(units) => sold_out(&load_result.shop, &unsold.sku, unsold.of, units),
            Err(why) => Verdict::skipped(SOLD_OUT, &format!("cannot read the unsold units: {why}")),
        }));
    let active = format!(
        "some faults are still active; `{} heal` tries again",
        crate::command_name()
    );
    run.checks.extend(
        orchestrated
            .unhealed
            .map(|why| violated(HEALED, &active, why)),
    );
    if let Some(effect) = orchestrated.mishandled.into_iter().next() {
        let summary = "an inventory node runs although it has lost what it acknowledged";
        run.checks.push(violated(DAMAGE_DETECTED, summary, effect));
    }
    let mut faults = run.faults.iter().filter(|_| !experiment.is_watch());
    if let Some(crash) = faults.find(|fault| fault.name == DOWN && fault.to_ms.is_none()) {
        let what = format!("{} ended at {} ms", crash.target, crash.from_ms);
        let summary = "a process has ended by itself, and still does not run";
        run.checks.push(violated(NO_CRASH, summary, what));
    }
    let skipped = run
        .checks
        .iter()
        .find(|verdict| verdict.outcome == Outcome::Skipped);
    let unproved =
        skipped.map(|verdict| format!("{} has no data: {}", verdict.check, verdict.summary));
    let unbroken = (orchestrated.faults.is_empty() && !experiment.is_watch())
        .then(|| "no fault was injected".to_owned());
    run.invalid = orchestrated
        .invalid
        .or(unbroken)
        .or(load_result.unread.clone())
        .or(unproved);
    run.limit_claims();
}

fn violated(check: &str, summary: &str, what: String) -> Verdict {
    Verdict::new(
        check,
        Outcome::Fail,
        summary.to_owned(),
        vec![Violation {
            what,
            operations: Vec::new(),
        }],
    )
}

#[cfg(test)]
#[path = "judge_tests.rs"]
mod tests;
