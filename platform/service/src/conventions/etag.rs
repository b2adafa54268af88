//! Gives an object both `ETag` and `version`, whichever of them its handler sends.

use axum::{body::Body, response::Response};
use http::HeaderValue;
use http::header::ETAG;
use serde::Deserialize;

use super::body::{buffered, json_of, with_json};
use crate::{ProblemResponse, with_etag};

#[derive(Deserialize)]
struct Versioned {
    version: i64,
}

/// Reads `ETag` or `If-Match`.
pub(super) fn version_in(header: Option<&HeaderValue>) -> Option<i64> {
    header?.to_str().ok()?.trim().trim_matches('"').parse().ok()
}

pub(super) async fn complete(response: Response) -> Result<Response, ProblemResponse> {
    if !response.status().is_success() {
        return Ok(response);
    }
    let response = buffered(response).await?;
    let in_body = serde_json::from_slice::<Versioned>(response.body()).ok();
    Ok(match (version_in(response.headers().get(ETAG)), in_body) {
        (None, Some(Versioned { version })) => with_etag(response.map(Body::from), version),
        (Some(version), None) => {
            let mut json = json_of(&response);
            let Some(object) = json.as_object_mut() else {
                return Ok(response.map(Body::from));
            };
            object.insert("version".to_owned(), version.into());
            with_json(response, &json)
        }
        _ => response.map(Body::from),
    })
}
