//! Tests the search with planted violations, against the naive checker, and with histories of a
//! sequential stock.

use proptest::prelude::*;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{
    Decision, LINEARIZABLE, decide, linearizable,
    reference::{ReferenceStock, is_linearizable},
};
use crate::{
    check::Outcome,
    history::{Op, Operation, Out},
};

const MAX_ATTEMPTS: u64 = 1_000_000;

fn line(op: Op, id: &str, qty: u64, time: (u64, u64), out: Out) -> Operation {
    Operation::on_cup(op, id, qty, time, out)
}

fn versioned(
    op: Op,
    id: &str,
    qty: u64,
    time: (u64, u64),
    out: Out,
    (value, ver): (Option<u64>, Option<u64>),
) -> Operation {
    Operation {
        value,
        ver,
        ..line(op, id, qty, time, out)
    }
}

fn decided(lines: &[Operation]) -> Decision {
    decide(
        "cup",
        &lines.iter().enumerate().collect::<Vec<_>>(),
        MAX_ATTEMPTS,
    )
}

/// Expects a violation, and returns its description and proof.
fn proof(lines: &[Operation]) -> (String, Vec<usize>) {
    assert!(!is_linearizable(lines), "the naive checker accepts it");
    match decided(lines) {
        Decision::Violated { what, proof } => (what, proof),
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_oversell_by_one_is_rejected_with_and_without_versions() {
    let mut lines = vec![line(Op::Receive, "r", 3, (0, 1), Out::Ok)];
    lines.extend((0..4).map(|n| {
        line(
            Op::Purchase,
            &format!("p{n}"),
            1,
            (10 + 10 * n, 15 + 10 * n),
            Out::Ok,
        )
    }));
    let (what, by) = proof(&lines);
    assert!(
        what.contains("cup: with 0 available at version 4 after 4 decisions"),
        "{what}"
    );
    assert_eq!(by, [4]);
    lines
        .iter_mut()
        .zip(1..)
        .for_each(|(line, ver)| line.ver = Some(ver));
    assert_eq!(proof(&lines).1, [4]);
    // If all purchases overlap, any of them can be the one that exceeds the stock.
    lines
        .iter_mut()
        .skip(1)
        .for_each(|line| (line.call, line.ret, line.ver) = (10, Some(99), None));
    assert_eq!(proof(&lines).1, [1, 2, 3, 4]);
}

#[test]
fn a_stale_read_is_rejected_and_two_lines_prove_it() {
    let lines = vec![
        versioned(Op::Receive, "r", 5, (0, 1), Out::Ok, (None, Some(1))),
        versioned(Op::Purchase, "a", 1, (2, 3), Out::Ok, (None, Some(2))),
        versioned(Op::Purchase, "b", 1, (4, 5), Out::Ok, (None, Some(3))),
        versioned(Op::Read, "", 0, (6, 7), Out::Ok, (Some(4), Some(2))),
    ];
    let (what, by) = proof(&lines);
    assert!(what.contains("stale") && by == [2, 3], "{what} {by:?}");
    let mut bare = lines;
    bare.iter_mut().for_each(|line| line.ver = None);
    let (what, by) = proof(&bare);
    assert!(
        what.contains("with 3 available") && by == [3],
        "{what} {by:?}"
    );
}

#[test]
fn two_contradicting_responses_are_the_whole_proof() {
    let received = versioned(Op::Receive, "r", 5, (0, 1), Out::Ok, (None, Some(1)));
    let same = versioned(Op::Purchase, "a", 1, (2, 9), Out::Ok, (None, Some(2)));
    let other = Operation {
        id: "b".to_owned(),
        ..same.clone()
    };
    let (what, by) = proof(&[received.clone(), same.clone(), other]);
    assert!(
        what.contains("two changes created version 2") && by == [1, 2],
        "{what}"
    );
    let refused = versioned(
        Op::Purchase,
        "a",
        1,
        (20, 29),
        Out::Insufficient,
        (Some(0), None),
    );
    let (what, by) = proof(&[received.clone(), same.clone(), refused]);
    assert!(
        what.contains("two different responses") && by == [1, 2],
        "{what}"
    );
    let reads = [(4, 2), (3, 2)]
        .map(|(value, ver)| versioned(Op::Read, "", 0, (2, 19), Out::Ok, (Some(value), Some(ver))));
    let (what, by) = proof(&[vec![received, same], reads.to_vec()].concat());
    assert!(
        what.contains("version 2 has 4 available in one response and 3 in another") && by == [2, 3],
        "{what}"
    );
}

#[test]
fn a_lost_acknowledged_purchase_and_a_leaked_hold_are_rejected() {
    let received = line(Op::Receive, "r", 5, (0, 1), Out::Ok);
    let bought = line(Op::Purchase, "a", 2, (2, 3), Out::Ok);
    let gone = versioned(Op::Status, "a", 0, (8, 9), Out::NotFound, (None, None));
    assert_eq!(proof(&[received.clone(), bought, gone]).1, [1, 2]);
    // The hold was released, but its units did not return.
    let held = line(Op::Reserve, "h", 2, (2, 3), Out::Ok);
    let released = line(Op::Release, "h", 0, (4, 5), Out::Ok);
    let read = versioned(Op::Read, "", 0, (6, 7), Out::Ok, (Some(3), None));
    let (what, by) = proof(&[received, held, released, read]);
    assert!(
        what.contains("with 5 available") && by == [3],
        "{what} {by:?}"
    );
}

#[test]
fn a_confirm_without_effect_does_not_explain_a_sale() {
    let received = line(Op::Receive, "r", 4, (0, 1), Out::Ok);
    let held = line(Op::Reserve, "h", 1, (2, 9), Out::Ok);
    // The `confirm` may have come before the hold. Then nothing sold the units.
    let confirmed = versioned(Op::Confirm, "h", 0, (8, 15), Out::NotFound, (None, None));
    let sold = versioned(Op::Status, "h", 0, (20, 20), Out::Ok, (Some(1), None));
    let lines = [received, held, confirmed, sold];
    assert!(
        matches!(decided(&lines), Decision::Violated { .. }),
        "{:?}",
        decided(&lines)
    );
    let kept = versioned(Op::Status, "h", 0, (20, 20), Out::Ok, (None, None));
    assert_eq!(
        decided(&[&lines[..3], &[kept]].concat()),
        Decision::Explained
    );
}

#[test]
fn a_command_without_a_response_may_have_been_executed() {
    let received = line(Op::Receive, "r", 2, (0, 1), Out::Ok);
    let lost = Operation {
        ret: None,
        ..line(Op::Purchase, "a", 2, (2, 2), Out::Unknown)
    };
    let read = |at, value| versioned(Op::Read, "", 0, (at, at + 1), Out::Ok, (Some(value), None));
    for values in [[2, 2], [2, 0], [0, 0]] {
        let lines = [
            received.clone(),
            lost.clone(),
            read(5, values[0]),
            read(7, values[1]),
        ];
        assert_eq!(decided(&lines), Decision::Explained, "{values:?}");
    }
    assert_eq!(
        proof(&[received.clone(), lost.clone(), read(5, 0), read(7, 2)]).1,
        [0, 2, 3]
    );
    assert_eq!(proof(&[received, lost, read(5, 1)]).1, [2]);
}

#[test]
fn a_retry_gets_the_first_refusal_of_an_unknown_sku() {
    let received = line(Op::Receive, "r", 3, (30, 40), Out::Ok);
    let first = Operation {
        out: Out::Unknown,
        ret: None,
        ..line(Op::Reserve, "a", 1, (10, 11), Out::Ok)
    };
    let again = line(Op::Reserve, "a", 1, (50, 60), Out::NotFound);
    for (lines, is_explained) in [
        (vec![received.clone(), first, again.clone()], true),
        (vec![received, again], false),
    ] {
        assert_eq!(decided(&lines) == Decision::Explained, is_explained);
        assert_eq!(is_linearizable(&lines), is_explained);
    }
}

#[test]
fn a_response_about_a_missing_hold_has_no_version() {
    let held = line(Op::Reserve, "a", 1, (20, 40), Out::Ok);
    let received = line(Op::Receive, "r", 3, (0, 10), Out::Ok);
    let early = |ver| versioned(Op::Confirm, "a", 0, (30, 35), Out::NotFound, (None, ver));
    for (ver, is_explained) in [(None, true), (Some(3), false)] {
        let lines = [received.clone(), held.clone(), early(ver)];
        assert_eq!(decided(&lines) == Decision::Explained, is_explained);
        assert_eq!(is_linearizable(&lines), is_explained);
    }
}

#[test]
fn the_verdict_names_the_sku_and_the_operations() {
    let mut lines = vec![line(Op::Receive, "r", 1, (0, 1), Out::Ok)];
    lines.extend((0..2).map(|n| {
        line(
            Op::Purchase,
            &format!("p{n}"),
            1,
            (10 + 10 * n, 15 + 10 * n),
            Out::Ok,
        )
    }));
    lines.push(Operation {
        sku: "pen".to_owned(),
        ..line(Op::Receive, "q", 1, (0, 1), Out::Ok)
    });
    let verdict = linearizable(&lines);
    assert_eq!(verdict.check.as_str(), LINEARIZABLE);
    assert_eq!(verdict.outcome, Outcome::Fail);
    assert_eq!(verdict.violations.len(), 1);
    assert!(verdict.violations[0].what.starts_with("cup: "));
    assert!(
        verdict.violations[0].operations[0].contains("purchase 1 cup id p1: ok"),
        "{:?}",
        verdict.violations
    );
}

/// The history that clients would record from a stock that executes one command at a time.
pub(super) fn sequential(
    seed: u64,
    operations: usize,
    width: u64,
    (versions, audited): (bool, bool),
) -> Vec<Operation> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut shelf: ReferenceStock = ReferenceStock::default();
    let mut ids: Vec<String> = Vec::new();
    let mut lines = vec![versioned(
        Op::Read,
        "",
        0,
        (0, 1),
        Out::Ok,
        (Some(0), Some(0)),
    )];
    for n in 0..operations {
        let at = 1_000 + 10 * n as u64;
        if !ids.is_empty() && random.random_bool(0.05) {
            let held = ids[random.random_range(0..ids.len())].clone();
            shelf.expire(&held);
        }
        let old = ids
            .last()
            .cloned()
            .filter(|_| random.random_bool(0.5))
            .unwrap_or_default();
        let any = || format!("i{n}");
        let (op, id, qty) = match random.random_range(0..10) {
            0 => (Op::Receive, any(), random.random_range(1..5)),
            1..=2 => (Op::Purchase, any(), random.random_range(1..3)),
            3..=5 => (Op::Reserve, any(), random.random_range(1..3)),
            6 if !old.is_empty() => (Op::Confirm, old, 0),
            7 if !old.is_empty() => (Op::Release, old, 0),
            8 if !old.is_empty() => (Op::Status, old, 0),
            _ => (Op::Read, String::new(), 0),
        };
        if op == Op::Reserve {
            ids.push(id.clone());
        }
        let (out, value, ver) = shelf.execute(op, &id, qty);
        let time = (
            at - random.random_range(0..width),
            at + random.random_range(0..width),
        );
        let ver = ver.filter(|_| versions);
        let whole = versioned(op, &id, qty, time, out, (value, ver));
        let lost = Operation {
            out: Out::Unknown,
            ret: None,
            value: None,
            ver: None,
            ..whole.clone()
        };
        match random.random_range(0..20) {
            // The response is lost, and the client retries with the same id.
            0 if op != Op::Read && op != Op::Status => {
                let (out, value, ver) = shelf.execute(op, &id, qty);
                let time = (at + 1, at + width + random.random_range(1..width));
                lines.extend([
                    lost,
                    versioned(op, &id, qty, time, out, (value, ver.filter(|_| versions))),
                ]);
            }
            1..=2 => lines.push(lost),
            _ => lines.push(whole),
        }
    }
    if audited {
        let asked: std::collections::BTreeSet<String> = lines
            .iter()
            .map(|line| line.id.clone())
            .filter(|id| !id.is_empty())
            .collect();
        let at = 2_000 + 10 * operations as u64 + 2 * width;
        for (id, at) in asked.into_iter().zip(at..) {
            let (out, value, ver) = shelf.execute(Op::Status, &id, 0);
            lines.push(versioned(
                Op::Status,
                &id,
                0,
                (at, at),
                out,
                (value, ver.filter(|_| versions)),
            ));
        }
    }
    lines
}

fn mutated(mut lines: Vec<Operation>, seed: u64) -> Vec<Operation> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let answered: Vec<usize> = (1..lines.len())
        .filter(|at| lines[*at].is_decided())
        .collect();
    let Some(at) = answered.get(random.random_range(0..answered.len().max(1))) else {
        return lines;
    };
    let line = &mut lines[*at];
    match random.random_range(0..4) {
        0 if line.value.is_some() => line.value = line.value.map(|value| value + 1),
        1 if line.ver.is_some() => line.ver = line.ver.map(|ver| ver + 1),
        2 if line.op != Op::Read => {
            line.out = if line.out == Out::Ok {
                Out::NotFound
            } else {
                Out::Ok
            }
        }
        _ if line.out == Out::Ok && matches!(line.op, Op::Purchase | Op::Reserve) => {
            line.out = Out::Insufficient
        }
        _ => {
            let same = line.clone();
            let of_it = |line: &&mut Operation| line.id == same.id && line.op == same.op;
            lines
                .iter_mut()
                .filter(of_it)
                .for_each(|line| line.qty += 1);
        }
    }
    lines
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn correct_histories_are_never_rejected(seed in any::<u64>(), operations in 1..80_usize, width in 2..60_u64, versions in any::<bool>(), audited in any::<bool>()) {
        let lines = sequential(seed, operations, width, (versions, audited));
        // The search may give up on a rare history with many concurrent operations.
        let is_rejected = matches!(decided(&lines), Decision::Violated { .. });
        prop_assert!(!is_rejected);
    }

    #[test]
    fn agrees_with_the_naive_checker_on_small_histories(seed in any::<u64>(), operations in 1..9_usize, width in 2..60_u64, versions in any::<bool>(), audited in any::<bool>()) {
        let lines = mutated(sequential(seed, operations, width, (versions, audited)), seed);
        let found = decided(&lines);
        match is_linearizable(&lines) {
            true => prop_assert_eq!(found, Decision::Explained, "{:#?}", lines),
            false => prop_assert!(matches!(found, Decision::Violated { .. }), "{found:?} {lines:#?}"),
        }
    }

    #[test]
    fn a_counterexample_is_a_violation_by_itself(seed in any::<u64>(), operations in 8..40_usize, width in 2..40_u64, audited in any::<bool>()) {
        // The proof must be a violation even without the other reads. The first one stays, because
        // it gives the initial stock, and another read would take its place.
        let lines = mutated(sequential(seed, operations, width, (false, audited)), seed);
        if let Decision::Violated { proof, .. } = decided(&lines) {
            let start = lines.iter().enumerate().filter(|(at, line)| *at == 0 || proof.contains(at) || line.op != Op::Read);
            let kept: Vec<Operation> = start.map(|(_, line)| line.clone()).collect();
            prop_assert!(!matches!(decided(&kept), Decision::Explained), "{proof:?} {lines:#?}");
        }
    }
}
