//! The servers behind the cache: the catalogs, or the server of `--origin`.

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, Instant},
};

use axum::{body::Body, response::IntoResponse};
use futures_util::future::BoxFuture;
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, Uri, uri::Scheme};
use http_body::Body as _;
use http_body_util::{BodyExt, Limited};
use http_cache::{Cache, MayBeOutdated, Origin, OriginError, OwnResponse, ResponseBody};
use storefront_edge_traffic::upstream::{Answer, Repeat, Target, Upstream, UpstreamError};
use storefront_service::ProblemResponse;
use storefront_types::{CallContext, Problem, ProblemType};

/// Longest wait for the catalogs. The first one has half of this time, so one that needs a second or
/// two still answers.
pub const CATALOG_TIMEOUT: Duration = Duration::from_secs(6);

/// Size limit of the catalog's response for a page.
const MAX_ANSWER_BYTES: usize = 4 * 1024 * 1024;

/// The catalogs and their cache.
pub struct Catalog {
    pub cache: Arc<Cache>,
    pub servers: Arc<Servers>,
}

impl Catalog {
    /// Returns the complete response, from the cache if possible. `path` includes the query.
    pub async fn fetch(
        &self,
        context: &CallContext,
        path: &str,
        headers: &HeaderMap,
    ) -> Result<Answer, Problem> {
        let mut request = Request::new(Body::empty());
        *request.uri_mut() = path
            .parse()
            .map_err(|_| Problem::new(ProblemType::NotFound))?;
        *request.headers_mut() = headers.clone();
        let answer = self.through_cache(context, request).await;
        let (parts, body) = answer.into_parts();
        let body = Limited::new(body, MAX_ANSWER_BYTES).collect().await;
        let body = body
            .map_err(|_| Problem::new(ProblemType::BadGateway))?
            .to_bytes();
        Ok(Answer {
            status: parts.status,
            headers: parts.headers,
            body,
        })
    }

    /// Answers a request from the cache or the catalog. If the catalog does not respond, the client
    /// gets a problem document.
    pub async fn through_cache(
        &self,
        context: &CallContext,
        mut request: Request<Body>,
    ) -> Response<ResponseBody> {
        for (name, value) in context.headers() {
            if let Ok(value) = HeaderValue::from_str(&value) {
                request.headers_mut().insert(name, value);
            }
        }
        let answer = self.cache.handle(request, None).await;
        let unasked = answer.status() == StatusCode::SERVICE_UNAVAILABLE
            && answer.extensions().get::<OwnResponse>().is_some();
        if !unasked
            && !matches!(
                answer.status(),
                StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT
            )
        {
            return answer;
        }
        let detail = if unasked {
            "The catalog is overloaded. Repeat the request in a second."
        } else {
            "The catalog does not respond. Repeat the request in a moment."
        };
        let problem = Problem::new(ProblemType::Unavailable).detail(detail);
        let (parts, body) = ProblemResponse(problem).into_response().into_parts();
        Response::from_parts(parts, ResponseBody::Streamed(body))
    }
}

/// The server that gets requests first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Preferred {
    server: usize,
    /// True if this edge has applied all purges of this server.
    is_followed: bool,
}

/// Servers with the same content, with the nearest first.
pub struct Servers {
    upstream: Upstream,
    scheme: Scheme,
    addresses: Vec<String>,
    preferred: RwLock<Preferred>,
}

impl Servers {
    /// Each address is a `host:port`.
    pub fn new(upstream: Upstream, scheme: Scheme, addresses: Vec<String>) -> Arc<Self> {
        let preferred = RwLock::new(Preferred {
            server: 0,
            is_followed: true,
        });
        Arc::new(Self {
            upstream,
            scheme,
            addresses,
            preferred,
        })
    }

    pub fn addresses(&self) -> &[String] {
        &self.addresses
    }

    /// Address of the server that gets requests first.
    pub fn first(&self) -> &str {
        &self.addresses[self.preferred().server]
    }

