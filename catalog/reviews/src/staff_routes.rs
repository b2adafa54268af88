//! `/admin/v1/reviews`: staff publish, reject and answer reviews.

use axum::{extract::State, response::Response};
use catalog_api::{AdminReview, ReviewDecision, ReviewState, messages, paths::admin as paths};
use catalog_products::response::{Answer, OutdatedVersion, database_error};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use storefront_service::database::Pool;
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, audit, expected_version, invalid_field,
    page_limit, private, with_etag,
};
use storefront_types::{Page, Problem, ProblemType};
use texts::clean;
use utoipa::IntoParams;
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use crate::store;

/// The kind of reviews in the audit log.
const KIND: &str = "review";

const MAX_REPLY: usize = 5_000;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct AdminReviewsQuery {
    state: Option<ReviewState>,
    /// At most 200.
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

/// Review moderation in the admin API.
pub fn staff_routes() -> OpenApiRouter<Pool> {
    OpenApiRouter::default()
        .routes(routes!(reviews))
        .routes(routes!(show, change))
}

/// Reviews with what readers report, the oldest first.
#[utoipa::path(get, path = paths::REVIEWS, params(AdminReviewsQuery), extensions(("x-permission" = json!("reviews")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<AdminReview>)))]
async fn reviews(
    State(pool): State<Pool>,
    staff: Staff,
    StrictQuery(query): StrictQuery<AdminReviewsQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let page = store::for_staff(
        &mut sql,
        staff.scope().as_argument(),
        query.state,
        query.cursor,
        None,
        limit,
    )
    .await
    .map_err(database_error)?;
    Ok(private(StatusCode::OK, &page))
}

/// Returns one review with what readers report.
#[utoipa::path(get, path = paths::REVIEW, params(("id" = Uuid, Path)), extensions(("x-permission" = json!("reviews")), ("x-seller" = json!(true))),
    responses((status = 200, body = AdminReview)))]
async fn show(
    State(pool): State<Pool>,
    staff: Staff,
    axum::extract::Path(id): axum::extract::Path<String>,
) -> Answer {
    let id: Uuid = id.parse().map_err(|_| ProblemType::NotFound)?;
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let scope = staff.scope();
    let page = store::for_staff(&mut sql, scope.as_argument(), None, None, Some(id), 1).await;
    let review = page.map_err(database_error)?.items.pop();
    Ok(private(
        StatusCode::OK,
        &review.ok_or(ProblemType::NotFound)?,
    ))
}

/// Publishes, rejects or answers a review. A seller can only answer.
#[utoipa::path(patch, path = paths::REVIEW, params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The version of the review", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = ReviewDecision, extensions(("x-permission" = json!("reviews")), ("x-seller" = json!(true))),
    responses((status = 200, body = AdminReview), OutdatedVersion))]
async fn change(
    State(pool): State<Pool>,
    staff: Staff,
    axum::extract::Path(id): axum::extract::Path<String>,
    headers: HeaderMap,
    StrictJson(mut decision): StrictJson<ReviewDecision>,
) -> axum::response::Result<Response> {
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_review_id()))?;
    let seen = expected_version(&headers)?;
    decision.reply = decision.reply.as_deref().map(clean::paragraphs);
    if decision
        .reply
        .as_ref()
        .is_some_and(|reply| clean::length(reply) > MAX_REPLY)
    {
        return Err(invalid_field("reply", messages::too_long(messages::Grouped(5_000))).into());
    }
    let mut sql = pool.begin().await.map_err(database_error)?;
    let scope = staff.scope();
    let owner = scope.as_argument();
    if owner.is_some() {
        let own = store::for_staff(&mut sql, owner, None, None, Some(id), 1).await;
        if own.map_err(database_error)?.items.is_empty() {
            return Err(ProblemResponse::from(ProblemType::NotFound).into());
        }
        if decision.state.is_some() {
            let detail = messages::not_for_sellers();
            let problem = Problem::new(ProblemType::Forbidden).detail(detail);
            return Err(ProblemResponse::from(problem).into());
        }
    }
    let decided = store::decide(
        &mut sql,
        id,
        seen,
        decision.state,
        decision.reply.as_deref(),
    )
    .await
    .map_err(database_error)?;
    let page = store::for_staff(&mut sql, owner, None, None, Some(id), 1)
        .await
        .map_err(database_error)?;
    let review = page
        .items
        .into_iter()
        .next()
        .ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?;
    let Some(version) = decided else {
        let conflict =
            audit::version_conflict(&mut sql, (KIND, &id.to_string()), seen, review.version).await;
        return Err(conflict.map_err(database_error)?.into());
    };
    // The text belongs to the shopper, so the log has only the decision.
    let after = serde_json::json!({"state": decision.state, "reply": decision.reply});
    let name = id.to_string();
    let before = serde_json::Value::Null;
    let changed = audit::record_change(
        &mut sql,
        (KIND, &name),
        Some((seen, &before)),
        Some((version, &after)),
    )
    .await;
    changed.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(with_etag(private(StatusCode::OK, &review), version))
}
