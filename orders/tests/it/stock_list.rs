//! The lists of stock for staff.

use reqwest::Method;
use serde_json::{Value, json};
use test_support::ServiceProcess;
use uuid::Uuid;

use super::running::{Running, TOKEN, answer};

async fn ask(
    running: &Running,
    orders: &ServiceProcess,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> Value {
    let url = format!("{}/admin/v1/stock{path}", orders.url());
    let mut request = running.http.request(method, url).bearer_auth(&*TOKEN);
    if let Some(body) = body {
        let key = Uuid::new_v4().to_string();
        request = request.header("idempotency-key", key).json(&body);
    }
    let (status, body) = answer(request).await;
    assert_eq!(status, 200, "{path}: {body}");
    body
}

fn skus(page: &Value) -> Vec<&str> {
    let items = page["items"].as_array().unwrap().iter();
    items.map(|item| item["sku"].as_str().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn coupons_and_gift_cards_make_no_empty_pages() {
    let running = Running::start().await;
    let others = ["coupon", "giftcard"].map(|kind| (0..5).map(move |nth| format!("{kind}:{nth}")));
    let goods = ["bowl", "desk", "lamp", "mug"].map(str::to_owned);
    for sku in others.into_iter().flatten().chain(goods) {
        running.receive(&sku, "eu-1", 1).await;
    }
    let orders = running.orders(None, &[]).await;
    let first = ask(&running, &orders, Method::GET, "?limit=2", None).await;
    assert_eq!(skus(&first), ["bowl", "desk"]);
    let next = format!("?limit=2&cursor={}", first["next_cursor"].as_str().unwrap());
    let second = ask(&running, &orders, Method::GET, &next, None).await;
    assert_eq!(skus(&second), ["lamp", "mug"]);
    assert_eq!(second["next_cursor"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_count_changes_the_list_of_low_stock_at_once() {
    let (running, orders) = Running::with_stock().await;
    let point = Some(json!({"reorder_point": 10}));
    ask(&running, &orders, Method::PATCH, "/MUG", point).await;
    for (units, low) in [(3, vec!["MUG"]), (30, vec![])] {
        let counts = json!({"location": "eu-1", "on_hand": {"LAMP": units, "MUG": units}});
        ask(&running, &orders, Method::POST, "/counts", Some(counts)).await;
        let list = ask(&running, &orders, Method::GET, "?low=true", None).await;
        assert_eq!(skus(&list), low);
    }
}
