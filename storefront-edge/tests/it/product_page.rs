//! What the page of a product tells search engines, and what it promises about shipping.

use axum::{Json, response::IntoResponse};
use serde_json::{Value, json};
use test_support::until;

use super::{
    scripted::{Asked, Edge, Scripted, catalog, plain},
    shop::PRODUCT_ID,
};

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

fn product(path: &str) -> Option<Value> {
    let variant = |sku: &str| json!({"sku": sku, "title": sku, "options": [], "price": euros(6_000), "sale_price": euros(3_000), "stock": null});
    let mut product = json!({
        "id": PRODUCT_ID, "handle": "anvil", "title": "Anvil", "description": "Hard", "tags": [], "options": [], "images": [],
        "variants": [variant("A")], "weights_g": {"A": 20_000, "B": 500},
    });
    match path.strip_prefix("/v1/products/")? {
        "heavy" => {
            product["seo_title"] = json!("Steel <anvil>");
            product["seo_description"] = json!("Made \"by hand\"");
        }
        "light" => {
            product["variants"] = json!([variant("B")]);
            product["seo_title"] = json!("Anvils of Common Goods");
        }
        "both" => product["variants"] = json!([variant("A"), variant("B")]),
        _ => return None,
    }
    Some(product)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_has_the_merchants_texts_and_the_shipping_of_its_weight() {
    let catalog = catalog(|asked: Asked| async move {
        product(&asked.path).map_or_else(|| plain(404, ""), |body| Json(body).into_response())
    })
    .await;
    let orders = Scripted::start(|asked: Asked| async move {
        let method = match asked.path.strip_prefix("/v1/delivery?currency=EUR&") {
            Some("weight_g=20000&unit_price=3000") => {
                json!({"id": "freight", "price": euros(2_900)})
            }
            Some("weight_g=500&unit_price=3000") => {
                json!({"id": "post", "price": euros(490), "free_from": euros(5_000)})
            }
            _ => return plain(400, ""),
        };
        Json(json!({"country": "DE", "consumer_rules": "none", "methods": [method]}))
            .into_response()
    })
    .await;
    let edge = Edge::start(&catalog, &[&orders], &[], &[]).await;
    for (handle, title, description, shipping) in [
        (
            "heavy",
            "Steel &lt;anvil&gt; · Common Goods",
            "Made &quot;by hand&quot;",
            "Shipping costs €29.00 (Germany)",
        ),
        (
            "light",
            "Anvils of Common Goods",
            "Anvil, €30.00. Hard",
            "Shipping costs €4.90, and is free from €50 (Germany)",
        ),
        (
            "both",
            "Anvil · Common Goods",
            "Anvil, €30.00. Hard",
            "Shipping costs up to €29.00 (Germany)",
        ),
    ] {
        let path = format!("/products/{handle}");
        until(shipping, async || {
            edge.get(&path).await.text.contains(shipping)
        })
        .await;
        let page = edge.get(&path).await;
        page.has(&format!("<title>{title}</title>"));
        page.has(&format!(
            "<meta name=\"description\" content=\"{description}\">"
        ));
    }
}
