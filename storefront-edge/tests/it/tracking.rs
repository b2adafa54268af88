//! The page behind an order's link.

use std::{collections::HashMap, sync::Mutex};

use axum::{
    Json, Router,
    extract::Query,
    http::StatusCode,
    routing::{get, post},
};
use orders_api::paths;
use reqwest::redirect::Policy;
use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType};

use super::shop::Shop;

const ORDER: &str = "8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3e";

/// Lamps in the cart, which also has a pen. Only one test changes the cart.
static LAMPS: Mutex<u64> = Mutex::new(1);

fn line(sku: &str, quantity: u64, price: i64) -> Value {
    json!({"sku": sku, "title": format!("The {sku}"), "quantity": quantity, "unit_price": {"amount": price, "currency": "USD"}})
}

async fn cart() -> Json<Value> {
    Json(
        json!({"lines": [line("LAMP", *LAMPS.lock().unwrap(), 2_500), line("PEN", 1, 100)], "total": null}),
    )
}

/// The shop no longer sells the cup, and the hat has no price in the cart's currency.
async fn add(Json(request): Json<Value>) -> (StatusCode, Json<Value>) {
    let refused = |status, problem: Problem| (status, Json(json!(problem)));
    match request["sku"].as_str() {
        Some("CUP") => {
            let problem = Problem::new(ProblemType::UnknownSku);
            return refused(StatusCode::NOT_FOUND, problem);
        }
        Some("HAT") => {
            let problem = Problem::new(ProblemType::InvalidRequest);
            let problem = problem.member("reason", "other_currency");
            return refused(StatusCode::BAD_REQUEST, problem);
        }
        _ => *LAMPS.lock().unwrap() += request["quantity"].as_u64().unwrap(),
    }
    (StatusCode::OK, cart().await)
}

/// Answers like `orders`, which knows one token and one postcode.
async fn tracked(Query(query): Query<HashMap<String, String>>) -> (StatusCode, Json<Value>) {
    let money = |amount: i64| json!({"amount": amount, "currency": "USD"});
    let parcel = json!({"number": 1, "carrier": "DHL", "tracking": "JD01", "lines": [], "shipped_at": "2026-11-21T15:00:00Z"});
    let mut tracked = json!({"number": "7K2M9-4XQ0D", "status": "shipped", "parcels": [parcel]});
    if query["token"] != "right" {
        return (
            StatusCode::NOT_FOUND,
            Json(json!({"type": "about:blank", "title": "x", "status": 404})),
        );
    }
    match query.get("postal_code").map(String::as_str) {
        None => {}
        Some("10 115") => {
            let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
            tracked["order"] = json!({
                "id": ORDER, "number": "7K2M9-4XQ0D", "status": "shipped", "placed_at": "2026-11-20T15:00:00Z",
                "lines": [line("CUP", 1, 2_500), line("HAT", 1, 2_500), line("LAMP", 3, 2_000)],
                "discounts": [], "shipping": money(0), "shipping_method": "standard", "tax": money(319), "tax_included": true,
                "total": money(2_000), "delivery_address": address,
                "parcels": [{"number": 1, "carrier": "DHL", "lines": [{"sku": "CUP", "quantity": 1}], "shipped_at": "2026-11-21T15:00:00Z"}],
                "returns": [{"number": 1, "lines": [], "state": "requested"}], "return_address": "Lamps Ltd\n1 Shop Road",
            });
        }
        Some(_) => {
            return (
                StatusCode::FORBIDDEN,
                Json(json!({"type": "about:blank", "title": "x", "status": 403})),
            );
        }
    }
    (StatusCode::OK, Json(tracked))
}

async fn invoice(Query(query): Query<HashMap<String, String>>) -> (StatusCode, &'static str) {
    match query["postal_code"].as_str() {
        "10 115" => (StatusCode::OK, "invoice for Ada"),
        _ => (StatusCode::FORBIDDEN, ""),
    }
}

async fn cancel(Query(query): Query<HashMap<String, String>>) -> (StatusCode, Json<Value>) {
    let (status, _) = invoice(Query(query)).await;
    (status, Json(json!({})))
}

async fn start() -> Shop {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("eu={}", listener.local_addr().unwrap());
    let routes = Router::new()
        .route(paths::TRACK, get(tracked))
        .route(paths::CART, get(cart));
    let routes = routes
        .route(paths::INVOICE, get(invoice))
        .route(paths::CANCEL, post(cancel))
        .route(paths::RETURNS, post(async || StatusCode::BAD_REQUEST))
        .route(paths::CART_ADD, post(add));
    tokio::spawn(async move { axum::serve(listener, routes).await });
    Shop::start("eu=127.0.0.1:9", &["--orders", &address]).await
}

/// A browser without the shopper's session.
struct Browser {
    http: reqwest::Client,
    base: String,
    /// The proof, as the cookie of the last response.
    proof: Mutex<String>,
}

struct Page {
    status: u16,
    /// Where the browser is after all redirects.
    address: String,
    text: String,
}

impl Browser {
    fn new(shop: &Shop) -> Self {
        let http = reqwest::Client::builder().redirect(Policy::none());
        Self {
            http: http.build().unwrap(),
            base: shop.base.clone(),
            proof: Mutex::default(),
        }
    }

