//! Upstream calls that buffer the whole response.

use std::{pin::pin, time::Duration};

use axum::body::Body;
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Limited};
use http_cache_policy::{end_to_end, remove_hop_by_hop};
use storefront_service::batch::BATCH_PATH;
use storefront_types::CallContext;
use tower::retry::budget::Budget;

use super::{
    DEADLINE, Target, UNREACHABLE_AFTER, Upstream, UpstreamError,
    answer::Answer,
    failure, left_ms,
    prefetch::{self, WithFollowUps},
    remote_calls::RemoteCall,
};
use crate::limits::concurrency::Class;

/// Size limit of a response that the edge reads as a whole.
const MAX_ANSWER_BYTES: usize = 4 * 1024 * 1024;

const JSON: HeaderValue = HeaderValue::from_static("application/json");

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
        if let Some(answer) = prefetch::take(&method, path, &body) {
            return Ok(answer);
        }
        let batch = WithFollowUps::of(&method, path, &body);
        self.retries.deposit();
        let address = target.instance;
        let instance = self.instances.get(address);
        let class = Class::of_request(&method, path);
        let mut call = instance.start(class, path, target).await?;
        let is_remote = self.is_remote(&instance.health);
        let no_answer = || UpstreamError::NoAnswer {
            address: address.to_owned(),
            timeout,
        };
        let send = async |asked: (Method, &str), headers: &HeaderMap, body| {
            let _counted = is_remote.then(RemoteCall::begin);
            let request = request(context, address, asked, headers, body, timeout);
            let answer = self.client.request(request.map_err(|_| no_answer())?).await;
            let answer = answer.map_err(|error| failure(&error, &instance, timeout))?;
            let (mut parts, body) = answer.into_parts();
            remove_hop_by_hop(&mut parts.headers);
            let body = Limited::new(body, MAX_ANSWER_BYTES).collect().await;
            Ok(Answer {
                status: parts.status,
                headers: parts.headers,
                body: body.map_err(|_| no_answer())?.to_bytes(),
            })
        };
        let exchange = pin!(async {
            if let Some(batch) = batch.filter(|_| is_remote) {
                let mut headers = headers.clone();
                headers.insert(header::CONTENT_TYPE, JSON);
                let answer = send((Method::POST, BATCH_PATH), &headers, batch.body()).await?;
                match answer.status {
                    StatusCode::OK => return batch.unpack(&answer.body).ok_or_else(no_answer),
                    // `notifications` takes no batches, and has run nothing.
                    StatusCode::NOT_FOUND => {}
                    _ => return Ok(answer),
                }
            }
            send((method, path), headers, body).await
        });
        let answered = tokio::select! {
            answered = tokio::time::timeout(timeout, exchange) => answered.ok(),
            () = instance.health_probe.until_silent(UNREACHABLE_AFTER, || Box::pin(self.responds(address))), if call.class == Class::Checkout => None,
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
        let response = tokio::time::timeout(2 * UNREACHABLE_AFTER, self.client.get(uri)).await;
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
