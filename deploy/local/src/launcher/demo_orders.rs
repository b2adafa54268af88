//! Gives the demo shop its first orders, so that the dashboard has something to show. They are
//! purchases through the shop's APIs, which is why all are of today.

use std::{fs, time::Duration};

use anyhow::{Context, ensure};
use bytes::Bytes;
use deploy_api::ProcessKind;
use http::{Method, Request, Response};
use serde_json::{Value, json};
use storefront_failover::Peers;
use storefront_token::{Permission, SigningKeys, testing::staff_token};
use storefront_types::CallContext;
use uuid::Uuid;

use crate::launcher::{show::step, supervisor::Supervisor};

const ORDERS: usize = 30;

/// Staff have paid, shipped and delivered this many of the first orders, so each list has some.
const PAID: usize = 27;
const SHIPPED: usize = 18;
const DELIVERED: usize = 12;

/// Some products of the demo catalog are not for sale.
const MAX_FAILURES: u32 = 20;

const LIMIT: Duration = Duration::from_secs(20);

const NAMES: [&str; 12] = [
    "Lena Fischer",
    "Tomás Rivera",
    "Amara Okoye",
    "Jules Martin",
    "Emily Carter",
    "Sofia Rossi",
    "Noah Dubois",
    "Mira Holm",
    "Jonas Brandt",
    "Hana Sato",
    "Omar Haddad",
    "Ida Nilsen",
];

const CITIES: [(&str, &str); 6] = [
    ("Berlin", "10435"),
    ("Leipzig", "04109"),
    ("Hamburg", "20095"),
    ("Köln", "50667"),
    ("Bremen", "28195"),
    ("Ulm", "89073"),
];

struct Customer {
    edges: Peers,
    orders: Peers,
    /// The token of the colleague who ships the older orders.
    token: String,
}

/// Places the orders, once in the life of a topology. A demo without them still works.
pub(crate) fn place_once(supervisor: &Supervisor) {
    let marker = supervisor.dir().data_of("demo-orders");
    let is_demo = supervisor.dir().data_of("demo-shop.json").exists();
    // Created first, so that a second start never adds more orders.
    if !is_demo || marker.exists() || fs::write(&marker, "").is_err() {
        return;
    }
    step("Placing", format_args!("{ORDERS} demo orders"));
    if let Err(error) = place(supervisor)
        && !supervisor.is_stopping()
    {
        step("Skipping", format_args!("the other demo orders: {error:#}"));
    }
}

fn place(supervisor: &Supervisor) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let peers = |kind| Peers::in_plaintext(&topology.http_of(kind), LIMIT);
    let keys = SigningKeys::open(&supervisor.dir().data_of("staff-keys.json"))?;
    let permissions = [Permission::Orders, Permission::Ship, Permission::Refunds];
    let customer = Customer {
        edges: peers(ProcessKind::Edge),
        orders: peers(ProcessKind::Orders),
        token: staff_token(&keys, &permissions),
    };
    let stock = fs::read_to_string(supervisor.dir().data_of("stock.jsonl"))?;
    let skus = Vec::from_iter(stock.lines().filter_map(sku_in_stock));
    ensure!(!skus.is_empty(), "no product has enough stock");
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let mut failures = 0;
    for nth in 0..ORDERS {
        let sku = &skus[(nth * nth * 7 + nth) % skus.len()];
        match runtime.block_on(customer.buy(nth, sku)) {
            Ok(()) => {}
            Err(_) if failures < MAX_FAILURES => failures += 1,
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn sku_in_stock(line: &str) -> Option<String> {
    let planned: Value = serde_json::from_str(line).ok()?;
    planned["quantity"]
        .as_u64()
        .filter(|units| *units > 20)
        .and(planned["sku"].as_str())
        .map(str::to_owned)
}

impl Customer {
    async fn send(
        &self,
        to: &Peers,
        path: &str,
        token: &str,
        body: &Value,
    ) -> anyhow::Result<Response<Bytes>> {
        let request = Request::builder()
            .method(Method::POST)
            .uri(path)
            .header("content-type", "application/json");
        let request = if token.is_empty() {
            request
        } else {
            request.header("authorization", format!("Bearer {token}"))
        };
        let request = request
            .header("idempotency-key", Uuid::new_v4().to_string())
            .body(Bytes::from(body.to_string()))?;
        let response = to
            .send(&CallContext::background(Uuid::new_v4()), &request, false)
            .await?;
        let text = String::from_utf8_lossy(response.body());
        ensure!(
            response.status().is_success(),
            "{path} returned {}: {text}",
            response.status()
        );
        Ok(response)
    }

    async fn buy(&self, nth: usize, sku: &str) -> anyhow::Result<()> {
        let name = NAMES[nth % NAMES.len()];
        let (city, postcode) = CITIES[nth / 5 % CITIES.len()];
        let quantity = if nth.is_multiple_of(7) { 2 } else { 1 };
        let added = self
            .send(
                &self.edges,
                "/v1/cart/add",
                "",
                &json!({"sku": sku, "quantity": quantity}),
            )
            .await?;
        let session = added
            .headers()
            .get("session-token")
            .and_then(|token| token.to_str().ok())
            .context("the response has no session")?;
        let address = json!({"name": name, "line1": format!("Kastanienallee {}", nth % 90 + 1), "city": city, "postal_code": postcode, "country": "DE"});
        let email = format!(
            "{}@example.org",
            name.to_lowercase().replace(' ', ".").replace('á', "a")
        );
        let body = json!({"delivery_address": address, "contact": {"email": email}});
        let bought = self
            .send(&self.edges, "/v1/orders/checkout", session, &body)
            .await?;
        let order: Value = serde_json::from_slice(bought.body())?;
        let id = order["id"].as_str().context("the order has no id")?;
        let steps = [
            (PAID, "pay", json!({"reference": format!("bank {nth}")})),
            (
                SHIPPED,
                "ship",
                json!({"carrier": "DHL", "tracking": format!("JD{nth:012}")}),
            ),
            (DELIVERED, "parcels/1/deliver", json!({})),
        ];
        for (_, step, body) in steps.iter().filter(|(orders, ..)| nth < *orders) {
            self.send(
                &self.orders,
                &format!("/admin/v1/orders/{id}/{step}"),
                &self.token,
                body,
            )
            .await?;
        }
        Ok(())
    }
}
