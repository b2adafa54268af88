//! What staff and shoppers do in a stored shop.

use deploy_api::ProcessKind::{self, Orders};
use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::{
    running::{Running, eventually},
    shop::{Api, address},
};

pub(super) fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

pub(super) fn id(object: &Value) -> String {
    let id = object["id"].as_str();
    id.unwrap_or_else(|| panic!("no id: {object}")).to_owned()
}

pub(super) fn admin(
    running: &Running,
    service: ProcessKind,
    method: Method,
    path: &str,
) -> RequestBuilder {
    let address = &running.topology().http_of(service)[0];
    Client::new()
        .request(method, format!("http://{address}/admin/v1/{path}"))
        .bearer_auth(running.staff_token())
        .header("idempotency-key", Uuid::new_v4().to_string())
}

pub(super) async fn body(request: RequestBuilder) -> Value {
    request.send().await.unwrap().json().await.unwrap()
}

/// Retries until the request succeeds, because services learn of each other's changes with a delay.
pub(super) async fn accepted(request: RequestBuilder) -> Value {
    eventually("the shop to accept a request", async || {
        let answer = request.try_clone().unwrap().send().await.unwrap();
        if answer.status().is_success() {
            return Some(answer.json().await.unwrap_or_default());
        }
        let path = answer.url().path().to_owned();
        eprintln!("{path}: {}", answer.text().await.unwrap());
        None
    })
    .await
}

pub(super) async fn get(running: &Running, path: &str) -> Value {
    body(admin(running, Orders, Method::GET, path)).await
}

pub(super) async fn post(running: &Running, path: &str, content: Value) -> Value {
    accepted(admin(running, Orders, Method::POST, path).json(&content)).await
}

pub(super) async fn fill_cart(api: &Api, shopper: &str, skus: &[&str]) {
    for sku in skus {
        let line = json!({"sku": sku, "quantity": 1});
        accepted(api.post(0, "/v1/cart/add", shopper, &line)).await;
    }
}

pub(super) async fn buy(api: &Api, shopper: &str, mut checkout: Value) -> String {
    checkout["delivery_address"] = address("Berlin");
    let request = api.post(0, "/v1/orders/checkout", shopper, &checkout);
    id(&accepted(request.header("idempotency-key", Uuid::new_v4().to_string())).await)
}

pub(super) async fn wait_until_paid(running: &Running, order: &str) {
    eventually("the payment", async || {
        (get(running, &format!("orders/{order}")).await["is_paid"] == true).then_some(())
    })
    .await;
}

/// Buys the cart, and returns the id of the paid order.
pub(super) async fn buy_by_card(running: &Running, shopper: &str) -> String {
    let card = json!({"payment_method": "pm_card_visa"});
    let order = buy(&Api::new(running), shopper, card).await;
    wait_until_paid(running, &order).await;
    order
}
