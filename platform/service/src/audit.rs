//! The audit log: who changed which object, and how. Each service has the table `audit_entry` in
//! its own database, and adds an entry in the SQL transaction of the change.

use axum::{
    Json as JsonBody,
    response::{IntoResponse, Response},
};
use futures_util::FutureExt;
use http::{StatusCode, header};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::{PgConnection, types::Json};
use storefront_types::{DEFAULT_PAGE_LIMIT, Page, Problem, ProblemType, messages};
use time::{Duration, OffsetDateTime};
use utoipa::{IntoParams, ToSchema};
use uuid::{Builder, Uuid};

use crate::{
    ProblemResponse, Staff, background_context, context,
    database::Attempt,
    invalid, page_limit,
    patch::{FieldChange, differences},
};

/// Entries are deleted after two years.
const RETENTION: Duration = Duration::days(730);

/// A conflict lists the changes of at most this many entries.
const MAX_MISSED: u32 = 50;

/// Each new entry deletes up to 10 expired ones, so the table needs no other cleaning.
const ADD: &str = "
    with expired as (delete from audit_entry where id in (select id from audit_entry where id < $4 order by id limit 10))
    insert into audit_entry (id, object, entry) values ($1, $2, $3)";

const NEWEST: &str = "
    select entry from audit_entry where ($1::text is null or object = $1) and ($2::uuid is null or id < $2) order by id desc limit $3";

/// The person or program that made a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Actor {
    pub kind: ActorKind,
    pub id: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActorKind {
    Staff,
    /// An API key.
    Key,
    Shopper,
    System,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditedObject {
    /// Such as `discount` or `product`.
    pub kind: String,
    pub id: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AuditAction {
    Create,
    Change,
    Delete,
}

/// One entry of the audit log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AuditEntry {
    pub id: Uuid,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
    pub actor: Actor,
    pub action: AuditAction,
    pub object: AuditedObject,
    /// The object's version before the change. Absent if the change created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_version: Option<i64>,
    /// The version that the change made. Absent if it deleted the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<i64>,
    pub changes: Vec<FieldChange>,
    pub request_id: String,
}

/// A change that the sender of an outdated version has not seen.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct MissedChange {
    #[serde(flatten)]
    pub change: FieldChange,
    pub actor: Actor,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub at: OffsetDateTime,
}

/// `412`: someone else changed the object.
#[derive(Debug, Serialize, ToSchema)]
pub struct VersionConflict {
    #[serde(flatten)]
    problem: Problem,
    /// The current version.
    version: i64,
    /// All changes since the version in `If-Match`, the oldest first. Absent if the audit log does
    /// not have all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<Vec<MissedChange>>,
}

impl IntoResponse for VersionConflict {
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, "application/problem+json"),
            (header::CACHE_CONTROL, "no-store"),
        ];
        (StatusCode::PRECONDITION_FAILED, headers, JsonBody(self)).into_response()
    }
}

/// The version and the content of an object.
pub type Version<'a> = (i64, &'a Value);

/// The colleague or API key that sends the request of this task, or the service itself.
fn current_actor() -> Actor {
    match Staff::current() {
        Some(staff) => Actor {
            kind: if staff.is_key() {
                ActorKind::Key
            } else {
                ActorKind::Staff
            },
            id: staff.id().to_string(),
        },
        None => Actor {
            kind: ActorKind::System,
            id: "service".to_owned(),
        },
    }
}

fn name(kind: &str, id: &str) -> String {
    format!("{kind}:{id}")
}

/// Adds an entry for a change that the request of this task makes. `before` is `None` for a new
/// object, and `after` for a deleted one.
pub async fn record_change(
    sql: &mut PgConnection,
    (kind, id): (&str, &str),
    before: Option<Version<'_>>,
    after: Option<Version<'_>>,
) -> Result<(), sqlx::Error> {
    if let Some(attempt) = Attempt::current() {
        attempt.note_commit(&mut *sql).boxed().await?;
    }
    let at = OffsetDateTime::now_utc();
    let content =
        |version: Option<Version<'_>>| version.map_or(Value::Null, |(_, content)| content.clone());
    let entry = AuditEntry {
        id: Uuid::now_v7(),
        at,
        actor: current_actor(),
        action: match (before, after) {
            (None, _) => AuditAction::Create,
            (_, None) => AuditAction::Delete,
            _ => AuditAction::Change,
        },
        object: AuditedObject {
            kind: kind.to_owned(),
            id: id.to_owned(),
        },
        from_version: before.map(|(version, _)| version),
        version: after.map(|(version, _)| version),
        changes: differences(content(before), content(after)),
        request_id: context::current()
            .unwrap_or_else(background_context)
            .request_id
            .to_string(),
    };
    let expired_ms = u64::try_from((at - RETENTION).unix_timestamp()).unwrap_or_default() * 1_000;
    let expired = Builder::from_unix_timestamp_millis(expired_ms, &[0; 10]).into_uuid();
    let add = sqlx::query(ADD)
        .bind(entry.id)
        .bind(name(kind, id))
        .bind(Json(&entry))
        .bind(expired);
    add.execute(sql).await.map(drop)
}

