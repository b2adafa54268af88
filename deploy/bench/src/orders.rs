//! `orders`: complete orders at a fixed rate, until the queues are empty, with everything on one
//! machine. The other parties are as slow as real ones.

mod cost;
mod lag;
mod proof;
mod queues;
mod receiver;
mod server;
mod traffic;

use std::{rc::Rc, time::Duration};

use anyhow::{Context, ensure};
use deploy::{Payments, Programs, Spec, Supervisor};
use deploy_api::{ProcessKind, Topology};
use reqwest::Method;
use serde_json::json;
use tokio::{
    task::LocalSet,
    time::{Instant, sleep},
};

use crate::{
    Bench,
    bench_topology::BenchTopology,
    checkout::{processor::until_quiet, shoppers},
    colleague::{Colleague, command},
    crowd,
    figures::Figure,
    purchases::receive_skus,
};
use cost::Counters;
use lag::Sample;
use queues::Queues;
use receiver::Receiver;
use traffic::Traffic;

const STEADY: &str = "orders";
const BURST: &str = "orders/burst";

const PROVIDER_ROUND_TRIP: Duration = Duration::from_millis(400);
const MAIL_ROUND_TRIP: Duration = Duration::from_millis(60);
const WEBHOOK_DELAY: Duration = Duration::from_millis(200);

/// Orders before the measurement open connections, and prepare statements.
const WARM_UP: Duration = Duration::from_secs(2);

/// Carts, the stock history and delivered events are written up to ten seconds later.
const LATE_WRITES: Duration = Duration::from_secs(12);

const BURST_FACTOR: f64 = 10.0;

/// Longest wait for the queues to be empty, or to recover. An item whose first attempt fails may be
/// postponed for five minutes.
const MAX_WAIT: Duration = Duration::from_secs(420);

/// A queue grows if its lag rises by more than this. Jobs poll about once a second.
const MAX_GROWTH_S: f64 = 1.0;

pub(super) fn spec() -> anyhow::Result<Spec> {
    Ok(Spec::one_store()?
        .in_plaintext()
        .with_payments(Payments::Sandbox)
        .with_round_trip_to("payment-sandbox", PROVIDER_ROUND_TRIP)
        .with_round_trip_to("mailbox", MAIL_ROUND_TRIP)
        .with_statement_counts())
}

/// A failure keeps the figures that exist by then, and the logs.
pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    // The processes of the topology inherit the limit of open files.
    crowd::allow(2 * traffic::SHOPPER_CONNECTIONS)?;
    let mut shop = BenchTopology::start(STEADY, &spec()?, programs)?;
    let measured = LocalSet::new().block_on(runtime, measure(&shop, programs, bench));
    if let Err(error) = measured {
        let folder = shop.keep();
        let advice = format!("the logs are in {}", folder.display());
        bench.failures.push(format!("{error:#}; {advice}"));
    }
    Ok(())
}

async fn measure(
    shop: &BenchTopology,
    programs: &Programs,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let supervisor = &shop.supervisor;
    let topology = supervisor.topology();
    let receiver = Receiver::start(WEBHOOK_DELAY)?;
    let traffic = Rc::new(prepare(&topology, &receiver).await?);
    let mut queues = Queues::open(supervisor, traffic.clone(), bench.progress.clone()).await?;
    let rate = f64::from(bench.args.rate);
    until_quiet(&topology).await;
    traffic.offer(rate, WARM_UP).await;
    until_empty(&mut queues).await?;
    traffic.check()?;

    let usual = steady(supervisor, &traffic, &mut queues, bench).await?;
    if !bench.args.burst.is_zero() {
        burst(&traffic, &mut queues, &usual, bench).await?;
    }
    bench.progress.set_message("orders: the audit");
    let counts = proof::counts(supervisor, traffic.done(), &receiver).await?;
    bench
        .figures
        .extend(counts.iter().map(proof::Count::figure));
    let audited = proof::audit(programs, &shop.topology_file(), traffic.done());
    let checks = [traffic.check(), proof::check(&counts), audited];
    let failures = checks.into_iter().filter_map(Result::err);
    let failures = Vec::from_iter(failures.map(|error| format!("{error:#}")));
    ensure!(failures.is_empty(), "{}", failures.join("; "));
    bench.notes.push("orders: the audit agrees".to_owned());
    Ok(())
}

