//! `edge-overload`: ten times the load that the edge and the shop can serve, and how many requests
//! still succeed.
//!
//! The catalog is the bottleneck, because no load generator on the same machine could offer ten
//! times the cache hits of an edge.

use std::{path::Path, rc::Rc, time::Duration};

use anyhow::Context;
use deploy::Programs;

use super::{
    hits::BODY_BYTES,
    open_loop::{ALL, HOT, Kind, MAX_CONNECTIONS, Seen, hot_path, offer},
    ours,
    server::Server,
    shop::Shop,
};
use crate::{Bench, crowd, figures::Figure};

const NAME: &str = "edge-overload";

/// The first offered rate, and how much each step adds. 40 % of the requests need the catalog,
/// which is saturated at 1,000 requests a second.
const FIRST_RATE: u32 = 400;
const STEP_PERCENT: u32 = 10;
const MAX_STEPS: usize = 16;

/// A rate is sustainable if at least this share of its requests succeeds in time, and if the p99 is
/// at most `CARRIED_P99_MS`. When a queue grows in front of the catalog, the p99 rises first.
const CARRIED: f64 = 0.99;
const CARRIED_P99_MS: f64 = 250.0;

const TIMES: u32 = 10;

/// Goodput under overload, as a share of the goodput at the sustainable rate.
const AT_LEAST: f64 = 0.8;

/// Offers load at increasing rates.
struct Load<'a> {
    edge: &'a Server,
    /// Session tokens.
    shoppers: Rc<[String]>,
    time: Duration,
    /// Number of requests so far.
    numbered: u64,
}

impl Load<'_> {
    async fn offer(&mut self, rate: u32) -> anyhow::Result<Seen> {
        let seen = offer(
            &self.edge.address,
            &self.shoppers,
            rate,
            self.time,
            self.numbered,
        )
        .await?;
        self.numbered += u64::from(rate) * self.time.as_secs() + 1;
        // Requests that are still open at the origin must not count for the next rate.
        tokio::time::sleep(Duration::from_secs(1)).await;
        Ok(seen)
    }
}

fn next(rate: u32) -> u32 {
    rate + rate * STEP_PERCENT / 100
}

pub(super) async fn run(
    programs: &Programs,
    bench: &Bench<'_>,
    directory: &Path,
) -> anyhow::Result<Vec<Figure>> {
    crowd::allow(MAX_CONNECTIONS)?;
    let shop = Shop::start(BODY_BYTES, directory)?;
    let edge = ours::start_before(programs, &shop, directory)?;
    for nth in 0..HOT {
        bench
            .progress
            .set_message(format!("{NAME}: {nth} of {HOT} objects in the cache"));
        edge.fill(&hot_path(nth)).await?;
    }
    let shoppers = shop.shoppers.as_slice().into();
    let mut load = Load {
        edge: &edge,
        shoppers,
        time: Duration::from_secs(bench.args.seconds),
        numbered: 0,
    };
    let (rate, carried) = sustainable_load(&mut load, bench).await?;
    bench
        .progress
        .set_message(format!("{NAME}: {} requests a second", rate * TIMES));
    let flooded = load.offer(rate * TIMES).await?;
    Ok(figures(rate, &carried, &flooded))
}

/// Finds the highest sustainable rate, and returns it with its results.
async fn sustainable_load(load: &mut Load<'_>, bench: &Bench<'_>) -> anyhow::Result<(u32, Seen)> {
    let mut carried = None;
    let mut rate = FIRST_RATE;
    let mut refused = 0;
    let mut last = String::new();
    // A rate is too high if it fails twice in a row. One failure can have other reasons.
    for _ in 0..MAX_STEPS {
        bench
            .progress
            .set_message(format!("{NAME}: {rate} requests a second"));
        let seen = load.offer(rate).await?;
        if seen.good_share() >= CARRIED && p99_ms(&seen) <= CARRIED_P99_MS {
            carried = Some((rate, seen));
            (rate, refused) = (next(rate), 0);
            continue;
        }
        last = format!("{:?}, p99 {} ms", seen.of, p99_ms(&seen));
        refused += 1;
        if refused == 2 {
            break;
        }
    }
    carried.with_context(|| format!("even {FIRST_RATE} requests a second are too many: {last}"))
}

