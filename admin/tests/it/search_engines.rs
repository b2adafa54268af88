//! The forms for redirects, and for what search engines show of a product.

use serde_json::json;

use super::shop::Shop;

#[tokio::test]
async fn redirects_are_added_changed_deleted_and_imported() {
    let listed = json!({"items": [{"id": "7", "from": "/<old>", "to": "/products"}]});
    let reason = json!({"text": "this leads back", "code": "redirect_loop"});
    let report = json!({"new": 2, "changed": 1, "unchanged": 0, "failed": 1, "errors": [{"row": 3, "reason": reason}]});
    let shop = Shop::start(&[
        ("GET redirects", 200, listed),
        ("POST redirects/import", 200, report),
    ])
    .await;
    let page = shop.open("/settings/redirects?q=old").await;
    page.has("&lt;old&gt;");
    let typed = [("from", "/a"), ("to", "/b")];
    let added = shop.submit_on(&page, "/do/redirects", &typed).await;
    assert_eq!(
        added.location(),
        "/settings/redirects?done=created",
        "{added}"
    );
    assert_eq!(
        shop.got("POST redirects").unwrap(),
        json!({"from": "/a", "to": "/b"})
    );

    let changed = shop
        .submit_on(&page, "/do/redirects/7", &[("to", "/c")])
        .await;
    assert_eq!(changed.location(), "/settings/redirects?q=old&done=saved");
    assert_eq!(shop.got("PUT redirects/7").unwrap(), json!({"to": "/c"}));
    shop.submit_on(&page, "/do/redirects/7?delete", &[])
        .await
        .expect(303);
    assert!(shop.got("DELETE redirects/7").is_some());

    let file = "Redirect from,Redirect to\n/a,/b\n";
    let report = shop
        .upload("/do/redirects/import", "redirects.csv", file)
        .await;
    for part in ["New: 2. Changed: 1.", "Row 3", "this leads back"] {
        report.has(part);
    }
}

#[tokio::test]
async fn the_theme_form_has_the_look_and_the_texts_of_the_home_page() {
    let theme = json!({"image_ratio": "portrait", "color_scheme": "automatic", "seo_title": {"de": "Alt"}, "seo_description": {}});
    let profile = json!({"languages": ["en", "de"]});
    let shop = Shop::start(&[("GET shop/theme", 200, theme), ("GET shop", 200, profile)]).await;
    let typed = [
        ("color_scheme", "light"),
        ("seo_title/en", "Mugs"),
        ("seo_title/de", ""),
    ];
    let saved = shop
        .submit("/settings/theme", "/do/shop/theme", &typed)
        .await;
    assert_eq!(saved.status, 303, "{saved}");
    let sent = shop.got("PATCH shop/theme").unwrap();
    assert_eq!(sent["image_ratio"], "portrait");
    assert_eq!(sent["color_scheme"], "light");
    assert_eq!(sent["seo_title"], json!({"en": "Mugs", "de": null}));
}

#[tokio::test]
async fn the_product_form_has_the_texts_for_search_engines() {
    let product = json!({"id": "7", "title": "Lamp", "variants": {}, "seo_title": "Brass lamp", "seo_description": "Old"});
    let shop = Shop::start(&[("GET products/7", 200, product)]).await;
    let typed = [("seo_description", "Made by hand")];
    let saved = shop.submit("/products/7", "/do/products/7", &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let sent = shop.got("PATCH products/7").unwrap();
    assert_eq!(sent["seo_title"], "Brass lamp");
    assert_eq!(sent["seo_description"], "Made by hand");
}
