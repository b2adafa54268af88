//! Common HTTP responses.

use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_types::{FieldError, Message, Problem, ProblemType};

/// Seconds after which a client may repeat a request, if the problem names no other time. A leader
/// election takes about that long, and a full queue has room again.
const RETRY_AFTER_S: u64 = 1;

/// The code of a wrong field whose reason has none. No client translates it, so the reason shows.
const OTHER_REASON: &str = "invalid";

/// Responds with `application/problem+json` and the problem's status. 429 and 503 carry
/// `Retry-After`.
#[derive(Clone, Debug)]
pub struct ProblemResponse(pub Problem);

impl From<Problem> for ProblemResponse {
    fn from(problem: Problem) -> Self {
        Self(problem)
    }
}

impl From<ProblemType> for ProblemResponse {
    fn from(kind: ProblemType) -> Self {
        Self(Problem::new(kind))
    }
}

/// Refuses a request because of one value, and names it in `invalid_params`.
pub fn invalid(name: &str, reason: &str) -> ProblemResponse {
    invalid_field(name, reason)
}

/// Like [`invalid`], for a reason with a code.
pub fn invalid_field(name: &str, reason: impl Into<Message>) -> ProblemResponse {
    Problem::invalid_fields([FieldError::new(name, reason)]).into()
}

/// A response for one person, which no cache may store.
pub fn private(status: StatusCode, body: &impl Serialize) -> Response {
    (
        status,
        [(header::CACHE_CONTROL, "private, no-store")],
        Json(body),
    )
        .into_response()
}

fn with_codes(problem: &Problem) -> Value {
    let mut json = json!(problem);
    let params = json["invalid_params"].as_array_mut().into_iter().flatten();
    for param in params.filter(|param| param["code"].is_null()) {
        param["code"] = OTHER_REASON.into();
    }
    json
}

impl IntoResponse for ProblemResponse {
    fn into_response(self) -> Response {
        let status =
            StatusCode::from_u16(self.0.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let retry_after_s = self.0.retry_after_s().unwrap_or(RETRY_AFTER_S);
        let mut response = if self.0.invalid_params.is_empty() {
            (status, Json(self.0)).into_response()
        } else {
            (status, Json(with_codes(&self.0))).into_response()
        };
        let headers = response.headers_mut();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/problem+json"),
        );
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if matches!(
            status,
            StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE
        ) {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(retry_after_s));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn each_wrong_field_has_a_code() {
        let sent = with_codes(&Problem::invalid_fields([
            FieldError::new("note", storefront_types::messages::required()),
            FieldError::new("tag", "use another one"),
        ]));
        assert_eq!(sent["invalid_params"][0]["code"], "required");
        assert_eq!(sent["invalid_params"][1]["code"], "invalid");
    }

    #[test]
    fn a_refusal_names_the_real_wait() {
        let wait = |problem: Problem| {
            let response = ProblemResponse(problem).into_response();
            response.headers()[header::RETRY_AFTER].clone()
        };
        let limit = Problem::new(ProblemType::TooManyRequests);
        assert_eq!(wait(limit.retry_after(Duration::from_secs(1_800))), "1800");
        assert_eq!(wait(Problem::new(ProblemType::QueueFull)), "1");
    }
}
