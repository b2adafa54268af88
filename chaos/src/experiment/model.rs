//! A parsed experiment. Pure.

use std::time::Duration;

use rand::{RngExt, SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;

use crate::{
    check::{
        AS_CONFIRMED, BOUNDED_STALENESS, CART_CHANGES, CONSERVATION, EVENT_FEED, EXACTLY_ONCE,
        LIMITS, LINEARIZABLE, MONEY, NO_LOST_ACK, NO_OVERSELL, ONE_ORDER, RESTOCKS, SHELF,
    },
    fault::Pick,
};

/// Limit for a run. A history of some thousand operations a second must fit into memory.
pub const LONGEST_RUN: Duration = Duration::from_secs(3 * 3_600);

/// The age that the stock at an edge may have.
pub const DEFAULT_STALENESS: Duration = Duration::from_secs(2);

/// The gate may take this many windows, and a minute to open connections and fill caches.
const GATE_WINDOWS: u32 = 3;
const WARM_UP: Duration = Duration::from_secs(60);

#[derive(Clone, Debug)]
pub struct Experiment {
    pub name: String,
    /// The expected result, for people.
    pub hypothesis: String,
    pub seed: u64,
    /// The instances of `orders` in each region, if the run starts its own topology.
    pub orders_instances: Option<u8>,
    /// Shoppers should pay by card, so a topology that the run starts has the payment sandbox.
    pub(crate) sandbox: bool,
    pub load: Load,
    pub steady: Steady,
    pub probes: Vec<Probe>,
    /// Sorted by begin.
    pub steps: Vec<Step>,
    pub random: Option<Random>,
    pub abort: Abort,
    pub expect: Expect,
    /// The file, with the given parameters in `[parameters]`: reading it again gives the same
    /// experiment.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Load {
    /// The load lasts at least this long after the steady state.
    pub time: Duration,
    /// Shoppers a second, over all edges.
    pub rate: f64,
    /// Tasks of direct inventory clients a second.
    pub inventory_rate: f64,
    /// Linearizable reads a second that ask each node separately.
    pub node_reads: f64,
    pub sale: Option<Sale>,
    /// Some products belong to a seller. A shop cannot delete a seller, so a run must ask for it.
    pub seller: bool,
    /// After each fault, the run tries to sign in and to ship until that works.
    pub trials: bool,
}

/// All shoppers want one unit of the same product.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sale {
    pub units: u32,
    pub shoppers: u32,
}

impl Load {
    /// The time from the opening of the sale until all shoppers have arrived.
    pub fn sale_time(&self) -> Duration {
        self.sale.map_or(Duration::ZERO, |sale| {
            Duration::from_secs_f64(f64::from(sale.shoppers) / self.rate)
        })
    }
}

/// The conditions before the first fault. They must hold again after the last one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Steady {
    pub window: Duration,
    /// The share of successful checkouts, in parts per million.
    pub checkout_success_ppm: Option<u64>,
    /// Latency, measured from the due time of a checkout.
    pub p99: Option<Duration>,
    /// Every inventory node applies the leader's log within a second.
    pub replicas_in_sync: bool,
    /// After the last fault, a steady window must begin within this time.
    pub again_within: Duration,
}

impl Steady {
    /// Time limit for the steady state before the first fault.
    pub fn gate_within(&self) -> Duration {
        GATE_WINDOWS * self.window + WARM_UP
    }

    /// Time limit for a whole steady window after the last fault.
    pub fn recovery_within(&self) -> Duration {
        self.again_within + self.window
    }
}

/// A condition that the experiment's author defines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Probe {
    pub name: String,
    pub kind: ProbeKind,
    /// The pause between two attempts.
    pub every: Duration,
    pub timeout: Duration,
    /// The share of attempts that must succeed during the schedule, in parts per million.
    pub success_ppm: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProbeKind {
    /// A `GET` that must get a status of 2xx.
    Url(String),
    /// A shell command that must exit with 0.
    Command(String),
}

/// A fault with its begin.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// Relative to the end of the gate.
    pub at: Duration,
    pub pick: Pick,
    /// From `at` on, the step waits for this.
    pub when: Option<Condition>,
    /// The run stays valid if the fault is not possible, or shows no effect.
    pub is_optional: bool,
}

/// A shell command that must exit with 0 within a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub command: String,
    pub within: Duration,
}

