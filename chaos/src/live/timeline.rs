//! Remembers the recent faults, leaders and primaries, so that every viewer sees the same story.

use std::{
    collections::VecDeque,
    path::PathBuf,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use deploy_api::{Process, ProcessKind, Topology};
use futures_util::future::join_all;
use inventory_api::InventoryClient;
use serde::Serialize;
use tokio::{sync::Mutex, time::sleep};

use crate::{
    fault::{Announcement, Injector},
    workload::leader,
};

/// The precision of a takeover time.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Unless a takeover is due, the nodes are asked only in every tenth turn.
const IDLE_TURNS: u64 = 10;

/// Short, so that a silent node does not delay the news of an election.
const LEADER_TIMEOUT: Duration = Duration::from_millis(200);

/// For each list. The page shows fewer events.
const MAX_ENTRIES: usize = 20;

/// The lists begin with the newest entry. Times are milliseconds since 1970.
#[derive(Clone, Default, Serialize)]
pub(super) struct History {
    faults: VecDeque<Fault>,
    leaders: VecDeque<Change>,
    pub(super) primaries: VecDeque<Change>,
}

#[derive(Clone, Serialize)]
pub(super) struct Change {
    at_ms: u128,
    region: String,
}

#[derive(Clone, Serialize)]
struct Fault {
    id: String,
    began_ms: u128,
    name: String,
    target: String,
    /// When it is planned to heal.
    ends_ms: Option<u128>,
    healed_ms: Option<u128>,
    /// The region of the leader, if that was one of the targets.
    hit_leader: Option<String>,
    takeover: Option<Change>,
}

pub(super) fn unix_ms(time: SystemTime) -> u128 {
    time.duration_since(UNIX_EPOCH)
        .map_or(0, |of| of.as_millis())
}

pub(super) fn note(changes: &mut VecDeque<Change>, region: &str) {
    if changes.front().is_none_or(|last| last.region != region) {
        changes.push_front(Change {
            at_ms: unix_ms(SystemTime::now()),
            region: region.to_owned(),
        });
        changes.truncate(MAX_ENTRIES);
    }
}

impl Fault {
    const fn awaits_takeover(&self) -> bool {
        self.hit_leader.is_some() && self.healed_ms.is_none() && self.takeover.is_none()
    }

    /// Runs repeat their ids.
    fn is(&self, announced: &Announcement) -> bool {
        self.id == announced.id && self.began_ms == unix_ms(announced.began)
    }
}

impl History {
    /// `leader` is the last one that was seen.
    fn note_faults(&mut self, active: &[Announcement], leader: Option<&Process>) {
        for new in active {
            if !self.faults.iter().any(|known| known.is(new)) {
                let hit = leader.filter(|node| new.fault.targets().any(|name| name == node.name));
                self.faults.push_front(Fault {
                    id: new.id.clone(),
                    name: new.fault.name.clone(),
                    target: new.fault.short_target(),
                    began_ms: unix_ms(new.began),
                    ends_ms: None,
                    healed_ms: None,
                    hit_leader: hit.map(|node| node.region.clone()),
                    takeover: None,
                });
            }
        }
        self.faults.truncate(MAX_ENTRIES);
        for fault in &mut self.faults {
            match active.iter().find(|one| fault.is(one)) {
                Some(one) => fault.ends_ms = one.ends.map(unix_ms),
                None => fault.healed_ms = fault.healed_ms.or(Some(unix_ms(SystemTime::now()))),
            }
        }
    }

    fn note_leader(&mut self, region: &str) {
        note(&mut self.leaders, region);
        for fault in &mut self.faults {
            if fault.awaits_takeover() && fault.hit_leader.as_deref() != Some(region) {
                fault.takeover = self.leaders.front().cloned();
            }
        }
    }
}

/// Reads the topology from its file, because the launcher is busy while it kills a region.
pub(super) async fn follow(
    history: Arc<Mutex<History>>,
    (injector, client): (Injector, InventoryClient),
    topology_file: PathBuf,
) {
    let mut last = None;
    for turn in (0..IDLE_TURNS).cycle() {
        let mut known = history.lock().await;
        known.note_faults(&injector.announced(), last.as_ref());
        let is_due = turn == 0 || known.faults.iter().any(Fault::awaits_takeover);
        drop(known);
        if is_due
            && let Ok(topology) = Topology::read(&topology_file)
            && let Some(Some(node)) = find_leader(&client, &topology, LEADER_TIMEOUT).await
        {
            history.lock().await.note_leader(&node.region);
            last = Some(node.clone());
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// `None` if timeouts leave open whether there is a leader.
pub(super) async fn find_leader<'a>(
    client: &InventoryClient,
    topology: &'a Topology,
    timeout: Duration,
) -> Option<Option<&'a Process>> {
    let processes = topology.processes.iter();
    let mut nodes = processes.filter(|process| process.kind == ProcessKind::Inventory);
    let poll = |node: &'a Process| leader::poll(client, &node.http, timeout);
    let polls = join_all(nodes.clone().map(poll)).await;
    let (_, address) = leader::of(&polls)?;
    Some(nodes.find(|node| address == Some(&node.http)))
}
