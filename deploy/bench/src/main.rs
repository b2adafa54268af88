//! `cargo deploy bench`: measures what clients get from an optimised build.
//!
//! The callers run closed loops: each sends its next request after the last response. Only
//! successful operations count.

mod audit;
mod bench_topology;
mod browser;
mod checkout;
mod colleague;
mod compare;
mod crowd;
mod dashboard;
mod distances;
mod drive;
mod edge;
mod etcd;
mod figures;
mod floor;
mod idle;
mod inventory;
mod lamp_shop;
mod large_shop;
mod links;
mod nodes;
mod orders;
mod pace;
mod pages;
mod purchases;
mod regions;
mod restart;
mod retention;
mod scale;
mod search;
mod shared;
mod table;
mod wire;

use std::{collections::BTreeSet, path::PathBuf, process::ExitCode, time::Duration};

use anyhow::ensure;
use chaos::experiment::{length, time};
use clap::{Parser, ValueEnum};
use deploy::{Programs, Spec, target_directory};
use indicatif::{ProgressBar, ProgressStyle};

use drive::{Round, round};
use etcd::Etcd;
use figures::Figure;
use nodes::Nodes;
use table::Measured;

// The load generator must leave the processors to the servers. `bench-etcd` uses the same
// allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Group {
    /// Purchases and reads of three inventory nodes
    Inventory,
    /// Memory, restarts, snapshots and disk space with a million SKUs and holds; runs only by name
    Scale,
    /// Memory and start of an inventory node with finished orders; runs only by name
    Retention,
    /// Cached responses of an edge
    Edge,
    /// Memory of idle connections, and how much they slow down others; runs only by name
    EdgeIdle,
    /// Successful requests under ten times the load that an edge can serve; runs only by name
    EdgeOverload,
    /// Simultaneous requests for one key that is not in the cache; runs only by name
    EdgeCold,
    /// Whole checkouts through an edge, with and without PostgreSQL
    Checkout,
    /// Orders that are paid, invoiced, confirmed and shipped, until the queues are empty; runs only
    /// by name
    Orders,
    /// Time until the first visitor of each kind of page sees it, in regions with real distances;
    /// runs only by name
    Pages,
    /// CPU time of three regions without shoppers; runs only by name
    Idle,
    /// Each click of a checkout from each continent, beside its floor; runs only by name
    Regions,
    /// Throughput of checkouts with and without the fault proxy; runs only by name
    Links,
    /// `chaos audit` of a million orders; runs only by name
    Audit,
    /// Search, import and copies of a catalog, compared with PostgreSQL's full-text search; runs
    /// only by name
    Search,
    /// Lists and searches of the dashboard in a large shop; runs only by name
    Dashboard,
    /// Start of each service, backup and restore of a large shop; runs only by name
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Table,
    Json,
}

/// Measure the shop and its parts.
#[derive(Debug, Parser)]
#[command(name = "cargo deploy bench", version)]
struct BenchArgs {
    /// Benchmarks to run; the default is inventory, edge and checkout
    #[arg(value_enum)]
    only: Vec<Group>,
    /// Number of rounds; the results are their medians
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// Duration of a round, such as 10s or 1m. `orders` has one round, by default of 1m
    #[arg(long = "for", value_name = "TIME", default_value = "5s", default_value_if("only", "orders", "1m"), value_parser = whole_seconds)]
    seconds: u64,
    /// Number of orders for `audit`, `restart`, `retention`, and `dashboard`, whose default is 2000000
    #[arg(long, default_value_t = 1_000_000, default_value_if("only", "dashboard", "2000000"), value_parser = clap::value_parser!(u64).range(1..=100_000_000))]
    orders: u64,
    /// Number of products for `search`, `dashboard` and `restart`
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1_000..=20_000_000))]
    products: u32,
    /// Import only this many products, and copy the others in PostgreSQL, which is faster. In
    /// `search`, only shoppers find the copies. Elsewhere only staff do, and they have no stock
    #[arg(long, value_parser = clap::value_parser!(u32).range(1_000..))]
    imported: Option<u32>,
    /// Keep the large shop in target/deploy, and use it again in the next run of the same size
    #[arg(long)]
    keep: bool,
    /// Also measure other systems, in alternation: etcd for the inventory, the others for the edge
    #[arg(long, value_enum, value_delimiter = ',')]
    against: Vec<Peer>,
    /// In `inventory`: put a node on each of three continents, and time one caller on each
    #[arg(long)]
    wan: bool,
    /// Also measure the programs of this commit, in turn, and print the ratios
    #[arg(long, value_name = "COMMIT", conflicts_with = "against")]
    compare: Option<String>,
    /// Fail if a checkout needs this many percent more processor time than in that commit
    #[arg(long, value_name = "PERCENT", requires = "compare")]
    fail_at: Option<u16>,
    /// Parts of `checkout` to run, separated by commas; the default is all but `browser`
    #[arg(long, value_enum, value_delimiter = ',')]
    parts: Vec<checkout::Part>,
    /// Checkouts a second in the part `latency`, and in `orders`, whose default is 58
    #[arg(long, default_value_t = 500, default_value_if("only", "orders", "58"), value_parser = clap::value_parser!(u32).range(1..=100_000))]
    rate: u32,
    /// Duration of the tenfold load that follows the round of `orders`; 0s leaves it out
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = time)]
    burst: Duration,
    /// Measure the program `storefront` in this folder, instead of building one
    #[arg(long, value_name = "FOLDER")]
    programs: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
    /// Use the programs of `cargo build`, to test the benchmark itself
    #[arg(long, hide = true)]
    unoptimised: bool,
}

