//! Buys something in a shop that a test has only just installed.

use deploy_api::Topology;
use serde_json::{Value, json};
use test_support::{Shopper, eventually};

use crate::shop::{Api, if_success, registration, try_read};

pub(crate) struct Buyer {
    api: Api,
}

impl Buyer {
    pub(crate) fn at(topology: &Topology) -> Self {
        let api = Api::of(topology);
        Self { api }
    }

    /// Buys as a new shopper, and waits until the shop lists the order.
    pub(crate) async fn buy_once(&self) {
        let shopper = self.shopper().await;
        let order = self.buy(&shopper).await;
        self.has_order(&shopper, &order).await;
    }

    /// The session of a new shopper, as soon as the shop has time for one.
    pub(crate) async fn shopper(&self) -> Shopper {
        eventually("a session", async || {
            let user = if_success(registration(&self.api.at(0))).await?.json();
            Some(self.api.session(user["session_token"].as_str()?))
        })
        .await
    }

    /// Orders one unit of a product that the shop has. Returns the id of the order.
    pub(crate) async fn buy(&self, shopper: &Shopper) -> Value {
        // The catalog of a new shop learns of its products and their stock a moment after the start.
        let handle = eventually("a product with stock", async || {
            let products = try_read(&self.api.at(0), "/v1/products?available=true").await?;
            products["items"][0]["handle"].as_str().map(str::to_owned)
        })
        .await;
        let path = format!("/v1/products/{handle}");
        let product = self.api.at(0).get(&path).await.json();
        let variants = product["variants"].as_array().unwrap();
        let sku = variants
            .iter()
            .find(|variant| variant["stock"]["available"].as_u64() > Some(0))
            .unwrap_or(&variants[0])["sku"]
            .as_str()
            .unwrap();
        shopper.add(sku, 1).await.expect(200);
        let answer = shopper.checkout(json!({})).new_key().await;
        // On a slow machine, the shop may accept an order before PostgreSQL has it.
        answer.expect_success().json()["id"].clone()
    }

    pub(crate) async fn has_order(&self, shopper: &Shopper, order: &Value) {
        eventually("the order in the shop", async || {
            let orders = try_read(shopper, "/v1/orders").await?;
            let mut items = orders["items"].as_array()?.iter();
            items.any(|found| found["id"] == *order).then_some(())
        })
        .await;
    }
}
