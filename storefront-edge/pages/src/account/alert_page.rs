//! The form that subscribes to stock alerts.

use accounts_api::paths;
use axum::{
    extract::{Request, State},
    response::Response,
};
use bytes::Bytes;
use http::{Method, StatusCode};
use minijinja::{context, value::Serde};
use serde::Deserialize;
use storefront_edge_gateway::sign_in::json_headers;
use storefront_service::Context;
use storefront_types::{Problem, ProblemType};

use crate::{Shop, forms, html, site};

#[derive(Debug, Deserialize)]
pub(super) struct AlertForm {
    sku: String,
    email: String,
    /// The product's page, for the way back.
    handle: String,
}

pub(super) async fn add(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, AlertForm { sku, email, handle }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let body = Bytes::from(serde_json::json!({"sku": sku, "email": email.trim()}).to_string());
    let mut asked = json_headers(&headers);
    site::name_language(&shop.pages.site, &mut asked);
    let answer = shop
        .accounts
        .ask(&context, (Method::POST, paths::STOCK_ALERTS), &asked, body)
        .await;
    let problem = match answer {
        Ok(answer) if answer.status.is_success() => None,
        Ok(answer) => Some(forms::problem_of(&answer)),
        Err(problem) => Some(problem),
    };
    let is_full = |problem: &Problem| problem.kind() == Some(ProblemType::Forbidden);
    let is_full = problem.as_ref().is_some_and(is_full);
    let why_unsaved = problem.as_ref().and_then(forms::why_unsaved);
    match problem {
        Some(problem) if problem.status != 400 && !is_full && why_unsaved.is_none() => {
            html::problem(&shop, &problem)
        }
        problem => {
            let status = problem.as_ref().map_or(StatusCode::OK, html::status_of);
            // A theme that knows only `is_wrong` must not promise a message.
            let is_wrong = problem.is_some() && !is_full;
            let content = context! { email, sku, handle, is_full, is_wrong, why_unsaved => Serde(why_unsaved) };
            html::with_retry(html::private(&shop, status, "alert.html", content))
        }
    }
}
