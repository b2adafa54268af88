//! `region`: shows what the loss of a region would do, adds one, and moves the shop out of one and back.
//!
//! Each step first looks whether it is needed, so a command can be interrupted and repeated.

mod add;
mod failover;
mod moves;
mod placement;
mod shop;
mod state;
mod status;

use std::{path::PathBuf, time::Duration};

use anyhow::Context;
use clap::{Args, Subcommand};
use deploy_api::Topology;
use storefront_tls::TlsArgs;
use storefront_types::Region;

use crate::{config::topology_dir::TopologyDir, launcher::show::Output};
use moves::Mover;
pub(crate) use shop::Shop;

#[derive(Debug, Args)]
pub(crate) struct RegionArgs {
    /// Name of the topology
    #[arg(long, default_value = "default", global = true)]
    name: String,
    /// For a shop that the launcher did not start: host:port of inventory nodes, separated by commas.
    /// Needs the certificate of an operator or a node
    #[arg(long, value_delimiter = ',', global = true)]
    endpoints: Vec<String>,
    #[command(flatten, next_help_heading = "With --endpoints")]
    tls: TlsArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Show for each region whether it sells, and what would happen if it were lost now
    ///
    /// Exit codes: 0 every region sells or is drained, and a failover can happen, 1 no inventory node responds, 3 otherwise.
    Status {
        #[arg(long, value_enum, default_value_t = Output::Table)]
        output: Output,
    },
    /// Start a new region in a shop that the launcher runs, while it sells
    Add {
        region: Region,
        /// Topology file with the running regions and the new one. Pass it to `up` from now on
        #[arg(long, value_name = "FILE")]
        topology: PathBuf,
    },
    /// Drain a region, move PostgreSQL's primary and the inventory's leader out of it, and audit
    ///
    /// It refuses unless the other regions have a quorum, and a standby if one is needed. The region
    /// can be switched off afterwards.
    Evacuate {
        region: Region,
        /// The region that gets the primary and the leader
        #[arg(long)]
        to: Region,
        /// Time for DNS to send shoppers elsewhere; default: 60s with --endpoints, otherwise none
        #[arg(long, value_parser = humantime::parse_duration)]
        drain_for: Option<Duration>,
        #[command(flatten)]
        how: How,
    },
    /// Let a drained region take shoppers again, when it has caught up
    Return {
        region: Region,
        /// Also move the primary and the leader back to it
        #[arg(long)]
        with_primary: bool,
        #[command(flatten)]
        how: How,
    },
    /// Remove a region that is lost for good or evacuated: its inventory nodes, and its events that
    /// wait in the outbox
    Forget {
        region: Region,
        /// Check and print the steps, and change nothing
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Debug, Default, Args)]
struct How {
    /// Shell command that makes the standby in the region $TO the primary; default for the launcher:
    /// patronictl switchover
    #[arg(long, env = "SWITCHOVER_COMMAND")]
    switchover_command: Option<String>,
    /// Check and print the steps, and change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Twice a usual TTL.
const DNS_DRAIN: Duration = Duration::from_secs(60);

/// Makes the synchronous standby of a region the primary, and drains nothing.
pub(crate) fn move_primary(shop: &Shop, to: &str) -> anyhow::Result<()> {
    let how = How::default();
    Mover { shop, how }.switch_to(to)
}

impl RegionArgs {
    /// False if the flags name a shop.
    pub(crate) fn is_for_default_shop(&self) -> bool {
        self.name == "default" && self.endpoints.is_empty()
    }

    /// The region of `forget`, and whether it is a dry run.
    pub(crate) fn forgotten(&self) -> Option<(String, bool)> {
        match &self.command {
            Command::Forget { region, dry_run } => Some((region.as_str().to_owned(), *dry_run)),
            _ => None,
        }
    }
}

/// `of_machines` is the shop if this is one of its machines.
pub(crate) fn run(args: RegionArgs, of_machines: Option<Topology>) -> anyhow::Result<u8> {
    let (shop, control) = if let Some(topology) = of_machines {
        (Shop::of(topology)?, None)
    } else if args.endpoints.is_empty() {
        let control = TopologyDir::of(&args.name)?.control()?;
        (Shop::of(control.status()?)?, Some(control))
    } else {
        (Shop::at(args.endpoints, args.tls.choose()?)?, None)
    };
    let mover = |how| Mover { shop: &shop, how };
    match args.command {
        Command::Status { output } => {
            let state = shop.state_with_failover()?;
            return status::print(&state, &shop.problems(&state), output);
        }
        Command::Add { region, topology } => {
            let control = control.context("only the launcher adds regions; omit --endpoints. On several machines, add the region to MACHINES")?;
            add::run(&shop, &control, region.as_str(), &topology)?;
        }
        Command::Evacuate {
            region,
            to,
            drain_for,
            how,
        } => {
            let drain_for = drain_for.or(control.is_none().then_some(DNS_DRAIN));
            mover(how).evacuate(&region, &to, drain_for.unwrap_or_default())?;
        }
        Command::Return {
            region,
            with_primary,
            how,
        } => mover(how).bring_back(&region, with_primary)?,
        Command::Forget { region, dry_run } => {
            mover(How {
                dry_run,
                ..How::default()
            })
            .forget(&region, control.as_ref())?;
        }
    }
    Ok(0)
}
