//! Runs an experiment: load and faults at the same time, then the lookup of all results, the
//! checks, and the report.

use std::{convert::Infallible, env, future::pending, sync::Arc};

use deploy_api::Topology;
use indicatif::ProgressBar;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use tokio::{sync::watch, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{
    diagnosis::{self, Logs, save_metrics},
    judge::{FinalReads, Unsold, judge},
    observer::Observed,
    orchestrator::orchestrate,
    record::Folder,
    resources::{RESOURCES, settle},
    run_lock::RunLock,
    step::{Event, Pace, StepRunner},
};
use crate::{
    check::{EVENT_FEED, Verdict},
    deployment::Deployment,
    experiment::{Experiment, Invariant, LONGEST_RUN},
    fault::{Injector, primary},
    report::Regions,
    run::{Grade, Run, describe, versions},
    workload::{ExtraLoad, FeedPoller, Journeys, Meter, Plan, Sale, drive_with, test_products},
};

/// How to run an experiment.
#[derive(Clone, Copy, Debug)]
pub struct Setting<'a> {
    pub deployment: &'a Deployment,
    pub folder: &'a Folder,
    pub pace: Pace,
    /// The command that repeats the run, for the report.
    pub command: &'a str,
    /// Ends the run early.
    pub stop: &'a CancellationToken,
}

/// Runs an experiment, and writes everything into its folder. The faults heal even if this program
/// is killed.
///
/// This fails only if there is no run to report: the topology or the load does not start, or a file
/// cannot be written. Later errors are part of the report.
pub async fn run(
    experiment: &Experiment,
    setting: Setting<'_>,
    tell: &(dyn Fn(&Event) + Sync),
) -> anyhow::Result<Run> {
    let injector = Injector::of(setting.deployment).await?;
    let _lock = RunLock::take(&setting.deployment.state_file(), &experiment.name)?;
    let topology = injector.topology().await?;
    let run = run_locked(experiment, setting, &injector, &topology, tell).await;
    Journeys::clean_up(&topology).await;
    run
}

