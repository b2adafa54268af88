//! The shopper's part of a journey.

use anyhow::Context;
use orders_api::{Cart, CheckoutQuote, Order, OrderStatus, paths};
use reqwest::{Client, Method, RequestBuilder, Response};
use serde_json::{Value, json};
use storefront_types::OrderId;
use uuid::Uuid;

use super::eventually;
use crate::workload::{
    catalogue::Offer,
    destination,
    shopper::SESSION_TOKEN,
    staff::send,
    visit::{payment_page::GOOD_CARD, sign_in::code_in},
};

pub(super) struct Customer<'a> {
    http: &'a Client,
    edge: &'a str,
    pays: bool,
    email: String,
    token: Option<String>,
}

impl<'a> Customer<'a> {
    pub(super) fn new(http: &'a Client, edge: &'a str, pays: bool) -> Self {
        Self {
            http,
            edge,
            pays,
            email: format!("{}@shopper.example", Uuid::new_v4().simple()),
            token: None,
        }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self
            .http
            .request(method, format!("http://{}{path}", self.edge));
        self.token.iter().fold(request, RequestBuilder::bearer_auth)
    }

    async fn post(&mut self, path: &str, body: &Value) -> anyhow::Result<Response> {
        let request = self.request(Method::POST, path).json(body);
        let response = send(request.header("idempotency-key", Uuid::new_v4().to_string())).await?;
        if let Some(token) = response.headers().get(SESSION_TOKEN) {
            self.token = Some(token.to_str()?.to_owned());
        }
        Ok(response)
    }

    pub(super) async fn browse(&self, offer: &Offer) -> anyhow::Result<()> {
        let page = self.request(Method::GET, &format!("/products/{}", offer.handle));
        send(page).await.map(drop)
    }

    pub(super) async fn sign_in(&mut self, mailbox: &str) -> anyhow::Result<()> {
        let email = self.email.clone();
        self.post("/v1/sign-in/start", &json!({"email": email}))
            .await?;
        let code = eventually("the code", || async {
            Ok(code_in(self.http, mailbox, &email).await)
        });
        let proof = json!({"email": email, "code": code.await?});
        self.post("/v1/sign-in/verify", &proof).await?;
        self.token
            .as_ref()
            .map(drop)
            .context("the response has no session")
    }

    pub(super) async fn buy(&mut self, offer: &Offer, units: u32) -> anyhow::Result<OrderId> {
        let line = json!({"sku": offer.sku, "quantity": units});
        let cart: Cart = self.post(paths::CART_ADD, &line).await?.json().await?;
        let mut order = json!({"delivery_address": destination::address()});
        let quote: CheckoutQuote = self.post(paths::QUOTE, &order).await?.json().await?;
        order["cart_id"] = json!(cart.id);
        order["quote_id"] = json!(quote.quote_id);
        order["contact"] = json!({"email": self.email});
        if self.pays {
            order["payment_method"] = GOOD_CARD.into();
        }
        let order: Order = self.post(paths::CHECKOUT, &order).await?.json().await?;
        Ok(order.id)
    }

    /// Waits until PostgreSQL has the order, and the shop its money.
    pub(super) async fn until_shippable(&self, order: OrderId) -> anyhow::Result<()> {
        let path = format!("{}/{order}", paths::ORDERS);
        eventually("the recorded and paid order", || async {
            let order: Order = send(self.request(Method::GET, &path)).await?.json().await?;
            let waits = order.status == OrderStatus::Accepted
                || self.pays && order.status == OrderStatus::Placed;
            Ok((!waits).then_some(()))
        })
        .await
    }

    pub(super) async fn cancel(&mut self, order: OrderId) -> anyhow::Result<()> {
        let path = paths::CANCEL.replace("{id}", &order.to_string());
        self.post(&path, &json!({})).await.map(drop)
    }
}
