//! Explores every state of a small Raft, whose leaders make their offers with [`Facts::offer`].
//!
//! `answered` is the longest log that any node has applied, so a client may know it. Requests and offers stay
//! in the network forever: they arrive late, twice, in any order or never. A node may ignore offers.
//!
//! An election is one step, a leader counts its followers in one step, and there are no snapshots. One offer
//! in a run is enough, because an offer changes no log and no vote.

use std::collections::{BTreeSet, HashSet, VecDeque};

use super::{Facts, mutant::Mutant};
use crate::storage::{LogId, Vote};

const MAX_NODES: usize = 5;
const MAX_ENTRIES: usize = 4;
const MAX_TERMS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Broken {
    /// A node that could win an election now lacks an answered entry.
    Durability,
    /// A node applies another entry than one that was answered.
    Agreement,
    /// A leader that could pass ReadIndex now would miss an answered entry.
    Read,
}

/// A set of nodes. Bit 0 is the node with the id 1.
type Nodes = u8;

fn has(nodes: Nodes, node: usize) -> bool {
    nodes >> node & 1 == 1
}

/// One byte for each entry, the first one lowest: its term, and the number of its membership.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Log(u32);

impl Log {
    fn len(self) -> usize {
        MAX_ENTRIES - self.0.leading_zeros() as usize / 8
    }

    fn first(self, entries: usize) -> Self {
        match entries < MAX_ENTRIES {
            true => Self(self.0 & ((1 << (8 * entries)) - 1)),
            false => self,
        }
    }

    fn with(self, term: usize, membership: usize) -> Self {
        Self(self.0 | u32::try_from(term << 4 | membership).unwrap() << (8 * self.len()))
    }

    fn last(self) -> usize {
        (self.0 >> (8 * self.len().saturating_sub(1))) as usize
    }

    fn term(self) -> usize {
        self.last() >> 4
    }

    fn membership(self) -> usize {
        self.last() & 15
    }

    fn starts_with(self, other: Self) -> bool {
        self.first(other.len()) == other
    }

    fn rank(self) -> (usize, usize) {
        (self.term(), self.len())
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Node {
    term: usize,
    log: Log,
    synced: usize,
}

/// The leadership of one term. `log` has all that the leader has ever sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Term {
    leader: usize,
    is_alive: bool,
    /// The index of its first own entry.
    first: usize,
    log: Log,
    committed: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Offer {
    term: usize,
    to: usize,
    index: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    nodes: [Node; MAX_NODES],
    /// By number, from 1.
    terms: [Term; MAX_TERMS + 1],
    last_term: usize,
    offer: Option<Offer>,
    answered: Log,
}

impl State {
    fn leads(&self, term: usize) -> bool {
        self.terms[term].is_alive && self.nodes[self.terms[term].leader].term == term
    }

    fn log_id(&self, log: Log) -> LogId {
        LogId {
            leader_id: self.vote(log.term()).leader_id,
            index: log.len() as u64,
        }
    }

    fn vote(&self, term: usize) -> Vote {
        Vote::new_committed(term as u64, self.terms[term].leader as u64 + 1)
    }
}

#[derive(Clone, Copy)]
struct Model {
    nodes: usize,
    /// The leaders go through these, in this order. A joint one has two sets.
    memberships: &'static [&'static [Nodes]],
    terms: usize,
    entries: usize,
    /// Without crashes, each write is synced at once, because a step for it would only add states.
    has_crashes: bool,
    mutant: Option<Mutant>,
}

const THREE_VOTERS: Model = Model {
    nodes: 3,
    memberships: &[&[0b111]],
    terms: 2,
    entries: 3,
    has_crashes: true,
    mutant: None,
};
const THREE_TERMS: Model = THREE_VOTERS.without_crashes(3, &[&[0b111]], 3, 2);
const LEARNER: Model = THREE_VOTERS.without_crashes(4, &[&[0b111]], 2, 2);
const FIVE_VOTERS: Model = THREE_VOTERS.without_crashes(5, &[&[0b11111]], 1, 2);
const GROWING: Model = THREE_VOTERS.without_crashes(5, &[&[0b111], &[0b1111], &[0b11111]], 1, 4);
const SHRINKING: Model = THREE_VOTERS.without_crashes(4, &[&[0b1111], &[0b111], &[0b11]], 2, 3);
const JOINT: Model =
    THREE_VOTERS.without_crashes(5, &[&[0b111], &[0b111, 0b11001], &[0b11001]], 1, 4);

/// Gets each next state, and the log that the step to it applies.
type Visit<'a> = &'a mut dyn FnMut(State, Log);

impl Model {
    const fn without_crashes(
        self,
        nodes: usize,
        memberships: &'static [&'static [Nodes]],
        terms: usize,
        entries: usize,
    ) -> Self {
        Self {
            nodes,
            memberships,
            terms,
            entries,
            has_crashes: false,
            ..self
        }
    }

    fn those(&self, state: &State, is_one: impl Fn(&Node) -> bool) -> Nodes {
        let nodes = (0..self.nodes).filter(|node| is_one(&state.nodes[*node]));
        nodes.map(|node| 1 << node).sum()
    }

