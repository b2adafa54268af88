//! `replace`: puts a new inventory node in the place of one that has lost its data.

use std::slice;

use anyhow::Context;
use deploy_api::{Control, ProcessKind, installation::launcher};

use crate::{
    launcher::{
        inventory_node::{retire, wait_until_voter},
        show::{say, step},
    },
    operate::region::Shop,
};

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
    wait_until_voter(node)?;
    say(format_args!("{name} is a voter, with the id {id}"));
    Ok(0)
}
