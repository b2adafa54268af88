//! Staff read and change the business behind the shop: `/admin/v1/business`.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_api::{Business, StoredBusiness, paths::admin};
use orders_http::{Answer, database_failed};
use serde_json::{Value, json};
use storefront_service::{
    ProblemResponse, StrictJson, audit::VersionConflict, expected_version, invalid, merge_patch,
    parse_object, private, with_etag,
};
use storefront_types::Problem;

use crate::{
    app::App,
    business::{BUSINESS, Known, checked},
};

fn body(app: &App, known: &Known) -> Response {
    let shown = known.shown(&app.shop_url);
    with_etag(private(StatusCode::OK, &shown), known.version)
}

/// For `notifications`.
pub(super) async fn public(State(app): State<Arc<App>>) -> Answer {
    let known = app.business.current().await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &known.public()))
}

/// Returns the name, the address, the country and the time zone of the business.
#[utoipa::path(get, path = admin::BUSINESS, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))), responses((status = 200, body = StoredBusiness)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let known = app.business.read().await.map_err(database_failed)?;
    Ok(body(&app, &known))
}

fn patched(known: &Known, patch: Value) -> Result<Business, ProblemResponse> {
    if !patch.is_object() {
        return Err(invalid("body", "send an object with the fields to change"));
    }
    let mut document = json!(known.business);
    merge_patch(&mut document, patch);
    let (parsed, mut wrong) = parse_object::<Business>(document);
    let (mut business, more) = checked(parsed.unwrap_or_default());
    wrong.extend(more);
    if !wrong.is_empty() {
        return Err(Problem::invalid_fields(wrong).into());
    }
    // A zone that staff chose within the former country does not move with the business.
    let is_of_former = |zone: &str| {
        known
            .profile()
            .is_some_and(|former| former.zones.contains(&zone))
    };
    if business.country != known.business.country && business.time_zone == known.business.time_zone
    {
        business.time_zone.take_if(|zone| is_of_former(zone));
    }
    Ok(business)
}

/// Changes the business with a JSON merge patch (RFC 7396). New invoices show it.
#[utoipa::path(patch, path = admin::BUSINESS, extensions(("x-permission" = json!("settings"))),
    params(("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = Business, content_type = "application/merge-patch+json"),
    responses((status = 200, body = StoredBusiness), (status = 400, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let seen = expected_version(&headers)?;
    let known = app.business.read().await.map_err(database_failed)?;
    if known.version == seen {
        let business = patched(&known, patch)?;
        let saved = app.business.save(&known, &business).await;
        if let Some(known) = saved.map_err(database_failed)? {
            return Ok(body(&app, &known));
        }
    }
    let conflict = BUSINESS.conflict(&app.sql, seen).await;
    Err(conflict.map_err(database_failed)?.into())
}