    fn is_quorum(&self, log: Log, nodes: Nodes) -> bool {
        let mut sets = self.memberships[log.membership()].iter();
        sets.all(|voters| (nodes & voters).count_ones() * 2 > voters.count_ones())
    }

    /// The nodes that would vote for a candidate, if they are a quorum.
    fn supporters(&self, state: &State, candidate: usize) -> Option<Nodes> {
        let log = state.nodes[candidate].log;
        let mut sets = self.memberships[log.membership()].iter();
        let willing = self.those(state, |node| node.log.rank() <= log.rank());
        (sets.any(|voters| has(*voters, candidate)) && self.is_quorum(log, willing))
            .then_some(willing)
    }

    fn written(&self, term: usize, log: Log, synced: usize) -> Node {
        let synced = if self.has_crashes { synced } else { log.len() };
        Node { term, log, synced }
    }

    fn sync_or_crash(&self, state: &State, at: usize, visit: Visit<'_>) {
        let node = state.nodes[at];
        if node.synced < node.log.len() {
            let mut synced = *state;
            synced.nodes[at].synced = node.log.len();
            visit(synced, Log::default());
            let mut crashed = *state;
            crashed.nodes[at].log = node.log.first(node.synced);
            crashed.terms[node.term].is_alive &= state.terms[node.term].leader != at;
            visit(crashed, Log::default());
        }
    }

    fn elect(&self, state: &State, leader: usize, visit: Visit<'_>) {
        // The nodes are equal before the first election.
        let may_begin = state.last_term < self.terms && (state.last_term > 0 || leader == 0);
        let Some(willing) = self.supporters(state, leader).filter(|_| may_begin) else {
            return;
        };
        let log = state.nodes[leader].log;
        let is_smallest = |quorum: Nodes| {
            let is_spare = |node| has(quorum, node) && self.is_quorum(log, quorum ^ (1 << node));
            self.is_quorum(log, quorum) && !(0..self.nodes).any(is_spare)
        };
        for quorum in (1..=willing).filter(|of| of & willing == *of && is_smallest(*of)) {
            let mut next = *state;
            next.last_term += 1;
            next.terms[next.last_term] = Term {
                leader,
                is_alive: true,
                first: log.len() + 1,
                log,
                committed: 0,
            };
            // A vote syncs the log before it.
            for voter in (0..self.nodes).filter(|node| has(quorum, *node) || *node == leader) {
                next.nodes[voter].term = next.last_term;
                next.nodes[voter].synced = next.nodes[voter].log.len();
            }
            visit(next, Log::default());
        }
    }

    fn lead(&self, state: &State, number: usize, visit: Visit<'_>) {
        let term = state.terms[number];
        let leader = state.nodes[term.leader];
        let current = leader.log.membership();
        let is_committed = current == leader.log.first(term.committed).membership();
        if leader.log.len() < self.entries {
            let may_change = is_committed && term.committed >= term.first;
            let newest = (current + usize::from(may_change)).min(self.memberships.len() - 1);
            for log in (current..=newest).map(|membership| leader.log.with(number, membership)) {
                let mut next = *state;
                next.nodes[term.leader] = self.written(number, log, leader.synced);
                next.terms[number].log = log;
                visit(next, Log::default());
            }
        }
        for index in term.first.max(term.committed + 1)..=term.log.len() {
            let log = term.log.first(index);
            let has_it =
                |node: &Node| node.term == number && node.log.first(node.synced).starts_with(log);
            if self.is_quorum(leader.log, self.those(state, has_it)) {
                let mut next = *state;
                next.terms[number].committed = index;
                visit(next, log);
            }
        }
        if state.offer.is_some() {
            return;
        }
        let ids = |set| {
            BTreeSet::from_iter(
                (0..self.nodes)
                    .filter(|at| has(set, *at))
                    .map(|at| at as u64 + 1),
            )
        };
        let voters = match self.memberships[current] {
            [voters] if is_committed => Some(ids(*voters)),
            _ => None,
        };
        for to in (0..self.nodes).filter(|to| *to != term.leader) {
            for sent in term.committed + 1..=term.log.len() {
                let facts = Facts {
                    vote: state.vote(number),
                    peer: to as u64 + 1,
                    voters: voters.as_ref(),
                    synced: state.log_id(leader.log.first(leader.synced)),
                    sent: state.log_id(term.log.first(sent)),
                };
                let offer = self
                    .mutant
                    .map_or(facts.offer(), |mutant| mutant.offer(facts));
                if let Some(offer) = offer {
                    let mut next = *state;
                    next.offer = Some(Offer {
                        term: number,
                        to,
                        index: offer.index.try_into().unwrap(),
                    });
                    visit(next, Log::default());
                }
            }
        }
    }

