//! The pages of a cart and an order with goods of the shop and of a seller.

use axum::{
    Json, Router,
    http::StatusCode,
    routing::{get, post},
};
use orders_api::paths;
use serde_json::{Value, json};
use test_support::{Client, Reply, Request};

use super::{buying::CART, scripted::serve, sessions::token, shop::Shop};

const OIL: &str = "seller:oilmill:OIL";
const FORM: &str = "contact=ann@example.org&name=Ann&line1=Street+1&city=Oslo&postal_code=1&shipping_method=standard";

fn dollars(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

/// Has the fields of a cart, a quote and an order.
fn priced(method: &str) -> Value {
    let line = |sku: &str, title: &str| json!({"sku": sku, "title": title, "quantity": 1, "unit_price": dollars(1_000), "amount": dollars(1_000)});
    let shipping = if method == "oilmill_express" {
        900
    } else {
        500
    };
    let own = json!([{"id": "standard", "price": dollars(0)}]);
    let days = json!({"from": 1, "to": 2});
    let parts = json!([
        {"skus": ["LAMP-S"], "shipping": dollars(0), "shipping_method": "standard", "shipping_methods": own, "total": dollars(1_000)},
        {"seller": "oilmill", "name": "Oil <Mill>", "skus": [OIL], "shipping": dollars(shipping), "shipping_method": method,
            "shipping_methods": [{"id": "oilmill_post", "price": dollars(500), "days": days}, {"id": "oilmill_express", "price": dollars(900)}],
            "total": dollars(1_000 + shipping), "days": days, "status": "partly_shipped", "due_at": "2026-12-23T12:00:00Z",
            "return_address": "Mill Lane 1"},
    ]);
    json!({
        "id": CART, "cart_id": CART, "quote_id": method, "valid_until": "2030-01-01T00:00:00Z",
        "lines": [line("LAMP-S", "Lamp"), line(OIL, "Olive oil")], "discounts": [], "shipping_methods": own,
        "shipping": dollars(shipping), "shipping_method": "standard", "tax": dollars(0), "tax_included": true,
        "total": dollars(2_000 + shipping), "to_pay": dollars(2_000 + shipping),
        "parts": parts,
        "status": "partly_shipped", "placed_at": "2026-12-21T12:00:00Z",
        "delivery_address": {"name": "Ann", "line1": "Street 1", "city": "Oslo", "postal_code": "1", "country": "NO"},
        "parcels": [{"number": 1, "carrier": "DHL", "lines": [{"sku": OIL, "quantity": 1}], "shipped_at": "2026-12-22T12:00:00Z"}],
    })
}

/// The seller does not deliver to `AQ`.
async fn quote(Json(request): Json<Value>) -> (StatusCode, Json<Value>) {
    if request["delivery_address"]["country"] == "AQ" {
        let problem = json!({
            "type": "https://storefront.example/problems/invalid-request", "title": "x", "status": 400,
            "invalid_params": [{"name": "delivery_address", "reason": "x"}],
            "parts": [{"seller": "oilmill", "name": "Oil <Mill>", "skus": [OIL]}],
        });
        return (StatusCode::BAD_REQUEST, Json(problem));
    }
    let method = request["seller_methods"]["oilmill"].as_str();
    (
        StatusCode::OK,
        Json(priced(method.unwrap_or("oilmill_post"))),
    )
}

async fn start() -> Shop {
    let usual = || async { Json(priced("oilmill_post")) };
    let routes = Router::new()
        .route(paths::CART, get(usual))
        .route(paths::ORDER, get(usual))
        .route(paths::CHECKOUT, post(usual))
        .route(paths::QUOTE, post(quote));
    let address = format!("eu={}", serve(routes).await);
    Shop::start("eu=127.0.0.1:9", &["--orders", &address]).await
}

fn guest(shop: &Shop) -> Client {
    Client::new(&shop.base).with_cookie("session", token("eu"))
}

fn submit(shop: &Shop, path: &str, fields: &str) -> Request {
    guest(shop).encoded_form(path, &format!("{FORM}&{fields}"))
}

fn has(page: &Reply, parts: &[&str]) {
    // Fluent puts marks of direction around values.
    let html = page.text.replace(['\u{2068}', '\u{2069}'], "");
    for part in parts {
        assert!(html.contains(part), "{part}: {html}");
    }
}

#[tokio::test]
async fn the_cart_and_the_order_say_who_sells_and_where_goods_go_back() {
    let shop = start().await;
    let contract = "Your contract is with Oil &lt;Mill&gt;.";
    has(
        &guest(&shop).get("/cart").await,
        &[contract, "href=\"/sellers/oilmill\"", "Olive oil"],
    );
    let order = guest(&shop).get(&format!("/orders/{CART}")).await;
    has(
        &order,
        &[
            contract,
            "Expected by Dec 23, 2026",
            "Mill Lane 1",
            "<p><b><bdi>Oil &lt;Mill&gt;</bdi></b></p><label",
        ],
    );
}

#[tokio::test]
async fn the_shopper_chooses_the_delivery_of_each_seller() {
    let shop = start().await;
    let page = submit(&shop, "/checkout/update", "country=NO").await;
    let quoted = "name=\"quoted_method\" value=\"standard oilmill:oilmill_post\"";
    has(
        &page,
        &[
            "name=\"method.oilmill\" value=\"oilmill_post\" checked",
            "<b>Express</b>",
            quoted,
        ],
    );

    // Without a script, the page has not shown the price of the other method yet.
    let seen = format!(
        "country=NO&cart_id={CART}&quote_id=oilmill_post&quoted_method=standard+oilmill:oilmill_post"
    );
    let other = format!("{seen}&method.oilmill=oilmill_express");
    let page = submit(&shop, "/checkout", &other).await.expect(409);
    has(&page, &["value=\"oilmill_express\" checked", "$29.00"]);
    // A merchant's own page may have no fields for sellers.
    for fields in [format!("{seen}&method.oilmill=oilmill_post"), seen] {
        assert_eq!(
            submit(&shop, "/checkout", &fields).await.status,
            303,
            "{fields}"
        );
    }

    let page = submit(
        &shop,
        "/checkout/update",
        "country=AQ&method.oilmill=oilmill_post",
    )
    .await;
    has(&page, &["Oil &lt;Mill&gt; does not ship to this address."]);
}
