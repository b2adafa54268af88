//! Sends signals to a process and its descendants. If only the main process of PostgreSQL is
//! suspended, its sessions still answer.

use anyhow::Context;
use deploy_api::{Process, ProcessKind, children};
use local_servers::postmaster;
use rustix::process::{Pid, Signal, kill_process};

/// Limit for the depth of the process tree.
const MAX_DEPTH: usize = 4;

/// Ignores a process that does not run, and descendants that have ended.
pub(crate) fn signal_tree(process: &Process, signal: Signal) -> anyhow::Result<()> {
    let Some(pid) = process.pid else {
        return Ok(());
    };
    let mut tree = vec![pid];
    if let (ProcessKind::Postgres, Some(directory)) = (process.kind, &process.data_dir) {
        // Under Patroni, the PostgreSQL server is not a child process.
        tree.extend(postmaster(directory).filter(|server| *server != pid));
    }
    let roots = tree.clone();
    roots
        .iter()
        .for_each(|root| add_children(*root, MAX_DEPTH, &mut tree));
    // Signal parents first, because a suspended process cannot start more children.
    for pid in tree {
        let pid = i32::try_from(pid)
            .ok()
            .and_then(Pid::from_raw)
            .context("no process id")?;
        let sent = kill_process(pid, signal);
        anyhow::ensure!(
            matches!(sent, Ok(()) | Err(rustix::io::Errno::SRCH)),
            "{}: {sent:?}",
            process.name
        );
    }
    Ok(())
}

fn add_children(pid: u32, depth: usize, tree: &mut Vec<u32>) {
    for child in children(pid).into_iter().filter(|_| depth > 0) {
        tree.push(child);
        add_children(child, depth - 1, tree);
    }
}
