//! Changes many products at once: those that staff select, or those of a file. Staff see what a
//! file would change before they apply it.

use std::{
    collections::{BTreeMap, HashMap},
    io::Cursor,
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use axum::{body::Bytes, extract::State};
use catalog_api::paths::admin as paths;
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::{FromRow, PgPool, types::Json};
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, audit, expected_version, invalid, jobs::Job,
    private, with_etag,
};
use storefront_token::{Permission, Scope};
use storefront_types::{Currency, MAX_PAGE_LIMIT, Problem, ProblemType, ProductId, Sku};
use tokio::time::{Instant, sleep, timeout};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::change::{self, patched};
use crate::{
    answer::{Answer, OutdatedVersion, unavailable},
    import::{self, FileError, IMPORT, Products, Report},
    index::CurrentIndex,
    rules::shorten,
    store,
};

/// Pause between two looks at the state of the import.
const PAUSE: Duration = Duration::from_millis(200);

/// A request waits this long for the result. Most files need less.
const PATIENCE: Duration = Duration::from_secs(8);

/// Attempts to import a file. After them, the file is the likely reason of the failure, and staff
/// have to see it.
const MAX_ATTEMPTS: i32 = 3;

/// Longest work on one file. 100,000 products need half a minute.
const MAX_WORK: Duration = Duration::from_secs(10 * 60);

/// The import that staff prepare. The shop and each seller have one at a time.
#[derive(Default, FromRow, Serialize, ToSchema)]
pub(super) struct ProductImport {
    version: i64,
    /// `checking`, `preview`, `applying` or `done`. Empty before the first import.
    state: String,
    /// The currency of the prices. In a preview, it is the usual one of the shop.
    currency: String,
    /// Counts, examples, and the rows with mistakes.
    report: Option<Value>,
    /// The name of the file, if the upload had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    file_name: Option<String>,
    /// The id of the colleague who uploaded the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    uploaded_by: Option<Uuid>,
    /// A colleague uploaded the file, not the caller.
    #[sqlx(skip)]
    of_colleague: bool,
    #[serde(skip)]
    upload: Option<Uuid>,
}

/// Longest name of a file, in characters.
const MAX_FILE_NAME: usize = 200;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct UploadQuery {
    /// The name of the file, which colleagues see.
    file_name: Option<String>,
    /// Keep a file whose columns the shop does not know. `/admin/v1/products/import/columns` then
    /// says what they mean. Otherwise, such a file is refused.
    #[serde(default)]
    assign: bool,
}

/// Says what the columns of the file mean.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Assignment {
    /// Fields such as `title`, `price` or `sku` by the names of the columns.
    columns: BTreeMap<String, String>,
}

/// Confirms a preview.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Confirmation {
    /// Files do not name the currency of their prices.
    #[schema(value_type = String)]
    currency: Currency,
    /// Apply the file although a colleague uploaded it.
    #[serde(default)]
    of_colleague: bool,
    /// Also sell variants without a limit that the shop counts and the file does not. `kept_counted`
    /// of the report is their number. By default, they stay counted.
    #[serde(default)]
    uncount: bool,
}

/// The key of the caller's import: the short name of a seller, or an empty text for the shop.
fn importer(staff: &Staff) -> String {
    staff.scope().as_argument().unwrap_or_default().to_owned()
}

/// Waits until the catalog that works on the import has a result. Fails if a colleague uploads
/// another file than `upload` meanwhile.
async fn result(pool: &PgPool, staff: &Staff, status: StatusCode, upload: Option<Uuid>) -> Answer {
    let until = Instant::now() + PATIENCE;
    loop {
        let find = "select version, state, currency, report, file_name, uploaded_by, upload from product_import where seller = $1";
        let found = sqlx::query_as(find)
            .bind(importer(staff))
            .fetch_optional(pool)
            .await;
        let mut import: ProductImport = found.map_err(unavailable)?.unwrap_or_default();
        import.of_colleague = import.uploaded_by.is_some_and(|by| by != staff.id());
        if upload.is_some() && import.upload != upload {
            let detail =
                "a colleague has uploaded another file; upload yours again when that one is done";
            return Err(Problem::new(ProblemType::AlreadyTaken)
                .detail(detail)
                .into());
        }
        if !["checking", "applying"].contains(&import.state.as_str()) || Instant::now() > until {
            return Ok(with_etag(private(status, &import), import.version));
        }
        sleep(PAUSE).await;
    }
}

