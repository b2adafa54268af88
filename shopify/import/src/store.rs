//! The tables `export_import` and `export_import_part`.

use serde::Serialize;
use shopify::ImportReport;
use sqlx::{Error, FromRow, PgConnection, types::Json};
use storefront_types::Message;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

/// An upload is given up after this time without a part.
const UPLOAD_LIFETIME: &str = "1 hour";

/// A preview keeps its file, and a report can quote cells. Both are personal data.
const RESULT_LIFETIME: &str = "1 day";

/// Previews that keep their files. Older ones are discarded.
const MAX_PREVIEWS: i64 = 10;

/// Imports that are being uploaded or wait for the job, and the files of these and of previews. The
/// database also serves checkouts.
const MAX_UNFINISHED: i64 = 50;
const MAX_STORED_BYTES: i64 = 2 * 1024 * 1024 * 1024;

/// Imports in the list.
const MAX_LISTED: i64 = 20;

/// Another instance continues an import after this time without a checkpoint.
const LEASE: &str = "1 minute";

/// Parts that one statement deletes.
const DELETE_BATCH_SIZE: i64 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema, sqlx::Type)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
#[schema(as = ShopifyImportState)]
pub(crate) enum State {
    Uploading,
    Checking,
    Preview,
    Applying,
    Done,
    Failed,
}

/// An uploaded file with its report. While it is `checking` and in its `preview`, the report says
/// what would change.
#[derive(Debug, FromRow, Serialize, ToSchema)]
#[schema(as = ShopifyImport)]
pub struct Import {
    pub(crate) id: Uuid,
    pub(crate) state: State,
    /// Empty if the upload had none.
    pub(crate) file_name: String,
    /// `staff:ID` or `key:ID`.
    pub(crate) uploaded_by: String,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub(crate) uploaded_at: OffsetDateTime,
    /// Why the import has `failed`. The report counts what it had stored until then.
    #[sqlx(json(nullable))]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(crate) failure: Option<Message>,
    #[sqlx(json)]
    #[serde(flatten)]
    pub(crate) report: ImportReport,
}

#[derive(Clone, Default, FromRow)]
pub(crate) struct Part {
    start: i64,
    bytes: Vec<u8>,
}

impl Part {
    /// Empty if the part does not have this position of the file.
    pub(crate) fn bytes_from(&self, position: i64) -> &[u8] {
        let within = usize::try_from(position - self.start).ok();
        within
            .and_then(|at| self.bytes.get(at..))
            .unwrap_or_default()
    }
}

/// The import on which this process works.
#[derive(FromRow)]
pub(crate) struct Lease {
    pub(crate) id: Uuid,
    worker: Uuid,
    pub(crate) size: i64,
    pub(crate) is_preview: bool,
    pub(crate) has_consent_proof: bool,
    /// Since the last progress.
    pub(crate) attempts: i32,
    #[sqlx(json)]
    pub(crate) report: ImportReport,
}

pub(crate) async fn find(sql: &mut PgConnection, id: Uuid) -> Result<Option<Import>, Error> {
    let find = sqlx::query_as(
        "select id, state, file_name, uploaded_by, uploaded_at, failure, report from export_import where id = $1",
    );
    find.bind(id).fetch_optional(sql).await
}

pub(crate) async fn newest(sql: &mut PgConnection) -> Result<Vec<Import>, Error> {
    let list = sqlx::query_as(
        r#"select id, state, file_name, uploaded_by, uploaded_at, failure, report || '{"errors": [], "remarks": []}' as report
           from export_import where state <> 'uploading' order by uploaded_at desc limit $1"#,
    );
    list.bind(MAX_LISTED).fetch_all(sql).await
}

/// Does nothing if the id is known. Returns false if there is no room for more.
pub(crate) async fn create(
    sql: &mut PgConnection,
    id: Uuid,
    uploaded_by: &str,
) -> Result<bool, Error> {
    let create = sqlx::query_scalar(
        "with room as (
             select count(*) filter (where state <> 'preview') < $5 and coalesce(sum(size), 0) < $6::bigint as is_left
             from export_import where state not in ('done', 'failed') and id <> $1),
         created as (
             insert into export_import (id, uploaded_by, report, expires_at)
             select $1, $2, $3, now() + $4::interval from room where is_left on conflict (id) do nothing)
         select is_left from room",
    );
    create
        .bind(id)
        .bind(uploaded_by)
        .bind(Json(ImportReport::default()))
        .bind(UPLOAD_LIFETIME)
        .bind(MAX_UNFINISHED)
        .bind(MAX_STORED_BYTES)
        .fetch_one(sql)
        .await
}

/// Cuts an upload back to `offset`, so that a request can be repeated. Returns false unless a part
/// begins there, or the upload ends there.
pub(crate) async fn rewind(
    sql: &mut PgConnection,
    id: Uuid,
    uploaded_by: &str,
    offset: i64,
) -> Result<bool, Error> {
    let rewind = sqlx::query_scalar(
        "with upload as (
             update export_import set size = $3, expires_at = now() + $4::interval
             where id = $1 and uploaded_by = $2 and state = 'uploading'
                 and (size = $3 or exists (select from export_import_part where import_id = $1 and start = $3))
             returning id),
         cut as (delete from export_import_part where import_id in (select id from upload) and start >= $3)
         select exists (select from upload)",
    );
    rewind
        .bind(id)
        .bind(uploaded_by)
        .bind(offset)
        .bind(UPLOAD_LIFETIME)
        .fetch_one(sql)
        .await
}

