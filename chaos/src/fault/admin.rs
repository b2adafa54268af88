//! Requests to inventory nodes that only experiments send.

use anyhow::{Context, ensure};
use inventory_api::{AdminClient, MemberRole};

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
