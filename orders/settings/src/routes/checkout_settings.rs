//! Staff choose whether the shop sells without a payment method.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_http::{Answer, database_failed};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_service::{
    ProblemResponse, StrictJson, audit::VersionConflict, expected_version, merge_patch,
    parse_object, private, with_etag,
};
use storefront_types::Problem;
use utoipa::ToSchema;

use crate::{
    app::App,
    checkout_settings::{self, CheckoutSettingsFields},
};

#[derive(Serialize, ToSchema)]
struct CheckoutSettings {
    /// Without a payment provider, a market takes no orders until it has a manual payment method.
    requires_payment_method: bool,
    /// 0 in a shop that has never required a payment method.
    version: i64,
}

fn body(fields: CheckoutSettingsFields, version: i64) -> Response {
    let settings = CheckoutSettings {
        requires_payment_method: fields.requires_payment_method,
        version,
    };
    with_etag(private(StatusCode::OK, &settings), version)
}

/// Returns whether orders need a payment method.
#[utoipa::path(get, path = "/admin/v1/checkout-settings", extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = CheckoutSettings)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let found = checkout_settings::read(&app.sql).await;
    let (fields, version) = found.map_err(database_failed)?;
    Ok(body(fields, version))
}

fn patched(
    before: CheckoutSettingsFields,
    patch: Value,
) -> Result<CheckoutSettingsFields, ProblemResponse> {
    let mut document = json!(before);
    merge_patch(&mut document, patch);
    let (parsed, wrong) = parse_object::<CheckoutSettingsFields>(document);
    let parsed = parsed.filter(|_| wrong.is_empty());
    parsed.ok_or_else(|| Problem::invalid_fields(wrong).into())
}

/// Changes whether orders need a payment method, with a JSON merge patch (RFC 7396).
#[utoipa::path(patch, path = "/admin/v1/checkout-settings", extensions(("x-permission" = json!("settings"))),
    params(("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = CheckoutSettingsFields, content_type = "application/merge-patch+json"),
    responses((status = 200, body = CheckoutSettings), (status = 400, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let seen = expected_version(&headers)?;
    let found = checkout_settings::read(&app.sql).await;
    let (before, version) = found.map_err(database_failed)?;
    if version == seen {
        let after = patched(before, patch)?;
        let saved = checkout_settings::save(&app.sql, (before, seen), after).await;
        if let Some(version) = saved.map_err(database_failed)? {
            return Ok(body(after, version));
        }
    }
    let conflict = checkout_settings::conflict(&app.sql, seen).await;
    Err(conflict.map_err(database_failed)?.into())
}
