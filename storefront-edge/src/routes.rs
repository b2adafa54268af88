//! Answers requests from the caches, and routes all others.

use std::{sync::Arc, time::Instant};

use axum::{Router, body::Body, middleware, routing::get};
use bytes::Bytes;
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, Request, Response, StatusCode, Uri, header,
};
use http_cache::{Lookup, ResponseBody, compress};
use storefront_edge_agents::{self as agents, Transport};
use storefront_edge_api as api;
use storefront_edge_gateway::{
    AdmissionControl, admit,
    front_end::KEY_HEADER,
    prefetch_store::{PrefetchStore, with_prefetched},
    region_health,
    session::{PageCalls, with_session},
    visits::{PageKind, is_arrival},
};
use storefront_edge_pages::{self as pages, Shop};
use storefront_edge_server::{Handler, Peer, SimpleRequest};
use storefront_service::with_request_context;
use storefront_types::RequestId;
use tower::Service as _;
use uuid::Uuid;

use crate::dashboard::Dashboard;

const X_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const X_EDGE_REGION: HeaderName = HeaderName::from_static("x-edge-region");

/// Answers requests from the caches, and passes all others to the routes. The caches contain only
/// public responses, so a target in them needs no route.
#[derive(Clone)]
pub(crate) struct Front {
    shop: Shop,
    region: HeaderValue,
    routes: Router,
    dashboard: Option<Dashboard>,
}

impl Front {
    pub(crate) fn new(shop: Shop, admission: AdmissionControl, prefetched: PrefetchStore) -> Self {
        let region = HeaderValue::from_str(shop.region.as_str())
            .unwrap_or(HeaderValue::from_static("unknown"));
        Self {
            region,
            routes: router(shop.clone(), admission, prefetched),
            shop,
            dashboard: None,
        }
    }

    pub(crate) fn with_dashboard(self, dashboard: Option<Dashboard>) -> Self {
        Self { dashboard, ..self }
    }

    fn dashboard_for<B>(&self, request: &Request<B>) -> Option<&Dashboard> {
        self.dashboard.as_ref().filter(|at| at.serves(request))
    }

    /// The routes refuse such a request, even if the cache has its response.
    fn is_wrong_key(&self, key: Option<&[u8]>) -> bool {
        key.is_some_and(|key| self.shop.front_ends.check_key(key).is_err())
    }
}

impl Handler for Front {
    type Body = ResponseBody;

    fn write_cached(&self, request: &SimpleRequest<'_>, head: &mut Vec<u8>) -> Option<Bytes> {
        if self
            .dashboard
            .as_ref()
            .is_some_and(|at| at.has_host(request.host))
            || self.is_wrong_key(request.header(KEY_HEADER))
        {
            return None;
        }
        let body = if pages::is_catalog_data(request.target) {
            let Lookup::Hit(hit) =
                self.shop
                    .catalog
                    .cache
                    .lookup(request.host, request.target, None)
            else {
                return None;
            };
            let encodings = request.texts("accept-encoding");
            let body = pages::write_data_hit(request.target, &hit, encodings, head);
            let headers = [
                &b"x-content-type-options: nosniff\r\nx-edge-region: "[..],
                self.region.as_bytes(),
                b"\r\n",
            ];
            headers.iter().for_each(|part| head.extend_from_slice(part));
            body
        } else {
            // A page does not depend on the headers of a simple request.
            let page = self
                .shop
                .pages
                .get(request.target, &HeaderMap::new(), Instant::now())?;
            if let Some(opened) = PageKind::at(request.target).filter(|_| !request.is_head) {
                let arrives = is_arrival(|name| request.header(name));
                self.shop.visits.opened(opened, arrives);
            }
            page.write(
                compress::accepted_by(request.texts("accept-encoding")),
                head,
            )
            .clone()
        };
        let given = request
            .header("x-request-id")
            .and_then(|value| std::str::from_utf8(value).ok());
        let id = RequestId::from_client(given, Uuid::now_v7());
        [b"x-request-id: ", id.as_str().as_bytes(), b"\r\n"]
            .iter()
            .for_each(|part| head.extend_from_slice(part));
        Some(if request.is_head { Bytes::new() } else { body })
    }

