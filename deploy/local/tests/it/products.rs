//! Publishes and changes products, and waits for their pages.

use std::time::Duration;

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Staff, eventually, eventually_within, until};

use crate::{
    running::Running,
    shop::{Api, try_read},
};

/// Waits until the page of a product at every edge shows this price.
pub(crate) async fn pages_show(api: &Api, handle: &str, price: &str) {
    for edge in 0..api.edges.len() {
        until(&format!("{price} on the page at edge {edge}"), async || {
            let page = api.at(edge).get(&format!("/products/{handle}")).await.text;
            page.contains(price)
        })
        .await;
    }
}

/// Changes the price of a variant with the admin API of one catalog.
pub(crate) async fn reprice(running: &Running, catalog: &str, sku: &str, amount: u64) {
    let topology = running.topology();
    let staff = Staff::new(
        &topology.process(catalog).unwrap().http,
        running.staff_token(),
    );
    let found = staff.read(&format!("products?q={sku}")).await;
    let product = &found["items"][0];
    let path = format!("products/{}", product["id"].as_str().unwrap());
    let patch = json!({"variants": {sku: {"price": {"amount": amount}}}});
    let change = staff.patch(&path, patch).if_match(&product["version"]);
    change.await.expect(200);
}

/// Publishes a product with one SKU.
pub(crate) async fn publish(
    running: &Running,
    sku: &str,
    supply: &str,
    price: u32,
    backorder_limit: Option<u32>,
) {
    let price = json!({"amount": price, "currency": "USD"});
    let variant = json!({"price": price, "supply": supply, "in_advance": backorder_limit});
    let product = json!({"state": "published", "title": format!("The {sku}"), "handle": sku.to_lowercase(),
        "variants": {sku: variant}});
    running
        .staff(ProcessKind::Catalog)
        .post("products", &product)
        .await
        .expect(201);
    let staff = running.staff(ProcessKind::Orders);
    eventually(&format!("the dashboard to know {sku}"), async || {
        let stock = try_read(&staff, &format!("stock/{sku}")).await?;
        (stock["supply"] == supply).then_some(())
    })
    .await;
}

/// The page also has these words for scripts.
pub(crate) const SOLD_OUT: &str = "<b>Sold out</b>";

pub(crate) async fn is_for_sale(api: &Api, sku: &str) {
    let path = format!("/products/{}", sku.to_lowercase());
    until(&format!("{sku} to be for sale"), async || {
        let page = api.at(0).get(&path).await;
        page.is_success() && !page.text.contains(SOLD_OUT)
    })
    .await;
}

/// Waits much less than the minute after which a cached page expires.
pub(crate) async fn page_with(api: &Api, path: &str, text: &str, is_there: bool) -> String {
    let wanted = format!("{text:?} to be {is_there} on {path}");
    eventually_within(Duration::from_secs(25), &wanted, async || {
        let page = api.at(0).get(path).await.text;
        (page.contains(text) == is_there).then_some(page)
    })
    .await
}
