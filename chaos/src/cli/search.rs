//! `chaos search`

use std::{
    fs,
    path::PathBuf,
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::ensure;
use clap::Args;

use super::{
    Output,
    interrupts::Interrupts,
    report::exit_code,
    run::{SIDE_EFFECTS, folder_of_runs, run_and_print},
    shop::{Shop, ShopArgs},
};
use crate::{
    check::{Outcome, is_safety},
    drill::{Folder, Pace, Setting},
    experiment::{MAX_SEED, length},
    fault::{Injector, Pick},
    run::{Grade, Run},
    search::{Dealer, Schedule, Shrinker},
};

/// The name of a shop that this command starts. It has no data worth keeping.
const OWN_TOPOLOGY: &str = "chaos-search";

#[derive(Args)]
pub(crate) struct SearchArgs {
    #[command(flatten)]
    shop: ShopArgs,
    /// No round begins after this time
    #[arg(long = "for", default_value = "30m", value_parser = length)]
    time: Duration,
    /// The same for the runs that shrink a failing schedule
    #[arg(long, default_value = "30m", value_parser = length)]
    shrink_for: Duration,
    /// Seed of the faults and shoppers; default: a new one
    #[arg(long, value_parser = clap::value_parser!(u64).range(0..=MAX_SEED))]
    seed: Option<u64>,
    /// Shoppers a second; default: 2
    #[arg(long)]
    rate: Option<f64>,
    /// Directory for the folder of the search; default: target/chaos
    #[arg(long)]
    out: Option<PathBuf>,
}

struct Search<'a> {
    args: &'a SearchArgs,
    shop: &'a Shop,
    /// Has the folders of all runs.
    folder: PathBuf,
    interrupts: Interrupts,
}

pub(crate) async fn run(args: &SearchArgs) -> anyhow::Result<ExitCode> {
    let seed = args.seed.unwrap_or_else(|| rand::random_range(0..1 << 32));
    let control = Schedule::default().experiment(seed)?;
    if let Some(Err(error)) = args.rate.map(|rate| control.at_rate(rate)) {
        eprintln!("error: {error}");
        return Ok(ExitCode::from(2));
    }
    eprintln!("{SIDE_EFFECTS}\nThe seed is {seed}");
    // A shop with a name of the user's may have data that they want to keep.
    let shop = args
        .shop
        .open(&control, OWN_TOPOLOGY, !args.shop.has_name())
        .await?;
    let search = Search {
        args,
        shop: &shop,
        folder: folder_of_runs(args.out.as_ref()).join(format!("search-{seed}")),
        interrupts: Interrupts::listen()?,
    };
    let grade = search.rounds(seed).await;
    shop.stop().await?;
    grade.map(exit_code)
}

/// The failed check that matters most.
fn failure(run: &Run) -> Option<&str> {
    let failed = run.checks.iter().filter(|of| of.outcome == Outcome::Fail);
    let names = failed.map(|verdict| verdict.check.as_str());
    names.min_by_key(|check| !is_safety(check))
}

