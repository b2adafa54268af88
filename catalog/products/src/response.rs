//! Shared HTTP responses: caching, ETags and errors.

use axum::{
    Json,
    response::{IntoResponse, Response},
};
use catalog_api::{SURROGATE_KEY_HEADER, messages};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use serde::{Deserialize, Serialize};
use storefront_service::{
    ProblemResponse, audit::VersionConflict, database::error_response, with_etag,
};
use storefront_types::{Problem, ProblemType};
use utoipa::{IntoParams, IntoResponses};

pub type Answer = Result<Response, ProblemResponse>;

/// Browsers validate a response after 5 s. Edges keep it for a minute, because they also get
/// purges. They may send it for another 30 s while they validate it, and for a day while the
/// catalog is unavailable.
const CACHEABLE: &str =
    "public, max-age=5, s-maxage=60, stale-while-revalidate=30, stale-if-error=86400";

/// For a 404, because the product may exist soon.
const CACHEABLE_BRIEFLY: &str = "public, max-age=2";

/// Returns a cacheable response with a strong `ETag`, or `304` if the client already has it (RFC
/// 9110 section 13.1.2).
pub fn cacheable(
    headers: &HeaderMap,
    media_type: &'static str,
    body: Vec<u8>,
    tags: &str,
) -> Response {
    let etag = format!("\"{}\"", &blake3::hash(&body).to_hex()[..32]);
    let known = headers
        .get_all(header::IF_NONE_MATCH)
        .iter()
        .filter_map(|value| value.to_str().ok());
    let mut known = known
        .flat_map(|list| list.split(','))
        .map(|tag| tag.trim().trim_start_matches("W/"));
    let unchanged = known.any(|tag| tag == etag || tag == "*");
    let mut response = match unchanged {
        true => StatusCode::NOT_MODIFIED.into_response(),
        false => ([(header::CONTENT_TYPE, media_type)], body).into_response(),
    };
    let answer = response.headers_mut();
    answer.insert(header::CACHE_CONTROL, HeaderValue::from_static(CACHEABLE));
    for (name, value) in [
        (header::ETAG, etag.as_str()),
        (header::HeaderName::from_static(SURROGATE_KEY_HEADER), tags),
    ] {
        if let Ok(value) = HeaderValue::from_str(value) {
            answer.insert(name, value);
        }
    }
    response
}

pub fn cacheable_json(headers: &HeaderMap, body: &impl Serialize, tags: &str) -> Response {
    match serde_json::to_vec(body) {
        Ok(bytes) => cacheable(headers, "application/json", bytes, tags),
        Err(error) => {
            tracing::error!(%error, "an answer cannot be written");
            ProblemResponse::from(ProblemType::Internal).into_response()
        }
    }
}

pub fn not_found() -> Response {
    missing(Problem::new(ProblemType::NotFound))
}

/// The product has another handle now.
pub fn moved(handle: &str) -> Response {
    missing(Problem::new(ProblemType::NotFound).member("moved_to", handle))
}

fn missing(problem: Problem) -> Response {
    let mut response = ProblemResponse(problem).into_response();
    response.headers_mut().insert(
        header::CACHE_CONTROL,
        HeaderValue::from_static(CACHEABLE_BRIEFLY),
    );
    response
        .headers_mut()
        .insert(SURROGATE_KEY_HEADER, HeaderValue::from_static("listing"));
    response
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LanguageQuery {
    /// Language of the texts, such as `de`. Without a translation, the product keeps its own texts.
    pub language: Option<String>,
}

/// Problems of routes that need the product's current version.
#[derive(IntoResponses)]
pub enum OutdatedVersion {
    /// Someone changed the product after the caller read it
    #[response(status = 412, content_type = "application/problem+json")]
    Conflict(VersionConflict),
    /// The request has no `If-Match`
    #[response(status = 428, content_type = "application/problem+json")]
    Missing(Problem),
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
pub fn database_error(error: sqlx::Error) -> ProblemResponse {
    let outage = Problem::new(ProblemType::Unavailable).detail(messages::database_unavailable());
    error_response(&error, outage)
}

/// A setting with its version.
pub fn versioned(content: &impl Serialize, version: i64) -> Response {
    with_etag(
        (
            [(header::CACHE_CONTROL, "private, no-store")],
            Json(content),
        )
            .into_response(),
        version,
    )
}
