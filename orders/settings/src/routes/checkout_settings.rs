//! Staff choose whether the shop sells without a payment method.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_http::{Answer, database_failed};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_service::{
    ProblemResponse, StrictJson, audit::VersionConflict, merge_patch, parse_object, private,
    with_etag,
};
use storefront_types::Problem;
use utoipa::ToSchema;

use crate::{
    app::App,
    checkout_settings::{CHECKOUT_SETTINGS, CheckoutSettingsFields},
    setting::Versioned,
};

#[derive(Serialize, ToSchema)]
struct CheckoutSettings {
    /// Without a payment provider, a market takes no orders until it has a manual payment method.
    requires_payment_method: bool,
    /// 0 in a shop that has never required a payment method.
    version: i64,
}

fn body(Versioned { value, version }: Versioned<CheckoutSettingsFields>) -> Response {
    let settings = CheckoutSettings {
        requires_payment_method: value.requires_payment_method,
        version,
    };
    with_etag(private(StatusCode::OK, &settings), version)
}

/// Returns whether orders need a payment method.
#[utoipa::path(get, path = "/admin/v1/checkout-settings", extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = CheckoutSettings)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let stored = CHECKOUT_SETTINGS.read(&app.sql).await;
    Ok(body(stored.map_err(database_failed)?))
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
    let changed = CHECKOUT_SETTINGS.change(&app.sql, &headers, |before| patched(*before, patch));
    Ok(body(changed.await?))
}
