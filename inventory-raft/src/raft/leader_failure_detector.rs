//! Starts an election early if the leader's process has ended.
//!
//! The operating system closes the connections of a killed process, and refuses new ones to its
//! port. Each follower that sees this ends the leader's lease, and starts a pre-vote. That succeeds
//! only if a majority has seen it, so it cannot depose a live leader. Reads do not rely on the lease.
//! If the machine or the network fails, the election timeout decides.

use std::{io::ErrorKind, sync::Arc, time::Duration};

use openraft::{async_runtime::WatchReceiver, raft::TransferLeaderRequest};
use tokio::{
    net::TcpStream,
    sync::Notify,
    time::{Instant, sleep, sleep_until, timeout},
};

use super::state_machine::Raft;
use crate::storage::Vote;

/// Attempts to connect to a leader whose stream has ended. A process that stops may keep its port
/// for a moment.
const ATTEMPTS: u32 = 5;
const PAUSE: Duration = Duration::from_millis(10);

/// Connect timeout. If only the process died, its machine refuses at once.
const ATTEMPT_LIMIT: Duration = Duration::from_millis(200);

/// Followers start elections in turn, to avoid split votes. A turn lasts the election timeout
/// divided by this number, which is the longest round trip if the timeout is as short as allowed.
const TURNS_PER_TIMEOUT: u32 = 5;

/// Gets a notification when a leader's stream ends.
#[derive(Clone, Debug, Default)]
pub(super) struct LeaderFailureDetector(Arc<Notify>);

/// Notifies the detector when it is dropped.
pub(super) struct StreamGuard(LeaderFailureDetector);

impl Drop for StreamGuard {
    fn drop(&mut self) {
        self.0.0.notify_one();
    }
}

impl LeaderFailureDetector {
    /// Keep the guard as long as the leader's stream.
    pub(super) fn guard(&self) -> StreamGuard {
        StreamGuard(self.clone())
    }

    /// Runs until Raft stops.
    pub(super) async fn run(self, raft: Raft, node_id: u64, election_timeout: Duration) {
        let mut alive = raft.server_metrics();
        loop {
            tokio::select! {
                () = self.0.notified() => {}
                changed = alive.changed() => match changed {
                    Ok(()) => continue,
                    Err(_) => return,
                },
            }
            let Some(leader) = LeaderInfo::of(&raft, node_id) else {
                continue;
            };
            if !is_refused(&leader.address).await {
                continue;
            }
            // A transfer to another node ends the lease on this one, and does nothing else.
            let end_lease = TransferLeaderRequest::new(leader.vote, leader.id, None);
            let _ = raft.handle_transfer_leader(end_lease).await;
            let seen = Instant::now();
            for turn in leader.turns {
                sleep_until(seen + turn * (election_timeout / TURNS_PER_TIMEOUT)).await;
                if LeaderInfo::of(&raft, node_id).is_none_or(|now| now.vote != leader.vote) {
                    break;
                }
                tracing::info!(
                    leader = leader.id,
                    "the leader's process has ended; starting an election"
                );
                metrics::counter!("inventory_early_elections_total").increment(1);
                let _ = raft.trigger().elect(true).await;
            }
        }
    }
}

struct LeaderInfo {
    id: u64,
    address: String,
    vote: Vote,
    /// The turns of this node among the other voters, from 0. A first round can fail: a distant
    /// voter sees the leader's end later. It may also lack the last entries, and then cannot win
    /// itself.
    turns: [u32; 2],
}

impl LeaderInfo {
    /// `None` if there is no leader, or if this node does not vote.
    fn of(raft: &Raft, node_id: u64) -> Option<Self> {
        let metrics = raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let leader = metrics.current_leader.filter(|leader| *leader != node_id)?;
        let address = metrics.membership_config.get_node(&leader)?.raft.clone();
        let mut voters: Vec<u64> = metrics
            .membership_config
            .voter_ids()
            .filter(|id| *id != leader)
            .collect();
        voters.sort_unstable();
        let turn = voters.iter().position(|id| *id == node_id)?;
        Some(Self {
            id: leader,
            address,
            vote: metrics.vote,
            turns: [turn, turn + voters.len()].map(|turn| u32::try_from(turn).unwrap_or(u32::MAX)),
        })
    }
}

/// Returns true if the other machine refuses connections to the port.
async fn is_refused(address: &str) -> bool {
    for _ in 0..ATTEMPTS {
        match timeout(ATTEMPT_LIMIT, TcpStream::connect(address)).await {
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => return true,
            Ok(Ok(_)) => sleep(PAUSE).await,
            Ok(Err(_)) | Err(_) => return false,
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_port_without_a_listener_is_refused() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        assert!(!is_refused(&address).await);
        drop(listener);
        assert!(is_refused(&address).await);
    }

    #[tokio::test]
    async fn the_end_of_a_stream_wakes_the_detector() {
        let detector = LeaderFailureDetector::default();
        drop(detector.guard());
        timeout(Duration::from_secs(10), detector.0.notified())
            .await
            .unwrap();
    }
}
