//! `resume`: runs `orders resume` with the database of the shop.

use std::process::Command;

use anyhow::Context;
use clap::Args;
use deploy_api::Topology;

use crate::launcher::build::Programs;

/// What an operator decides about a lost interval.
#[derive(Clone, Debug, Args)]
pub(crate) struct Decision {
    /// Invoice numbers to leave out: at least as many as the shop may have issued in the lost time
    #[arg(long, value_name = "N")]
    skip_numbers: Option<u32>,
    /// Free licence keys to leave out for each product: at least as many as it may have sold
    #[arg(long, value_name = "N", requires = "skip_numbers")]
    skip_keys: Option<u32>,
    /// Block all gift cards, whose balances may have been spent in the lost time
    #[arg(long, requires = "skip_numbers")]
    block_gift_cards: bool,
}

pub(crate) fn run(topology: &Topology, decision: &Decision) -> anyhow::Result<u8> {
    let url = topology.databases.get("orders");
    let url = url.context("the topology has no database for the orders")?;
    let mut orders = Command::new(Programs::build(&["orders"], false)?.path("orders"));
    orders.arg("resume").env("DATABASE_URL", url);
    orders.args(decision.skip_numbers.map(|n| format!("--skip-numbers={n}")));
    orders.args(decision.skip_keys.map(|n| format!("--skip-keys={n}")));
    orders.args(decision.block_gift_cards.then_some("--block-gift-cards"));
    let code = orders.status().context("cannot run `orders`")?.code();
    Ok(code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1))
}
