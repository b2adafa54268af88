//! `orders reconcile`: records every accepted order that PostgreSQL lacks.

mod report;
mod restored;

use std::process::ExitCode;

use anyhow::Context;
use inventory_api::InventoryClient;
use orders_records::{OrderRecovery, OrderStore, Pass};

use crate::config::ReconcileArgs;

/// `orders reconcile`: one pass, with a report.
pub async fn run_once(args: ReconcileArgs) -> anyhow::Result<ExitCode> {
    let inventory =
        InventoryClient::new(args.inventory).with_tls(args.inventory_tls.open()?.as_ref());
    let sql = orders_db::pool(&args.database.url)?;
    crate::schema::migrate_for_command(&args.database.url).await?;
    let sold_again = match args.since {
        Some(since) => Some(restored::repeat_since(&args.database.url, &inventory, since).await?),
        None => None,
    };
    let pass = OrderRecovery {
        store: OrderStore::new(sql),
        inventory,
        claims: None,
    }
    .pass(0)
    .await;
    let pass =
        pass.context("some orders may be recorded already; repeat the command for the others")?;
    report::print(
        &Report {
            pass: &pass,
            sold_again,
        },
        args.output,
    )?;
    Ok(
        if pass.foreign == 0 && sold_again.is_none_or(|done| done.short == 0) {
            ExitCode::SUCCESS
        } else {
            ExitCode::from(report::FOREIGN_LEFT)
        },
    )
}

#[derive(serde::Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    pass: &'a Pass,
    /// Only after a restore.
    #[serde(flatten)]
    sold_again: Option<restored::SoldAgain>,
}
