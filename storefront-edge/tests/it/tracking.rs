//! The page behind an order's link.

use std::{collections::HashMap, sync::Mutex};

use axum::{
    Json, Router,
    extract::Query,
    http::StatusCode,
    routing::{get, post},
};
use orders_api::paths;
use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType};
use test_support::{Client, Reply, Request};

use super::{scripted::serve, shop::Shop};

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
    let routes = Router::new()
        .route(paths::TRACK, get(tracked))
        .route(paths::CART, get(cart));
    let routes = routes
        .route(paths::INVOICE, get(invoice))
        .route(paths::CANCEL, post(cancel))
        .route(paths::RETURNS, post(async || StatusCode::BAD_REQUEST))
        .route(paths::CART_ADD, post(add));
    let address = format!("eu={}", serve(routes).await);
    Shop::start("eu=127.0.0.1:9", &["--orders", &address]).await
}

/// A browser without the shopper's session.
fn stranger(shop: &Shop) -> Client {
    Client::browser(&shop.base)
        .with_header("sec-fetch-site", "same-origin")
        .with_header("accept", "text/html")
}

/// Follows redirects, and checks each cookie with a proof on the way.
async fn visit(browser: &Client, mut request: Request) -> Reply {
    loop {
        let reply = request.await;
        let set = reply.headers.get_all("set-cookie");
        let set = set.iter().map(|cookie| cookie.to_str().unwrap());
        for cookie in set.filter(|cookie| cookie.starts_with("order-")) {
            assert!(cookie.contains("; HttpOnly; SameSite=Lax"), "{cookie}");
        }
        if reply.location().is_empty() {
            return reply;
        }
        request = browser.get(reply.location());
    }
}

async fn open(browser: &Client, path: &str) -> Reply {
    visit(browser, browser.get(path)).await
}

async fn submit(browser: &Client, path: &str, fields: &[(&str, &str)]) -> Reply {
    visit(browser, browser.form(path, fields)).await
}

fn track() -> String {
    format!("/orders/{ORDER}/track")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_enters_the_postcode_and_the_address_of_the_page_reveals_nothing() {
    let shop = start().await;
    let browser = stranger(&shop);
    let clean = shop.url(&track());

    let page = open(&browser, &format!("{}?token=right", track())).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.url.as_str(), clean);
    page.has("JD01");
    page.has("name=\"postal_code\"");
    assert!(!page.text.contains("Ada"));

    let page = submit(&browser, &track(), &[("postal_code", "1")]).await;
    assert_eq!(page.status, 403);
    page.has("JD01");
    page.has("aria-invalid");

    let page = submit(&browser, &track(), &[("postal_code", "10 115")]).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.url.as_str(), clean);
    page.has("Ada");
    page.has("1 Shop Road");
    for proof in ["right", "10 115", "10+115", "10%20115"] {
        assert!(!page.text.contains(proof), "the page contains {proof}");
    }

    let invoice = format!("{}/invoice", track());
    page.has(&format!("href=\"{invoice}\""));
    assert_eq!(open(&browser, &invoice).await.text, "invoice for Ada");
    let canceled = format!("/orders/{ORDER}/cancel");
    let page = submit(&browser, &canceled, &[("link", "1")]).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.url.as_str(), clean);

    // The mail again, and another browser that gets the address of the page.
    let page = open(&browser, &format!("{}?token=right", track())).await;
    page.has("Ada");
    let other = stranger(&shop);
    let page = open(&other, &track()).await.expect(404);
    page.has("open the link in our email again");
    assert_eq!(open(&other, &invoice).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_return_keeps_its_reason() {
    let shop = start().await;
    let browser = stranger(&shop);
    let link = format!("{}?token=right&postal_code=10+115", track());
    open(&browser, &link).await;
    let fields = [("link", "1"), ("units.CUP", "0"), ("reason", "It leaks")];
    let path = format!("/orders/{ORDER}/returns");
    let page = submit(&browser, &path, &fields).await;
    page.has("choose at least one product");
    page.has("id=\"return\" open");
    page.has("value=\"It leaks\"");
}

#[tokio::test(flavor = "multi_thread")]
async fn urls_with_the_proof_lead_to_clean_ones() {
    let shop = start().await;
    let clean = shop.url(&track());
    let browser = stranger(&shop);
    let old = format!("{}?token=right&postal_code=10+115", track());
    let page = open(&browser, &old).await;
    assert_eq!(page.url.as_str(), clean);
    page.has("Ada");

    let browser = stranger(&shop);
    let old = format!("{}?token=right&postal_code=1", track());
    let page = open(&browser, &old).await.expect(403);
    assert_eq!(page.url.as_str(), clean);
    let page = open(&browser, &track()).await;
    assert_eq!(page.status, 200, "each view repeats the wrong guess");

    let page = open(&stranger(&shop), &format!("{}?token=wrong", track())).await;
    assert_eq!(page.status, 404);

    let fields = [("token", "right"), ("postal_code", "10 115")];
    let page = submit(
        &stranger(&shop),
        &format!("/orders/{ORDER}/cancel"),
        &fields,
    )
    .await;
    assert_eq!(page.url.as_str(), clean);
    page.has("Ada");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_puts_the_goods_of_an_order_into_the_cart_again() {
    let shop = start().await;
    let browser = stranger(&shop);
    let proof = "token=right&postal_code=10+115";
    let page = open(&browser, &format!("{}?{proof}", track())).await.text;
    assert!(page.contains("action=\"/cart/again\""), "{page}");
    assert!(page.contains(&format!("name=\"order\" value=\"{ORDER}\"")));
    // The second time, the cart has everything.
    for _ in 0..2 {
        let fields = [("link", "1"), ("order", ORDER)];
        let page = submit(&browser, "/cart/again", &fields).await.expect(200);
        for words in [
            "no longer sell The CUP",
            "could not add The HAT",
            "The LAMP now costs $25.00 instead of $20.00",
        ] {
            page.has(words);
        }
        assert_eq!(*LAMPS.lock().unwrap(), 3);
    }
}
