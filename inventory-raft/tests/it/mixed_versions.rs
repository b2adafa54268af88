//! Clusters with nodes of this commit and of the previous release.

/// Slow tests.
mod nightly {
    use std::{
        ffi::OsStr,
        fs::{self, File},
        process::Command,
    };

    use inventory_api::{AdminClient, Consistency, NodeStatus, paths};
    use test_support::{eventually, until};

    use crate::cluster::{Cluster, assert_sells_in_batch, context, receive, sku};

    const NEW: usize = 0;
    const OLD: usize = 1;
    /// Runs the earlier release too. It is down whenever the other two must depend on each other.
    const THIRD: usize = 2;

    /// A busy machine must not cause an election, and a short log must need a snapshot.
    const ARGUMENTS: [&str; 4] = ["--election-ms", "3000", "--snapshot-every", "20"];

    struct Mixed<'a> {
        cluster: Cluster,
        old_binary: &'a OsStr,
        /// Units that the cluster has confirmed.
        received: u64,
    }

    impl<'a> Mixed<'a> {
        /// The earlier release starts the cluster, and then one node is upgraded.
        async fn start(old_binary: &'a OsStr) -> Self {
            let mut mixed = Self {
                cluster: Cluster::with(&ARGUMENTS, false).await,
                old_binary,
                received: 0,
            };
            for at in [NEW, OLD, THIRD] {
                mixed.cluster.kill(at);
                fs::remove_dir_all(mixed.cluster.data_of(at)).unwrap();
            }
            for at in [NEW, OLD, THIRD] {
                mixed.start_old(at);
            }
            mixed.cluster.leader().await;
            mixed.write().await;
            mixed.cluster.level().await;
            mixed.transfer_to(THIRD).await;
            mixed.cluster.stop(NEW).await;
            mixed.restart(NEW);
            mixed
        }

        fn start_old(&mut self, at: usize) {
            let nodes = &self.cluster.nodes;
            let peers: Vec<String> = nodes
                .iter()
                .map(|node| format!("{0}=r{0}@{1}@{2}", node.id, node.client, node.raft))
                .collect();
            let node = &nodes[at];
            let data = self.cluster.data_of(at);
            // `Cluster` prints this file after a failure.
            let log = data.with_file_name(format!("{at}.log"));
            let process = Command::new(self.old_binary)
                .args(["inventory-raft", "--plaintext", "--bootstrap"])
                .args(["--cluster-id", "test"])
                .args(["--node-id", &node.id.to_string()])
                .args(["--region", &format!("r{}", node.id)])
                .args(["--listen", &node.client])
                .args(["--raft-listen", &node.raft])
                .args(["--admin", &node.admin])
                .args(["--peers", &peers.join(",")])
                .args(["--data-dir", data.to_str().unwrap()])
                .args(ARGUMENTS)
                .stdout(File::options().append(true).open(log).unwrap())
                .spawn();
            self.cluster.nodes[at].process = Some(process.expect("cannot run OLD_STOREFRONT"));
        }

        fn restart(&mut self, at: usize) {
            if at == NEW {
                self.cluster.start_node(at);
            } else {
                self.start_old(at);
            }
        }

        async fn status(&self, at: usize) -> NodeStatus {
            eventually("the status of a node", async || {
                self.cluster.ask(at, paths::admin::STATUS).await
            })
            .await
        }

        async fn write(&mut self) {
            // Entries with attempts reach both releases.
            let client = self.cluster.client_near((self.received % 3) as usize);
            receive(&client, "cup", 2).await;
            assert_sells_in_batch(&client, "cup").await;
            self.received += 1;
        }

        /// An election after a failed transfer would need a later term.
        async fn transfer_to(&mut self, to: usize) {
            self.cluster.level().await;
            let from = self.cluster.leader().await;
            if from == to {
                return;
            }
            let term = self.status(from).await.term;
            let admin = AdminClient::connect(self.cluster.addresses(), None).unwrap();
            let address = &self.cluster.nodes[to].client;
            admin.transfer_leader(address).await.unwrap();
            until("the transfer", async || self.cluster.leader().await == to).await;
            assert_eq!(self.status(to).await.term, term + 1, "{from} to {to}");
            self.write().await;
        }

        /// Leaves the third node down. The voter lacks an entry, so only the candidate can win.
        async fn elect(&mut self, candidate: usize, voter: usize) {
            self.transfer_to(THIRD).await;
            self.cluster.level().await;
            self.cluster.kill(voter);
            self.write().await;
            self.cluster.kill(THIRD);
            self.restart(voter);
            assert_eq!(self.cluster.leader().await, candidate);
            self.write().await;
        }

        /// The leader removes the entries that the follower lacks, so only a snapshot helps it.
        async fn send_snapshot(&mut self, leader: usize, follower: usize) {
            self.cluster.level().await;
            let has = self.status(follower).await.last_log_index;
            self.cluster.kill(follower);
            until("the leader to purge its log", async || {
                self.write().await;
                self.status(leader).await.purged_index > has + 1
            })
            .await;
            // The third node could send a snapshot after an election.
            assert_eq!(self.cluster.leader().await, leader);
            self.restart(follower);
            self.cluster.level().await;
            assert_eq!(self.cluster.leader().await, leader);
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the absolute path of an earlier release's `storefront` in OLD_STOREFRONT"]
    async fn both_versions_elect_each_other_hand_over_and_exchange_snapshots() {
        let old_binary = std::env::var_os("OLD_STOREFRONT")
            .expect("set OLD_STOREFRONT to the absolute path of an earlier release's `storefront`");
        let mut mixed = Mixed::start(&old_binary).await;
        for (first, second) in [(NEW, OLD), (OLD, NEW)] {
            mixed.elect(first, second).await;
            // Without the third node, the leader itself must vote in spite of its lease.
            mixed.transfer_to(second).await;
            mixed.restart(THIRD);
            mixed.send_snapshot(second, first).await;
        }
        let client = mixed.cluster.client();
        let stock = client
            .stock(&context(), &sku("cup"), Consistency::Linearizable)
            .await
            .unwrap()
            .unwrap();
        assert_eq!(stock.on_hand(), mixed.received);
    }
}
