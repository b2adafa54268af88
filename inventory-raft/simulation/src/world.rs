//! The state of a run that survives crashes: the history of the clients, and the first violation.
//! One thread runs all hosts.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_api::NodeState;
use inventory_raft::{
    ledger::{Command, LogTime, Outcome},
    simulation::{AppliedEntry, Node, StoredVote, WrittenEntry},
};
use tokio::runtime::{Handle, Id};

use crate::{
    check::{Commits, History, Steps},
    plan::{Options, Plan},
    rng::Rng,
};

/// Start of the simulated time, in milliseconds since the Unix epoch.
pub(crate) const EPOCH_MS: u64 = 1_750_000_000_000;

thread_local! {
    /// Each process has its own runtime. These processes have clocks that are ahead by this many
    /// milliseconds.
    static WRONG_CLOCKS: RefCell<Vec<(Id, u64)>> = const { RefCell::new(Vec::new()) };
}

/// Puts the clock of the current process ahead.
pub(crate) fn put_clock_ahead(ms: u64) {
    WRONG_CLOCKS.with_borrow_mut(|clocks| clocks.push((Handle::current().id(), ms)));
}

/// The simulated wall clock of the current process.
pub(crate) fn now() -> LogTime {
    let elapsed = turmoil::sim_elapsed().unwrap_or_default();
    let ahead = Handle::try_current().ok().and_then(|runtime| {
        WRONG_CLOCKS.with_borrow(|clocks| {
            clocks
                .iter()
                .find(|(id, _)| *id == runtime.id())
                .map(|(_, ahead)| *ahead)
        })
    });
    LogTime(
        EPOCH_MS
            + u64::try_from(elapsed.as_millis()).unwrap_or_default()
            + ahead.unwrap_or_default(),
    )
}

/// A hash of all events. Two runs are the same if their hashes are.
pub(crate) struct Trace {
    hasher: blake3::Hasher,
    print: bool,
}

impl Trace {
    fn note(&mut self, at: Duration, line: &impl fmt::Display) {
        let line = format!("{:>9.3} {line}\n", at.as_secs_f64());
        self.hasher.update(line.as_bytes());
        if self.print {
            eprint!("{line}");
        }
    }

    pub(crate) fn hash(&self) -> String {
        self.hasher.finalize().to_hex()[..16].to_owned()
    }
}

pub(crate) struct State {
    /// Running nodes.
    pub(crate) nodes: BTreeMap<u64, Node>,
    /// Number of process starts.
    pub(crate) starts: u64,
    pub(crate) trace: Trace,
    pub(crate) history: History,
    pub(crate) steps: Steps,
    pub(crate) commits: Commits,
    /// For the hosts.
    pub(crate) rng: Rng,
    violation: Option<String>,
    /// The first client has received the stock.
    pub(crate) is_stocked: bool,
    /// The faults are over, and every member runs.
    pub(crate) is_calm: bool,
    /// The node whose files are damaged, until it starts with them or the operator has replaced it.
    pub(crate) damaged: Option<u64>,
    /// Nodes that have refused their files.
    pub(crate) refused: BTreeSet<u64>,
}

impl State {
    /// Records a violation. Only the first one counts.
    pub(crate) fn violated(&mut self, what: String) {
        self.violation.get_or_insert(what);
    }

    fn record(&mut self, checked: Result<(), String>) {
        if let Err(what) = checked {
            self.violated(what);
        }
    }

    /// A client got an outcome.
    pub(crate) fn decided(&mut self, command: &Command, outcome: &Outcome) {
        let checked = self.history.decided(command, outcome, &self.steps);
        self.record(checked);
    }

    /// A client has read the state after entry `index`.
    pub(crate) fn read(&mut self, known: u64, index: u64) {
        let checked = self.history.read(known, index);
        self.record(checked);
    }
}

#[derive(Clone)]
pub(crate) struct World {
    pub(crate) plan: Arc<Plan>,
    directory: PathBuf,
    state: Arc<Mutex<State>>,
}