/// The load generators take no fractions of a second.
fn whole_seconds(text: &str) -> anyhow::Result<u64> {
    let time = length(text)?;
    ensure!(
        time.subsec_nanos() == 0 && time.as_secs() <= 600,
        "use whole seconds, up to 10m"
    );
    Ok(time.as_secs())
}

/// Another system for comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Peer {
    /// Three members of Debian's etcd-server, over gRPC
    Etcd,
    /// Debian's nginx with `proxy_cache`
    Nginx,
    /// Debian's Varnish
    Varnish,
}

fn main() -> ExitCode {
    match run(&BenchArgs::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(args: &BenchArgs) -> anyhow::Result<()> {
    // The debug build of a load generator would be the bottleneck.
    ensure!(
        !cfg!(debug_assertions) || args.unoptimised,
        "this is a debug build; run `cargo deploy bench`, which builds with optimisation"
    );
    let programs = args.programs()?;
    if let Some(commit) = &args.compare {
        let older = compare::build(commit, &args.program_names()?, !args.unoptimised)?;
        return compare::run(args, &older, &programs);
    }
    let results = measure(args, args.rounds, &programs)?;
    match args.output {
        Output::Json => println!("{}", document(&results.measured, &results.figures)?),
        Output::Table => {
            table::print(&results.measured);
            figures::print(&results.figures);
        }
    }
    // Use stderr, because programs may read the results from stdout.
    results.notes.iter().for_each(|note| eprintln!("{note}"));
    results.check()
}

/// Runs all benchmarks that the arguments name, with these programs.
fn measure<'a>(args: &'a BenchArgs, rounds: u32, programs: &Programs) -> anyhow::Result<Bench<'a>> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let progress =
        ProgressBar::new_spinner().with_style(ProgressStyle::with_template("{spinner} {msg}")?);
    progress.enable_steady_tick(Duration::from_millis(500));
    let mut bench = Bench {
        args,
        rounds,
        progress,
        measured: Vec::new(),
        figures: Vec::new(),
        notes: Vec::new(),
        failures: Vec::new(),
    };
    for group in args.groups() {
        match group {
            Group::Inventory => runtime.block_on(inventory_nodes(programs, &mut bench))?,
            Group::Scale => runtime.block_on(scale_nodes(programs, &mut bench))?,
            Group::Retention => runtime.block_on(retention::run(programs, &mut bench))?,
            Group::Audit => runtime.block_on(audited_nodes(programs, &mut bench))?,
            Group::Edge => edge::run(programs, &runtime, &mut bench)?,
            Group::Checkout => checkout::run(programs, &runtime, &mut bench)?,
            Group::Orders => orders::run(programs, &runtime, &mut bench)?,
            Group::Pages => pages::run(programs, &runtime, &mut bench)?,
            Group::Regions => regions::run(programs, &runtime, &mut bench)?,
            Group::Idle => idle::run(programs, &runtime, &mut bench)?,
            Group::Links => links::run(programs, &runtime, &mut bench)?,
            Group::Search => search::run(programs, &runtime, &mut bench)?,
            Group::Dashboard => dashboard::run(programs, &runtime, &mut bench)?,
            Group::Restart => restart::run(programs, &runtime, &mut bench)?,
            companion => edge::companion(companion, programs, &runtime, &mut bench)?,
        }
    }
    bench.progress.finish_and_clear();
    Ok(bench)
}

