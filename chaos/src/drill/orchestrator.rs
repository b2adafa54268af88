//! Controls a run: the gate, the schedule, the recovery, and an early end.

use std::{convert::Infallible, future::pending, path::PathBuf};

use futures_util::future::try_join_all;
use tokio::time::{Duration, Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::{
    abort::{EarlyEnd, RunningData, abort},
    probes, resources,
    steady::{summary, window, wrong},
    step::{Event, StepRunner},
};
use crate::{
    check::{Outcome, Verdict, Violation},
    run::Fault,
    workload::{Journey, Journeys, Sale},
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The name of the check for the steady state after the last fault.
const STEADY_AGAIN: &str = "steady_again";

/// The result of the schedule.
pub(super) struct Orchestrated {
    pub(super) faults: Vec<Fault>,
    /// When the steady state began, before the first fault.
    pub(super) steady_ms: Option<u64>,
    pub(super) steady_again: Option<Verdict>,
    pub(super) probes: Vec<Verdict>,
    /// The effects to which the shop did not react as it must.
    pub(super) mishandled: Vec<String>,
    pub(super) invalid: Option<String>,
    /// Why some faults are still active.
    pub(super) unhealed: Option<String>,
    pub(super) aborted: Option<String>,
}

/// `stop` ends the run early.
pub(super) async fn orchestrate(
    runner: &StepRunner<'_>,
    sale: Option<&Sale>,
    journeys: &Journeys,
    history: PathBuf,
    stop: &CancellationToken,
) -> Orchestrated {
    let is_watch = runner.experiment.is_watch();
    // A signal is the regular end of a watch that has begun, and its verdict follows.
    let aborting = if is_watch {
        &CancellationToken::new()
    } else {
        stop
    };
    let early_signal = async {
        stop.cancelled().await;
        if runner.steady_ms().is_none() {
            aborting.cancel();
        }
        pending::<Infallible>().await
    };
    let data = RunningData {
        meter: runner.meter,
        history,
        stop: aborting,
    };
    let mut invalid = None;
    let mut aborted = None;
    let mut steady_again = None;
    let mut unhealed = None;
    let mut probes = Vec::new();
    tokio::select! {
        never = early_signal => match never {},
        course = course(runner, sale, journeys, stop, &mut probes) => match course {
            Ok(verdict) => steady_again = Some(verdict),
            Err(why) => invalid = Some(why),
        },
        over = abort(&runner.experiment.abort.any, data) => match over {
            EarlyEnd::Aborted(why) => aborted = Some(why),
            EarlyEnd::Invalid(why) => invalid = Some(why),
        },
    }
    if let Some(why) = invalid.as_ref().or(aborted.as_ref()).filter(|_| !is_watch) {
        (runner.tell)(&Event::EndingEarly { why: why.clone() });
        // The schedule was cancelled, so it no longer heals its faults.
        unhealed = runner
            .injector
            .heal_all()
            .await
            .err()
            .map(|error| format!("{error:#}"));
        unhealed
            .iter()
            .for_each(|why| (runner.tell)(&Event::Unhealed { why: why.clone() }));
    }
    Orchestrated {
        faults: runner.close(unhealed.is_none()),
        steady_ms: runner.steady_ms(),
        steady_again,
        probes,
        mishandled: runner.mishandled(),
        invalid,
        unhealed,
        aborted,
    }
}

/// The error says why the run proves nothing.
async fn course(
    runner: &StepRunner<'_>,
    sale: Option<&Sale>,
    journeys: &Journeys,
    stop: &CancellationToken,
    probed: &mut Vec<Verdict>,
) -> Result<Verdict, String> {
    let steady = &runner.experiment.steady;
    (runner.tell)(&Event::Gate {
        window: steady.window,
    });
    let found_ms = is_steady(runner, 0, steady.gate_within(), || async { None })
        .await
        .map_err(|wrong| {
            format!(
                "the shop was not steady before the first fault: {}",
                wrong.join("; ")
            )
        })?;
    runner.was_steady(found_ms);
    if runner.experiment.expect.settles_within.is_some() {
        let readings = resources::read(runner.injector)
            .await
            .map_err(|error| format!("cannot read the resources of the shop: {error:#}"))?;
        let _ = runner.baseline.set(readings);
    }
    if let Some(sale) = sale {
        sale.open()
            .await
            .map_err(|error| format!("the sale did not open: {error:#}"))?;
    }
    (runner.tell)(&Event::Steady);
    let began = Instant::now();
    let over = CancellationToken::new();
    let faults = async {
        let _end_of_probes = over.drop_guard_ref();
        follow_schedule(runner, began, stop).await
    };
    let followed;
    (followed, *probed) = tokio::join!(faults, probes::judge(&runner.experiment.probes, &over));
    followed?;
    let healed_ms = runner.now_ms();
    (runner.tell)(&Event::Recovering {
        within: steady.again_within,
    });
    tokio::time::sleep_until(began + runner.experiment.load.sale_time()).await;
    let recovered = async {
        // A failover of PostgreSQL can outlast the fault, and the journeys need its primary.
        let http = reqwest::Client::new();
        let lacks_database = || async {
            let region = runner.injector.region_without_database(&http).await?;
            Some(format!("{region} did not reach PostgreSQL's primary"))
        };
        is_steady(runner, healed_ms, steady.recovery_within(), lacks_database).await?;
        let took = runner.now_ms().saturating_sub(healed_ms);
        Ok::<_, Vec<String>>((took, travel(runner, journeys).await?))
    };
    Ok(match recovered.await {
        Ok((took, journeys)) => {
            (runner.tell)(&Event::SteadyAgain);
            let end = if runner.experiment.is_watch() {
                "the watch"
            } else {
                "the last fault"
            };
            Verdict::new(
                STEADY_AGAIN,
                Outcome::Pass,
                format!("the shop was steady for a whole window {took} ms after {end}; {journeys}"),
                Vec::new(),
            )
        }
        Err(wrong) => {
            let reason = format!(
                "the shop was not steady again in time: {}",
                wrong.join("; ")
            );
            let violations = wrong
                .into_iter()
                .map(|what| Violation {
                    what,
                    operations: Vec::new(),
                })
                .collect();
            Verdict::new(STEADY_AGAIN, Outcome::Fail, reason, violations)
        }
    })
}

async fn follow_schedule(
    runner: &StepRunner<'_>,
    began: Instant,
    stop: &CancellationToken,
) -> Result<(), String> {
    let schedule = runner.experiment.schedule();
    let steps = schedule.iter().enumerate();
    try_join_all(steps.map(|(nth, step)| runner.step(nth, step, began))).await?;
    stop.run_until_cancelled(tokio::time::sleep_until(
        began + runner.experiment.load.time,
    ))
    .await;
    Ok(())
}

/// Runs the journeys once, and describes them. The error lists those that failed.
async fn travel(runner: &StepRunner<'_>, journeys: &Journeys) -> Result<String, Vec<String>> {
    let done = async { journeys.run(&runner.injector.topology().await?, &[]).await };
    let done = done
        .await
        .map_err(|error| vec![format!("the journeys did not begin: {error:#}")])?;
    let failed = done.iter().filter(|journey| journey.failure.is_some());
    let failed: Vec<String> = failed.map(Journey::to_string).collect();
    if !failed.is_empty() {
        return Err(failed);
    }
    Ok(Vec::from_iter(done.iter().map(Journey::to_string)).join("; "))
}

/// Waits until a whole window is steady, and returns when it began. The error lists the conditions
/// that failed. The window begins anew while `disturbance` returns one.
async fn is_steady<F: Future<Output = Option<String>>>(
    runner: &StepRunner<'_>,
    mut since_ms: u64,
    within: Duration,
    disturbance: impl Fn() -> F,
) -> Result<u64, Vec<String>> {
    let steady = &runner.experiment.steady;
    let until = Instant::now() + within;
    let mut last = vec!["no window has ended yet".to_owned()];
    loop {
        let mut began = 0;
        if let Some(why) = disturbance().await {
            since_ms = runner.now_ms();
            last = vec![why];
        }
        if let Some(seconds) = window(steady, since_ms, runner.now_ms()) {
            let in_sync = if steady.replicas_in_sync {
                runner.injector.replicas_in_sync().await
            } else {
                Ok(())
            };
            began = seconds.start * 1_000;
            last = wrong(steady, &summary(runner.meter, &seconds), in_sync);
            if last.is_empty() {
                last = probes::failing(&runner.experiment.probes).await;
            }
        }
        if last.is_empty() {
            return Ok(began);
        }
        if Instant::now() > until {
            return Err(last);
        }
        sleep(POLL_INTERVAL).await;
    }
}