    async fn send(&self, request: reqwest::RequestBuilder) -> Page {
        let mut request = request;
        loop {
            let proof = self.proof.lock().unwrap().clone();
            let response = request
                .header("cookie", &proof)
                .header("sec-fetch-site", "same-origin")
                .header("accept", "text/html")
                .send()
                .await
                .unwrap();
            let set = response.headers().get_all("set-cookie");
            let set = set.iter().map(|cookie| cookie.to_str().unwrap());
            for cookie in set.filter(|cookie| cookie.starts_with("order-")) {
                assert!(cookie.contains("; HttpOnly; SameSite=Lax"), "{cookie}");
                let pair = cookie.split(';').next().unwrap();
                pair.clone_into(&mut self.proof.lock().unwrap());
            }
            if let Some(target) = response.headers().get("location") {
                let target = format!("{}{}", self.base, target.to_str().unwrap());
                request = self.http.get(target);
                continue;
            }
            return Page {
                status: response.status().as_u16(),
                address: response.url().to_string(),
                text: response.text().await.unwrap(),
            };
        }
    }

    async fn open(&self, path: &str) -> Page {
        self.send(self.http.get(format!("{}{path}", self.base)))
            .await
    }

    async fn submit(&self, path: &str, fields: &[(&str, &str)]) -> Page {
        let request = self.http.post(format!("{}{path}", self.base));
        self.send(request.form(fields)).await
    }
}

fn track() -> String {
    format!("/orders/{ORDER}/track")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_enters_the_postcode_and_the_address_of_the_page_reveals_nothing() {
    let shop = start().await;
    let browser = Browser::new(&shop);
    let clean = format!("{}{}", shop.base, track());

    let page = browser.open(&format!("{}?token=right", track())).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.address, clean);
    assert!(page.text.contains("JD01"), "{}", page.text);
    assert!(page.text.contains("name=\"postal_code\""));
    assert!(!page.text.contains("Ada"));

    let page = browser.submit(&track(), &[("postal_code", "1")]).await;
    assert_eq!(page.status, 403);
    assert!(page.text.contains("JD01"));
    assert!(page.text.contains("aria-invalid"));

    let page = browser.submit(&track(), &[("postal_code", "10 115")]).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.address, clean);
    assert!(page.text.contains("Ada"), "{}", page.text);
    assert!(page.text.contains("1 Shop Road"), "{}", page.text);
    for proof in ["right", "10 115", "10+115", "10%20115"] {
        assert!(!page.text.contains(proof), "the page contains {proof}");
    }

    let invoice = format!("{}/invoice", track());
    assert!(page.text.contains(&format!("href=\"{invoice}\"")));
    assert_eq!(browser.open(&invoice).await.text, "invoice for Ada");
    let canceled = format!("/orders/{ORDER}/cancel");
    let page = browser.submit(&canceled, &[("link", "1")]).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.address, clean);

    // The mail again, and another browser that gets the address of the page.
    let page = browser.open(&format!("{}?token=right", track())).await;
    assert!(page.text.contains("Ada"));
    let other = Browser::new(&shop);
    let page = other.open(&track()).await;
    assert_eq!(page.status, 404);
    assert!(page.text.contains("open the link in our email again"));
    assert_eq!(other.open(&invoice).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_return_keeps_its_reason() {
    let shop = start().await;
    let browser = Browser::new(&shop);
    let link = format!("{}?token=right&postal_code=10+115", track());
    browser.open(&link).await;
    let fields = [("link", "1"), ("units.CUP", "0"), ("reason", "It leaks")];
    let path = format!("/orders/{ORDER}/returns");
    let page = browser.submit(&path, &fields).await.text;
    assert!(page.contains("choose at least one product"), "{page}");
    assert!(page.contains("id=\"return\" open"), "{page}");
    assert!(page.contains("value=\"It leaks\""), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn addresses_of_the_first_release_lead_to_clean_ones() {
    let shop = start().await;
    let clean = format!("{}{}", shop.base, track());
    let browser = Browser::new(&shop);
    let old = format!("{}?token=right&postal_code=10+115", track());
    let page = browser.open(&old).await;
    assert_eq!(page.address, clean);
    assert!(page.text.contains("Ada"), "{}", page.text);

    let browser = Browser::new(&shop);
    let old = format!("{}?token=right&postal_code=1", track());
    let page = browser.open(&old).await;
    assert_eq!(page.status, 403);
    assert_eq!(page.address, clean);
    let page = browser.open(&track()).await;
    assert_eq!(page.status, 200, "each view repeats the wrong guess");

    let page = Browser::new(&shop)
        .open(&format!("{}?token=wrong", track()))
        .await;
    assert_eq!(page.status, 404);

    let fields = [("token", "right"), ("postal_code", "10 115")];
    let page = Browser::new(&shop)
        .submit(&format!("/orders/{ORDER}/cancel"), &fields)
        .await;
    assert_eq!(page.address, clean);
    assert!(page.text.contains("Ada"), "{}", page.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_puts_the_goods_of_an_order_into_the_cart_again() {
    let shop = start().await;
    let browser = Browser::new(&shop);
    let proof = "token=right&postal_code=10+115";
    let page = browser.open(&format!("{}?{proof}", track())).await.text;
    assert!(page.contains("action=\"/cart/again\""), "{page}");
    assert!(page.contains(&format!("name=\"order\" value=\"{ORDER}\"")));
    // The second time, the cart has everything.
    for _ in 0..2 {
        let fields = [("link", "1"), ("order", ORDER)];
        let page = browser.submit("/cart/again", &fields).await;
        assert_eq!(page.status, 200);
        for words in [
            "no longer sell The CUP",
            "could not add The HAT",
            "The LAMP now costs $25.00 instead of $20.00",
        ] {
            assert!(page.text.contains(words), "{words}: {}", page.text);
        }
        assert_eq!(*LAMPS.lock().unwrap(), 3);
    }
}
