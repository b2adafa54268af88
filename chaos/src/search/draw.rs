//! Deals the faults of the catalog like cards, so that a short search meets each of them.

use deploy_api::{NO_REGION, ProcessKind};
use rand::{
    RngExt, SeedableRng,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;

use super::schedule::{Schedule, Step};
use crate::fault::{CATALOG, Entry, Fault, Pick, Snapshot};

/// Steps of a round. A failure of a small round shrinks quickly.
const SINGLE_STEPS: usize = 7;
const OVERLAPPING_STEPS: usize = 8;

/// A single fault outlasts the limit for unavailability, unless it ends its target at once.
const SINGLE_MS: u64 = 18_000;
const ENDING_MS: u64 = 5_000;
const ENDING: [&str; 6] = [
    "process.kill",
    "process.stop",
    "disk.full",
    "disk.sync-fails",
    "disk.power-cut",
    "disk.corrupt",
];

/// The pause between two single faults. A rolling restart takes a while, so it gets more.
const PAUSE_MS: u64 = 6_000;
const RESTART_MS: u64 = 30_000;

/// Overlapping faults begin within this time, and last at most as long.
const OVERLAP_MS: u64 = 20_000;

/// Draws of a target before a fault counts as impossible in this shop.
const ATTEMPTS: usize = 20;

type Set = &'static [(&'static str, &'static str)];

/// The parameters of a fault. Each inner list is one card, and one of its sets is drawn.
fn variants(fault: &str) -> &'static [&'static [Set]] {
    match fault {
        "process.slow" | "process.slow-start" => {
            &[&[&[("stopped_percent", "50")], &[("stopped_percent", "90")]]]
        }
        "link.latency" => &[&[
            &[("latency", "80ms"), ("jitter", "40ms")],
            &[("latency", "2s")],
        ]],
        "link.bandwidth" => &[&[&[("bytes_per_s", "2000")], &[("bytes_per_s", "20000")]]],
        "link.loss" => &[&[&[("loss_percent", "5")], &[("loss_percent", "30")]]],
        "disk.slow" => &[&[&[("latency", "200ms")], &[("latency", "30s")]]],
        "disk.corrupt" => &[&[
            &[("damage", "flip")],
            &[("damage", "cut")],
            &[("damage", "delete")],
        ]],
        "clock.skew" => &[
            &[&[("offset", "90s")], &[("offset", "20m")]],
            &[&[("offset", "-90s")], &[("offset", "-2h")]],
        ],
        _ => &[&[&[]]],
    }
}

type Card = (&'static Entry, &'static [Set]);

#[derive(Default)]
struct Deck {
    cards: Vec<Card>,
    shuffles: usize,
}

impl Deck {
    fn deal(&mut self, random: &mut ChaCha8Rng) -> Option<Card> {
        if self.cards.is_empty() {
            let cards =
                |entry: &'static Entry| variants(entry.name).iter().map(move |sets| (entry, *sets));
            self.cards.extend(CATALOG.iter().flat_map(cards));
            self.cards.shuffle(random);
            self.shuffles += 1;
        }
        self.cards.pop()
    }
}

pub(crate) struct Dealer<'a> {
    random: ChaCha8Rng,
    snapshot: &'a Snapshot,
    is_possible: &'a dyn Fn(&Pick) -> bool,
    single: Deck,
    overlapping: Deck,
    rounds: usize,
}

impl<'a> Dealer<'a> {
    pub(crate) fn new(
        seed: u64,
        snapshot: &'a Snapshot,
        is_possible: &'a dyn Fn(&Pick) -> bool,
    ) -> Self {
        Self {
            random: ChaCha8Rng::seed_from_u64(seed),
            snapshot,
            is_possible,
            single: Deck::default(),
            overlapping: Deck::default(),
            rounds: 0,
        }
    }

