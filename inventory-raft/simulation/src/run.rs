//! Runs one seed.

use std::{
    cell::RefCell,
    panic,
    sync::Once,
    thread,
    time::{Duration, SystemTime},
};

use inventory_api::NodeState;
use inventory_raft::simulation::Node;
use serde::{Deserialize, Serialize};
use turmoil::Sim;

use crate::{
    client,
    disk::Disk,
    entropy,
    faults::FaultInjector,
    host, operator,
    plan::{Bug, Options, Plan},
    protocol,
    rng::Rng,
    world::{self, World},
};

const TICK: Duration = Duration::from_millis(1);

/// Time limit for the clients and nodes to finish after the last fault. It is enough for many
/// elections.
const CALM_LIMIT: Duration = Duration::from_secs(60);

/// Futures of debug builds need a large stack.
const STACK_BYTES: usize = 16 * 1024 * 1024;

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub seed: u64,
    /// A hash of all events. Two runs are the same if their hashes are.
    pub trace: String,
    pub violation: Option<String>,
    /// Completed operations of clients.
    pub operations: usize,
    /// Committed log entries.
    pub entries: usize,
    pub leaders: usize,
    pub crashes: u64,
    /// Nodes that refused their damaged files.
    pub refused: usize,
    /// Simulated time.
    pub lasted: Duration,
}

thread_local! {
    static PANICKED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Every panic in a run is a violation, even if its task has no caller.
fn watch_panics() {
    static WATCHED: Once = Once::new();
    WATCHED.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |what| {
            if thread::current()
                .name()
                .is_some_and(|name| name.starts_with("seed "))
            {
                PANICKED.with_borrow_mut(|panicked| {
                    panicked
                        .get_or_insert_with(|| what.to_string())
                        .truncate(2_000)
                });
            } else {
                usual(what);
            }
        }));
    });
}

/// Runs a seed on a new thread.
///
/// tokio numbers runtimes and tasks for the whole process, and uses the numbers for random
/// decisions. So only the first run of a process can be repeated.
///
/// # Errors
/// The thread cannot start, the disk is full, or the random numbers do not come from the seed.
pub fn simulate(seed: u64, options: Options) -> std::io::Result<Report> {
    watch_panics();
    inventory_raft::simulation::simulate_clock(world::now);
    if let Some(Bug::EarlyCommit(mutant)) = options.bug {
        mutant.inject();
    }
    let directory = tempfile::tempdir()?;
    let path = directory.path().to_owned();
    let run = move || {
        entropy::seed(seed);
        if !entropy::is_in_place() {
            return Err(std::io::Error::other(
                "the random numbers of this build do not come from the seed. Use the dev or the soak profile",
            ));
        }
        let mut rng = Rng::new(seed);
        let plan = Plan::of(&mut rng, &options);
        let world = World::new(plan, path, rng.fork(), &options);
        let mut run = Run {
            faults: FaultInjector::new(rng.fork()),
            world,
            sim: builder(&mut rng),
        };
        run.add_hosts(&mut rng);
        let found = panic::catch_unwind(panic::AssertUnwindSafe(|| run.whole()))
            .unwrap_or_else(|_| Err("a panic".to_owned()));
        let found = PANICKED.with_borrow_mut(Option::take).map_or(found, Err);
        Ok(run.report(seed, found.err()))
    };
    let thread = thread::Builder::new()
        .name(format!("seed {seed}"))
        .stack_size(STACK_BYTES)
        .spawn(run)?;
    thread
        .join()
        .map_err(|_| std::io::Error::other(format!("the thread of seed {seed} panicked")))?
}

fn builder(rng: &mut Rng) -> Sim<'static> {
    let mut builder = turmoil::Builder::new();
    builder
        .rng_seed(rng.draw())
        .epoch(SystemTime::UNIX_EPOCH + Duration::from_millis(world::EPOCH_MS))
        .tick_duration(TICK)
        .simulation_duration(Duration::from_secs(3_600))
        .tcp_capacity(4_096)
        .udp_capacity(4_096)
        .enable_random_order();
    builder.build()
}

struct Run {
    world: World,
    faults: FaultInjector,
    sim: Sim<'static>,
}