fn figures(rate: u32, carried: &Seen, flooded: &Seen) -> Vec<Figure> {
    let of = |figure: &'static str, value: f64, unit: &'static str| {
        Figure::new(NAME, figure, value, unit)
    };
    let left = |kind: Kind| flooded.goodput(&[kind]) / carried.goodput(&[kind]);
    let all = |what: fn(&super::open_loop::Count) -> u64| {
        flooded.of.values().map(what).sum::<u64>() as f64
    };
    vec![
        of(
            "sustainable load (50 % hits, 40 % misses, 10 % checkouts)",
            f64::from(rate),
            "requests/s",
        ),
        of("offered overload", f64::from(rate * TIMES), "requests/s"),
        of(
            "goodput of misses at the sustainable load",
            carried.goodput(&[Kind::Miss]),
            "/s",
        ),
        of(
            "goodput of misses under ten times the load",
            flooded.goodput(&[Kind::Miss]),
            "/s",
        ),
        of(
            "remaining goodput: all requests",
            flooded.goodput(&ALL) / carried.goodput(&ALL),
            "x",
        )
        .at_least(AT_LEAST),
        of("remaining goodput: misses", left(Kind::Miss), "x").at_least(AT_LEAST),
        of("remaining goodput: checkouts", left(Kind::Checkout), "x").at_least(AT_LEAST),
        of(
            "successful checkouts under ten times the load",
            share(flooded, Kind::Checkout),
            "x",
        )
        .at_least(AT_LEAST),
        of(
            "successful hits under ten times the load",
            share(flooded, Kind::Hit),
            "x",
        )
        .at_least(CARRIED),
        of(
            "p99 of accepted requests at the sustainable load",
            p99_ms(carried),
            "ms",
        ),
        of(
            "p99 of accepted requests under ten times the load",
            p99_ms(flooded),
            "ms",
        ),
        of(
            "p99 of accepted hits under ten times the load",
            p99_of_ms(flooded, Kind::Hit),
            "ms",
        ),
        of(
            "p99 of accepted misses under ten times the load",
            p99_of_ms(flooded, Kind::Miss),
            "ms",
        ),
        of(
            "p99 of accepted checkouts under ten times the load",
            p99_of_ms(flooded, Kind::Checkout),
            "ms",
        ),
        of(
            "delay of the load generator, p99",
            flooded.lag_us.value_at_quantile(0.99) as f64 / 1e3,
            "ms",
        ),
        of(
            "rejected with 429 or 503",
            all(|count| count.refused),
            "requests",
        ),
        of(
            "successful, but too late",
            all(|count| count.late),
            "requests",
        ),
        of(
            "no response or an error",
            all(|count| count.failed),
            "requests",
        ),
    ]
}

fn p99_ms(seen: &Seen) -> f64 {
    seen.accepted_us.value_at_quantile(0.99) as f64 / 1e3
}

fn p99_of_ms(seen: &Seen, kind: Kind) -> f64 {
    seen.accepted_of_us
        .get(&kind)
        .map_or(0.0, |of| of.value_at_quantile(0.99) as f64 / 1e3)
}

fn share(seen: &Seen, kind: Kind) -> f64 {
    seen.of
        .get(&kind)
        .map_or(0.0, |count| count.good as f64 / count.offered.max(1) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::edge::{
        open_loop::MIX,
        shop::{CATALOG_CONCURRENCY, CATALOG_TAKES},
    };

    #[test]
    fn the_steps_exceed_the_capacity_of_the_catalog() {
        let last = (0..MAX_STEPS).fold(FIRST_RATE, |rate, _| next(rate));
        let capacity = CATALOG_CONCURRENCY as f64 / CATALOG_TAKES.as_secs_f64();
        let misses =
            MIX.iter().filter(|kind| **kind == Kind::Miss).count() as f64 / MIX.len() as f64;
        assert!(
            f64::from(last) * misses > capacity,
            "{last} requests a second do not fill {capacity}"
        );
        assert!(f64::from(FIRST_RATE) * misses < capacity);
    }
}
