//! Inventory nodes that a test can stop, put back to an older copy, and give a wrong clock.

use std::{net::SocketAddr, path::PathBuf, process::Command};

use clap::Parser;
use inventory_api::{Consistency, InventoryClient};
use inventory_raft::{Config, RaftListener};
use test_support::{eventually, free_address, until};
use time::{Duration, OffsetDateTime};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::running::{Running, context};

pub(crate) struct Nodes {
    folder: PathBuf,
    /// For clients and for peers.
    addresses: Vec<[SocketAddr; 2]>,
    stop: CancellationToken,
    tasks: JoinSet<()>,
}

impl Nodes {
    /// Gives the next `orders` these nodes, with five lamps and 100 mugs.
    pub(crate) async fn start(running: &mut Running, count: usize) -> Self {
        let mut nodes = Self {
            folder: running.folder.path().join("nodes"),
            addresses: Vec::from_iter((0..count).map(|_| [(); 2].map(|()| free_address()))),
            stop: CancellationToken::new(),
            tasks: JoinSet::new(),
        };
        nodes.run(running).await;
        running.receive("LAMP", "eu-1", 5).await;
        running.receive("MUG", "eu-1", 100).await;
        nodes
    }

    async fn run(&mut self, running: &mut Running) {
        let numbered = (1..).zip(&self.addresses);
        let peer = |(id, [client, raft]): (u8, &[_; 2])| format!("{id}=eu@{client}@{raft}");
        let peers = Vec::from_iter(numbered.clone().map(peer)).join(",");
        self.stop = CancellationToken::new();
        for (id, [client, raft]) in numbered {
            let folder = self.folder.display();
            let line = format!(
                "inventory-raft --node-id {id} --region eu --cluster-id test --bootstrap --plaintext --min-free-bytes 0 \
                 --peers {peers} --listen {client} --raft-listen {raft} --data-dir {folder}/{id} --clock-offset-file {folder}.clock"
            );
            let config = Config::parse_from(line.split(' '));
            let (listeners, raft) = eventually("the node's ports", async || {
                let listeners = config.listen.bind().await.ok()?;
                Some((listeners, RaftListener::bind(&config).await.ok()?))
            })
            .await;
            let node = inventory_raft::run(config, listeners, raft, self.stop.clone());
            self.tasks.spawn(async { node.await.unwrap() });
        }
        let clients = Vec::from_iter(self.addresses.iter().map(|[client, _]| client.to_string()));
        running.inventory_address = clients.join(",");
        running.inventory = InventoryClient::new(clients);
        until("a leader that takes checkouts", async || {
            running.inventory.check_version(&context()).await.is_ok()
        })
        .await;
    }

    async fn stop(&mut self) {
        self.stop.cancel();
        std::mem::take(&mut self.tasks).join_all().await;
    }

    pub(crate) async fn restart(&mut self, running: &mut Running) {
        self.stop().await;
        self.run(running).await;
    }

    pub(crate) async fn save_folders(&mut self, running: &mut Running) {
        self.stop().await;
        let folders = [&self.folder, &self.folder.with_extension("copy")];
        let copied = Command::new("cp").arg("-a").args(folders).status();
        assert!(copied.unwrap().success());
        self.run(running).await;
    }

    pub(crate) async fn put_folders_back(&mut self, running: &mut Running) {
        self.stop().await;
        std::fs::rename(&self.folder, self.folder.with_extension("lost")).unwrap();
        std::fs::rename(self.folder.with_extension("copy"), &self.folder).unwrap();
        self.run(running).await;
    }

    pub(crate) async fn replace_by_empty_ones(&mut self, running: &mut Running) {
        self.stop().await;
        std::fs::rename(&self.folder, self.folder.with_extension("lost")).unwrap();
        self.run(running).await;
    }

    /// It applies to all nodes of the test's process. Before [`Self::start`], it also applies to their
    /// first entry.
    pub(crate) fn write_clock(running: &Running, ahead: Duration) {
        let file = running.folder.path().join("nodes.clock");
        std::fs::write(file, ahead.whole_milliseconds().to_string()).unwrap();
    }

    /// Leaves the log's clock 20 minutes ahead of all others.
    pub(crate) async fn jump_ahead_and_back(running: &Running) {
        for ahead in [Duration::minutes(20), Duration::ZERO] {
            Self::write_clock(running, ahead);
            until("the clock to be set", async || {
                let sku = "MUG".parse().unwrap();
                let stock = running
                    .inventory
                    .stock(&context(), &sku, Consistency::Local)
                    .await;
                let as_of = stock.unwrap().unwrap().as_of;
                (as_of - OffsetDateTime::now_utc() - ahead).abs() < Duration::MINUTE
            })
            .await;
            running.receive("GIFT", "eu-1", 1).await;
        }
    }
}