/// Returns the current import.
#[utoipa::path(get, path = paths::IMPORT, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 200, body = ProductImport)))]
pub(super) async fn show_import(State(pool): State<PgPool>, staff: Staff) -> Answer {
    result(&pool, &staff, StatusCode::OK, None).await
}

/// Uploads a product file of at most 15 MiB, and returns what it would change. It can be a CSV, an
/// xlsx or an ods, of Shopify, WooCommerce, Etsy, Square, PrestaShop, Magento or Google.
#[utoipa::path(post, path = paths::IMPORT, params(UploadQuery), request_body(content = String, content_type = "text/csv"), extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))),
    responses((status = 202, body = ProductImport), (status = 409, body = Problem, description = "The shop applies another file now")))]
pub(super) async fn upload(
    State(pool): State<PgPool>,
    staff: Staff,
    StrictQuery(query): StrictQuery<UploadQuery>,
    file: Bytes,
) -> Answer {
    if !query.assign {
        let bytes = file.clone();
        // The products need the processor, and requests must not wait for it.
        let check = move || Products::check(Cursor::new(bytes));
        let checked = tokio::task::spawn_blocking(check).await;
        checked
            .map_err(|_| ProblemResponse::from(ProblemType::Internal))?
            .map_err(|error| invalid("body", &error.to_string()))?;
    }
    let currency = store::usual_currency(&pool).await.map_err(unavailable)?;
    let upload = Uuid::now_v7();
    let mut file_name = query.file_name.map(|name| texts::clean::line(&name));
    if let Some(name) = &mut file_name {
        shorten(name, MAX_FILE_NAME, "file");
    }
    let replace = "insert into product_import (state, file, currency, upload, uploaded_by, file_name, seller, only_row)
         values ('checking', $1, $5, $2, $3, $4, $6, nullif($6::text = '', false))
         on conflict (seller) do update set state = 'checking', file = $1, currency = excluded.currency, report = null, attempts = 0,
             upload = $2, uploaded_by = $3, file_name = $4, columns = '{}', version = product_import.version + 1
         where product_import.state <> 'applying'";
    if sqlx::query(replace)
        .bind(&file[..])
        .bind(upload)
        .bind(staff.id())
        .bind(file_name)
        .bind(currency)
        .bind(importer(&staff))
        .execute(&pool)
        .await
        .map_err(unavailable)?
        .rows_affected()
        == 0
    {
        return Err(Problem::new(ProblemType::AlreadyTaken)
            .detail("the shop applies another file now; try again later")
            .into());
    }
    result(&pool, &staff, StatusCode::ACCEPTED, Some(upload)).await
}

/// Says what the columns of the uploaded file mean, and returns what it would change then.
#[utoipa::path(post, path = paths::IMPORT_COLUMNS, params(("If-Match" = String, Header, description = "The ETag of the import", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = Assignment, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 202, body = ProductImport), OutdatedVersion))]
pub(super) async fn assign(
    State(pool): State<PgPool>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(Assignment { columns }): StrictJson<Assignment>,
) -> Answer {
    let version = expected_version(&headers)?;
    let chosen: Vec<String> = columns
        .iter()
        .map(|(column, field)| format!("{column}={field}"))
        .collect();
    let columns = import::assigned(chosen.iter().map(String::as_str))
        .map_err(|reason| invalid("columns", &reason))?;
    if columns.values().all(String::is_empty) {
        return Err(invalid(
            "columns",
            "say which column has the title, the SKU or the price",
        ));
    }
    let assign = "update product_import set state = 'checking', columns = $2, report = null, version = version + 1
         where version = $1 and state = 'preview' and seller = $3 returning upload";
    let upload: Option<Option<Uuid>> = sqlx::query_scalar(assign)
        .bind(version)
        .bind(Json(columns))
        .bind(importer(&staff))
        .fetch_optional(&pool)
        .await
        .map_err(unavailable)?;
    let upload = upload.ok_or_else(outdated)?;
    result(&pool, &staff, StatusCode::ACCEPTED, upload).await
}

/// Someone changed the import since the caller saw it.
fn outdated() -> ProblemResponse {
    Problem::new(ProblemType::VersionConflict)
        .detail("someone changed the import; look at it again")
        .into()
}

