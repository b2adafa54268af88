//! Shows the status, the alarms and the state hashes of the cluster.

use std::collections::BTreeSet;

use inventory_api::{
    AdminError, Alarm, Alarms, ComputeHashesResponse, Member, MemberRole, NodeState, NodeStatus,
    StateHash, node_problem, paths::admin as paths,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    cluster::Cluster,
    output::{HAS_PROBLEM, Output, bytes, name, print},
};

/// A member, with its status if it responds.
#[derive(Debug, Serialize)]
struct Seen {
    #[serde(flatten)]
    member: Member,
    status: Option<NodeStatus>,
}

/// Asks for the view first, which has a short timeout, so that a frozen node delays no report for long.
async fn ask<T: DeserializeOwned>(
    cluster: &Cluster,
    member: &Member,
    path: &str,
) -> Result<T, AdminError> {
    cluster.admin.view_of(&member.address).await?;
    cluster.admin.get(&member.address, path).await
}

pub(crate) async fn status(cluster: &Cluster, output: Output) -> anyhow::Result<u8> {
    let view = cluster.admin.settled_view().await?;
    let mut seen = Vec::new();
    for member in view.members.clone() {
        let status = ask(cluster, &member, paths::STATUS).await.ok();
        seen.push(Seen { member, status });
    }
    let header = [
        "id", "region", "address", "role", "state", "term", "applied", "last log", "snapshot",
        "data", "free", "alarms",
    ];
    let statuses = seen.iter().flat_map(|one| &one.status);
    let alarms = distinct(statuses.flat_map(|status| status.alarms.clone()));
    print(
        output,
        &seen,
        header,
        seen.iter().map(|one| row(one, &alarms)),
    )?;
    for alarm in alarms.iter().filter(|of| of.alarm.is_about_voter()) {
        eprintln!("{}", node_problem(alarm.node_id, &alarm.detail));
    }
    if view.leader.is_none() {
        eprintln!("{}", cluster.admin.no_leader(&view).await);
    }
    let well =
        view.leader.is_some() && alarms.is_empty() && seen.iter().all(|one| one.status.is_some());
    Ok(if well { 0 } else { HAS_PROBLEM })
}

/// Several nodes raise the same alarm about an unhealthy one.
fn distinct(alarms: impl IntoIterator<Item = Alarm>) -> Vec<Alarm> {
    let mut known = BTreeSet::new();
    let is_new = |alarm: &Alarm| known.insert((alarm.node_id, alarm.alarm));
    alarms.into_iter().filter(is_new).collect()
}

/// A leader that lost its quorum goes on, and cannot change anything.
fn state(status: &NodeStatus) -> String {
    if status.state == NodeState::Leader && status.leader.is_none() {
        "leader without a quorum".to_owned()
    } else {
        name(&status.state)
    }
}

fn row(seen: &Seen, alarms: &[Alarm]) -> [String; 12] {
    let member = &seen.member;
    let alarms = alarms.iter().filter(|alarm| alarm.node_id == member.id);
    let of =
        |text: fn(&NodeStatus) -> String| seen.status.as_ref().map_or_else(|| "-".to_owned(), text);
    [
        member.id.to_string(),
        member.region.clone(),
        member.address.clone(),
        if member.role == MemberRole::Voter {
            "voter"
        } else {
            "learner"
        }
        .to_owned(),
        seen.status
            .as_ref()
            .map_or_else(|| "does not respond".to_owned(), state),
        of(|status| status.term.to_string()),
        of(|status| status.applied_index.to_string()),
        of(|status| status.last_log_index.to_string()),
        of(|status| status.snapshot_index.to_string()),
        of(|status| bytes(status.data_bytes)),
        of(|status| bytes(status.free_bytes)),
        Vec::from_iter(alarms.map(|alarm| name(&alarm.alarm))).join(", "),
    ]
}

pub(crate) async fn alarms(cluster: &Cluster, output: Output) -> anyhow::Result<u8> {
    let mut found: Vec<Alarm> = Vec::new();
    let mut away = 0;
    for member in cluster.admin.view().await?.members {
        match ask::<Alarms>(cluster, &member, paths::ALARMS).await {
            Ok(of) => found.extend(of.items),
            Err(error) => {
                eprintln!("node {}: {error:#}", member.id);
                away += 1;
            }
        }
    }
    let found = distinct(found);
    let row = |alarm: &Alarm| {
        [
            alarm.node_id.to_string(),
            name(&alarm.alarm),
            alarm.detail.clone(),
        ]
    };
    print(
        output,
        &found,
        ["node", "alarm", "detail"],
        found.iter().map(row),
    )?;
    Ok(if found.is_empty() && away == 0 {
        0
    } else {
        HAS_PROBLEM
    })
}

/// Compares the states at one log index, so it also works under load.
pub(crate) async fn hash(cluster: &Cluster, output: Output) -> anyhow::Result<u8> {
    let computed: ComputeHashesResponse = cluster
        .admin
        .post_to_leader(paths::STATE_HASH, &serde_json::json!({}))
        .await?;
    let path = format!("{}?at_index={}", paths::STATE_HASH, computed.index);
    let mut hashes = Vec::new();
    let mut away = 0;
    for member in cluster.admin.view().await?.members {
        match ask::<StateHash>(cluster, &member, &path).await {
            Ok(hash) => hashes.push(hash),
            Err(error) => {
                eprintln!("node {}: {error:#}", member.id);
                away += 1;
            }
        }
    }
    let row = |of: &StateHash| {
        [
            of.node_id.to_string(),
            of.applied_index.to_string(),
            of.hash.clone(),
        ]
    };
    print(
        output,
        &hashes,
        ["node", "log index", "state hash"],
        hashes.iter().map(row),
    )?;
    let different: BTreeSet<&str> = hashes.iter().map(|of| of.hash.as_str()).collect();
    if different.len() > 1 {
        eprintln!(
            "the states differ. Remove the minority, and let those nodes join under new ids with empty directories"
        );
    }
    Ok(if different.len() == 1 && away == 0 {
        0
    } else {
        HAS_PROBLEM
    })
}
