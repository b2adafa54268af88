//! The handlers of the admin API. Each service documents their routes, and checks the permissions.

use std::time::Duration;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use futures_util::StreamExt;
use http::{HeaderValue, StatusCode, header};
use serde::Deserialize;
use serde_json::{Value, json};
use shopify::{MAX_FILE_BYTES, messages};
use sqlx::{Connection, PgConnection};
use storefront_service::{
    ProblemResponse, Staff, audit,
    database::{Held, error_response},
    invalid_field, private,
};
use storefront_types::{Message, Page, Problem, ProblemType};
use tokio::time::{Instant, sleep};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::{
    destination::{Destination, Mode},
    store::{self, Import, State},
};

/// A request waits this long from its start for the result. `admin` waits 15 s for a service.
const RESULT_TIMEOUT: Duration = Duration::from_secs(8);
const RESULT_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// One statement stores this much of a file.
const PART_BYTES: usize = 1024 * 1024;

const MAX_FILE_NAME_CHARS: usize = 200;

type Answer = Result<Response, ProblemResponse>;

/// Unknown parameters are allowed, because the first routes for imports ignored all.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct UploadQuery {
    /// The name of the file, which colleagues see.
    file_name: Option<String>,
    /// Only return a preview.
    dry_run: Option<bool>,
    /// To send a file in several requests: an id of your choice, which becomes that of the import.
    upload: Option<Uuid>,
    /// The bytes of the file that earlier requests had.
    offset: Option<u32>,
    /// Another request follows. The other parameters of the last one count.
    has_more: Option<bool>,
}

fn database_failed(error: sqlx::Error) -> ProblemResponse {
    let outage = Problem::new(ProblemType::Unavailable).detail(messages::database_unavailable());
    error_response(&error, outage)
}

fn refusal(kind: ProblemType, detail: Message) -> ProblemResponse {
    Problem::new(kind).detail(detail).into()
}

fn interrupted() -> ProblemResponse {
    invalid_field("offset", messages::export_upload_interrupted())
}

fn parse_id(id: &str) -> Result<Uuid, ProblemResponse> {
    id.parse()
        .map_err(|_| invalid_field("id", messages::invalid_id()))
}

async fn connect<D: Destination>(to: &D) -> Result<Held, ProblemResponse> {
    to.connection().await.map_err(database_failed)
}

async fn find<D: Destination>(to: &D, id: Uuid) -> Result<Import, ProblemResponse> {
    let mut sql = connect(to).await?;
    let found = store::find(&mut sql, id).await.map_err(database_failed)?;
    found.ok_or_else(|| refusal(ProblemType::NotFound, messages::export_import_not_found()))
}

/// Stores a file or a part of it. `mode` has the defaults for `dry_run`, and for the proof of
/// consents that the caller may have stated.
pub async fn upload<D: Destination>(
    to: &D,
    staff: &Staff,
    query: UploadQuery,
    mut mode: Mode,
    stated_proof: Option<bool>,
    body: Body,
) -> Answer {
    let began = Instant::now();
    let id = query.upload.unwrap_or_else(Uuid::now_v7);
    let offset = i64::from(query.offset.unwrap_or_default());
    begin(to, id, &staff.to_string(), offset).await?;
    let size = receive(to, id, offset, body).await?;
    if query.has_more != Some(true) {
        mode.is_preview = query.dry_run.unwrap_or(mode.is_preview);
        mode.has_consent_proof = stated_proof.unwrap_or(mode.has_consent_proof);
        let name = texts::clean::line(&query.file_name.unwrap_or_default());
        let name: String = name.chars().take(MAX_FILE_NAME_CHARS).collect();
        let mut sql = connect(to).await?;
        let queued = queue(&mut sql, D::NAME, (id, size), &name, mode, stated_proof).await;
        if !queued.map_err(database_failed)? {
            return Err(interrupted());
        }
        D::queued().notify_one();
    }
    result(to, id, began).await
}

async fn begin<D: Destination>(
    to: &D,
    id: Uuid,
    staff: &str,
    offset: i64,
) -> Result<(), ProblemResponse> {
    let mut sql = connect(to).await?;
    let created = store::create(&mut sql, id, staff).await;
    if !created.map_err(database_failed)? {
        let detail = messages::export_too_many_imports();
        return Err(refusal(ProblemType::TooManyRequests, detail));
    }
    let continues = store::rewind(&mut sql, id, staff, offset).await;
    match continues.map_err(database_failed)? {
        true => Ok(()),
        false => Err(interrupted()),
    }
}

