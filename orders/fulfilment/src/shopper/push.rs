//! Web Push subscriptions for an order.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use orders_api::{Order, PushSubscription};
use orders_http::failed;
use storefront_service::{Context, ProblemResponse, StrictJson, invalid};
use storefront_types::Problem;

use super::history;
use crate::app::App;

/// Browsers of one order.
const MAX_BROWSERS: i64 = 5;

/// Push services use endpoints of up to 500 bytes.
const MAX_BYTES: usize = 1_000;

/// Shows messages about the shopper's order in this browser.
#[utoipa::path(post, tag = "push_route", path = orders_api::paths::PUSH, request_body = PushSubscription, params(("id" = storefront_types::OrderId, Path)),
    responses((status = 204), (status = 400, body = Problem), (status = 401, body = Problem), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn add(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictJson(browser): StrictJson<PushSubscription>,
) -> Result<Response, ProblemResponse> {
    let Order { id, .. } = history::own(&app, context, &headers, &id).await?;
    let PushSubscription {
        endpoint,
        p256dh,
        auth,
    } = &browser;
    if !endpoint.starts_with("http")
        || [endpoint, p256dh, auth]
            .iter()
            .any(|text| text.len() > MAX_BYTES)
    {
        return Err(invalid(
            "endpoint",
            "send the subscription as the browser returned it",
        ));
    }
    app.orders
        .add_browser(id, &browser, MAX_BROWSERS)
        .await
        .map_err(|error| {
            failed(
                &error,
                "the shop cannot note this now; try again in a few seconds",
            )
        })?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
