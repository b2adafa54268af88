//! The provider that a shop has recorded. Its `orders` sell only with that one.

use std::process::Command;

use anyhow::{Context, ensure};
use deploy_api::{ProcessKind, SANDBOX_FILE, Topology, installation::launcher};

use crate::{
    config::{secrets::write_private, settings::Settings, topology_dir},
    launcher::{build::Programs, supervisor::Supervisor},
    operate::backup,
};

/// Runs `orders payment-provider`, and returns what it prints.
fn run(action: &str, topology: &Topology, programs: &Programs) -> anyhow::Result<String> {
    let url = topology.databases.get("orders");
    let url = url.context("the topology has no database for the orders")?;
    let mut orders = Command::new(programs.path("orders"));
    orders.args(["payment-provider", action]);
    backup::run(orders.env("DATABASE_URL", url), 0)
}

pub(crate) fn remove(topology: &Topology, programs: &Programs) -> anyhow::Result<()> {
    run("remove", topology, programs).map(drop)
}

/// Fails if the settings lack the provider. They do not remove it, because new settings beside a
/// restored backup have none either.
pub(crate) fn check(
    topology: &Topology,
    programs: &Programs,
    settings: &Settings,
) -> anyhow::Result<()> {
    if settings.stripe.is_some() {
        return Ok(());
    }
    let recorded = run("show", topology, programs)?;
    let recorded = recorded.trim();
    ensure!(
        recorded == "none",
        "nobody can buy: the shop takes payments through {recorded}, but {} has PAYMENTS=none. Set PAYMENTS={recorded} and restart, or run `{} remove-payment-provider`",
        settings.path.display(),
        launcher()
    );
    Ok(())
}

/// Tells drills where to pay, because a sandbox asks for the payments of test orders too.
pub(crate) fn publish_sandbox(supervisor: &Supervisor, settings: &Settings) -> anyhow::Result<()> {
    let file = supervisor.dir().data_of(SANDBOX_FILE);
    match settings.stripe.as_ref().and_then(|stripe| stripe.sandbox()) {
        Some(url) => write_private(&file, url.trim_start_matches("http://").as_bytes())?,
        None => topology_dir::remove(&file)?,
    }
    Ok(())
}

/// A demo that starts without its earlier `--payments sandbox` sells without payments again.
pub(crate) fn remove_sandbox(supervisor: &Supervisor) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let had_sandbox = supervisor.dir().data_of("payment-sandbox").exists();
    if !had_sandbox || !topology.http_of(ProcessKind::Payments).is_empty() {
        return Ok(());
    }
    remove(&topology, supervisor.programs())
        .context("cannot switch the payments off; start with `--payments sandbox` again")
}