/// The JSON output: throughput and latencies of the rounds, and single figures with their targets.
fn document(measured: &[Measured], figures: &[Figure]) -> serde_json::Result<String> {
    serde_json::to_string_pretty(&serde_json::json!({"measured": measured, "figures": figures}))
}

/// The benchmarks in progress, and their results.
struct Bench<'a> {
    args: &'a BenchArgs,
    rounds: u32,
    progress: ProgressBar,
    measured: Vec<Measured>,
    figures: Vec<Figure>,
    /// Comparisons for people.
    notes: Vec<String>,
    /// They fail the command after it has printed the results.
    failures: Vec<String>,
}

impl Bench<'_> {
    fn check(&self) -> anyhow::Result<()> {
        ensure!(self.failures.is_empty(), "{}", self.failures.join("\n"));
        Ok(())
    }

    /// Runs the rounds of one benchmark with new callers for each, and stores the medians.
    async fn measure<C>(
        &mut self,
        name: &'static str,
        callers: impl AsyncFn() -> anyhow::Result<Vec<C>>,
    ) -> anyhow::Result<()>
    where
        C: AsyncFnMut() -> Option<u64> + 'static,
    {
        self.measure_against(name, callers, None).await
    }

    /// Like `measure`, in alternation with rounds of etcd. `peer` has its workload and the number
    /// of callers.
    async fn measure_against<C>(
        &mut self,
        name: &'static str,
        callers: impl AsyncFn() -> anyhow::Result<Vec<C>>,
        peer: Option<(&Etcd, &str, usize)>,
    ) -> anyhow::Result<()>
    where
        C: AsyncFnMut() -> Option<u64> + 'static,
    {
        let mut ours: Vec<Round> = Vec::new();
        let mut theirs: Vec<Round> = Vec::new();
        let time = Duration::from_secs(self.args.seconds);
        for nth in 1..=self.rounds {
            self.progress
                .set_message(format!("{name}, round {nth} of {}", self.rounds));
            settle_disk();
            ours.push(round(callers().await?, time).await?);
            if let Some((etcd, workload, callers)) = peer {
                self.progress
                    .set_message(format!("{name}, round {nth} of {} of etcd", self.rounds));
                settle_disk();
                theirs.push(etcd.round(workload, callers, time).await?);
            }
        }
        self.measured.push(Measured::of(name, "ours", &ours)?);
        if !theirs.is_empty() {
            self.measured.push(Measured::of(name, "etcd", &theirs)?);
        }
        Ok(())
    }
}

/// Writes what the previous round left in memory. Otherwise, the syncs of the next system would pay
/// for it.
fn settle_disk() {
    rustix::fs::sync();
}

async fn inventory_nodes(programs: &Programs, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let directory = target_directory()
        .join("deploy")
        .join(format!("bench-nodes-{}", std::process::id()));
    let tools = target_directory().join("deploy").join("tools");
    let wanted = bench.args.against.contains(&Peer::Etcd);
    if bench.args.wan {
        return distances::run(programs, &directory, wanted.then_some(&tools), bench).await;
    }
    let nodes = Nodes::start(programs, &directory).await?;
    let etcd = wanted
        .then(|| Etcd::start(&directory.join("etcd"), &tools))
        .transpose()?;
    inventory::run(&nodes, etcd.as_ref(), bench).await?;
    // The theoretical minimum for the latency of a single caller, on the same disk.
    let least = floor::measure(&directory)?;
    let us = u64::try_from(least.as_micros()).unwrap_or(u64::MAX);
    let floor = Round {
        ops_per_s: 1.0 / least.as_secs_f64(),
        p50_us: us,
        p99_us: us,
        errors: 0,
    };
    bench.measured.push(Measured::of(
        "floor/two-syncs-and-round-trips",
        "machine",
        &[floor],
    )?);
    Ok(())
}

async fn scale_nodes(programs: &Programs, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let directory = target_directory()
        .join("deploy")
        .join(format!("bench-scale-{}", std::process::id()));
    let mut nodes = Nodes::start(programs, &directory).await?;
    let progress = bench.progress.clone();
    bench
        .figures
        .extend(scale::run(&mut nodes, move |text| progress.set_message(text)).await?);
    Ok(())
}

