//! How the processes of a topology share the processors of their one machine.

use std::{fs, process::Command};

use rustix::process::setpriority_process;

/// The priority of all processes except the inventory and its links, as for the command `nice`.
/// Otherwise, a restart that takes all processors of a small machine would delay Raft's heartbeats,
/// and the leader would change again and again.
const LOWER_PRIORITY: i32 = 5;

/// Gives the calling thread the priority and the policy of a program, which inherits them when the
/// thread starts it. `None` is a server such as PostgreSQL.
///
/// Linux lets a process that gets a message interrupt its sender. With a dozen processes on a few
/// processors, each then handles one message at a time, with cold caches. Under the policy
/// `SCHED_BATCH`, the sender finishes its turn first. An idle processor still takes work at once.
pub(crate) fn prepare_thread(program: Option<&str>) {
    // Its delays stand for distances, so they must be exact.
    if program == Some("fault-proxy") {
        return;
    }
    // Ignore errors: a sandbox may forbid both, and the programs work without them.
    let thread = fs::read_link("/proc/thread-self").unwrap_or_default();
    if let Some(id) = thread.file_name() {
        let mut chrt = Command::new("chrt");
        let _ = chrt.args(["--batch", "--pid", "0"]).arg(id).output();
    }
    if program != Some("inventory-raft") {
        // On Linux, this changes only the calling thread.
        let _ = setpriority_process(None, LOWER_PRIORITY);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The priority and the policy of a process that a prepared thread starts.
    fn inherited(program: Option<&'static str>) -> (String, String) {
        let started = std::thread::spawn(move || {
            prepare_thread(program);
            Command::new("cat").arg("/proc/self/stat").output().unwrap()
        });
        let stat = String::from_utf8(started.join().unwrap().stdout).unwrap();
        let fields: Vec<&str> = stat.split(' ').collect();
        (fields[18].to_owned(), fields[40].to_owned())
    }

    #[test]
    fn programs_take_turns_and_only_the_inventory_keeps_its_priority() {
        const BATCH: &str = "3";
        let (own_priority, _) = inherited(Some("fault-proxy"));
        assert_eq!(
            inherited(Some("inventory-raft")),
            (own_priority, BATCH.to_owned())
        );
        let (priority, policy) = inherited(Some("orders"));
        assert!(priority.parse::<i32>().unwrap() >= LOWER_PRIORITY);
        assert_eq!(policy, BATCH);
    }
}