    fn receive(&self, state: &State, at: usize, number: usize, visit: Visit<'_>) {
        let node = state.nodes[at];
        let term = state.terms[number];
        if at == term.leader || node.term > number {
            return;
        }
        // A new vote syncs the log before it.
        let synced = if node.term < number {
            node.log.len()
        } else {
            node.synced
        };
        for log in (1..=term.log.len()).map(|index| term.log.first(index)) {
            let is_shared = |index: &usize| node.log.starts_with(log.first(*index));
            let shared = (0..=log.len()).rfind(is_shared).unwrap_or_default();
            let mut next = *state;
            next.nodes[at] = match shared == log.len() {
                true => self.written(number, node.log, synced),
                false => self.written(number, log, synced.min(shared)),
            };
            visit(next, Log::default());
        }
    }

    /// The log that the follower with the offer applies.
    fn accepted(&self, state: &State) -> Option<Log> {
        let offer = state.offer?;
        let node = state.nodes[offer.to];
        let is_synced = node.synced >= offer.index || self.mutant == Some(Mutant::CommitBeforeSync);
        let log = state.terms[offer.term].log.first(offer.index);
        let is_same = node.term == offer.term && node.log.starts_with(log);
        (is_synced && (is_same || self.mutant == Some(Mutant::OfferOutlivesLeader)))
            .then(|| node.log.first(offer.index))
    }

    fn check(&self, state: &State) -> Result<(), Broken> {
        let lacks = |node: usize| !state.nodes[node].log.starts_with(state.answered);
        if (0..self.nodes).any(|node| lacks(node) && self.supporters(state, node).is_some()) {
            return Err(Broken::Durability);
        }
        for number in (1..=state.last_term).filter(|number| state.leads(*number)) {
            let term = state.terms[number];
            let log = state.nodes[term.leader].log;
            let waits = self.mutant != Some(Mutant::ReadIgnoresOffers);
            let offer = state.offer.filter(|offer| offer.term == number && waits);
            let offered = offer.map_or(0, |offer| offer.index);
            let read = log.first(term.first.max(term.committed).max(offered));
            let followers = self.those(state, |node| node.term <= number);
            if self.is_quorum(log, followers) && !read.starts_with(state.answered) {
                return Err(Broken::Read);
            }
        }
        Ok(())
    }

    /// Returns the number of states in which a follower is the first to commit an entry.
    fn explore(&self) -> Result<usize, Broken> {
        let mut seen = HashSet::from([State::default()]);
        let mut queue = VecDeque::from([State::default()]);
        let mut early = 0;
        let mut steps = Vec::new();
        while let Some(state) = queue.pop_front() {
            let visit = &mut |next, applied| steps.push((next, applied));
            for node in 0..self.nodes {
                self.sync_or_crash(&state, node, visit);
                self.elect(&state, node, visit);
                (1..=state.last_term).for_each(|term| self.receive(&state, node, term, visit));
            }
            for term in (1..=state.last_term).filter(|term| state.leads(*term)) {
                self.lead(&state, term, visit);
            }
            if let Some(log) = self.accepted(&state) {
                early += usize::from(log.len() > state.answered.len());
                visit(state, log);
            }
            for (mut next, applied) in steps.drain(..) {
                if applied.starts_with(next.answered) {
                    next.answered = applied;
                } else if !next.answered.starts_with(applied) {
                    return Err(Broken::Agreement);
                }
                if next != state && seen.insert(next) {
                    self.check(&next)?;
                    queue.push_back(next);
                }
            }
        }
        Ok(early)
    }

    fn broken_by(self, mutant: Mutant) -> Option<Broken> {
        let mutant = Some(mutant);
        Self { mutant, ..self }.explore().err()
    }
}

#[test]
fn a_learner_leaves_the_rule_safe_and_five_voters_never_commit_early() {
    assert!(LEARNER.explore().unwrap() > 0);
    assert_eq!(FIVE_VOTERS.explore(), Ok(0));
}

#[test]
fn each_condition_of_the_rule_is_needed() {
    for (model, mutant, broken) in [
        (THREE_VOTERS, Mutant::OfferBeforeSync, Broken::Durability),
        (THREE_VOTERS, Mutant::CommitBeforeSync, Broken::Durability),
        (THREE_VOTERS, Mutant::ReadIgnoresOffers, Broken::Read),
        (
            THREE_VOTERS,
            Mutant::OfferOutlivesLeader,
            Broken::Durability,
        ),
        (THREE_TERMS, Mutant::OfferOfEarlierTerm, Broken::Durability),
        (LEARNER, Mutant::OfferToLearner, Broken::Durability),
        (
            FIVE_VOTERS,
            Mutant::OfferAmongManyVoters,
            Broken::Durability,
        ),
    ] {
        assert_eq!(model.broken_by(mutant), Some(broken), "{mutant:?}");
    }
}

/// Slow tests.
mod nightly {
    use super::*;

    #[test]
    fn the_rule_holds_through_crashes_elections_and_changes_of_the_membership() {
        for model in [THREE_VOTERS, THREE_TERMS, GROWING, SHRINKING, JOINT] {
            assert!(model.explore().unwrap() > 0, "{:?}", model.memberships);
        }
    }

    #[test]
    fn an_outdated_membership_loses_entries() {
        for model in [GROWING, JOINT] {
            let broken = model.broken_by(Mutant::OfferByOldMembership);
            assert_eq!(broken, Some(Broken::Durability));
        }
    }
}
