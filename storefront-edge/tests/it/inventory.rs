//! A real inventory with one node, and a connection to it that a test can interrupt.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use clap::Parser;
use inventory_api::{
    BatchRequest, CommandRequest, InAdvanceRequest, InventoryClient, OutcomeCode, PurchaseRequest,
    ReceiveRequest,
};
use inventory_raft::{Config, RaftListener};
use storefront_service::{Listeners, background_context};
use storefront_types::{CommandId, Quantity, ReservationId, Sku};
use tempfile::TempDir;
use test_support::{free_address, single_node};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinHandle,
};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::eventually;

pub(crate) struct Inventory {
    client_port: SocketAddr,
    raft_port: SocketAddr,
    folder: TempDir,
    cluster: &'static str,
    client: InventoryClient,
    running: Option<(CancellationToken, JoinHandle<()>)>,
}

impl Inventory {
    pub(crate) async fn start() -> Self {
        let [client_port, raft_port] = [(); 2].map(|()| free_address());
        let client = InventoryClient::new(vec![client_port.to_string()])
            .with_deadline(Duration::from_secs(20));
        let mut inventory = Self {
            client_port,
            raft_port,
            folder: tempfile::tempdir().unwrap(),
            cluster: "first",
            client,
            running: None,
        };
        inventory.run().await;
        inventory
    }

    /// Starts the node with its data at the same ports.
    pub(crate) async fn run(&mut self) {
        let data = self.folder.path().join("node");
        let line = single_node(self.cluster, &data, self.client_port, self.raft_port);
        let config = Config::parse_from(line);
        let bound = eventually("the node's ports", async || {
            let listeners = config.listen.bind().await.ok()?;
            let raft = RaftListener::bind(&config).await.ok()?;
            Some((listeners, raft))
        });
        let (listeners, raft): (Listeners, RaftListener) = bound.await;
        let stop = CancellationToken::new();
        let stopped = stop.clone();
        let node = tokio::spawn(async move {
            inventory_raft::run(config, listeners, raft, stopped)
                .await
                .unwrap()
        });
        self.running = Some((stop, node));
    }

    /// Stops the node cleanly.
    pub(crate) async fn stop(&mut self) {
        let (stop, node) = self.running.take().unwrap();
        stop.cancel();
        node.await.unwrap();
    }

    /// Replaces the node by a new cluster without data.
    pub(crate) async fn replace(&mut self) {
        self.stop().await;
        (self.folder, self.cluster) = (tempfile::tempdir().unwrap(), "restored");
        self.run().await;
    }

    pub(crate) fn address(&self) -> String {
        self.client_port.to_string()
    }

    pub(crate) async fn receive(&self, sku: &str, units: u32) {
        let request = ReceiveRequest {
            id: CommandId::new(Uuid::now_v7()),
            sku: Sku::parse(sku).unwrap(),
            location: "eu-1".parse().unwrap(),
            quantity: Quantity::new(units).unwrap(),
        };
        self.client
            .receive(&background_context(), &request)
            .await
            .unwrap();
    }

    /// Lets the shop sell units that it does not have yet.
    pub(crate) async fn allow_backorders(&self, sku: &str, units: u64) {
        // The node first has to learn that all members know this command.
        eventually("the units in advance", async || {
            let request = InAdvanceRequest {
                id: CommandId::new(Uuid::now_v7()),
                sku: Sku::parse(sku).unwrap(),
                location: "made-to-order".parse().unwrap(),
                units,
            };
            let batch = BatchRequest {
                commands: vec![CommandRequest::InAdvance(request)],
            };
            let answer = self.client.batch(&background_context(), &batch).await;
            (answer.ok()?.first()?.outcome == OutcomeCode::Ok).then_some(())
        })
        .await;
    }

    pub(crate) async fn buy(&self, sku: &str, units: u32) {
        let line = serde_json::json!({"sku": sku, "quantity": units});
        let request =
            serde_json::json!({"id": ReservationId::new(Uuid::now_v7()), "lines": [line]});
        let request: PurchaseRequest = serde_json::from_value(request).unwrap();
        self.client
            .purchase(&background_context(), &request)
            .await
            .unwrap();
    }
}

/// Forwards bytes until the test interrupts it. Then it closes all connections, and new ones get no
/// data.
pub(crate) struct Wire {
    pub(crate) address: String,
    cut: tokio::sync::watch::Sender<bool>,
}

impl Wire {
    pub(crate) async fn to(address: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let near = listener.local_addr().unwrap().to_string();
        let far = Arc::new(address.to_owned());
        let cut = tokio::sync::watch::Sender::new(false);
        let state = cut.subscribe();
        tokio::spawn(async move {
            while let Ok((mut from, _)) = listener.accept().await {
                let mut state = state.clone();
                let far = far.clone();
                if *state.borrow() {
                    continue;
                }
                tokio::spawn(async move {
                    let Ok(mut to) = TcpStream::connect(far.as_str()).await else {
                        return;
                    };
                    tokio::select! {
                        _ = tokio::io::copy_bidirectional(&mut from, &mut to) => {}
                        _ = state.wait_for(|cut| *cut) => {}
                    }
                });
            }
        });
        Self { address: near, cut }
    }

    pub(crate) fn cut(&self) {
        self.cut.send_replace(true);
    }

    pub(crate) fn mend(&self) {
        self.cut.send_replace(false);
    }
}
