//! Serves the report of a chaos drill.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{Html, IntoResponse, Response},
};
use http::{HeaderMap, StatusCode, header};
use storefront_service::Context;

use crate::{forward::Services, session};

/// The report of a drill. `chaos` has written it as a page without scripts.
pub(crate) async fn drill(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Response {
    match session::staff(&services, &context, &headers).await {
        Ok(staff) if staff.seller.is_none() => {}
        Ok(_) => return StatusCode::NOT_FOUND.into_response(),
        Err(response) => return response,
    }
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";
    match services.operations.report(&name).await {
        Some(report) => ([(header::CONTENT_SECURITY_POLICY, policy)], Html(report)).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}
