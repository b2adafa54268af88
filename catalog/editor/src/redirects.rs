//! `/admin/v1/redirects`: staff list, add, change and delete redirects.

use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use catalog_api::{Redirect, messages, paths::admin as paths};
use catalog_products::{
    redirects::{self, Existing, NewRedirect, Outcome, REDIRECT},
    response::{Answer, database_error},
};
use http::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::PgConnection;
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, audit, database::Pool, invalid_field, page_limit,
    private,
};
use storefront_types::{Page, Problem, ProblemType};
use texts::clean;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RedirectsQuery {
    /// A part of the old URL or of the target.
    q: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RedirectFields {
    /// An old URL, or its path.
    from: String,
    /// A path of the shop.
    to: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RedirectTarget {
    /// A path of the shop.
    to: String,
}

fn redirect_id(text: &str) -> Result<Uuid, ProblemResponse> {
    text.parse().map_err(|_| ProblemType::NotFound.into())
}

/// Writes the audit entry. Redirects have no versions.
async fn record(
    sql: &mut PgConnection,
    source: &str,
    before: Option<&Redirect>,
    after: Option<&Redirect>,
) -> Result<(), ProblemResponse> {
    let content = |redirect: &Redirect| json!({"to": redirect.to});
    let [before, after]: [Option<Value>; 2] = [before.map(content), after.map(content)];
    let before = before.as_ref().map(|content| (0, content));
    let after = after.as_ref().map(|content| (0, content));
    let recorded = audit::record_change(sql, (REDIRECT, source), before, after).await;
    recorded.map_err(database_error)
}

/// Without `before`, it replaces no other redirect.
async fn save(
    sql: &mut PgConnection,
    new: NewRedirect,
    before: Option<&Redirect>,
) -> Result<Redirect, ProblemResponse> {
    let existing = before.map_or(Existing::Keep, |_| Existing::Replace);
    let outcomes = redirects::save(sql, std::slice::from_ref(&new), existing).await;
    match outcomes.map_err(database_error)?.pop() {
        Some(Outcome::Created(saved) | Outcome::Changed(saved)) => {
            record(sql, &saved.from, before, Some(&saved)).await?;
            Ok(saved)
        }
        Some(Outcome::Kept(stored)) if stored.to == new.target => Ok(stored),
        Some(Outcome::Kept(stored)) => {
            let reason = messages::redirect_exists(stored.to);
            let problem = Problem::new(ProblemType::AlreadyTaken).detail(reason.clone());
            Err(problem.invalid_param("from", reason).into())
        }
        Some(Outcome::Loop) => Err(invalid_field("to", messages::redirect_loop())),
        None => Err(ProblemType::Internal.into()),
    }
}

/// Redirects, the newest first.
#[utoipa::path(get, path = paths::REDIRECTS, params(RedirectsQuery), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = Page<Redirect>)))]
pub(crate) async fn list_redirects(
    State(pool): State<Pool>,
    StrictQuery(query): StrictQuery<RedirectsQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let part = clean::line(query.q.as_deref().unwrap_or_default());
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let items = redirects::list(&mut sql, &part, query.cursor, i64::from(limit) + 1).await;
    let mut items = items.map_err(database_error)?;
    let has_more = items.len() > limit as usize;
    items.truncate(limit as usize);
    let last = items.last().filter(|_| has_more);
    let next_cursor = last.map(|last| last.id.to_string());
    Ok(private(StatusCode::OK, &Page { items, next_cursor }))
}

/// Adds a redirect. It applies only while the old URL has no page. A repeated request changes nothing.
#[utoipa::path(post, path = paths::REDIRECTS, request_body = RedirectFields, extensions(("x-permission" = json!("content"))),
    responses((status = 201, body = Redirect), (status = 409, body = Problem, description = "The old URL has another target")))]
pub(crate) async fn create_redirect(
    State(pool): State<Pool>,
    StrictJson(RedirectFields { from, to }): StrictJson<RedirectFields>,
) -> Answer {
    let new = NewRedirect {
        source: redirects::source(&from).map_err(|reason| invalid_field("from", reason))?,
        target: redirects::target(&to, &from).map_err(|reason| invalid_field("to", reason))?,
    };
    let mut sql = pool.begin().await.map_err(database_error)?;
    let saved = save(&mut sql, new, None).await?;
    sql.commit().await.map_err(database_error)?;
    Ok(private(StatusCode::CREATED, &saved))
}

/// Returns one redirect.
#[utoipa::path(get, path = paths::REDIRECT, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = Redirect)))]
pub(crate) async fn show_redirect(State(pool): State<Pool>, Path(id): Path<String>) -> Answer {
    let id = redirect_id(&id)?;
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let found = redirects::by_ids(&mut sql, &[id]).await;
    let found = found.map_err(database_error)?.pop();
    Ok(private(
        StatusCode::OK,
        &found.ok_or(ProblemType::NotFound)?,
    ))
}

/// Gives a redirect another target.
#[utoipa::path(put, path = paths::REDIRECT, params(("id" = Uuid, Path)), request_body = RedirectTarget, extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = Redirect)))]
pub(crate) async fn change_redirect(
    State(pool): State<Pool>,
    Path(id): Path<String>,
    StrictJson(RedirectTarget { to }): StrictJson<RedirectTarget>,
) -> Answer {
    let id = redirect_id(&id)?;
    let target = redirects::target(&to, "").map_err(|reason| invalid_field("to", reason))?;
    let mut sql = pool.begin().await.map_err(database_error)?;
    redirects::lock(&mut sql).await.map_err(database_error)?;
    let found = redirects::by_ids(&mut sql, &[id]).await;
    let before = found.map_err(database_error)?.pop();
    let before = before.ok_or(ProblemType::NotFound)?;
    let source = before.from.clone();
    let saved = save(&mut sql, NewRedirect { source, target }, Some(&before)).await?;
    sql.commit().await.map_err(database_error)?;
    Ok(private(StatusCode::OK, &saved))
}

/// Deletes a redirect.
#[utoipa::path(delete, path = paths::REDIRECT, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("content"))),
    responses((status = 204)))]
pub(crate) async fn delete_redirect(State(pool): State<Pool>, Path(id): Path<String>) -> Answer {
    let id = redirect_id(&id)?;
    let mut sql = pool.begin().await.map_err(database_error)?;
    let deleted = redirects::delete(&mut sql, id).await;
    if let Some(deleted) = deleted.map_err(database_error)? {
        record(&mut sql, &deleted.from, Some(&deleted), None).await?;
    }
    sql.commit().await.map_err(database_error)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
