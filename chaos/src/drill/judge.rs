//! Judges a run with all checks, and finds missing data. Pure.

use super::orchestrator::Orchestrated;
use crate::{
    audit::{SaleReport, audited},
    check::{
        BOUNDED_STALENESS, CONSERVATION, Outcome, RECOVERED, SOLD_OUT, StoreTotals, Verdict,
        Violation, checkout_success, downtime, overall_checkout_success, sold_out,
    },
    experiment::{Experiment, Invariant},
    prove::{Evidence, Expected, prove},
    run::Run,
    workload::LoadResult,
};

/// The name of the check that fails if a fault is still active.
const HEALED: &str = "healed";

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
        &run.faults,
        &experiment.kinds_of_faults(),
    );
    run.checks.extend(audited(reads.sale.as_ref()));
    run.checks.extend(reads.feed);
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
    // Without a fault, the machine is the reason for slow responses and old stock. It is never the
    // reason for lost orders or oversold units.
    let of_times = [RECOVERED, BOUNDED_STALENESS];
    let is_judged =
        |name: &str| wanted.contains(&name) && !(run.faults.is_empty() && of_times.contains(&name));
    run.checks.retain(|verdict| is_judged(&verdict.check));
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
    if run.rpo_ops > expect.rpo_ops {
        let what = format!(
            "{} acknowledged operations are lost; {} are allowed",
            run.rpo_ops, expect.rpo_ops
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
    let skipped = run
        .checks
        .iter()
        .find(|verdict| verdict.outcome == Outcome::Skipped);
    let unproved =
        skipped.map(|verdict| format!("{} has no data: {}", verdict.check, verdict.summary));
    let unbroken = (run.faults.is_empty() && !experiment.is_watch())
        .then(|| "no fault was injected".to_owned());
    run.invalid = orchestrated
        .invalid
        .or(unbroken)
        .or(load_result.unread.clone())
        .or(unproved);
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
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::{
        experiment::parse,
        history::{Checkout, Op, Operation, Out, ShopLine},
        run::{Fault, Grade, Load},
    };

    fn experiment() -> Experiment {
        let text = "[experiment]\nname = \"x\"\nhypothesis = \"y\"\n[steady]\nwindow = \"5s\"\n\
             [[step]]\nat = \"0s\"\nfault = \"leader.transfer\"\ntarget = \"follower\"\n[expect]\ninvariants = [\"conservation\"]\n";
        parse("x.toml", text, &BTreeMap::new()).unwrap()
    }

    /// Ten units arrived, and `available` of them are there at the end. One checkout has a response
    /// before the fault, and one after it.
    fn load_result(available: u64) -> LoadResult {
        let line = |op, id: &str, qty, call, value| {
            let sku = "cup".to_owned();
            let id = id.to_owned();
            let out = Out::Ok;
            Operation {
                client: 1,
                op,
                sku,
                id,
                qty,
                call,
                ret: Some(call + 1),
                out,
                value,
                ver: None,
            }
        };
        let checkout = |ms: u64| {
            let at = ms * 1_000_000;
            ShopLine::Checkout(Checkout::example(
                &format!("k{ms}"),
                (at, Some(at)),
                Out::Insufficient,
            ))
        };
        LoadResult {
            samples: Vec::new(),
            load: Load::default(),
            leader_terms: Vec::new(),
            replicas: Vec::new(),
            length_ms: 5_000,
            history: vec![
                line(Op::Receive, "r", 10, 1, None),
                line(Op::Read, "", 0, 9, Some(available)),
            ],
            shop: vec![checkout(1_000), checkout(3_000)],
            unread: None,
        }
    }

    fn judged(load_result: &LoadResult, unhealed: Option<&str>, reads: FinalReads) -> Run {
        let faults = vec![Fault {
            from_ms: 2_000,
            to_ms: Some(2_500),
            ..Fault::default()
        }];
        let unhealed = unhealed.map(str::to_owned);
        let orchestrated = Orchestrated {
            faults: faults.clone(),
            steady_ms: None,
            steady_again: None,
            probes: Vec::new(),
            invalid: None,
            unhealed,
            aborted: None,
        };
        let mut run = Run {
            faults,
            ..Run::default()
        };
        judge(&mut run, &experiment(), load_result, orchestrated, reads);
        run
    }

    fn totals() -> FinalReads {
        FinalReads {
            totals: Ok(StoreTotals::default()),
            sale: Ok(SaleReport::default()),
            unsold: None,
            feed: None,
            resources: None,
        }
    }

    #[test]
    fn unreadable_stores_make_a_run_invalid_unless_the_history_shows_a_leak() {
        assert_eq!(
            judged(&load_result(10), None, totals()).grade(),
            Grade::Pass
        );
        let unread = || FinalReads {
            totals: Err("cannot read both stores: no route".to_owned()),
            ..totals()
        };
        let run = judged(&load_result(10), None, unread());
        assert_eq!(run.grade(), Grade::Invalid);
        assert!(
            run.invalid
                .unwrap()
                .contains("conservation has no data: cannot read both stores: no route")
        );
        assert_eq!(judged(&load_result(9), None, unread()).grade(), Grade::Fail);
        let run = judged(
            &LoadResult {
                unread: Some("no answer".to_owned()),
                ..load_result(10)
            },
            None,
            totals(),
        );
        assert_eq!(run.grade(), Grade::Invalid);
        assert_eq!(run.invalid.as_deref(), Some("no answer"));
    }

    #[test]
    fn an_active_fault_fails_the_run_and_an_uncounted_sale_makes_it_invalid() {
        let run = judged(
            &load_result(10),
            Some("inventory-eu: it does not start"),
            totals(),
        );
        let check = run
            .checks
            .iter()
            .find(|verdict| verdict.check == HEALED)
            .unwrap();
        assert!(
            run.grade() == Grade::Fail && check.violations[0].what.contains("it does not start"),
            "{check:?}"
        );
        let unsold = Some(Unsold {
            sku: "cup".to_owned(),
            of: 10,
            units: Err("no leader".to_owned()),
        });
        let run = judged(&load_result(10), None, FinalReads { unsold, ..totals() });
        assert_eq!(run.grade(), Grade::Invalid);
        assert!(
            run.invalid
                .unwrap()
                .contains("sold_out has no data: cannot read the unsold units: no leader")
        );
    }
}