async fn newest(
    sql: &mut PgConnection,
    object: Option<&str>,
    before: Option<Uuid>,
    limit: u32,
) -> Result<Vec<AuditEntry>, sqlx::Error> {
    let entries = sqlx::query_scalar::<_, Json<AuditEntry>>(NEWEST)
        .bind(object)
        .bind(before)
        .bind(i64::from(limit));
    Ok(entries
        .fetch_all(sql)
        .await?
        .into_iter()
        .map(|entry| entry.0)
        .collect())
}

/// Returns the response for a request that names the version `seen` of an object, which has the
/// version `current`.
pub async fn version_conflict(
    sql: &mut PgConnection,
    (kind, id): (&str, &str),
    seen: i64,
    current: i64,
) -> Result<VersionConflict, sqlx::Error> {
    let entries = newest(sql, Some(&name(kind, id)), None, MAX_MISSED).await?;
    let detail = messages::version_conflict();
    let problem = Problem::new(ProblemType::VersionConflict).detail(detail);
    Ok(VersionConflict {
        problem,
        version: current,
        changes: between(entries, seen, current),
    })
}

/// Returns the changes between two versions, the oldest first. `None` means that the log does not
/// have all of them, for example because an import made one.
fn between(newest: Vec<AuditEntry>, from: i64, to: i64) -> Option<Vec<MissedChange>> {
    let mut version = to;
    let mut missed = Vec::new();
    for entry in newest
        .into_iter()
        .skip_while(|entry| entry.version != Some(to))
    {
        if version == from {
            break;
        }
        if entry.version != Some(version) {
            return None;
        }
        version = entry.from_version?;
        missed.push(entry);
    }
    let changes = |entry: AuditEntry| {
        let AuditEntry {
            changes, actor, at, ..
        } = entry;
        changes.into_iter().map(move |change| MissedChange {
            change,
            actor: actor.clone(),
            at,
        })
    };
    (version == from).then(|| missed.into_iter().rev().flat_map(changes).collect())
}

/// `GET /admin/v1/audit`
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AuditQuery {
    /// `KIND:ID`, such as `discount:winter`. By default, the list has the changes of all objects.
    #[param(pattern = "^[a-z]+:[!-~]{1,64}$")]
    object: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

impl AuditQuery {
    /// Refuses values that the document does not allow.
    pub fn check(self) -> Result<Self, ProblemResponse> {
        let is_name = |object: &str| {
            object.split_once(':').is_some_and(|(kind, id)| {
                let is_kind = !kind.is_empty() && kind.bytes().all(|b| b.is_ascii_lowercase());
                is_kind && (1..=64).contains(&id.len()) && id.bytes().all(|b| b.is_ascii_graphic())
            })
        };
        if self
            .object
            .as_deref()
            .is_some_and(|object| !is_name(object))
        {
            return Err(invalid("object", "use KIND:ID, such as discount:winter"));
        }
        page_limit(self.limit)?;
        Ok(self)
    }

    /// Returns the newest entries first.
    pub async fn page(&self, sql: &mut PgConnection) -> Result<Page<AuditEntry>, sqlx::Error> {
        let limit = self.limit.unwrap_or(DEFAULT_PAGE_LIMIT);
        let items = newest(sql, self.object.as_deref(), self.cursor, limit + 1).await?;
        Ok(Page::first(items, limit, |last| last.id.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(from_version: Option<i64>, version: Option<i64>) -> AuditEntry {
        let field = format!("{version:?}");
        AuditEntry {
            id: Uuid::nil(),
            at: OffsetDateTime::UNIX_EPOCH,
            actor: current_actor(),
            action: AuditAction::Change,
            object: AuditedObject {
                kind: "tax".to_owned(),
                id: "DE".to_owned(),
            },
            from_version,
            version,
            changes: vec![FieldChange {
                field,
                from: json!(1),
                to: json!(2),
            }],
            request_id: String::new(),
        }
    }

    #[test]
    fn a_conflict_has_all_missed_changes_or_none() {
        let log = || {
            vec![
                entry(Some(7), Some(9)),
                entry(Some(4), Some(7)),
                entry(Some(2), Some(3)),
                entry(None, Some(2)),
            ]
        };
        let fields = |from, to| {
            between(log(), from, to).map(|missed| {
                missed
                    .into_iter()
                    .map(|missed| missed.change.field)
                    .collect::<Vec<_>>()
            })
        };
        assert_eq!(
            fields(4, 9),
            Some(vec!["Some(7)".to_owned(), "Some(9)".to_owned()])
        );
        assert_eq!(fields(4, 7), Some(vec!["Some(7)".to_owned()]));
        assert_eq!(fields(3, 9), None, "the log lacks the change from 3 to 4");
        assert_eq!(fields(8, 9), None, "the object never had version 8");
        assert_eq!(fields(9, 10), None, "the log lacks the newest change");
        assert_eq!(fields(1, 3), None, "an older object had the same id");
    }
}
