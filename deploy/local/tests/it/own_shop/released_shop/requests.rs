//! What staff and shoppers do in a stored shop.

use deploy_api::ProcessKind::Orders;
use serde_json::{Value, json};
use test_support::{Request, Shopper, eventually, until};
use uuid::Uuid;

use crate::{running::Running, shop::if_success};

pub(super) fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

pub(super) fn id(object: &Value) -> String {
    let id = object["id"].as_str();
    id.unwrap_or_else(|| panic!("no id: {object}")).to_owned()
}

/// Retries until the request succeeds, because services learn of each other's changes with a delay.
pub(super) async fn accepted(request: impl Fn() -> Request) -> Value {
    let reply = eventually("the shop to accept a request", async || {
        if_success(request()).await
    });
    reply.await.json()
}

/// Like [`accepted`], with one new key for all attempts.
pub(super) async fn once(request: impl Fn() -> Request) -> Value {
    let key = Uuid::new_v4();
    accepted(|| request().key(key)).await
}

pub(super) async fn get(running: &Running, path: &str) -> Value {
    running.staff(Orders).get(path).await.json()
}

pub(super) async fn post(running: &Running, path: &str, content: Value) -> Value {
    once(|| running.staff(Orders).post(path, &content)).await
}

pub(super) async fn buy(shopper: &Shopper, checkout: Value) -> String {
    id(&once(|| shopper.checkout(checkout.clone())).await)
}

pub(super) async fn wait_until_paid(running: &Running, order: &str) {
    until("the payment", async || {
        get(running, &format!("orders/{order}")).await["is_paid"] == true
    })
    .await;
}

/// Buys the cart, and returns the id of the paid order.
pub(super) async fn buy_by_card(running: &Running, shopper: &Shopper) -> String {
    let card = json!({"payment_method": "pm_card_visa"});
    let order = buy(shopper, card).await;
    wait_until_paid(running, &order).await;
    order
}
