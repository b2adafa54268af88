//! `catalog import`: merges merchants' product files into the database. A product with a wrong row
//! stays as it is.

mod damage;
mod file;
mod frame;
mod header;
mod listing;
mod merge;
mod owners;
mod read_ahead;
mod report;
mod row;
mod sale;
mod seller;
mod sku;
mod source;
mod spreadsheet;
mod stock;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod values;
mod write;
mod write_behind;

use std::{
    collections::{BTreeMap, HashMap},
    fs::File,
    io::{Read, Seek},
    path::PathBuf,
};

use anyhow::Context;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use sqlx::PgPool;
use storefront_service::audit;
use storefront_types::{Currency, SellerId, Sku};

use crate::{
    config::{ImportArgs, Output},
    database, store,
};
pub(crate) use file::{FileError, Products};
use read_ahead::ReadAhead;
pub(crate) use report::Report;
pub(crate) use source::assigned;
use stock::Stock;
pub(crate) use values::written as written_list;
use write::Writer;

/// The object of imports in the audit log. Each import has one entry for all of its products.
pub(crate) const IMPORT: (&str, &str) = ("import", "products");

/// Exit code if the report lists refused rows, or says why the import archived nothing.
const INCOMPLETE: u8 = 4;

pub(crate) async fn run(args: ImportArgs) -> anyhow::Result<u8> {
    let columns = args.column.iter().map(String::as_str);
    let columns = assigned(columns).map_err(anyhow::Error::msg)?;
    let pool = database::pool(&args.database.url)?;
    database::migrate(&pool)
        .await
        .context("the database cannot be brought up to date; is PostgreSQL up?")?;
    let currency = match args.currency {
        Some(currency) => currency,
        None => store::usual_currency(&pool)
            .await
            .context("PostgreSQL does not answer")?
            .parse()?,
    };
    let mut stock = Stock::in_file(args.stock_out.as_deref())?;
    let mut report = Report {
        dry_run: args.dry_run,
        currency: args.currency.is_none().then_some(currency),
        ..Report::default()
    };
    let mut writer = Writer::new(
        pool.clone(),
        None,
        args.dry_run,
        args.archive_missing,
        args.uncount,
    );
    for path in &args.files {
        let shown = path.display();
        let file = File::open(path).with_context(|| format!("cannot read {shown}"))?;
        let products =
            Products::open(file, currency, &columns).with_context(|| path.display().to_string())?;
        report.begin(&products, Some(path));
        if args.archive_missing && report.not_archived.is_none() {
            report.not_archived = products
                .why_incomplete()
                .map(|reason| format!("{shown} {reason}"));
        }
        let style = ProgressStyle::with_template("{wide_msg} {pos}/{len} products {bar:30}")?;
        let progress = ProgressBar::new(products.count as u64).with_style(style);
        progress.set_message(format!("importing {shown}"));
        let mut products = ReadAhead::of(products);
        while let Some(some) = products.next().await? {
            progress.inc(some.len() as u64);
            for listing in some {
                writer
                    .take(path.clone(), listing, &mut report, &mut stock)
                    .await?;
            }
        }
        progress.finish_and_clear();
    }
    let archives = args.archive_missing && report.not_archived.is_none();
    writer.finish(archives, &mut report, &mut stock).await?;
    if !args.dry_run && report.new + report.changed + report.archived > 0 {
        let counts =
            json!({"new": report.new, "changed": report.changed, "archived": report.archived});
        let mut sql = pool.acquire().await?;
        audit::record_change(&mut sql, IMPORT, None, Some((0, &counts))).await?;
    }
    stock.finish()?;
    match args.output {
        Output::Table => println!("{}", report.table()),
        Output::Json => println!("{}", serde_json::to_string_pretty(&report)?),
    }
    let is_complete = report.refused.is_empty() && report.not_archived.is_none();
    Ok(if is_complete { 0 } else { INCOMPLETE })
}

/// Imports a file that staff uploaded, or finds out what it would change. Also returns the units of
/// each SKU. `may_uncount`: the merchant agreed to sell variants without a limit that the shop
/// counts. `owner`: the seller who uploaded the file.
pub(crate) async fn upload(
    pool: PgPool,
    owner: Option<SellerId>,
    file: impl Read + Seek,
    currency: Currency,
    columns: &HashMap<String, String>,
    dry_run: bool,
    may_uncount: bool,
) -> anyhow::Result<(Report, BTreeMap<Sku, u32>)> {
    let mut stock = Stock::Map(BTreeMap::new());
    let mut report = Report {
        dry_run,
        ..Report::default()
    };
    let mut writer = Writer::new(pool, owner, dry_run, false, may_uncount);
    let products = Products::open(file, currency, columns)?;
    report.begin(&products, None);
    let mut products = ReadAhead::of(products);
    while let Some(some) = products.next().await? {
        for listing in some {
            writer
                .take(PathBuf::from("file"), listing, &mut report, &mut stock)
                .await?;
        }
    }
    writer.finish(false, &mut report, &mut stock).await?;
    Ok((report, stock.finish()?))
}
