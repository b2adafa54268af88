//! `--dashboard`: forwards the requests for the dashboard's domain, so that a shop on one machine
//! needs no other proxy for HTTPS. Nothing is cached.

use std::time::Duration;

use anyhow::Context;
use axum::body::Body;
use http::{
    HeaderMap, HeaderValue, Request, Response, StatusCode, Uri, Version, header,
    uri::{Authority, PathAndQuery, Scheme},
};
use storefront_edge_server::Peer;
use storefront_tls::{Connector, HttpClient, RequestBody};

/// Longest wait for the head of a response. Staff upload product files of up to 1 GiB.
const RESPONSE_LIMIT: Duration = Duration::from_secs(60 * 60);

/// Headers of one connection (RFC 9110 section 7.6.1).
const HOP_BY_HOP: [&str; 7] = [
    "connection",
    "expect",
    "keep-alive",
    "proxy-connection",
    "te",
    "transfer-encoding",
    "upgrade",
];

const UNAVAILABLE: &str = "The dashboard does not respond. Reload the page in a few seconds.\n";

#[derive(Clone, Debug)]
pub(crate) struct Dashboard {
    domain: String,
    address: Authority,
    client: HttpClient,
}

/// The `Host` of HTTP/1.1, or the authority of HTTP/2.
fn host_of<B>(request: &Request<B>) -> &str {
    let header = || request.headers().get(header::HOST)?.to_str().ok();
    let authority = request.uri().authority().map(Authority::as_str);
    authority.or_else(header).unwrap_or_default()
}

fn domain_of(url: &str) -> Option<String> {
    Some(url.parse::<Uri>().ok()?.host()?.to_ascii_lowercase())
}

fn remove_hop_by_hop(headers: &mut HeaderMap) {
    for name in HOP_BY_HOP {
        headers.remove(name);
    }
}

/// Joins the values of a header.
fn joined(headers: &HeaderMap, name: &str, separator: &str) -> String {
    let values = headers.get_all(name).iter();
    let values: Vec<&str> = values.filter_map(|value| value.to_str().ok()).collect();
    values.join(separator)
}

impl Dashboard {
    pub(crate) fn new(
        address: Authority,
        admin_url: &str,
        shop_url: Option<&str>,
    ) -> anyhow::Result<Self> {
        let domain = domain_of(admin_url).context("--admin-url must be a URL with a domain")?;
        anyhow::ensure!(
            shop_url.and_then(domain_of).as_ref() != Some(&domain),
            "with --dashboard, --admin-url needs another domain than --shop-url"
        );
        Ok(Self {
            domain,
            address,
            client: HttpClient::new(Connector::plaintext()),
        })
    }

    /// A copy for another runtime, whose connections are its own.
    pub(crate) fn for_thread(&self) -> Self {
        Self {
            client: HttpClient::new(Connector::plaintext()),
            ..self.clone()
        }
    }

    pub(crate) fn has_host(&self, host: &str) -> bool {
        let domain = host.split_once(':').map_or(host, |(domain, _)| domain);
        domain.eq_ignore_ascii_case(&self.domain)
    }

    pub(crate) fn serves<B>(&self, request: &Request<B>) -> bool {
        self.has_host(host_of(request))
    }

    pub(crate) async fn forward(&self, request: Request<Body>, peer: Peer) -> Response<Body> {
        let exchange = async {
            let request = self.outgoing(request, peer)?.map(RequestBody::streamed);
            anyhow::Ok(tokio::time::timeout(RESPONSE_LIMIT, self.client.send(request)).await??)
        };
        match exchange.await {
            Ok(mut response) => {
                remove_hop_by_hop(response.headers_mut());
                response.map(Body::new)
            }
            Err(error) => {
                tracing::warn!(%error, "the dashboard does not respond");
                let mut response = Response::new(Body::from(UNAVAILABLE));
                *response.status_mut() = StatusCode::BAD_GATEWAY;
                let plain = HeaderValue::from_static("text/plain; charset=utf-8");
                response.headers_mut().insert(header::CONTENT_TYPE, plain);
                response
            }
        }
    }

    fn outgoing(&self, request: Request<Body>, peer: Peer) -> anyhow::Result<Request<Body>> {
        let host = HeaderValue::from_str(host_of(&request))?;
        let (mut parts, body) = request.into_parts();
        let target = parts.uri.path_and_query().cloned();
        parts.uri = Uri::builder()
            .scheme(Scheme::HTTP)
            .authority(self.address.clone())
            .path_and_query(target.unwrap_or(PathAndQuery::from_static("/")))
            .build()?;
        parts.version = Version::HTTP_11;
        parts.extensions.clear();
        let headers = &mut parts.headers;
        remove_hop_by_hop(headers);
        headers.insert(header::HOST, host);
        // HTTP/2 may send each cookie alone.
        if headers.contains_key(header::COOKIE) {
            let cookies = joined(headers, "cookie", "; ").try_into()?;
            headers.insert(header::COOKIE, cookies);
        }
        let client = peer.address.ip().to_canonical();
        let clients = match joined(headers, "x-forwarded-for", ", ") {
            earlier if peer.is_proxy && !earlier.is_empty() => format!("{earlier}, {client}"),
            _ => client.to_string(),
        };
        headers.insert("x-forwarded-for", clients.try_into()?);
        let scheme = if peer.is_https { "https" } else { "http" };
        headers.insert("x-forwarded-proto", HeaderValue::from_static(scheme));
        Ok(Request::from_parts(parts, body))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_trusted_proxy_names_the_client() -> anyhow::Result<()> {
        let address = Authority::from_static("127.0.0.1:1");
        let dashboard = Dashboard::new(address, "https://Admin.shop.example", None)?;
        for (is_proxy, clients) in [(false, "127.0.0.2"), (true, "192.0.2.1, 127.0.0.2")] {
            let request = Request::get("https://admin.shop.example:8443/orders?page=2")
                .header("x-forwarded-for", "192.0.2.1")
                .header("cookie", "a=1")
                .header("cookie", "b=2")
                .body(Body::empty())?;
            assert!(dashboard.serves(&request));
            let peer = Peer {
                address: "127.0.0.2:9".parse()?,
                is_https: true,
                is_proxy,
            };
            let sent = dashboard.outgoing(request, peer)?;
            assert_eq!(sent.uri(), "http://127.0.0.1:1/orders?page=2");
            assert_eq!(sent.headers()["x-forwarded-for"], clients);
            assert_eq!(sent.headers()["cookie"], "a=1; b=2");
        }
        assert!(!dashboard.has_host("shop.example"));
        Ok(())
    }
}
