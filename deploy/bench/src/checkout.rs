//! `checkout`: whole checkouts through an edge, with everything on one machine: three inventory
//! nodes, PostgreSQL with fsync, Redis, the catalog, one `orders`, one edge, and the load
//! generator.
//!
//! One checkout is three requests of a shopper with a session: two lines into the cart, and the
//! purchase. Only final responses count: 201 means recorded in PostgreSQL, and 202 means accepted.
//! If the edge answers `429 waiting-line`, the shopper repeats the purchase with the ticket.

mod arrivals;
mod backlog;
mod burst;
mod in_browser;
pub(super) mod processor;
pub(super) mod request;
pub(super) mod shoppers;

use std::{rc::Rc, time::Duration};

use anyhow::ensure;
use deploy::{Programs, Spec, Supervisor};
use deploy_api::ProcessKind;

use super::{
    Bench,
    bench_topology::BenchTopology,
    crowd,
    drive::{Round, round},
    figures::Figure,
    purchases::receive_skus,
    table::Measured,
};
use processor::ProcessorTime;
use shoppers::{CheckoutResult, Shoppers};

/// Concurrent shoppers of the closed loop. The latency at the peak is this number divided by the
/// throughput.
pub(super) const MAX_CONCURRENCY: usize = 128;

/// Number of prepared sessions. An arrival must always find one without a checkout in progress.
pub(super) const SESSIONS: usize = 1_024;

/// Targets on a machine with two cores.
const FULL_PER_S: f64 = 1_100.0;
const DOWN_PER_S: f64 = 1_300.0;

/// PostgreSQL must record a backlog of 100,000 orders within a minute.
const BACKLOG_PER_S: f64 = 100_000.0 / 60.0;

const FULL: &str = "checkout/full";
const DOWN: &str = "checkout/postgres-down";

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Part {
    /// The most checkouts a second, and the processor time of each
    Peak,
    /// The latency at --rate checkouts a second
    Latency,
    /// Checkouts while PostgreSQL is stopped, and their backlog
    PostgresDown,
    /// 10,000 shoppers for 500 units
    Burst,
    /// Checkouts through the pages, by card, with goods of a seller; runs only by name
    Browser,
}

impl Part {
    fn is_chosen(self, bench: &Bench<'_>) -> bool {
        bench.args.parts.is_empty() || bench.args.parts.contains(&self)
    }
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    if bench.args.parts.contains(&Part::Browser) {
        in_browser::run(programs, runtime, bench)?;
    }
    // The processes of the topology inherit the limit of open files.
    let connections = crowd::allow(burst::SHOPPERS)?;
    let bench_topology =
        BenchTopology::start("checkout", &Spec::one_store()?.in_plaintext(), programs)?;
    runtime.block_on(async {
        let steady = [Part::Peak, Part::Latency, Part::PostgresDown];
        if steady.iter().any(|part| part.is_chosen(bench)) {
            measure(&bench_topology.supervisor, bench).await?;
        }
        if Part::Burst.is_chosen(bench) {
            burst::run(&bench_topology.supervisor.topology(), connections, bench).await?;
        }
        Ok(())
    })
}

async fn measure(supervisor: &Supervisor, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let edge = topology.http_of(ProcessKind::Edge).swap_remove(0);
    // Debug programs register slowly, and only arrivals need more sessions than run at once.
    let is_brief = cfg!(debug_assertions) && !Part::Latency.is_chosen(bench);
    let sessions = if is_brief { MAX_CONCURRENCY } else { SESSIONS };
    bench
        .progress
        .set_message(format!("{FULL}: {sessions} sessions"));
    let shoppers = Rc::new(Shoppers::make(&edge, sessions).await?);
    receive_skus(&topology.http_of(ProcessKind::Inventory), shoppers.skus()).await?;
    // Otherwise, a part would pay for the e-mails and events of the one before it.
    let is_optimised = !cfg!(debug_assertions);
    let until_quiet = async || {
        if is_optimised {
            processor::until_quiet(&topology).await;
        }
    };
    if Part::Peak.is_chosen(bench) {
        until_quiet().await;
        at_the_peak(supervisor, &shoppers, bench).await?;
    }
    if Part::Latency.is_chosen(bench) {
        until_quiet().await;
        latency(&shoppers, bench).await?;
    }
    if Part::PostgresDown.is_chosen(bench) {
        until_quiet().await;
        without_postgres(supervisor, &shoppers, bench).await?;
    }
    Ok(())
}