/// Returns the units on hand by SKU in the file of the last import. `/admin/v1/stock/counts`
/// accepts 1,000 of them at once.
#[utoipa::path(get, path = paths::IMPORTED_STOCK, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 200, body = Object)))]
pub(super) async fn imported_stock(State(pool): State<PgPool>, staff: Staff) -> Answer {
    let stock = sqlx::query_scalar(
        "select coalesce(stock, '{}') from product_import where state = 'done' and seller = $1",
    )
    .bind(importer(&staff));
    let stock: Option<Value> = stock.fetch_optional(&pool).await.map_err(unavailable)?;
    Ok(private(StatusCode::OK, &stock.unwrap_or_else(|| json!({}))))
}

/// Applies the file whose preview `GET` returned. Also needs the permissions `products` and
/// `prices`.
#[utoipa::path(post, path = paths::APPLY_IMPORT, params(("If-Match" = String, Header, description = "The ETag of the import", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = Confirmation, extensions(("x-permission" = json!("import")), ("x-seller" = json!(true))), responses((status = 202, body = ProductImport), OutdatedVersion))]
pub(super) async fn apply(
    State(pool): State<PgPool>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(with): StrictJson<Confirmation>,
) -> Answer {
    staff.require(Permission::Products)?;
    staff.require(Permission::Prices)?;
    let version = expected_version(&headers)?;
    let mut sql = pool.begin().await.map_err(unavailable)?;
    let find = "select uploaded_by, report from product_import where version = $1 and state = 'preview' and seller = $2 for update";
    let seen: Option<(Option<Uuid>, Option<Value>)> = sqlx::query_as(find)
        .bind(version)
        .bind(importer(&staff))
        .fetch_optional(&mut *sql)
        .await
        .map_err(unavailable)?;
    let (uploaded_by, report) = seen.ok_or_else(outdated)?;
    if uploaded_by.is_some_and(|uploader| uploader != staff.id()) && !with.of_colleague {
        let detail = "a colleague uploaded this file; look at it again, and confirm that you want to apply it";
        return Err(Problem::new(ProblemType::AlreadyTaken)
            .detail(detail)
            .invalid_param("of_colleague", "send true to apply the file of a colleague")
            .into());
    }
    if report.is_some_and(|report| report["columns"].is_array()) {
        return Err(invalid(
            "columns",
            "say first what the columns of the file mean",
        ));
    }
    let apply = "update product_import set state = 'applying', currency = $2, may_uncount = $3, version = version + 1
         where version = $1 and state = 'preview' and seller = $4 returning report";
    let apply = sqlx::query_scalar::<_, Value>(apply)
        .bind(version)
        .bind(with.currency.to_string())
        .bind(with.uncount)
        .bind(importer(&staff));
    let report = apply.fetch_optional(&mut *sql).await.map_err(unavailable)?;
    let report = report.ok_or_else(outdated)?;
    let counts = json!({"new": report["new"], "changed": report["changed"]});
    audit::record_change(&mut sql, IMPORT, None, Some((version + 1, &counts)))
        .await
        .map_err(unavailable)?;
    sql.commit().await.map_err(unavailable)?;
    result(&pool, &staff, StatusCode::ACCEPTED, None).await
}

/// Works on imports while this catalog writes the search index. After a crash, another catalog
/// continues. Never returns.
pub(crate) async fn run_imports((pool, index): (PgPool, Arc<CurrentIndex>), job: Job) {
    job.every(PAUSE, || index.if_writer(work(&pool))).await;
}

