//! Closed loops: each caller sends its next request after the last response. Only successful
//! operations in the measured time count.

use std::{
    cell::RefCell,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::Context;
use clap::{Parser, ValueEnum};
use hdrhistogram::Histogram;
use serde::Serialize;
use tokio::{task::LocalSet, time::timeout};
use tonic::Status;

use crate::{api::PutRequest, client::Client};

/// Latencies are between 1 us and a minute, with three significant digits.
const LONGEST_US: u64 = 60_000_000;

/// Initial value of each counter, enough for any round.
const INITIAL_STOCK: u64 = 1_000_000_000;

/// About the size of a purchase.
const VALUE: [u8; 64] = [b'x'; 64];

/// Keys in one transaction during the setup, which is etcd's limit.
const FILL_BATCH_SIZE: usize = 128;

/// Time limit for open requests after the end of the round.
const LAST_ANSWERS: Duration = Duration::from_secs(30);

/// Time limit for the setup.
const PREPARE_LIMIT: Duration = Duration::from_secs(120);

/// Load before the measurement.
const WARM_UP: Duration = Duration::from_secs(1);

/// Pause after an error, so that callers do not retry in a busy loop.
const PAUSE: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Workload {
    /// Puts over many keys
    Put,
    /// Puts of one key
    Hot,
    /// Decrement a counter: read it, and write it if it has not changed; retry until that succeeds
    Txn,
    /// Linearizable reads over many keys
    Read,
}

#[derive(Debug, Parser)]
#[command(version, about = "Measures etcd through its own API")]
pub(crate) struct Args {
    /// host:port of the leader's client API
    #[arg(long)]
    endpoint: String,
    #[arg(long, value_enum)]
    workload: Workload,
    #[arg(long, default_value_t = 256, value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..=65_536))]
    callers: usize,
    /// HTTP/2 connections that the callers share
    #[arg(long, default_value_t = 8, value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..=1_024))]
    connections: usize,
    /// Duration of the measurement, such as 10s or 1m
    #[arg(long = "for", default_value = "5s")]
    time: humantime::Duration,
    /// Number of keys
    #[arg(long, default_value_t = 10_000, value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..=10_000_000))]
    keys: usize,
}

/// The results of a round, printed as one line of JSON. Latencies are in microseconds, from the
/// first request of an operation to its last response.
#[derive(Debug, Serialize)]
pub(crate) struct Round {
    ops_per_s: f64,
    p50_us: u64,
    p99_us: u64,
    errors: u64,
}

/// The measured time. Operations that end within it count.
#[derive(Clone, Copy)]
struct Window {
    from: Instant,
    to: Instant,
}

/// The results of all callers. One histogram for each caller would push the members' data out of
/// the processor's caches.
struct Tally {
    latencies: Histogram<u64>,
    errors: u64,
}

fn key(number: usize) -> Vec<u8> {
    format!("bench-{number}").into_bytes()
}

/// Runs one round. Fails if etcd cannot be reached, or if the setup fails.
pub(crate) async fn run(args: Args) -> anyhow::Result<Round> {
    let callers = args.callers;
    let mut clients = Vec::new();
    for _ in 0..args.connections.min(callers) {
        clients.push(Client::connect(&args.endpoint).await?);
    }
    let first = clients.first_mut().context("no connection")?;
    let prepared = timeout(PREPARE_LIMIT, prepare(first, &args))
        .await
        .context("etcd takes too long to write the keys")?;
    prepared.context("cannot write the keys")?;

    let from = Instant::now() + WARM_UP;
    let window = Window {
        from,
        to: from + *args.time,
    };
    let latencies = Histogram::new_with_bounds(1, LONGEST_US, 3)?;
    let tally = Rc::new(RefCell::new(Tally {
        latencies,
        errors: 0,
    }));
    let args = Rc::new(args);
    let tasks = LocalSet::new();
    for (n, client) in (0..callers).zip(clients.iter().cycle()) {
        let caller = Caller {
            client: client.clone(),
            args: args.clone(),
            next: n * 31,
        };
        tasks.spawn_local(caller.closed_loop(window, tally.clone()));
    }
    let longest = WARM_UP + *args.time + LAST_ANSWERS;
    timeout(longest, tasks)
        .await
        .context("etcd did not answer all requests")?;
    let all = tally.borrow();
    let ops = all.latencies.len();
    let seconds = (window.to - window.from).as_secs_f64();
    let at = |quantile| all.latencies.value_at_quantile(quantile);
    Ok(Round {
        ops_per_s: ops as f64 / seconds,
        p50_us: at(0.5),
        p99_us: at(0.99),
        errors: all.errors,
    })
}

/// Writes the keys that the workload reads.
async fn prepare(client: &mut Client, args: &Args) -> Result<(), Status> {
    if !matches!(args.workload, Workload::Txn | Workload::Read) {
        return Ok(());
    }
    for from in (0..args.keys).step_by(FILL_BATCH_SIZE) {
        let numbers = from..args.keys.min(from + FILL_BATCH_SIZE);
        let value = || INITIAL_STOCK.to_string().into_bytes();
        client
            .put_all(numbers.map(|n| PutRequest {
                key: key(n),
                value: value(),
            }))
            .await?;
    }
    // Puts of an earlier round would slow down these reads.
    client.defragment().await
}

struct Caller {
    client: Client,
    args: Rc<Args>,
    /// Position in a sequence of keys, different for each caller.
    next: usize,
}

impl Caller {
    fn key(&mut self) -> Vec<u8> {
        // A prime step spreads the requests evenly over all keys, without a random number
        // generator.
        self.next = (self.next + 7_919) % self.args.keys;
        key(if self.args.workload == Workload::Hot {
            0
        } else {
            self.next
        })
    }

    /// Runs one operation. Returns false if the time was over before it succeeded.
    async fn once(&mut self, end: Instant) -> Result<bool, Status> {
        let key = self.key();
        match self.args.workload {
            Workload::Put | Workload::Hot => {
                self.client.put(key, VALUE.to_vec()).await.map(|()| true)
            }
            Workload::Read => match self.client.read(key).await? {
                Some(_) => Ok(true),
                None => Err(Status::not_found("a key of the setup is missing")),
            },
            Workload::Txn => self.decrement(key, end).await,
        }
    }

    async fn decrement(&mut self, key: Vec<u8>, end: Instant) -> Result<bool, Status> {
        loop {
            let found = self
                .client
                .read(key.clone())
                .await?
                .ok_or_else(|| Status::not_found("a counter of the setup is missing"))?;
            let units: Option<u64> = std::str::from_utf8(&found.value)
                .ok()
                .and_then(|text| text.parse().ok());
            let left = units
                .and_then(|units| units.checked_sub(1))
                .ok_or_else(|| Status::out_of_range("the counter is zero"))?;
            if self
                .client
                .replace(
                    key.clone(),
                    left.to_string().into_bytes(),
                    found.mod_revision,
                )
                .await?
            {
                return Ok(true);
            }
            if Instant::now() >= end {
                return Ok(false);
            }
        }
    }

    async fn closed_loop(mut self, window: Window, tally: Rc<RefCell<Tally>>) {
        let mut asked = Instant::now();
        while asked < window.to {
            let done = self.once(window.to).await;
            let now = Instant::now();
            let counts = now >= window.from && now < window.to;
            match done {
                Ok(true) if counts => {
                    let latency = u64::try_from((now - asked).as_micros()).unwrap_or(LONGEST_US);
                    tally.borrow_mut().latencies.saturating_record(latency);
                }
                Ok(_) => {}
                Err(_) => {
                    tally.borrow_mut().errors += u64::from(counts);
                    tokio::time::sleep(PAUSE).await;
                }
            }
            asked = Instant::now();
        }
    }
}
