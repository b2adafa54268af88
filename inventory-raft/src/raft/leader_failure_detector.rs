//! Starts an election early if the leader's process has ended.
//!
//! The operating system closes the connections of a killed process, and refuses new ones to its
//! port. A proxy in between, such as a load balancer, accepts them and closes them. Each follower
//! that sees either ends the leader's lease, and starts a pre-vote. That succeeds only if a majority
//! has seen it, so it cannot depose a live leader. Reads do not rely on the lease.
//! If the machine or the network fails, the election timeout decides.

use std::{io::ErrorKind, sync::Arc, time::Duration};

use openraft::{async_runtime::WatchReceiver, raft::TransferLeaderRequest};
use tokio::{
    net::TcpStream,
    sync::{Mutex, Notify, watch},
    time::{Instant, sleep_until, timeout},
};

use super::{state_machine::Raft, view::View};
use crate::storage::Vote;

/// Followers start elections in turn, to avoid split votes. A turn lasts this share of the election
/// timeout: the two round trips of an election, if the timeout is as short as allowed. A connection
/// that stays open for as long has reached a live process.
const TURN_PERCENT: u32 = 40;

/// Gets a notification when a leader's stream ends.
#[derive(Clone, Debug, Default)]
pub(super) struct LeaderFailureDetector {
    stream_ended: Arc<Notify>,
    probing: Arc<Mutex<()>>,
}

/// Notifies the detector when it is dropped.
pub(super) struct StreamGuard(LeaderFailureDetector);

impl Drop for StreamGuard {
    fn drop(&mut self) {
        self.0.stream_ended.notify_one();
    }
}

impl LeaderFailureDetector {
    /// Keep the guard as long as the leader's stream.
    pub(super) fn guard(&self) -> StreamGuard {
        StreamGuard(self.clone())
    }

    /// Waits for the result of a running probe. The voter nearest to the leader sees its end first,
    /// and the others would refuse its pre-vote a moment before they see it too.
    pub(super) async fn settled(&self) {
        drop(self.probing.lock().await);
    }

    /// Runs until Raft stops.
    pub(super) async fn run(
        self,
        raft: Raft,
        mut views: watch::Receiver<Arc<View>>,
        node_id: u64,
        election_timeout: Duration,
    ) {
        let turn_length = election_timeout * TURN_PERCENT / 100;
        loop {
            tokio::select! {
                () = self.stream_ended.notified() => {}
                changed = views.changed() => match changed {
                    Ok(()) => continue,
                    Err(_) => return,
                },
            }
            let Some(leader) = LeaderInfo::of(&raft, node_id) else {
                continue;
            };
            let probing = self.probing.lock().await;
            if !has_ended(&leader.address, turn_length).await {
                continue;
            }
            // A transfer to another node ends the lease on this one, and does nothing else.
            let end_lease = TransferLeaderRequest::new(leader.vote, leader.id, None);
            let _ = raft.handle_transfer_leader(end_lease).await;
            drop(probing);
            let seen = Instant::now();
            for turn in leader.turns {
                sleep_until(seen + turn * turn_length).await;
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

/// Returns true if a new connection is refused or closed. A live node waits for the first request.
async fn has_ended(address: &str, limit: Duration) -> bool {
    let probe = async { TcpStream::connect(address).await?.peek(&mut [0]).await };
    match timeout(limit, probe).await {
        Ok(Ok(received)) => received == 0,
        Ok(Err(error)) => matches!(
            error.kind(),
            ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset
        ),
        Err(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_port_without_a_listener_is_refused() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        assert!(!has_ended(&address, Duration::from_millis(50)).await);
        drop(listener);
        assert!(has_ended(&address, Duration::from_secs(10)).await);
    }

    #[tokio::test]
    async fn a_proxy_that_closes_the_connection_has_no_process_behind_it() {
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = proxy.local_addr().unwrap().to_string();
        tokio::spawn(async move { while proxy.accept().await.is_ok() {} });
        assert!(has_ended(&address, Duration::from_secs(10)).await);
    }

    #[tokio::test]
    async fn the_end_of_a_stream_wakes_the_detector() {
        let detector = LeaderFailureDetector::default();
        drop(detector.guard());
        timeout(Duration::from_secs(10), detector.stream_ended.notified())
            .await
            .unwrap();
    }
}