/// A file that waits for its preview, or for its import.
#[derive(FromRow)]
struct Waiting {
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

async fn work(pool: &PgPool) -> anyhow::Result<()> {
    let begin =
        "update product_import set attempts = attempts + 1 where state in ('checking', 'applying')
             and seller = (select seller from product_import where state in ('checking', 'applying') order by upload limit 1)
         returning seller, version, state = 'checking' as is_preview, currency, file, attempts, columns,
             state = 'applying' and may_uncount as may_uncount";
    let Some(waiting) = sqlx::query_as::<_, Waiting>(begin)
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
    let (report, stock) = match outcome {
        Ok(done) => done,
        Err(error) if is_preview && error.downcast_ref::<FileError>().is_some() => {
            (Report::of_file_error(&error), BTreeMap::new())
        }
        Err(error) if attempts < MAX_ATTEMPTS => return Err(error),
        Err(error) => {
            tracing::error!(error = format!("{error:#}"), "an import of products failed");
            let reason = match is_preview {
                true => format!(
                    "the shop could not read the file to its end. Correct it, and upload it again ({error:#})"
                ),
                false => format!(
                    "the import ended early, and some products can be missing. Correct the file, and import it again ({error:#})"
                ),
            };
            (Report::of_failure(reason, is_preview), BTreeMap::new())
        }
    };
    // There is nothing to apply after a failed preview, but staff can assign the columns.
    let is_preview = is_preview && (report.failed.is_none() || !report.columns.is_empty());
    let mut report = serde_json::to_value(report)?;
    report["stock_counts"] = json!(stock.len());
    let finish =
        "update product_import set report = $2, version = version + 1, state = case when $3 then 'preview' else 'done' end,
             file = case when $3 then file else '' end, stock = $4, attempts = 0 where version = $1 and seller = $5";
    let stock = (!is_preview).then_some(sqlx::types::Json(stock));
    sqlx::query(finish)
        .bind(version)
        .bind(report)
        .bind(is_preview)
        .bind(stock)
        .bind(seller)
        .execute(pool)
        .await?;
    Ok(())
}

/// Imports the file, or finds out what it would change.
async fn read(pool: PgPool, waiting: Waiting) -> anyhow::Result<(Report, BTreeMap<Sku, u32>)> {
    let currency = waiting.currency.parse()?;
    // The products need the processor for seconds, and requests must not wait for it.
    let import = move || {
        let file = Cursor::new(waiting.file);
        let import = import::upload(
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

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Batch {
    action: BatchAction,
    #[schema(min_items = 1, max_items = 200)]
    items: Vec<BatchItem>,
    #[serde(default)]
    values: BatchValues,
}

#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum BatchAction {
    Publish,
    Archive,
    /// Adds the tags in `values`.
    Tag,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchItem {
    id: ProductId,
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchValues {
    tags: Vec<String>,
}

/// Changes each product on its own. If some are refused, the others are changed, and `outcomes` of
/// the problem says what happened to each.
#[utoipa::path(post, path = paths::BATCH, request_body = Batch, extensions(("x-permission" = json!("products")), ("x-seller" = json!(true))),
    responses((status = 200, description = "All products are changed"), (status = 409, body = Problem, description = "Some products are not changed. The first refusal decides the status")))]
pub(super) async fn batch(
    State(pool): State<PgPool>,
    staff: Staff,
    StrictJson(batch): StrictJson<Batch>,
) -> Answer {
    if batch.items.is_empty() || batch.items.len() > MAX_PAGE_LIMIT as usize {
        return Err(invalid("items", "select 1 to 200 products"));
    }
    let mut outcomes = Vec::new();
    let mut refused = Vec::new();
    for BatchItem { id } in &batch.items {
        let outcome = one(&pool, &staff.scope(), &batch, *id)
            .await
            .err()
            .map(|ProblemResponse(problem)| problem);
        outcomes.push(json!({"id": id, "status": outcome.as_ref().map_or(200, |problem| problem.status), "problem": outcome}));
        refused.extend(outcome);
    }
    let count = refused.len();
    let Some(first) = refused.into_iter().next() else {
        return Ok(private(StatusCode::OK, &json!({"outcomes": outcomes})));
    };
    let reason = first.detail.as_ref().unwrap_or(&first.title);
    let detail = format!(
        "{count} of {} products were not changed. {reason}",
        outcomes.len()
    );
    Err(first.detail(detail).member("outcomes", outcomes).into())
}

async fn one(
    pool: &PgPool,
    scope: &Scope,
    batch: &Batch,
    id: ProductId,
) -> Result<(), ProblemResponse> {
    let mut sql = pool.begin().await.map_err(unavailable)?;
    let saved = change::find(&mut sql, scope, id).await?;
    let patch = match batch.action {
        BatchAction::Publish => json!({"state": "published"}),
        BatchAction::Archive => json!({"state": "archived"}),
        BatchAction::Tag => json!({"tags": ([&saved.draft.tags[..], &batch.values.tags].concat())}),
    };
    let title = saved.draft.title.clone();
    patched(sql, id, saved.revision.version, saved.draft, patch)
        .await
        .map(drop)
        .map_err(|ProblemResponse(mut problem)| {
            problem.detail = problem.detail.map(|detail| format!("{title}: {detail}"));
            problem.into()
        })
}
