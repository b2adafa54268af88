//! Runs one step: resolves the target, injects the fault, verifies it, and heals it.

use std::{
    collections::BTreeSet,
    fmt,
    sync::{Mutex, OnceLock, PoisonError},
    time::Duration,
};

use deploy_api::ProcessKind;
use tokio::{
    io::{AsyncBufRead, AsyncBufReadExt, BufReader, Lines, Stdin},
    time::{Instant, sleep, sleep_until},
};

use super::resources::Readings;
use crate::{
    experiment::{Experiment, Step, show},
    fault::{Injected, Injector, Proof, Snapshot},
    run::{Fault, short_target},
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
    Injected { what: String },
    Verified { what: String, reason: String },
    NotObserved { what: String, reason: String },
    Healed { what: String },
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
    pub(super) pace: Pace,
    /// The resources in the steady state before the first fault, if the experiment judges them.
    pub(super) baseline: OnceLock<Readings>,
    faults: Mutex<Vec<Fault>>,
    steady_ms: OnceLock<u64>,
    keys: tokio::sync::Mutex<Option<Lines<BufReader<Stdin>>>>,
}

impl<'a> StepRunner<'a> {
    pub(super) fn new(
        (experiment, injector, meter): (&'a Experiment, &'a Injector, &'a Meter),
        pace: Pace,
        tell: &'a (dyn Fn(&Event) + Sync),
    ) -> Self {
        let keys = (pace == Pace::Interactive).then(|| BufReader::new(tokio::io::stdin()).lines());
        Self {
            experiment,
            injector,
            meter,
            tell,
            pace,
            baseline: OnceLock::new(),
            faults: Mutex::default(),
            steady_ms: OnceLock::new(),
            keys: tokio::sync::Mutex::new(keys),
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

    /// In interactive mode, waits for Enter.
    async fn wait(&self, what: &str) -> Result<(), String> {
        if let Some(keys) = self.keys.lock().await.as_mut() {
            (self.tell)(&Event::Next {
                what: what.to_owned(),
            });
            enter(keys, what).await?;
        }
        Ok(())
    }

    /// The error says why the run proves nothing.
    pub(super) async fn step(&self, nth: usize, step: &Step, began: Instant) -> Result<(), String> {
        let pick = &step.pick;
        let wanted = format!("{} at {}", pick.entry.name, pick.target);
        match self.pace {
            Pace::Schedule => sleep_until(began + step.at).await,
            Pace::Interactive => {
                self.wait(&format!("{wanted} ({})", pick.entry.about))
                    .await?
            }
        }
        let seed = self.experiment.seed_of_step(nth);
        let (targets, snapshot) = self
            .resolve(step, seed)
            .await
            .map_err(|why| format!("{wanted}: {why}"))?;
        let what = format!(
            "{} at {}",
            pick.entry.name,
            short_target(&targets.join(", "))
        );
        let failed = |error: anyhow::Error| format!("cannot inject {what}: {error:#}");
        let action = self
            .injector
            .plan(pick.fault, &targets, &snapshot)
            .map_err(failed)?;
        let id = format!("{}-{nth}", self.experiment.name);
        let injected = self
            .injector
            .inject(&id, action, self.experiment.abort.lease)
            .await
            .map_err(failed)?;
        // An injection can take longer than the planned time.
        let heal_at = Instant::now() + pick.time;
        (self.tell)(&Event::Injected { what: what.clone() });
        let index = self.note(pick.entry.name, &targets, &snapshot, &injected);
        let mut proved = self.prove(&what, index, &injected).await;
        if proved.is_ok() {
            match self.pace {
                Pace::Schedule => sleep_until(heal_at).await,
                Pace::Interactive => proved = self.wait(&format!("heal {what}")).await,
            }
        }
        let was_there = injected
            .heal()
            .await
            .map_err(|error| format!("cannot heal {what}: {error:#}"))?;
        let now_ms = self.now_ms();
        self.with(|faults| faults[index].to_ms = Some(now_ms));
        (self.tell)(&Event::Healed { what: what.clone() });
        match was_there {
            true => proved,
            false => Err(format!(
                "{what} ended too early, because its lease was not renewed"
            )),
        }
    }

    async fn resolve(&self, step: &Step, seed: u64) -> Result<(Vec<String>, Snapshot), String> {
        let until = Instant::now() + RESOLVES_WITHIN;
        loop {
            let found = match self.injector.snapshot().await {
                Ok(snapshot) => match step.pick.target.resolve(&snapshot, seed) {
                    Ok(targets) => return Ok((targets, snapshot)),
                    Err(error) => error.to_string(),
                },
                Err(error) => format!("{error:#}"),
            };
            if Instant::now() > until {
                return Err(found);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn note(
        &self,
        name: &str,
        targets: &[String],
        snapshot: &Snapshot,
        injected: &Injected,
    ) -> usize {
        let at = targets.iter().filter_map(|name| snapshot.process(name));
        let mut edges = BTreeSet::new();
        let mut regions = BTreeSet::new();
        for process in at {
            regions.insert(process.region.clone());
            if process.kind == ProcessKind::Edge {
                edges.insert(process.region.clone());
            }
        }
        // Without a leader, the stock of every region gets older.
        let is_global = name == "leader.transfer"
            || snapshot
                .leader
                .as_ref()
                .is_some_and(|leader| targets.contains(leader));
        let fault = Fault {
            name: name.to_owned(),
            target: targets.join(", "),
            from_ms: self.meter.ms_at(injected.began()),
            without: edges.into_iter().collect(),
            regions: if is_global {
                Vec::new()
            } else {
                regions.into_iter().collect()
            },
            ..Fault::default()
        };
        self.with(|faults| {
            faults.push(fault);
            faults.len() - 1
        })
    }

    async fn prove(&self, what: &str, index: usize, injected: &Injected) -> Result<(), String> {
        let (proved, reason) = match injected.proof().await {
            Ok(Proof::Verified(reason)) => (true, reason),
            Ok(Proof::NotObserved(reason)) => (false, reason),
            Err(error) => (false, format!("{error:#}")),
        };
        let what = what.to_owned();
        if proved {
            self.with(|faults| faults[index].proof = Some(reason.clone()));
            (self.tell)(&Event::Verified { what, reason });
            return Ok(());
        }
        (self.tell)(&Event::NotObserved {
            what: what.clone(),
            reason: reason.clone(),
        });
        Err(format!("{what} did not take effect: {reason}"))
    }
}

/// Waits for Enter. Fails at the end of the input.
async fn enter(keys: &mut Lines<impl AsyncBufRead + Unpin>, what: &str) -> Result<(), String> {
    match keys.next_line().await {
        Ok(Some(_)) => Ok(()),
        _ => Err(format!("the input ended before: {what}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_enter_starts_one_step_and_the_end_of_input_is_an_error() {
        let mut keys = BufReader::new(&b"\nyes\n"[..]).lines();
        assert_eq!(enter(&mut keys, "first").await, Ok(()));
        assert_eq!(enter(&mut keys, "second").await, Ok(()));
        let why = enter(&mut keys, "process.kill at leader")
            .await
            .unwrap_err();
        assert_eq!(why, "the input ended before: process.kill at leader");
    }
}
