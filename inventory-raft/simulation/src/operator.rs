//! Changes the membership and the leader while clients and faults are active, and replaces
//! nodes that refuse their files.

use std::{io, time::Duration};

use inventory_api::NodeState;
use inventory_raft::simulation::NodeStatus;
use tokio::time::sleep;

use crate::{
    client::Caller,
    protocol::{Change, Reply, Request},
    rng::Rng,
    world::World,
};

/// The operator never leaves fewer voters.
const MIN_VOTERS: usize = 3;

/// Attempts at one change.
const ATTEMPTS: u32 = 3;

/// Time limit of an attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(3);

/// Pause between two looks for a node that has refused its files, and between attempts to replace it.
const WATCH_INTERVAL: Duration = Duration::from_millis(200);

/// Replaces each node that refuses its files, with the steps of the runbook. Runs until the faults
/// are over, and no node can refuse any more.
pub(crate) async fn replace_damaged(world: World, rng: Rng) -> turmoil::Result {
    let mut caller = Caller::bind(world.clone(), "operator".to_owned(), rng).await?;
    let mut spare = world.plan.nodes;
    loop {
        sleep(WATCH_INTERVAL).await;
        let refused = {
            let state = world.state();
            if state.is_calm && state.damaged.is_none_or(|id| state.nodes.contains_key(&id)) {
                return Ok(());
            }
            state.damaged.filter(|id| state.refused.contains(id))
        };
        let Some(old) = refused else { continue };
        spare += 1;
        for change in [
            Change::Remove(old),
            Change::AddLearner(spare),
            Change::Promote(spare),
        ] {
            loop {
                caller.leader = newest_leader(&world);
                if attempt(&world, &mut caller, &change).await? {
                    break;
                }
                sleep(WATCH_INTERVAL).await;
            }
        }
        world.state().damaged = None;
    }
}

/// Returns true if the change is made.
async fn attempt(world: &World, caller: &mut Caller, change: &Change) -> io::Result<bool> {
    let request = Request::Change(change.clone());
    let Some(Reply::Changed(result)) = caller.once(&request, ATTEMPT_TIMEOUT).await? else {
        return Ok(false);
    };
    world.note(&format_args!("operator {change:?}: {result:?}"));
    Ok(result.is_ok())
}

/// Runs until the faults are over.
pub(crate) async fn run(world: World, every_ms: u64, mut rng: Rng) -> turmoil::Result {
    let mut caller = Caller::bind(world.clone(), "operator".to_owned(), rng.fork()).await?;
    let mut spare: Vec<u64> = (world.plan.nodes + 1..=world.plan.hosts()).collect();
    loop {
        sleep(rng.ms(every_ms / 4, every_ms * 2)).await;
        if world.state().is_calm {
            return Ok(());
        }
        let Some(leader) = leader(&world) else {
            continue;
        };
        let change = next(&mut rng, &leader, &mut spare);
        for _ in 0..ATTEMPTS {
            if attempt(&world, &mut caller, &change).await? {
                break;
            }
        }
    }
}

/// As `inventoryctl`, which asks all nodes.
fn newest_leader(world: &World) -> Option<u64> {
    let nodes: Vec<_> = world.state().nodes.values().cloned().collect();
    let statuses = nodes.iter().map(inventory_raft::simulation::Node::status);
    statuses.map(|status| (status.term, status.leader)).max()?.1
}

fn leader(world: &World) -> Option<NodeStatus> {
    let nodes: Vec<_> = world.state().nodes.values().cloned().collect();
    nodes
        .iter()
        .map(inventory_raft::simulation::Node::status)
        .find(|status| status.state == NodeState::Leader)
}

fn next(rng: &mut Rng, leader: &NodeStatus, spare: &mut Vec<u64>) -> Change {
    let followers: Vec<u64> = leader
        .voters
        .iter()
        .copied()
        .filter(|id| Some(*id) != leader.leader)
        .collect();
    match rng.below(5) {
        0 if !spare.is_empty() => Change::AddLearner(spare.remove(0)),
        1 | 0 if !leader.learners.is_empty() => Change::Promote(*rng.pick(&leader.learners)),
        2 if leader.voters.len() > MIN_VOTERS => Change::Remove(*rng.pick(&followers)),
        // This may be the leader, which then transfers its leadership.
        3 if leader.voters.len() > MIN_VOTERS => Change::Demote(*rng.pick(&leader.voters)),
        _ if followers.is_empty() => Change::TransferLeader(1),
        _ => Change::TransferLeader(*rng.pick(&followers)),
    }
}
