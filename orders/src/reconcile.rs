//! `orders reconcile`: records every accepted order that PostgreSQL lacks.

mod report;
mod restored;

use std::process::ExitCode;

use anyhow::Context;
use inventory_api::InventoryClient;
use orders_db::within;
use orders_records::{OrderRecovery, OrderStore, Pass, RewindGuard};

use storefront_service::background_context;

use crate::config::{MAX_SKEW, ReconcileArgs};

/// `orders reconcile`: one pass, with a report.
pub async fn run_once(args: ReconcileArgs) -> anyhow::Result<ExitCode> {
    let inventory =
        InventoryClient::new(args.inventory).with_tls(args.inventory_tls.open()?.as_ref());
    let sql = orders_db::pool(&args.database.url)?;
    crate::schema::migrate_for_command(&args.database.url).await?;
    let context = background_context();
    let placement = inventory.placement(&context).await;
    let placement = placement
        .context("the inventory does not answer; repeat the command")?
        .unwrap_or_default();
    if args.nothing_lost {
        let vouch = sqlx::query("update rewind_guard set origin = database_origin()");
        within(vouch.execute(&sql)).await?;
    }
    let snapshot = placement.restored_at.map(|at| at - MAX_SKEW);
    let sold_again = match args.since.into_iter().chain(snapshot).min() {
        Some(since) => {
            if snapshot.is_some() {
                restored::fence(&args.database.url, placement.term).await?;
            }
            let database = (args.database.url.as_str(), &sql);
            let repeated =
                restored::repeat_since(database, &inventory, since, placement.restored_at);
            let repeated = repeated.await;
            Some(repeated.context("the inventory is not up to date yet; repeat the command")?)
        }
        None => None,
    };
    let store = OrderStore::new(sql.clone());
    let pass = OrderRecovery {
        store: store.clone(),
        inventory: inventory.clone(),
        claims: None,
    }
    .pass(0)
    .await;
    let pass =
        pass.context("some orders may be recorded already; repeat the command for the others")?;
    let is_whole = sold_again.is_none_or(|done| done.short == 0);
    let mut loss = None;
    if snapshot.is_some() || args.lost_since.is_some() {
        let guard = RewindGuard::new(sql.clone(), store, inventory.clone());
        let compared = guard.check(args.lost_since).await;
        loss = compared.context("the stores are not compared yet; repeat the command")?;
    }
    if let Some(loss) = &loss {
        eprintln!("{loss}.");
    }
    if snapshot.is_some() && !is_whole {
        eprintln!(
            "The inventory does not sell yet. Count the stock of these orders' products, and repeat the command."
        );
    } else if loss.is_some_and(|loss| loss.unknown_from.is_some()) {
        let ready = sqlx::query(
            "update database_loss set reconciled_inventory = $1 where resumed_at is null",
        );
        within(ready.bind(placement.restored_at).execute(&sql)).await?;
    } else if snapshot.is_some() {
        let opened = inventory.reconciled(&context).await;
        opened.context("the inventory does not sell yet; repeat the command")?;
        eprintln!("The inventory sells again.");
    }
    report::print(
        &Report {
            pass: &pass,
            sold_again,
        },
        args.output,
    )?;
    Ok(if pass.foreign == 0 && is_whole {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(report::FOREIGN_LEFT)
    })
}

#[derive(serde::Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    pass: &'a Pass,
    /// Only after a restore.
    #[serde(flatten)]
    sold_again: Option<restored::SoldAgain>,
}
