//! Shoppers who come through a link, or from an assistant that has prepared their checkout.

use anyhow::Context;
use deploy_api::{ProcessKind, Topology, assistant::PROFILE};
use orders_api::{PlatformKey, StoredAssistants, paths::admin};
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};
use storefront_types::Sku;
use uuid::Uuid;

use super::{
    shopper::{SESSION_TOKEN, ShopperError, TIMEOUT, edge_client},
    staff::Staff,
};

/// The platform's name in the settings, and so the tag of its orders.
const NAME: &str = "drill";

const CHECKOUTS: &str = "/ucp/v1/checkout-sessions";
const FILL: &str = "/cart/fill";

/// An assistant first asks for this multiple of the units.
pub(super) const FIRST_WISH_FACTOR: u32 = 2;

/// What a shopper gets from an assistant.
pub(super) struct Prepared {
    pub(super) checkout: String,
    /// The sessions of the browsers that got the cart. There must be exactly one.
    pub(super) sessions: Vec<String>,
}

/// Returns the settings before the change.
async fn change_settings(staff: &Staff, patch: &Value) -> anyhow::Result<StoredAssistants> {
    let read = staff.request(Method::GET, admin::ASSISTANTS)?.send();
    let before: StoredAssistants = read.await?.error_for_status()?.json().await?;
    let change = staff.request(Method::PATCH, admin::ASSISTANTS)?;
    let change = change.header("if-match", format!("\"{}\"", before.version));
    change.json(patch).send().await?.error_for_status()?;
    Ok(before)
}

#[derive(Debug)]
pub(super) struct Assistant {
    /// Follows no redirect, because the redirect has the session.
    http: Client,
    key: String,
    staff: Staff,
    was_on: bool,
}

fn refused(edge: &str, path: &'static str, status: StatusCode, body: String) -> ShopperError {
    ShopperError::Refused {
        edge: edge.to_owned(),
        path,
        status: status.as_u16(),
        body,
    }
}

/// The shop has lost the checkout with the last half second of a Redis. An assistant begins again.
fn lost(edge: &str, path: &'static str) -> ShopperError {
    let body = "the checkout is lost".to_owned();
    refused(edge, path, StatusCode::SERVICE_UNAVAILABLE, body)
}

async fn send(edge: &str, request: RequestBuilder) -> Result<Response, ShopperError> {
    let sent = request.timeout(TIMEOUT).send().await;
    sent.map_err(|source| ShopperError::NoAnswer {
        edge: edge.to_owned(),
        source,
    })
}

impl Assistant {
    /// Switches assistants on, and waits until every edge knows it.
    pub(super) async fn admit(topology: &Topology) -> anyhow::Result<Self> {
        anyhow::ensure!(
            topology.site.is_none(),
            "only the launcher's edges know the test assistant"
        );
        let staff = Staff::of(topology, ProcessKind::Orders)?;
        let http = edge_client().build()?;
        let patch = json!({"is_on": true, "platforms": {NAME: {"profile": PROFILE}}});
        let before = change_settings(&staff, &patch).await?;
        let path = admin::PLATFORM_KEY.replace("{name}", NAME);
        let key = staff.request(Method::POST, &path)?.send();
        let key: PlatformKey = key.await?.error_for_status()?.json().await?;
        let assistant = Self {
            http,
            key: key.secret,
            staff,
            was_on: before.settings.is_on,
        };
        for edge in topology.http_of(ProcessKind::Edge) {
            let is_known = async {
                while !assistant.is_known_at(&edge).await {
                    tokio::time::sleep(TIMEOUT / 100).await;
                }
            };
            let is_known = tokio::time::timeout(TIMEOUT, is_known).await;
            is_known.with_context(|| format!("the edge {edge} does not serve {PROFILE}"))?;
        }
        Ok(assistant)
    }

    async fn is_known_at(&self, edge: &str) -> bool {
        self.read(edge, "none").await.is_ok()
    }

