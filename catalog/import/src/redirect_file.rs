//! `/admin/v1/redirects/import`: Shopify's export of URL redirects, or a table like it.

use std::{
    collections::{HashMap, hash_map::Entry},
    io::Cursor,
};

use axum::{body::Bytes, extract::State};
use catalog_api::{messages, paths::admin as paths};
use catalog_products::{
    redirects::{self, Existing, NewRedirect, Outcome, REDIRECT},
    response::{Answer, database_error},
};
use http::StatusCode;
use serde::Serialize;
use serde_json::json;
use storefront_service::{ProblemResponse, audit, database::Pool, private};
use storefront_types::{Message, Problem, ProblemType};
use tables::{StringRecord, Table};
use utoipa::ToSchema;

use crate::header::plain;

/// Shopify allows a store as many redirects.
const MAX_ROWS: usize = 100_000;

/// Redirects of one SQL transaction. Changes of products wait for it.
const BATCH_SIZE: usize = 2_000;

/// Refused rows in the report. `failed` counts all of them.
const MAX_LISTED: usize = 200;

const FROM: [&str; 6] = [
    "redirect from",
    "from",
    "path",
    "source",
    "old url",
    "alte url",
];
const TO: [&str; 6] = [
    "redirect to",
    "to",
    "target",
    "destination",
    "new url",
    "neue url",
];

#[derive(Debug, Default, Serialize, ToSchema)]
struct RedirectReport {
    new: u64,
    /// Redirects that got the file's target.
    changed: u64,
    unchanged: u64,
    /// Rows that were left out.
    failed: u64,
    /// The first 200 of them.
    errors: Vec<RefusedRedirect>,
}

#[derive(Debug, Serialize, ToSchema)]
struct RefusedRedirect {
    /// Its number in a spreadsheet.
    row: u64,
    reason: Message,
}

impl RedirectReport {
    fn refuse(&mut self, row: u64, reason: Message) {
        self.failed += 1;
        if self.errors.len() < MAX_LISTED {
            self.errors.push(RefusedRedirect { row, reason });
        }
    }
}

/// The good rows of a file, each source once.
#[derive(Default)]
struct RedirectFile {
    redirects: Vec<NewRedirect>,
    /// The number of each one's row.
    rows: Vec<u64>,
    report: RedirectReport,
}

fn column(header: &StringRecord, names: &[&str]) -> Option<usize> {
    let mut columns = header.iter().map(plain);
    columns.position(|name| names.contains(&name.as_str()))
}

fn parse(from: &str, to: &str) -> Result<NewRedirect, Message> {
    Ok(NewRedirect {
        source: redirects::source(from)?,
        target: redirects::target(to, from)?,
    })
}

fn read(bytes: &[u8]) -> Result<RedirectFile, Message> {
    let columns = |header: &StringRecord| column(header, &FROM).zip(column(header, &TO));
    let known_names = |header: &StringRecord| columns(header).map_or(0, |_| 2);
    let table = Table::open(Cursor::new(bytes), known_names);
    let mut table = table.map_err(|error| error.message())?;
    let (from, to) = columns(table.header()).ok_or_else(messages::not_a_redirect_file)?;
    let mut file = RedirectFile::default();
    let mut places: HashMap<String, usize> = HashMap::new();
    while let Some(row) = table.next_row().map_err(|error| error.message())? {
        let cell = |column: usize| row.cells.get(column).unwrap_or_default();
        let new = match row.is_damaged {
            true => Err(messages::mixed_encodings()),
            false => parse(cell(from), cell(to)),
        };
        let new = match new {
            Ok(new) => new,
            Err(reason) => {
                file.report.refuse(row.number, reason);
                continue;
            }
        };
        match places.entry(new.source.clone()) {
            Entry::Occupied(first) if file.redirects[*first.get()] == new => {
                file.report.unchanged += 1;
            }
            Entry::Occupied(first) => {
                let reason = messages::redirect_repeated(file.rows[*first.get()]);
                file.report.refuse(row.number, reason);
            }
            Entry::Vacant(free) => {
                free.insert(file.redirects.len());
                file.redirects.push(new);
                file.rows.push(row.number);
            }
        }
        if file.redirects.len() > MAX_ROWS {
            return Err(messages::too_many_redirect_rows(messages::Grouped(
                MAX_ROWS,
            )));
        }
    }
    Ok(file)
}

/// Imports a table with the columns `Redirect from` and `Redirect to`. Its targets replace those of
/// the same URLs. A wrong row is left out, and a repeated request changes nothing.
#[utoipa::path(post, path = paths::IMPORT_REDIRECTS, request_body(content = String, content_type = "text/csv"), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = RedirectReport)))]
pub(crate) async fn import_redirects(State(pool): State<Pool>, bytes: Bytes) -> Answer {
    let file = tokio::task::spawn_blocking(move || read(&bytes)).await;
    let file = file.map_err(|_| ProblemResponse::from(ProblemType::Internal))?;
    let file = file.map_err(|reason| Problem::new(ProblemType::InvalidRequest).detail(reason))?;
    let mut report = file.report;
    let batches = file.redirects.chunks(BATCH_SIZE);
    for (batch, rows) in batches.zip(file.rows.chunks(BATCH_SIZE)) {
        let mut sql = pool.begin().await.map_err(database_error)?;
        let outcomes = redirects::save(&mut sql, batch, Existing::Replace).await;
        let saved_before = report.new + report.changed;
        for (outcome, row) in outcomes.map_err(database_error)?.iter().zip(rows) {
            match outcome {
                Outcome::Created(_) => report.new += 1,
                Outcome::Changed(_) => report.changed += 1,
                Outcome::Kept(_) => report.unchanged += 1,
                Outcome::Loop => report.refuse(*row, messages::redirect_loop()),
            }
        }
        let saved = report.new + report.changed - saved_before;
        if saved > 0 {
            let counts = json!({"redirects": saved});
            let entry = audit::record_change(&mut sql, (REDIRECT, "CSV"), None, Some((0, &counts)));
            entry.await.map_err(database_error)?;
        }
        sql.commit().await.map_err(database_error)?;
    }
    report.errors.sort_by_key(|error| error.row);
    Ok(private(StatusCode::OK, &report))
}
