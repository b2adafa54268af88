//! Turns error responses into HTML pages for browsers. API clients get the problem as JSON.

use axum::{body::to_bytes, extract::Request, middleware::Next, response::Response};
use http::{HeaderMap, header};
use serde_json::{Value, json};
use storefront_service::ProblemResponse;
use storefront_types::ProblemType;

use crate::{forward::MAX_BODY_BYTES, templates::problem_page};

fn has(headers: &HeaderMap, name: &str, start: &str) -> bool {
    let value = headers.get(name);
    value.is_some_and(|value| value.as_bytes().starts_with(start.as_bytes()))
}

pub(crate) async fn no_page() -> ProblemResponse {
    ProblemType::NotFound.into()
}

/// Only a browser that shows the answer in its window says `Sec-Fetch-Dest: document`.
pub(crate) async fn as_page(request: Request, next: Next) -> Response {
    let is_shown = has(request.headers(), "sec-fetch-dest", "document");
    let response = next.run(request).await;
    let status = response.status();
    let has_failed = status.is_client_error() || status.is_server_error();
    let is_page = has(
        response.headers(),
        header::CONTENT_TYPE.as_str(),
        "text/html",
    );
    if !is_shown || !has_failed || is_page {
        return response;
    }
    let body = to_bytes(response.into_body(), MAX_BODY_BYTES).await;
    let problem = serde_json::from_slice(&body.unwrap_or_default()).ok();
    let problem = problem.filter(Value::is_object);
    let problem = problem.unwrap_or_else(|| json!({"status": status.as_u16()}));
    problem_page(status, &problem)
}
