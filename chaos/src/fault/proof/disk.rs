//! Verifies faults of disks and clocks. The processes count the calls that a fault has changed.

use deploy_api::{Process, ProcessFault, ProcessKind};
use tokio::time::{Instant, sleep};

use super::{super::injector::Injector, EFFECT_WITHIN, Proof, SLOW_POLL};

/// One text for each process at which the launcher has seen an effect.
pub(super) async fn effects(injector: &Injector, id: &str) -> anyhow::Result<Vec<String>> {
    let (active, _) = injector.active().await?;
    let own = active.into_iter().filter(|fault| fault.id == id);
    let effects = own.flat_map(|fault| fault.effects);
    Ok(effects
        .map(|(name, what)| format!("{name}: {what}"))
        .collect())
}

async fn runs(injector: &Injector, process: &Process) -> anyhow::Result<bool> {
    let topology = injector.topology().await?;
    Ok(topology
        .process(&process.name)
        .is_some_and(|now| now.pid.is_some()))
}

pub(super) async fn was_hit(
    injector: &Injector,
    id: &str,
    targets: &[&Process],
    fault: ProcessFault,
) -> anyhow::Result<Proof> {
    let node = targets.iter().find(|of| of.kind == ProcessKind::Inventory);
    let must_end = matches!(fault, ProcessFault::DiskFull | ProcessFault::SyncFails);
    let began = Instant::now();
    let mut why = "no process used what the fault has broken";
    while began.elapsed() < EFFECT_WITHIN {
        let seen = effects(injector, id).await?;
        match node {
            _ if seen.is_empty() => {}
            Some(node) if must_end && runs(injector, node).await? => why = "the node still runs",
            _ => return Ok(Proof::Verified(seen.join("; "))),
        }
        if node.is_some() {
            // Every node must write this entry of the log. The reply may never come.
            let admin = injector.admin().clone();
            tokio::spawn(async move { admin.compute_hashes(&admin.view().await?).await });
        }
        sleep(SLOW_POLL * 5).await;
    }
    Ok(Proof::NotObserved(why.to_owned()))
}

/// A node that has forgotten what it acknowledged must not take part in the cluster.
pub(super) async fn refuses_damage(
    injector: &Injector,
    id: &str,
    node: &Process,
) -> anyhow::Result<Proof> {
    let damage = effects(injector, id).await?.join("; ");
    let began = Instant::now();
    while began.elapsed() < EFFECT_WITHIN {
        if !runs(injector, node).await? {
            return Ok(Proof::Verified(format!(
                "{damage}, and the node refused to start"
            )));
        }
        if injector.admin().view_of(&node.http).await.is_ok() {
            return Ok(Proof::Mishandled(format!(
                "{damage}, but the node runs with it"
            )));
        }
        sleep(SLOW_POLL).await;
    }
    Ok(Proof::NotObserved(format!(
        "{damage}, but the node neither ends nor responds"
    )))
}
