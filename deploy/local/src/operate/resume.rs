//! `resume`: runs that command of each service with its database.

use std::process::Command;

use anyhow::Context;
use clap::Args;
use deploy_api::Topology;
use storefront_types::RestoreCheck;

use crate::launcher::build::Programs;

/// Beside `orders`, these services keep closed what a restore has brought back.
pub(crate) const GRANTING: [&str; 2] = ["accounts", "notifications"];

const ON_HOLD: u8 = 4;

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
    /// What you have checked, separated by commas: stock, gift-cards, staff, api-keys, erasures,
    /// subscribers, webhooks, or all
    #[arg(long, value_delimiter = ',', value_parser = |name: &str| RestoreCheck::from_flag(name, None))]
    checked: Vec<RestoreCheck>,
    /// Print the id of each order on hold
    #[arg(long)]
    list_orders: bool,
}

pub(crate) fn run(topology: &Topology, decision: &Decision) -> anyhow::Result<u8> {
    let services = [&["orders"][..], &GRANTING].concat();
    let programs = Programs::build(&services, false)?;
    let mut worst = 0;
    for service in services {
        let url = topology.databases.get(service);
        let url = url.with_context(|| format!("the topology has no database for {service}"))?;
        let mut resume = Command::new(programs.path(service));
        resume.arg("resume").env("DATABASE_URL", url);
        let own = decision.checked.iter().filter(|check| check.is_of(service));
        resume.args(own.map(|check| format!("--checked={}", check.as_str())));
        if service == "orders" {
            resume.args(decision.skip_numbers.map(|n| format!("--skip-numbers={n}")));
            resume.args(decision.skip_keys.map(|n| format!("--skip-keys={n}")));
            resume.args(decision.block_gift_cards.then_some("--block-gift-cards"));
            resume.args(decision.list_orders.then_some("--list-orders"));
        }
        let status = resume.status();
        let code = status
            .with_context(|| format!("cannot run `{service}`"))?
            .code();
        match code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1) {
            code @ (0 | ON_HOLD) => worst = worst.max(code),
            failure => return Ok(failure),
        }
    }
    Ok(worst)
}
