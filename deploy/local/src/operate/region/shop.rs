//! Reads and changes a shop through its inventory, and finds the other tools for it.

use std::{env, process::Command, time::UNIX_EPOCH};

use anyhow::Context;
use deploy_api::{ProcessKind, Topology, installation::installed};
use futures_util::future::join_all;
use inventory_api::{
    Accepted, AdminClient, AdminError, AlarmKind, Alarms, Member, NodeStatus, Placement,
    paths::admin,
};
use local_servers::readiness;
use serde::Serialize;
use storefront_failover::{Overview, REPORT_PATH, Report, ShopProblem, problems};
use storefront_tls::TlsPaths;
use tokio::runtime::Runtime;

use super::{
    failover::Failover,
    state::{Node, State},
};
use crate::launcher::{
    build::Programs,
    parallel::{ask_all, both},
};

/// Entries that a healthy node may lack. A busy leader writes as many in a second.
const MAX_LAG: u64 = 1_000;

pub(crate) struct Shop {
    runtime: Runtime,
    inventory: AdminClient,
    /// `None` unless the launcher or `apply` runs it.
    pub(super) topology: Option<Topology>,
}

impl Shop {
    fn new(inventory: AdminClient, topology: Option<Topology>) -> anyhow::Result<Self> {
        // A worker notices that nodes close idle connections, also while the command sleeps.
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()?;
        Ok(Self {
            runtime,
            inventory,
            topology,
        })
    }

    pub(crate) fn of(topology: Topology) -> anyhow::Result<Self> {
        Self::new(topology.inventory_admin()?, Some(topology))
    }

    pub(super) fn at(endpoints: Vec<String>, tls: Option<TlsPaths>) -> anyhow::Result<Self> {
        Self::new(AdminClient::connect(endpoints, tls)?, None)
    }

    pub(crate) fn state(&self) -> anyhow::Result<State> {
        self.runtime.block_on(self.read())
    }

    /// Like [`Self::state`], with what etcd and Patroni say. A member that is down takes seconds.
    pub(crate) fn state_with_failover(&self) -> anyhow::Result<State> {
        let topology = self.topology.as_ref();
        let (failover, state) = both(|| topology.and_then(Failover::read), || self.state());
        Ok(State { failover, ..state? })
    }

    /// The reported problems of the shop, and those of its failover.
    pub(crate) fn problems(&self, state: &State) -> Vec<ShopProblem> {
        let kinds = [
            ProcessKind::Accounts,
            ProcessKind::Catalog,
            ProcessKind::Notifications,
        ];
        let processes = self.topology.iter().flat_map(|at| &at.processes);
        let services = Vec::from_iter(processes.filter(|at| kinds.contains(&at.kind)));
        let others = ask_all(&services, |service| {
            let report = readiness::get(service.report_address(), REPORT_PATH).ok()?;
            serde_json::from_str::<Report>(&report).ok()
        });
        let others = Vec::from_iter(others.into_iter().flatten());
        let now_s = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let mut found = match state.leader {
            Some(_) => problems(&state.placement.reports, &others, now_s),
            None => vec![state.no_leader()],
        };
        // The leader tells every `orders` about an unhealthy node, which is no problem of their regions.
        let of_failover = state.failover_problems();
        found.retain(|reported| of_failover.iter().all(|own| own.code != reported.code));
        found.extend(of_failover);
        found
    }

    /// The content of [`deploy_api::PROBLEMS_FILE`]. The list is empty if no inventory node responds,
    /// which `orders` reports. `of_archive` comes last.
    pub(crate) fn unreported_problems(
        topology: Topology,
        of_archive: Option<ShopProblem>,
    ) -> anyhow::Result<Vec<u8>> {
        let shop = Self::of(topology)?;
        let now_s = UNIX_EPOCH.elapsed()?.as_secs();
        let mut found = match shop.state_with_failover() {
            Ok(state) => state.unreported(shop.problems(&state), now_s),
            Err(_) => Vec::new(),
        };
        found.extend(of_archive);
        Ok(serde_json::to_vec(&found)?)
    }

