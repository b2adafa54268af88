//! Lets staff change to another region's dashboard while PostgreSQL has no primary.
//!
//! Without PostgreSQL, a dashboard knows only the sessions whose token it has. So each one names its
//! sessions to its peers, which get a token from `accounts` as for any request. No peer trusts
//! another, and the token expires as usual.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    Router,
    extract::{Request, State},
    middleware::Next,
    response::Response,
    routing::put,
};
use bytes::Bytes;
use futures_util::future::join_all;
use http::{HeaderMap, Method, StatusCode, header};
use quick_cache::sync::Cache;
use storefront_failover::Peers;
use storefront_service::Context;
use storefront_types::CallContext;
use tokio::time::timeout;

use crate::{
    cookie,
    forward::{CACHED_TOKENS, Services, api_key},
    session::SIGN_OUT,
};

/// On the peer port only.
const PATH: &str = "/peer/session";

/// A small part of the age up to which a dashboard uses a token.
const SHARE_INTERVAL: Duration = Duration::from_secs(60);

/// A sign-out waits this long for a silent peer. It is enough for a new connection to another continent.
const TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct SessionSharing {
    services: Arc<Services>,
    peers: Arc<[Peers]>,
    /// When each session was last shared.
    shared: Cache<String, Instant>,
}

impl SessionSharing {
    pub(crate) fn new(services: Arc<Services>, peers: Arc<[Peers]>) -> Self {
        Self {
            services,
            peers,
            shared: Cache::new(CACHED_TOKENS),
        }
    }

    async fn share(self: Arc<Self>, context: CallContext, secret: String) {
        let token = self
            .services
            .token(&context, &HeaderMap::new(), &secret)
            .await;
        if token.is_ok() {
            self.shared.insert(secret.clone(), Instant::now());
            self.tell(&context, Method::PUT, &secret).await;
        }
    }

    async fn tell(&self, context: &CallContext, method: Method, secret: &str) {
        let request = Request::builder().method(method).uri(PATH);
        let request = request.header(header::AUTHORIZATION, format!("Bearer {secret}"));
        if let Ok(request) = request.body(Bytes::new()) {
            let sent = self
                .peers
                .iter()
                .map(|to| to.send(context, &request, false));
            let _ = timeout(TIMEOUT, join_all(sent)).await;
        }
    }
}

/// The middleware of the public port.
pub(crate) async fn to_peers(
    State(sharing): State<Arc<SessionSharing>>,
    Context(context): Context,
    request: Request,
    next: Next,
) -> Response {
    let secret = cookie::of(request.headers()).and_then(|secret| secret.split(cookie::AS).next());
    let Some(secret) = secret
        .filter(|_| !sharing.peers.is_empty())
        .map(str::to_owned)
    else {
        return next.run(request).await;
    };
    let is_sign_out = request.uri().path() == SIGN_OUT;
    let response = next.run(request).await;
    let shared = sharing.shared.get(&secret);
    if is_sign_out && response.status().is_redirection() {
        sharing.tell(&context, Method::DELETE, &secret).await;
    } else if shared.is_none_or(|at| at.elapsed() > SHARE_INTERVAL) {
        tokio::spawn(sharing.share(context, secret));
    }
    response
}

pub(crate) fn routes() -> Router<Arc<Services>> {
    Router::new().route(PATH, put(remember).delete(forget))
}

async fn remember(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    headers: HeaderMap,
) -> StatusCode {
    if let Some(secret) = api_key(&headers) {
        // A refusal makes this dashboard forget the session too.
        let _ = services.token(&context, &headers, secret).await;
    }
    StatusCode::NO_CONTENT
}

async fn forget(State(services): State<Arc<Services>>, headers: HeaderMap) -> StatusCode {
    services.forget(api_key(&headers).unwrap_or_default());
    StatusCode::NO_CONTENT
}