impl Search<'_> {
    async fn rounds(&self, seed: u64) -> anyhow::Result<Grade> {
        let injector = Injector::of(&self.shop.deployment).await?;
        let snapshot = injector.snapshot().await?;
        let is_possible = |pick: &Pick| injector.plan(pick, &snapshot, seed).is_ok();
        let mut dealer = Dealer::new(seed, &snapshot, &is_possible);
        let began = Instant::now();
        let mut grades = Vec::new();
        let mut proved = 0;
        while began.elapsed() < self.args.time && !self.interrupts.any() {
            let schedule = dealer.round();
            ensure!(schedule.len() > 0, "no fault is possible in this shop");
            let seed = seed + grades.len() as u64;
            println!(
                "\nRound {}, after {} s",
                grades.len() + 1,
                began.elapsed().as_secs()
            );
            let (run, folder) = self.once(&schedule, seed).await?;
            if let Some(check) = failure(&run) {
                println!("\n{check} failed after {} s", began.elapsed().as_secs());
                self.shrink(schedule, seed, check, folder).await?;
                return Ok(Grade::Fail);
            }
            if run.grade() == Grade::Pass {
                proved += run.faults.iter().filter(|of| of.proof.is_some()).count();
            }
            grades.push(run.grade());
        }
        let count = |grade| grades.iter().filter(|of| **of == grade).count();
        println!(
            "\nNo check failed. {} of {} rounds passed, with {proved} faults that took effect. The reports are in {}",
            count(Grade::Pass),
            grades.len(),
            self.folder.display()
        );
        Ok(match count(Grade::Pass) > count(Grade::Invalid) {
            _ if self.interrupts.any() => Grade::Aborted,
            true => Grade::Pass,
            false => Grade::Invalid,
        })
    }

    async fn once(&self, schedule: &Schedule, seed: u64) -> anyhow::Result<(Run, Folder)> {
        let mut experiment = schedule.experiment(seed)?;
        if let Some(rate) = self.args.rate {
            experiment = experiment.at_rate(rate)?;
        }
        let experiment = self.shop.fit(experiment, self.args.rate.is_none()).await?;
        let folder = Folder::make(&self.folder, &experiment)?;
        let file = folder.path().join("run.json");
        let setting = Setting {
            deployment: &self.shop.deployment,
            folder: &folder,
            pace: Pace::Schedule,
            command: &format!(
                "{} run {}{}",
                crate::command_name(),
                file.display(),
                self.args.shop.flags()
            ),
            stop: self.interrupts.first(),
        };
        let run = run_and_print(&experiment, setting, Output::Table).await?;
        Ok((run, folder))
    }

    /// A failure can leave its mark in the shop, and then fail every later run. Returns false if the
    /// shop cannot be made sound.
    async fn restore(&self, schedule: &Schedule, seed: u64) -> anyhow::Result<bool> {
        if self.shop.renew().await? {
            return Ok(true);
        }
        println!("\nChecking the shop without faults");
        let (run, _) = self.once(&schedule.emptied(), seed).await?;
        Ok(run.grade() == Grade::Pass)
    }

    /// `evidence` is the folder of the failed run.
    async fn shrink(
        &self,
        failing: Schedule,
        seed: u64,
        check: &str,
        mut evidence: Folder,
    ) -> anyhow::Result<()> {
        let file = self.folder.join("smallest.toml");
        let keep = |run: &Folder| fs::copy(run.path().join("experiment.toml"), &file);
        keep(&evidence)?;
        let began = Instant::now();
        let mut shrinker = Shrinker::new(failing);
        let mut is_sound = false;
        let mut unfinished = "";
        while let Some(candidate) = shrinker.candidate() {
            if began.elapsed() > self.args.shrink_for || self.interrupts.any() {
                unfinished = " There was no time to try all smaller ones.";
                break;
            }
            if !is_sound && !self.restore(&candidate, seed).await? {
                unfinished = " The shop now fails without faults too. To shrink further, pass --topology without --name, so that the search can start new shops.";
                break;
            }
            println!(
                "\nTrying {} of {} steps",
                candidate.len(),
                shrinker.smallest().len()
            );
            let (run, folder) = self.once(&candidate, seed).await?;
            is_sound = run.grade() == Grade::Pass;
            let has_failed = run
                .verdict(check)
                .is_some_and(|of| of.outcome == Outcome::Fail);
            if has_failed {
                keep(&folder)?;
                evidence = folder;
            }
            shrinker.tried(has_failed);
        }
        println!(
            "\nFAIL: {check}. The smallest experiment that failed is {}. Steps: {}.{unfinished}\nIts report, logs and metrics are in {}",
            file.display(),
            shrinker.smallest().len(),
            evidence.path().display()
        );
        Ok(())
    }
}
