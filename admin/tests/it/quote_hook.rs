//! The settings of the quote hook.

use serde_json::{Value, json};

use super::shop::Shop;

const PAGE: &str = "/settings/quote-hook";

#[tokio::test]
async fn staff_switch_the_hook_off_and_see_a_new_secret() {
    let hook = json!({"url": "https://rates.example/", "timeout_ms": 900, "on_failure": "refuse", "version": 4});
    let secret = json!({"secret": "whsec_123"});
    let answers = [
        ("GET quote-hook", 200, hook),
        ("POST quote-hook/secret", 200, secret),
    ];
    let shop = Shop::start(&answers).await;
    let saved = shop.submit(PAGE, "/do/quote-hook", &[("url", "")]).await;
    saved.expect(303);
    let sent = shop.got("PATCH quote-hook").unwrap();
    assert_eq!(sent.get("url"), Some(&Value::Null));
    assert_eq!(sent["timeout_ms"], 900);
    assert_eq!(sent["on_failure"], "refuse");

    let shown = shop.submit(PAGE, "/do/quote-hook/secret", &[]).await;
    shown.has("whsec_123");
    shown.has(PAGE);
}

#[tokio::test]
async fn an_order_by_phone_offers_the_methods_of_the_hook() {
    let quote =
        json!({"rates_source": "hook", "shipping_methods": [{"id": "express", "name": "Express"}]});
    let shop = Shop::start(&[("POST orders", 200, quote)]).await;
    let question = vec![("only_price:flag".to_owned(), "true".to_owned())];
    let shown = shop.post("/do/orders", question).await.expect(200).json();
    assert_eq!(shown["quote"]["methods"][0]["id"], "express");
}
