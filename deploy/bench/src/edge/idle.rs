//! `edge-idle`: how much memory an idle connection needs, and how much thousands of them slow down
//! other connections.

use std::path::Path;

use anyhow::Context;
use deploy::Programs;

use super::{
    hits::{BODY_BYTES, PATH, Target},
    origin::{Answers, Origin},
    ours,
    server::Server,
    wrk::Wrk,
};
use crate::{Bench, crowd, figures::Figure, nodes::resident, table::median, wire::get};

const NAME: &str = "edge-idle";

const IDLE: usize = 100_000;

/// Connections with constant load.
const BUSY_CONNECTIONS: u32 = 64;

/// Limit for the edge's memory for one idle connection, in KiB.
const AT_MOST_KIB: f64 = 12.0;

/// Throughput of the busy connections beside the idle ones, as a share of their throughput alone.
const AT_LEAST_SHARE: f64 = 0.9;

/// The results of one round.
struct Seen {
    alone: f64,
    beside: f64,
    /// Additional memory for each connection, in KiB: of the edge, and of the kernel for one end.
    edge_kib: f64,
    kernel_kib: f64,
    alive: usize,
}

/// The kernel's memory for its own objects, such as sockets, in bytes (`Slab` of proc_meminfo(5)).
fn kernel() -> anyhow::Result<u64> {
    let text = std::fs::read_to_string("/proc/meminfo")?;
    let kib = text.lines().find_map(|line| {
        line.strip_prefix("Slab:")?
            .trim()
            .strip_suffix(" kB")?
            .parse::<u64>()
            .ok()
    });
    Ok(kib.context("no Slab in /proc/meminfo")? * 1024)
}

async fn round(edge: &Server, wrk: &Wrk, seconds: u64, connections: usize) -> anyhow::Result<Seen> {
    let target = Target::of("ours", edge);
    let request = get(PATH);
    let alone = target.run(wrk, BUSY_CONNECTIONS, seconds)?.round.ops_per_s;
    let before = (resident(edge.pid())?, kernel()?);
    let mut crowd = crowd::open(&edge.address, connections, Some(&request)).await?;
    let beside = target.run(wrk, BUSY_CONNECTIONS, seconds)?.round.ops_per_s;
    // By now, all connections have been idle for a while.
    let after = (resident(edge.pid())?, kernel()?);
    let each_kib = |grown: u64| grown as f64 / connections as f64 / 1024.0;
    let edge_kib = each_kib(after.0.saturating_sub(before.0));
    // Both ends of each connection are on this machine.
    let kernel_kib = each_kib(after.1.saturating_sub(before.1) / 2);
    Ok(Seen {
        alone,
        beside,
        edge_kib,
        kernel_kib,
        alive: crowd::alive(&mut crowd, &request).await,
    })
}

pub(super) async fn run(
    programs: &Programs,
    bench: &Bench<'_>,
    directory: &Path,
    wrk: &Wrk,
) -> anyhow::Result<Vec<Figure>> {
    let connections = crowd::allow(IDLE)?;
    let edge = ours::start(
        programs,
        Origin::start(Answers::immediate(BODY_BYTES))?,
        directory,
    )?;
    edge.fill(PATH).await?;
    let mut rounds = Vec::new();
    for nth in 1..=bench.rounds {
        let text = format!(
            "{NAME}, round {nth} of {}: {connections} connections",
            bench.rounds
        );
        bench.progress.set_message(text);
        rounds.push(round(&edge, wrk, bench.args.seconds, connections).await?);
    }
    // In later rounds, the edge reuses memory that the allocator kept from the first.
    let first = rounds.first().context("no round was run")?;
    let alive = rounds
        .iter()
        .map(|seen| seen.alive)
        .min()
        .unwrap_or_default();
    let of = |figure: &'static str, value: f64, unit: &'static str| {
        Figure::new(NAME, figure, value, unit)
    };
    let middle = |what: fn(&Seen) -> f64| median(rounds.iter().map(what).collect());
    Ok(vec![
        of(
            "idle connections (up to 100,000, if the limit of open files allows it)",
            connections as f64,
            "connections",
        ),
        of(
            "idle connections still open at the end, worst round",
            alive as f64,
            "connections",
        )
        .at_least(connections as f64),
        of(
            "resident memory of the edge for each idle connection",
            first.edge_kib,
            "KiB",
        )
        .at_most(AT_MOST_KIB),
        of(
            "kernel memory for the socket of each idle connection",
            first.kernel_kib,
            "KiB",
        ),
        of(
            "hits of 64 busy connections alone",
            middle(|seen| seen.alone),
            "/s",
        ),
        of(
            "hits of 64 busy connections beside the idle ones",
            middle(|seen| seen.beside),
            "/s",
        ),
        of(
            "remaining throughput of the busy connections",
            middle(|seen| seen.beside / seen.alone),
            "x",
        )
        .at_least(AT_LEAST_SHARE),
    ])
}
