//! The form for the newsletter.

use axum::{
    extract::{Request, State},
    response::Response,
};
use bytes::Bytes;
use http::{Method, StatusCode};
use minijinja::{context, value::Serde};
use notifications_api::{NewsletterRequest, Recipient, paths};
use serde::Deserialize;
use storefront_edge_gateway::sign_in::json_headers;
use storefront_service::Context;

use crate::{Shop, forms, html, site::Visit};

#[derive(Debug, Deserialize)]
pub(super) struct NewsletterForm {
    email: String,
}

pub(super) async fn form(State(shop): State<Shop>) -> Response {
    let content =
        context! { email => "", is_sent => false, is_wrong => false, why_unsaved => false };
    html::private(&shop, StatusCode::OK, "newsletter.html", content)
}

/// The owner of the address gets an e-mail, and confirms it there.
pub(super) async fn enter(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, NewsletterForm { email }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let email = email.trim().to_owned();
    let language = Visit::current(&shop.pages.site).language;
    let wanted = NewsletterRequest {
        to: Recipient::Email(email.clone()),
        language: language.as_str().to_owned(),
    };
    let answer = shop
        .notifications
        .ask(
            &context,
            (Method::POST, paths::NEWSLETTER),
            &json_headers(&headers),
            Bytes::from(serde_json::to_vec(&wanted).unwrap_or_default()),
        )
        .await;
    let problem = match answer {
        Ok(answer) if answer.status.is_success() => None,
        Ok(answer) => Some(forms::problem_of(&answer)),
        Err(problem) => Some(problem),
    };
    let why_unsaved = problem.as_ref().and_then(forms::why_unsaved);
    match problem {
        Some(problem) if problem.status != 400 && why_unsaved.is_none() => {
            html::problem(&shop, &problem)
        }
        problem => {
            let status = problem.as_ref().map_or(StatusCode::OK, html::status_of);
            let is_sent = problem.is_none();
            let is_wrong = status == StatusCode::BAD_REQUEST;
            let content = context! { email, is_sent, is_wrong, why_unsaved => Serde(why_unsaved) };
            html::with_retry(html::private(&shop, status, "newsletter.html", content))
        }
    }
}
