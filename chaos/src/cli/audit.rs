//! `chaos audit`: compare the inventory's state with PostgreSQL.

use std::{collections::BTreeMap, process::ExitCode, time::Duration, time::Instant};

use anyhow::Context;
use clap::Args;
use comfy_table::Table;
use deploy_api::ProcessKind;
use indicatif::{ProgressBar, ProgressStyle};
use inventory_api::InventoryClient;
use storefront_tls::InventoryTlsArgs;

use super::{Output, VIOLATION, Where};
use crate::{
    audit,
    check::{Difference, StoreTotals},
    experiment::time,
};

#[derive(Args)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    at: Where,
    /// host:port of the inventory nodes, separated by commas. For a shop that `cargo deploy` did
    /// not start
    #[arg(long, env = "INVENTORY", value_delimiter = ',')]
    inventory: Vec<String>,
    /// URL of the database `orders`; default: the variable DATABASE_URL
    #[arg(long, requires = "inventory")]
    database_url: Option<String>,
    /// By default, the certificate of the topology
    #[command(flatten)]
    inventory_tls: InventoryTlsArgs,
    /// Time limit to record an accepted order, and to expire a reservation; default: 30s
    #[arg(long, value_parser = time)]
    grace: Option<Duration>,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

/// Limit for the differences in the table. The JSON output has all of them.
const SHOWN: usize = 100;

pub(crate) async fn run(args: AuditArgs) -> anyhow::Result<ExitCode> {
    let (client, url) = stores(
        args.at,
        args.inventory,
        args.database_url,
        args.inventory_tls,
    )?;
    let progress = ProgressBar::new(0);
    progress.set_style(ProgressStyle::with_template(
        "{spinner} {msg:24} {pos}/{len} {bar:30} {eta}",
    )?);
    let began = Instant::now();
    let totals = audit::read_stores(
        client,
        &url,
        args.grace.unwrap_or(audit::DEFAULT_GRACE),
        &progress,
    )
    .await?;
    progress.finish_and_clear();
    let differences = crate::check::conservation(&totals);
    match args.output {
        Output::Json => print_json(&totals, &differences, began.elapsed()),
        Output::Table => print_table(&totals, &differences, began.elapsed()),
    }
    Ok(if differences.is_empty() && totals.more == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(VIOLATION)
    })
}

/// A topology that the user names counts more than the variables of the environment.
fn stores(
    at: Where,
    nodes: Vec<String>,
    database_url: Option<String>,
    tls: InventoryTlsArgs,
) -> anyhow::Result<(InventoryClient, String)> {
    if !at.is_given() && !nodes.is_empty() {
        let url = database_url.or_else(|| std::env::var("DATABASE_URL").ok());
        let url =
            url.context("--database-url is missing. It names the PostgreSQL database `orders`")?;
        return Ok((
            InventoryClient::new(nodes).with_tls(tls.open()?.as_ref()),
            url,
        ));
    }
    let topology = at.topology()?;
    let client = match tls.is_given() {
        true => InventoryClient::new(topology.http_of(ProcessKind::Inventory))
            .with_tls(tls.open()?.as_ref()),
        false => audit::inventory(&topology)?,
    };
    Ok((client, audit::orders_database(&topology)?.to_owned()))
}

/// The peak memory of this process, in KiB.
fn peak_memory_kib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find(|line| line.starts_with("VmHWM:"))?;
    line.split_whitespace().nth(1)?.parse().ok()
}

fn print_json(totals: &StoreTotals, differences: &[Difference], took: Duration) {
    let report = serde_json::json!({
        "skus": totals.stock.len(),
        "skus_changed_during_audit": totals.moved.len(),
        "orders": totals.orders,
        "reservations": totals.reservations,
        "differences": differences,
        "more_differences": totals.more,
        "took_ms": u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
        "peak_memory_kib": peak_memory_kib(),
    });
    println!("{report}");
}

fn print_table(totals: &StoreTotals, differences: &[Difference], took: Duration) {
    let skus = totals.stock.len();
    let moved = totals.moved.len();
    println!(
        "{skus} SKUs, {} orders, {} reservations in {:.1} s",
        totals.orders,
        totals.reservations,
        took.as_secs_f64()
    );
    if moved > 0 {
        println!(
            "the stock of {moved} SKUs changed during the audit, so their totals were not compared"
        );
    }
    if differences.is_empty() && totals.more == 0 {
        return println!("both stores agree");
    }
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    differences
        .iter()
        .for_each(|difference| *counts.entry(difference.kind()).or_default() += 1);
    let mut table = Table::new();
    table.set_header(["difference", "count"]);
    for (kind, count) in counts {
        table.add_row([kind, count.to_string()]);
    }
    println!("THE STORES DIFFER\n{table}");
    differences
        .iter()
        .take(SHOWN)
        .for_each(|difference| println!("{difference}"));
    let hidden = (differences.len().saturating_sub(SHOWN)) as u64 + totals.more;
    if hidden > 0 {
        println!("and {hidden} more; `--output json` has up to 10,000");
    }
}