async fn run_locked(
    experiment: &Experiment,
    setting: Setting<'_>,
    injector: &Injector,
    topology: &Topology,
    tell: &(dyn Fn(&Event) + Sync),
) -> anyhow::Result<Run> {
    let state_file = setting.deployment.state_file();
    let logs = Logs::beside(&state_file);
    let mut all_versions = versions();
    all_versions.extend(diagnosis::versions(topology).await);
    // Before the clock starts, so that indexing does not shorten the wait for the steady state.
    let offers = test_products::assortment(topology, experiment.load.seller).await?;
    let sale = match &experiment.load.sale {
        Some(sale) => Some(Arc::new(Sale::of(topology, u64::from(sale.units)).await?)),
        None => None,
    };
    let journeys = Journeys::prepare(topology).await?;
    let mut poller = match experiment.expect.invariants.contains(&Invariant::EventFeed) {
        true => Some(FeedPoller::open(topology).await?),
        false => None,
    };
    let began_at = OffsetDateTime::now_utc().format(&Rfc3339)?;
    let meter = Arc::new(Meter::new(Instant::now()));
    let history = setting.folder.history();
    let shop = setting.folder.shop();
    let load = &experiment.load;
    let plan = Plan {
        rate: load.rate,
        inventory_rate: load.inventory_rate,
        time: LONGEST_RUN,
        seed: experiment.seed,
        history: history.clone(),
        shop,
    };
    let (stop, extra) = ExtraLoad::new(load.node_reads, sale.clone());
    let runner = StepRunner::new((experiment, injector, &meter), setting.pace, tell);
    let mut observed = Observed::default();
    let mut trials = Default::default();
    let (disturbed, disturbances) = watch::channel(Vec::new());
    let orchestrated = async {
        let orchestrated = tokio::select! {
            done = orchestrate(&runner, sale.as_deref(), &journeys, history, setting.stop) => done,
            never = observed.follow(&runner, &state_file, &disturbed) => match never {},
            never = journeys.trials(topology, &meter, &disturbances, &mut trials), if load.trials => match never {},
            never = follow_feed(poller.as_mut()) => match never {},
        };
        let _ = stop.send(true);
        tell(&Event::LookingUp);
        anyhow::Ok(orchestrated)
    };
    let progress = ProgressBar::hidden();
    let load_result = drive_with(topology, offers, &plan, extra, &meter, &progress);
    let (load_result, orchestrated) = tokio::try_join!(load_result, orchestrated)?;
    // The audit has several statements for each marketplace order.
    let topology = &primary::connected_directly(topology.clone()).await;
    let totals = audit::read(topology)
        .await
        .map_err(|error| format!("cannot read both stores: {error:#}"));
    let audited = audit::read_sale(topology, audit::DEFAULT_GRACE)
        .await
        .map_err(|error| format!("cannot audit the orders: {error:#}"));
    let feed = match poller {
        Some(poller) => Some(poller.finish(topology).await.unwrap_or_else(|error| {
            Verdict::skipped(
                EVENT_FEED,
                &format!("cannot compare the feed with the orders: {error:#}"),
            )
        })),
        None => None,
    };
    let unsold = match &sale {
        Some(sale) => Some(Unsold {
            sku: sale.sku().to_string(),
            of: sale.units,
            units: sale.left().await.map_err(|error| format!("{error:#}")),
        }),
        None => None,
    };
    let resources = match orchestrated.steady_again {
        Some(_) => settled(&runner, setting.stop).await,
        // The run has ended early.
        None => None,
    };
    let mut faults = orchestrated.faults.clone();
    faults.extend(observed.faults());
    faults.sort_by_key(|fault| fault.from_ms);
    let mut run = Run {
        name: experiment.name.clone(),
        hypothesis: experiment.hypothesis.clone(),
        seed: experiment.seed,
        topology: describe(topology),
        versions: all_versions,
        operator: ["SUDO_USER", "USER"]
            .into_iter()
            .find_map(|name| env::var(name).ok()),
        command: setting.command.to_owned(),
        began_at,
        length_ms: load_result.length_ms,
        steady_ms: orchestrated.steady_ms,
        samples: load_result.samples.clone(),
        faults,
        primaries: observed.primaries,
        trials: trials.concat(),
        alarms: observed.alarms,
        leader_terms: load_result.leader_terms.clone(),
        replicas: load_result.replicas.clone(),
        load: load_result.load,
        objective_ppm: experiment.steady.checkout_success_ppm.unwrap_or(999_000),
        experiment: Some(experiment.text.clone()),
        invalid: orchestrated.invalid.clone(),
        aborted: orchestrated.aborted.clone(),
        ..Run::default()
    };
    judge(
        &mut run,
        experiment,
        &load_result,
        orchestrated,
        FinalReads {
            totals,
            sale: audited,
            unsold,
            feed,
            resources,
        },
    );
    setting
        .folder
        .write_with(&run, &Regions::of(&load_result.shop))?;
    if matches!(run.grade(), Grade::Fail | Grade::Invalid) {
        save_diagnosis(&logs, topology, setting.folder).await;
    }
    Ok(run)
}

/// `None` if the experiment does not judge the resources.
async fn settled(runner: &StepRunner<'_>, stop: &CancellationToken) -> Option<Verdict> {
    let within = runner.experiment.expect.settles_within?;
    let before = runner.baseline.get()?;
    (runner.tell)(&Event::Settling { within });
    let verdict = stop
        .run_until_cancelled(settle(runner.injector, before, within))
        .await;
    Some(verdict.unwrap_or_else(|| Verdict::skipped(RESOURCES, "interrupted by the operator")))
}

async fn follow_feed(poller: Option<&mut FeedPoller>) -> Infallible {
    match poller {
        Some(poller) => poller.follow().await,
        None => pending().await,
    }
}

/// Keeps what explains a run that has not passed.
async fn save_diagnosis(logs: &Logs, topology: &Topology, folder: &Folder) {
    let metrics = save_metrics(topology, &folder.path().join("metrics")).await;
    if let Err(error) = metrics.and(logs.save(&folder.path().join("logs"))) {
        eprintln!("The folder of the run lacks some logs or metrics: {error}");
    }
}
