//! Bounded staleness: the stock that an edge shows was correct within the allowed time, and the
//! edge reports its age correctly.

use std::{cmp::Reverse, collections::BTreeMap};

use crate::verdict::{Outcome, Verdict, Violation};
use crate::{
    history::{Level, Look, ShopLine},
    run::{Fault, LeaderTerm},
};

pub const BOUNDED_STALENESS: &str = "bounded_staleness";

/// Maximum difference between the clocks of the shop and of the run. NTP synchronises both.
const CLOCKS_NS: u64 = 250_000_000;

/// The leader assigns the time of a change before a quorum has it. Without a quorum after 4 s, the
/// client gets an error.
pub(crate) const IN_LOG_NS: u64 = 4_000_000_000;

/// After a fault heals, an edge may need this long to reconnect to the stock feed.
const CATCHES_UP_NS: u64 = 10_000_000_000;

/// Lets a fault affect all regions if its target was the leader when it began. A drill asks for the
/// leader before it injects a fault, and the leadership can move to the target in between.
pub(crate) fn with_later_leaders(faults: &[Fault], leader_terms: &[LeaderTerm]) -> Vec<Fault> {
    let mut faults = faults.to_vec();
    for fault in &mut faults {
        let term = leader_terms
            .iter()
            .rfind(|term| term.at_ms <= fault.from_ms);
        let leader = term.and_then(|term| term.leader.as_deref());
        if fault.target.split(", ").any(|name| Some(name) == leader) {
            fault.regions.clear();
        }
    }
    faults
}

/// The time since which faults have kept the edge from catching up, each beginning before it could
/// recover from the one before. Without such a fault, the end of the look.
fn disturbed_since(look: &Look, faults: &[Fault]) -> u64 {
    let affects = |fault: &&Fault| fault.regions.is_empty() || fault.regions.contains(&look.region);
    let mut latest_first = Vec::from_iter(faults.iter().filter(affects));
    latest_first.sort_by_key(|fault| Reverse(fault.from_ms));
    latest_first.into_iter().fold(look.ret, |since, fault| {
        let ends = fault.to_ms.map_or(u64::MAX, |to_ms| {
            (to_ms * 1_000_000).saturating_add(CATCHES_UP_NS)
        });
        match since.min(look.call) <= ends {
            true => since.min(fault.from_ms * 1_000_000),
            false => since,
        }
    })
}

/// `bound_ns`: the allowed age of the stock that an edge shows. While a fault affects the edge's
/// region, and until the edge follows the stock again, the stock may be older by the duration of
/// the fault. The edge must still report its age correctly.
pub fn bounded_staleness(shop: &[ShopLine], bound_ns: u64, faults: &[Fault]) -> Verdict {
    let bound_at = |look: &Look| bound_ns.saturating_add(look.ret - disturbed_since(look, faults));
    let mut levels: BTreeMap<&str, Vec<&Level>> = BTreeMap::new();
    let mut looks = Vec::new();
    for line in shop {
        match line {
            ShopLine::Level(level) => levels.entry(&level.sku).or_default().push(level),
            ShopLine::Look(look) => looks.push(look),
            ShopLine::Checkout(_) | ShopLine::Found(_) | ShopLine::Request(_) => {}
        }
    }
    if looks.is_empty() {
        return Verdict::skipped(BOUNDED_STALENESS, "no shopper looked at stock");
    }
    levels
        .values_mut()
        .for_each(|levels| levels.sort_by_key(|level| level.ver));
    let mut oldest = 0;
    let mut oldest_of_all = 0;
    let mut unknown = 0;
    let mut violations = Vec::new();
    for look in &looks {
        let age = look.ret.saturating_sub(look.as_of);
        let bound = bound_at(look);
        oldest_of_all = oldest_of_all.max(age);
        if bound == bound_ns {
            oldest = oldest.max(age);
        }
        match levels.get(look.sku.as_str()) {
            Some(levels) => violations.extend(wrong(look, levels, bound, early_ns(look, faults))),
            None => unknown += 1,
        }
    }
    let all = looks.len();
    let bound_ms = bound_ns / 1_000_000;
    let (outcome, summary) = match (violations.len(), unknown) {
        (0, 0) => {
            let oldest = oldest / 1_000_000;
            let of_all = oldest_of_all / 1_000_000;
            let summary = format!(
                "edges showed stock {all} times, at most {oldest} ms old ({bound_ms} ms are allowed), and {of_all} ms during faults"
            );
            (Outcome::Pass, summary)
        }
        (0, _) => (
            Outcome::Undecided,
            format!("{unknown} of {all} times, the run has not read the movements of the SKU"),
        ),
        (stale, _) => (
            Outcome::Fail,
            format!(
                "{stale} of {all} times, an edge showed stock older than {bound_ms} ms, or a wrong age"
            ),
        ),
    };
    Verdict::new(BOUNDED_STALENESS, outcome, summary, violations)
}

