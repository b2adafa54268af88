//! `replace`: puts a new inventory node in the place of one that has lost its data.

use std::{
    slice, thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::{Control, ProcessKind, installation::launcher};
use test_servers::readiness::LIMIT;

use crate::{
    inventory_node::retire,
    node_ids::NodeIds,
    region::Shop,
    show::{say, step},
};

const POLL: Duration = Duration::from_millis(100);

pub(crate) fn run(control: &Control, name: &str) -> anyhow::Result<u8> {
    let topology = control.status()?;
    let node = topology
        .process(name)
        .filter(|node| node.kind == ProcessKind::Inventory);
    let node = node.with_context(|| {
        format!("{name:?} is no inventory node; `{} status` lists the processes. Other processes get their data again when they start", launcher())
    })?;
    Shop::of(topology.clone())?
        .state()?
        .check_quorum_without(&node.region)?;
    let id = retire(control, node)?;
    step("Starting", format_args!("{name} as node {id}"));
    control.start(slice::from_ref(&node.name))?;
    let data = node.data_dir.as_ref().and_then(|own| own.parent());
    let began = Instant::now();
    while NodeIds::read(data.context("the node has no data")?)?
        .joining
        .contains(&node.region)
    {
        ensure!(
            began.elapsed() < LIMIT,
            "node {id} is no voter yet, and goes on trying; see `{} logs {name}`",
            launcher()
        );
        thread::sleep(POLL);
    }
    say(format_args!("{name} is a voter, with the id {id}"));
    Ok(0)
}