    fn preferred(&self) -> Preferred {
        *self
            .preferred
            .read()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends requests to this server first. Until [`Servers::followed`], the cache treats its
    /// responses as stale.
    pub fn prefer(&self, server: usize) {
        let mut preferred = self
            .preferred
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        if preferred.server != server {
            *preferred = Preferred {
                server,
                is_followed: false,
            };
        }
    }

    /// This edge has applied all purges of the preferred server.
    pub fn followed(&self) {
        self.preferred
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .is_followed = true;
    }

    /// If the first server fails, another one gets a request that may be repeated.
    async fn send_to_any(
        &self,
        request: Request<Body>,
        timeout: Duration,
    ) -> Result<Response<Body>, OriginError> {
        let preferred = self.preferred();
        let first = self.addresses[preferred.server].as_str();
        let may_repeat = matches!(*request.method(), Method::GET | Method::HEAD)
            && request.body().is_end_stream();
        let began = Instant::now();
        let answer = if self.addresses.len() == 1 || !may_repeat {
            let mut request = Some(request);
            let ask = |server| {
                let request = request.take().unwrap_or_default();
                self.send_to(server, request, timeout)
            };
            self.upstream
                .first_answer(&[first], Repeat::IfUnsent, ask)
                .await
        } else {
            let others = self.addresses.iter().map(String::as_str);
            let others = others.filter(|address| *address != first);
            let order: Vec<&str> = std::iter::once(first).chain(others).collect();
            let ask = move |server| {
                let request = same_without_body(&request);
                let timeout = timeout.saturating_sub(began.elapsed()) / 2;
                async move {
                    let mut response = self.send_to(server, request, timeout).await?;
                    // Servers learn of a change at different times, so the purges of one say
                    // nothing about the responses of another.
                    let is_followed = server.instance == first && preferred.is_followed;
                    if !is_followed || self.preferred() != preferred {
                        response.extensions_mut().insert(MayBeOutdated);
                    }
                    Ok(response)
                }
            };
            self.upstream
                .first_answer(&order, Repeat::UntilSuccess, ask)
                .await
        };
        answer.map_err(|error| match error {
            UpstreamError::NoAnswer { timeout, .. } if began.elapsed() >= timeout => {
                OriginError::TimedOut(error.into())
            }
            UpstreamError::NoAnswer { .. } | UpstreamError::Unreachable { .. } => {
                OriginError::Failed(error.into())
            }
            UpstreamError::Full { .. }
            | UpstreamError::Broken { .. }
            | UpstreamError::NoInstance => OriginError::NotSent(error.into()),
        })
    }

    async fn send_to(
        &self,
        server: Target<'_>,
        mut request: Request<Body>,
        timeout: Duration,
    ) -> Result<Response<Body>, UpstreamError> {
        let target = request
            .uri()
            .path_and_query()
            .map_or("/", |target| target.as_str());
        // The target `*` asks about the whole server. It has no place in the text of a URL, so this
        // uses a builder.
        let uri = Uri::builder()
            .scheme(self.scheme.clone())
            .authority(server.instance)
            .path_and_query(target)
            .build();
        *request.uri_mut() = uri.map_err(|_| UpstreamError::NoInstance)?;
        *request.version_mut() = http::Version::HTTP_11;
        let response = self.upstream.send(server, request, timeout).await?;
        Ok(response.map(Body::new))
    }
}

/// A copy of a request that has no body.
fn same_without_body(request: &Request<Body>) -> Request<Body> {
    let mut same = Request::new(Body::empty());
    *same.method_mut() = request.method().clone();
    *same.uri_mut() = request.uri().clone();
    *same.version_mut() = request.version();
    *same.headers_mut() = request.headers().clone();
    same
}

impl Origin for Servers {
    fn send(
        &self,
        request: Request<Body>,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Response<Body>, OriginError>> {
        Box::pin(self.send_to_any(request, timeout))
    }
}
