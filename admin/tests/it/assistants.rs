//! The settings for assistants.

use serde_json::{Value, json};

use super::shop::Shop;

const PAGE: &str = "/settings/assistants";

fn settings() -> Value {
    json!({
        "is_on": false, "checkouts_without_proof": false, "hidden_tags": ["adults"], "has_feed": true,
        "feed_key": "5e", "feed_url": "https://shop.example/feeds/5e/google.xml", "version": 4,
        "platforms": {"google": {"profile": "https://platform.example/profile", "key_hash": ""}},
    })
}

#[tokio::test]
async fn staff_switch_assistants_on_and_see_the_address_of_the_feed() {
    let shop = Shop::start(&[("GET assistants", 200, settings())]).await;
    let page = shop.open(PAGE).await;
    page.has("google.xml");
    let typed = [
        ("is_on:flag", "on"),
        ("hidden_tags:lines", "adults\nknives"),
    ];
    let saved = shop.submit_on(&page, "/do/assistants", &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let sent = shop.got("PATCH assistants").unwrap();
    assert_eq!(sent["is_on"], true);
    assert_eq!(sent["checkouts_without_proof"], false);
    assert_eq!(sent["has_feed"], true);
    assert_eq!(sent["hidden_tags"], json!(["adults", "knives"]));
}

#[tokio::test]
async fn staff_see_a_new_key_of_a_platform() {
    let key = json!({"platform": "google", "secret": "ucp_123"});
    let answers = [
        ("GET assistants", 200, settings()),
        ("POST assistants/platforms/google/key", 201, key),
    ];
    let shop = Shop::start(&answers).await;
    let form = "/do/assistants/platforms/google/key";
    let shown = shop.submit(PAGE, form, &[]).await;
    shown.has("ucp_123");
    shown.has(PAGE);
}
