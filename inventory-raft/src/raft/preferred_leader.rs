//! Moves the leader away from an unhealthy node, and to the region of PostgreSQL's primary. A checkout
//! goes to the leader and then to PostgreSQL, so it crosses the ocean only once if both are in one region.
//!
//! Each transfer interrupts writes, so the target must have been healthy for a while.

use std::time::Duration;

use openraft::{ServerState, async_runtime::WatchReceiver};
use storefront_failover::{Distances, Report, primary_region};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{health::Trouble, node::RaftNode, starvation::Starvation};
use crate::ledger::Settings;

/// How soon the leadership moves.
#[derive(Clone, Copy)]
struct Pace {
    /// A voter must be the best one for this time before it becomes the leader.
    best_for: Duration,
    /// Pause between two attempts. The leader takes no commands during an attempt.
    retry_after: Duration,
}

const WHILE_HEALTHY: Pace = Pace {
    best_for: Duration::from_secs(10),
    retry_after: Duration::from_secs(30),
};

/// Checkouts may fail meanwhile, so the leader waits only for a second report of each peer.
const WHILE_UNHEALTHY: Pace = Pace {
    best_for: Duration::from_millis(1_500),
    retry_after: Duration::from_secs(5),
};

/// A voter's link is slow if none of its answers in this time was quick. A busy voter has some.
const SLOW_LINK_AFTER: Duration = Duration::from_secs(2);

/// A successor has answered within this many heartbeats.
const MAX_MISSED_HEARTBEATS: u32 = 4;

/// A successor lacks at most this many entries. It must get them before the election.
const MAX_LAG: u64 = 16;

/// Time limit for the next leader's election while this node stops. It normally takes a few
/// milliseconds.
const HAND_OVER_LIMIT: Duration = Duration::from_secs(1);

/// A new leader serves for this many heartbeats before it stops, within [`LONGEST_TENURE`]. Otherwise,
/// a rolling restart makes one long outage of two transfers, because distant clients miss the leader
/// between them.
const TENURE_HEARTBEATS: u32 = 8;
const LONGEST_TENURE: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(crate) struct PreferredLeader {
    /// The first guess and its neighbours. Their order decides between equally near regions.
    regions: Vec<String>,
    heartbeat: Duration,
    /// The candidate, and since when it has been healthy.
    candidate: Option<(u64, Instant)>,
    last_attempt: Option<Instant>,
    starvation: Starvation,
}

impl PreferredLeader {
    /// `regions` are separated by commas.
    pub(crate) fn new(regions: Option<String>, heartbeat: Duration) -> Self {
        let regions = regions.iter().flat_map(|list| list.split(','));
        Self {
            regions: regions.map(|region| region.trim().to_owned()).collect(),
            heartbeat,
            candidate: None,
            last_attempt: None,
            starvation: Starvation::default(),
        }
    }

    pub(crate) async fn step(&mut self, node: &RaftNode) {
        self.starvation.step(node).await;
        if !node.is_leader() {
            self.candidate = None;
            return;
        }
        let successors = node.successors(self.heartbeat * MAX_MISSED_HEARTBEATS);
        let fit = successors.into_iter().filter(|voter| voter.is_fit);
        let mut voters = Vec::from_iter(fit.map(|voter| (voter.id, voter.region)));
        let trouble = node.reason_to_resign();
        if trouble.is_none() {
            let view = node.view();
            let own = view.members.iter().find(|member| member.id == node.node_id);
            voters.extend(own.map(|own| (own.id, own.region.clone())));
        }
        let settings = node.shared.read().inventory.settings().clone();
        let best = self.best(node.node_id, &voters, &settings, &node.region_reports.all());
        let candidate = best.filter(|best| *best != node.node_id);
        let pace = trouble.map_or(WHILE_HEALTHY, |_| WHILE_UNHEALTHY);
        let Some(to) = self.due(candidate, pace, Instant::now()) else {
            return;
        };
        // Without an answer to the transfer, the cluster has no leader for an election timeout.
        if !node
            .answers_now(to, self.heartbeat * MAX_MISSED_HEARTBEATS)
            .await
        {
            self.candidate = None;
            self.last_attempt = None;
            return;
        }
        match trouble {
            Some(trouble) => tracing::warn!(
                to,
                "transferring the leadership, because this node {trouble}"
            ),
            None => tracing::info!(to, "transferring the leadership to the preferred region"),
        }
        if let Err(error) = node.transfer_leader(to).await {
            tracing::warn!(error, "cannot transfer the leadership");
        }
    }

