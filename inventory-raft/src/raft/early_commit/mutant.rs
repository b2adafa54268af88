//! Wrong variants of the rule. The model and the simulation must find each of them.

use std::collections::BTreeSet;
#[cfg(feature = "simulation")]
use std::{
    collections::BTreeMap,
    sync::{Mutex, OnceLock, PoisonError},
};

use super::Facts;
use crate::storage::LogId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// The leader offers an entry that it has not synced.
    OfferBeforeSync,
    /// The follower commits an entry that it has not synced.
    CommitBeforeSync,
    /// A linearizable read waits only for the leader's committed entry.
    ReadIgnoresOffers,
    /// The leader offers an entry of an earlier leader.
    OfferOfEarlierTerm,
    /// An offered index also counts for the entries of a later leader.
    OfferOutlivesLeader,
    OfferToLearner,
    /// The leader also offers among four or five voters.
    OfferAmongManyVoters,
    /// The leader still counts the voters 1 to 3.
    OfferByOldMembership,
}

impl Mutant {
    /// What a leader with this bug offers.
    pub(super) fn offer(self, facts: Facts<'_>) -> Option<LogId> {
        let leader = facts.vote.leader_id.node_id;
        let pair = BTreeSet::from([leader, facts.peer]);
        let first = BTreeSet::from([1, 2, 3]);
        let mut facts = Facts { ..facts };
        match self {
            Self::OfferBeforeSync => facts.synced = facts.sent,
            Self::OfferOfEarlierTerm => {
                let offer = facts.synced.min(facts.sent);
                facts.sent.leader_id = facts.vote.leader_id;
                facts.synced = facts.sent;
                return facts.offer().and(Some(offer));
            }
            Self::OfferToLearner if facts.voters?.len() <= 3 => facts.voters = Some(&pair),
            Self::OfferAmongManyVoters if facts.voters?.is_superset(&pair) => {
                facts.voters = Some(&pair);
            }
            Self::OfferByOldMembership => facts.voters = Some(&first),
            _ => {}
        }
        facts.offer()
    }
}

#[cfg(feature = "simulation")]
static INJECTED: OnceLock<Mutant> = OnceLock::new();

#[cfg(feature = "simulation")]
impl Mutant {
    /// Gives all nodes of this process the bug. The first call counts.
    pub fn inject(self) {
        INJECTED.get_or_init(|| self);
    }

    pub(super) fn is_injected(self) -> bool {
        INJECTED.get() == Some(&self)
    }
}

#[cfg(feature = "simulation")]
pub(super) fn injected_offer(facts: Facts<'_>) -> Option<LogId> {
    /// The highest index that any leader has offered to each node.
    static OFFERED: Mutex<BTreeMap<u64, Option<u64>>> = Mutex::new(BTreeMap::new());
    let mutant = *INJECTED.get()?;
    let offer = mutant.offer(facts);
    if mutant == Mutant::OfferOutlivesLeader {
        let mut offered = OFFERED.lock().unwrap_or_else(PoisonError::into_inner);
        let highest = offered.entry(facts.peer).or_default();
        *highest = (*highest).max(offer.map(|offer| offer.index));
        return (Some(facts.sent.index) <= *highest).then_some(facts.sent);
    }
    offer
}
