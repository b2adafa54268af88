//! Demotes voters of the inventory for a fault, and promotes them afterwards.
//!
//! The membership is in the nodes' logs, so it outlives the processes. A file therefore lists the
//! demoted nodes, and the next start of the topology promotes them. A change of the membership
//! needs a leader and a quorum, which other faults may prevent. So a background thread retries, and
//! does not block the healing of other faults.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::PathBuf,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use anyhow::{bail, ensure};
use deploy_api::{ActiveFault, MIN_VOTERS, Process, ProcessFault, ProcessKind};

use crate::launcher::supervisor::Supervisor;

/// Pause after a failed attempt.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Time limit for the promotions when a fault heals. A killed node must start and catch up, and the
/// cluster may need an election. The background thread continues after this time.
const PROMOTES_WITHIN: Duration = Duration::from_secs(60);

/// The desired role of a node.
#[derive(Clone, Debug)]
struct DesiredRole {
    is_voter: bool,
    is_done: bool,
    /// The error of the last attempt.
    error: Option<String>,
}

type Roles = BTreeMap<String, DesiredRole>;

#[derive(Default)]
pub(super) struct Voters {
    roles: Mutex<Roles>,
    changed: Condvar,
}

/// The file with the names of the demoted nodes.
fn file(supervisor: &Supervisor) -> PathBuf {
    supervisor.dir().data_of("demoted-nodes.json")
}

fn write(supervisor: &Supervisor, roles: &Roles) -> io::Result<()> {
    let file = file(supervisor);
    let names = roles.keys().collect::<Vec<_>>();
    if names.is_empty() {
        return match fs::remove_file(&file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        };
    }
    let temporary = file.with_extension("tmp");
    fs::write(&temporary, serde_json::to_vec(&names)?)?;
    fs::rename(temporary, file)
}

/// Fails if too few voters would remain. `nodes` is the number of inventory nodes.
fn check(processes: &[Process], nodes: usize, demoted: &Roles) -> anyhow::Result<()> {
    if let Some(other) = processes
        .iter()
        .find(|process| process.kind != ProcessKind::Inventory)
    {
        bail!("{} is not an inventory node, so it has no vote", other.name);
    }
    let names = processes.iter().map(|process| &process.name);
    let without: BTreeSet<&String> = names.chain(demoted.keys()).collect();
    let left = nodes.saturating_sub(without.len());
    ensure!(
        left >= MIN_VOTERS,
        "only {left} voters would remain, but {MIN_VOTERS} are needed to keep each entry on two disks"
    );
    Ok(())
}

impl Voters {
    fn lock(&self) -> MutexGuard<'_, Roles> {
        self.roles.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts the background thread. It begins with the nodes that an earlier supervisor left
    /// demoted.
    pub(super) fn watch(self: &Arc<Self>, supervisor: &Supervisor) -> anyhow::Result<()> {
        if let Ok(bytes) = fs::read(file(supervisor)) {
            let names: Vec<String> = serde_json::from_slice(&bytes)?;
            let role = DesiredRole {
                is_voter: true,
                is_done: false,
                error: None,
            };
            self.lock()
                .extend(names.into_iter().map(|name| (name, role.clone())));
        }
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let voters = self.clone();
        let supervisor = supervisor.clone();
        let work = move || loop {
            let next = voters.next();
            let result = runtime.block_on(attempt(&supervisor, &next));
            if result.is_err() {
                thread::sleep(RETRY_PAUSE);
            }
            voters.record(&supervisor, &next, result);
        };
        thread::Builder::new()
            .name("voters".to_owned())
            .spawn(work)?;
        Ok(())
    }