    /// Leaves the settings as they were.
    pub(super) async fn leave(&self) -> anyhow::Result<()> {
        let patch = json!({"is_on": self.was_on, "platforms": {NAME: null}});
        change_settings(&self.staff, &patch).await.map(drop)
    }

    async fn call(&self, edge: &str, request: RequestBuilder) -> Result<Value, ShopperError> {
        let request = request.header("ucp-agent", format!("profile=\"{PROFILE}\""));
        let answer = send(edge, request.header("x-api-key", &self.key)).await?;
        let status = answer.status();
        let body = answer.text().await.unwrap_or_default();
        match serde_json::from_str(&body) {
            Ok(body) if status.is_success() => Ok(body),
            _ => Err(refused(edge, CHECKOUTS, status, body)),
        }
    }

    pub(super) async fn read(&self, edge: &str, id: &str) -> Result<Value, ShopperError> {
        let request = self.http.get(format!("http://{edge}{CHECKOUTS}/{id}"));
        self.call(edge, request).await
    }

    /// Sends the form of a link as a new browser. `None` if another browser has the cart.
    async fn open(&self, edge: &str, form: &str) -> Result<Option<String>, ShopperError> {
        let request = self.http.post(format!("http://{edge}{FILL}"));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let answer = send(edge, request.body(form.to_owned())).await?;
        let session = answer.headers().get(SESSION_TOKEN);
        let session = session.and_then(|token| Some(token.to_str().ok()?.to_owned()));
        match answer.status() {
            StatusCode::SEE_OTHER if session.is_some() => Ok(session),
            StatusCode::CONFLICT => Ok(None),
            StatusCode::GONE => Err(lost(edge, FILL)),
            status => Err(refused(edge, FILL, status, String::new())),
        }
    }

    /// Returns the session of a shopper who has opened a link with these goods.
    pub(super) async fn link(
        &self,
        edge: &str,
        goods: &[(Sku, u32)],
    ) -> Result<String, ShopperError> {
        let form = format!("items={}&via={NAME}", ucp::link::write(goods));
        self.open(edge, &form)
            .await?
            .ok_or_else(|| lost(edge, FILL))
    }

    /// Creates a checkout with twice the units, repeats that request, and corrects the checkout.
    /// Then two browsers race for its link. `None` if everything is sold out.
    pub(super) async fn prepare(
        &self,
        edge: &str,
        goods: &[(Sku, u32)],
    ) -> Result<Option<Prepared>, ShopperError> {
        let wish = |times: u32| {
            let line =
                |(sku, units): &(Sku, u32)| json!({"item": {"id": sku}, "quantity": units * times});
            let country = super::destination::address().country;
            let method =
                json!({"type": "shipping", "destinations": [{"address_country": country}]});
            json!({"line_items": goods.iter().map(line).collect::<Vec<_>>(), "fulfillment": {"methods": [method]}})
        };
        let key = Uuid::new_v4().to_string();
        let create = || {
            let request = self.http.post(format!("http://{edge}{CHECKOUTS}"));
            self.call(
                edge,
                request
                    .header("idempotency-key", &key)
                    .json(&wish(FIRST_WISH_FACTOR)),
            )
        };
        let (created, _) = tokio::try_join!(create(), create())?;
        let Some(id) = created["id"].as_str() else {
            return Ok(None);
        };
        let update = self.http.put(format!("http://{edge}{CHECKOUTS}/{id}"));
        if self.call(edge, update.json(&wish(1))).await?["id"] != id {
            return Err(lost(edge, CHECKOUTS));
        }
        let form = format!("id={id}");
        let (one, other) = tokio::try_join!(self.open(edge, &form), self.open(edge, &form))?;
        Ok(Some(Prepared {
            checkout: id.to_owned(),
            sessions: one.into_iter().chain(other).collect(),
        }))
    }
}
