//! Checks the nodes after every step.
//!
//! A model ledger applies each log entry when the first node applies it. The model has no crashes
//! and snapshots. Every other node must have the same state at the same index.

use std::collections::{BTreeMap, BTreeSet};

use inventory_raft::{
    ledger::{Command, Frozen, Inventory, Outcome},
    simulation::{AppliedEntry, Node, NodeStatus, Position, StoredVote, WrittenEntry},
};
use storefront_types::Sku;
use uuid::Uuid;

use super::stock_sums;

/// The outcomes of every entry are compared. Whole ledgers are compared only every fourth entry,
/// and after a start or a snapshot, because hashing them is slow.
const COMPARE_INTERVAL: u64 = 4;

type Content = [u8; 32];
type Checked = Result<(), String>;

/// Identifies a command for the checks. Retries share a key, and so do all extensions of one
/// reservation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CommandKey {
    /// The first outcome counts forever.
    Once(Uuid),
    Confirm(Uuid),
    Release(Uuid),
    Extend(Uuid),
}

impl CommandKey {
    pub(crate) fn is_once(self) -> bool {
        matches!(self, Self::Once(_))
    }
}

pub(crate) fn key(command: &Command) -> Option<CommandKey> {
    let of = match command {
        Command::Confirm { .. } => CommandKey::Confirm,
        Command::Release { .. } => CommandKey::Release,
        Command::Extend { .. } => CommandKey::Extend,
        _ => CommandKey::Once,
    };
    command.id().map(of)
}

/// An entry when the first node applied it, and the ledger after it.
struct Committed {
    position: Position,
    content: Content,
    outcomes: Vec<Outcome>,
    state: Frozen,
    hash: Option<String>,
}

impl Committed {
    fn hash(&mut self) -> &str {
        self.hash.get_or_insert_with(|| self.state.state_hash())
    }
}

#[derive(Default)]
pub(crate) struct Steps {
    model: Inventory,
    committed: BTreeMap<u64, Committed>,
    /// The content of each position in all logs.
    written: BTreeMap<Position, Content>,
    /// All leaders, by term and node.
    leaders: BTreeSet<(u64, u64)>,
    /// The last checked index of each running node.
    checked: BTreeMap<u64, u64>,
    /// The highest vote that each node has reported to another.
    promised: BTreeMap<u64, StoredVote>,
    /// The most units of each SKU that the shop could ever sell in advance.
    highest_backorder_limit: BTreeMap<Sku, u64>,
    /// The outcomes of each command, with their log indexes.
    decided: BTreeMap<CommandKey, Vec<(u64, Outcome)>>,
}

/// Compares two outcomes of a command. Only `replayed` may differ.
fn same_decision(one: &Outcome, other: &Outcome) -> bool {
    (one.code, &one.lines, one.expires_at) == (other.code, &other.lines, other.expires_at)
}

pub(super) fn describe(position: Position) -> String {
    format!(
        "entry {} of term {} by node {}",
        position.index, position.term, position.leader
    )
}

impl Steps {
    /// Number of committed entries.
    pub(crate) fn entries(&self) -> usize {
        self.committed.len()
    }

    /// Number of leaders.
    pub(crate) fn elections(&self) -> usize {
        self.leaders.len()
    }

    /// A node writes entries to its log. The same position must have the same content in all logs.
    pub(crate) fn written(&mut self, node: u64, entries: &[WrittenEntry]) -> Checked {
        for WrittenEntry {
            position, content, ..
        } in entries
        {
            if self
                .written
                .insert(*position, *content)
                .is_some_and(|known| known != *content)
            {
                return Err(format!(
                    "node {node} writes {} with another content than before",
                    describe(*position)
                ));
            }
        }
        Ok(())
    }

    /// A node applied an entry.
    pub(crate) fn applied(&mut self, node: u64, entry: &AppliedEntry<'_>) -> Checked {
        let position = entry.position;
        if !self.committed.contains_key(&position.index) {
            self.commit(node, entry)?;
        }
        let Some(known) = self.committed.get_mut(&position.index) else {
            return Ok(());
        };
        if (known.position, known.content) != (position, entry.content) {
            let was = describe(known.position);
            let is = describe(position);
            return Err(format!(
                "a committed entry changed: {was} was applied, then node {node} applied {is}"
            ));
        }
        if known.outcomes != entry.outcomes {
            return Err(format!(
                "node {node} decided {} otherwise: {:?}, not {:?}",
                describe(position),
                entry.outcomes,
                known.outcomes
            ));
        }
        if position.index.is_multiple_of(COMPARE_INTERVAL) || !self.checked.contains_key(&node) {
            return self.compare(node, position.index, entry.inventory);
        }
        self.checked.insert(node, position.index);
        Ok(())
    }

    /// The first node applies an entry.
    fn commit(&mut self, node: u64, entry: &AppliedEntry<'_>) -> Checked {
        let position = entry.position;
        if let Some((last, before)) = self.committed.last_key_value() {
            if position.index != last + 1 {
                return Err(format!(
                    "node {node} applied {} behind entry {last}: a gap",
                    describe(position)
                ));
            }
            if (position.term, position.leader) < (before.position.term, before.position.leader) {
                return Err(format!(
                    "leaders went back: node {node} applied {} behind {}",
                    describe(position),
                    describe(before.position)
                ));
            }
        }
        let outcomes = if entry.is_batch {
            self.model.apply_entry(entry.time, entry.commands)
        } else {
            Vec::new()
        };
        for command in entry.commands {
            if let Command::InAdvance { sku, units, .. } = command {
                let highest = self.highest_backorder_limit.entry(sku.clone()).or_default();
                *highest = (*highest).max(*units);
            }
        }
        stock_sums::check(&self.model, &self.highest_backorder_limit)?;
        for (command, outcome) in entry.commands.iter().zip(&outcomes) {
            let Some(key) = key(command) else { continue };
            let decided = self.decided.entry(key).or_default();
            if key.is_once()
                && decided
                    .first()
                    .is_some_and(|(_, first)| !same_decision(first, outcome))
            {
                return Err(format!(
                    "{command:?} has two outcomes in the log: {:?}, then {outcome:?}",
                    decided[0].1
                ));
            }
            decided.push((position.index, outcome.clone()));
        }
        let committed = Committed {
            position,
            content: entry.content,
            outcomes,
            state: self.model.freeze(),
            hash: None,
        };
        self.committed.insert(position.index, committed);
        Ok(())
    }

