//! Gives the demo shop three weeks of orders, so that the dashboard has something to show. They are
//! real purchases that get an earlier date.

use std::{
    fs,
    io::{BufRead, BufReader},
    thread,
    time::Duration,
};

use anyhow::{Context, ensure};
use bytes::Bytes;
use deploy_api::ProcessKind;
use http::{Method, Request, Response};
use local_servers::Postgres;
use serde_json::{Value, json};
use storefront_tls::Peers;
use storefront_token::{Permission, SigningKeys, testing::staff_token};
use storefront_types::CallContext;
use uuid::Uuid;

use crate::supervisor::Supervisor;

const ORDERS: u64 = 160;

const THREE_WEEKS_MIN: u64 = 21 * 24 * 60;

const MAX_FAILURES: u32 = 20;

const LIMIT: Duration = Duration::from_secs(20);

/// The edges limit how fast one address registers shoppers.
const PAUSE: Duration = Duration::from_millis(100);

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

/// Places the orders in the background, once in the life of a topology.
pub(crate) fn begin(supervisor: &Supervisor) {
    let topology = supervisor.topology();
    let data = supervisor.dir().data_of("demo-orders");
    let stock = data.with_file_name("stock.jsonl");
    let keys = data.with_file_name("staff-keys.json");
    let is_demo = data.with_file_name("demo-shop.json").exists();
    let password = supervisor.secrets().postgres.clone();
    // Created first, so that a second start never adds more orders.
    if !is_demo || data.exists() || fs::write(&data, "").is_err() {
        return;
    }
    let place = move || {
        let peers = |kind| Peers::in_plaintext(&topology.http_of(kind), LIMIT);
        let token = staff_token(
            &SigningKeys::open(&keys)?,
            &[Permission::Orders, Permission::Ship, Permission::Refunds],
        );
        let customer = Customer {
            edges: peers(ProcessKind::Edge),
            orders: peers(ProcessKind::Orders),
            token,
        };
        let lines: Vec<String> = BufReader::new(fs::File::open(stock)?)
            .lines()
            .collect::<Result<_, _>>()?;
        let skus: Vec<String> = lines.iter().filter_map(|line| sku_in_stock(line)).collect();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let postgres = topology.http_of(ProcessKind::Postgres);
        let port = postgres
            .first()
            .and_then(|address| address.rsplit(':').next()?.parse().ok())
            .context("no PostgreSQL")?;
        ensure!(!skus.is_empty(), "no product has enough stock");
        let mut failures = 0;
        for nth in 0..ORDERS {
            let sku = &skus[usize::try_from(nth * nth * 7 + nth)? % skus.len()];
            let age_min = THREE_WEEKS_MIN * (ORDERS - nth) / ORDERS + (nth * 37) % 90;
            match runtime.block_on(customer.buy(nth, sku, age_min)) {
                Ok(order) => backdate(port, &password, &order, age_min)?,
                // Some products of the demo catalog are not for sale.
                Err(_) if failures < MAX_FAILURES => failures += 1,
                Err(error) => return Err(error),
            }
            thread::sleep(PAUSE);
        }
        anyhow::Ok(())
    };
    thread::spawn(move || {
        if let Err(error) = place() {
            eprintln!("The demo shop has fewer orders than planned: {error:#}");
        }
    });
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

    /// Returns the id of the order. Older orders are paid, shipped and delivered.
    async fn buy(&self, nth: u64, sku: &str, age_min: u64) -> anyhow::Result<String> {
        let name = NAMES[usize::try_from(nth)? % NAMES.len()];
        let (city, postcode) = CITIES[usize::try_from(nth / 5)? % CITIES.len()];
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
        let id = order["id"]
            .as_str()
            .context("the order has no id")?
            .to_owned();
        let steps = [
            (0, "pay", json!({"reference": format!("bank {nth}")})),
            (
                60 * 60,
                "ship",
                json!({"carrier": "DHL", "tracking": format!("JD{nth:012}")}),
            ),
            (75 * 60, "parcels/1/deliver", json!({})),
        ];
        for (_, step, body) in steps.iter().filter(|(from, ..)| age_min >= *from) {
            self.send(
                &self.orders,
                &format!("/admin/v1/orders/{id}/{step}"),
                &self.token,
                body,
            )
            .await?;
        }
        Ok(id)
    }
}

/// Moves an order into the past. Each step after the purchase follows 14 hours after the one
/// before.
fn backdate(port: u16, password: &str, order: &str, age_min: u64) -> anyhow::Result<()> {
    let sql = format!(
        "\\connect orders
         update shop_order set placed_at = placed_at - interval '{age_min} minutes' where id = '{order}';
         update order_transition set at = least(at, at - interval '{age_min} minutes' + (version - 2) * interval '14 hours') where order_id = '{order}';"
    );
    Postgres::query(port, password, &sql)?;
    Ok(())
}
