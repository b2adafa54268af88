//! An own front end calls the API: from a browser with CORS, or from its server with the key.

use axum::{
    Json,
    response::{Html, IntoResponse, Response},
};
use catalog_api::{FrontEndSettings, paths};
use http::{Method, StatusCode};
use serde_json::json;
use storefront_types::{Problem, ProblemType};
use test_support::{Client, Page, Request, until};

use crate::{
    scripted::{Asked, Edge, Scripted, catalog, is_hit, plain},
    sessions::token,
};

const LISTED: &str = "https://www.shop.example";
const KEY: &str = "fek_of_the_tests";
const COUPONS: &str = "/v1/cart/coupons";
const ALLOW_ORIGIN: &str = "access-control-allow-origin";

/// Refuses every code, except in requests with `accept: right`.
async fn orders(asked: Asked) -> Response {
    if asked.path != COUPONS || asked.header("accept") == "right" {
        return Json(json!({"lines": []})).into_response();
    }
    let unknown = json!({"kind": "unknown_code"});
    let problem = Problem::new(ProblemType::CouponRefused).member("reason", unknown);
    (StatusCode::CONFLICT, Json(problem)).into_response()
}

struct Shop {
    edge: Edge,
    /// `orders` and `accounts`.
    service: Scripted,
}

impl Shop {
    async fn start(origin: &str, more: &[&str]) -> Self {
        let mut settings = FrontEndSettings::default();
        settings.front_end_origins.push(origin.to_owned());
        settings.set_key(KEY);
        let catalog = catalog(move |asked: Asked| {
            let stored = [("cache-control", "public, s-maxage=600")];
            let response = match asked.path.as_str() {
                paths::FRONT_END => Json(settings.clone()).into_response(),
                "/v1/shop" | "/v1/products" | "/v1/products/lamp" => (stored, "{}").into_response(),
                _ => plain(404, ""),
            };
            async move { response }
        })
        .await;
        let service = Scripted::start(orders).await;
        let flags = [&["--accounts", service.address.as_str()], more].concat();
        let edge = Edge::start(&catalog, &[&service], &[], &flags).await;
        until("the settings", async || {
            let asked = edge.get("/v1/shop").header("front-end-key", KEY);
            asked.await.status == 200
        })
        .await;
        Self { edge, service }
    }

    fn preflight(&self, origin: &str, method: &str, path: &str) -> Request {
        let request = self.edge.request(Method::OPTIONS, path);
        request
            .header("origin", origin)
            .header("access-control-request-method", method)
    }

