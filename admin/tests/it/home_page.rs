//! Staff arrange the home page, and get the addresses for the newsletter.

use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn staff_move_add_and_remove_blocks() {
    let care = json!({"kind": "columns", "title": {"en": "Care"}, "parts": [{"title": {"en": "Wool"}}, {"title": {"en": "Oak"}}]});
    let blocks = json!([{"kind": "banner"}, care, {"kind": "products", "collection": "sale"}]);
    let shop = Shop::start(&[
        (
            "GET shop",
            200,
            json!({"name": "Lamps", "languages": ["en"]}),
        ),
        ("GET shop/home-page", 200, json!({"blocks": blocks})),
    ])
    .await;
    let page = shop.open("/content").await;
    page.has("value=\"#2\"");
    let typed = [
        // The third block moves to the first place.
        ("_block2", "#2"),
        ("blocks/$block0/parts/#0/link", "/products"),
        ("blocks/$block0/parts/#0/title/en", "Shop now"),
        ("blocks/$block1/parts/#0/remove:text!", ""),
        ("blocks/#9999/kind", "categories"),
    ];
    let saved = shop.submit_on(&page, "/do/shop/home-page", &typed).await;
    assert_eq!(saved.location(), "/content?done=saved", "{saved}");
    let expected = json!([
        {"kind": "products", "collection": "sale"},
        {"kind": "banner", "parts": [{"title": {"en": "Shop now"}, "link": "/products"}]},
        {"kind": "columns", "title": {"en": "Care"}, "parts": [{"title": {"en": "Oak"}}]},
        {"kind": "categories"},
    ]);
    assert_eq!(shop.got("PUT shop/home-page").unwrap()["blocks"], expected);

    let typed = [
        ("blocks/$block0/remove:text!", ""),
        ("blocks/$block1/remove:text!", ""),
        ("blocks/$block2/remove:text!", ""),
    ];
    shop.submit_on(&page, "/do/shop/home-page", &typed).await;
    assert_eq!(shop.got("PUT shop/home-page").unwrap()["blocks"], json!([]));
}

#[tokio::test]
async fn the_merchant_gets_the_addresses_for_the_newsletter() {
    let subscriber = json!({"address": "ada@example.org", "language": "en", "confirmed_at": "2026-12-22T21:11:29Z",
        "unsubscribe": "https://shop.example/notifications/stop?token=1", "source": "import"});
    let list = json!({"items": [subscriber], "next_cursor": null});
    let shop = Shop::start(&[("GET newsletter", 200, list)]).await;
    let file = shop.open("/newsletter.csv").await.text;
    let mut lines = file.trim_start_matches('\u{feff}').lines();
    assert_eq!(
        lines.next(),
        Some("Email,Language,Confirmed (UTC),Unsubscribe,Source")
    );
    let row = "ada@example.org,en,2026-12-22 21:11:29,https://shop.example/notifications/stop?token=1,import";
    assert_eq!(lines.next(), Some(row));
    assert_eq!(lines.next(), None);
    let page = shop.open("/customers/subscribers").await;
    page.has("ada@example.org");
    page.has("<td>Import</td>");
}