    /// The voter that should lead. `voters` are the healthy ones, with their regions.
    fn best(
        &self,
        leader: u64,
        voters: &[(u64, String)],
        settings: &Settings,
        reports: &[Report],
    ) -> Option<u64> {
        let distances = Distances::of(reports);
        let primary = primary_region(reports);
        let position = |region: &str| self.regions.iter().position(|listed| listed == region);
        let preference = |(id, region): &&(u64, String)| {
            let is_guess = position(region).is_some();
            // A region without a report may just restart its `orders`. That is
            // no reason to leave it, unless the primary is known to be elsewhere.
            let may_be_near = primary.is_none_or(|primary| {
                primary == region || (is_guess && position(primary).is_some())
            });
            let unknown = if may_be_near && (is_guess || *id == leader) {
                0
            } else {
                u64::MAX
            };
            (
                settings.drained.contains(region),
                settings.pinned_leader.as_ref() != Some(region),
                distances.rank(region).unwrap_or(unknown),
                position(region).unwrap_or(usize::MAX),
                *id != leader,
            )
        };
        voters.iter().min_by_key(preference).map(|(id, _)| *id)
    }

    /// `candidate` is healthy now. Returns it if it has been healthy for long enough.
    fn due(&mut self, candidate: Option<u64>, pace: Pace, now: Instant) -> Option<u64> {
        let before = self
            .candidate
            .filter(|(voter, _)| Some(*voter) == candidate);
        self.candidate = before.or(candidate.map(|voter| (voter, now)));
        let (voter, since) = self.candidate?;
        if now - since < pace.best_for
            || self
                .last_attempt
                .is_some_and(|last| now - last < pace.retry_after)
        {
            return None;
        }
        self.last_attempt = Some(now);
        Some(voter)
    }
}

/// Another voter that could take over at once.
struct Successor {
    id: u64,
    region: String,
    /// It is healthy, and its link is quick enough for an election.
    is_fit: bool,
}

impl RaftNode {
    /// The trouble of this leader, if the other voters can do without it. Otherwise a transfer would
    /// replace a bad leader with none.
    fn reason_to_resign(&self) -> Option<Trouble> {
        let trouble = *self.troubles().get(&self.node_id)?;
        let voters = self.voters();
        let contact = &self.contacts.quorum;
        let answers = |id: &&u64| contact.has_answered(**id, contact.longest_round_trip());
        let has_quorum = voters.iter().filter(answers).count() * 2 > voters.len();
        (trouble.ends_leadership() && has_quorum).then_some(trouble)
    }

    /// Waits for `shutdown`, then transfers the leadership, so that no checkout waits for an election.
    pub(crate) async fn hand_over_after(&self, shutdown: CancellationToken, heartbeat: Duration) {
        let mut views = self.view.clone();
        let mut changed_at = Instant::now();
        while let Some(Ok(())) = shutdown.run_until_cancelled(views.changed()).await {
            changed_at = Instant::now();
        }
        shutdown.cancelled().await;
        if self.is_leader() {
            let tenure = (heartbeat * TENURE_HEARTBEATS).min(LONGEST_TENURE);
            tokio::time::sleep_until(changed_at + tenure).await;
        }
        self.hand_over(heartbeat).await;
    }