impl World {
    pub(crate) fn new(plan: Plan, directory: PathBuf, rng: Rng, options: &Options) -> Self {
        let state = State {
            nodes: BTreeMap::new(),
            starts: 0,
            trace: Trace {
                hasher: blake3::Hasher::new(),
                print: options.trace,
            },
            history: History::default(),
            steps: Steps::default(),
            commits: Commits::default(),
            rng,
            violation: None,
            is_stocked: false,
            is_calm: false,
            damaged: None,
            refused: BTreeSet::new(),
        };
        Self {
            plan: Arc::new(plan),
            directory,
            state: Arc::new(Mutex::new(state)),
        }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The data directory of a node.
    pub(crate) fn directory(&self, node: u64) -> PathBuf {
        self.directory.join(node.to_string())
    }

    /// Traces an event of a host.
    pub(crate) fn note(&self, line: &impl fmt::Display) {
        self.note_at(turmoil::sim_elapsed().unwrap_or_default(), line);
    }

    /// Traces an event that happens outside a host.
    pub(crate) fn note_at(&self, at: Duration, line: &impl fmt::Display) {
        self.state().trace.note(at, line);
    }

    /// Removes a node that has stopped.
    pub(crate) fn remove_node(&self, node: u64) {
        // Drop the node without the lock, because its destructors may use the world.
        let stopped = self.state().nodes.remove(&node);
        drop(stopped);
        self.state().steps.ended(node);
    }

    /// A node starts with the vote on its disk.
    pub(crate) fn started(&self, node: u64, vote: Option<StoredVote>) {
        let mut state = self.state();
        let checked = state.steps.started(node, vote);
        state.record(checked);
        state.damaged.take_if(|damaged| *damaged == node);
        if state.refused.contains(&node) {
            state.violated(format!("node {node} starts with files that it has refused"));
        }
    }

    /// A node refuses its files. Crashes alone must not cause that.
    pub(crate) fn refused(&self, node: u64, reason: &str) {
        // Each run has another directory.
        let reason = reason.replace(&*self.directory.to_string_lossy(), "");
        self.note(&format_args!("n{node} refuses to start: {reason}"));
        let mut state = self.state();
        if state.refused.insert(node) && state.damaged != Some(node) {
            state.violated(format!("node {node} refuses undamaged files: {reason}"));
        }
    }

    pub(crate) fn applied(&self, node: u64, entry: &AppliedEntry<'_>) {
        let mut state = self.state();
        let at = turmoil::sim_elapsed().unwrap_or_default();
        state
            .trace
            .note(at, &format_args!("n{node} applies {:?}", entry.position));
        let checked = state.steps.applied(node, entry);
        state.record(checked);
        state.history.known = state.history.known.max(entry.position.index);
        let checked = state.commits.applied(node, entry);
        state.record(checked);
    }

    pub(crate) fn written(&self, node: u64, entries: &[WrittenEntry]) {
        let mut state = self.state();
        state.commits.written(entries);
        let checked = state.steps.written(node, entries);
        state.record(checked);
    }

    pub(crate) fn promised(&self, node: u64, vote: StoredVote) {
        self.state().steps.promised(node, vote);
    }

    /// A node that believes that it leads.
    pub(crate) fn leader(&self) -> Option<u64> {
        let leads = |node: &Node| node.status().state == NodeState::Leader;
        self.state()
            .nodes
            .iter()
            .find(|(_, node)| leads(node))
            .map(|(id, _)| *id)
    }

    /// Checks all nodes after a step. Returns the first violation.
    pub(crate) fn check(&self) -> Result<(), String> {
        let mut state = self.state();
        let State {
            nodes,
            steps,
            violation,
            ..
        } = &mut *state;
        violation.take().map_or_else(|| steps.step(nodes), Err)
    }

    /// Checks all nodes and the whole history at the end of a run.
    pub(crate) fn check_end(&self) -> Result<(), String> {
        let mut state = self.state();
        let State {
            nodes,
            steps,
            history,
            ..
        } = &mut *state;
        steps.last(nodes)?;
        history.check(steps)
    }
}
