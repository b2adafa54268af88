//! Runs many seeds, each in its own process, because only a process's first run is reproducible.

use std::{
    process::{Command, ExitCode, Stdio},
    sync::{
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use inventory_simulation::Report;

use crate::cli::Cli;

struct Queue {
    next: AtomicU64,
    end: u64,
    deadline: Option<Instant>,
    is_over: AtomicBool,
}

impl Queue {
    fn take(&self) -> Option<u64> {
        let is_late = self
            .deadline
            .is_some_and(|deadline| Instant::now() >= deadline);
        if is_late || self.is_over.load(Ordering::SeqCst) {
            return None;
        }
        let seed = self.next.fetch_add(1, Ordering::SeqCst);
        (seed < self.end).then_some(seed)
    }
}

#[derive(Default)]
struct Sums {
    seeds: u64,
    operations: usize,
    entries: usize,
    leaders: usize,
    crashes: u64,
    refused: usize,
    lasted: Duration,
}

impl Sums {
    fn add(&mut self, report: &Report) {
        self.seeds += 1;
        self.operations += report.operations;
        self.entries += report.entries;
        self.leaders += report.leaders;
        self.crashes += report.crashes;
        self.refused += report.refused;
        self.lasted += report.lasted;
    }
}

/// Runs seeds until one fails.
pub(crate) fn run(cli: &Cli) -> anyhow::Result<ExitCode> {
    let deadline = cli
        .seconds
        .map(|seconds| Instant::now() + Duration::from_secs(seconds));
    let queue = Queue {
        next: cli.first.into(),
        end: cli.first + cli.seeds,
        deadline,
        is_over: false.into(),
    };
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let jobs = cli
        .jobs
        .and_then(|jobs| usize::try_from(jobs).ok())
        .unwrap_or(cores);
    let mut sums = Sums::default();
    let mut failed = None::<Report>;
    thread::scope(|scope| {
        let (reports, found) = mpsc::channel();
        for _ in 0..jobs {
            let reports = reports.clone();
            let queue = &queue;
            scope.spawn(move || {
                while let Some(seed) = queue.take() {
                    // The receiver lives longer than every sender.
                    let _ = reports.send(one(cli, seed));
                }
            });
        }
        drop(reports);
        for report in found {
            let report = report.inspect_err(|_| queue.is_over.store(true, Ordering::SeqCst))?;
            sums.add(&report);
            if report.violation.is_some() {
                queue.is_over.store(true, Ordering::SeqCst);
                failed = failed
                    .take()
                    .filter(|known| known.seed < report.seed)
                    .or(Some(report));
            }
        }
        anyhow::Ok(())
    })?;
    Ok(print(cli, &sums, failed))
}

/// Runs a seed in a new process.
fn one(cli: &Cli, seed: u64) -> anyhow::Result<Report> {
    let program = std::env::current_exe().context("cannot find this program")?;
    let mut command = Command::new(program);
    command
        .arg(format!("--one={seed}"))
        .args(cli.for_one_seed())
        .stdin(Stdio::null())
        .stderr(Stdio::inherit());
    if cli.trace {
        command.arg("--trace");
    }
    let output = command
        .output()
        .with_context(|| format!("cannot run seed {seed}"))?;
    if !output.status.success() {
        bail!("the process of seed {seed} failed: {}", output.status);
    }
    serde_json::from_slice(&output.stdout).with_context(|| format!("seed {seed} printed no report"))
}

fn print(cli: &Cli, sums: &Sums, failed: Option<Report>) -> ExitCode {
    let Sums {
        seeds,
        operations,
        entries,
        leaders,
        crashes,
        refused,
        lasted,
    } = sums;
    println!(
        "{seeds} seeds, {:.0} simulated seconds: {operations} operations, {entries} entries, {leaders} leaders, {crashes} crashes, {refused} damaged nodes replaced",
        lasted.as_secs_f64()
    );
    let Some(failed) = failed else {
        println!("no seed failed");
        return ExitCode::SUCCESS;
    };
    println!(
        "seed {} after {:.3} s: {}",
        failed.seed,
        failed.lasted.as_secs_f64(),
        failed.violation.unwrap_or_default()
    );
    println!(
        "trace {}. Repeat the run and print its events:",
        failed.trace
    );
    let passed = cli.for_one_seed().join(" ");
    // A build with other settings uses the random numbers in another order.
    let profile = if cfg!(debug_assertions) && option_env!("OPT_LEVEL") == Some("2") {
        "--profile soak "
    } else {
        ""
    };
    println!(
        "  cargo run {profile}-p inventory-simulation -- --seeds 1 --first {} --trace {passed}",
        failed.seed
    );
    ExitCode::FAILURE
}
