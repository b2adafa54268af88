//! Faults that change the files of a process: power cuts and damage.

use std::{collections::BTreeMap, fs, slice, thread};

use anyhow::{Context, ensure};
use deploy_api::{Damage, POWER_CUT_DELAY, Process, ProcessKind};

use super::kill_running;
use crate::launcher::{
    fault_points::FaultPoints,
    inventory_node::{is_joining, set_aside},
    process_runner::Until,
    supervisor::Supervisor,
};

/// With fewer nodes, the others would lack the quorum to accept a new one.
const MIN_NODES: usize = 3;

/// Returns what each process has lost.
pub(super) fn cut_power(
    supervisor: &Supervisor,
    processes: &[Process],
) -> anyhow::Result<BTreeMap<String, String>> {
    let mut disks = Vec::new();
    for process in processes {
        if let Some(points) = FaultPoints::of(supervisor.dir(), process)
            && let Some(disk) = points.journal()?
        {
            disks.push((process, points, disk));
        }
    }
    thread::sleep(POWER_CUT_DELAY);
    kill_running(supervisor, processes)?;
    let mut effects = BTreeMap::new();
    for (process, points, disk) in disks {
        let undone = disk.undo_unsynced();
        points.forget_journal()?;
        let effect = format!("{} unsynced writes are lost", undone?.writes);
        effects.insert(process.name.clone(), effect);
    }
    Ok(effects)
}

/// Fails unless the other nodes have every acknowledged command, and can accept a new node.
pub(super) fn check_replaceable(
    supervisor: &Supervisor,
    damaged: &[Process],
) -> anyhow::Result<()> {
    let mut nodes = supervisor.topology().processes;
    nodes.retain(|process| process.kind == ProcessKind::Inventory);
    ensure!(
        damaged.len() == 1 && nodes.len() >= MIN_NODES,
        "only one of {MIN_NODES} or more inventory nodes may be damaged, or sales could be lost for good"
    );
    for node in &nodes {
        ensure!(!is_joining(node)?, "{} is no voter yet", node.name);
    }
    Ok(())
}

/// Kills the node, damages its log, and starts it. Returns what it has done.
pub(super) fn damage(
    supervisor: &Supervisor,
    node: &Process,
    damage: Damage,
) -> anyhow::Result<String> {
    kill_running(supervisor, slice::from_ref(node))?;
    let data = node.data_dir.as_ref().context("the node has no data")?;
    let files = fs::read_dir(data.join("log"))?.flatten();
    let files = files.map(|entry| entry.path());
    let logs = files.filter(|path| path.extension().is_some_and(|ending| ending == "wal"));
    let file = logs.max().context("the node has no log")?;
    let mut bytes = fs::read(&file)?;
    let length = bytes.len();
    // Damage near the end could pass for a torn write.
    let done = match damage {
        Damage::Flip => {
            *bytes.get_mut(length / 4).context("the log is empty")? ^= 1;
            fs::write(&file, bytes)?;
            format!("has a flipped bit in byte {} of {length}", length / 4)
        }
        Damage::Cut => {
            fs::write(&file, &bytes[..length / 2])?;
            format!("has lost the second half of its {length} bytes")
        }
        Damage::Delete => {
            fs::remove_file(&file)?;
            "is deleted".to_owned()
        }
    };
    // It should refuse to start. The client checks that.
    let _ = supervisor.start_until(slice::from_ref(&node.name), Until::Alive);
    Ok(format!("{} {done}", file.strip_prefix(data)?.display()))
}

/// The node's next start is that of a new one, which joins the others.
pub(super) fn discard(supervisor: &Supervisor, node: &Process) -> anyhow::Result<()> {
    kill_running(supervisor, slice::from_ref(node))?;
    set_aside(node).map(drop)
}
