//! `--origin`: a caching reverse proxy in front of any HTTP/1.1 server.

use std::{sync::Arc, time::Duration};

use axum::body::Body;
use bytes::Bytes;
use http::{HeaderValue, Request, Response, header};
use http_cache::{Cache, CacheConfig, Lookup, OwnResponse, ResponseBody};
use storefront_edge_gateway::{self as gateway, AdmissionControl, origin::Servers};
use storefront_edge_pages as pages;
use storefront_edge_server::{self as server, Handler, Peer, SimpleRequest};
use storefront_edge_traffic::{
    limits::{Client, concurrency::Class},
    upstream::{Caller, Protection, Upstream},
};
use storefront_service::{
    DRAIN_LIMIT, Listeners, Readiness, install_metrics, jobs::Jobs, serve_with_admin_routes,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    config::{Config, ORIGIN_TIMEOUT, OriginUrl, ProfileName},
    purge,
};

/// Applications create links from these headers, and the cache would send the links to other
/// clients. So only trusted proxies may set them.
const ADDRESS_HEADERS: [&str; 12] = [
    "forwarded",
    "front-end-https",
    "x-forwarded-host",
    "x-forwarded-port",
    "x-forwarded-prefix",
    "x-forwarded-scheme",
    "x-forwarded-server",
    "x-forwarded-ssl",
    "x-host",
    "x-original-host",
    "x-original-url",
    "x-rewrite-url",
];

/// With one of these headers, some applications treat a GET as another method, and the cache would
/// send the response to other clients.
const METHOD_HEADERS: [&str; 3] = [
    "x-http-method",
    "x-http-method-override",
    "x-method-override",
];

/// Timeout for a TCP connection to the origin, which may be far away. A lost packet takes a
/// second. The TLS handshake gets twice as long.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Serves until `shutdown`.
pub(crate) async fn run(
    config: &Config,
    origin: &OriginUrl,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    // This comes first, so that no metric is lost.
    install_metrics();
    let cache_config = CacheConfig {
        profile: config.profile.into(),
        by_host: true,
        ignores_client_headers: false,
        internal_headers: &[],
        bytes: config.cache_bytes,
        timeout: ORIGIN_TIMEOUT,
    };
    let settings = config.server(TaskTracker::new(), None)?;
    // With the profile `rfc`, clients get the origin's own errors.
    let is_rfc = config.profile == ProfileName::Rfc;
    let protection = if is_rfc {
        Protection::off()
    } else {
        Protection::for_any_origin()
    };
    let upstream = Upstream::over(
        config.origin_connector(origin)?.within(CONNECT_TIMEOUT),
        protection,
    );
    let servers = Servers::new(
        upstream,
        origin.scheme.clone(),
        vec![origin.address.clone()],
    );
    let cache = Cache::new(cache_config, servers, purge::second_tier(config)?);
    let readiness = Readiness::new(&[]);
    let mut jobs = Jobs::new(&readiness);
    let admin = purge::start(config, &cache, &mut jobs)?;
    jobs.start(
        "cache-metrics",
        "the metrics of the cache are old",
        &cache,
        |cache, _| cache.report_metrics(),
    );
    tracing::info!(http = %listeners.http_addr()?, origin = origin.address, "listening");
    let admission = AdmissionControl::new(&config.region, &config.protect);
    // Each server thread calls this within its runtime.
    let make = move || {
        if !is_rfc {
            tokio::spawn(gateway::measure_lag(admission.clone()));
        }
        Proxy {
            cache: cache.clone(),
            admission: admission.clone(),
        }
    };
    let server = server::serve(settings, listeners.http, make, shutdown.clone());
    serve_with_admin_routes(
        admin,
        DRAIN_LIMIT,
        listeners.admin,
        readiness,
        shutdown,
        server,
    )
    .await
}

struct Proxy {
    cache: Arc<Cache>,
    admission: AdmissionControl,
}

impl Handler for Proxy {
    type Body = ResponseBody;

    fn write_cached(&self, request: &SimpleRequest<'_>, head: &mut Vec<u8>) -> Option<Bytes> {
        let Lookup::Hit(hit) = self.cache.lookup(request.host, request.target, None) else {
            return None;
        };
        let body = hit.write(request.texts("accept-encoding"), head);
        Some(if request.is_head {
            Bytes::new()
        } else {
            body.clone()
        })
    }

    fn cached<B>(&self, request: &Request<B>) -> Option<Response<ResponseBody>> {
        self.cache
            .hit(request.method(), request.uri(), request.headers())
    }

    async fn handle(&self, mut request: Request<Body>, peer: Peer) -> Response<ResponseBody> {
        // Origins redirect plaintext requests to HTTPS. Only trusted proxies can set this header,
        // so a client cannot choose what the cache stores.
        let scheme = HeaderValue::from_static(if peer.is_https { "https" } else { "http" });
        request.headers_mut().insert("x-forwarded-proto", scheme);
        let class = if request.method().is_safe() {
            Class::Browse
        } else {
            Class::Personal
        };
        let address = ADDRESS_HEADERS.iter().filter(|_| !peer.is_proxy);
        for name in address.chain(METHOD_HEADERS.iter().filter(|_| class == Class::Browse)) {
            request.headers_mut().remove(*name);
        }
        request.extensions_mut().insert(peer);
        let cache = &self.cache;
        let client = Some(peer.address.ip());
        let is_browser = pages::prefers_page(request.headers());
        let mut is_admitted = false;
        let next = |mut request: Request<Body>| {
            let upload = self.admission.count_upload(&mut request);
            is_admitted = upload.is_ok();
            let caller = request.extensions().get::<Client>().copied();
            async move {
                match upload {
                    Ok(_counted) => Caller::run_as(caller, cache.handle(request, client))
                        .await
                        .map(Body::from),
                    Err(refused) => refused,
                }
            }
        };
        let response = self.admission.run(class, request, next).await;
        let is_own = !is_admitted || response.extensions().get::<OwnResponse>().is_some();
        let is_error = response.status().is_client_error() || response.status().is_server_error();
        let response = if is_browser && is_own && is_error {
            as_page(response)
        } else {
            response
        };
        response.map(ResponseBody::Streamed)
    }
}

/// Replaces the body of an error with a page. The error page of the shop has texts and links that
/// do not fit another site.
fn as_page(mut response: Response<Body>) -> Response<Body> {
    let title = response.status().canonical_reason().unwrap_or("Error");
    let page = format!(
        r#"<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{title}</title>
<h1>{title}</h1>
<p>Please wait a few seconds, and load the page again.</p>
"#
    );
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("text/html; charset=utf-8"),
    );
    response.map(|_| page.into())
}