async fn at_the_peak(
    supervisor: &Supervisor,
    shoppers: &Rc<Shoppers>,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    shoppers.take_counts();
    let before = ProcessorTime::read(&topology);
    let peak = closed(FULL, shoppers, bench).await?;
    let after = ProcessorTime::read(&topology);
    let recorded = shoppers.take_counts();
    let checkouts = recorded.recorded + recorded.accepted;
    bench
        .figures
        .extend(before.figures(&after, checkouts, FULL));
    bench.figures.push(
        Figure::new(
            FULL,
            "complete checkouts at the peak, answered 201",
            recorded.per_s(&peak),
            "/s",
        )
        .at_least(FULL_PER_S),
    );
    bench.figures.push(Figure::new(
        FULL,
        "answered 202 at the peak",
        recorded.accepted as f64,
        "checkouts",
    ));
    Ok(())
}

async fn latency(shoppers: &Rc<Shoppers>, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let rate = bench.args.rate;
    bench
        .progress
        .set_message(format!("{FULL}: {rate} arrivals a second"));
    let seen = arrivals::offer(
        shoppers,
        rate.into(),
        Duration::from_secs(bench.args.seconds),
    )
    .await?;
    bench.figures.extend(seen.figures(FULL, rate));
    Ok(())
}

async fn without_postgres(
    supervisor: &Supervisor,
    shoppers: &Rc<Shoppers>,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    shoppers.take_counts();
    supervisor.kill("postgres")?;
    let down = closed(DOWN, shoppers, bench).await?;
    let accepted = shoppers.take_counts();
    bench.figures.push(
        Figure::new(
            DOWN,
            "checkouts accepted (202)",
            accepted.share(accepted.accepted) * down.ops_per_s,
            "/s",
        )
        .at_least(DOWN_PER_S),
    );
    bench
        .progress
        .set_message(format!("{DOWN}: waiting until the backlog is recorded"));
    supervisor.start_process("postgres")?;
    let backlog = backlog::recorded(&topology).await?;
    bench.figures.push(Figure::new(
        DOWN,
        "orders in the backlog",
        backlog.orders as f64,
        "orders",
    ));
    bench.figures.push(Figure::new(
        DOWN,
        "time to record the backlog after PostgreSQL restarted",
        backlog.took.as_secs_f64(),
        "s",
    ));
    bench.figures.push(
        Figure::new(
            DOWN,
            "recording speed of the backlog",
            backlog.per_s(),
            "orders/s",
        )
        .at_least(BACKLOG_PER_S),
    );
    Ok(())
}

/// Runs the rounds of a closed loop, and returns the median one.
async fn closed(
    name: &'static str,
    shoppers: &Rc<Shoppers>,
    bench: &mut Bench<'_>,
) -> anyhow::Result<Round> {
    let mut rounds = Vec::new();
    for nth in 1..=bench.rounds {
        bench
            .progress
            .set_message(format!("{name}, round {nth} of {}", bench.rounds));
        let buyers = (0..MAX_CONCURRENCY).map(|_| {
            let shoppers = shoppers.clone();
            async move || shoppers.buy().await.ok().map(|_: CheckoutResult| 1)
        });
        rounds.push(round(buyers.collect(), Duration::from_secs(bench.args.seconds)).await?);
    }
    if let Some(refusal) = shoppers.take_refusal() {
        bench
            .progress
            .suspend(|| eprintln!("{name}: first error: {refusal}"));
    }
    bench.measured.push(Measured::of(name, "ours", &rounds)?);
    rounds.sort_by(|one, other| one.ops_per_s.total_cmp(&other.ops_per_s));
    let median = rounds[rounds.len() / 2];
    ensure!(
        median.ops_per_s > 0.0,
        "{name}: no checkout succeeded; see the logs of the topology"
    );
    Ok(median)
}
