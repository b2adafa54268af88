//! Finds the fault that cost the inventory its leader. Pure.

use std::collections::BTreeSet;

use crate::run::{Fault, LeaderTerm};

/// A fault that has just healed can still cause an election: the nodes need their election timeout
/// to miss the leader, and a transfer of the leadership ends at once.
const AFTEREFFECT_MS: u64 = 5_000;

/// These faults can take the leadership from any node, whatever their target is.
const HIT_ANY_LEADER: [&str; 4] = [
    "leader.transfer",
    "partition.halves",
    "partition.bridge",
    "partition.ring",
];

/// A leader keeps its quorum while fewer followers have a fault.
const FOLLOWERS_FOR_QUORUM_LOSS: usize = 2;

/// In milliseconds since the fault began.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Election {
    pub(super) detected_ms: Option<u64>,
    pub(super) elected_ms: Option<u64>,
}

/// For each fault, the first election that it can have caused. No election counts twice.
pub(super) fn of_faults(faults: &[Fault], terms: &[LeaderTerm]) -> Vec<Election> {
    let mut elections = vec![Election::default(); faults.len()];
    for (nth, [before, loss]) in terms.array_windows().enumerate() {
        let Some(leader) = &before.leader else {
            continue;
        };
        let is_lost = loss.leader.is_none() || loss.term > before.term;
        let Some(cause) = cause(faults, leader, loss.at_ms).filter(|_| is_lost) else {
            continue;
        };
        let since_fault = |seen: &LeaderTerm| seen.at_ms - faults[cause].from_ms;
        let successor = terms[nth + 1..].iter().find(|seen| seen.leader.is_some());
        // After a false alarm, the same leader goes on in its term.
        let successor = successor.filter(|seen| seen.term > before.term);
        let election = &mut elections[cause];
        election.detected_ms = election.detected_ms.or(Some(since_fault(loss)));
        election.elected_ms = election.elected_ms.or(successor.map(since_fault));
    }
    elections
}

/// The index of the latest fault that hit the leader at this time, or else its quorum.
fn cause(faults: &[Fault], leader: &str, at_ms: u64) -> Option<usize> {
    let active = faults.iter().enumerate().filter(|(_, fault)| {
        let is_over = fault.to_ms.is_some_and(|to| to + AFTEREFFECT_MS < at_ms);
        fault.from_ms <= at_ms && !is_over
    });
    let at_leader = active.clone().filter(|(_, fault)| {
        HIT_ANY_LEADER.contains(&fault.name.as_str()) || fault.targets().any(|name| name == leader)
    });
    let followers = BTreeSet::from_iter(active.clone().flat_map(|(_, fault)| nodes(fault)));
    let at_quorum = active.filter(|(_, fault)| {
        followers.len() >= FOLLOWERS_FOR_QUORUM_LOSS && nodes(fault).next().is_some()
    });
    let began = |(_, fault): &(usize, &Fault)| fault.from_ms;
    let latest = at_leader.max_by_key(began);
    let (index, _) = latest.or_else(|| at_quorum.max_by_key(began))?;
    Some(index)
}

fn nodes(fault: &Fault) -> impl Iterator<Item = &str> {
    fault
        .targets()
        .filter(|name| name.starts_with("inventory-"))
}