    async fn hand_over(&self, heartbeat: Duration) {
        let max_silence = heartbeat * MAX_MISSED_HEARTBEATS;
        let until = Instant::now() + max_silence;
        let to = loop {
            let drained = self.shared.read().inventory.settings().drained.clone();
            let successors = self.successors(max_silence).into_iter();
            match successors.min_by_key(|voter| (!voter.is_fit, drained.contains(&voter.region))) {
                Some(to) => break to.id,
                // A new leader has no heartbeat responses yet.
                None if self.is_leader() && Instant::now() < until => {
                    tokio::time::sleep(Duration::from_millis(5)).await
                }
                None => return,
            }
        };
        tracing::info!(to, "the leader stops, and hands over to another node");
        if let Err(error) = self.transfer_leader(to).await {
            return tracing::warn!(error, "cannot transfer the leadership");
        }
        let began = Instant::now();
        while self
            .view()
            .leader
            .as_ref()
            .is_none_or(|leader| leader.id == self.node_id)
            && began.elapsed() < HAND_OVER_LIMIT
        {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Returns true as soon as the voter has answered a heartbeat that was sent after this call.
    async fn answers_now(&self, voter: u64, limit: Duration) -> bool {
        let asked = Instant::now();
        while asked.elapsed() < limit {
            tokio::time::sleep(Duration::from_millis(5)).await;
            if self.contacts.quorum.has_answered(voter, asked.elapsed()) {
                return true;
            }
        }
        false
    }

    /// Empty if this node does not lead.
    fn successors(&self, max_silence: Duration) -> Vec<Successor> {
        let troubles = self.troubles();
        let seen = self.raft.metrics().borrow_watched().clone();
        let membership = seen.membership_config.membership();
        let leads = seen.state == ServerState::Leader && membership.get_joint_config().len() == 1;
        let Some(replicated) = seen.replication.as_ref().filter(|_| leads) else {
            return Vec::new();
        };
        let contact = &self.contacts.quorum;
        let is_current = |id: &u64| {
            let has = replicated.get(id).copied().flatten();
            let has = has.map_or(0, |last| last.index);
            contact.has_answered(*id, max_silence)
                && has + MAX_LAG > seen.last_log_index.unwrap_or_default()
        };
        let successor = |id: u64| {
            let is_quick = contact.has_answered_quickly(id, SLOW_LINK_AFTER.max(max_silence));
            Some(Successor {
                id,
                region: membership.get_node(&id)?.region.clone(),
                is_fit: is_quick && !troubles.contains_key(&id),
            })
        };
        let others = membership.voter_ids().filter(|id| *id != self.node_id);
        others.filter(is_current).filter_map(successor).collect()
    }
}

#[cfg(test)]
mod tests {
    use storefront_failover::DatabaseReport;

    use super::*;

    fn report((region, round_trip_ms): &(&str, u64)) -> Report {
        Report {
            region: (*region).to_owned(),
            database: Some(DatabaseReport {
                round_trip_us: round_trip_ms * 1_000,
                ..DatabaseReport::default()
            }),
            ..Report::default()
        }
    }

    /// Node 1 in `eu`, 2 in `us` and 3 in `ap`. The first guess is `eu`.
    fn best(leader: u64, settings: &Settings, round_trips_ms: &[(&str, u64)]) -> Option<u64> {
        let voters = [(1, "eu"), (2, "us"), (3, "ap")].map(|(id, at)| (id, at.to_owned()));
        let reports: Vec<Report> = round_trips_ms.iter().map(report).collect();
        let preferred = PreferredLeader::new(Some("eu".to_owned()), Duration::ZERO);
        preferred.best(leader, &voters, settings, &reports)
    }

    #[test]
    fn a_listed_neighbour_without_a_storefront_replaces_the_leader() {
        let voters = [(1, "eu"), (5, "us-c"), (4, "us-b")].map(|(id, at)| (id, at.to_owned()));
        let preferred = PreferredLeader::new(Some("us,us-b,us-c".to_owned()), Duration::ZERO);
        let best = |round_trips: [(&str, u64); 2]| {
            let reports = round_trips.each_ref().map(report);
            preferred.best(1, &voters, &Settings::default(), &reports)
        };
        assert_eq!(best([("eu", 80), ("us", 1)]), Some(4));
        assert_eq!(best([("eu", 1), ("us", 80)]), Some(1));
    }

    #[test]
    fn the_leader_follows_the_primary_unless_an_operator_decides() {
        let mut settings = Settings::default();
        let primary_in_us = [("eu", 80), ("us", 1), ("ap", 150)];
        assert_eq!(best(3, &settings, &[]), Some(1));
        assert_eq!(best(1, &settings, &primary_in_us), Some(2));
        assert_eq!(best(1, &settings, &[("us", 80), ("ap", 220)]), Some(1));
        assert_eq!(best(2, &settings, &primary_in_us[1..]), Some(2));
        settings.pinned_leader = Some("ap".to_owned());
        assert_eq!(best(2, &settings, &primary_in_us), Some(3));
        settings.drained.extend(["ap".to_owned(), "us".to_owned()]);
        assert_eq!(best(3, &settings, &primary_in_us), Some(1));
    }

    #[test]
    fn a_voter_must_be_healthy_for_a_while_and_attempts_have_pauses() {
        let began = Instant::now();
        let mut leader = PreferredLeader::new(Some("eu".to_owned()), Duration::from_millis(100));
        let mut due =
            |candidate, s| leader.due(candidate, WHILE_HEALTHY, began + Duration::from_secs(s));
        assert_eq!(due(Some(1), 0), None);
        assert_eq!(due(Some(1), 9), None);
        assert_eq!(due(None, 9), None, "it does not answer");
        assert_eq!(due(Some(1), 10), None);
        assert_eq!(due(Some(1), 19), None);
        assert_eq!(
            due(Some(2), 19),
            None,
            "another voter must be healthy for as long"
        );
        assert_eq!(due(Some(2), 28), None);
        assert_eq!(due(Some(2), 29), Some(2));
        assert_eq!(due(Some(2), 58), None);
        assert_eq!(due(Some(2), 59), Some(2));
    }
}
