//! Renders every page from generated responses, so that a field which a template reads and no
//! schema declares fails here.

use serde_json::json;
use storefront_token::Permission;

use crate::{
    example::{Example, UUID_PREFIX},
    routes,
    shop::Shop,
};

const INCOMPLETE: &str = "Part of this page did not load";

fn filled(path: &str) -> String {
    path.replace("{id}", "7").replace("{sku}", "7")
}

async fn open_all(shop: &Shop, example: Example) {
    shop.services().example = example;
    let queries = [
        "/search?q=a",
        "/stock?q=a",
        "/categories?edit=7",
        "/customers/data?q=a",
        "/orders?select=all",
        "/orders/packing-slips?items=1&items=2",
        "/orders/tracking?items=1",
        "/orders.csv",
        "/sales.csv",
    ];
    let mut failed = Vec::new();
    for path in routes::ALL.iter().map(|page| page.path).chain(queries) {
        if shop.see(&filled(path)).await.status != 200 {
            failed.push(path);
        }
    }
    assert!(failed.is_empty(), "{example:?}: {failed:?}");
}

#[tokio::test]
async fn pages_render_without_optional_fields() {
    let shop = Shop::start(&[]).await;
    open_all(&shop, Example::Minimal).await;
    open_all(&shop, Example::Sparse).await;
}

#[tokio::test]
async fn pages_render_with_all_fields() {
    let shop = Shop::start(&[]).await;
    shop.services().has_sellers = true;
    for seed in 0..4 {
        open_all(&shop, Example::Full(seed)).await;
    }
}

#[tokio::test]
async fn pages_render_for_a_seller() {
    let token =
        json!({"role": "seller", "seller": "oilmill", "permissions": Permission::OF_SELLERS});
    let shop = Shop::start(&[("POST token", 200, token)]).await;
    open_all(&shop, Example::Full(0)).await;
}

#[tokio::test]
async fn pages_say_when_their_optional_requests_fail() {
    let shop = Shop::start(&[]).await;
    for page in routes::ALL {
        let main = page.main.unwrap_or_default().split('?').next();
        shop.services().only = main.map(filled);
        shop.services().example = Example::Full(0);
        shop.open(&filled(page.path)).await.has(INCOMPLETE);
    }
}

#[tokio::test]
async fn a_refused_optional_request_does_not_make_a_page_incomplete() {
    for (status, is_incomplete) in [(403, false), (404, false), (429, true), (500, true)] {
        let shop = Shop::start(&[("GET webhooks", status, json!({}))]).await;
        let page = shop.open("/").await;
        assert_eq!(page.text.contains(INCOMPLETE), is_incomplete, "{status}");
    }
}

#[tokio::test]
async fn no_file_is_exported_without_the_time_zone_and_country() {
    let shop = Shop::start(&[("GET business", 503, json!({}))]).await;
    for path in ["/orders.csv", "/sales.csv"] {
        shop.see(path).await.expect(503);
    }
    let selected = vec![("items".to_owned(), format!("{UUID_PREFIX}7"))];
    shop.post("/orders/labels.csv", selected).await.expect(503);
}

#[tokio::test]
async fn commands_show_their_results() {
    let shop = Shop::start(&[(
        "POST templates/a/en/preview",
        200,
        json!({"html": "sample"}),
    )])
    .await;
    shop.services().example = Example::Full(0);
    for (path, field, expected) in [
        ("staff", "_show", "invitation?secret=sample"),
        ("gift-cards", "_show", "href=\"/gift-cards\""),
        ("api-keys", "_show", "href=\"/settings/staff\""),
        ("webhooks", "_show", "href=\"/settings/webhooks\""),
        ("webhooks/7/secret", "_show", ">sample</code>"),
        ("balances/7/stripe", "_show", "href=\"sample\""),
        ("templates/a/en/preview", "subject", "sample"),
        ("quotes", "order", "\"rows\""),
        ("orders", "only_price:flag", "The customer pays"),
    ] {
        let fields = vec![(field.to_owned(), "true".to_owned())];
        let html = shop.post(&format!("/do/{path}"), fields).await.text;
        assert!(html.contains(expected), "{path}: {html}");
    }
}
