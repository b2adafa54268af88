//! The buffered response of a service.

use axum::{body::Body, response::IntoResponse};
use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use serde::de::DeserializeOwned;
use storefront_types::{Problem, ProblemType};

use super::INTERNAL_HEADERS;

/// A response with its whole body.
#[derive(Clone, Debug)]
pub struct Answer {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl Answer {
    /// The JSON of a success, or else the problem document.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let unreadable = |_| Problem::new(ProblemType::BadGateway);
        match self.status.is_success() {
            true => serde_json::from_slice(&self.body).map_err(unreadable),
            false => Err(serde_json::from_slice(&self.body).unwrap_or_else(unreadable)),
        }
    }
}

impl IntoResponse for Answer {
    fn into_response(self) -> axum::response::Response {
        let mut response = (self.status, Body::from(self.body)).into_response();
        *response.headers_mut() = self.headers;
        // The context layer adds the id of this request.
        for name in INTERNAL_HEADERS.into_iter().chain(["x-request-id"]) {
            response.headers_mut().remove(name);
        }
        response
    }
}