/// Returns false unless the upload ends at `start`.
pub(crate) async fn append(
    sql: &mut PgConnection,
    id: Uuid,
    start: i64,
    bytes: &[u8],
) -> Result<bool, Error> {
    let append = sqlx::query(
        "with upload as (
             update export_import set size = size + length($3::bytea) where id = $1 and state = 'uploading' and size = $2
             returning id)
         insert into export_import_part (import_id, start, bytes) select id, $2, $3 from upload",
    );
    let done = append.bind(id).bind(start).bind(bytes).execute(sql).await?;
    Ok(done.rows_affected() > 0)
}

/// Hands a complete upload to the job. Returns false unless it has this size.
pub(crate) async fn queue(
    sql: &mut PgConnection,
    (id, size): (Uuid, i64),
    file_name: &str,
    is_preview: bool,
    has_consent_proof: bool,
) -> Result<bool, Error> {
    let queue = sqlx::query(
        "update export_import set state = case when $4 then 'checking' else 'applying' end, queued_at = now(),
             file_name = $3, has_consent_proof = $5
         where id = $1 and state = 'uploading' and size = $2",
    );
    let queue = queue
        .bind(id)
        .bind(size)
        .bind(file_name)
        .bind(is_preview)
        .bind(has_consent_proof);
    Ok(queue.execute(sql).await?.rows_affected() > 0)
}

/// Returns false unless the import is in its preview.
pub(crate) async fn apply(
    sql: &mut PgConnection,
    id: Uuid,
    has_consent_proof: bool,
) -> Result<bool, Error> {
    let apply = sqlx::query(
        "update export_import set state = 'applying', queued_at = now(), has_consent_proof = $2, report = $3
         where id = $1 and state = 'preview'",
    );
    let apply = apply
        .bind(id)
        .bind(has_consent_proof)
        .bind(Json(ImportReport::default()));
    Ok(apply.execute(sql).await?.rows_affected() > 0)
}

/// [`delete_parts`] then deletes its file.
pub(crate) async fn discard(sql: &mut PgConnection, id: Uuid) -> Result<(), Error> {
    let discard = sqlx::query("delete from export_import where id = $1");
    discard.bind(id).execute(sql).await.map(drop)
}

pub(crate) async fn expire(sql: &mut PgConnection) -> Result<(), Error> {
    let expire = sqlx::query(
        "delete from export_import where state not in ('checking', 'applying') and (expires_at < now()
             or id in (select id from export_import where state = 'preview' order by queued_at desc offset $1))",
    );
    expire.bind(MAX_PREVIEWS).execute(sql).await.map(drop)
}

/// Deletes some parts of files that nobody will read. Returns whether there were any.
pub(crate) async fn delete_parts(sql: &mut PgConnection) -> Result<bool, Error> {
    let delete = sqlx::query(
        "delete from export_import_part where (import_id, start) in (
             select import_id, start from export_import_part
             where import_id not in (select id from export_import where state not in ('done', 'failed')) limit $1)",
    );
    let done = delete.bind(DELETE_BATCH_SIZE).execute(sql).await?;
    Ok(done.rows_affected() > 0)
}

/// Takes only the first import of the queue, so that a file cannot overtake the one that it corrects.
pub(crate) async fn claim(sql: &mut PgConnection) -> Result<Option<Lease>, Error> {
    let claim = sqlx::query_as(
        "update export_import set worker = $1, leased_until = now() + $2::interval, attempts = attempts + 1
         where id = (select id from export_import where state in ('checking', 'applying') order by queued_at, id limit 1)
             and state in ('checking', 'applying') and (leased_until is null or leased_until < now())
         returning id, worker, size, state = 'checking' as is_preview, has_consent_proof, attempts, report",
    );
    let claim = claim.bind(Uuid::new_v4()).bind(LEASE);
    claim.fetch_optional(sql).await
}

/// The part with the byte at a position.
pub(crate) async fn part(sql: &mut PgConnection, id: Uuid, position: i64) -> Result<Part, Error> {
    let part = sqlx::query_as(
        "select start, bytes from export_import_part
         where import_id = $1 and start <= $2 and start + length(bytes) > $2 order by start desc limit 1",
    );
    part.bind(id).bind(position).fetch_one(sql).await
}

/// Saves the progress, and renews the lease or else ends it. Returns false if the import was
/// discarded, or another instance has taken it.
pub(crate) async fn checkpoint(
    sql: &mut PgConnection,
    lease: &Lease,
    renews: bool,
) -> Result<bool, Error> {
    let save = sqlx::query(
        "update export_import set report = $3, leased_until = now() + $4::interval,
             attempts = case when report -> 'rows_done' = $3::jsonb -> 'rows_done' then attempts else 0 end
         where id = $1 and worker = $2",
    );
    let save = save
        .bind(lease.id)
        .bind(lease.worker)
        .bind(Json(&lease.report))
        .bind(renews.then_some(LEASE));
    Ok(save.execute(sql).await?.rows_affected() > 0)
}

pub(crate) async fn finish(
    sql: &mut PgConnection,
    lease: &Lease,
    failure: Option<&Message>,
) -> Result<(), Error> {
    let finish = sqlx::query(
        "update export_import set report = $3, failure = $4, worker = null, leased_until = null, attempts = 0,
             state = case when $4::jsonb is not null then 'failed' when state = 'checking' then 'preview' else 'done' end,
             expires_at = now() + $5::interval
         where id = $1 and worker = $2",
    );
    let finish = finish
        .bind(lease.id)
        .bind(lease.worker)
        .bind(Json(&lease.report))
        .bind(failure.map(Json))
        .bind(RESULT_LIFETIME);
    finish.execute(sql).await.map(drop)
}
