//! Upstream calls that buffer the whole response.

use std::{pin::pin, time::Duration};

use axum::{body::Body, response::IntoResponse};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Limited};
use http_cache_policy::{end_to_end, remove_hop_by_hop};
use serde::de::DeserializeOwned;
use storefront_types::{CallContext, Problem, ProblemType};
use tower::retry::budget::Budget;

use super::{
    DEADLINE, INTERNAL_HEADERS, SILENCE, Target, Upstream, UpstreamError, failure, left_ms,
    remote_calls::RemoteCall,
};
use crate::limits::concurrency::Class;

/// Size limit of a response that the edge reads as a whole.
const MAX_ANSWER_BYTES: usize = 4 * 1024 * 1024;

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

impl Upstream {
    /// Sends a request and reads the whole response. `path` includes the query.
    pub async fn call(
        &self,
        context: &CallContext,
        target: Target<'_>,
        (method, path): (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
        timeout: Duration,
    ) -> Result<Answer, UpstreamError> {
        self.retries.deposit();
        let address = target.instance;
        let instance = self.instances.get(address);
        let class = Class::of_request(&method, path);
        let mut call = instance.start(class, path, target).await?;
        let _counted = self.is_remote(&instance.health).then(RemoteCall::begin);
        let no_answer = || UpstreamError::NoAnswer {
            address: address.to_owned(),
            timeout,
        };
        let request = request(context, address, (method, path), headers, body, timeout)
            .map_err(|_| no_answer())?;
        let exchange = pin!(async {
            let answer = self
                .client
                .request(request)
                .await
                .map_err(|error| failure(&error, &instance, timeout))?;
            let (mut parts, body) = answer.into_parts();
            remove_hop_by_hop(&mut parts.headers);
            let body = Limited::new(body, MAX_ANSWER_BYTES)
                .collect()
                .await
                .map_err(|_| no_answer())?
                .to_bytes();
            Ok(Answer {
                status: parts.status,
                headers: parts.headers,
                body,
            })
        });
        let answered = tokio::select! {
            answered = tokio::time::timeout(timeout, exchange) => answered.ok(),
            () = instance.health_probe.until_silent(SILENCE, || Box::pin(self.responds(address))), if call.class == Class::Checkout => None,
        };
        let Some(answered) = answered else {
            call.timed_out();
            return Err(no_answer());
        };
        match &answered {
            Ok(answer) => call.answered(answer.status),
            Err(_) => call.failed(),
        }
        answered
    }

    /// Returns whether the instance responds to a request for an unknown path. A paused process
    /// keeps its connections, because its kernel still acknowledges packets. A new connection to
    /// another continent needs almost 1 s.
    async fn responds(&self, address: &str) -> bool {
        let uri = Uri::try_from(format!("http://{address}/")).unwrap_or_default();
        let response = tokio::time::timeout(2 * SILENCE, self.client.get(uri)).await;
        matches!(response, Ok(Ok(_)))
    }
}

fn request(
    context: &CallContext,
    address: &str,
    (method, path): (Method, &str),
    headers: &HeaderMap,
    body: Bytes,
    timeout: Duration,
) -> http::Result<Request<Body>> {
    let mut request = Request::builder()
        .method(method)
        .uri(format!("http://{address}{path}"))
        .body(Body::from(body))?;
    let mut headers = end_to_end(headers);
    // The HTTP client sets the first two. Our services identify shoppers by `Authorization`.
    for name in [header::HOST, header::CONTENT_LENGTH, header::COOKIE] {
        headers.remove(name);
    }
    for (name, value) in context.headers() {
        if let Ok(value) = HeaderValue::try_from(value) {
            headers.insert(name, value);
        }
    }
    headers.insert(DEADLINE, left_ms(timeout));
    *request.headers_mut() = headers;
    Ok(request)
}
