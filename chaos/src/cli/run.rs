//! `chaos run`: runs an experiment on a topology that is up, or on one that it starts and stops.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::ExitCode,
    time::Instant,
};

use anyhow::Context;
use clap::Args;
use comfy_table::{ContentArrangement, Table};
use deploy_api::{ControlError, installation};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::{
    Output, UNHEALTHY, dry_run,
    interrupts::Interrupts,
    report::{exit_code, result, severity},
    shop::{Shop, ShopArgs},
};
use crate::{
    drill::{Drill, Event, Folder, Pace, Setting, run as run_experiment, summary},
    experiment::{Experiment, ExperimentError, MAX_SEED, parse, read},
    report::figure::Figure,
    run::Run,
};

/// Default name of a topology that this command starts. The next run uses its data again.
const OWN_TOPOLOGY: &str = "drill";

pub(super) const SIDE_EFFECTS: &str = "A run buys only its own unlisted test products. \
    Its orders are test orders, without invoices, messages or revenue.";

const SELLER_STAYS: &str =
    "This one also adds the seller chaos-drill, which stays in the shop, paused.";

#[derive(Args)]
pub(crate) struct RunArgs {
    /// A drill, an experiment file (TOML), or the run.json of an earlier run to repeat it
    experiment: Option<String>,
    #[command(flatten)]
    shop: ShopArgs,
    /// Region that the drill breaks
    #[arg(long)]
    region: Option<String>,
    /// Duration of the faults, such as 3m or 1h, for drills without a fixed end
    #[arg(long = "for")]
    time: Option<String>,
    /// Seed of random targets, faults and shoppers; default: the experiment's seed
    #[arg(long, value_parser = clap::value_parser!(u64).range(0..=MAX_SEED))]
    seed: Option<u64>,
    /// Shoppers a second; default: the experiment's rate. More shoppers measure short outages more
    /// precisely
    #[arg(long)]
    rate: Option<f64>,
    /// Wait for Enter before each fault and before healing it
    #[arg(long)]
    step: bool,
    /// Show the faults and their current targets, and inject nothing
    #[arg(long)]
    dry_run: bool,
    /// Number of runs. Each run uses the next seed
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    repeat: u32,
    /// Directory for the folders of the runs; default: target/chaos
    #[arg(long)]
    out: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

pub(crate) async fn run(args: RunArgs) -> anyhow::Result<ExitCode> {
    let Some(what) = &args.experiment else {
        list(args.output);
        return Ok(ExitCode::SUCCESS);
    };
    let given = [("region", &args.region), ("time", &args.time)];
    let given: BTreeMap<String, String> = given
        .into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value.clone()?)))
        .collect();
    let experiment = experiment(what, &given)?.and_then(|read| {
        args.rate
            .map_or(Ok(read.clone()), |rate| read.at_rate(rate))
    });
    let experiment = match experiment {
        Ok(experiment) => experiment,
        Err(error) => {
            eprintln!("error: {error}");
            return Ok(ExitCode::from(2));
        }
    };
    let experiment = experiment.with_seed(args.seed.unwrap_or(experiment.seed));
    if args.step
        && let Some(drill) = Drill::named(what)
    {
        eprintln!("The runbook is {}", drill.runbook());
    }
    eprintln!("{SIDE_EFFECTS}");
    if experiment.load.seller {
        eprintln!("{SELLER_STAYS}");
    }
    let below = folder_of_runs(args.out.as_ref());
    let running = match args.shop.open(&experiment, OWN_TOPOLOGY, false).await {
        Err(error)
            if !args.dry_run
                && matches!(error.downcast_ref(), Some(ControlError::NotRunning { .. })) =>
        {
            eprintln!("error: {error}");
            Folder::make(&below, &experiment)?.write_unstarted(&experiment, error.to_string())?;
            return Ok(ExitCode::from(UNHEALTHY));
        }
        opened => opened?,
    };
    let has_built_in_rate = args.rate.is_none() && Drill::named(what).is_some();
    let runs = if args.dry_run {
        dry_run::print(&experiment, &running.deployment, args.output)
            .await
            .map(|()| None)
    } else {
        match running.fit(experiment, has_built_in_rate).await {
            Ok(experiment) => all(&experiment, &args, &running, &below).await.map(Some),
            Err(error) => Err(error),
        }
    };
    // Stop the topology even after an error, if this command started it.
    running.stop().await?;
    let Some(runs) = runs? else {
        return Ok(ExitCode::SUCCESS);
    };
    if args.repeat > 1 {
        print_repeats(&runs, args.output, &below)?;
    }
    Ok(runs
        .iter()
        .max_by_key(|run| severity(run.grade()))
        .map_or(ExitCode::FAILURE, |run| exit_code(run.grade())))
}

