//! The command line.

use clap::Parser;
use inventory_simulation::{Bug, Options};

/// Simulates the inventory cluster once for each seed, and stops at the first seed that fails.
#[derive(Debug, Parser)]
#[command(version)]
pub(crate) struct Cli {
    /// Number of seeds.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub(crate) seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(..=1_000_000_000_000))]
    pub(crate) first: u64,
    /// Start no seed after this many seconds.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(crate) seconds: Option<u64>,
    /// Number of first members: 3 or 5. By default, the seed decides.
    #[arg(long, value_parser = members)]
    pub(crate) nodes: Option<u64>,
    /// Inject a bug, such as ack-before-sync. An unknown name lists all of them.
    #[arg(long)]
    pub(crate) bug: Option<Bug>,
    /// Print all events. With `RUST_LOG=openraft=info`, also print the logs of the nodes.
    #[arg(long)]
    pub(crate) trace: bool,
    /// Number of seeds that run at the same time. The default is one for each processor.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=1_024))]
    pub(crate) jobs: Option<u64>,
    /// Run this seed in this process, and print the result as JSON.
    #[arg(long, hide = true)]
    pub(crate) one: Option<u64>,
}

fn members(text: &str) -> Result<u64, String> {
    match text {
        "3" => Ok(3),
        "5" => Ok(5),
        other => Err(format!(
            "the simulation does not support {other} first members. Use 3 or 5"
        )),
    }
}

impl Cli {
    pub(crate) fn options(&self) -> Options {
        Options {
            bug: self.bug,
            nodes: self.nodes,
            trace: self.trace,
        }
    }

    /// The arguments for the process of one seed.
    pub(crate) fn for_one_seed(&self) -> Vec<String> {
        let nodes = self.nodes.map(|nodes| format!("--nodes={nodes}"));
        nodes
            .into_iter()
            .chain(self.bug.map(|bug| format!("--bug={}", bug.name())))
            .collect()
    }
}