    /// A new shopper's request.
    fn post(&self, path: &str, forwarded: &str) -> Request {
        let request = self.edge.post(path, json!({})).token(token("eu"));
        request.header("x-forwarded-for", forwarded)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn personal_routes_allow_only_listed_origins_also_on_errors() {
    let shop = Shop::start(LISTED, &["--max-guesses", "1"]).await;
    for (method, path) in [
        ("POST", "/v1/cart/add"),
        ("POST", "/v1/orders/checkout"),
        ("GET", "/v1/me"),
        ("DELETE", "/v1/cart/coupons/WINTER"),
        ("PUT", "/v1/products/lamp/review"),
    ] {
        let allowed = shop.preflight(LISTED, method, path).await.expect(204);
        assert_eq!(allowed.header(ALLOW_ORIGIN), LISTED);
        assert!(
            allowed
                .header("access-control-allow-methods")
                .contains(method)
        );
        let headers = allowed.header("access-control-allow-headers");
        assert!(headers.contains("Idempotency-Key, Waiting-Ticket, Prefer"));
        assert!(!headers.contains("Front-End-Key"));
        assert_eq!(allowed.header("access-control-allow-credentials"), "");
        for other in [
            "null",
            "http://www.shop.example",
            "https://www.shop.example.org",
        ] {
            let refused = shop.preflight(other, method, path).await.expect(403);
            assert_eq!(refused.header(ALLOW_ORIGIN), "");
        }
    }
    let guest = shop.edge.with_token(token("eu"));
    for (request, status) in [
        (guest.get("/v1/cart"), 200),
        (guest.post(COUPONS, json!({})), 409),
        (guest.post(COUPONS, json!({})), 429),
        (guest.get("/v1/nothing"), 404),
        (guest.get("/v1/cart").header("front-end-key", "old"), 401),
    ] {
        let reply = request.header("origin", LISTED).await.expect(status);
        assert_eq!(reply.header(ALLOW_ORIGIN), LISTED);
        assert_eq!(reply.header("vary"), "origin");
        let exposed = reply.header("access-control-expose-headers");
        assert!(exposed.contains("Session-Token, Retry-After"), "{reply}");
    }
    for (origin, path) in [
        ("https://other.example", "/v1/cart"),
        (LISTED, "/cart"),
        (LISTED, "/admin/v1/shop"),
    ] {
        let reply = guest.get(path).header("origin", origin).await;
        assert_eq!(reply.header(ALLOW_ORIGIN), "", "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_catalog_is_one_response_for_all_origins() {
    let shop = Shop::start(LISTED, &[]).await;
    for path in ["/v1/products", "/v1/products/lamp", "/v1/sellers/nobody"] {
        for origin in [LISTED, "https://other.example", LISTED] {
            let reply = shop.edge.get(path).header("origin", origin).await;
            assert_eq!(reply.header(ALLOW_ORIGIN), "*", "{reply}");
            let mut varies = reply.headers.get_all("vary").iter();
            assert!(varies.all(|name| name != "origin"), "{reply}");
            let allowed = shop.preflight(origin, "GET", path).await.expect(204);
            assert_eq!(allowed.header(ALLOW_ORIGIN), "*");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_of_a_listed_origin_starts_a_session_in_chromium() {
    let front_end = Scripted::start(|_| async { Html("<p>Mine").into_response() }).await;
    let origin = format!("http://{}", front_end.address);
    let shop = Shop::start(&origin, &[]).await;
    let script = format!(
        "fetch('{}/v1/cart/add', {{method: 'POST', body: '{{}}', headers: {{'Content-Type': 'application/json', 'Idempotency-Key': 'a'}}}})
            .then((response) => !!response.headers.get('Session-Token'), () => 'refused')",
        shop.edge.base
    );
    tokio::task::block_in_place(|| {
        let mut page = Page::open();
        let unlisted = origin.replace("127.0.0.1", "localhost");
        for (origin, expected) in [(&origin, json!(true)), (&unlisted, json!("refused"))] {
            page.visit(origin);
            page.wait("the front end", &format!("location.origin == '{origin}'"));
            assert_eq!(page.run(&script), expected);
        }
    });
    assert_eq!(shop.service.times("/v1/cart/add"), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn with_the_key_each_shopper_has_their_own_limits() {
    let direct = [
        "--max-guesses-per-address",
        "4",
        "--max-connections-per-client",
        "8",
    ];
    let behind_proxy = [&direct[..], &["--trusted-proxies", "127.0.0.1"]].concat();
    // A proxy of the shop appends the address of the front end.
    for (flags, appended) in [(&direct[..], ""), (&behind_proxy[..], ", 198.51.100.1")] {
        let shop = Shop::start(LISTED, flags).await;
        let from = |nth: u8, path: &str| shop.post(path, &format!("203.0.113.{nth}{appended}"));
        let keyed = |nth: u8, path: &str| from(nth, path).header("front-end-key", KEY);
        for nth in 0..10 {
            keyed(nth, COUPONS).await.expect(409);
        }
        keyed(10, COUPONS)
            .header("accept", "right")
            .await
            .expect(200);
        for _ in 0..4 {
            keyed(11, COUPONS).await.expect(409);
            from(12, COUPONS).await.expect(409);
        }
        keyed(11, COUPONS).await.expect(429);
        from(13, COUPONS).await.expect(429);

        // Each client keeps a connection of its own.
        let clients = [(); 12].map(|()| Client::new(&shop.edge.base));
        for client in &clients {
            let asked = client.get("/v1/shop").header("front-end-key", KEY);
            asked.await.expect(200);
        }

        // The services count unpaid orders and messages by this name.
        for path in ["/v1/orders/checkout", "/v1/sign-in/start"] {
            for nth in [1, 2, 1] {
                keyed(nth, path).await.expect(200);
            }
            let asked = shop.service.asked(path);
            assert_ne!(asked[0].header("client"), asked[1].header("client"));
            assert_eq!(asked[0].header("client"), asked[2].header("client"));
            assert_eq!(asked[0].header("front-end-key"), "");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_key_is_refused_even_if_the_cache_has_the_response() {
    let shop = Shop::start(LISTED, &[]).await;
    for path in ["/v1/products", "/v1/products/lamp"] {
        until("a hit", async || is_hit(&shop.edge.get(path).await)).await;
        let get = |key: &str| shop.edge.get(path).header("front-end-key", key);
        get(KEY).await.expect(200);
        get("old").await.expect(401).has("Front-End-Key");
        get("old").header("if-none-match", "*").await.expect(401);
    }
    let add = shop.post("/v1/cart/add", "203.0.113.1");
    add.header("front-end-key", "").await.expect(401);
    assert_eq!(shop.service.times("/v1/cart/add"), 0);
}
