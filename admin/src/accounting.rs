//! Streams the accounting exports from `orders`: a month as CSV or as one PDF, and the tax report.

use std::sync::Arc;

use axum::{
    body::Body,
    extract::{MatchedPath, Query, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use storefront_service::{Context, missing_permission};
use storefront_token::Permission;
use storefront_types::CallContext;

use crate::{
    export::language,
    forward::{MAX_BODY_BYTES, Services},
    session,
    templates::problem_page,
};

pub(crate) const TABLE: &str = "/accounting.csv";
pub(crate) const INVOICES: &str = "/accounting.pdf";
pub(crate) const TAX: &str = "/accounting/tax.csv";

#[derive(Deserialize)]
pub(crate) struct Choice {
    #[serde(default)]
    month: String,
    #[serde(default)]
    from: String,
    #[serde(default)]
    to: String,
}

/// Sends [`TABLE`], [`INVOICES`] or [`TAX`].
pub(crate) async fn file(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    matched: MatchedPath,
    Query(Choice { month, from, to }): Query<Choice>,
    headers: HeaderMap,
) -> Response {
    let staff = match session::staff(&services, &context, &headers).await {
        Ok(staff) => staff,
        Err(response) => return response,
    };
    if !staff.permissions.contains(&Permission::Export) {
        let problem = missing_permission(Permission::Export).0;
        let problem = serde_json::to_value(problem).unwrap_or_default();
        return problem_page(StatusCode::FORBIDDEN, &problem);
    }
    let query = utf8_percent_encode(&month, NON_ALPHANUMERIC);
    let (path, name) = match matched.as_str() {
        TABLE => (
            format!(
                "accounting/table?month={query}&language={}",
                language(&headers)
            ),
            format!("accounting-{month}.csv"),
        ),
        TAX => (
            format!(
                "accounting/tax/table?from={}&to={}&language={}",
                utf8_percent_encode(&from, NON_ALPHANUMERIC),
                utf8_percent_encode(&to, NON_ALPHANUMERIC),
                language(&headers)
            ),
            format!("tax-{from}-to-{to}.csv"),
        ),
        _ => (
            format!("accounting/invoices?month={query}"),
            format!("invoices-{month}.pdf"),
        ),
    };
    attachment(&services, &context, &staff.token, &path, &name).await
}

/// Sends a file of a service to be saved under a name, or shows why there is none.
pub(crate) async fn attachment(
    services: &Services,
    context: &CallContext,
    token: &str,
    path: &str,
    name: &str,
) -> Response {
    let path = format!("/admin/v1/{path}");
    let answer = match services.download(context, &path, token).await {
        Ok(answer) => answer,
        Err(problem) => return problem.into_response(),
    };
    let status = answer.status();
    if !status.is_success() {
        let problem = Limited::new(answer.into_body(), MAX_BODY_BYTES)
            .collect()
            .await;
        let problem = problem.map(|body| body.to_bytes()).unwrap_or_default();
        return problem_page(
            status,
            &serde_json::from_slice(&problem).unwrap_or_default(),
        );
    }
    let is_plain = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.');
    let name: String = name.chars().filter(is_plain).collect();
    let name = format!("attachment; filename=\"{name}\"");
    let (parts, body) = answer.into_parts();
    let kind = parts.headers.get(header::CONTENT_TYPE).cloned();
    let headers = [
        (header::CONTENT_TYPE, kind),
        (
            header::CONTENT_DISPOSITION,
            HeaderValue::try_from(name).ok(),
        ),
        (
            header::CACHE_CONTROL,
            Some(HeaderValue::from_static("private, no-store")),
        ),
    ];
    let headers = headers
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)));
    (HeaderMap::from_iter(headers), Body::new(body)).into_response()
}