    /// Rounds of single and of overlapping faults take turns. A shop that supports few faults gets
    /// fewer steps.
    pub(crate) fn round(&mut self) -> Schedule {
        let overlaps = self.rounds % 2 == 1;
        self.rounds += 1;
        let count = if overlaps {
            OVERLAPPING_STEPS
        } else {
            SINGLE_STEPS
        };
        let drawn = (0..2 * CATALOG.len()).filter_map(|_| self.step(overlaps));
        let mut steps = Vec::from_iter(drawn.take(count));
        let mut next_ms = 0;
        for step in &mut steps {
            let lasts = Entry::named(step.fault).is_ok_and(Entry::lasts);
            if overlaps {
                step.at_ms = self.random.random_range(0..OVERLAP_MS);
                step.for_ms = u64::from(lasts) * self.random.random_range(500..OVERLAP_MS);
                continue;
            }
            step.at_ms = next_ms;
            step.for_ms = u64::from(lasts)
                * if ENDING.contains(&step.fault) {
                    ENDING_MS
                } else {
                    SINGLE_MS
                };
            next_ms += match step.fault {
                "process.rolling-restart" => RESTART_MS,
                _ => step.for_ms + PAUSE_MS,
            };
        }
        steps.sort_by_key(|step| step.at_ms);
        Schedule { steps, overlaps }
    }

    fn step(&mut self, overlaps: bool) -> Option<Step> {
        let deck = if overlaps {
            &mut self.overlapping
        } else {
            &mut self.single
        };
        let (entry, sets) = deck.deal(&mut self.random)?;
        // The leader matters most, so it gets each single fault first.
        let is_for_leader = !overlaps && deck.shuffles == 1;
        // One wrong clock is outvoted, so overlapping faults begin with most clocks.
        let is_for_majority = overlaps && deck.shuffles == 1 && entry.name == "clock.skew";
        let set = sets.choose(&mut self.random)?.to_vec();
        let parameters = set
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let parameters = parameters.collect();
        (0..ATTEMPTS).find_map(|attempt| {
            let target = match attempt {
                0 if is_for_leader => "leader".to_owned(),
                0 if is_for_majority => "follower".to_owned(),
                _ => self.target(overlaps)?,
            };
            let mut pick = Pick::new(entry, &parameters, target.parse().ok()?, None).ok()?;
            let has_peer =
                !is_for_leader && pick.fault.takes_peer() && self.random.random_bool(0.3);
            let peer = has_peer.then(|| self.process(true)).flatten();
            pick.peer = peer.as_ref().and_then(|peer| peer.parse().ok());
            let restarts_many = pick.fault == Fault::RollingRestart && target.contains(':');
            let is_fine =
                !restarts_many && (target != "everything" || entry.name == "disk.power-cut");
            (is_fine && (self.is_possible)(&pick)).then(|| Step {
                fault: entry.name,
                target,
                peer,
                set: set.clone(),
                ..Step::default()
            })
        })
    }

    /// Names, not `random(...)`, so that a step keeps its target when others are dropped.
    fn target(&mut self, overlaps: bool) -> Option<String> {
        match self.random.random_range(0..24) {
            0..4 => Some("leader".to_owned()),
            4..9 => self.process(true),
            9..11 => Some("primary".to_owned()),
            11..14 => Some(format!(
                "region:{}",
                self.snapshot.regions().choose(&mut self.random)?
            )),
            14 if overlaps => Some("everything".to_owned()),
            15 | 16 if overlaps => Some("follower".to_owned()),
            _ => self.process(false),
        }
    }

    /// The stand-ins for other companies belong to no region, and nothing replaces them.
    fn process(&mut self, is_node: bool) -> Option<String> {
        let processes = self.snapshot.processes.iter();
        let own = processes
            .filter(|of| of.region != NO_REGION && (of.kind == ProcessKind::Inventory) == is_node);
        Some(Vec::from_iter(own).choose(&mut self.random)?.name.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::fault::snapshot::tests::snapshot;

    #[test]
    fn four_rounds_of_single_faults_give_the_leader_the_whole_catalog() {
        let snapshot = snapshot();
        let is_possible = |pick: &Pick| pick.fault != Fault::Command;
        for seed in 0..20 {
            let mut dealer = Dealer::new(seed, &snapshot, &is_possible);
            let mut at_leader = BTreeSet::from(["command"]);
            for _ in 0..8 {
                let round = dealer.round();
                let experiment = round.experiment(seed).unwrap();
                assert_eq!(experiment.steps.len(), round.len());
                assert_eq!(
                    experiment.expect.max_unavailable_ms.is_none(),
                    round.overlaps
                );
                if !round.overlaps {
                    let mut pairs = round.steps.array_windows();
                    assert!(pairs.all(|[one, next]| one.at_ms + one.for_ms < next.at_ms));
                    let steps = round.steps.iter().filter(|step| step.target == "leader");
                    at_leader.extend(steps.map(|step| step.fault));
                }
            }
            assert_eq!(at_leader.len(), CATALOG.len(), "seed {seed}");
        }
    }
}
