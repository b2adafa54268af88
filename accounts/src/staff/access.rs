//! The log of sign-ins to the dashboard, and of refused passkeys, invitations and API keys.

use std::sync::Arc;

use accounts_api::{ADDRESS_HEADER, AccessEntry, AccessOutcome};
use axum::extract::State;
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use storefront_service::database::Pool;
use storefront_service::{StrictQuery, page_limit, private};
use storefront_types::Page;
use time::OffsetDateTime;
use utoipa::IntoParams;
use uuid::Uuid;

use crate::{
    session::device,
    state::{Accounts, Answer, database_error},
};

/// An IPv6 address has less.
const MAX_ADDRESS_BYTES: usize = 45;

/// Where a request of staff comes from.
pub(super) struct Origin {
    /// The network address, or empty if `admin` does not name it.
    pub(super) address: String,
    pub(super) device: String,
}

impl Origin {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        let address = headers
            .get(ADDRESS_HEADER)
            .and_then(|value| value.to_str().ok())
            .filter(|address| address.len() <= MAX_ADDRESS_BYTES);
        Self {
            address: address.unwrap_or_default().to_owned(),
            device: device::of(headers),
        }
    }
}

const fn name_of(outcome: AccessOutcome) -> &'static str {
    match outcome {
        AccessOutcome::SignedIn => "signed_in",
        AccessOutcome::Refused => "refused",
        AccessOutcome::KeyRefused => "key_refused",
    }
}

/// Adds an entry. A failure does not change the outcome.
///
/// `subject` is the id and the name of the colleague or the API key.
pub(super) async fn record(
    sql: &Pool,
    outcome: AccessOutcome,
    subject: Option<(Uuid, &str)>,
    origin: &Origin,
) {
    let add = sqlx::query(
        "insert into access_entry (id, outcome, subject, name, address, device) values ($1, $2, $3, $4, $5, $6)
         on conflict (hour, outcome, subject, address) where outcome <> 'signed_in'
         do update set count = access_entry.count + 1, at = now(), device = excluded.device",
    );
    let add = add
        .bind(Uuid::now_v7())
        .bind(name_of(outcome))
        .bind(subject.map(|(id, _)| id.to_string()).unwrap_or_default())
        .bind(subject.map(|(_, name)| name))
        .bind(&origin.address)
        .bind(&origin.device);
    if let Err(error) = add.execute(sql).await {
        tracing::warn!(%error, outcome = name_of(outcome), "the log of sign-ins lacks an entry");
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AccessQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    outcome: String,
    name: Option<String>,
    address: String,
    device: String,
    at: OffsetDateTime,
    count: i32,
}

impl From<Row> for AccessEntry {
    fn from(row: Row) -> Self {
        let outcome = match row.outcome.as_str() {
            "signed_in" => AccessOutcome::SignedIn,
            "key_refused" => AccessOutcome::KeyRefused,
            _ => AccessOutcome::Refused,
        };
        Self {
            id: row.id,
            at: row.at,
            outcome,
            name: row.name,
            address: row.address,
            device: row.device,
            count: row.count.unsigned_abs(),
        }
    }
}

/// Lists sign-ins and refusals of the last 90 days, the newest first.
#[utoipa::path(get, path = accounts_api::paths::admin::SIGN_INS, params(AccessQuery), extensions(("x-permission" = json!("staff"))),
    responses((status = 200, body = Page<AccessEntry>)))]
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
    StrictQuery(query): StrictQuery<AccessQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let newest = sqlx::query_as::<_, Row>(
        "select id, outcome, name, address, device, at, count from access_entry
         where $1::uuid is null or id < $1 order by id desc limit $2",
    );
    let mut rows = newest
        .bind(query.cursor)
        .bind(i64::from(limit) + 1)
        .fetch_all(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    let has_more = rows.len() > limit as usize;
    rows.truncate(limit as usize);
    let next_cursor = rows
        .last()
        .filter(|_| has_more)
        .map(|row| row.id.to_string());
    let items: Vec<AccessEntry> = rows.into_iter().map(AccessEntry::from).collect();
    Ok(private(StatusCode::OK, &Page { items, next_cursor }))
}
