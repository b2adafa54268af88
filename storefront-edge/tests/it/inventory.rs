//! A real inventory with one node.

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use clap::Parser;
use inventory_api::{
    BatchRequest, CommandRequest, Consistency, InAdvanceRequest, InventoryClient, OutcomeCode,
    PurchaseRequest, ReceiveRequest,
};
use inventory_raft::{Config, RaftListener};
use storefront_service::{Listeners, background_context};
use storefront_types::{CommandId, Quantity, ReservationId, Sku};
use tempfile::TempDir;
use test_support::{eventually, free_address, single_node};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

pub(crate) struct Inventory {
    client_port: SocketAddr,
    raft_port: SocketAddr,
    folder: TempDir,
    cluster: &'static str,
    clock_file: Option<PathBuf>,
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
            clock_file: None,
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
        let mut config = Config::parse_from(line);
        config.clock_offset_file = self.clock_file.clone();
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

    /// Returns when the node's clock is this far ahead of the machine's. `sku` must have stock.
    pub(crate) async fn set_clock(&mut self, sku: &str, ahead: time::Duration) {
        let file = self.folder.path().join("clock");
        std::fs::write(&file, ahead.whole_milliseconds().to_string()).unwrap();
        if self.clock_file.replace(file).is_none() {
            self.stop().await;
            self.run().await;
        }
        let sku = Sku::parse(sku).unwrap();
        eventually("the clock to be set", async || {
            let context = background_context();
            let stock = self.client.stock(&context, &sku, Consistency::Linearizable);
            let found = stock.await.ok()??.as_of - time::OffsetDateTime::now_utc();
            ((found - ahead).abs() < time::Duration::MINUTE).then_some(())
        })
        .await;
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
