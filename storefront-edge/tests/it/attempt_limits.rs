//! Wrong codes and postcodes count for who enters them, whoever owns the account or the order.

use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use http::{HeaderMap, StatusCode};
use serde_json::json;
use storefront_types::{Problem, ProblemType};
use tempfile::tempdir;

use crate::{
    purging::region::RegionRedis,
    scripted::{Asked, Edge, Scripted, catalog, eventually, plain},
    sessions::token,
};

const COUPONS: &str = "/v1/cart/coupons";
const INVOICE: &str = "/v1/orders/8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3e/invoice";
const VERIFY: &str = "/v1/sign-in/verify";

fn refused(problem: Problem) -> Response {
    let status = StatusCode::from_u16(problem.status).unwrap();
    (status, axum::Json(problem)).into_response()
}

/// Refuses every code and postcode, except in requests with `accept: right`.
async fn service(asked: Asked) -> Response {
    if asked.header("accept") == "right" {
        return plain(200, "{}");
    }
    let path = asked.path.split('?').next().unwrap();
    refused(match path {
        COUPONS => Problem::new(ProblemType::CouponRefused)
            .member("reason", json!({"kind": "unknown_code"})),
        VERIFY => Problem::new(ProblemType::WrongCode),
        _ => Problem::new(ProblemType::Forbidden).invalid_param("postal_code", "it is wrong"),
    })
}

struct Shop {
    edge: Edge,
    service: Scripted,
}

impl Shop {
    async fn start(more: &[&str]) -> Self {
        let service = Scripted::start(service).await;
        let accounts = service.address.clone();
        let flags = ["--trusted-proxies", "127.0.0.1", "--accounts", &accounts];
        let catalog = catalog(|_| async { plain(404, "") }).await;
        let edge = Edge::start(&catalog, &[&service], &[], &[&flags, more].concat()).await;
        Self { edge, service }
    }

    /// Sends a guess. Returns its status and headers.
    async fn guess(&self, path: &str, (address, session): (&str, &str)) -> (u16, HeaderMap) {
        self.send(path, (address, session), "wrong").await
    }

    async fn send(
        &self,
        path: &str,
        (address, session): (&str, &str),
        accept: &str,
    ) -> (u16, HeaderMap) {
        let url = format!("{}{path}", self.edge.base);
        let request = if path.starts_with(INVOICE) {
            self.edge.http.get(format!("{url}?token=x&postal_code=1"))
        } else {
            self.edge.http.post(url).body("{}")
        };
        let mut request = request
            .header("x-forwarded-for", address)
            .header("accept", accept);
        if !session.is_empty() {
            request = request.bearer_auth(session);
        }
        let response = request.send().await.unwrap();
        (response.status().as_u16(), response.headers().clone())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_has_ten_guesses_an_hour_of_each_kind() {
    let shop = Shop::start(&[]).await;
    let guest = token("eu");
    let browser = ("203.0.113.1", guest.as_str());
    for (path, status) in [(COUPONS, 409), (VERIFY, 403), (INVOICE, 403)] {
        // Right guesses and other answers take nothing.
        for _ in 0..20 {
            assert_eq!(shop.send(path, browser, "right").await.0, 200);
        }
        let asked = shop.service.times(path);
        // With many more requests, the limit for all requests of an address would answer.
        let guesses = join_all((0..30).map(|_| shop.guess(path, browser))).await;
        let answered = guesses.iter().filter(|(answer, _)| *answer == status);
        assert_eq!(answered.count(), 10, "{path}");
        assert_eq!(shop.service.times(path), asked + 10, "{path}");
        let (status, headers) = shop.guess(path, browser).await;
        assert_eq!(status, 429);
        let wait: u64 = headers["retry-after"].to_str().unwrap().parse().unwrap();
        assert!((300..=361).contains(&wait), "{path}: {wait}");
    }
    // The owner of the account or of the order is somebody else.
    let owner = token("eu");
    for address in ["203.0.113.1", "203.0.113.2"] {
        assert_eq!(shop.guess(INVOICE, (address, &owner)).await.0, 403);
        assert_eq!(shop.send(VERIFY, (address, &owner), "right").await.0, 200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_sessions_give_an_address_no_further_guesses() {
    let shop = Shop::start(&["--max-guesses-per-address", "40"]).await;
    let address = "203.0.113.1";
    let without_session = (address, "");
    let mut answered = 0;
    while shop.guess(VERIFY, without_session).await.0 == 403 {
        answered += 1;
    }
    assert_eq!(answered, 20, "the others are for browsers with a session");
    let mut answered = 0;
    for _ in 0..50 {
        let session = token("eu");
        let status = shop.guess(VERIFY, (address, &session)).await.0;
        answered += usize::from(status == 403);
    }
    assert_eq!(answered, 20);
    let other = token("eu");
    assert_eq!(shop.guess(VERIFY, ("203.0.113.2", &other)).await.0, 403);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_edges_of_a_region_count_together() {
    let folder = tempdir().unwrap();
    let redis = RegionRedis::start(&folder, "eu");
    let flags = ["--redis", &redis.url()];
    let one = Shop::start(&flags).await;
    let other = Shop::start(&flags).await;
    let guest = token("eu");
    let browser = ("203.0.113.1", guest.as_str());
    for _ in 0..10 {
        assert_eq!(one.guess(COUPONS, browser).await.0, 409);
    }
    eventually(async || other.guess(COUPONS, browser).await.0 == 429).await;
    assert!(other.service.times(COUPONS) < 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_says_how_long_to_wait() {
    let shop = Shop::start(&["--max-guesses", "1"]).await;
    let guest = token("eu");
    let enter = || {
        let request = shop
            .edge
            .http
            .post(format!("{}/cart/codes", shop.edge.base));
        let request = request
            .bearer_auth(&guest)
            .header("sec-fetch-site", "same-origin")
            .header("content-type", "application/x-www-form-urlencoded");
        request.body("code=SORRY-4711").send()
    };
    shop.service.answer(|asked: Asked| async move {
        if asked.path == COUPONS {
            return service(asked).await;
        }
        let price = json!({"amount": 4200, "currency": "USD"});
        let line = json!({"sku": "LAMP", "title": "Lamp", "quantity": 1, "unit_price": price});
        axum::Json(json!({"lines": [line], "total": price})).into_response()
    });
    assert_eq!(enter().await.unwrap().status(), 409);
    let page = enter().await.unwrap();
    assert_eq!(page.status(), 429);
    assert!(page.headers()["retry-after"].to_str().unwrap().len() == 4);
    let page = page.text().await.unwrap();
    assert!(page.contains("try again in 60 minutes"), "{page}");
}