/// Faults that the seed selects.
#[derive(Clone, Debug, PartialEq)]
pub struct Random {
    pub time: Duration,
    /// The interval between the beginnings of two faults.
    pub every: Duration,
    pub picks: Vec<Pick>,
    /// Each fault begins with its interval, and no pick repeats before all have had their turn.
    pub(crate) shuffle: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Abort {
    pub any: Vec<AbortWhen>,
    pub lease: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AbortWhen {
    InvariantViolated,
    /// The share of failed requests within `time`.
    ErrorRate {
        above_ppm: u64,
        time: Duration,
    },
    Operator,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expect {
    /// The share of checkouts that succeed while faults are active, in parts per million.
    pub checkout_success_ppm: Option<u64>,
    pub rto_ms: Option<u64>,
    pub rpo_ops: u64,
    pub max_unavailable_ms: Option<u64>,
    pub invariants: Vec<Invariant>,
    /// After the load, memory, connections and queues must come back down within this time.
    pub(crate) settles_within: Option<Duration>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Invariant {
    NoOversell,
    NoLostAck,
    Conservation,
    ExactlyOnce,
    Linearizable,
    Stale(Duration),
    AsConfirmed,
    OneOrder,
    CartChanges,
    Money,
    Limits,
    Restocks,
    Shelf,
    EventFeed,
}

impl Invariant {
    pub(super) const NAMES: [(&'static str, Self); 13] = [
        (NO_OVERSELL, Self::NoOversell),
        (NO_LOST_ACK, Self::NoLostAck),
        (CONSERVATION, Self::Conservation),
        (EXACTLY_ONCE, Self::ExactlyOnce),
        (LINEARIZABLE, Self::Linearizable),
        (AS_CONFIRMED, Self::AsConfirmed),
        (ONE_ORDER, Self::OneOrder),
        (CART_CHANGES, Self::CartChanges),
        (MONEY, Self::Money),
        (LIMITS, Self::Limits),
        (RESTOCKS, Self::Restocks),
        (SHELF, Self::Shelf),
        (EVENT_FEED, Self::EventFeed),
    ];

    /// What an experiment expects if it lists nothing.
    pub(super) fn all() -> Vec<Self> {
        let named = Self::NAMES.into_iter().map(|(_, invariant)| invariant);
        named.chain([Self::Stale(DEFAULT_STALENESS)]).collect()
    }

    /// The check that decides about this invariant.
    pub fn check(&self) -> &'static str {
        Self::NAMES
            .iter()
            .find(|(_, invariant)| invariant == self)
            .map_or(BOUNDED_STALENESS, |(name, _)| name)
    }
}

impl Experiment {
    /// A watch injects nothing, and judges what others do to the shop.
    pub fn is_watch(&self) -> bool {
        self.steps.is_empty() && self.random.is_none()
    }

    /// The seed that draws `random(...)` in the target of the `nth` step of the schedule.
    pub fn seed_of_step(&self, nth: usize) -> u64 {
        self.seed.wrapping_add(nth as u64)
    }

    /// The kind of each fault of a shuffled schedule, such as `process.kill leader`. Empty for other
    /// schedules, whose faults may begin in another order than planned.
    pub(crate) fn kinds_of_faults(&self) -> Vec<String> {
        let is_shuffled = self.random.as_ref().is_some_and(|random| random.shuffle);
        if !is_shuffled || !self.steps.is_empty() {
            return Vec::new();
        }
        let kind = |step: &Step| format!("{} {}", step.pick.entry.name, step.pick.target);
        self.schedule().iter().map(kind).collect()
    }

    /// The schedule: the steps of the file, and those that the seed draws.
    pub fn schedule(&self) -> Vec<Step> {
        let drawn = self
            .random
            .iter()
            .flat_map(|random| draw(random, self.seed));
        let mut steps: Vec<Step> = self.steps.iter().cloned().chain(drawn).collect();
        steps.sort_by_key(|step| step.at);
        steps
    }
}

/// Draws one step for each interval `every`. Without `shuffle`, it begins at a random time in the
/// first half. Leaves out steps that would end too late.
fn draw(of: &Random, seed: u64) -> Vec<Step> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut steps = Vec::new();
    let mut begins = Duration::ZERO;
    let mut deck: Vec<usize> = Vec::new();
    while begins < of.time {
        if of.shuffle && deck.is_empty() {
            deck.extend(0..of.picks.len());
            deck.shuffle(&mut random);
        }
        let (at, nth) = match deck.pop() {
            Some(nth) => (begins, nth),
            None => {
                let late_ms = u64::try_from((of.every / 2).as_millis()).unwrap_or(u64::MAX);
                let at = begins + Duration::from_millis(random.random_range(0..=late_ms));
                (at, random.random_range(0..of.picks.len()))
            }
        };
        let mut pick = of.picks[nth].clone();
        if let Some(longest) = pick.longest.take() {
            let more_ms = u64::try_from((longest - pick.time).as_millis()).unwrap_or(u64::MAX);
            pick.time += Duration::from_millis(random.random_range(0..=more_ms));
        }
        if at + pick.time <= of.time {
            steps.push(Step {
                at,
                pick,
                when: None,
                is_optional: false,
            });
        }
        begins += of.every;
    }
    steps
}
