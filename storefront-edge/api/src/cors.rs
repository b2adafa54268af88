//! CORS for `/v1/`. Shared responses allow every origin, so that caches keep one copy. Personal ones
//! allow the merchant's front ends, and never their cookies.

use std::{
    collections::BTreeSet,
    sync::{Arc, LazyLock},
};

use axum::{
    extract::{MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, Method, StatusCode, header};
use storefront_edge_gateway::front_end::FrontEnds;
use storefront_edge_pages::STOCK_STREAM_PATH;
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

use crate::documented;

const METHODS: &str = "GET, POST, PUT, PATCH, DELETE";

/// Without `Front-End-Key`, which must never reach a browser.
const ALLOWED_HEADERS: &str =
    "Authorization, Content-Type, Idempotency-Key, Waiting-Ticket, Prefer, Wants-News, If-Match";

const EXPOSED_HEADERS: &str = "Session-Token, Retry-After, ETag";

/// Browsers keep a preflight for this time, so a removed origin can send requests for as long.
const MAX_AGE_S: &str = "600";

/// Routes whose `GET` is the same for all shoppers.
pub(crate) static SHARED: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    let routes = documented::forwarded().into_iter();
    let shared = routes.filter(|route| route.is_shared);
    let paths = shared.map(|route| route.path);
    paths.chain([STOCK_STREAM_PATH.to_owned()]).collect()
});

/// Answers preflights, and adds the headers to all other responses. It must run around the admission
/// control, so that a page can read a refusal too.
pub async fn cors(
    State(front_ends): State<Arc<FrontEnds>>,
    request: Request,
    next: Next,
) -> Response {
    if !request.uri().path().starts_with("/v1/") {
        return next.run(request).await;
    }
    let headers = request.headers();
    let origin = headers.get(header::ORIGIN);
    let preflight = headers
        .get(header::ACCESS_CONTROL_REQUEST_METHOD)
        .filter(|_| request.method() == Method::OPTIONS && origin.is_some());
    let method = preflight.map_or(request.method().as_str().as_bytes(), HeaderValue::as_bytes);
    let route = request.extensions().get::<MatchedPath>();
    let is_shared = matches!(method, b"GET" | b"HEAD")
        && route.is_some_and(|route| SHARED.contains(route.as_str()));
    let is_listed = |origin: &&HeaderValue| origin.to_str().is_ok_and(|it| front_ends.lists(it));
    let allowed = match is_shared {
        true => Some(HeaderValue::from_static("*")),
        false => origin.filter(is_listed).cloned(),
    };
    let is_preflight = preflight.is_some();
    let mut response = match is_preflight {
        true => answer_preflight(allowed.is_some()),
        false => next.run(request).await,
    };
    let headers = response.headers_mut();
    if !is_shared {
        headers.append(header::VARY, HeaderValue::from_static("origin"));
    }
    if let Some(allowed) = allowed {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, allowed);
        let exposed = HeaderValue::from_static(EXPOSED_HEADERS);
        headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, exposed);
    }
    response
}

fn answer_preflight(is_allowed: bool) -> Response {
    if !is_allowed {
        let detail = "Add the origin of this page to the shop's front_end_origins.";
        let problem = Problem::new(ProblemType::Forbidden).detail(detail);
        return ProblemResponse(problem).into_response();
    }
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, METHODS),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, ALLOWED_HEADERS),
        (header::ACCESS_CONTROL_MAX_AGE, MAX_AGE_S),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}
