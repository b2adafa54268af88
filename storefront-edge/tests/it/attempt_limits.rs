//! Wrong codes and postcodes count for who enters them, whoever owns the account or the order.

use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use http::{Method, StatusCode};
use serde_json::json;
use storefront_types::{Problem, ProblemType};
use tempfile::tempdir;
use test_support::{Request, until};

use crate::{
    purging::region::RegionRedis,
    scripted::{Asked, Edge, Scripted, catalog, plain},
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

    /// Sends a wrong guess.
    fn guess(&self, path: &str, (address, session): (&str, &str)) -> Request {
        let browser = self.edge.with_token(session);
        let request = if path.starts_with(INVOICE) {
            browser.get(&format!("{path}?token=x&postal_code=1"))
        } else {
            browser.request(Method::POST, path).body("{}")
        };
        request.header("x-forwarded-for", address)
    }

    fn guess_right(&self, path: &str, browser: (&str, &str)) -> Request {
        self.guess(path, browser).header("accept", "right")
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
            assert_eq!(shop.guess_right(path, browser).await.status, 200);
        }
        let asked = shop.service.times(path);
        // With many more requests, the limit for all requests of an address would answer.
        let guesses = join_all((0..30).map(|_| shop.guess(path, browser).into_future())).await;
        let answered = guesses.iter().filter(|answer| answer.status == status);
        assert_eq!(answered.count(), 10, "{path}");
        assert_eq!(shop.service.times(path), asked + 10, "{path}");
        let refused = shop.guess(path, browser).await.expect(429);
        let wait: u64 = refused.header("retry-after").parse().unwrap();
        assert!((300..=361).contains(&wait), "{path}: {wait}");
    }
    // The owner of the account or of the order is somebody else.
    let owner = token("eu");
    for address in ["203.0.113.1", "203.0.113.2"] {
        assert_eq!(shop.guess(INVOICE, (address, &owner)).await.status, 403);
        assert_eq!(
            shop.guess_right(VERIFY, (address, &owner)).await.status,
            200
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_sessions_give_an_address_no_further_guesses() {
    let shop = Shop::start(&["--max-guesses-per-address", "40"]).await;
    let address = "203.0.113.1";
    let without_session = (address, "");
    let mut answered = 0;
    while shop.guess(VERIFY, without_session).await.status == 403 {
        answered += 1;
    }
    assert_eq!(answered, 20, "the others are for browsers with a session");
    let mut answered = 0;
    for _ in 0..50 {
        let session = token("eu");
        let status = shop.guess(VERIFY, (address, &session)).await.status;
        answered += usize::from(status == 403);
    }
    assert_eq!(answered, 20);
    let other = token("eu");
    assert_eq!(
        shop.guess(VERIFY, ("203.0.113.2", &other)).await.status,
        403
    );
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
        assert_eq!(one.guess(COUPONS, browser).await.status, 409);
    }
    until("the shared count", async || {
        other.guess(COUPONS, browser).await.status == 429
    })
    .await;
    assert!(other.service.times(COUPONS) < 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_says_how_long_to_wait() {
    let shop = Shop::start(&["--max-guesses", "1"]).await;
    let guest = token("eu");
    let browser = shop.edge.with_token(guest);
    let enter = || browser.encoded_form("/cart/codes", "code=SORRY-4711");
    shop.service.answer(|asked: Asked| async move {
        if asked.path == COUPONS {
            return service(asked).await;
        }
        let price = json!({"amount": 4200, "currency": "USD"});
        let line = json!({"sku": "LAMP", "title": "Lamp", "quantity": 1, "unit_price": price});
        axum::Json(json!({"lines": [line], "total": price})).into_response()
    });
    assert_eq!(enter().await.status, 409);
    let page = enter().await.expect(429);
    assert!(page.header("retry-after").len() == 4);
    page.has("try again in 60 minutes");
}
