//! A dashboard that is far from PostgreSQL's primary relays requests to the one beside it. A page
//! needs up to four calls in a row, and this way they cross the distance once. The response to a form
//! also brings the page that follows it.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    Router,
    body::{Body, HttpBody},
    extract::{MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header, request::Parts};
use quick_cache::sync::Cache;
use storefront_failover::{Distances, Health, PROBE_OFTEN, PeerError, Peers};
use storefront_service::{Context, ProblemResponse};
use storefront_types::{CallContext, Problem, ProblemType};
use tokio::time::{sleep, timeout};
use tower::ServiceExt;

use crate::{
    action::{NextLink, failed, lead_to},
    config::Config,
    cookie,
    forward::{self, MAX_BODY_BYTES, Services},
    messages,
    pages::routes,
    session::SIGN_OUT,
};

/// A form can make many calls of up to 15 s each. Probes notice a silent peer much earlier.
const TIMEOUT: Duration = Duration::from_secs(300);

/// A peer that fails other requests, or shuts down, can still finish a write within this time.
const WRITE_GRACE: Duration = Duration::from_secs(12);

/// The form has succeeded, and the response is the page at this link.
const NEXT_LINK: &str = "next-link";

/// How long a form waits for its next page, and how long that page then waits for the browser.
const PREFETCH_LIMIT: Duration = Duration::from_secs(2);

/// Pages that wait for their browser, of up to [`MAX_BODY_BYTES`] each.
const PREFETCHED_PAGES: usize = 64;

#[derive(Clone)]
struct Prefetched {
    link: String,
    page: http::Response<Bytes>,
    at: Instant,
}

pub(crate) struct Relay {
    region: String,
    services: Arc<Services>,
    /// Each has one address.
    pub(crate) peers: Arc<[Peers]>,
    /// By session.
    prefetched: Cache<String, Prefetched>,
}

impl Relay {
    pub(crate) fn new(config: &Config, services: Arc<Services>) -> Self {
        let peers = config.dashboards.chunks(1);
        let peers: Arc<[_]> = peers.map(|one| Peers::new(one, TIMEOUT)).collect();
        peers.iter().for_each(|peer| peer.start_probes(PROBE_OFTEN));
        Self {
            region: config.region.clone(),
            services,
            peers,
            prefetched: Cache::new(PREFETCHED_PAGES),
        }
    }

    /// Staff work on with this dashboard's last token if the peer's region fails.
    fn refresh_token(&self, context: CallContext, headers: HeaderMap) {
        let services = self.services.clone();
        tokio::spawn(async move {
            if let Some(secret) = forward::api_key(&headers).or(cookie::of(&headers)) {
                // The peer reports a refusal.
                let _ = services.token(&context, &headers, secret).await;
            }
        });
    }

    fn nearer_peer(&self) -> Option<&Peers> {
        let distances = Distances::of(&self.services.primary.reports());
        let is_near = |health: &Health| {
            let rank = health.report().and_then(|of| distances.rank(&of.region));
            rank == Some(0) && !health.looks_bad()
        };
        let peer = self.peers.iter().find(|peer| peer.health().all(is_near));
        peer.filter(|_| distances.is_far(&self.region))
    }
}

/// Operations shows this region's drills. Downloads and large uploads are streams.
fn is_relayed(route: &str, request: &Request) -> bool {
    let is_page = route != routes::OPERATIONS && routes::ALL.iter().any(|page| page.path == route);
    let bytes = request.body().size_hint().upper();
    (is_page || route == SIGN_OUT || route.starts_with("/do/") || route.starts_with("/admin/v1/"))
        && bytes.is_some_and(|bytes| bytes <= MAX_BODY_BYTES as u64)
}

async fn send(
    peer: &Peers,
    context: &CallContext,
    request: &http::Request<Bytes>,
) -> Result<http::Response<Bytes>, PeerError> {
    let is_lost = |health: &Health| {
        health.looks_bad() && (request.method() == Method::GET || health.silent_for() > WRITE_GRACE)
    };
    let lost = async {
        while !peer.health().any(is_lost) {
            sleep(PROBE_OFTEN / 4).await;
        }
    };
    tokio::select! {
        biased;
        response = peer.send(context, request, false) => response,
        () = lost => Err(PeerError::Unknown("the dashboard fails its probes".to_owned())),
    }
}

