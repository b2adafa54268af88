//! The twin of the shop's domain: `www.shop.example` for `shop.example`, and the reverse. It only
//! redirects to the shop.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use axum::body::Body;
use bytes::Bytes;
use futures_util::FutureExt;
use http::{HeaderValue, Request, Response, StatusCode, Uri, header, uri::Authority};
use http_body_util::{Either, Full};

use crate::{Handler, Peer, SimpleRequest};

fn without_port(host: &str) -> &str {
    host.split_once(':').map_or(host, |(domain, _)| domain)
}

/// The domain in the authority of HTTP/2, or in the `Host` of HTTP/1.1.
pub(super) fn domain_of<B>(request: &Request<B>) -> &str {
    let header = || request.headers().get(header::HOST)?.to_str().ok();
    let authority = request.uri().authority().map(Authority::as_str);
    without_port(authority.or_else(header).unwrap_or_default())
}

/// Redirects to the same path and query at `host`, over HTTPS.
pub(super) fn redirect(host: &str, uri: &Uri) -> Response<Full<Bytes>> {
    let target = uri.path_and_query().map(|target| target.as_str());
    let target = target.filter(|target| target.starts_with('/'));
    let location = format!("https://{host}{}", target.unwrap_or("/"));
    let mut response = Response::new(Full::default());
    *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
    response.headers_mut().insert(
        header::LOCATION,
        HeaderValue::try_from(location).unwrap_or(HeaderValue::from_static("/")),
    );
    response
}

#[derive(Debug)]
pub(super) struct Twin {
    pub(super) name: String,
    shop: Authority,
    /// The name probably has a DNS record, for example because a client has asked for it.
    is_expected: AtomicBool,
}

impl Twin {
    /// Without a URL, the first domain is the shop's. A name in `domains` is never a twin, because
    /// the operator wants it served.
    pub(super) fn of(shop_url: Option<&str>, domains: &[String]) -> Option<Self> {
        let url: Uri = shop_url
            .or(domains.first().map(String::as_str))?
            .parse()
            .ok()?;
        let shop = url.authority()?.clone();
        let domain = shop.host().to_ascii_lowercase();
        let name = match domain.strip_prefix("www.") {
            Some(bare) => bare.to_owned(),
            None => format!("www.{domain}"),
        };
        let is_listed = |name: &str| domains.iter().any(|own| own.eq_ignore_ascii_case(name));
        if !is_listed(&domain) || is_listed(&name) || !name.contains('.') {
            return None;
        }
        Some(Self {
            name,
            shop,
            is_expected: AtomicBool::new(false),
        })
    }

    /// Returns whether a client's request is for the twin.
    pub(super) fn note_request(&self, domain: &str) -> bool {
        let is_twin = self.name.eq_ignore_ascii_case(domain);
        if is_twin {
            self.set_expected(true);
        }
        is_twin
    }

    pub(super) fn is_expected(&self) -> bool {
        self.is_expected.load(Ordering::Relaxed)
    }

    pub(super) fn set_expected(&self, is_expected: bool) {
        self.is_expected.store(is_expected, Ordering::Relaxed);
    }

    /// Returns `None` for a request to another domain.
    pub(super) fn respond<B>(&self, request: &Request<B>) -> Option<Response<Full<Bytes>>> {
        self.note_request(domain_of(request))
            .then(|| redirect(self.shop.as_str(), request.uri()))
    }
}

/// Redirects the twin of the shop's domain, and leaves all other requests to a handler.
pub struct TwinRedirect<H> {
    pub(super) twin: Option<Arc<Twin>>,
    pub(super) handler: H,
}

impl<H: Handler> Handler for TwinRedirect<H> {
    type Body = Either<H::Body, Full<Bytes>>;

    fn write_cached(&self, request: &SimpleRequest<'_>, head: &mut Vec<u8>) -> Option<Bytes> {
        match &self.twin {
            Some(twin) if twin.note_request(without_port(request.host)) => None,
            _ => self.handler.write_cached(request, head),
        }
    }

    fn cached<B>(&self, request: &Request<B>) -> Option<Response<Self::Body>> {
        match self.twin.as_ref().and_then(|twin| twin.respond(request)) {
            Some(response) => Some(response.map(Either::Right)),
            None => Some(self.handler.cached(request)?.map(Either::Left)),
        }
    }

    fn handle(
        &self,
        request: Request<Body>,
        peer: Peer,
    ) -> impl Future<Output = Response<Self::Body>> {
        let response = self.handler.handle(request, peer);
        response.map(|response| response.map(Either::Left))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn twin(shop_url: Option<&str>, domains: &str) -> Option<Twin> {
        let domains: Vec<String> = domains.split(',').map(str::to_owned).collect();
        Twin::of(shop_url, &domains)
    }

    #[test]
    fn only_an_unlisted_name_is_a_twin() {
        for (shop_url, domains, name) in [
            (None, "a.example,admin.a.example", Some("www.a.example")),
            (None, "WWW.a.example", Some("a.example")),
            (None, "a.example,www.a.example", None),
            (None, "www.example", None),
            (Some("https://a.example/"), "b.example", None),
            (
                Some("https://a.example/"),
                "b.example,a.example",
                Some("www.a.example"),
            ),
        ] {
            let found = twin(shop_url, domains).map(|twin| twin.name);
            assert_eq!(found.as_deref(), name, "{domains}");
        }
    }

    #[test]
    fn the_redirect_keeps_the_target_and_the_port_of_the_shop() {
        let twin = twin(Some("https://a.example:8443"), "a.example").unwrap();
        let respond = |url: &str| twin.respond(&Request::get(url).body(()).unwrap());
        assert!(respond("https://a.example/").is_none());
        assert!(!twin.is_expected());
        let response = respond("https://WWW.a.example:8443/products?q=a").unwrap();
        assert_eq!(
            response.headers()[header::LOCATION],
            "https://a.example:8443/products?q=a"
        );
        assert!(twin.is_expected());
    }
}