impl Run {
    fn add_hosts(&mut self, rng: &mut Rng) {
        let world = &self.world;
        let sim = &mut self.sim;
        world.note_at(Duration::ZERO, &format_args!("{:?}", world.plan));
        for node in 1..=world.plan.hosts() {
            let disk = Disk::new(world.clone(), node, rng.fork());
            self.faults.disks.insert(node, disk.clone());
            let world = world.clone();
            sim.host(protocol::host(node), move || {
                host::run(world.clone(), node, disk.clone())
            });
        }
        for number in 1..=world.plan.clients {
            sim.client(
                format!("c{number}"),
                client::run(world.clone(), number, rng.fork()),
            );
        }
        if let Some(every_ms) = world.plan.change_every {
            sim.client(
                "operator",
                operator::run(world.clone(), every_ms, rng.fork()),
            );
        }
        if world.plan.damage_every.is_some() {
            sim.client(
                "operator",
                operator::replace_damaged(world.clone(), rng.fork()),
            );
        }
        sim.set_max_message_latency(world.plan.max_latency);
        sim.set_fail_rate(world.plan.link_failure);
    }

    /// Runs and checks one step. Returns true when all clients have finished.
    fn step(&mut self) -> Result<bool, String> {
        let is_done = self
            .sim
            .step()
            .map_err(|error| format!("the simulation stopped: {error}"))?;
        if let Some(panicked) = PANICKED.with_borrow_mut(Option::take) {
            return Err(panicked);
        }
        self.world.check()?;
        Ok(is_done)
    }

    fn whole(&mut self) -> Result<(), String> {
        let stocked = |run: &Self| run.world.state().is_stocked;
        while !stocked(self) {
            self.step()?;
            if self.sim.elapsed() > CALM_LIMIT {
                return Err("the cluster does not start".to_owned());
            }
        }
        let ends = self.sim.elapsed() + self.world.plan.faults;
        while self.sim.elapsed() < ends {
            self.faults.step(&mut self.sim, &self.world);
            self.step()?;
        }
        self.faults.end(&mut self.sim, &self.world);
        let limit = self.sim.elapsed() + CALM_LIMIT;
        while !(self.step()? && self.is_stable()) {
            if self.sim.elapsed() > limit {
                return Err(format!(
                    "{CALM_LIMIT:?} after the last fault: {}",
                    self.statuses()
                ));
            }
        }
        self.world.check_end()
    }

    fn nodes(&self) -> Vec<(u64, Node)> {
        self.world
            .state()
            .nodes
            .iter()
            .map(|(id, node)| (*id, node.clone()))
            .collect()
    }

    /// A voter leads, the membership is stable, and every voter has applied the whole log of the
    /// leader.
    fn is_stable(&self) -> bool {
        let statuses: Vec<_> = self
            .nodes()
            .iter()
            .map(|(id, node)| (*id, node.status()))
            .collect();
        let newest = statuses
            .iter()
            .filter(|(_, status)| status.state == NodeState::Leader);
        let Some((id, leader)) = newest.max_by_key(|(_, status)| status.term) else {
            return false;
        };
        if !leader.is_membership_stable || !leader.voters.contains(id) {
            return false;
        }
        let is_complete = |voter: &u64| {
            statuses
                .iter()
                .any(|(id, status)| id == voter && status.applied == leader.last_log)
        };
        leader.voters.iter().all(is_complete)
    }

    fn statuses(&self) -> String {
        let statuses: Vec<_> = self
            .nodes()
            .iter()
            .map(|(id, node)| format!("n{id} {:?}", node.status()))
            .collect();
        format!(
            "clients wait, or nodes lack entries: {}",
            statuses.join("; ")
        )
    }