/// Returns the new size of the upload.
async fn receive<D: Destination>(
    to: &D,
    id: Uuid,
    mut size: i64,
    body: Body,
) -> Result<i64, ProblemResponse> {
    let mut chunks = body.into_data_stream();
    let mut waiting: Vec<u8> = Vec::new();
    let mut has_more = true;
    while has_more || !waiting.is_empty() {
        if has_more && waiting.len() < PART_BYTES {
            match chunks.next().await {
                Some(Ok(chunk)) => waiting.extend_from_slice(&chunk),
                Some(Err(_)) => return Err(interrupted()),
                None => has_more = false,
            }
            continue;
        }
        let length = waiting.len().min(PART_BYTES);
        let end = size + length as i64;
        if end > MAX_FILE_BYTES as i64 {
            let detail = messages::body_too_large(MAX_FILE_BYTES);
            return Err(refusal(ProblemType::BodyTooLarge, detail));
        }
        let mut sql = connect(to).await?;
        let appended = store::append(&mut sql, id, size, &waiting[..length]).await;
        if !appended.map_err(database_failed)? {
            return Err(interrupted());
        }
        waiting = waiting.split_off(length);
        size = end;
    }
    Ok(size)
}

async fn queue(
    sql: &mut PgConnection,
    kind: &str,
    upload: (Uuid, i64),
    file_name: &str,
    mode: Mode,
    stated_proof: Option<bool>,
) -> Result<bool, sqlx::Error> {
    let Mode {
        is_preview,
        has_consent_proof,
    } = mode;
    let mut sql = sql.begin().await?;
    let is_queued =
        store::queue(&mut sql, upload, file_name, is_preview, has_consent_proof).await?;
    if is_queued && !is_preview {
        log(&mut sql, kind, file_name, stated_proof == Some(true)).await?;
    }
    sql.commit().await?;
    Ok(is_queued)
}

/// Names the colleague in the audit log, which the job could not.
async fn log(
    sql: &mut PgConnection,
    kind: &str,
    file_name: &str,
    has_consent_proof: bool,
) -> Result<(), sqlx::Error> {
    let mut details = json!({"file": file_name});
    if has_consent_proof {
        details["consent_proof"] = Value::Bool(true);
    }
    audit::record_change(sql, ("shopify", kind), None, Some((1, &details))).await
}

/// `200` with the result, or `202` with the progress so far.
async fn result<D: Destination>(to: &D, id: Uuid, began: Instant) -> Answer {
    loop {
        let import = find(to, id).await?;
        let status = match import.state {
            State::Failed => return Err(invalid_field("file", import.failure.unwrap_or_default())),
            State::Preview | State::Done => StatusCode::OK,
            State::Checking | State::Applying if began.elapsed() < RESULT_TIMEOUT => {
                sleep(RESULT_POLL_INTERVAL).await;
                continue;
            }
            State::Uploading | State::Checking | State::Applying => StatusCode::ACCEPTED,
        };
        let mut response = private(status, &import);
        if let Ok(path) = HeaderValue::try_from(format!("{}/{id}", D::PATH)) {
            response.headers_mut().insert(header::LOCATION, path);
        }
        return Ok(response);
    }
}

pub async fn list<D: Destination>(to: &D) -> Answer {
    let mut sql = connect(to).await?;
    let page = Page {
        items: store::newest(&mut sql).await.map_err(database_failed)?,
        next_cursor: None,
    };
    Ok(private(StatusCode::OK, &page))
}

pub async fn show<D: Destination>(to: &D, id: &str) -> Answer {
    let import = find(to, parse_id(id)?).await?;
    Ok(private(StatusCode::OK, &import))
}

/// A repeated request gets the result of the first one.
pub async fn apply<D: Destination>(to: &D, id: &str, has_consent_proof: bool) -> Answer {
    let began = Instant::now();
    let id = parse_id(id)?;
    let import = find(to, id).await?;
    if matches!(import.state, State::Uploading | State::Checking) {
        let detail = messages::export_without_preview();
        return Err(refusal(ProblemType::AlreadyTaken, detail));
    }
    let confirm = async {
        let mut held = to.connection().await?;
        let mut sql = held.begin().await?;
        if store::apply(&mut sql, id, has_consent_proof).await? {
            log(&mut sql, D::NAME, &import.file_name, has_consent_proof).await?;
        }
        sql.commit().await
    };
    confirm.await.map_err(database_failed)?;
    D::queued().notify_one();
    result(to, id, began).await
}

pub async fn discard<D: Destination>(to: &D, id: &str) -> Answer {
    let id = parse_id(id)?;
    let mut sql = connect(to).await?;
    store::discard(&mut sql, id)
        .await
        .map_err(database_failed)?;
    D::queued().notify_one();
    Ok(StatusCode::NO_CONTENT.into_response())
}
