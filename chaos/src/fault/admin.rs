//! Requests to inventory nodes that only experiments send.

use std::time::Duration;

use anyhow::{Context, ensure};
use deploy_api::{ProcessKind, Topology};
use futures_util::{StreamExt, stream::FuturesUnordered};
use inventory_api::{AdminClient, ClusterView, MemberRole};
use tokio::time::sleep;

/// A new connection to another continent takes this much longer than one to the nearest node.
const LATE_VIEW: Duration = Duration::from_millis(700);

/// The newest view of the nodes that respond promptly. Waiting for a paused one would delay the next
/// fault by seconds.
pub(super) async fn prompt_view(admin: &AdminClient, topology: &Topology) -> Option<ClusterView> {
    let nodes = topology.http_of(ProcessKind::Inventory);
    let asked = FuturesUnordered::from_iter(nodes.iter().map(|node| admin.view_of(node)));
    let mut views = asked.filter_map(|view| std::future::ready(view.ok()));
    let first = views.next().await?;
    let others: Vec<ClusterView> = views.take_until(sleep(LATE_VIEW)).collect().await;
    let all = others.into_iter().chain([first]);
    all.max_by_key(|view| (view.leader.is_some(), view.term, view.applied_index))
}

/// Commits an entry while the member at address `of` has no vote. Returns the entry's index and the
/// number of voters.
pub(super) async fn decided_without(admin: &AdminClient, of: &str) -> anyhow::Result<(u64, usize)> {
    let leader = admin
        .view()
        .await?
        .leader
        .context("the inventory has no leader")?;
    let before = admin.view_of(&leader.address).await?;
    let index = admin.compute_hashes(&before).await?;
    // The leader's view lists the voters. It held for the whole time if the same leader led before
    // and after the entry.
    let after = admin.view_of(&leader.address).await?;
    for seen in [&before, &after] {
        let leads = seen.leader.as_ref() == Some(&leader)
            && seen.node_id == leader.id
            && seen.term == before.term;
        ensure!(leads, "the leader changed");
        let member = seen
            .members
            .iter()
            .find(|member| member.address == of)
            .context("it is no longer a member")?;
        ensure!(member.role == MemberRole::Learner, "it still votes");
    }
    Ok((index, after.voters().count()))
}