/// The middleware of the public port. A request that the peer cannot have changed anything with runs
/// here if the peer fails.
pub(crate) async fn to_peer(
    State(relay): State<Arc<Relay>>,
    Context(context): Context,
    route: MatchedPath,
    request: Request,
    next: Next,
) -> Result<Response, ProblemResponse> {
    let session = cookie::of(request.headers()).unwrap_or_default().to_owned();
    let is_read = request.method() == Method::GET;
    let is_relayed = is_relayed(route.as_str(), &request);
    if (is_relayed || !is_read)
        && let Some((_, ready)) = relay.prefetched.remove(&session)
        && is_read
        && request
            .uri()
            .path_and_query()
            .is_some_and(|path| *path == ready.link)
        && ready.at.elapsed() < PREFETCH_LIMIT
    {
        return Ok(ready.page.map(Body::from));
    }
    let Some(peer) = is_relayed.then(|| relay.nearer_peer()).flatten() else {
        return Ok(next.run(request).await);
    };
    match route.as_str() {
        SIGN_OUT => relay
            .services
            .forget(session.split(cookie::AS).next().unwrap_or_default()),
        _ => relay.refresh_token(context.clone(), request.headers().clone()),
    }
    let (mut parts, body) = request.into_parts();
    for name in [header::CONNECTION, header::EXPECT, header::UPGRADE] {
        parts.headers.remove(name);
    }
    let body = forward::body(Request::new(body), MAX_BODY_BYTES).await?;
    let request = http::Request::from_parts(parts, body);
    let mut response = match send(peer, &context, &request).await {
        Ok(response) => response,
        Err(PeerError::Unknown(error)) if !is_read && route.as_str() != SIGN_OUT => {
            tracing::warn!(error, "the outcome of a relayed request is unknown");
            let problem = Problem::new(ProblemType::UpstreamTimeout);
            let problem = problem.detail(messages::upstream_timeout());
            return Ok(failed(&request, problem.into()));
        }
        Err(error) => {
            tracing::info!(%error, "a request runs here instead of beside the primary");
            return Ok(next.run(request.map(Body::from)).await);
        }
    };
    for name in [header::CONNECTION, header::TRANSFER_ENCODING] {
        response.headers_mut().remove(name);
    }
    let Some(link) = response.headers_mut().remove(NEXT_LINK) else {
        return Ok(response.map(Body::from));
    };
    let link = String::from_utf8_lossy(link.as_bytes());
    let ready = Prefetched {
        link: link.split('#').next().unwrap_or_default().to_owned(),
        page: response,
        at: Instant::now(),
    };
    relay.prefetched.insert(session, ready);
    Ok(lead_to(link.into_owned(), request.headers()))
}

/// The handler of the peer port. It relays nothing further.
pub(crate) async fn from_peer(State(app): State<Router>, request: Request) -> Response {
    let (mut parts, body) = request.into_parts();
    // They have the match of the outer router. The headers still carry the context.
    parts.extensions.clear();
    let request = Request::from_parts(parts.clone(), body);
    let response = app.clone().oneshot(request).await.into_response();
    let Some(NextLink(link)) = response.extensions().get().cloned() else {
        return response;
    };
    let page = timeout(PREFETCH_LIMIT, prefetch(app, parts, &link)).await;
    page.ok().flatten().unwrap_or(response)
}

async fn prefetch(app: Router, mut parts: Parts, link: &str) -> Option<Response> {
    parts.method = Method::GET;
    parts.uri = link.parse().ok()?;
    if parts.uri.host().is_some() || parts.uri.path() == routes::OPERATIONS {
        return None;
    }
    let page = app.oneshot(Request::from_parts(parts, Body::empty()));
    let mut page = page.await.into_response();
    let link = HeaderValue::try_from(link).ok()?;
    page.headers_mut().insert(NEXT_LINK, link);
    let is_small = page.body().size_hint().upper()? <= MAX_BODY_BYTES as u64;
    (page.status() == StatusCode::OK && is_small).then_some(page)
}
