//! What a node knows about its own disk, memory and links. Its responses tell the peers.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// Pings whose shortest round trip counts. The others may have waited for a handshake or a processor.
const ROUND_TRIP_SAMPLES: usize = 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Condition {
    /// The disk or the memory is nearly full.
    pub(super) is_full: bool,
    pub(super) has_slow_disk: bool,
    /// See [`super::starvation`].
    pub(super) is_starved: bool,
    /// The members that the node cannot connect to.
    pub(super) unreachable: BTreeSet<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Port {
    Raft,
    Client,
}

#[derive(Default)]
struct Known {
    is_full: bool,
    has_slow_disk: bool,
    starved_until: Option<Instant>,
    /// Of the last pings of each member's Raft port.
    round_trips: BTreeMap<u64, VecDeque<Duration>>,
    /// The ports of the other members, and when the oldest unanswered ping of each becomes overdue.
    pings: BTreeMap<(u64, Port), Option<Instant>>,
}

/// The condition of this node.
#[derive(Clone, Default)]
pub(crate) struct OwnCondition(Arc<Mutex<Known>>);

impl OwnCondition {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn set_full(&self, is_full: bool) {
        self.known().is_full = is_full;
    }

    pub(crate) fn set_slow_disk(&self, is_slow: bool) {
        self.known().has_slow_disk = is_slow;
    }

    pub(super) fn set_starved_until(&self, until: Instant) {
        self.known().starved_until = Some(until);
    }

    /// The port counts as unreachable unless this ping, or a later one, is answered within `limit`.
    pub(super) fn pinged(&self, member: u64, port: Port, limit: Duration) {
        let mut known = self.known();
        let due = known.pings.entry((member, port)).or_default();
        due.get_or_insert(Instant::now() + limit);
    }

    pub(super) fn answered(&self, member: u64, port: Port, round_trip: Duration) {
        let mut known = self.known();
        let Some(due) = known.pings.get_mut(&(member, port)) else {
            return;
        };
        *due = None;
        if port == Port::Raft {
            let last = known.round_trips.entry(member).or_default();
            last.push_front(round_trip);
            last.truncate(ROUND_TRIP_SAMPLES);
        }
    }

    /// Forgets the pings of all other nodes.
    pub(super) fn keep_members(&self, is_member: impl Fn(u64) -> bool) {
        let mut known = self.known();
        known.pings.retain(|(id, _), _| is_member(*id));
        known.round_trips.retain(|id, _| is_member(*id));
    }

    /// Returns true if one of the last pings of the member took less than `limit`.
    pub(super) fn is_within(&self, member: u64, limit: Duration) -> bool {
        let known = self.known();
        let mut last = known.round_trips.get(&member).into_iter().flatten();
        last.any(|round_trip| *round_trip < limit)
    }

    /// To each member that responds, once there are enough samples.
    pub(crate) fn round_trips(&self) -> BTreeMap<u64, Duration> {
        let unreachable = self.now().unreachable;
        let known = self.known();
        let measured = known.round_trips.iter();
        measured
            .filter(|(id, last)| last.len() == ROUND_TRIP_SAMPLES && !unreachable.contains(id))
            .filter_map(|(id, last)| Some((*id, *last.iter().min()?)))
            .collect()
    }

    pub(super) fn now(&self) -> Condition {
        let known = self.known();
        let is_overdue = |due: &Option<Instant>| due.is_some_and(|due| due <= Instant::now());
        // A firewall may keep all nodes from the client ports, which says nothing about any of them.
        let reaches_client_ports = known
            .pings
            .iter()
            .any(|((_, port), due)| *port == Port::Client && !is_overdue(due));
        let overdue = known.pings.iter().filter(|((_, port), due)| {
            is_overdue(due) && (*port == Port::Raft || reaches_client_ports)
        });
        Condition {
            is_full: known.is_full,
            has_slow_disk: known.has_slow_disk,
            is_starved: known.starved_until > Some(Instant::now()),
            unreachable: overdue.map(|((id, _), _)| *id).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(3);

    #[tokio::test(start_paused = true)]
    async fn a_member_is_unreachable_while_one_of_its_ports_is_silent() {
        let own = OwnCondition::default();
        let round = async |silent: &[(u64, Port)]| {
            for member in [2, 3] {
                for port in [Port::Raft, Port::Client] {
                    own.pinged(member, port, LIMIT);
                    if !silent.contains(&(member, port)) {
                        own.answered(member, port, Duration::ZERO);
                    }
                }
            }
            tokio::time::advance(LIMIT / 2).await;
            Vec::from_iter(own.now().unreachable)
        };
        for port in [Port::Raft, Port::Client] {
            assert!(round(&[(2, port)]).await.is_empty());
            assert_eq!(round(&[(2, port)]).await, [2]);
            assert!(round(&[]).await.is_empty());
        }
        let client_ports = [(2, Port::Client), (3, Port::Client)];
        round(&client_ports).await;
        assert!(round(&client_ports).await.is_empty());
    }
}
