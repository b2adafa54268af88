//! Asks etcd and Patroni, which decide whether PostgreSQL fails over.

use deploy_api::{Process, ProcessKind, Topology};
use local_servers::readiness;
use serde_json::Value;

use crate::launcher::parallel::{ask_all, both};

/// Only for a topology with standbys.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failover {
    /// The voting members of etcd.
    pub(crate) etcd_voters: usize,
    /// Those that answer. None of them is healthy while they elect a leader.
    pub(crate) responding_etcd: usize,
    /// The region of each member that answers, and has a quorum.
    pub(crate) healthy_etcd: Vec<String>,
    /// After `patronictl pause`.
    pub(crate) is_paused: bool,
    /// A server answers that it is the primary.
    pub(crate) has_primary: bool,
    /// The synchronous standby. Patroni promotes no other.
    pub(crate) successor: Option<String>,
}

/// What Patroni says about its server.
struct Server {
    name: String,
    is_paused: bool,
    is_synchronous: bool,
    is_primary: bool,
}

impl Server {
    fn read(process: &Process) -> Option<Self> {
        let patroni = process.admin.as_ref()?;
        let status = parsed(readiness::get(patroni, "/patroni"))?;
        Some(Self {
            name: process.name.clone(),
            is_paused: status["pause"] == true,
            // In this order, a standby that is promoted meanwhile has one of the two roles.
            is_synchronous: readiness::ask(patroni, "/sync").is_ok(),
            is_primary: readiness::ask(patroni, "/primary").is_ok(),
        })
    }
}

fn parsed(response: Result<String, String>) -> Option<Value> {
    serde_json::from_str(&response.ok()?).ok()
}

fn answering<'a>(members: &[&'a Process], path: &str) -> Vec<&'a Process> {
    let answers = ask_all(members, |at| readiness::ask(&at.http, path).is_ok());
    let answering = members.iter().zip(answers).filter(|(_, answers)| *answers);
    answering.map(|(member, _)| *member).collect()
}

impl Failover {
    pub(super) fn read(topology: &Topology) -> Option<Self> {
        let of_kind = |kind| {
            let processes = topology.processes.iter();
            Vec::from_iter(processes.filter(|process| process.kind == kind))
        };
        let servers = of_kind(ProcessKind::Postgres);
        if servers.len() < 2 {
            return None;
        }
        let members = of_kind(ProcessKind::Etcd);
        let (responding, servers) = both(
            || answering(&members, "/version"),
            || ask_all(&servers, |server| Server::read(server)),
        );
        let healthy = answering(&responding, "/health");
        // A machine that was forgotten, or has not joined, is in the topology but no member.
        let voters = healthy.iter().find_map(|member| {
            let list = parsed(readiness::post(
                &member.http,
                "/v3/cluster/member/list",
                "{}",
            ))?;
            let members = list["members"].as_array()?.iter();
            Some(members.filter(|member| member["isLearner"] != true).count())
        });
        let servers = || servers.iter().flatten();
        let successor = servers().find(|server| server.is_synchronous);
        Some(Self {
            etcd_voters: voters.unwrap_or(members.len()),
            responding_etcd: responding.len(),
            healthy_etcd: healthy.iter().map(|at| at.region.clone()).collect(),
            is_paused: servers().any(|server| server.is_paused),
            has_primary: servers().any(|server| server.is_primary),
            successor: successor.map(|server| server.name.clone()),
        })
    }

    /// The standby that Patroni promotes by itself once the primary's lease has ended, and etcd has a
    /// leader.
    pub(super) fn promotes(&self) -> Option<&str> {
        let can_elect = 2 * self.responding_etcd > self.etcd_voters;
        let successor = self.successor.as_deref();
        successor.filter(|_| can_elect && !self.is_paused)
    }
}
