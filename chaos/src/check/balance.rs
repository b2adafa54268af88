//! Conservation: for each SKU, the initial stock plus received units equals available, held and
//! sold units. If a hold ended and its units did not return, the inventory leaks stock.

use std::collections::BTreeMap;

use audit::{StoreTotals, conservation};

use crate::{
    history::{FinalState, Op, Operation, Out},
    verdict::{Outcome, Verdict, Violation},
};

pub const CONSERVATION: &str = "conservation";

/// Checks the history, and the totals of both stores if the run has read them.
pub fn balance(history: &[Operation], totals: Option<&StoreTotals>) -> Verdict {
    let mut of_sku: BTreeMap<&str, Vec<&Operation>> = BTreeMap::new();
    history
        .iter()
        .filter(|line| line.out != Out::Fail)
        .for_each(|line| of_sku.entry(&line.sku).or_default().push(line));
    let sums: Vec<Option<Vec<Violation>>> =
        of_sku.iter().map(|(sku, lines)| leak(sku, lines)).collect();
    let open = sums.iter().filter(|sum| sum.is_none()).count();
    let mut violations: Vec<Violation> = sums.into_iter().flatten().flatten().collect();
    let mut orders = String::new();
    if let Some(totals) = totals {
        let differences = conservation(totals).into_iter();
        violations.extend(differences.map(|difference| Violation {
            what: difference.to_string(),
            operations: Vec::new(),
        }));
        orders = format!(
            "; {} orders and {} reservations of both stores were compared",
            totals.orders, totals.reservations
        );
    }
    if of_sku.is_empty() && totals.is_none() {
        return Verdict::skipped(CONSERVATION, "the history is empty");
    }
    let skus = of_sku.len();
    let (outcome, summary) = match (violations.len(), open) {
        (0, 0) => (
            Outcome::Pass,
            format!("every unit of {skus} SKUs is accounted for{orders}"),
        ),
        (0, open) => (
            Outcome::Undecided,
            format!(
                "{open} of {skus} SKUs have no final read, or holds with an unknown result{orders}"
            ),
        ),
        (wrong, _) => (Outcome::Fail, format!("{wrong} differences{orders}")),
    };
    Verdict::new(CONSERVATION, outcome, summary, violations)
}

/// The operations with one command id.
#[derive(Default)]
struct Id<'a> {
    asked: Option<&'a Operation>,
    refused: bool,
    confirmed: bool,
    released: bool,
    found: Option<FinalState>,
}

impl Id<'_> {
    /// Units that the id holds or bought at the end. `None` if unknown.
    fn away(&self) -> Option<u64> {
        let asked = self.asked?;
        match self.found {
            Some(FinalState::Sold) => Some(asked.qty),
            // The hold may have expired before the last read or after it.
            Some(FinalState::Held) => None,
            Some(_) => Some(0),
            None if self.refused || self.released => Some(0),
            None if self.confirmed || (asked.op == Op::Purchase && asked.out == Out::Ok) => {
                Some(asked.qty)
            }
            None => None,
        }
    }
}

