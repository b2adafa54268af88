//! Checks that no node applies an entry before it is committed.
//!
//! An entry that a node applies too early is usually committed a moment later, and is lost only if the right
//! nodes crash in that moment. So this check uses Raft's definition, and needs no crash: a majority has
//! synced this entry or a later one, as sent by the leader that wrote that entry.

use std::collections::{BTreeMap, BTreeSet};

use inventory_raft::simulation::{AppliedEntry, Position, Voters, WrittenEntry};

use super::steps::describe;

#[derive(Default)]
pub(crate) struct Commits {
    /// For each leader by term and id: the last of its entries that each node has synced while it followed
    /// that leader.
    synced: BTreeMap<(u64, u64), BTreeMap<u64, u64>>,
    /// The entries that change the membership, in all logs.
    memberships: BTreeMap<Position, Voters>,
}

impl Commits {
    pub(crate) fn written(&mut self, entries: &[WrittenEntry]) {
        let membership = |entry: &WrittenEntry| Some((entry.position, entry.voters.clone()?));
        self.memberships
            .extend(entries.iter().filter_map(membership));
    }

    /// A node has synced an entry that it got from the leader that wrote it.
    pub(crate) fn synced(&mut self, node: u64, entry: Position) {
        let of_leader = self.synced.entry((entry.term, entry.leader)).or_default();
        let last = of_leader.entry(node).or_default();
        *last = (*last).max(entry.index);
    }

    pub(crate) fn applied(&self, node: u64, entry: &AppliedEntry<'_>) -> Result<(), String> {
        let position = entry.position;
        let mut leaders = self.synced.range((position.term, position.leader)..);
        let is_committed = leaders.any(|(leader, synced)| {
            let has_it = |id: &&u64| synced.get(id) >= Some(&position.index);
            let is_majority = |of: &BTreeSet<u64>| of.iter().filter(has_it).count() * 2 > of.len();
            // A leader counts by the last membership in its log, which may come after the entry.
            let later = self.memberships.range(position..);
            let later = later.filter(|(at, _)| (at.term, at.leader) <= *leader);
            let mut memberships = later.map(|(_, voters)| voters).chain([entry.voters]);
            memberships.any(|voters| voters.iter().all(is_majority))
        });
        match is_committed {
            true => Ok(()),
            false => Err(format!(
                "node {node} applied {} before it was committed",
                describe(position)
            )),
        }
    }
}