    fn cached<B>(&self, request: &Request<B>) -> Option<Response<ResponseBody>> {
        let key = request.headers().get(KEY_HEADER).map(HeaderValue::as_bytes);
        if self.dashboard_for(request).is_some() || self.is_wrong_key(key) {
            return None;
        }
        let method = request.method();
        let headers = request.headers();
        let target = request.uri().path_and_query()?.as_str();
        let mut response = if pages::is_catalog_data(target) {
            let mut response = self
                .shop
                .catalog
                .cache
                .hit(method, request.uri(), headers)?;
            pages::set_data_headers(target, &mut response);
            response
                .headers_mut()
                .insert(X_EDGE_REGION, self.region.clone());
            response.headers_mut().insert(
                header::X_CONTENT_TYPE_OPTIONS,
                HeaderValue::from_static("nosniff"),
            );
            response
        } else if matches!(*method, Method::GET | Method::HEAD) {
            let page = self.shop.pages.get(target, headers, Instant::now())?;
            if let Some(opened) = PageKind::at(target).filter(|_| *method == Method::GET) {
                let arrives = is_arrival(|name| headers.get(name).map(HeaderValue::as_bytes));
                self.shop.visits.opened(opened, arrives);
            }
            page.respond(method, headers)
        } else {
            return None;
        };
        let given = headers
            .get(X_REQUEST_ID)
            .and_then(|value| value.to_str().ok());
        if let Ok(mut id) =
            HeaderValue::from_str(RequestId::from_client(given, Uuid::now_v7()).as_str())
        {
            // HTTP/2 does not put sensitive values into its compression table, where this one would
            // only replace useful entries.
            id.set_sensitive(true);
            response.headers_mut().insert(X_REQUEST_ID, id);
        }
        Some(response)
    }

    async fn handle(&self, request: Request<Body>, peer: Peer) -> Response<ResponseBody> {
        if let Some(response) = about_server(request.method(), request.uri()) {
            return response;
        }
        if let Some(dashboard) = self.dashboard_for(&request) {
            let response = dashboard.forward(request, peer).await;
            return response.map(ResponseBody::Streamed);
        }
        let (mut request, visit) = pages::enter(&self.shop.pages.site, request);
        request.extensions_mut().insert(peer);
        let opened =
            PageKind::at(request.uri().path()).filter(|_| *request.method() == Method::GET);
        let arrives = opened.is_some()
            && is_arrival(|name| request.headers().get(name).map(HeaderValue::as_bytes));
        // The API always answers with problem documents.
        let for_browser =
            !request.uri().path().starts_with("/v1/") && pages::prefers_page(request.headers());
        let for_agent = Transport::at(request.uri().path())
            .map(|transport| (transport, pages::shop_url(&self.shop, request.headers())));
        let respond = async {
            let Ok(response) = self.routes.clone().call(request).await;
            if let Some((transport, home)) = &for_agent {
                transport.translate(response, home).await
            } else if for_browser {
                pages::problem_as_page(&self.shop, response)
            } else {
                response
            }
        };
        let mut response = visit.run(respond).await;
        let is_shown = matches!(response.status(), StatusCode::OK | StatusCode::NOT_MODIFIED);
        if let Some(opened) = opened.filter(|_| is_shown) {
            self.shop.visits.opened(opened, arrives);
        }
        if peer.is_https {
            pages::secure_cookies(response.headers_mut());
        }
        response.map(ResponseBody::Streamed)
    }
}

/// The methods that at least one route supports.
const METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, OPTIONS");

/// Answers requests about the whole server (RFC 9110 section 9.3).
fn about_server(method: &Method, uri: &Uri) -> Option<Response<ResponseBody>> {
    let is_about_server = uri.path() == "*";
    let status = match *method {
        Method::OPTIONS if is_about_server => StatusCode::NO_CONTENT,
        Method::TRACE => StatusCode::METHOD_NOT_ALLOWED,
        _ if is_about_server => StatusCode::BAD_REQUEST,
        _ => return None,
    };
    let mut response = Response::new(ResponseBody::empty());
    *response.status_mut() = status;
    response.headers_mut().insert(header::ALLOW, METHODS);
    Some(response)
}

fn router(shop: Shop, admission: AdmissionControl, prefetched: PrefetchStore) -> Router {
    let personal = pages::personal()
        .merge(api::personal().layer(middleware::from_fn(pages::prefetch_after_passkey)))
        .layer(middleware::from_fn_with_state(
            Arc::new(prefetched),
            with_prefetched,
        ))
        .layer(middleware::from_fn_with_state(
            (shop.sessions.clone(), pages::calls_of_page as PageCalls),
            with_session,
        ));
    let health = get(region_health::respond).with_state(shop.services.clone());
    let front_ends = shop.front_ends.clone();
    let routes = pages::with_redirects(pages::public(), &shop)
        .merge(api::public())
        .merge(agents::routes())
        .merge(personal)
        .with_state(shop);
    // axum clones the state of a layer several times for each request.
    let admission = Arc::new(admission);
    with_request_context(routes)
        .layer(middleware::from_fn_with_state(admission, admit))
        .layer(middleware::from_fn_with_state(front_ends, api::cors))
        // Never shed: DNS would move the crowd of an overloaded region to the next one.
        .route(region_health::PATH, health)
}
