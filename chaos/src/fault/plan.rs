//! Converts a fault and its targets into changes of processes and links. Pure.

use deploy_api::{Link, MIN_VOTERS, ProcessFault};
use fault_proxy::Condition;

use super::{
    kind::Fault,
    partition::{ShapeError, cuts},
    snapshot::Snapshot,
};
use crate::site::Script;

/// Links that get the same condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkCondition {
    pub links: Vec<String>,
    pub condition: Condition,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Processes {
        processes: Vec<String>,
        fault: ProcessFault,
    },
    Links(Vec<LinkCondition>),
    /// Restarts one process after the other.
    Restart {
        processes: Vec<String>,
    },
    /// Transfers the inventory's leadership to this process.
    Transfer {
        to: String,
    },
    /// Runs the commands of a step, or of a site's driver.
    Commands(Script),
}

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum PlanError {
    #[error(transparent)]
    Shape(#[from] ShapeError),
    #[error("{0} does not run, so the fault would have no effect")]
    NotRunning(String),
    #[error("{0} is not an inventory node")]
    NotInventory(String),
    #[error(
        "{0} cannot have this fault. The inventory, PostgreSQL, Redis and the catalog have a disk, and all but etcd and haproxy a clock"
    )]
    NoFaultPoint(String),
    #[error("`command` needs an experiment, whose step has the commands")]
    NoCommands,
    #[error("there is no other voter that can lead")]
    NoOtherVoter,
    #[error("{0} is not a voter, so it cannot be demoted")]
    NoVote(String),
    #[error(
        "without {without}, the inventory would have {left} voters, but it needs {MIN_VOTERS} to keep every acknowledged command on two disks"
    )]
    TooFewVoters { without: String, left: usize },
}

pub fn plan(fault: Fault, targets: &[String], snapshot: &Snapshot) -> Result<Action, PlanError> {
    let processes = targets.to_vec();
    match fault {
        Fault::Partition(shape) => {
            let cuts = cuts(shape, targets, snapshot)?;
            Ok(Action::Links(
                cuts.into_iter()
                    .map(|(condition, links)| LinkCondition { links, condition })
                    .collect(),
            ))
        }
        Fault::Link {
            condition,
            from_too,
        } => {
            let links = links_of(targets, from_too, snapshot)?;
            Ok(Action::Links(vec![LinkCondition { links, condition }]))
        }
        Fault::RollingRestart => Ok(Action::Restart {
            processes: running(processes, snapshot)?,
        }),
        Fault::LeaderTransfer => transfer(targets, snapshot),
        Fault::Command => Err(PlanError::NoCommands),
        Fault::Process(fault) => {
            let mut processes = processes;
            // So that a region can be the target.
            let has_part = |name: &String| {
                snapshot
                    .process(name)
                    .is_some_and(|of| fault.applies_to(of.kind))
            };
            processes.retain(has_part);
            match fault {
                ProcessFault::Demoted | ProcessFault::Corrupt(_) if processes.is_empty() => {
                    return Err(PlanError::NotInventory(targets.join(", ")));
                }
                _ if processes.is_empty() => {
                    return Err(PlanError::NoFaultPoint(targets.join(", ")));
                }
                ProcessFault::Demoted => leaves_enough(&processes, snapshot)?,
                _ => {}
            }
            Ok(Action::Processes {
                processes: running(processes, snapshot)?,
                fault,
            })
        }
    }
}

/// A fault of a stopped process would prove nothing, and its healing would start it. That is
/// different if another fault has stopped it.
fn running(processes: Vec<String>, snapshot: &Snapshot) -> Result<Vec<String>, PlanError> {
    let gone = processes.iter().find(|name| {
        let process = snapshot.process(name);
        process.is_none_or(|process| process.pid.is_none()) && !snapshot.faulty.contains(*name)
    });
    gone.cloned()
        .map_or(Ok(processes), |gone| Err(PlanError::NotRunning(gone)))
}

fn leaves_enough(targets: &[String], snapshot: &Snapshot) -> Result<(), PlanError> {
    if let Some(other) = targets.iter().find(|name| !snapshot.voters.contains(*name)) {
        return Err(PlanError::NoVote(other.clone()));
    }
    let left = snapshot
        .voters
        .iter()
        .filter(|name| !targets.contains(name))
        .count();
    if left < MIN_VOTERS {
        Err(PlanError::TooFewVoters {
            without: targets.join(", "),
            left,
        })
    } else {
        Ok(())
    }
}

