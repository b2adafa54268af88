//! Collections, menus, the blocks of the home page, and the contact page.

use std::collections::HashMap;

use serde_json::{Value, json};
use test_support::until;

use super::shop::Shop;

const NOBODY: &str = "eu=127.0.0.1:9";

fn link(title: &str, link: &str) -> Value {
    json!({"title": {"en": title}, "link": link})
}

/// A shop with the collection `sale` in both menus and on its home page.
fn arranged() -> HashMap<&'static str, Value> {
    let sale = link("Bargains", "/collections/sale");
    let gone = link("Gone", "/pages/gone");
    let shop = json!({"title": {"en": "Browse"}, "links": [sale, gone]});
    let home = json!([
        {"kind": "products", "collection": "sale"},
        {"kind": "columns", "title": {"en": "Care"}},
        {"kind": "banner", "title": {"en": "Hello"}, "parts": [link("Go", "/collections/sale")]},
    ]);
    let layout = json!({"header": [shop, gone], "footer": [gone, shop], "home": home});
    let collection = json!({"id": "sale", "title": {"en": "Summer <sale>", "de": "Sommer"}, "text": {"en": "Until August"}});
    HashMap::from([
        (catalog_api::paths::LAYOUT, layout),
        (
            catalog_api::paths::COLLECTIONS,
            json!({"items": [collection]}),
        ),
    ])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_collection_is_on_all_pages_until_it_is_deleted() {
    let shop = Shop::start(NOBODY, &[]).await;
    let before = shop.until_shown("/", "class=\"phone-menu\"").await;
    before.has("shelf aisles");
    shop.page("/products/lamp").await.expect(200);
    shop.get("/collections/sale").await.expect(302);

    *shop.catalog.documents.lock().unwrap() = arranged();
    shop.catalog.purge(1, "shop");
    let home = shop.until_shown("/", "Summer &lt;sale&gt;</h2>").await.text;
    let at = |part: &str| home.find(part).unwrap_or_else(|| panic!("{part}: {home}"));
    assert!(at("<h1 class=\"hidden\"") < at("Summer &lt;sale"));
    assert!(at("Summer &lt;sale") < at(">Care</h2>"));
    assert!(at(">Care</h2>") < at(">Hello</h2>"));
    assert!(!home.contains("shelf aisles"), "{home}");
    for path in ["/", "/products/lamp", "/cart"] {
        let page = shop.page(path).await.text;
        assert_eq!(page.matches(">Bargains</a>").count(), 3, "{page}");
        assert!(!page.contains("Gone"), "{page}");
    }
    let list = shop.page("/de/collections/sale?sort=title").await;
    for part in [
        "<h1>Sommer</h1>",
        "Until August",
        "action=\"/de/collections/sale\"",
        "href=\"/de/collections/sale?sort=title&amp;cursor=next\"",
    ] {
        list.has(part);
    }
    let tagged = shop.get("/collections/sale/brass").await.expect(302);
    assert_eq!(tagged.location(), "/collections/sale");
    let sitemap = shop.page("/sitemaps/pages.xml").await;
    sitemap.has("/collections/sale</loc>");

    let documents = &shop.catalog.documents;
    let none = json!({"items": []});
    documents
        .lock()
        .unwrap()
        .insert(catalog_api::paths::COLLECTIONS, none);
    shop.catalog.purge(2, "shop");
    for path in ["/", "/products/lamp"] {
        until("the links to disappear", async || {
            let page = shop.page(path).await.expect(200).text;
            !page.contains("/collections/") && !page.contains(">Browse<")
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_business_details_make_a_contact_page_unless_the_merchant_has_one() {
    let shop = Shop::start(NOBODY, &[]).await;
    shop.page("/pages/contact").await.expect(404);
    let business = json!({"name": "Oak & Ash", "address": "1 Main St", "country": "US", "email": "hi@shop.example", "phone": "+1 512 555 0142"});
    let rules = json!({"currencies": {}, "business": business});
    let documents = &shop.catalog.documents;
    documents
        .lock()
        .unwrap()
        .insert(orders_api::paths::PRICE_RULES, rules);
    let own = json!({"title": {"en": "Own"}, "text": {"en": "<p>Own words</p>"}});
    *shop.catalog.profile.lock().unwrap() = json!({"pages": {"withdrawal": own}});
    shop.catalog.purge(1, "shop");
    let page = shop.until_shown("/pages/contact", "Contact us</h1>").await;
    page.has("Oak &amp; Ash\n1 Main St");
    page.has("href=\"tel:+15125550142\"");
    let cart = shop.page("/cart").await;
    cart.has("href=\"mailto:hi@shop.example\"");
    assert!(!cart.text.contains("withdrawal"), "{cart}");

    *shop.catalog.profile.lock().unwrap() = json!({"pages": {"contact": own}});
    shop.catalog.purge(2, "shop");
    let page = shop.until_shown("/pages/contact", "Own words").await;
    until("the footer without the address", async || {
        !shop.page("/cart").await.text.contains("1 Main St")
    })
    .await;
    assert!(!page.text.contains("Contact us</h1>"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_theme_with_fixed_sections_shows_its_home_page() {
    let theme = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(theme.path().join(name), text).unwrap();
    write("home.html", include_str!("fixed_sections_home.html"));
    write("shop.css", ".cats{display:flex}");
    let folder = theme.path().to_string_lossy().into_owned();
    let shop = Shop::start(NOBODY, &["--theme", &folder]).await;
    let blocks = json!([{"kind": "columns", "title": {"en": "Care"}}]);
    *shop.catalog.profile.lock().unwrap() = json!({"blocks": blocks});
    shop.catalog.purge(1, "shop");
    shop.until_shown("/", ">Care</h2>").await;
    let page = shop.until_shown("/", "id=\"aisles\"").await;
    page.has("id=\"new\"");
    page.has("<nav class=\"cats\"");
    assert!(!page.text.contains("phone-menu"), "{page}");
}