/// How much too early the time of a change before this look can be. While the leader's clock is
/// behind, the log's clock runs slowly or stands still.
fn early_ns(look: &Look, faults: &[Fault]) -> u64 {
    let stood_still = faults
        .iter()
        .filter(|fault| fault.name == "clock.skew" && fault.regions.is_empty())
        .filter(|fault| {
            let ends = |to_ms: u64| to_ms * 1_000_000 + IN_LOG_NS;
            fault.to_ms.is_none_or(|to_ms| look.as_of <= ends(to_ms))
        })
        .map(|fault| look.as_of.saturating_sub(fault.from_ms * 1_000_000));
    IN_LOG_NS + stood_still.max().unwrap_or_default()
}

/// `levels` is sorted by version.
fn wrong(look: &Look, levels: &[&Level], bound_ns: u64, early_ns: u64) -> Option<Violation> {
    let said = |what: String| {
        let call = look.call / 1_000_000;
        let ret = look.ret / 1_000_000;
        let line = format!(
            "{} ({}): {} x {} available, as of {} ms [{call}..{ret} ms]",
            look.edge,
            look.region,
            look.value,
            look.sku,
            look.as_of / 1_000_000
        );
        Some(Violation {
            what: format!("{}: {what}", look.sku),
            operations: vec![line],
        })
    };
    let was = |from: u64, to: u64, late_ns: u64| {
        // Each level holds until the next change.
        levels.iter().enumerate().any(|(at, level)| {
            let until = levels
                .get(at + 1)
                .map_or(u64::MAX, |next| next.at_latest.unwrap_or(next.at))
                .saturating_add(CLOCKS_NS + late_ns);
            level.value == look.value && level.at.saturating_sub(CLOCKS_NS) <= to && until >= from
        })
    };
    if !was(look.call.saturating_sub(bound_ns), look.ret, 0) {
        return said(format!(
            "the edge showed {} available units, which was correct at no time of the last {} ms",
            look.value,
            bound_ns / 1_000_000
        ));
    }
    if look.as_of > look.ret.saturating_add(CLOCKS_NS) {
        return said("the edge dated its stock in the future".to_owned());
    }
    let age_ns = look.call.saturating_sub(look.as_of);
    if age_ns > bound_ns.saturating_add(CLOCKS_NS) {
        return said(format!(
            "the edge reported an age of {} ms",
            age_ns / 1_000_000
        ));
    }
    if !was(look.as_of, look.ret, early_ns) {
        return said("the stock is older than the edge reported".to_owned());
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn shop(value: u64, as_of: u64, at: u64) -> Vec<ShopLine> {
        let sku = || "cup".to_owned();
        let levels = [(1, 0, 9), (2, 10, 8), (3, 20, 7)].map(|(ver, at, value)| {
            ShopLine::Level(Level {
                sku: sku(),
                ver,
                at: at * SECOND,
                at_latest: None,
                value,
            })
        });
        let edge = "e:1".to_owned();
        let region = "eu".to_owned();
        let look = Look {
            edge,
            region,
            sku: sku(),
            call: at * SECOND,
            ret: at * SECOND + 5,
            value,
            as_of: as_of * SECOND,
        };
        levels.into_iter().chain([ShopLine::Look(look)]).collect()
    }

    #[test]
    fn stock_must_have_been_correct_within_the_limit() {
        for (value, as_of, at) in [(9, 5, 5), (8, 15, 15), (8, 19, 21), (7, 40, 41)] {
            let verdict = bounded_staleness(&shop(value, as_of, at), 2 * SECOND, &[]);
            assert_eq!(verdict.outcome, Outcome::Pass, "{verdict:?}");
        }
        let planted = [
            (9, 14, 15, "at no time of the last 2000 ms"),
            (8, 40, 41, "at no time"),
            (7, 30, 41, "reported an age of 11000 ms"),
            (7, 1_241, 41, "in the future"),
        ];
        for (value, as_of, at, what) in planted {
            let verdict = bounded_staleness(&shop(value, as_of, at), 2 * SECOND, &[]);
            assert!(
                verdict.outcome == Outcome::Fail && verdict.violations[0].what.contains(what),
                "{verdict:?}"
            );
        }
    }

    #[test]
    fn an_edge_must_not_report_old_stock_as_new() {
        let verdict = bounded_staleness(&shop(8, 26, 26), 10 * SECOND, &[]);
        assert!(
            verdict.violations[0]
                .what
                .contains("older than the edge reported"),
            "{verdict:?}"
        );
        assert_eq!(
            bounded_staleness(&shop(8, 23, 26), 10 * SECOND, &[]).outcome,
            Outcome::Pass,
            "the change may have waited for a quorum"
        );
    }

    #[test]
    fn during_a_fault_stock_may_be_older_but_must_report_its_age() {
        let fault = |from_ms, to_ms| {
            [Fault {
                from_ms,
                to_ms,
                ..Fault::default()
            }]
        };
        // At 28 s, the edge shows stock from 14 s. Only a fault that began by 16 s, and lasted
        // until 18 s or longer, excuses this.
        let outcome =
            |faults: &[Fault]| bounded_staleness(&shop(8, 14, 28), 2 * SECOND, faults).outcome;
        assert_eq!(outcome(&fault(14_000, None)), Outcome::Pass);
        assert_eq!(outcome(&fault(14_000, Some(19_000))), Outcome::Pass);
        assert_eq!(outcome(&fault(23_000, None)), Outcome::Fail);
        assert_eq!(outcome(&fault(14_000, Some(17_000))), Outcome::Fail);
        let then = |second_ms| [fault(14_000, Some(15_000)), fault(second_ms, None)].concat();
        assert_eq!(outcome(&then(23_000)), Outcome::Pass);
        assert_eq!(outcome(&then(26_000)), Outcome::Fail, "it could catch up");
        let elsewhere = Fault {
            regions: vec!["us".to_owned()],
            ..fault(14_000, None)[0].clone()
        };
        assert_eq!(
            outcome(&[elsewhere]),
            Outcome::Fail,
            "a fault in another region excuses nothing"
        );
        let dishonest = bounded_staleness(&shop(8, 27, 28), 2 * SECOND, &fault(0, None));
        assert!(
            dishonest.violations[0]
                .what
                .contains("older than the edge reported"),
            "{dishonest:?}"
        );
    }

    #[test]
    fn a_fault_of_a_node_that_has_just_become_the_leader_affects_all_regions() {
        let faults = [Fault {
            target: "inventory-us".to_owned(),
            regions: vec!["us".to_owned()],
            from_ms: 14_000,
            to_ms: Some(19_000),
            ..Fault::default()
        }];
        for (leaders, outcome) in [
            (
                [(0, "inventory-ap"), (13_500, "inventory-us")],
                Outcome::Pass,
            ),
            (
                [(0, "inventory-us"), (13_500, "inventory-ap")],
                Outcome::Fail,
            ),
            (
                [(0, "inventory-ap"), (20_000, "inventory-us")],
                Outcome::Fail,
            ),
        ] {
            let terms = leaders.map(|(at_ms, leader)| LeaderTerm {
                at_ms,
                term: at_ms,
                leader: Some(leader.to_owned()),
            });
            let faults = with_later_leaders(&faults, &terms);
            let verdict = bounded_staleness(&shop(8, 14, 28), 2 * SECOND, &faults);
            assert_eq!(verdict.outcome, outcome, "{leaders:?}");
        }
    }

    #[test]
    fn a_change_can_be_later_than_its_time_while_the_clock_of_the_leader_is_wrong() {
        let outcome = |from_s: u64, to_s: u64, regions: &[&str]| {
            let faults = [Fault {
                name: "clock.skew".to_owned(),
                from_ms: from_s * 1_000,
                to_ms: Some(to_s * 1_000),
                regions: regions.iter().map(|&region| region.to_owned()).collect(),
                ..Fault::default()
            }];
            // The next change has the time 20 s, and the edge still shows 8 units at 28 s.
            bounded_staleness(&shop(8, 28, 28), 10 * SECOND, &faults).outcome
        };
        assert_eq!(outcome(20, 30, &[]), Outcome::Pass);
        assert_eq!(outcome(20, 30, &["eu"]), Outcome::Fail, "only a follower");
        assert_eq!(outcome(27, 30, &[]), Outcome::Fail, "it began too late");
        assert_eq!(outcome(20, 22, &[]), Outcome::Fail, "it ended too soon");
    }

    #[test]
    fn is_undecided_without_movements() {
        assert_eq!(
            bounded_staleness(&[], SECOND, &[]).outcome,
            Outcome::Skipped
        );
        let looks: Vec<ShopLine> = shop(9, 5, 5)
            .into_iter()
            .filter(|line| matches!(line, ShopLine::Look(_)))
            .collect();
        assert_eq!(
            bounded_staleness(&looks, SECOND, &[]).outcome,
            Outcome::Undecided
        );
    }
}
