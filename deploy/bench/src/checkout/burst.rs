//! `checkout/burst`: 10,000 shoppers check out within one second, and 500 units are in stock.
//!
//! Every shopper has a session and a cart with one unit before the burst. A shopper repeats the
//! request until the response is final. The time runs from the moment when the shopper wanted to
//! buy, and includes all repetitions.

use std::{cell::RefCell, io, rc::Rc, time::Duration};

use chaos::workload::{Sale, Shopper};
use deploy_api::{ProcessKind, Topology};
use futures_util::{StreamExt, TryStreamExt, stream};
use hdrhistogram::Histogram;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};
use uuid::Uuid;

use super::{
    request::{PAUSE, Reply, check_out},
    shoppers::{REGISTERING, retry},
};
use crate::{Bench, crowd, drive::Round, figures::Figure, pace::pace, table::Measured, wire::Wire};

const NAME: &str = "checkout/burst";

pub(super) const SHOPPERS: usize = 10_000;
const UNITS: u64 = 500;

/// All shoppers come within this time.
const ARRIVAL_WINDOW: Duration = Duration::from_secs(1);

/// Target on a machine with two cores: all shoppers have a final response by then.
const LONGEST_S: f64 = 10.0;

/// Request timeout. An edge keeps a checkout in the waiting line for up to 15 s, and then processes
/// it for up to 15 s.
const CHECKOUT_TIMEOUT: Duration = Duration::from_secs(35);

/// A shopper without a final response gives up after this time. An edge sends shoppers away for up
/// to 5 minutes.
const MAX_WAIT: Duration = Duration::from_secs(600);

/// The histogram covers 1 us to 20 minutes, with three digits.
const LONGEST_US: u64 = 1_200_000_000;

/// Numbers of final responses, and of repeated requests.
struct Results {
    recorded: u64,
    accepted: u64,
    sold_out: u64,
    /// Another final response, or none.
    failed: u64,
    /// The first response that counted as failed.
    first_failure: Option<String>,
    tickets: u64,
    repeated: u64,
    latencies_us: Histogram<u64>,
}

impl Results {
    fn new() -> anyhow::Result<Self> {
        let latencies_us = Histogram::new_with_bounds(1, LONGEST_US, 3)?;
        let (recorded, accepted, sold_out, failed, tickets, repeated) = Default::default();
        Ok(Self {
            recorded,
            accepted,
            sold_out,
            failed,
            first_failure: None,
            tickets,
            repeated,
            latencies_us,
        })
    }

    fn seconds(&self, quantile: f64) -> f64 {
        self.latencies_us.value_at_quantile(quantile) as f64 / 1e6
    }

    /// `left`: units in the inventory after the burst.
    fn figures(&self, left: u64) -> Vec<Figure> {
        let of = |figure: &'static str, value: f64, unit: &'static str| {
            Figure::new(NAME, figure, value, unit)
        };
        let bought = self.recorded + self.accepted;
        let sold = UNITS.saturating_sub(left);
        vec![
            of("answered 201", self.recorded as f64, "shoppers"),
            of("answered 202", self.accepted as f64, "shoppers"),
            of("answered 409", self.sold_out as f64, "shoppers")
                .exactly((SHOPPERS as u64 - UNITS) as f64),
            of("another response, or none", self.failed as f64, "shoppers").exactly(0.0),
            of("units that shoppers bought", bought as f64, "units").exactly(UNITS as f64),
            of("units that the inventory sold", sold as f64, "units").exactly(UNITS as f64),
            of(
                "tickets of the waiting line",
                self.tickets as f64,
                "responses",
            ),
            of(
                "repeated after 503, 504 or no response",
                self.repeated as f64,
                "requests",
            ),
            of("p99 until the final response", self.seconds(0.99), "s"),
            of("longest until the final response", self.seconds(1.0), "s").at_most(LONGEST_S),
        ]
    }

    fn round(&self) -> Round {
        let at = |quantile| self.latencies_us.value_at_quantile(quantile);
        Round {
            ops_per_s: SHOPPERS as f64 / self.seconds(1.0),
            p50_us: at(0.5),
            p99_us: at(0.99),
            errors: self.failed,
        }
    }
}

/// The shoppers at one edge. They share a limited number of connections.
struct Burst {
    edge: String,
    tokens: Vec<String>,
    idle: RefCell<Vec<Wire>>,
    connections: Semaphore,
    results: RefCell<Results>,
}

