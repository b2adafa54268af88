//! Whichever fault `chaos` injects, a region that cannot sell says so, and sells again afterwards.

use std::{
    io::{BufRead, BufReader},
    mem,
    process::Stdio,
    time::{Duration, Instant},
};

use chaos::fault::CATALOG;
use deploy::{Payments, Spec};
use futures_util::future::join_all;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use test_support::{Client, eventually_within};
use tokio::time::timeout;

use crate::{running::Running, shop::Api, stores::receive};

/// The arguments of `chaos inject`. Where a fault can stop sales, its target is one at which it does.
const FAULTS: &[&str] = &[
    "process.kill --target inventory",
    "process.kill --target payments",
    "process.kill --target postgres",
    "process.kill --target redis",
    "process.kill --target catalog",
    "process.stop --target orders",
    "process.pause --target inventory",
    "process.slow --target leader --set stopped_percent=99",
    "process.slow-start --target orders:eu",
    "partition.isolate --target region:ap",
    "partition.one-way --target region:ap",
    "partition.halves --target everything",
    "partition.bridge --target everything",
    "link.latency --target payments --set latency=10s",
    "link.bandwidth --target inventory --set bytes_per_s=10",
    "link.black-hole --target payments",
    "link.reset --target inventory",
    "link.refuse --target payments",
    "disk.full --target follower",
    "disk.sync-fails --target follower",
    "disk.slow --target inventory --set latency=60s",
    "disk.power-cut --target inventory",
    "disk.corrupt --target leader",
    "link.loss --target inventory --set loss_percent=90",
    "clock.skew --target inventory --set offset=-3600s",
    "member.demote --target leader",
];

/// The first two end by themselves, the third needs five regions, and the last an experiment.
const LEFT_OUT: [&str; 4] = [
    "process.rolling-restart",
    "leader.transfer",
    "partition.ring",
    "command",
];

/// A checkout that takes longer has failed.
const CHECKOUT_LIMIT: Duration = Duration::from_secs(8);

/// Time for the health to follow a fault, and its end.
const FOLLOWS_WITHIN: Duration = Duration::from_secs(60);

#[derive(Debug)]
struct Region {
    health: String,
    purchase: Result<(), String>,
}

impl Region {
    fn is_honest(&self) -> bool {
        self.purchase.is_ok() || self.health != "sells"
    }

    fn sells(&self) -> bool {
        self.purchase.is_ok() && self.health == "sells"
    }
}

async fn purchase(api: &Api, edge: usize) -> Result<(), String> {
    let guest = api.try_guest(edge, "CALM-1").await.ok_or("no cart")?;
    let card = json!({"contact": {"email": "ada@example.org"}, "payment_method": "pm_card_visa"});
    let reply = guest.checkout(card).new_key().try_send().await;
    let reply = reply.map_err(|error| error.to_string())?;
    match reply.is_success() {
        true => Ok(()),
        false => Err(reply.json().to_string()),
    }
}

async fn look(api: &Api, edge: usize) -> Region {
    let purchase = timeout(CHECKOUT_LIMIT, purchase(api, edge)).await;
    let health = Client::new(&api.edges[edge]).get("/health/region").await;
    Region {
        health: health.json()["status"].as_str().unwrap().to_owned(),
        purchase: purchase.unwrap_or_else(|_| Err("no response".to_owned())),
    }
}

/// Waits until `holds` is true of all regions twice in a row. The error has the last view.
async fn all_regions(api: &Api, holds: fn(&Region) -> bool) -> Result<String, String> {
    let began = Instant::now();
    let mut held = false;
    eventually_within(2 * FOLLOWS_WITHIN, "a verdict", async || {
        let regions = join_all((0..api.edges.len()).map(|edge| look(api, edge))).await;
        let holds = regions.iter().all(holds);
        match (mem::replace(&mut held, holds), holds) {
            (true, true) => Some(Ok(format!("{regions:?}"))),
            (_, false) if began.elapsed() > FOLLOWS_WITHIN => Some(Err(format!("{regions:?}"))),
            _ => None,
        }
    })
    .await
}

#[test]
fn each_fault_is_tried() {
    for entry in &CATALOG {
        let is_tried = |fault: &&str| fault.split(' ').next() == Some(entry.name);
        let is_known = FAULTS.iter().any(is_tried) || LEFT_OUT.contains(&entry.name);
        assert!(is_known, "add {} to FAULTS", entry.name);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_region_that_cannot_sell_says_so_and_recovers() {
    let spec = Spec::read(None).unwrap().with_payments(Payments::Sandbox);
    let spec = spec.with_links().with_fault_points();
    let running = Running::of(spec).await;
    receive(&running, "CALM-1", 10_000).await;
    let api = Api::new(&running);
    let mut wrong = Vec::new();
    for fault in FAULTS {
        let sells = all_regions(&api, Region::sells).await;
        sells.unwrap_or_else(|seen| panic!("no sale before {fault}: {seen}\n{wrong:#?}"));
        let mut inject = running.chaos(&["inject", "--for", "5m"]);
        inject.args(fault.split(' ')).stdout(Stdio::piped());
        let mut injector = inject.spawn().unwrap();
        let mut printed = BufReader::new(injector.stdout.take().unwrap()).lines();
        let proof = printed.next().and_then(Result::ok).unwrap_or_default();
        if proof.contains("verified: ") {
            match all_regions(&api, Region::is_honest).await {
                Ok(seen) => println!("{fault}: {seen}"),
                Err(seen) => wrong.push(format!("{fault}: {seen}")),
            }
        } else {
            wrong.push(format!("{fault} had no effect: {proof}"));
        }
        kill_process(Pid::from_child(&injector), Signal::INT).unwrap();
        injector.wait().unwrap();
    }
    wrong.extend(all_regions(&api, Region::sells).await.err());
    assert!(wrong.is_empty(), "{wrong:#?}");
}