fn list(output: Output) {
    let rows = Drill::all().map(|drill| {
        (
            drill,
            drill
                .experiment(&BTreeMap::new())
                .map(|read| read.hypothesis)
                .unwrap_or_default(),
        )
    });
    if output == Output::Json {
        let drills: Vec<_> =
            rows.map(|(drill, expects)| json!({"name": drill.name, "expects": expects, "runbook": drill.runbook()})).collect();
        return println!("{}", json!({"drills": drills}));
    }
    let mut table = Table::new();
    table
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_header(["drill", "what it expects"]);
    for (drill, expects) in rows {
        table.add_row([drill.name, &expects]);
    }
    println!("{table}\n{} run leader-loss", crate::command_name());
}

/// Reads a drill, a file, or the experiment of an earlier run.
fn experiment(
    what: &str,
    given: &BTreeMap<String, String>,
) -> anyhow::Result<Result<Experiment, ExperimentError>> {
    if let Some(drill) = Drill::named(what) {
        return Ok(drill.experiment(given));
    }
    let path = Path::new(what);
    if path.extension().is_some_and(|ending| ending == "json") {
        let text = Run::read(path)?
            .experiment
            .with_context(|| format!("{what} has no experiment to repeat"))?;
        return Ok(parse(what, &text, given));
    }
    if path.extension().is_none() && !path.exists() {
        let drills = Vec::from_iter(Drill::all().map(|drill| drill.name)).join(", ");
        return Ok(Err(ExperimentError::UnknownDrill {
            name: what.to_owned(),
            drills,
        }));
    }
    Ok(read(path, given))
}

/// `--out`, or the folder beside the topologies.
pub(super) fn folder_of_runs(out: Option<&PathBuf>) -> PathBuf {
    out.cloned().unwrap_or_else(installation::folder_of_drills)
}

async fn all(
    experiment: &Experiment,
    args: &RunArgs,
    running: &Shop,
    below: &Path,
) -> anyhow::Result<Vec<Run>> {
    let mut runs = Vec::new();
    let interrupts = Interrupts::listen()?;
    for nth in 0..args.repeat {
        let experiment = experiment.with_seed(experiment.seed.wrapping_add(u64::from(nth)));
        let run = one(&experiment, args, (running, below), interrupts.first()).await?;
        let is_over = run.aborted.is_some() || interrupts.any();
        runs.push(run);
        if is_over {
            break;
        }
    }
    Ok(runs)
}

async fn one(
    experiment: &Experiment,
    args: &RunArgs,
    (running, below): (&Shop, &Path),
    stop: &CancellationToken,
) -> anyhow::Result<Run> {
    let folder = Folder::make(below, experiment)?;
    let command = format!(
        "{} run {}{}",
        crate::command_name(),
        folder.path().join("run.json").display(),
        args.shop.flags()
    );
    let pace = if args.step {
        Pace::Interactive
    } else {
        Pace::Schedule
    };
    let setting = Setting {
        deployment: &running.deployment,
        folder: &folder,
        pace,
        command: &command,
        stop,
    };
    run_and_print(experiment, setting, args.output).await
}

/// Prints the progress and the verdict.
pub(super) async fn run_and_print(
    experiment: &Experiment,
    setting: Setting<'_>,
    output: Output,
) -> anyhow::Result<Run> {
    let Setting {
        folder, command, ..
    } = setting;
    let is_json = output == Output::Json;
    let began = Instant::now();
    let print = |event: &Event| {
        let event = match event {
            Event::Steady if experiment.is_watch() => "steady; watching".to_owned(),
            Event::Recovering { .. } if experiment.is_watch() => {
                "waiting for a last steady state".to_owned()
            }
            event => event.to_string(),
        };
        let line = format!("{:7.1} s  {event}", began.elapsed().as_secs_f64());
        // With JSON, standard output has only the result.
        if is_json {
            eprintln!("{line}")
        } else {
            println!("{line}")
        }
    };
    let run = run_experiment(experiment, setting, &print).await?;
    if is_json {
        println!(
            "{}",
            json!({"verdict": run.grade(), "folder": folder.path().display().to_string(), "run": run})
        );
        return Ok(run);
    }
    println!("\n{}", result(&run));
    println!(
        "The report is {}\nRepeat this run with: {command}",
        folder.report().display()
    );
    Ok(run)
}

fn print_repeats(runs: &[Run], output: Output, below: &Path) -> anyhow::Result<()> {
    let numbers = summary(runs);
    let name = runs.first().map(|run| run.name.clone()).unwrap_or_default();
    let path = below.join(format!("{name}-repeats.json"));
    let text = serde_json::to_string_pretty(
        &json!({"runs": runs.len(), "experiment": name, "numbers": numbers}),
    )?;
    std::fs::write(&path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    if output == Output::Json {
        return Ok(());
    }
    let mut table = Table::new();
    table.set_header(["number", "median", "worst", "runs without it"]);
    let show = |value: Option<u64>| Figure::from(value).to_string();
    for of in &numbers {
        table.add_row([
            of.what.clone(),
            show(of.median),
            show(of.worst),
            of.without.to_string(),
        ]);
    }
    println!("\n{} runs\n{table}\n{}", runs.len(), path.display());
    Ok(())
}
