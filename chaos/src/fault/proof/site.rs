//! Verifies a fault that consists of commands: with its own `verify`, and by asking the inventory nodes
//! that it hit.

use std::time::Duration;

use deploy_api::{Process, ProcessKind};
use futures_util::future::join_all;
use inventory_api::{AdminClient, ClusterView};
use tokio::time::{Instant, sleep, timeout};

use super::{super::injector::Injector, EFFECT_WITHIN, Observation, Proof, SLOW_POLL};
use crate::site::{ISOLATE, SILENCING, Script};

/// A connected node responds, and applies a committed entry, within this time.
const NODE_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) async fn verify(
    injector: &Injector,
    id: &str,
    script: &Script,
) -> anyhow::Result<Proof> {
    let mut seen = match injector.scripts().verify(id).await {
        Ok(1) => vec!["`verify` succeeded".to_owned()],
        Ok(instances) => vec![format!("`verify` succeeded at {instances} instances")],
        Err(error) => return Ok(Proof::NotObserved(format!("{error:#}"))),
    };
    let admin = injector.admin();
    let processes = injector.topology().await?.processes.into_iter();
    let (hit, others): (Vec<Process>, Vec<Process>) = processes
        .filter(|process| process.kind == ProcessKind::Inventory)
        .partition(|node| script.processes.contains(&node.name));
    let is_isolation = script.fault == ISOLATE && !others.is_empty();
    let is_visible = is_isolation || SILENCING.contains(&script.fault.as_str());
    for node in hit.iter().filter(|_| is_visible) {
        let began = Instant::now();
        loop {
            let observation = match is_isolation {
                true => is_cut_off(admin, node, &others).await,
                false => is_silent(admin, node).await,
            };
            match observation {
                Ok(what) => break seen.push(format!("{} {what}", node.name)),
                Err(why) if began.elapsed() > EFFECT_WITHIN => {
                    return Ok(Proof::NotObserved(format!("{} {why}", node.name)));
                }
                Err(_) => sleep(SLOW_POLL).await,
            }
        }
    }
    Ok(Proof::Verified(seen.join("; ")))
}

async fn view(admin: &AdminClient, node: &Process) -> Option<ClusterView> {
    timeout(NODE_TIMEOUT, admin.view_of(&node.http))
        .await
        .ok()?
        .ok()
}

async fn is_silent(admin: &AdminClient, node: &Process) -> Observation {
    match view(admin, node).await {
        None => Ok("does not respond".to_owned()),
        Some(_) => Err("still responds".to_owned()),
    }
}

async fn is_cut_off(admin: &AdminClient, node: &Process, others: &[Process]) -> Observation {
    let views = join_all(others.iter().map(|other| view(admin, other))).await;
    let newest = views.into_iter().flatten();
    let newest = newest.max_by_key(|view| (view.term, view.applied_index));
    let outside = newest.ok_or("cannot be compared, because no other node responds")?;
    sleep(NODE_TIMEOUT).await;
    match view(admin, node).await {
        None => Ok("does not respond".to_owned()),
        Some(inside) if inside.applied_index < outside.applied_index => {
            Ok(format!("lacks entry {}", outside.applied_index))
        }
        Some(inside) if inside.leader != outside.leader => {
            Ok("disagrees with the others about the leader".to_owned())
        }
        Some(_) => Err("still follows the others".to_owned()),
    }
}