async fn audited_nodes(programs: &Programs, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let directory = target_directory()
        .join("deploy")
        .join(format!("bench-audit-{}", std::process::id()));
    let nodes = Nodes::start(programs, &directory).await?;
    let progress = bench.progress.clone();
    let say = move |text| progress.set_message(text);
    bench
        .figures
        .extend(audit::run(programs, &nodes, &directory, bench.args.orders, say).await?);
    Ok(())
}

impl BenchArgs {
    /// In the given order, without duplicates.
    fn groups(&self) -> Vec<Group> {
        let mut groups: Vec<Group> = Vec::new();
        let all = [Group::Inventory, Group::Edge, Group::Checkout];
        for group in if self.only.is_empty() {
            &all
        } else {
            self.only.as_slice()
        } {
            if !groups.contains(group) {
                groups.push(*group);
            }
        }
        groups
    }

    /// The programs that the groups need.
    fn program_names(&self) -> anyhow::Result<BTreeSet<&'static str>> {
        let mut names = BTreeSet::new();
        for group in self.groups() {
            match group {
                Group::Inventory | Group::Scale | Group::Retention => {
                    names.extend(["inventory-raft"])
                }
                Group::Audit => names.extend(["inventory-raft", "orders", "chaos"]),
                Group::Edge | Group::Checkout => names.extend(Spec::one_store()?.programs()),
                Group::Orders => {
                    names.extend(orders::spec()?.programs());
                    names.extend(["chaos"])
                }
                Group::Pages | Group::Regions | Group::Idle => {
                    names.extend(Spec::read(None)?.with_wan().programs())
                }
                Group::Links => names.extend(Spec::one_store()?.with_links().programs()),
                Group::EdgeIdle | Group::EdgeOverload | Group::EdgeCold => {
                    names.extend(["storefront-edge"])
                }
                Group::Search => names.extend(["catalog"]),
                Group::Dashboard | Group::Restart => names.extend(Spec::one_region()?.programs()),
            }
        }
        Ok(names)
    }

    /// Builds only the programs that the groups need.
    fn programs(&self) -> anyhow::Result<Programs> {
        let names: Vec<&str> = self.program_names()?.into_iter().collect();
        match &self.programs {
            Some(folder) => Programs::linked_to(folder, &names),
            None if self.unoptimised => Ok(Programs::built(false)),
            None => Programs::build(&names, true),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_json_always_has_both_lists() {
        let round = Round {
            ops_per_s: 10.0,
            p50_us: 1,
            p99_us: 2,
            errors: 0,
        };
        let measured = [Measured::of("checkout/full", "ours", &[round]).unwrap()];
        let figures = [Figure::new("checkout/full", "answered 202", 3.0, "checkouts").at_most(5.0)];
        for (measured, figures) in [
            (&measured[..], &figures[..]),
            (&measured[..], &[]),
            (&[], &figures[..]),
            (&[], &[]),
        ] {
            let document: serde_json::Value =
                serde_json::from_str(&document(measured, figures).unwrap()).unwrap();
            let lengths =
                ["measured", "figures"].map(|part| document[part].as_array().unwrap().len());
            assert_eq!(lengths, [measured.len(), figures.len()]);
        }
    }

    #[test]
    fn the_dashboard_has_more_orders_than_the_audit() {
        let orders = |line: &str| BenchArgs::parse_from(line.split(' ')).orders;
        assert_eq!(orders("bench audit"), 1_000_000);
        assert_eq!(orders("bench dashboard"), 2_000_000);
        assert_eq!(orders("bench dashboard --orders 5000"), 5_000);
    }

    #[test]
    fn a_round_takes_whole_seconds() {
        let seconds = |time: &str| {
            BenchArgs::try_parse_from(["bench", "--for", time])
                .ok()
                .map(|args| args.seconds)
        };
        assert_eq!(
            ["10s", "2m", "10", "1500ms", "11m"].map(seconds),
            [Some(10), Some(120), None, None, None]
        );
    }

    #[test]
    fn long_groups_are_run_only_when_named_and_each_group_once() {
        let groups = |line: &str| BenchArgs::parse_from(line.split(' ')).groups();
        assert_eq!(
            groups("bench"),
            [Group::Inventory, Group::Edge, Group::Checkout]
        );
        assert_eq!(
            groups("bench edge-cold edge edge-cold --against nginx,varnish"),
            [Group::EdgeCold, Group::Edge]
        );
    }
}
