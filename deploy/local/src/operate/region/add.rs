//! `region add`: starts a new region in a running shop.

use std::{
    path::Path,
    slice, thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::{Control, Process, ProcessKind, installation::launcher};

use super::{failover::Failover, shop::Shop, state::State};
use crate::launcher::{
    database::ETCD_ROUTER,
    inventory_node::wait_until_voter,
    show::{say, step},
};

/// These restart to learn of the region: nodes for their links, edges for its carts and purges, and
/// dashboards for its health. To the other services it is only one more fallback, and their restart
/// could fail a shopper's request.
const RESTARTED: [ProcessKind; 3] = [
    ProcessKind::Inventory,
    ProcessKind::Edge,
    ProcessKind::Admin,
];

/// Time for a ready process to catch up and to report, even with an election between continents.
const SETTLE_LIMIT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) fn run(shop: &Shop, control: &Control, region: &str, file: &Path) -> anyhow::Result<()> {
    // The supervisor has another working directory.
    let file = file
        .canonicalize()
        .with_context(|| format!("cannot read {}", file.display()))?;
    ensure!(control.is_ready(), "the shop still starts; try again later");
    step("Checking", "the inventory and the topology file");
    let state = shop.state_with_failover()?;
    check_nodes_outside(&state, region)
        .and_then(|()| check_etcd(&state, region, control))
        .context("nothing was changed")?;
    let outdated = control.add_region(region, &file)?;
    if let Some(router) = outdated.iter().find(|name| *name == ETCD_ROUTER) {
        step("Stopping", router);
        control.stop(slice::from_ref(router))?;
    }

    let processes = control.status()?.processes;
    let router = processes.iter().filter(|at| at.name == ETCD_ROUTER);
    start(control, &Vec::from_iter(router))?;
    let own = processes.iter().filter(|process| process.region == region);
    let (nodes, storefront): (Vec<_>, Vec<_>) =
        own.partition(|process| process.kind == ProcessKind::Inventory);
    start(control, &nodes)?;
    nodes.into_iter().try_for_each(wait_until_voter)?;
    start(control, &storefront)?;

    let has_orders = storefront
        .iter()
        .any(|process| process.kind == ProcessKind::Orders);
    let settle = || {
        wait(|| {
            let state = shop.state()?;
            check_nodes_outside(&state, region)?;
            state.check_works(region, has_orders)
        })
    };
    settle()?;
    for process in &processes {
        if RESTARTED.contains(&process.kind) && outdated.contains(&process.name) {
            step("Restarting", &process.name);
            control.reload(&process.name)?;
            settle()?;
        }
    }
    for edge in storefront.iter().filter(|at| at.kind == ProcessKind::Edge) {
        say(format_args!(
            "{region} sells at http://{}",
            edge.http.replace("127.0.0.1", "localhost")
        ));
    }
    say(format_args!(
        "{region} is a part of the shop. From now on, pass `--topology {}` to `{} up`",
        file.display(),
        launcher()
    ));
    Ok(())
}

/// A new voter can raise the quorum, and each restart takes one voter away.
fn check_nodes_outside(state: &State, region: &str) -> anyhow::Result<()> {
    for node in &state.nodes {
        let at = &node.member.region;
        ensure!(
            node.is_healthy || at == region,
            "the inventory node in {at} does not respond, or lags. Start it, or forget its region"
        );
    }
    Ok(())
}

/// etcd adds no member while one is down. That of an interrupted command may be.
fn check_etcd(state: &State, region: &str, control: &Control) -> anyhow::Result<()> {
    let is_repeated = control
        .status()?
        .process(&format!("etcd-{region}"))
        .is_some();
    let lacks_member = |at: &Failover| at.healthy_etcd.len() < at.etcd_voters;
    ensure!(
        is_repeated || !state.failover.as_ref().is_some_and(lacks_member),
        "a member of etcd does not respond. Start it, or forget its region"
    );
    Ok(())
}

fn start(control: &Control, processes: &[&Process]) -> anyhow::Result<()> {
    let stopped = processes.iter().filter(|process| process.pid.is_none());
    let names: Vec<String> = stopped.map(|process| process.name.clone()).collect();
    if !names.is_empty() {
        step("Starting", names.join(", "));
        control.start(&names)?;
    }
    Ok(())
}

fn wait(check: impl Fn() -> anyhow::Result<()>) -> anyhow::Result<()> {
    let began = Instant::now();
    loop {
        match check() {
            Err(_) if began.elapsed() < SETTLE_LIMIT => thread::sleep(POLL_INTERVAL),
            done => return done.context("the region is only partly added; repeat the command"),
        }
    }
}