impl Burst {
    async fn prepare(edge: String, sku: &str, connections: usize) -> anyhow::Result<Self> {
        let http = reqwest::Client::new();
        let guest =
            async |_| retry(async || Shopper::guest(http.clone(), &edge, (sku, 1)).await).await;
        let guests = stream::iter(0..SHOPPERS)
            .map(guest)
            .buffer_unordered(REGISTERING);
        let tokens = guests
            .map_ok(|guest| guest.token().to_owned())
            .try_collect()
            .await?;
        let idle = RefCell::new(crowd::open(&edge, connections, None).await?);
        Ok(Self {
            edge,
            tokens,
            idle,
            connections: Semaphore::new(connections),
            results: RefCell::new(Results::new()?),
        })
    }

    /// Repeats the checkout of one shopper until the response is final.
    async fn buy(&self, token: &str, due: Instant) {
        let key = Uuid::new_v4();
        let mut ticket = None;
        let mut last = String::new();
        while due.elapsed() < MAX_WAIT {
            let pause = match self.ask(token, key, ticket.as_deref()).await {
                Ok(reply) if matches!(reply.status, 429 | 503 | 504) => {
                    let mut results = self.results.borrow_mut();
                    *(if reply.ticket.is_some() {
                        &mut results.tickets
                    } else {
                        &mut results.repeated
                    }) += 1;
                    (ticket, last) = (reply.ticket.or(ticket), reply.refusal);
                    reply.retry_after
                }
                Ok(reply) => return self.note(reply.status, reply.refusal, due),
                Err(error) => {
                    self.results.borrow_mut().repeated += 1;
                    last = error.to_string();
                    PAUSE
                }
            };
            tokio::time::sleep(pause).await;
        }
        self.note(0, last, due);
    }

    /// Sends one request over a free connection. An edge closes idle connections. Like a browser,
    /// the shopper then opens a new one at once.
    async fn ask(&self, token: &str, key: Uuid, ticket: Option<&str>) -> io::Result<Reply> {
        let _permit = self.connections.acquire().await.map_err(io::Error::other)?;
        let idle = self.idle.borrow_mut().pop();
        let is_new = idle.is_none();
        let mut wire = match idle {
            Some(wire) => wire,
            None => Wire::open(&self.edge).await?,
        };
        let mut reply = timeout(CHECKOUT_TIMEOUT, check_out(&mut wire, token, key, ticket)).await?;
        if reply.is_err() && !is_new {
            wire = Wire::open(&self.edge).await?;
            reply = timeout(CHECKOUT_TIMEOUT, check_out(&mut wire, token, key, ticket)).await?;
        }
        self.idle.borrow_mut().extend(reply.is_ok().then_some(wire));
        reply
    }

    fn note(&self, status: u16, refusal: String, due: Instant) {
        let mut results = self.results.borrow_mut();
        match status {
            201 => results.recorded += 1,
            202 => results.accepted += 1,
            409 if refusal.contains("insufficient-stock") => results.sold_out += 1,
            _ => {
                results.failed += 1;
                results
                    .first_failure
                    .get_or_insert_with(|| format!("{status}: {refusal}"));
            }
        }
        results
            .latencies_us
            .saturating_record(u64::try_from(due.elapsed().as_micros()).unwrap_or(LONGEST_US));
    }
}

/// `connections`: as many as the limit of open files allows.
pub(super) async fn run(
    topology: &Topology,
    connections: usize,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let sale = Sale::of(topology, UNITS).await?;
    bench
        .progress
        .set_message(format!("{NAME}: {SHOPPERS} shoppers fill their carts"));
    let edge = topology.http_of(ProcessKind::Edge).swap_remove(0);
    let burst = Rc::new(Burst::prepare(edge, sale.sku().as_str(), connections).await?);
    sale.open().await?;
    bench
        .progress
        .set_message(format!("{NAME}: {SHOPPERS} shoppers check out"));
    pace(
        SHOPPERS as f64 / ARRIVAL_WINDOW.as_secs_f64(),
        ARRIVAL_WINDOW,
        |nth, due| {
            let burst = burst.clone();
            let nth = usize::try_from(nth).unwrap_or_default();
            tokio::task::spawn_local(async move { burst.buy(&burst.tokens[nth], due).await });
        },
    )
    .await;
    let left = sale.left().await?;
    let results = burst.results.borrow();
    if let Some(failure) = &results.first_failure {
        bench
            .progress
            .suspend(|| eprintln!("{NAME}: first other response: {failure}"));
    }
    bench
        .measured
        .push(Measured::of(NAME, "ours", &[results.round()])?);
    bench.figures.push(Figure::new(
        NAME,
        "connections of the shoppers",
        connections as f64,
        "connections",
    ));
    bench.figures.extend(results.figures(left));
    Ok(())
}
