//! Runs one step: resolves the target, injects the fault, verifies it, and heals it.

use std::{
    fmt,
    sync::{Mutex, OnceLock, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep, sleep_until};

use super::{keys::Keys, resources::Readings};
use crate::{
    experiment::{Condition, Experiment, Step, show},
    fault::{Injected, Injector, Planned, Proof, Snapshot},
    run::Fault,
    shell::{self, Vars},
    workload::Meter,
};

/// Time limit to resolve a target. During an election, there is no leader.
const RESOLVES_WITHIN: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The trigger of the next action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    Schedule,
    /// The user presses Enter before each fault, and before it heals.
    Interactive,
}

/// The progress of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    Gate { window: Duration },
    Steady,
    Next { what: String },
    Awaiting { what: String },
    Skipped { why: String },
    Injected { what: String },
    Verified { what: String, reason: String },
    NotObserved { what: String, reason: String },
    Healed { what: String },
    Outside { what: String },
    Recovering { within: Duration },
    SteadyAgain,
    EndingEarly { why: String },
    Unhealed { why: String },
    LookingUp,
    Settling { within: Duration },
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Gate { window } => write!(f, "waiting for a steady state of {}", show(*window)),
            Self::Steady => f.write_str("steady; the schedule begins"),
            Self::Next { what } => write!(f, "next: {what}; press Enter to continue"),
            Self::Awaiting { what } => write!(f, "{what} waits for its condition"),
            Self::Skipped { why } => write!(f, "skipping an optional step: {why}"),
            Self::Outside { what } => write!(f, "somebody else has caused {what}"),
            Self::Injected { what } => write!(f, "{what}"),
            Self::Verified { what, reason } => write!(f, "{what} took effect: {reason}"),
            Self::NotObserved { what, reason } => write!(f, "{what} DID NOT TAKE EFFECT: {reason}"),
            Self::Healed { what } => write!(f, "{what} is healed"),
            Self::Recovering { within } => {
                write!(
                    f,
                    "all faults are healed; waiting up to {} for the steady state",
                    show(*within)
                )
            }
            Self::SteadyAgain => f.write_str("steady again"),
            Self::EndingEarly { why } => write!(f, "ending early: {why}; healing all faults"),
            Self::Unhealed { why } => write!(
                f,
                "SOME FAULTS ARE STILL ACTIVE: {why}. Try `{} heal`",
                crate::command_name()
            ),
            Self::LookingUp => f.write_str("looking up every order and every unit"),
            Self::Settling { within } => write!(
                f,
                "waiting up to {} for memory, connections and queues to come down",
                show(*within)
            ),
        }
    }
}

/// The data for all steps.
pub(super) struct StepRunner<'a> {
    pub(super) experiment: &'a Experiment,
    pub(super) injector: &'a Injector,
    pub(super) meter: &'a Meter,
    pub(super) tell: &'a (dyn Fn(&Event) + Sync),
    /// The resources in the steady state before the first fault, if the experiment judges them.
    pub(super) baseline: OnceLock<Readings>,
    faults: Mutex<Vec<Fault>>,
    steady_ms: OnceLock<u64>,
    /// The effects to which the shop did not react as it must.
    mishandled: Mutex<Vec<String>>,
    /// Only at an interactive pace.
    keys: Option<Keys>,
}

