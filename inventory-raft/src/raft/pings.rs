//! Sends a request to both ports of every other member each second. That keeps connections open, brings
//! the members' reports and round trips, and finds those that this node cannot connect to.

use std::{io, sync::Arc, time::Duration};

use futures_util::future::join_all;
use http::Request;
use inventory_api::paths;
use openraft::async_runtime::WatchReceiver;
use storefront_tls::{Connector, ExpectedPeer, HttpClient, RequestBody, Tls};
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{Instant, timeout},
};

use super::{
    condition::{OwnCondition, Port},
    network::NetworkFactory,
    state_machine::Raft,
    view::View,
};
use crate::storage::Peer;

/// Pause between two rounds. Connections close after 30 s without a request.
const PING_INTERVAL: Duration = Duration::from_secs(1);

/// A new leader needs a connection for entries and one for heartbeats, while a ping may have a third.
/// Every tenth round of pings uses that many. An election needs them at once, and a new one takes
/// several round trips.
const WARM_CONNECTIONS: usize = 3;
const WARM_INTERVAL: usize = 10;

/// A port has this time to answer, beyond the round trips, so that a busy or restarting node is not
/// unreachable.
const MARGIN: Duration = Duration::from_secs(2);

/// A leader needs bandwidth for the requests of its clients, so its pings have the size of a few checkouts. So
/// have those of a member that has missed one. Otherwise it would seem to recover when it stops leading.
const PADDING_BYTES: usize = 8 * 1024;

/// TCP, TLS and the request.
const ROUND_TRIPS_OF_NEW_CONNECTION: u32 = 3;

pub(super) struct Pings {
    pub(super) node_id: u64,
    pub(super) network: NetworkFactory,
    pub(super) tls: Option<Tls>,
    pub(super) own: OwnCondition,
    /// Links with a shorter round trip still count as working.
    pub(super) election_timeout: Duration,
}

impl Pings {
    /// Runs until Raft stops.
    pub(super) async fn run(self, raft: Raft, mut views: watch::Receiver<Arc<View>>) {
        let metrics = raft.server_metrics();
        for round in (0..WARM_INTERVAL).cycle() {
            let membership = metrics.borrow_watched().membership_config.clone();
            self.own
                .keep_members(|id| membership.get_node(&id).is_some());
            let connections = if round == 0 { WARM_CONNECTIONS } else { 1 };
            let leader = metrics.borrow_watched().current_leader;
            let unreachable = self.own.now().unreachable;
            let mut pings = Vec::new();
            for (id, peer) in membership.nodes().filter(|(id, _)| **id != self.node_id) {
                self.ping_client_port(*id, peer);
                let is_padded = leader == Some(*id) || unreachable.contains(id);
                let padding = if is_padded { PADDING_BYTES } else { 0 };
                pings.extend((0..connections).map(|_| self.ping_raft_port(*id, peer, padding)));
            }
            let _ = timeout(PING_INTERVAL, join_all(pings)).await;
            if let Ok(Err(_)) = timeout(PING_INTERVAL, views.changed()).await {
                return;
            }
        }
    }

    fn ping_raft_port(&self, id: u64, peer: &Peer, padding: usize) -> JoinHandle<()> {
        let limit = self.election_timeout + MARGIN;
        self.ping(id, Port::Raft, limit, self.network.meet(id, peer, padding))
    }

    /// Uses a new connection, because a firewall may refuse only new ones.
    fn ping_client_port(&self, id: u64, peer: &Peer) {
        let limit = self.election_timeout * ROUND_TRIPS_OF_NEW_CONNECTION + MARGIN;
        let connector = Connector::of(self.tls.as_ref(), ExpectedPeer::Node(id)).within(limit);
        let request = Request::get(format!("http://{}{}", peer.client, paths::CLUSTER));
        self.ping(id, Port::Client, limit, async move {
            let request = request.body(RequestBody::empty());
            let request = request.map_err(io::Error::other)?;
            let response = HttpClient::new(connector).send(request).await;
            response.map(drop).map_err(io::Error::other)
        });
    }

    /// The task keeps a slow handshake going, so that a busy node gets a connection too.
    fn ping(
        &self,
        id: u64,
        port: Port,
        limit: Duration,
        exchange: impl Future<Output = io::Result<()>> + Send + 'static,
    ) -> JoinHandle<()> {
        let own = self.own.clone();
        own.pinged(id, port, limit);
        tokio::spawn(async move {
            let asked = Instant::now();
            // A port without an answer becomes unreachable, whatever the reason.
            if let Ok(Ok(())) = timeout(limit, exchange).await {
                own.answered(id, port, asked.elapsed());
            }
        })
    }
}