/// `None`: the history does not have enough information.
fn leak(sku: &str, lines: &[&Operation]) -> Option<Vec<Violation>> {
    let is_read =
        |line: &&&Operation| line.op == Op::Read && matches!(line.out, Out::Ok | Out::NotFound);
    let changes = || {
        lines
            .iter()
            .filter(|line| !matches!(line.op, Op::Read | Op::Status))
    };
    let ended = changes()
        .map(|line| line.ret.unwrap_or(line.call))
        .max()
        .unwrap_or_default();
    let last = lines
        .iter()
        .filter(is_read)
        .max_by_key(|line| line.call)
        .filter(|line| line.call >= ended)?;
    let began = changes().map(|line| line.call).min().unwrap_or(u64::MAX);
    let opening = lines
        .iter()
        .filter(is_read)
        .filter(|line| line.ret.is_some_and(|ret| ret < began))
        .max_by_key(|line| line.call);
    let mut received: BTreeMap<&str, (u64, bool)> = BTreeMap::new();
    let mut ids: BTreeMap<&str, Id<'_>> = BTreeMap::new();
    for line in lines.iter().filter(|line| !line.id.is_empty()) {
        if line.op == Op::Receive {
            let known = received.entry(&line.id).or_insert((line.qty, false));
            known.1 |= line.out == Out::Ok;
            continue;
        }
        let id = ids.entry(&line.id).or_default();
        match (line.op, line.out) {
            (Op::Reserve | Op::Purchase, out) => {
                id.asked = id.asked.filter(|asked| asked.out == Out::Ok).or(Some(line));
                id.refused |= matches!(out, Out::Insufficient | Out::NotFound);
            }
            (Op::Confirm, Out::Ok) => id.confirmed = true,
            (Op::Release, Out::Ok) => id.released = true,
            (Op::Status, _) => id.found = line.final_state().or(id.found),
            _ => {}
        }
    }
    let arrived: u64 = received
        .values()
        .all(|(_, known)| *known)
        .then(|| received.values().map(|(units, _)| units).sum())?;
    let began_with = opening.and_then(|line| line.value).unwrap_or_default();
    let away: u64 = ids
        .values()
        .filter(|id| id.asked.is_some())
        .map(Id::away)
        .sum::<Option<u64>>()?;
    let expected = i128::from(began_with) + i128::from(arrived) - i128::from(away);
    let is = last.value.unwrap_or_default();
    if expected == i128::from(is) {
        return Some(Vec::new());
    }
    let what = format!(
        "{sku}: {began_with} initially, {arrived} received, {away} held or sold: expected {expected} available, found {is}"
    );
    // Suspects are holds that ended, and that had no more units than are missing.
    let missing = u64::try_from((expected - i128::from(is)).unsigned_abs()).unwrap_or(u64::MAX);
    let suspects = ids
        .values()
        .filter(|id| id.away() == Some(0) && id.asked.is_some_and(|asked| asked.qty <= missing));
    let operations = suspects
        .filter_map(|id| id.asked)
        .filter(|asked| asked.out == Out::Ok)
        .take(SUSPECTS)
        .map(ToString::to_string);
    Some(vec![Violation {
        what,
        operations: operations.chain([last.to_string()]).collect(),
    }])
}

/// Limit for the listed suspects. The history has all of them.
const SUSPECTS: usize = 5;

#[cfg(test)]
mod tests {
    use super::*;

    fn line(op: Op, id: &str, qty: u64, call: u64, out: Out, value: Option<u64>) -> Operation {
        Operation {
            value,
            ..Operation::on_cup(op, id, qty, (call, call + 1), out)
        }
    }

    fn run(available: u64) -> Vec<Operation> {
        vec![
            line(Op::Receive, "r", 10, 1, Out::Ok, None),
            line(Op::Purchase, "p", 3, 3, Out::Ok, None),
            line(Op::Reserve, "h", 2, 5, Out::Ok, None),
            line(Op::Release, "h", 0, 7, Out::Ok, None),
            line(Op::Reserve, "e", 1, 9, Out::Ok, None),
            line(Op::Status, "e", 1, 20, Out::Expired, Some(0)),
            line(Op::Read, "", 0, 22, Out::Ok, Some(available)),
        ]
    }

    #[test]
    fn reports_units_that_did_not_return_after_a_hold() {
        assert_eq!(balance(&run(7), None).outcome, Outcome::Pass);
        let verdict = balance(&run(5), None);
        assert_eq!(verdict.outcome, Outcome::Fail);
        let found = &verdict.violations[0];
        assert!(
            found.what.contains("expected 7 available, found 5"),
            "{}",
            found.what
        );
        assert!(
            found
                .operations
                .iter()
                .any(|line| line.contains("reserve 2 cup id h")),
            "{:?}",
            found.operations
        );
        assert_eq!(
            balance(&run(8), None).outcome,
            Outcome::Fail,
            "one unit too many"
        );
    }

    #[test]
    fn is_undecided_without_a_final_read_or_status() {
        let mut lines = run(7);
        lines.retain(|line| line.op != Op::Status);
        assert_eq!(balance(&lines, None).outcome, Outcome::Undecided);
        lines.retain(|line| line.op != Op::Read);
        assert_eq!(balance(&lines, None).outcome, Outcome::Undecided);
        assert_eq!(balance(&[], None).outcome, Outcome::Skipped);
    }

    #[test]
    fn differences_between_the_stores_are_violations_too() {
        let mut totals = StoreTotals::default();
        assert_eq!(balance(&[], Some(&totals)).outcome, Outcome::Pass);
        totals.ordered.insert("pen".to_owned(), 1);
        assert_eq!(balance(&[], Some(&totals)).outcome, Outcome::Fail);
    }
}