    async fn read(&self) -> anyhow::Result<State> {
        let view = self.inventory.settled_view().await?;
        let alarms = match &view.leader {
            Some(leader) => self
                .inventory
                .get::<Alarms>(&leader.address, admin::ALARMS)
                .await
                .ok(),
            None => None,
        };
        let node = async |member: &Member| {
            let own = self.inventory.view_of(&member.address).await;
            let responds = own.is_ok();
            let follows = own.is_ok_and(|own| {
                own.leader.is_some()
                    && own.term >= view.term
                    && own.applied_index + MAX_LAG >= view.applied_index
            });
            let mut alarms = alarms.iter().flat_map(|all| &all.items);
            let alarm = alarms.find(|of| of.alarm.is_about_voter() && of.node_id == member.id);
            let status = self
                .inventory
                .get::<NodeStatus>(&member.address, admin::STATUS);
            let status = if responds { status.await.ok() } else { None };
            Node {
                round_trips_ms: status.map(|own| own.round_trips_ms).unwrap_or_default(),
                member: member.clone(),
                responds,
                is_healthy: follows && alarm.is_none_or(|of| of.alarm != AlarmKind::Unhealthy),
                alarm: alarm.map(|of| of.detail.clone()),
            }
        };
        let nodes = join_all(view.members.iter().map(node)).await;
        let placement = match &view.leader {
            Some(leader) => self.placement(&leader.address).await?,
            None => None,
        };
        let leader = view.leader.as_ref().filter(|_| placement.is_some());
        let leader = view
            .members
            .iter()
            .find(|member| leader.is_some_and(|leader| leader.id == member.id));
        let placement = placement.unwrap_or_default();
        Ok(State {
            nodes,
            leader: leader.map(|member| member.region.clone()),
            overview: Overview::of(&placement.reports),
            placement,
            failover: None,
        })
    }

    /// `None` if the node does not lead any more.
    async fn placement(&self, leader: &str) -> anyhow::Result<Option<Placement>> {
        match self.inventory.get(leader, admin::PLACEMENT).await {
            Err(AdminError::Refused { status, .. }) if status == http::StatusCode::NOT_FOUND => {
                anyhow::bail!("the inventory is too old for this command. Upgrade it first")
            }
            found => Ok(found.ok()),
        }
    }

    pub(crate) fn post(&self, path: &str, body: &impl Serialize) -> anyhow::Result<()> {
        let _: Accepted = self
            .runtime
            .block_on(self.inventory.post_to_leader(path, body))?;
        Ok(())
    }

    /// `chaos` or `orders` with the settings of this shop. `None` if they are unknown, or the program is
    /// not built.
    pub(super) fn tool(&self, name: &str) -> anyhow::Result<Option<Command>> {
        let path = match installed() {
            Some(_) => Programs::build(&[name], false)?.path(name),
            None => env::current_exe()?.with_file_name(name),
        };
        let mut command = Command::new(&path);
        match &self.topology {
            Some(topology) => {
                let url = topology.database_url("orders");
                command.env("DATABASE_URL", url.context("the shop has no database")?);
            }
            None if env::var_os("DATABASE_URL").is_some() => {}
            None => return Ok(None),
        }
        Ok(path.exists().then_some(command))
    }

    /// Only the launcher knows regions that have nothing but an inventory node.
    pub(super) fn has_storefront_in(&self, region: &str) -> bool {
        let edge = format!("edge-{region}");
        self.topology
            .as_ref()
            .is_none_or(|topology| topology.process(&edge).is_some())
    }

    /// The command that makes the launcher's server in this region the primary.
    pub(super) fn patronictl(&self, region: &str) -> Option<Command> {
        let mut servers = self.topology.as_ref()?.processes.iter();
        let server = servers
            .find(|server| server.kind == ProcessKind::Postgres && server.region == region)?;
        let mut command = Command::new("patronictl");
        command
            .arg("-c")
            .arg(server.data_dir.as_ref()?.join("patroni.json"));
        command.args(["switchover", "--force", "--candidate", &server.name]);
        Some(command)
    }
}
