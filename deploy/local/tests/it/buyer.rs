//! Buys something in a shop that a test has only just installed.

use deploy_api::{ProcessKind, Topology};
use reqwest::Client;
use serde_json::Value;
use uuid::Uuid;

use crate::{running::eventually, shop::Api};

pub(crate) struct Buyer {
    api: Api,
}

impl Buyer {
    pub(crate) fn at(topology: &Topology) -> Self {
        let api = Api {
            http: Client::new(),
            edges: topology.http_of(ProcessKind::Edge),
        };
        Self { api }
    }

    /// Buys as a new shopper, and waits until the shop lists the order.
    pub(crate) async fn buy_once(&self) {
        let shopper = self.shopper().await;
        let order = self.buy(&shopper).await;
        self.has_order(&shopper, &order).await;
    }

    /// The session of a new shopper, as soon as the shop has time for one.
    pub(crate) async fn shopper(&self) -> String {
        eventually("a session", async || {
            let answer = self.api.try_register(0, "").await;
            let session: Value = answer.json().await.ok()?;
            session["session_token"].as_str().map(str::to_owned)
        })
        .await
    }

    /// Orders one unit of a product that the shop has. Returns the id of the order.
    pub(crate) async fn buy(&self, shopper: &str) -> Value {
        // The catalog of a new shop learns of its products and their stock a moment after the start.
        let handle = eventually("a product with stock", async || {
            let answer = self.api.get(0, "/v1/products?available=true", "").await;
            let products: Value = answer.json().await.ok()?;
            products["items"][0]["handle"].as_str().map(str::to_owned)
        })
        .await;
        let path = format!("/v1/products/{handle}");
        let product: Value = self.api.get(0, &path, "").await.json().await.unwrap();
        let variants = product["variants"].as_array().unwrap();
        let sku = variants
            .iter()
            .find(|variant| variant["stock"]["available"].as_u64() > Some(0))
            .unwrap_or(&variants[0])["sku"]
            .as_str()
            .unwrap();
        self.api.add(shopper, sku, 1).await;
        let key = Uuid::new_v4().to_string();
        let answer = self.api.checkout(0, shopper, &key, "Berlin").send().await;
        let answer = answer.unwrap();
        // On a slow machine, the shop may accept an order before PostgreSQL has it.
        assert!(answer.status().is_success(), "{answer:?}");
        answer.json::<Value>().await.unwrap()["id"].clone()
    }

    pub(crate) async fn has_order(&self, shopper: &str, order: &Value) {
        eventually("the order in the shop", async || {
            let answer = self.api.get(0, "/v1/orders", shopper).await;
            let orders: Value = answer.json().await.ok()?;
            let mut items = orders["items"].as_array()?.iter();
            items.any(|found| found["id"] == *order).then_some(())
        })
        .await;
    }
}
