//! Staff arrange the home page, and get the addresses for the newsletter.

use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn staff_move_add_and_remove_blocks() {
    let care = json!({"kind": "columns", "title": {"en": "Care"}, "parts": [{"title": {"en": "Wool"}}, {"title": {"en": "Oak"}}]});
    let profile =
        json!({"name": "Lamps", "languages": ["en"], "blocks": [care, {"kind": "newsletter"}]});
    let shop = Shop::start(&[("GET shop", 200, profile)]).await;
    let mut page = shop.open("/settings").await;
    let (_, blocks) = page.text.split_once("id=\"blocks\"").unwrap();
    page.text = blocks.to_owned();
    page.has("value=\"#1\"");
    let typed = [
        // The second block moves to the first place.
        ("_place1", "#1"),
        ("blocks/$place0/parts/#0/title/en", ""),
        ("blocks/$place2/kind:text", "video"),
        ("blocks/$place2/parts/#0/title/en", "Our workshop"),
        ("blocks/$place2/parts/#0/link", "https://vimeo.com/1"),
        ("newsletter_in_footer:flag", "true"),
    ];
    let saved = shop.submit_on(&page, "/do/shop", &typed).await;
    assert_eq!(saved.location(), "/settings?done=saved", "{saved}");
    let got = shop.got("PATCH shop").unwrap();
    let video = json!({"title": {"en": "Our workshop"}, "link": "https://vimeo.com/1"});
    let expected = json!([
        {"kind": "newsletter"},
        {"kind": "columns", "title": {"en": "Care"}, "parts": [{"title": {"en": "Oak"}}]},
        {"kind": "video", "parts": [video]},
    ]);
    assert_eq!(got["blocks"], expected);
    assert_eq!(got["newsletter_in_footer"], true);

    let typed = [
        ("blocks/$place0/kind:text!", ""),
        ("blocks/$place1/kind:text!", ""),
    ];
    shop.submit_on(&page, "/do/shop", &typed).await;
    assert_eq!(shop.got("PATCH shop").unwrap()["blocks"], json!([]));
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