impl<'a> StepRunner<'a> {
    pub(super) fn new(
        (experiment, injector, meter): (&'a Experiment, &'a Injector, &'a Meter),
        pace: Pace,
        tell: &'a (dyn Fn(&Event) + Sync),
    ) -> Self {
        Self {
            experiment,
            injector,
            meter,
            tell,
            baseline: OnceLock::new(),
            faults: Mutex::default(),
            steady_ms: OnceLock::new(),
            mishandled: Mutex::default(),
            keys: (pace == Pace::Interactive).then(|| Keys::new(&experiment.schedule())),
        }
    }

    fn with<T>(&self, change: impl FnOnce(&mut Vec<Fault>) -> T) -> T {
        change(&mut self.faults.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.meter.now() / 1_000_000
    }

    /// Records when the steady state began.
    pub(super) fn was_steady(&self, from_ms: u64) {
        let _ = self.steady_ms.set(from_ms);
    }

    pub(super) fn steady_ms(&self) -> Option<u64> {
        self.steady_ms.get().copied()
    }

    /// Returns all faults, sorted by begin. If all `are_healed`, those without an end get the current
    /// time.
    pub(super) fn close(&self, are_healed: bool) -> Vec<Fault> {
        let now_ms = self.now_ms();
        self.with(|faults| {
            faults
                .iter_mut()
                .filter(|fault| are_healed && fault.to_ms.is_none())
                .for_each(|fault| fault.to_ms = Some(now_ms));
            faults.sort_by_key(|fault| fault.from_ms);
            faults.clone()
        })
    }

    pub(super) fn mishandled(&self) -> Vec<String> {
        let found = self.mishandled.lock();
        found.unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits until `at`, or in interactive mode for the step's turn and for Enter.
    async fn wait(&self, nth: usize, at: Instant, what: String) -> Result<(), String> {
        let Some(keys) = &self.keys else {
            sleep_until(at).await;
            return Ok(());
        };
        keys.turn_of(nth).await;
        (self.tell)(&Event::Next { what: what.clone() });
        keys.enter(&what).await
    }

    /// The error says why the run proves nothing.
    pub(super) async fn step(&self, nth: usize, step: &Step, began: Instant) -> Result<(), String> {
        let pick = &step.pick;
        let wanted = format!("{} at {}", pick.entry.name, pick.target);
        let next = format!("{wanted} ({})", pick.entry.about);
        self.wait(nth, began + step.at, next).await?;
        let done = match self.inject(nth, step, &wanted).await {
            Ok((injected, fault)) => self.hold(nth, step, injected, fault).await?,
            Err(why) => Err(why),
        };
        self.keys.iter().for_each(|keys| keys.finish(nth));
        match done {
            Err(why) if step.is_optional => {
                (self.tell)(&Event::Skipped { why });
                Ok(())
            }
            done => done,
        }
    }

    async fn inject(
        &self,
        nth: usize,
        step: &Step,
        wanted: &str,
    ) -> Result<(Injected, Fault), String> {
        let seed = self.experiment.seed_of_step(nth);
        let failed = |error: anyhow::Error| format!("cannot inject {wanted}: {error:#}");
        let snapshot = self
            .snapshot_with_target(step, seed)
            .await
            .map_err(failed)?;
        let planned = self
            .injector
            .plan(&step.pick, &snapshot, seed)
            .map_err(failed)?;
        if let Some(condition) = &step.when {
            (self.tell)(&Event::Awaiting {
                what: wanted.to_owned(),
            });
            until(condition, &planned, &snapshot)
                .await
                .map_err(failed)?;
        }
        let fault = planned.fault.clone();
        let id = format!("{}-{nth}", self.experiment.name);
        let injected = self
            .injector
            .inject(&id, planned, self.experiment.abort.lease);
        Ok((injected.await.map_err(failed)?, fault))
    }

    /// Records, proves and heals a fault. The inner error says why it had no effect.
    async fn hold(
        &self,
        nth: usize,
        step: &Step,
        mut injected: Injected,
        fault: Fault,
    ) -> Result<Result<(), String>, String> {
        // An injection can take longer than the planned time.
        let heal_at = Instant::now() + step.pick.time;
        let what = fault.label().replacen(' ', " at ", 1);
        (self.tell)(&Event::Injected { what: what.clone() });
        let from_ms = self.meter.ms_at(injected.began());
        let index = self.with(|faults| {
            faults.push(Fault { from_ms, ..fault });
            faults.len() - 1
        });
        let proved = self.prove(&what, index, &mut injected).await;
        let mut waited = Ok(());
        if proved.is_ok() {
            self.keys.iter().for_each(Keys::pass);
            waited = self.wait(nth, heal_at, format!("heal {what}")).await;
        }
        let was_there = injected
            .heal()
            .await
            .map_err(|error| format!("cannot heal {what}: {error:#}"))?;
        let now_ms = self.now_ms();
        self.with(|faults| faults[index].to_ms = Some(now_ms));
        (self.tell)(&Event::Healed { what: what.clone() });
        match was_there {
            true => waited.map(|()| proved),
            false => Err(format!(
                "{what} ended too early, because its lease was not renewed"
            )),
        }
    }

    async fn snapshot_with_target(&self, step: &Step, seed: u64) -> anyhow::Result<Snapshot> {
        let until = Instant::now() + RESOLVES_WITHIN;
        loop {
            let found = self.injector.snapshot().await.and_then(|snapshot| {
                step.pick.target.resolve(&snapshot, seed)?;
                Ok(snapshot)
            });
            if found.is_ok() || Instant::now() > until {
                return found;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn prove(&self, what: &str, index: usize, injected: &mut Injected) -> Result<(), String> {
        let proof = injected.proof().await;
        let proof = proof.unwrap_or_else(|error| Proof::NotObserved(format!("{error:#}")));
        if let Proof::Mishandled(effect) = &proof {
            let found = self.mishandled.lock();
            found
                .unwrap_or_else(PoisonError::into_inner)
                .push(effect.clone());
        }
        let what = what.to_owned();
        match proof {
            Proof::Verified(reason) | Proof::Mishandled(reason) => {
                self.with(|faults| faults[index].proof = Some(reason.clone()));
                (self.tell)(&Event::Verified { what, reason });
                Ok(())
            }
            Proof::NotObserved(reason) => {
                let why = format!("{what} did not take effect: {reason}");
                (self.tell)(&Event::NotObserved { what, reason });
                Err(why)
            }
        }
    }
}

/// Repeats the condition's command until it succeeds. Its variables describe the first target.
async fn until(
    condition: &Condition,
    planned: &Planned,
    snapshot: &Snapshot,
) -> anyhow::Result<()> {
    let first = planned
        .targets
        .first()
        .and_then(|name| snapshot.process(name));
    let data = first.and_then(|of| Some(of.data_dir.as_ref()?.display().to_string()));
    let vars = [
        ("TARGETS", Some(planned.targets.join(" "))),
        ("ADMIN", first.and_then(|of| of.admin.clone())),
        ("DATA_DIR", data),
    ];
    let vars = Vars::from(vars.map(|(name, value)| (name.to_owned(), value.unwrap_or_default())));
    let until = Instant::now() + condition.within;
    loop {
        let left = until.saturating_duration_since(Instant::now());
        match shell::output(&condition.command, &vars, left.max(POLL_INTERVAL)).await {
            Ok(_) => return Ok(()),
            Err(error) if left.is_zero() => {
                let within = show(condition.within);
                return Err(error.context(format!("its condition did not hold within {within}")));
            }
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}
