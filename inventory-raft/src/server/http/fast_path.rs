//! A fast path for the most frequent requests: single purchases and reservations, and the stock of
//! one SKU.
//!
//! They have the same handlers, errors, metrics and log lines as in the router, whose own work is
//! most of their cost. The router gets all other requests.

use std::{
    convert::Infallible,
    future::Future,
    pin::{Pin, pin},
    sync::Arc,
};

use axum::body::Body;
use http::{HeaderMap, Method, Request, Response, header, request::Parts};
use http_body_util::{BodyExt, Limited};
use hyper::{body::Incoming, service::Service};
use inventory_api::{CommandRequest, SEEN_HEADER, paths};
use serde::de::DeserializeOwned;
use storefront_service::{HttpService, context_of, is_json, observed, parse_json};
use storefront_types::{Problem, ProblemType, Sku};

use super::{api::Api, command_routes, query_routes};
use crate::storage::limits::MAX_COMMAND_BODY_BYTES;

pub(super) fn service(api: Arc<Api>, router: impl HttpService) -> impl HttpService {
    FastPathService { api, router }
}

#[derive(Clone)]
struct FastPathService<R> {
    api: Arc<Api>,
    router: R,
}

enum FastPath {
    Purchase,
    Reserve,
    Stock(Sku),
}

impl FastPath {
    fn of(request: &Request<Incoming>) -> Option<Self> {
        if request.headers().contains_key(SEEN_HEADER) {
            return None;
        }
        let uri = request.uri();
        match (request.method(), uri.path()) {
            (&Method::POST, paths::PURCHASES) if has_plain_body(request.headers()) => {
                Some(Self::Purchase)
            }
            (&Method::POST, paths::RESERVATIONS) if has_plain_body(request.headers()) => {
                Some(Self::Reserve)
            }
            (&Method::GET, path) if uri.query().is_none() => {
                // No SKU contains '%', so the router gets names with escapes.
                let name = path.strip_prefix("/v1/stock/")?;
                Sku::parse(name).ok().map(Self::Stock)
            }
            _ => None,
        }
    }
}

/// The body is JSON with a known and allowed length.
fn has_plain_body(headers: &HeaderMap) -> bool {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let length = text(header::CONTENT_LENGTH).and_then(|length| length.parse::<usize>().ok());
    text(header::CONTENT_TYPE).is_some_and(is_json)
        && length.is_some_and(|length| length <= MAX_COMMAND_BODY_BYTES)
}

type Answered = Pin<Box<dyn Future<Output = Result<Response<Body>, Infallible>> + Send>>;

impl<R: HttpService> Service<Request<Incoming>> for FastPathService<R> {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Answered;

    fn call(&self, request: Request<Incoming>) -> Answered {
        let Some(path) = FastPath::of(&request) else {
            return Box::pin(self.router.call(request));
        };
        let api = self.api.clone();
        let (head, body) = request.into_parts();
        Box::pin(async move { Ok(answer(api, path, head, body).await) })
    }
}

async fn answer(api: Arc<Api>, path: FastPath, head: Parts, body: Incoming) -> Response<Body> {
    let context = context_of(&head.headers);
    match path {
        FastPath::Purchase => {
            let work = pin!(command(&api, &head.headers, body, CommandRequest::Purchase));
            observed(&head.method, paths::PURCHASES, context, work).await
        }
        FastPath::Reserve => {
            let work = pin!(command(&api, &head.headers, body, CommandRequest::Reserve));
            observed(&head.method, paths::RESERVATIONS, context, work).await
        }
        FastPath::Stock(sku) => {
            let work = pin!(async {
                query_routes::linearizable_stock(&api, &sku)
                    .await
                    .unwrap_or_else(|refusal| refusal)
            });
            observed(&head.method, paths::STOCK, context, work).await
        }
    }
}

async fn command<T: DeserializeOwned>(
    api: &Api,
    headers: &HeaderMap,
    body: Incoming,
    of: fn(T) -> CommandRequest,
) -> Response<Body> {
    use axum::response::IntoResponse;
    let Ok(body) = Limited::new(body, MAX_COMMAND_BODY_BYTES).collect().await else {
        let problem = Problem::new(ProblemType::InvalidRequest).detail("the body is incomplete");
        return storefront_service::ProblemResponse(problem).into_response();
    };
    // Do not keep the text while the command waits.
    let parsed = parse_json(&body.to_bytes());
    let answered = match parsed {
        Ok(request) => command_routes::sell(api, headers, of(request)).await,
        Err(refusal) => Err(refusal),
    };
    answered.unwrap_or_else(IntoResponse::into_response)
}
