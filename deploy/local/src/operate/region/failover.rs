//! Asks etcd and Patroni, which decide whether PostgreSQL fails over.

use deploy_api::{Process, ProcessKind, Topology};
use local_servers::readiness;
use serde_json::Value;

use crate::launcher::parallel::ask_all;

/// Only for a topology with standbys.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failover {
    /// The voting members of etcd.
    pub(crate) etcd_voters: usize,
    /// The region of each member that answers, and has a quorum.
    pub(crate) healthy_etcd: Vec<String>,
    /// After `patronictl pause`.
    pub(crate) is_paused: bool,
}

fn parsed(response: Result<String, String>) -> Option<Value> {
    serde_json::from_str(&response.ok()?).ok()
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
        let is_healthy = ask_all(&members, |at| readiness::ask(&at.http, "/health").is_ok());
        let healthy = members.iter().zip(is_healthy).filter(|(_, is)| *is);
        let healthy: Vec<&Process> = healthy.map(|(member, _)| *member).collect();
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
        let is_paused = ask_all(&servers, |server| {
            let status = parsed(readiness::get(server.admin.as_ref()?, "/patroni"))?;
            status["pause"].as_bool()
        });
        Some(Self {
            etcd_voters: voters.unwrap_or(members.len()),
            healthy_etcd: healthy.iter().map(|at| at.region.clone()).collect(),
            is_paused: is_paused.contains(&Some(true)),
        })
    }
}
