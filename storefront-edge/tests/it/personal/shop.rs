//! A shop whose services mislead the cache. `orders` marks carts as public for an hour, and the
//! catalog returns all headers that it receives.

use std::{net::SocketAddr, sync::LazyLock};

use axum::{
    Router,
    extract::Request,
    http::{HeaderMap, header},
    response::IntoResponse,
    routing::get,
};
use clap::Parser;
use storefront_edge::Config;

use crate::{
    conformance::{play::exchange, step::Seen},
    scripted::{Edge, feed, serve},
    sessions,
};

/// These headers differ for each request. The catalog does not return them.
const TRACING: [&str; 2] = ["x-request-id", "traceparent"];

/// The session tokens of alice and bob.
static TOKENS: LazyLock<[String; 2]> =
    LazyLock::new(|| [sessions::token("eu"), sessions::token("eu")]);

pub(crate) fn token_of(name: &str) -> &'static str {
    &TOKENS[usize::from(name == "bob")]
}

fn shopper(headers: &HeaderMap) -> String {
    assert!(!headers.contains_key(header::COOKIE), "orders got a cookie");
    let found = ["alice", "bob"]
        .into_iter()
        .filter(|name| storefront_token::bearer(headers) == Some(token_of(name)));
    found.collect::<Vec<_>>().join(" and ")
}

/// A cart that only its shopper may see.
async fn orders(request: Request) -> impl IntoResponse {
    let secret = format!("secret of {}", shopper(request.headers()));
    let line = format!(
        r#"{{"sku":"LAMP","title":"{secret}","quantity":1,"unit_price":{{"amount":1,"currency":"USD"}}}}"#
    );
    let fields = [
        (
            "cache-control",
            "public, max-age=3600, s-maxage=3600, immutable",
        ),
        ("cdn-cache-control", "public, max-age=3600"),
        ("expires", "Fri, 31 Dec 9999 23:59:59 GMT"),
        ("etag", "\"same\""),
        ("vary", "accept"),
        ("content-type", "application/json"),
    ];
    (
        fields,
        [("set-cookie", secret)],
        format!(r#"{{"lines":[{line}],"discounts":[],"total":null}}"#),
    )
}

/// A public response with all headers of the request.
async fn catalog(request: Request) -> impl IntoResponse {
    let fields = request
        .headers()
        .iter()
        .filter(|(name, _)| !TRACING.contains(&name.as_str()));
    let fields: String = fields
        .map(|(name, value)| format!("{name}: {value:?}\n"))
        .collect();
    let body = format!("catalog {} {}\n{fields}", request.method(), request.uri());
    (
        [
            ("cache-control", "s-maxage=3600"),
            ("surrogate-key", "product:1"),
            ("etag", "\"same\""),
            ("content-type", "text/plain"),
        ],
        body,
    )
}

/// The edge in front of both services.
pub(crate) struct Shop {
    pub(crate) address: SocketAddr,
    _edge: Edge,
}

impl Shop {
    pub(crate) async fn open() -> Self {
        let orders = serve(Router::new().fallback(orders)).await;
        let catalog = serve(
            Router::new()
                .route("/v1/changes", get(async || feed()))
                .fallback(catalog),
        )
        .await;
        let orders = format!("eu={orders}");
        let much = "1000000:1000000";
        let flags = [
            "edge",
            "--region",
            "eu",
            "--catalog",
            &catalog,
            "--orders",
            &orders,
            "--inventory",
            "eu=127.0.0.1:9",
            "--inventory-plaintext",
            "--limit-browse",
            much,
            "--limit-personal",
            much,
            "--max-lag-ms",
            "10000",
        ];
        let edge = Edge::running(Config::parse_from(flags.iter().chain(&sessions::flags()))).await;
        Self {
            address: edge.base.trim_start_matches("http://").parse().unwrap(),
            _edge: edge,
        }
    }

    /// Sends one request. Returns the response, also as text.
    pub(crate) async fn ask(
        &self,
        method: &str,
        target: &str,
        fields: &[String],
    ) -> (Seen, String) {
        let fields: String = fields.iter().map(|field| format!("{field}\r\n")).collect();
        let bytes = format!(
            "{method} {target} HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n{fields}\r\n"
        );
        let seen = exchange(self.address, bytes.as_bytes(), method).await;
        let text = format!(
            "{:?}\n{}",
            seen.head,
            String::from_utf8_lossy(&seen.content.bytes)
        );
        (seen, text)
    }
}
