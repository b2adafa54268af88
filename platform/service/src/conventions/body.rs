//! Reads and replaces the body of a handler's response.

use axum::{
    body::{Body, Bytes, to_bytes},
    response::Response,
};
use http::header;
use serde_json::Value;
use storefront_types::ProblemType;

use crate::ProblemResponse;

/// Handlers have built these bodies in memory. The largest list has about 1 MB.
const MAX_RESPONSE_BYTES: usize = 64 * 1024 * 1024;

pub(super) async fn buffered(response: Response) -> Result<Response<Bytes>, ProblemResponse> {
    let (parts, body) = response.into_parts();
    let body = to_bytes(body, MAX_RESPONSE_BYTES).await.map_err(|error| {
        tracing::error!(%error, "cannot read the response of a handler");
        ProblemResponse::from(ProblemType::Internal)
    })?;
    Ok(Response::from_parts(parts, body))
}

/// `null` for another body than JSON.
pub(super) fn json_of(response: &Response<Bytes>) -> Value {
    serde_json::from_slice(response.body()).unwrap_or_default()
}

pub(super) fn with_json(mut response: Response<Bytes>, json: &Value) -> Response {
    response.headers_mut().remove(header::CONTENT_LENGTH);
    response.map(|_| Body::from(json.to_string()))
}
