//! Shoppers see who sells a product, and find the goods and the addresses of a seller.

use axum::{Json, response::IntoResponse};
use serde_json::{Value, json};

use super::{
    scripted::{Asked, Edge, catalog, plain},
    shop::PRODUCT_ID,
};

fn answer(path: &str, has_sellers: bool) -> Option<Value> {
    let price = json!({"amount": 4500, "currency": "EUR"});
    let oil = json!({
        "id": PRODUCT_ID, "handle": "oil", "title": "Olive Oil", "price": price, "description": "", "tags": [], "options": [], "images": [],
        "variants": [{"sku": "seller:oilmill:OIL", "title": "Default", "options": [], "price": price, "stock": null}],
        "owner": "oilmill", "seller": "Mill & <Sons>", "manufacturer": "Press Ltd, Bari", "warnings": "Keep away from fire",
    });
    let details = json!({
        "name": "Mill & <Sons>", "address": "Mill Lane 1", "country": "IT", "email": "mill@example.org", "return_address": "Gate 2",
    });
    let sellers = json!([{"value": "oilmill", "label": "Mill & <Sons>", "count": 1}]);
    let facets = match has_sellers {
        true => json!({"total": 2, "categories": [], "sellers": sellers, "has_sellers": true}),
        false => json!({"total": 2, "categories": []}),
    };
    match path.split('?').next()? {
        "/v1/products" => Some(json!({"items": [oil], "facets": facets})),
        "/v1/products/oil" => Some(oil),
        "/v1/sellers/oilmill" => Some(
            json!({"id": "oilmill", "details": details, "is_selling": true, "rating": {"average": 4.5, "count": 2}}),
        ),
        _ => None,
    }
}

fn script(has_sellers: bool) -> impl Fn(Asked) -> std::future::Ready<axum::response::Response> {
    move |asked| {
        std::future::ready(match answer(&asked.path, has_sellers) {
            Some(body) => Json(body).into_response(),
            None => plain(
                404,
                r#"{"type": "about:blank", "title": "Not found", "status": 404}"#,
            ),
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_name_the_seller_in_each_language() {
    let catalog = catalog(script(true)).await;
    let edge = Edge::in_front_of(&catalog.address, &[]).await;
    let name = "Mill &amp; &lt;Sons&gt;";
    for (path, parts) in [
        (
            "/products/oil",
            [
                &*format!("Your contract is with {name}."),
                "\"/sellers/oilmill\"",
                "Keep away from fire",
            ],
        ),
        (
            "/de/products/oil",
            [
                "Ihr Vertragspartner",
                "\"/de/sellers/oilmill\"",
                "Press Ltd, Bari",
            ],
        ),
        (
            "/sellers/oilmill",
            ["Mill Lane 1\nItaly", "Gate 2", "from 2 reviews"],
        ),
        ("/de/sellers/oilmill?utm=1", [name, "Impressum", "Italien"]),
        (
            "/products?seller=oilmill",
            [
                "name=\"seller\" value=\"oilmill\" checked",
                name,
                "\"/ranking\"",
            ],
        ),
        (
            "/de/ranking",
            ["So sortieren wir", "90 Tagen", "Unternehmer in der EU"],
        ),
    ] {
        let page = edge.page(path).await;
        assert_eq!(page.status, 200, "{path}: {page}");
        for part in parts {
            assert!(page.text.contains(part), "{path} lacks {part}: {page}");
        }
    }
    assert!(catalog.times("/v1/products?seller=oilmill") > 0);
    for path in ["/sellers/nobody", "/sellers/oil:mill"] {
        assert_eq!(edge.page(path).await.status, 404, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_sellers_has_no_filter_and_no_page_about_the_order() {
    let catalog = catalog(script(false)).await;
    let edge = Edge::in_front_of(&catalog.address, &[]).await;
    let page = edge.page("/products").await;
    page.has("Olive Oil");
    assert!(
        !page.text.contains("seller") && !page.text.contains("ranking"),
        "{page}"
    );
    assert_eq!(edge.page("/ranking").await.status, 404);
}
