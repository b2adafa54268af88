//! `orders resume`: ends the hold of invoice numbers after PostgreSQL went back in time.

use std::process::ExitCode;

use anyhow::Context;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::{config::ResumeArgs, schema::migrate_for_command};

const ON_HOLD: u8 = 4;

/// A seller's first invoice may be lost, and its series with it.
const BEGIN_SERIES: &str = "
    insert into seller_document_number (seller)
    select distinct seller from seller_part join restored_order using (order_id) on conflict do nothing";

const SKIP: [&str; 2] = [
    "update document_number set last = last + $1, skipped = skipped + $1",
    "update seller_document_number set last_invoice = last_invoice + $1, last_credit_note = last_credit_note + $1, skipped = skipped + $1",
];

pub(crate) async fn resume(args: ResumeArgs) -> anyhow::Result<ExitCode> {
    migrate_for_command(&args.database.url).await?;
    let mut sql = PgConnection::connect(&args.database.url)
        .await
        .context("cannot connect to PostgreSQL")?;
    let mut transaction = sql.begin().await?;
    let is_compared = sqlx::query_scalar(
        "select coalesce(incarnation = database_incarnation(), true) from rewind_guard for update",
    );
    let is_compared: bool = is_compared.fetch_one(&mut *transaction).await?;
    if !is_compared {
        eprintln!(
            "The shop has not compared its orders with the inventory yet. Start `orders` and the inventory, and try again in 10 s."
        );
        return Ok(ExitCode::from(ON_HOLD));
    }
    let restored = sqlx::query_scalar("select order_id from restored_order order by order_id");
    let restored: Vec<Uuid> = restored.fetch_all(&mut *transaction).await?;
    if restored.is_empty() {
        eprintln!("No invoice numbers are on hold.");
        return Ok(ExitCode::SUCCESS);
    }
    restored.iter().for_each(|order| println!("{order}"));
    let Some(skipped) = args.skip_numbers else {
        eprintln!(
            "The shop recorded these {} orders again. Their shoppers, and others, may have invoices with the next numbers. \
             Use --skip-numbers with at least the number of invoices of the lost time.",
            restored.len()
        );
        return Ok(ExitCode::from(ON_HOLD));
    };
    sqlx::query(BEGIN_SERIES).execute(&mut *transaction).await?;
    for statement in SKIP {
        let skip = sqlx::query(statement).bind(skipped);
        skip.execute(&mut *transaction).await?;
    }
    let end_hold = sqlx::query("delete from restored_order");
    end_hold.execute(&mut *transaction).await?;
    transaction.commit().await?;
    eprintln!("Invoices get numbers again. Each series has a gap of {skipped}.");
    Ok(ExitCode::SUCCESS)
}
