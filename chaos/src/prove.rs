//! Runs all checks on the records of a run.

use audit::StoreTotals;

use crate::{
    check::{
        Observed, RecoveryLimits, Verdict, as_confirmed, balance, bounded_staleness, cart_changes,
        exactly_once, linearizable, no_lost_ack, no_oversell, one_order, recovered, shelf,
        with_later_leaders,
    },
    experiment::{DEFAULT_STALENESS, Experiment, Invariant},
    history::{Operation, ShopLine},
    run::{Recovery, Run},
};

/// The records of a run.
#[derive(Clone, Copy, Debug)]
pub struct Evidence<'a> {
    pub history: &'a [Operation],
    pub shop: &'a [ShopLine],
    /// The totals of both stores, if the run has read them.
    pub totals: Option<&'a StoreTotals>,
}

/// The limits for the checks.
#[derive(Clone, Copy, Debug)]
pub struct Expected {
    pub in_time: RecoveryLimits,
    /// Maximum age of the stock that edges show.
    pub stale_ms: u64,
}

impl Expected {
    pub fn of(experiment: &Experiment) -> Self {
        let expect = &experiment.expect;
        let stale_ms = expect
            .invariants
            .iter()
            .find_map(|invariant| match invariant {
                Invariant::Stale(bound) => u64::try_from(bound.as_millis()).ok(),
                _ => None,
            });
        let steady_ppm = experiment.steady.checkout_success_ppm;
        let in_time = RecoveryLimits {
            rto_ms: expect.rto_ms,
            max_unavailable_ms: expect.max_unavailable_ms,
            steady_ppm,
        };
        Self {
            in_time,
            stale_ms: stale_ms.unwrap_or(Self::default().stale_ms),
        }
    }
}

impl Default for Expected {
    fn default() -> Self {
        Self {
            in_time: RecoveryLimits::default(),
            stale_ms: u64::try_from(DEFAULT_STALENESS.as_millis()).unwrap_or(u64::MAX),
        }
    }
}

/// The verdicts, the recovery times, and the number of acknowledged operations that were lost.
#[derive(Clone, Debug)]
pub struct Proof {
    pub checks: Vec<Verdict>,
    pub recovery: Recovery,
    pub rpo_ops: Option<u64>,
}

/// `run` must have the faults, leaders, replicas, samples and the begin of the steady state, and
/// the reason if it ended early.
pub fn prove(evidence: &Evidence<'_>, run: &Run, expected: &Expected) -> Proof {
    let Evidence {
        history,
        shop,
        totals,
    } = *evidence;
    let (no_lost_ack, rpo_ops) = no_lost_ack(history, shop);
    let samples = &run.samples;
    let faults = &run.faults;
    let leader_terms = &run.leader_terms;
    let replicas = &run.replicas;
    let seen = Observed {
        shop,
        samples,
        faults,
        leader_terms,
        replicas,
        steady_ms: run.steady_ms,
        ended_early: run.is_incomplete(),
    };
    let (in_time, recovery) = recovered(&seen, expected.in_time);
    let checks = vec![
        no_oversell(history),
        no_lost_ack,
        exactly_once(history, shop, faults),
        as_confirmed(shop),
        one_order(shop),
        cart_changes(shop, faults),
        shelf(shop),
        balance(history, totals),
        linearizable(history),
        bounded_staleness(
            shop,
            expected.stale_ms.saturating_mul(1_000_000),
            &with_later_leaders(faults, leader_terms),
        ),
        in_time,
    ];
    Proof {
        checks,
        recovery,
        rpo_ops,
    }
}

impl Run {
    /// Copies the results into the run.
    pub fn proved(&mut self, proof: Proof) {
        self.checks = proof.checks;
        self.recovery = Some(proof.recovery);
        self.rpo_ops = proof.rpo_ops;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        check::{EXACTLY_ONCE, LINEARIZABLE, NO_OVERSELL, Outcome},
        history::{Checkout, Op, Out},
    };

    /// The names of the skipped checks.
    fn skipped(history: &[Operation], shop: &[ShopLine]) -> Vec<String> {
        let proof = prove(
            &Evidence {
                history,
                shop,
                totals: None,
            },
            &Run::default(),
            &Expected::default(),
        );
        let skipped = proof
            .checks
            .into_iter()
            .filter(|check| check.outcome == Outcome::Skipped);
        skipped.map(|check| check.check).collect()
    }

    #[test]
    fn checks_without_data_are_skipped() {
        assert_eq!(skipped(&[], &[]).len(), 11, "all of them");
        let asked = |op, out, ret| {
            let sku = "cup".to_owned();
            let id = "a".to_owned();
            Operation {
                client: 1,
                op,
                sku,
                id,
                qty: 1,
                call: 1,
                ret,
                out,
                value: None,
                ver: None,
            }
        };
        let checkout = |out, ret| ShopLine::Checkout(Checkout::example("k", (1, ret), out));
        // Rejected commands and those without a response have no result to check.
        for (out, ret) in [(Out::Fail, Some(2)), (Out::Unknown, None)] {
            let names = skipped(
                &[asked(Op::Reserve, out, ret), asked(Op::Purchase, out, ret)],
                &[checkout(out, ret)],
            );
            for name in [NO_OVERSELL, LINEARIZABLE, EXACTLY_ONCE] {
                assert!(
                    names.iter().any(|of| of == name),
                    "{name} {out:?}: {names:?}"
                );
            }
        }
        let names = skipped(&[asked(Op::Purchase, Out::Ok, Some(2))], &[]);
        assert!(
            [NO_OVERSELL, LINEARIZABLE, EXACTLY_ONCE]
                .iter()
                .all(|name| !names.iter().any(|of| of == name)),
            "{names:?}"
        );
    }
}
