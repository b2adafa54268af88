//! Moves the leader to the region of PostgreSQL's primary. A checkout goes to the leader and then to
//! PostgreSQL, so it crosses the ocean only once if both are in one region.
//!
//! Each transfer interrupts writes, so the target must have been healthy for a while.

use std::time::Duration;

use openraft::{Instant as _, ServerState, async_runtime::WatchReceiver};
use storefront_tls::failover::{Distances, Report, primary_region};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::node::RaftNode;
use crate::ledger::Settings;

/// A voter must be healthy for this time before it becomes the leader.
const HEALTHY_FOR: Duration = Duration::from_secs(10);

/// Pause between two attempts. The leader takes no commands during an attempt.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// A healthy voter has answered within this many heartbeats.
const MAX_MISSED_HEARTBEATS: u32 = 4;

/// A healthy voter lacks at most this many entries. It must get them before the election.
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
        }
    }

    pub(crate) async fn step(&mut self, node: &RaftNode) {
        let voters = node.healthy_voters(self.heartbeat * MAX_MISSED_HEARTBEATS);
        let settings = node.shared.read().inventory.settings().clone();
        let best = self.best(node.node_id, &voters, &settings, &node.region_reports.all());
        let candidate = best.filter(|best| *best != node.node_id);
        let Some(to) = self.due(candidate, Instant::now()) else {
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
        tracing::info!(to, "transferring the leadership to the preferred region");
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
            // A region without a report may run an earlier release, or restart its `orders`. That is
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
    fn due(&mut self, candidate: Option<u64>, now: Instant) -> Option<u64> {
        let before = self
            .candidate
            .filter(|(voter, _)| Some(*voter) == candidate);
        self.candidate = before.or(candidate.map(|voter| (voter, now)));
        let (voter, since) = self.candidate?;
        if now - since < HEALTHY_FOR
            || self
                .last_attempt
                .is_some_and(|last| now - last < RETRY_AFTER)
        {
            return None;
        }
        self.last_attempt = Some(now);
        Some(voter)
    }
}

impl RaftNode {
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
            let voters = self.healthy_voters(max_silence).into_iter();
            let others = voters.filter(|(id, _)| *id != self.node_id);
            match others.min_by_key(|(_, region)| drained.contains(region)) {
                Some((to, _)) => break to,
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
            if self
                .healthy_voters(asked.elapsed())
                .iter()
                .any(|(id, _)| *id == voter)
            {
                return true;
            }
        }
        false
    }

    /// This node and the voters that could lead at once, with their regions. Empty if this node does
    /// not lead.
    fn healthy_voters(&self, max_silence: Duration) -> Vec<(u64, String)> {
        let receiver = self.raft.metrics();
        let seen = receiver.borrow_watched();
        let membership = seen.membership_config.membership();
        let leads = seen.state == ServerState::Leader && membership.get_joint_config().len() == 1;
        let (true, Some(answers), Some(replicated)) = (leads, &seen.heartbeat, &seen.replication)
        else {
            return Vec::new();
        };
        let is_healthy = |id: &u64| {
            let answers_in_time = answers
                .get(id)
                .copied()
                .flatten()
                .is_some_and(|at| at.elapsed() < max_silence);
            let has = replicated
                .get(id)
                .copied()
                .flatten()
                .map_or(0, |last| last.index);
            answers_in_time && has + MAX_LAG > seen.last_log_index.unwrap_or_default()
        };
        membership
            .voter_ids()
            .filter(|id| *id == self.node_id || is_healthy(id))
            .filter_map(|id| Some((id, membership.get_node(&id)?.region.clone())))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use storefront_tls::failover::DatabaseReport;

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
        let at = |s| began + Duration::from_secs(s);
        let mut leader = PreferredLeader::new(Some("eu".to_owned()), Duration::from_millis(100));
        assert_eq!(
            [leader.due(Some(1), at(0)), leader.due(Some(1), at(9))],
            [None, None]
        );
        assert_eq!(leader.due(None, at(9)), None, "it does not answer");
        assert_eq!(
            [leader.due(Some(1), at(10)), leader.due(Some(1), at(19))],
            [None, None]
        );
        assert_eq!(
            leader.due(Some(2), at(19)),
            None,
            "another voter must be healthy for as long"
        );
        assert_eq!(
            [leader.due(Some(2), at(28)), leader.due(Some(2), at(29))],
            [None, Some(2)]
        );
        assert_eq!(
            [leader.due(Some(2), at(58)), leader.due(Some(2), at(59))],
            [None, Some(2)]
        );
    }
}
