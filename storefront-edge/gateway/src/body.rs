//! Reads the bodies of requests, with limits for their size and their duration.

use std::time::Duration;

use axum::extract::Request;
use bytes::Bytes;
use http::request::Parts;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use storefront_edge_traffic::upstream::INTERNAL_HEADERS;
use storefront_service::MAX_JSON_BODY_BYTES;
use storefront_types::{Problem, ProblemType};

/// Timeout for the body of a request. 64 KiB take a second over a very slow connection.
pub const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// Reads a JSON body or a form.
pub async fn take_body(request: Request) -> Result<(Parts, Bytes), Problem> {
    take_body_up_to(request, MAX_JSON_BODY_BYTES, BODY_TIMEOUT).await
}

pub async fn take_body_up_to(
    request: Request,
    max_bytes: usize,
    limit: Duration,
) -> Result<(Parts, Bytes), Problem> {
    let (mut parts, body) = request.into_parts();
    for name in INTERNAL_HEADERS {
        parts.headers.remove(name);
    }
    let invalid = |detail: String| Problem::new(ProblemType::InvalidRequest).detail(detail);
    let body = tokio::time::timeout(limit, Limited::new(body, max_bytes).collect()).await;
    match body.map_err(|_| invalid(format!("The body did not arrive within {limit:?}.")))? {
        Ok(body) => Ok((parts, body.to_bytes())),
        Err(error) if error.downcast_ref::<LengthLimitError>().is_some() => {
            Err(Problem::new(ProblemType::BodyTooLarge)
                .detail(format!("Send at most {max_bytes} bytes.")))
        }
        Err(_) => Err(invalid(
            "The body is incomplete, or has another length than the headers say.".to_owned(),
        )),
    }
}
