//! Optimistic concurrency: an object's version is its `ETag`, and a change names it in `If-Match`.

use axum::response::Response;
use http::{HeaderMap, HeaderValue, header};
use storefront_types::{Problem, ProblemType, messages};

use crate::{ProblemResponse, invalid_field};

/// Returns the version in `If-Match`, which every change of an object requires.
pub fn expected_version(headers: &HeaderMap) -> Result<i64, ProblemResponse> {
    let sent = headers.get(header::IF_MATCH).ok_or_else(|| {
        Problem::new(ProblemType::MissingVersion).detail(messages::version_required())
    })?;
    let version = sent.to_str().ok().and_then(|text| {
        text.trim()
            .strip_prefix('"')?
            .strip_suffix('"')?
            .parse()
            .ok()
    });
    version.ok_or_else(|| invalid_field("If-Match", messages::invalid_version()))
}

/// Adds the `ETag` of a version.
pub fn with_etag(mut response: Response, version: i64) -> Response {
    if let Ok(etag) = HeaderValue::from_str(&format!("\"{version}\"")) {
        response.headers_mut().insert(header::ETAG, etag);
    }
    response
}
