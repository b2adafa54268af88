//! Starts an inventory node with its current id, retires an old one, and makes a new one a voter.

use std::{
    fs, slice, thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::{Control, Process, TlsFiles, installation::launcher};
use inventory_api::{Accepted, AddLearnerRequest, AdminClient, MemberRequest, paths::admin};
use local_servers::readiness::LIMIT;
use storefront_tls::TlsPaths;

use crate::{
    config::topology_dir::TopologyDir,
    launcher::{
        certificates::Certificates,
        node_ids::{NodeIds, cluster_id},
        show::step,
    },
};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Addresses {
    pub(crate) region: String,
    pub(crate) client: String,
    pub(crate) raft: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InventoryNode {
    pub(crate) dir: TopologyDir,
    pub(crate) plaintext: bool,
    pub(crate) own: Addresses,
    pub(crate) all: Vec<Addresses>,
}

impl InventoryNode {
    fn ids(&self) -> anyhow::Result<(NodeIds, u64)> {
        let ids = NodeIds::read(&self.dir.data_of(""))?;
        let own = ids.of(&self.own.region).context("the node has no id")?;
        Ok((ids, own))
    }

    /// The flags that name the node, its cluster and, for a founder, its peers.
    pub(crate) fn identity(&self) -> anyhow::Result<Vec<String>> {
        let (ids, id) = self.ids()?;
        let mut arguments = vec![
            format!("--node-id={id}"),
            format!("--cluster-id={}", cluster_id(&self.dir)),
        ];
        if ids.is_founder(&self.own.region) {
            let peer = |(id, region): (u64, &String)| {
                let at = self.all.iter().find(|at| at.region == *region)?;
                Some(format!("{id}={region}@{}@{}", at.client, at.raft))
            };
            let peers: Vec<String> = (1..).zip(&ids.founders).filter_map(peer).collect();
            arguments.push(format!("--peers={}", peers.join(",")));
        }
        Ok(arguments)
    }

    /// The flags that change when the node is replaced.
    pub(crate) fn arguments(&self) -> anyhow::Result<Vec<String>> {
        let (ids, id) = self.ids()?;
        let mut arguments = self.identity()?;
        if ids.is_founder(&self.own.region) {
            arguments.push("--bootstrap".to_owned());
        }
        let name = format!("inventory-{}", self.own.region);
        arguments.extend(Certificates::open(&self.dir, self.plaintext)?.node(&name, id)?);
        Ok(arguments)
    }

    /// Lets a new node join in the background, while its process `pid` runs.
    pub(crate) fn join_if_new(&self, pid: u32) -> anyhow::Result<()> {
        let (ids, id) = self.ids()?;
        if !ids.joining.contains(&self.own.region) {
            return Ok(());
        }
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let node = self.clone();
        thread::spawn(move || {
            let mut reported = String::new();
            while deploy_api::started(pid).is_some()
                && let Err(error) = runtime.block_on(node.join(id))
            {
                let reason = format!(
                    "node {id} in {} is no voter yet: {error:#}",
                    node.own.region
                );
                if reason != reported {
                    step("Waiting", &reason);
                    reported = reason;
                }
                thread::sleep(RETRY);
            }
        });
        Ok(())
    }

    /// Each step can be repeated.
    async fn join(&self, id: u64) -> anyhow::Result<()> {
        let files = Certificates::open(&self.dir, self.plaintext)?.operator()?;
        let files = files.map(|TlsFiles { ca, cert, key }| TlsPaths { ca, cert, key });
        let nodes = self.all.iter().map(|at| at.client.clone()).collect();
        let cluster = AdminClient::connect(nodes, files)?;
        let Addresses {
            region,
            client,
            raft,
        } = self.own.clone();
        for member in cluster.view().await?.members {
            if member.region == region && member.id != id {
                let old = MemberRequest { id: member.id };
                let _: Accepted = cluster.post_to_leader(admin::REMOVE, &old).await?;
            }
        }
        let learner = AddLearnerRequest {
            id,
            region,
            client,
            raft,
        };
        let _: Accepted = cluster.post_to_leader(admin::MEMBERS, &learner).await?;
        let _: Accepted = cluster
            .post_to_leader(admin::PROMOTE, &MemberRequest { id })
            .await?;
        NodeIds::change(&self.dir.data_of(""), |ids| {
            ids.joining.remove(&self.own.region);
        })
    }
}

/// True until a new node is a voter.
pub(crate) fn is_joining(node: &Process) -> anyhow::Result<bool> {
    let data = node.data_dir.as_ref().and_then(|own| own.parent());
    let ids = NodeIds::read(data.context("the node has no data")?)?;
    Ok(ids.joining.contains(&node.region))
}

pub(crate) fn wait_until_voter(node: &Process) -> anyhow::Result<()> {
    let name = &node.name;
    let began = Instant::now();
    while is_joining(node)? {
        ensure!(
            began.elapsed() < LIMIT,
            "{name} is no voter yet, and goes on trying; see `{} logs {name}`",
            launcher()
        );
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Stops a node, and sets its data aside. Returns the id with which it joins at its next start.
pub(crate) fn retire(control: &Control, node: &Process) -> anyhow::Result<u64> {
    control.stop(slice::from_ref(&node.name))?;
    set_aside(node)
}

/// Like [`retire`], for a node that does not run.
pub(crate) fn set_aside(node: &Process) -> anyhow::Result<u64> {
    let own = node.data_dir.as_ref().context("the node has no data")?;
    let data = own.parent().context("the topology has no data")?;
    let id = NodeIds::change(data, |ids| ids.renew(&node.region))?;
    if own.exists() {
        let aside = own.with_extension(format!("before-{id}"));
        fs::rename(own, &aside).with_context(|| format!("cannot move {}", own.display()))?;
        step(
            "Keeping",
            format_args!(
                "the old data in {}. Delete it soon: it has addresses of shoppers",
                aside.display()
            ),
        );
    }
    Ok(id)
}