fn links_of(
    targets: &[String],
    from_too: bool,
    snapshot: &Snapshot,
) -> Result<Vec<String>, ShapeError> {
    let meant =
        |link: &&Link| targets.contains(&link.to) || from_too && targets.contains(&link.from);
    let links: Vec<String> = snapshot
        .links
        .iter()
        .filter(meant)
        .map(|link| link.name.clone())
        .collect();
    match (links.is_empty(), snapshot.links.is_empty()) {
        (_, true) => Err(ShapeError::NoLinks),
        (true, _) => Err(ShapeError::NothingBetween),
        _ => Ok(links),
    }
}

fn transfer(targets: &[String], snapshot: &Snapshot) -> Result<Action, PlanError> {
    let leader = snapshot.leader.as_deref();
    let voters = || {
        snapshot
            .voters
            .iter()
            .filter(|name| Some(name.as_str()) != leader)
    };
    let wanted = voters()
        .find(|name| targets.contains(name))
        .or_else(|| voters().next());
    wanted
        .map(|to| Action::Transfer { to: to.clone() })
        .ok_or(PlanError::NoOtherVoter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::snapshot::tests::snapshot;

    fn names(of: &[&str]) -> Vec<String> {
        of.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn rejects_faults_without_effect() {
        let mut snapshot = snapshot();
        snapshot.processes[0].pid = None;
        let at = |fault, target: &str| plan(fault, &names(&[target]), &snapshot);
        let kill = Fault::Process(ProcessFault::Down);
        assert_eq!(
            at(kill, "postgres"),
            Err(PlanError::NotRunning("postgres".to_owned()))
        );
        assert_eq!(
            at(Fault::Process(ProcessFault::DiskFull), "edge-eu"),
            Err(PlanError::NoFaultPoint("edge-eu".to_owned()))
        );
        assert_eq!(
            at(kill, "edge-eu"),
            Ok(Action::Processes {
                processes: names(&["edge-eu"]),
                fault: ProcessFault::Down
            })
        );
    }

    #[test]
    fn a_voter_is_demoted_only_if_two_remain() {
        let demote = Fault::Process(ProcessFault::Demoted);
        let at = |targets: &[&str]| plan(demote, &names(targets), &snapshot());
        let demoted = |name: &str| {
            Ok(Action::Processes {
                processes: names(&[name]),
                fault: ProcessFault::Demoted,
            })
        };
        assert_eq!(at(&["inventory-eu"]), demoted("inventory-eu"));
        assert_eq!(
            at(&["inventory-us"]),
            demoted("inventory-us"),
            "the leader too"
        );
        assert_eq!(
            at(&["orders-eu"]),
            Err(PlanError::NotInventory("orders-eu".to_owned()))
        );
        let without = "inventory-ap, inventory-eu".to_owned();
        assert_eq!(
            at(&["inventory-ap", "inventory-eu"]),
            Err(PlanError::TooFewVoters { without, left: 1 })
        );
        let two =
            snapshot().with_voters(&["inventory-eu:1".to_owned(), "inventory-us:1".to_owned()]);
        let then = |target: &str| plan(demote, &names(&[target]), &two);
        assert_eq!(
            then("inventory-ap"),
            Err(PlanError::NoVote("inventory-ap".to_owned()))
        );
        assert!(matches!(
            then("inventory-eu"),
            Err(PlanError::TooFewVoters { left: 1, .. })
        ));
        assert_eq!(
            plan(Fault::LeaderTransfer, &names(&["inventory-ap"]), &two),
            Ok(Action::Transfer {
                to: "inventory-eu".to_owned()
            })
        );
    }

    #[test]
    fn leadership_goes_to_a_target_or_to_another_voter() {
        let to = |targets: &[&str]| plan(Fault::LeaderTransfer, &names(targets), &snapshot());
        assert_eq!(
            to(&["inventory-ap"]),
            Ok(Action::Transfer {
                to: "inventory-ap".to_owned()
            })
        );
        assert_eq!(
            to(&["inventory-us"]),
            Ok(Action::Transfer {
                to: "inventory-ap".to_owned()
            }),
            "us leads"
        );
    }

    #[test]
    fn a_peer_leaves_a_single_link_in_both_directions() {
        let us = names(&["inventory-us"]);
        let snapshot = snapshot().between(&us, &names(&["inventory-ap"]));
        assert_eq!(
            links_of(&us, true, &snapshot).unwrap(),
            ["inventory-us>inventory-ap", "inventory-ap>inventory-us"]
        );
    }

    #[test]
    fn links_to_a_target_and_from_it() {
        let of = |from_too| links_of(&names(&["inventory-us"]), from_too, &snapshot()).unwrap();
        assert!(of(false).iter().all(|name| name.ends_with(">inventory-us")));
        assert_eq!(
            of(true).len(),
            of(false).len() + 2,
            "to the two other nodes"
        );
    }
}
