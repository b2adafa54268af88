//! Each region has a catalog, and shoppers do not notice the loss of one.

use serde_json::json;

use crate::{
    products::{pages_show, reprice},
    running::{Running, lamps},
    shop::Api,
    stores::stores_agree,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shoppers_browse_and_buy_without_the_catalog_of_their_region() {
    let running = Running::exclusive().await;
    running.sell(&lamps("catalogs")).await;
    let api = Api::new(&running);
    let ada = api.register().await;
    running.kill("catalog-eu").await;
    // No cache has this answer.
    api.at(0)
        .get(&format!(
            "/v1/products?q=calm-catalogs&max_price={}",
            100_000 + std::process::id()
        ))
        .await
        .expect(200);
    pages_show(&api, "calm-catalogs", "9.50").await;
    ada.add("CALM-catalogs", 1).await.expect(200);
    let bought = ada.checkout(json!({})).new_key().await.expect(201);
    assert_eq!(bought.json()["total"]["amount"], 950);
    // The edge follows the changes of the other catalog.
    reprice(&running, "catalog-us", "CALM-catalogs", 1_100).await;
    api.price_is("calm-catalogs", 1_100).await;
    running.start_process("catalog-eu").await;
    reprice(&running, "catalog-eu", "CALM-catalogs", 950).await;
    api.price_is("calm-catalogs", 950).await;
    stores_agree(&running).await;
}
