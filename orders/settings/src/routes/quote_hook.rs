//! Staff set up the quote hook: `/admin/v1/quote-hook`.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_api::messages;
use orders_http::{Answer, database_failed};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_service::{
    ProblemResponse, StrictJson, audit::VersionConflict, invalid, merge_patch, parse_object,
    private, with_etag,
};
use storefront_types::{FieldError, Problem};
use storefront_webhook::checked_url;
use utoipa::ToSchema;

use crate::{
    app::App,
    quote_hook::{self, MAX_TIMEOUT_MS, OnFailure, QUOTE_HOOK, QuoteHookFields},
    setting::Versioned,
};

/// Servers refuse longer ones.
const MAX_URL_BYTES: usize = 2_000;

#[derive(Serialize, ToSchema)]
struct QuoteHook {
    /// `null` if the shop has no hook.
    #[schema(required = true)]
    url: Option<String>,
    timeout_ms: u32,
    on_failure: OnFailure,
    version: i64,
}

#[derive(Serialize, ToSchema)]
struct QuoteHookSecret {
    /// Verifies the signatures. Only this response has it.
    secret: String,
}

fn body(Versioned { value, version }: Versioned<QuoteHookFields>) -> Response {
    let hook = QuoteHook {
        url: value.url,
        timeout_ms: value.timeout_ms,
        on_failure: value.on_failure,
        version,
    };
    with_etag(private(StatusCode::OK, &hook), version)
}

/// Returns the settings of the quote hook, which supplies tax and shipping rates.
#[utoipa::path(get, path = "/admin/v1/quote-hook", extensions(("x-permission" = json!("api-keys"))),
    responses((status = 200, body = QuoteHook)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let stored = QUOTE_HOOK.read(&app.sql).await;
    Ok(body(stored.map_err(database_failed)?))
}

fn patched(
    before: &QuoteHookFields,
    patch: Value,
    allows_private: bool,
) -> Result<QuoteHookFields, ProblemResponse> {
    let Value::Object(patch) = patch else {
        return Err(invalid("body", "send an object with the fields to change"));
    };
    let mut document = json!(before);
    let mut wrong = Vec::new();
    // The type accepts unknown fields, because a newer version may store some.
    for name in patch.keys().filter(|name| document.get(name).is_none()) {
        wrong.push(FieldError {
            name: name.clone(),
            reason: messages::unknown_field(),
        });
    }
    merge_patch(&mut document, Value::Object(patch));
    let (parsed, unreadable) = parse_object::<QuoteHookFields>(document);
    wrong.extend(unreadable);
    let mut fields = parsed.unwrap_or_default();
    let mut refuse = |name: &str, reason| {
        let name = name.to_owned();
        wrong.push(FieldError { name, reason });
    };
    if let Some(url) = &mut fields.url {
        match checked_url(url, allows_private).map(String::from) {
            None => refuse("url", messages::invalid_profile_url()),
            Some(checked) if checked.len() > MAX_URL_BYTES => {
                refuse("url", messages::too_long(MAX_URL_BYTES));
            }
            Some(checked) => *url = checked,
        }
    }
    if !(1..=MAX_TIMEOUT_MS).contains(&fields.timeout_ms) {
        refuse("timeout_ms", messages::out_of_range(MAX_TIMEOUT_MS));
    }
    match wrong.is_empty() {
        true => Ok(fields),
        false => Err(Problem::invalid_fields(wrong).into()),
    }
}

/// Changes the settings of the quote hook with a JSON merge patch (RFC 7396). All regions use them
/// within two seconds.
#[utoipa::path(patch, path = "/admin/v1/quote-hook", extensions(("x-permission" = json!("api-keys"))),
    params(("If-Match" = String, Header, description = "The `ETag`")),
    request_body(content = QuoteHookFields, content_type = "application/merge-patch+json"),
    responses((status = 200, body = QuoteHook), (status = 400, body = Problem), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
pub(super) async fn change(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let changed = QUOTE_HOOK.change(&app.sql, &headers, |before| {
        patched(before, patch, app.allows_private_hook)
    });
    Ok(body(changed.await?))
}

/// Replaces the secret of the quote hook. For a day, requests also carry the signature of the old one.
#[utoipa::path(post, path = "/admin/v1/quote-hook/secret", extensions(("x-permission" = json!("api-keys"))),
    responses((status = 200, body = QuoteHookSecret)))]
pub(super) async fn new_secret(State(app): State<Arc<App>>) -> Answer {
    let secret = quote_hook::new_secret(&app.sql).await;
    let secret = secret.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &QuoteHookSecret { secret }))
}
