//! The settings for own front ends and scripts.

use serde_json::json;

use super::shop::Shop;

const PAGE: &str = "/settings/front-end";

#[tokio::test]
async fn staff_edit_the_origins_and_nothing_else_of_the_shop() {
    let profile = json!({"name": "Shed", "script_origins": ["https://stats.example"]});
    let shop = Shop::start(&[("GET shop", 200, profile)]).await;
    let page = shop.open(PAGE).await;
    page.has("stats.example</textarea>");
    let typed = [
        (
            "front_end_origins:lines",
            "https://a.example\nhttps://b.example",
        ),
        ("script_origins:lines", ""),
    ];
    let saved = shop.submit_on(&page, "/do/shop", &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let expected = json!({"front_end_origins": ["https://a.example", "https://b.example"], "script_origins": []});
    assert_eq!(shop.got("PATCH shop").unwrap(), expected);
}

#[tokio::test]
async fn staff_see_a_new_server_key() {
    let key = json!({"secret": "fek_123"});
    let shop = Shop::start(&[("POST shop/front-end-key", 201, key)]).await;
    let shown = shop.submit(PAGE, "/do/shop/front-end-key", &[]).await;
    shown.has("fek_123");
    shown.has(PAGE);
}
