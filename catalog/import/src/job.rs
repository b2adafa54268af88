//! The job that previews and applies uploaded files.

use std::{
    collections::{BTreeMap, HashMap},
    io::{Cursor, Read, Seek},
    path::Path,
    time::Duration,
};

use anyhow::Context;
use catalog_api::messages;
use catalog_products::{leadership::Leadership, price_rules};
use sqlx::{FromRow, types::Json};
use storefront_service::database::Pool;
use storefront_service::jobs::Job;
use storefront_types::{Currency, SellerId, Sku};
use tokio::time::timeout;

use crate::{
    file::{FileError, Products},
    read_ahead::ReadAhead,
    report::Report,
    stock::Stock,
    unchanged::Recognizer,
    units::Units,
    write::Writer,
};

/// Pause between two looks at the state of the import.
pub(crate) const PAUSE: Duration = Duration::from_millis(200);

/// Attempts to import a file. After them, the file is the likely reason of the failure, and staff
/// have to see it.
const MAX_ATTEMPTS: i32 = 3;

/// Longest work on one file. 100,000 products need half a minute.
const MAX_WORK: Duration = Duration::from_secs(10 * 60);

/// Works on imports while this catalog writes the search index. After a crash, another catalog
/// continues. Never returns.
pub async fn run_imports((pool, leadership): (Pool, Leadership), job: Job) {
    let pass = || leadership.if_leader(work(&pool));
    let wakeups = leadership.wakeups();
    wakeups.run(&job, PAUSE, |due| due.has_imports, pass).await;
}

/// A file that waits for its preview, or for its import.
#[derive(FromRow)]
struct PendingImport {
    /// Empty for the shop.
    seller: String,
    version: i64,
    is_preview: bool,
    currency: String,
    file: Vec<u8>,
    attempts: i32,
    columns: Json<HashMap<String, String>>,
    may_uncount: bool,
}

async fn work(pool: &Pool) -> anyhow::Result<()> {
    let begin =
        "update product_import set attempts = attempts + 1 where state in ('checking', 'applying')
             and seller = (select seller from product_import where state in ('checking', 'applying') order by upload limit 1)
         returning seller, version, state = 'checking' as is_preview, currency, file, attempts, columns,
             state = 'applying' and may_uncount as may_uncount";
    let Some(waiting) = sqlx::query_as::<_, PendingImport>(begin)
        .fetch_optional(pool)
        .await?
    else {
        return Ok(());
    };
    let seller = waiting.seller.clone();
    let version = waiting.version;
    let is_preview = waiting.is_preview;
    let attempts = waiting.attempts;
    let outcome = if attempts > MAX_ATTEMPTS {
        Err(anyhow::anyhow!(
            "the catalog stopped while it read the file"
        ))
    } else {
        read(pool.clone(), waiting).await
    };
    let (mut report, stock) = match outcome {
        Ok(done) => done,
        Err(error) if is_preview && error.downcast_ref::<FileError>().is_some() => {
            (Report::of_file_error(&error), BTreeMap::new())
        }
        Err(error) if attempts < MAX_ATTEMPTS => return Err(error),
        Err(error) => {
            let error = format!("{error:#}");
            tracing::error!(error, "an import of products failed");
            let reason = match is_preview {
                true => messages::import_preview_failed(error),
                false => messages::import_incomplete(error),
            };
            (Report::of_failure(reason, is_preview), BTreeMap::new())
        }
    };
    // There is nothing to apply after a failed preview, but staff can assign the columns.
    let is_preview = is_preview && (report.failed.is_none() || !report.columns.is_empty());
    report.stock_counts = Some(stock.len());
    let report = serde_json::to_value(report)?;
    let finish =
        "update product_import set report = $2, version = version + 1, state = case when $3 then 'preview' else 'done' end,
             file = case when $3 then file else '' end, stock = $4, stock_by_location = $6, attempts = 0 where version = $1 and seller = $5";
    let totals: BTreeMap<&Sku, u32> = stock
        .iter()
        .map(|(sku, units)| (sku, units.total))
        .collect();
    sqlx::query(finish)
        .bind(version)
        .bind(report)
        .bind(is_preview)
        .bind((!is_preview).then_some(sqlx::types::Json(totals)))
        .bind(seller)
        .bind((!is_preview).then_some(sqlx::types::Json((version + 1, &stock))))
        .execute(pool)
        .await?;
    Ok(())
}

/// Imports the file, or finds out what it would change.
async fn read(
    pool: Pool,
    waiting: PendingImport,
) -> anyhow::Result<(Report, BTreeMap<Sku, Units>)> {
    let currency = waiting.currency.parse()?;
    // The products need the processor for seconds, and requests must not wait for it.
    let import = move || {
        let file = Cursor::new(waiting.file);
        let import = upload(
            pool,
            waiting.seller.parse().ok(),
            file,
            currency,
            &waiting.columns,
            waiting.is_preview,
            waiting.may_uncount,
        );
        tokio::runtime::Handle::current().block_on(async { timeout(MAX_WORK, import).await })
    };
    tokio::task::spawn_blocking(import)
        .await?
        .context("the import took too long")?
}

/// Imports a file that staff uploaded, or finds out what it would change. Also returns the units of
/// each SKU. `may_uncount`: the merchant agreed to sell variants without a limit that the shop
/// counts. `owner`: the seller who uploaded the file.
async fn upload(
    pool: Pool,
    owner: Option<SellerId>,
    file: impl Read + Seek,
    currency: Currency,
    columns: &HashMap<String, String>,
    dry_run: bool,
    may_uncount: bool,
) -> anyhow::Result<(Report, BTreeMap<Sku, Units>)> {
    let mut stock = Stock::Map(BTreeMap::new());
    let mut report = Report {
        dry_run,
        ..Report::default()
    };
    let today = price_rules::today(&pool).await?;
    let mut writer = Writer::new(pool.clone(), owner, dry_run, false, may_uncount);
    let products = Products::open(file, currency, today, columns)?;
    report.begin(&products, None);
    let mut products = ReadAhead::of(Recognizer::new(products, pool).await?);
    while let Some(some) = products.next().await? {
        for product in some {
            writer
                .take(Path::new("file"), product, &mut report, &mut stock)
                .await?;
        }
    }
    writer.finish(false, &mut report, &mut stock).await?;
    Ok((report, stock.finish()?))
}
