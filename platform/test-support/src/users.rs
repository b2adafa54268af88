//! The two users of the APIs. Each is a [`Client`] that knows its usual requests.

use std::{fmt::Display, ops::Deref};

use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    http::{Client, Request},
    wait::until,
};

/// A valid delivery address in Germany.
pub fn address(city: &str) -> Value {
    json!({"name": "Ada", "line1": "1 Main St", "city": city, "postal_code": "10115", "country": "DE"})
}

/// A session at an edge, or at an instance of `orders`.
#[derive(Clone, Debug)]
pub struct Shopper(Client);

impl Shopper {
    pub fn new(base: impl Display, token: impl Display) -> Self {
        Self(Client::new(base).with_token(token))
    }

    /// The same session at another server.
    pub fn at(&self, base: impl Display) -> Self {
        Self(self.0.at(base))
    }

    pub fn add(&self, sku: &str, quantity: u32) -> Request {
        self.post("/v1/cart/add", json!({"sku": sku, "quantity": quantity}))
    }

    /// Adds lines to the cart, as soon as the catalog knows their prices.
    pub async fn fill(&self, lines: &[(&str, u32)]) {
        for (sku, quantity) in lines {
            until("a price", async || {
                let added = self.add(sku, *quantity).try_send().await;
                added.is_ok_and(|added| added.status == 200)
            })
            .await;
        }
    }

    pub async fn cart(&self) -> Value {
        self.read("/v1/cart").await
    }

    /// A checkout without a key. It goes to Berlin, unless `fields` has an address.
    pub fn checkout(&self, mut fields: Value) -> Request {
        let members = fields.as_object_mut().unwrap();
        members
            .entry("delivery_address")
            .or_insert(address("Berlin"));
        self.post("/v1/orders/checkout", fields)
    }

    /// Buys the cart with a new key. Returns the status and the order.
    pub async fn check_out(&self) -> (u16, Value) {
        self.checkout(json!({})).new_key().await.parts()
    }

    /// Buys these units, and returns the id of the order.
    pub async fn buy(&self, lines: &[(&str, u32)]) -> String {
        self.fill(lines).await;
        let (status, order) = self.check_out().await;
        assert_eq!(status, 201, "{order}");
        order["id"].as_str().unwrap().to_owned()
    }
}

impl Deref for Shopper {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.0
    }
}

/// A caller of the admin API. Its paths are below `/admin/v1/`, such as `orders/7`.
#[derive(Clone, Debug)]
pub struct Staff {
    api: Client,
    /// The same caller for other paths, such as the pages of the dashboard.
    pub pages: Client,
}

impl Staff {
    /// At a service, with a staff token, or at the dashboard, with an API key.
    pub fn new(base: impl Display, token: impl Display) -> Self {
        Self::of(Client::new(base).with_token(token))
    }

    /// At the dashboard, with the secret of a session.
    pub fn signed_in(base: impl Display, session: impl Display) -> Self {
        Self::of(Client::browser(base).with_cookie("staff", session))
    }

    fn of(pages: Client) -> Self {
        Self {
            api: pages.at(pages.url("/admin/v1/")),
            pages,
        }
    }

    /// Sends a command with a new key, and expects that it succeeds.
    pub async fn command(&self, path: &str, json: impl Serialize) -> Value {
        self.post(path, json)
            .new_key()
            .await
            .expect_success()
            .json()
    }
}

impl Deref for Staff {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.api
    }
}
