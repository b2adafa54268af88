//! Requests about the whole server, instead of one of its pages.

use crate::{
    conformance::play::exchange,
    scripted::{Asked, Edge, catalog, plain},
};

#[tokio::test(flavor = "multi_thread")]
async fn supports_options_for_the_whole_server_and_refuses_connect_and_trace() {
    let catalog = catalog(|_: Asked| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[], &[], &[]).await;
    let address = edge.base.trim_start_matches("http://").parse().unwrap();
    for (method, target, status) in [
        ("OPTIONS", "*", 204),
        ("GET", "*", 400),
        ("POST", "*", 400),
        ("TRACE", "/", 405),
        ("TRACE", "/v1/products/lamp", 405),
        ("CONNECT", "shop.example:443", 501),
    ] {
        let request = format!(
            "{method} {target} HTTP/1.1\r\nHost: shop.example\r\nContent-Length: 0\r\nCookie: session=secret\r\n\r\n"
        );
        let seen = exchange(address, request.as_bytes(), method).await;
        let allow = (status != 501).then_some("GET, HEAD, POST, OPTIONS");
        assert_eq!(seen.head.status(), status, "{method} {target}");
        assert_eq!(
            seen.head.get("allow").as_deref(),
            allow,
            "{method} {target}"
        );
        assert!(
            !String::from_utf8_lossy(&seen.content.bytes).contains("secret"),
            "{method} returns headers of the request"
        );
    }
    let own = |path: &str| {
        path.starts_with("/v1/changes")
            || matches!(
                path,
                "/v1/shop"
                    | "/internal/v1/brand"
                    | catalog_api::paths::FRONT_END
                    | catalog_api::paths::LAYOUT
                    | catalog_api::paths::COLLECTIONS
                    | orders_api::paths::PRICE_RULES
            )
    };
    assert_eq!(
        catalog
            .asked("/")
            .iter()
            .filter(|asked| !own(&asked.path))
            .count(),
        0
    );
}
