//! The page with all messages, the same as JSON, and Twilio's API for SMS.

use std::sync::LazyLock;

use axum::{
    Form, Json, Router,
    extract::{DefaultBodyLimit, Path, State},
    response::{Html, IntoResponse, Response},
    routing::{get, post},
};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use minijinja::{Environment, context, value::Serde};
use serde::Deserialize;
use serde_json::json;
use storefront_service::{ProblemResponse, StrictQuery};
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    messages::{Message, Messages},
    refusals::{OF_TWILIO, Refusals},
};

/// Twilio splits a message of up to 1,600 characters, and refuses longer ones.
const MAX_SMS_CHARS: usize = 1_600;

/// An SMS of the greatest length, with each character encoded in the form.
const MAX_FORM_BYTES: usize = 32 * 1024;

/// Twilio's error codes.
const INVALID_TO: u32 = 21_211;
const INVALID_BODY: u32 = 21_617;

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    if let Err(error) = environment.add_template("page.html", include_str!("page.html")) {
        tracing::error!(%error, "the page's template has a mistake");
    }
    environment
});

pub(crate) fn router(messages: Messages, refusals: Refusals) -> Router {
    let twilio = Router::new()
        .route(
            "/2010-04-01/Accounts/{account}/Messages.json",
            post(receive_sms),
        )
        .with_state((messages.clone(), refusals));
    Router::new()
        .route("/", get(page))
        .route("/v1/messages", get(list))
        .with_state(messages)
        .merge(twilio)
        .layer(DefaultBodyLimit::max(MAX_FORM_BYTES))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    to: Option<String>,
}

async fn list(
    State(messages): State<Messages>,
    StrictQuery(query): StrictQuery<ListQuery>,
) -> Json<serde_json::Value> {
    Json(json!({"items": messages.list(query.to.as_deref()), "received": messages.received()}))
}

async fn page(
    State(messages): State<Messages>,
    StrictQuery(query): StrictQuery<ListQuery>,
) -> Result<Response, ProblemResponse> {
    let rendered = TEMPLATES.get_template("page.html").and_then(|page| {
        page.render(
            context! { messages => Serde(messages.list(query.to.as_deref())), to => query.to },
        )
    });
    let page =
        rendered.map_err(|error| Problem::new(ProblemType::Internal).detail(error.to_string()))?;
    let mut response = Html(page).into_response();
    // The frames with the messages inherit this policy, so a message loads nothing from elsewhere.
    let policy = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'";
    response.headers_mut().insert(
        header::CONTENT_SECURITY_POLICY,
        HeaderValue::from_static(policy),
    );
    Ok(response)
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Sms {
    to: String,
    from: String,
    body: String,
}

fn refusal(status: StatusCode, code: u32, message: &str) -> Response {
    (
        status,
        Json(json!({"status": status.as_u16(), "code": code, "message": message})),
    )
        .into_response()
}

/// Accepts every account and token.
async fn receive_sms(
    State((messages, refusals)): State<(Messages, Refusals)>,
    Path(account): Path<String>,
    headers: HeaderMap,
    Form(sms): Form<Sms>,
) -> Response {
    let authorization = headers
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok());
    if !authorization.is_some_and(|value| value.starts_with("Basic ")) {
        return refusal(StatusCode::UNAUTHORIZED, 20_003, "Authenticate");
    }
    let digits = sms.to.strip_prefix('+').unwrap_or_default();
    if !(7..=15).contains(&digits.len()) || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
        return refusal(
            StatusCode::BAD_REQUEST,
            INVALID_TO,
            "The 'To' number is not a valid phone number",
        );
    }
    if sms.body.is_empty() || sms.body.chars().count() > MAX_SMS_CHARS {
        return refusal(
            StatusCode::BAD_REQUEST,
            INVALID_BODY,
            "The message body has 1 to 1600 characters",
        );
    }
    if let Some((code, message)) = refusals.find(&OF_TWILIO, &sms.to) {
        return refusal(StatusCode::BAD_REQUEST, *code, message);
    }
    let answer = json!({
        "sid": format!("SM{}", Uuid::new_v4().simple()), "account_sid": account, "status": "queued",
        "to": sms.to, "from": sms.from, "body": sms.body,
    });
    messages.add(Message {
        to: sms.to,
        subject: String::new(),
        text: sms.body,
        html: None,
        reply_to: None,
        at: OffsetDateTime::now_utc(),
    });
    (StatusCode::CREATED, Json(answer)).into_response()
}