    /// Compares the ledger of a node with the model.
    fn compare(&mut self, node: u64, index: u64, inventory: &Inventory) -> Checked {
        let Some(known) = self.committed.get_mut(&index) else {
            return Err(format!(
                "node {node} has applied entry {index}, which is not committed"
            ));
        };
        let hash = inventory.state_hash();
        if known.hash() != hash {
            let expected = known.hash().to_owned();
            let position = describe(known.position);
            let expected_records = records(&known.state);
            let found = records(&inventory.freeze());
            return Err(format!(
                "node {node} has another ledger than the model after {position}: hash {hash}, not {expected}; {}",
                difference(&expected_records, &found)
            ));
        }
        self.checked.insert(node, index);
        Ok(())
    }

    /// Checks all running nodes.
    pub(crate) fn step(&mut self, nodes: &BTreeMap<u64, Node>) -> Checked {
        for (id, node) in nodes {
            let status = node.status();
            self.leader(*id, &status)?;
            if status.applied == 0 || self.checked.get(id) == Some(&status.applied) {
                continue;
            }
            node.read(|index, inventory| {
                stock_sums::check(inventory, &self.highest_backorder_limit)?;
                self.compare(*id, index, inventory)
            })?;
        }
        Ok(())
    }

    /// Compares the ledgers of all running nodes.
    pub(crate) fn last(&mut self, nodes: &BTreeMap<u64, Node>) -> Checked {
        self.checked.clear();
        self.step(nodes)
    }

    /// A new leader must have all entries that earlier leaders have committed.
    ///
    /// A term can have several leaders, in the order of their ids. A candidate may count its last
    /// votes after the next leader has committed entries. It then leads without a quorum, and
    /// commits nothing.
    fn leader(&mut self, id: u64, status: &NodeStatus) -> Checked {
        let leads = status.state == inventory_api::NodeState::Leader;
        if !leads || !self.leaders.insert((status.term, id)) {
            return Ok(());
        }
        let earlier = |committed: &&Committed| {
            (committed.position.term, committed.position.leader) < (status.term, id)
        };
        let must_have = self
            .committed
            .values()
            .rev()
            .find(earlier)
            .map_or(0, |committed| committed.position.index);
        if status.last_log < must_have {
            let term = status.term;
            let has = status.last_log;
            return Err(format!(
                "node {id} leads term {term} with a log up to {has}; {must_have} was committed before"
            ));
        }
        Ok(())
    }

    /// A node reports its vote to another node.
    pub(crate) fn promised(&mut self, node: u64, vote: StoredVote) {
        let promised = self.promised.entry(node).or_default();
        *promised = (*promised).max(vote);
    }

    /// A node stops.
    pub(crate) fn ended(&mut self, node: u64) {
        self.checked.remove(&node);
    }

    /// A node starts. Its disk must have every vote that it has reported.
    pub(crate) fn started(&self, node: u64, vote: Option<StoredVote>) -> Checked {
        let promised = self.promised.get(&node).copied().unwrap_or_default();
        if vote.unwrap_or_default() < promised {
            return Err(format!(
                "node {node} reported the vote {promised:?}, but restarts with {vote:?}"
            ));
        }
        Ok(())
    }

    /// Checks that the log has the outcome that a client got.
    pub(crate) fn acknowledged(&self, key: CommandKey, outcome: &Outcome) -> Checked {
        let decided = self.decided.get(&key).map_or(&[][..], Vec::as_slice);
        match decided.iter().any(|(_, one)| same_decision(one, outcome)) {
            true => Ok(()),
            false => Err(format!(
                "a client got {outcome:?} for {key:?}, but the log has {decided:?}"
            )),
        }
    }

    /// All nodes refused a command, so the log must not have it.
    pub(crate) fn refused(&self, key: CommandKey) -> Checked {
        match self.decided.get(&key) {
            Some(decided) => Err(format!(
                "all nodes refused {key:?}, but the log has {decided:?}"
            )),
            None => Ok(()),
        }
    }
}

type Records = BTreeMap<Vec<u8>, Vec<u8>>;

fn records(state: &Frozen) -> Records {
    let mut found = Records::new();
    let all: Result<(), std::convert::Infallible> = state.each_record(|key, value| {
        found.insert(key.to_vec(), value.to_vec());
        Ok(())
    });
    let Ok(()) = all;
    found
}

/// Describes the differences of two ledgers.
fn difference(expected: &Records, found: &Records) -> String {
    let missing = expected
        .keys()
        .filter(|key| !found.contains_key(*key))
        .count();
    let extra = found
        .keys()
        .filter(|key| !expected.contains_key(*key))
        .count();
    let other = expected
        .iter()
        .find(|(key, value)| found.get(*key).is_some_and(|found| found != *value));
    let other = other.map(|(key, value)| {
        (
            String::from_utf8_lossy(key).into_owned(),
            value,
            &found[key],
        )
    });
    format!(
        "{missing} records are missing, {extra} are too many, and the first different one is {other:?}"
    )
}