    fn report(&self, seed: u64, violation: Option<String>) -> Report {
        let state = self.world.state();
        Report {
            seed,
            trace: state.trace.hash(),
            violation,
            operations: state.history.operations,
            entries: state.steps.entries(),
            leaders: state.steps.elections(),
            crashes: self.faults.crashes,
            refused: state.refused.len(),
            lasted: self.sim.elapsed(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, fs, sync::mpsc};

    use tempfile::TempDir;

    use super::*;
    use crate::{plan::SyncTime, protocol::host};

    impl Run {
        fn until(&mut self, what: &str, done: impl Fn(&Self) -> bool) {
            let limit = self.sim.elapsed() + CALM_LIMIT;
            while !done(self) {
                self.step().unwrap();
                assert!(self.sim.elapsed() < limit, "not in time: {what}");
            }
        }

        fn cut(&self, from: &[u64], to: &[u64]) {
            from.iter().for_each(|from| {
                to.iter()
                    .for_each(|to| self.sim.partition(host(*from), host(*to)))
            });
        }
    }

    /// Starts a cluster of five nodes without random faults. Passes the run, the leader and the
    /// four followers to `test`.
    fn with_five_nodes(test: fn(&mut Run, u64, [u64; 4])) {
        inventory_raft::simulation::simulate_clock(world::now);
        let run = move || {
            entropy::seed(1);
            let mut rng = Rng::new(1);
            let options = Options {
                nodes: Some(5),
                ..Options::default()
            };
            let plan = Plan {
                sync: SyncTime {
                    max: Duration::from_millis(1),
                    stalls_percent: 0,
                },
                max_latency: Duration::from_millis(4),
                lost_percent: 0,
                link_failure: 0.0,
                change_every: None,
                damage_every: None,
                clock_ahead: 0,
                snapshot_every: 15,
                nearly_full_percent: 100,
                ..Plan::of(&mut rng, &options)
            };
            let directory: TempDir = tempfile::tempdir().unwrap();
            let world = World::new(plan, directory.path().to_owned(), rng.fork(), &options);
            let mut run = Run {
                faults: FaultInjector::new(rng.fork()),
                world,
                sim: builder(&mut rng),
            };
            run.add_hosts(&mut rng);
            run.until("a leader", |run| {
                run.world.state().is_stocked && run.world.leader().is_some()
            });
            let leader = run.world.leader().unwrap();
            let followers: Vec<u64> = (1..=5).filter(|node| *node != leader).collect();
            test(&mut run, leader, followers.try_into().unwrap());
        };
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(run)
            .unwrap()
            .join()
            .unwrap();
    }

    fn leads_one_of(run: &Run, nodes: &[u64]) -> bool {
        run.nodes()
            .iter()
            .any(|(id, node)| nodes.contains(id) && node.status().state == NodeState::Leader)
    }

    #[test]
    fn nodes_without_space_for_snapshots_continue() {
        with_five_nodes(|run, leader, _| {
            let three_due = 3 * run.world.plan.snapshot_every;
            run.until("more entries", |run| {
                run.world.state().nodes[&leader].status().applied > three_due
            });
            let snapshots = fs::read_dir(run.world.directory(leader).join("snapshots")).unwrap();
            assert_eq!(snapshots.count(), 0);
        });
    }

    /// The old leader reaches one of five nodes, which is no quorum. The others need that node's
    /// vote for a new leader.
    #[test]
    fn a_majority_elects_a_leader_even_if_one_member_still_hears_the_old_one() {
        with_five_nodes(|run, old, [hears, second, third, away]| {
            run.cut(&[old], &[second, third, away]);
            run.cut(&[away], &[hears, second, third]);
            run.until("a new leader", |run| {
                leads_one_of(run, &[hears, second, third])
            });
        });
    }

    /// The follower still gets heartbeats, but the majority sells stock under a new leader.
    #[test]
    fn a_follower_of_a_leader_without_a_quorum_does_not_present_its_stock_as_current() {
        with_five_nodes(|run, old, [follower, rest @ ..]| {
            run.cut(&[old, follower], &rest);
            let cut_at = run.sim.elapsed();
            run.until("a new leader", |run| leads_one_of(run, &rest));
            run.until("heartbeats of the old leader", |run| {
                run.sim.elapsed() > cut_at + Duration::from_secs(5)
            });
            let (sender, times) = mpsc::channel();
            let as_of = Cell::new(None);
            run.world.state().nodes[&follower].send_as_of(sender);
            run.until("the age of the follower's stock", |_| {
                as_of.set(times.try_recv().ok());
                as_of.get().is_some()
            });
            let as_of = Duration::from_millis(as_of.get().unwrap().0 - world::EPOCH_MS);
            assert!(
                as_of < cut_at + Duration::from_secs(1),
                "cut off at {cut_at:?}, but current as of {as_of:?}"
            );
        });
    }
}