    /// Waits for an open change. Returns the name of the node, and whether it becomes a voter.
    fn next(&self) -> (String, bool) {
        let mut roles = self.lock();
        loop {
            let open = roles.iter().filter(|(_, role)| !role.is_done);
            // Take nodes without a failed attempt first.
            if let Some((name, role)) = open.min_by_key(|(_, role)| role.error.is_some()) {
                return (name.clone(), role.is_voter);
            }
            roles = self
                .changed
                .wait(roles)
                .unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Records the result of an attempt, unless the desired role has changed since.
    fn record(
        &self,
        supervisor: &Supervisor,
        (name, is_voter): &(String, bool),
        result: anyhow::Result<()>,
    ) {
        let mut roles = self.lock();
        let Some(role) = roles
            .get_mut(name)
            .filter(|role| role.is_voter == *is_voter)
        else {
            return;
        };
        role.error = result.as_ref().err().map(|error| format!("{error:#}"));
        role.is_done = result.is_ok();
        if role.is_done && *is_voter {
            roles.remove(name);
            if let Err(error) = write(supervisor, &roles) {
                // The file still names the node, so the next start promotes it again. This changes
                // nothing.
                eprintln!("{}: {error}", file(supervisor).display());
            }
        }
        self.changed.notify_all();
    }

    /// Requests the demotion of these nodes.
    pub(super) fn demote(
        &self,
        supervisor: &Supervisor,
        processes: &[Process],
    ) -> anyhow::Result<()> {
        let nodes = supervisor.topology().http_of(ProcessKind::Inventory).len();
        let mut roles = self.lock();
        check(processes, nodes, &roles)?;
        let role = DesiredRole {
            is_voter: false,
            is_done: false,
            error: None,
        };
        roles.extend(
            processes
                .iter()
                .map(|process| (process.name.clone(), role.clone())),
        );
        self.changed.notify_all();
        write(supervisor, &roles)?;
        Ok(())
    }

    /// Requests the promotion of these nodes.
    pub(super) fn promote(&self, names: &[String]) {
        let mut roles = self.lock();
        for name in names {
            if let Some(role) = roles.get_mut(name) {
                *role = DesiredRole {
                    is_voter: true,
                    is_done: false,
                    error: None,
                };
            }
        }
        self.changed.notify_all();
    }

    /// Waits until all requested promotions are done.
    pub(super) fn wait(&self) -> anyhow::Result<()> {
        let until = Instant::now() + PROMOTES_WITHIN;
        let mut roles = self.lock();
        while let Some((name, role)) = roles.iter().find(|(_, role)| role.is_voter) {
            let left = until.saturating_duration_since(Instant::now());
            let error = role.error.as_deref().unwrap_or("no attempt yet");
            ensure!(
                !left.is_zero(),
                "{name} is not a voter yet, and the launcher continues to promote it: {error}"
            );
            (roles, _) = self
                .changed
                .wait_timeout(roles, left)
                .unwrap_or_else(PoisonError::into_inner);
        }
        Ok(())
    }

    /// Why a demotion is not done yet.
    pub(super) fn error_of(&self, names: &[String]) -> Option<String> {
        let roles = self.lock();
        names.iter().find_map(|name| roles.get(name)?.error.clone())
    }

    /// Open promotions of nodes whose faults have ended.
    pub(super) fn pending_promotions(&self) -> Vec<ActiveFault> {
        let pending = |(name, role): (&String, &DesiredRole)| ActiveFault {
            id: format!("promote-{name}"),
            processes: vec![name.clone()],
            fault: ProcessFault::Demoted,
            left_ms: 0,
            reason: role.error.clone(),
            effects: BTreeMap::new(),
        };
        self.lock()
            .iter()
            .filter(|(_, role)| role.is_voter)
            .map(pending)
            .collect()
    }
}

async fn attempt(supervisor: &Supervisor, (name, is_voter): &(String, bool)) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    // The file may name a node that is no longer in the topology.
    let Some(process) = topology.process(name) else {
        return Ok(());
    };
    let inventory = topology.inventory_admin()?;
    match is_voter {
        true => inventory.promote(&process.http).await?,
        false => inventory.demote(&process.http, MIN_VOTERS).await?,
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process(name: &str, kind: ProcessKind) -> Process {
        let name = name.to_owned();
        let region = "eu".to_owned();
        Process {
            name,
            kind,
            region,
            pid: Some(1),
            http: String::new(),
            admin: None,
            data_dir: None,
        }
    }

    #[test]
    fn at_least_two_voters_remain_over_all_faults() {
        let node = |name: &str| process(name, ProcessKind::Inventory);
        let demoted = Roles::from([(
            "a".to_owned(),
            DesiredRole {
                is_voter: true,
                is_done: false,
                error: None,
            },
        )]);
        let none = Roles::new();
        assert!(
            check(&[node("a")], 3, &none).is_ok()
                && check(&[node("a"), node("b")], 4, &none).is_ok()
        );
        assert!(
            check(&[node("a")], 3, &demoted).is_ok(),
            "the node has already lost its vote"
        );
        for (processes, nodes, demoted) in [
            (vec![node("a")], 2, &none),
            (vec![node("b")], 3, &demoted),
            (vec![node("a"), node("b")], 3, &none),
        ] {
            assert!(
                check(&processes, nodes, demoted)
                    .unwrap_err()
                    .to_string()
                    .contains("only 1 voters would remain")
            );
        }
        let edge = check(&[process("edge-eu", ProcessKind::Edge)], 3, &none).unwrap_err();
        assert!(
            edge.to_string()
                .contains("edge-eu is not an inventory node"),
            "{edge}"
        );
    }

    #[test]
    fn a_new_request_replaces_the_old_result() {
        let voters = Voters::default();
        voters.lock().insert(
            "a".to_owned(),
            DesiredRole {
                is_voter: false,
                is_done: true,
                error: None,
            },
        );
        voters.promote(&["a".to_owned(), "b".to_owned()]);
        assert_eq!(voters.next(), ("a".to_owned(), true));
        assert_eq!(voters.pending_promotions().len(), 1, "b was not demoted");
        assert!(voters.pending_promotions()[0].reason.is_none());
    }
}
