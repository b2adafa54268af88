//! `orders reconcile`: records every accepted order that PostgreSQL lacks.

mod report;
mod restored;

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, ensure};
use inventory_api::InventoryClient;
use orders_db::within;
use orders_records::{OrderRecovery, OrderStore, Pass, RewindGuard, recall_position};
use storefront_service::background_context;
use time::OffsetDateTime;

use crate::config::{MAX_SKEW, ReconcileArgs};

const NO_ANSWER: &str = "the inventory does not answer; repeat the command";

/// `orders reconcile`: one pass, with a report.
pub(crate) async fn run_once(args: ReconcileArgs) -> anyhow::Result<ExitCode> {
    let inventory =
        InventoryClient::new(args.inventory).with_tls(args.inventory_tls.open()?.as_ref());
    let sql = crate::schema::migrate_for_command(&args.database.url).await?;
    let sql = args.secret.give_to(sql)?;
    let context = background_context();
    let witness = inventory.clone().with_witness();
    recall_position(&sql, &witness).await?;
    let placement = witness.placement(&context).await;
    let placement = placement.context(NO_ANSWER)?;
    let is_behind = placement.is_behind || witness.lost_position().is_some();
    let is_behind = is_behind && placement.restored_at.is_none();
    if args.nothing_lost {
        let vouch = sqlx::query("update rewind_guard set origin = database_origin()");
        within(vouch.execute(&sql)).await?;
    }
    let snapshot = placement.restored_at.map(|at| at - MAX_SKEW);
    // The inventory has every order that PostgreSQL recorded before this time of its own clock. The
    // snapshot's time is on the inventory's clock, which may have been ahead.
    let mut watermark = None;
    if snapshot.is_some() || is_behind {
        let at_ms = inventory
            .watermark(&context)
            .await
            .context(NO_ANSWER)?
            .at_ms;
        watermark = (at_ms > 0).then(|| OffsetDateTime::UNIX_EPOCH + Duration::from_millis(at_ms));
    }
    let since = [args.since, snapshot, watermark]
        .into_iter()
        .flatten()
        .min();
    ensure!(
        since.is_some() || !is_behind,
        "the inventory has lost changes, and does not know since when. Add --since with the time of its data. \
         For a new, empty inventory, give the current time"
    );
    let sold_again = match since {
        Some(since) => {
            if snapshot.is_some() {
                restored::fence(&args.database.url, placement.term).await?;
            }
            let database = (args.database.url.as_str(), &sql);
            let stock_since = placement.restored_at.or(watermark);
            let repeated = restored::repeat_since(database, &inventory, since, stock_since);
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
    let is_held = snapshot.is_some() || is_behind;
    if is_held && !is_whole {
        eprintln!(
            "The inventory does not sell yet. Count the stock of these orders' products, and repeat the command."
        );
    } else if loss.is_some_and(|loss| loss.unknown_from.is_some()) {
        let ready = sqlx::query(
            "update database_loss set reconciled_inventory = $1 where resumed_at is null",
        );
        within(ready.bind(placement.restored_at).execute(&sql)).await?;
    } else if is_held {
        if is_behind {
            restored::fence(&args.database.url, placement.term).await?;
        }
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
