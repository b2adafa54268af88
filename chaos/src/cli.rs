//! The command line. Each subcommand has its own file.

mod audit;
mod dry_run;
mod heal;
mod inject;
mod interrupts;
mod journeys;
mod live;
mod report;
mod run;
mod search;
mod shop;
mod status;
mod watch;

use std::{path::PathBuf, process::ExitCode, sync::Arc};

use clap::{Args, Parser, Subcommand, ValueEnum};
use deploy_api::{Control, installation::site_of_machine, shops};

use crate::{
    deployment::{Deployment, topology_file},
    site::Site,
};

/// Break a storefront, practise failover, and prove that no unit was oversold and no order was lost
///
/// Exit codes of all subcommands: 0 success, 1 the command could not run, 2 wrong usage, 3
/// something does not run or a fault is active, 4 a check failed, 5 nothing is proved, 6 the run
/// was aborted.
#[derive(Parser)]
#[command(name = "chaos", version)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run a drill or your own experiment: load, faults, recovery, and a verdict
    ///
    /// Without a name, it lists the drills. Faults heal at the end, at Ctrl-C, and within seconds
    /// if this program is killed. The folder of the run gets a report (report.html, run.json,
    /// junit.xml) and everything that the clients recorded. A run buys only its own test products.
    /// Its orders are test orders, without invoices, messages or revenue.
    Run(run::RunArgs),
    /// Draw faults from the whole catalog until a check fails, and shrink the failing schedule
    ///
    /// Its rounds have single or overlapping faults. They may stop a majority, and damage the log of
    /// one inventory node at a time. After a failure, its folder has the smallest experiment that
    /// still fails, with the logs and metrics of the servers.
    Search(search::SearchArgs),
    /// Run load and checks without injecting a fault, until a time or a signal
    ///
    /// It gives a verdict on an upgrade, an evacuation, or the faults of another tool. Like a drill,
    /// it buys only its own test products, and its orders stay in the shop.
    Watch(watch::WatchArgs),
    /// Serve a page that shows the regions, the leader, the primary and the checkouts each second
    ///
    /// It prints the page's URL, which contains a secret token.
    Live(live::LiveArgs),
    /// Show the processes that do not run, the inventory's leader, the current run, and active
    /// faults
    Status(status::StatusArgs),
    /// Inject one fault for a while, check that it took effect, and heal it
    ///
    /// Without a name, it lists the faults with their parameters.
    Inject(inject::InjectArgs),
    /// Stop the current run, and heal all faults
    Heal(Anywhere),
    /// Compare the inventory, PostgreSQL and the payment provider, for every SKU and every order
    ///
    /// It works while the shop sells. It reads orders again that look wrong, and skips SKUs whose
    /// stock changes during the audit.
    Audit(audit::AuditArgs),
    /// Check that each region can browse, sign in, buy, cancel, ship, refund and import
    ///
    /// It skips regions that are drained or stopped. Like a drill, it buys only a test product, and
    /// its orders stay in the shop.
    Journeys(journeys::JourneysArgs),
    /// Show the result of an earlier run, compare two runs, or make one page of several
    Report(report::ReportArgs),
}

/// A process does not run, or a fault is active.
pub(crate) const UNHEALTHY: u8 = 3;

/// A check failed.
pub(crate) const VIOLATION: u8 = 4;

/// The run proves nothing.
pub(crate) const INCONCLUSIVE: u8 = 5;

/// The run was stopped before its end.
pub(crate) const ABORTED: u8 = 6;

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    Table,
    Json,
}

/// Selects a running topology.
#[derive(Args)]
pub(crate) struct Where {
    /// Name of the topology, as in `cargo deploy up --name`; default: default
    #[arg(long)]
    name: Option<String>,
    /// The file topology.json of the topology, if it is in another place
    #[arg(long)]
    topology: Option<PathBuf>,
}

impl Where {
    fn file(&self) -> PathBuf {
        self.topology
            .clone()
            .unwrap_or_else(|| topology_file(self.name.as_deref().unwrap_or("default")))
    }
}

/// Selects a running topology or a site.
#[derive(Args)]
pub(crate) struct Anywhere {
    #[command(flatten)]
    launcher: Where,
    /// The site file of a shop that the launcher does not run
    #[arg(long, conflicts_with_all = ["name", "topology"])]
    site: Option<PathBuf>,
}

impl Anywhere {
    fn open(&self) -> anyhow::Result<Deployment> {
        let of_machine = || site_of_machine().filter(|_| !self.is_given());
        Ok(match self.site.clone().or_else(of_machine) {
            Some(file) => Deployment::Site(Arc::new(Site::open(&file)?)),
            None => {
                let file = self.launcher.file();
                // Its error names the shops that run.
                if self.launcher.topology.is_none() {
                    let name = self.launcher.name.as_deref().unwrap_or(shops::DEFAULT);
                    Control::open(&Control::file_beside(&file), name)?;
                }
                Deployment::Launcher(file)
            }
        })
    }

    fn is_given(&self) -> bool {
        self.site.is_some() || self.launcher.name.is_some() || self.launcher.topology.is_some()
    }
}

impl Cli {
    pub(crate) async fn run(self) -> anyhow::Result<ExitCode> {
        match self.command {
            Command::Run(args) => run::run(args).await,
            Command::Search(args) => search::run(&args).await,
            Command::Watch(args) => watch::run(&args).await,
            Command::Live(args) => live::run(&args).await,
            Command::Status(args) => status::run(&args).await,
            Command::Inject(args) => inject::run(args).await,
            Command::Heal(at) => heal::run(&at).await,
            Command::Audit(args) => audit::run(args).await,
            Command::Journeys(args) => journeys::run(&args).await,
            Command::Report(args) => report::run(&args),
        }
    }
}