/// Gives the shop stock, a webhook, and the details without which it issues no invoices.
async fn prepare(topology: &Topology, receiver: &Receiver) -> anyhow::Result<Traffic> {
    let owner = Colleague::sign_in(topology).await?;
    let business = owner.request(Method::GET, "business").send().await?;
    let version = business.error_for_status()?.headers().get("etag").cloned();
    let change = owner
        .request(Method::PATCH, "business")
        .header("if-match", version.context("the business has no ETag")?)
        .header("content-type", "application/merge-patch+json");
    let details = json!({"name": "Example Shop GmbH", "address": "Musterweg 1\n10115 Berlin", "tax_number": "DE123456789"});
    command(change, &details).await?;
    let webhook = json!({"url": receiver.url()});
    owner.send("webhooks", &webhook).await?;

    let edge = topology.http_of(ProcessKind::Edge).swap_remove(0);
    let admin = topology.http_of(ProcessKind::Admin).swap_remove(0);
    until_quiet(topology).await;
    let skus = shoppers::skus(&edge).await?;
    receive_skus(&topology.http_of(ProcessKind::Inventory), &skus).await?;
    Traffic::new(edge, admin, owner.session, skus)
}

async fn until_empty(queues: &mut Queues) -> anyhow::Result<Vec<Sample>> {
    let is_empty = |samples: &[Sample]| samples.last().is_some_and(Sample::is_empty);
    let samples = queues.watch(MAX_WAIT, is_empty).await?;
    if let Some(last) = samples.last().filter(|last| !last.is_empty()) {
        anyhow::bail!("the queues are not empty after {MAX_WAIT:?}: {last}");
    }
    Ok(samples)
}

/// Returns the samples of the time with arrivals.
async fn steady(
    supervisor: &Supervisor,
    traffic: &Rc<Traffic>,
    queues: &mut Queues,
    bench: &mut Bench<'_>,
) -> anyhow::Result<Vec<Sample>> {
    let rate = f64::from(bench.args.rate);
    let time = Duration::from_secs(bench.args.seconds);
    let before = Counters::read(supervisor).await?;
    let earlier_orders = traffic.done().bought;
    traffic.reset_waits();
    let began = Instant::now();
    let ((), samples) = tokio::join!(traffic.offer(rate, time), queues.watch(time, |_| false));
    let samples = samples?;
    for (queue, growth) in lag::growth(&samples) {
        let figure = Figure::new(STEADY, format!("growth of the lag: {queue}"), growth, "s");
        bench.figures.push(figure.at_most(MAX_GROWTH_S));
    }
    let rest = until_empty(queues).await?;
    let took = began.elapsed();
    let orders = (traffic.done().bought - earlier_orders) as f64;
    let figure = |name: &'static str, value, unit| Figure::new(STEADY, name, value, unit);
    let tail = took.saturating_sub(time).as_secs_f64();
    let sustained = orders / took.as_secs_f64();
    bench
        .figures
        .extend(longest_lags(STEADY, &[samples.as_slice(), &rest].concat()));
    bench.figures.extend([
        figure("offered rate", rate, "orders/s"),
        figure(
            "sustained rate, until the queues are empty",
            sustained,
            "orders/s",
        ),
        figure("queues are empty after the last arrival", tail, "s"),
    ]);
    bench.figures.extend(traffic.waits(STEADY));
    sleep(LATE_WRITES).await;
    let after = Counters::read(supervisor).await?;
    bench.figures.extend(before.figures(&after, orders, STEADY));
    bench.notes.push(before.frequent_statements(&after, orders));
    Ok(samples)
}

/// After the burst, orders arrive at the usual rate until the queues have recovered.
async fn burst(
    traffic: &Rc<Traffic>,
    queues: &mut Queues,
    usual: &[Sample],
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let rate = f64::from(bench.args.rate);
    let time = bench.args.burst;
    traffic.reset_waits();
    let crowd = traffic.offer(BURST_FACTOR * rate, time);
    let ((), during) = tokio::join!(crowd, queues.watch(time, |_| false));
    let ended = Instant::now();
    let usual = lag::longest(usual);
    let has_recovered = |samples: &[Sample]| lag::recovered_at(samples, &usual).is_some();
    let after = tokio::select! {
        () = traffic.offer(rate, 2 * MAX_WAIT) => Vec::new(),
        samples = queues.watch(MAX_WAIT, has_recovered) => samples?,
    };
    let recovery = lag::recovered_at(&after, &usual).map(|at| (at - ended).as_secs_f64());
    let name = format!("time to recover from {time:?} of tenfold load, under the usual load");
    let recovery = Figure::new(BURST, name, recovery.unwrap_or(f64::INFINITY), "s");
    bench
        .figures
        .extend(longest_lags(BURST, &[during?, after].concat()));
    bench.figures.push(recovery.at_most(MAX_WAIT.as_secs_f64()));
    until_empty(queues).await?;
    bench.figures.extend(traffic.waits(BURST));
    sleep(LATE_WRITES).await;
    Ok(())
}

fn longest_lags(bench: &'static str, samples: &[Sample]) -> Vec<Figure> {
    let figure = |(queue, lag)| Figure::new(bench, format!("longest lag: {queue}"), lag, "s");
    lag::longest(samples).into_iter().map(figure).collect()
}
