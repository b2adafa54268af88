//! Processes of the service, a mailbox, and the orders that events name.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    process::Command,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{
    Json, Router,
    extract::{Path, State},
    routing::{get, post},
};
use mailbox::Message;
use orders_api::{OrdersToTellRequest, StockRequest, paths};
use redis::aio::MultiplexedConnection;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use storefront_service::{
    Listeners,
    events::{MISSED_EVENTS, MissedEvents, MissedRequest, Place},
};
use storefront_token::{Permission, testing::TestKeys};
use test_support::{
    Client, ServiceProcess, Staff, TestRedis, database_from_template, eventually, free_address,
    saw, serve_mock,
};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

/// Orders by id and stock by SKU, as `orders` returns them.
type Orders = Arc<Mutex<BTreeMap<String, Value>>>;

/// The events with a place. The first one has the row 1.
type Outbox = Arc<Mutex<Vec<String>>>;

pub(crate) struct Running {
    pub(crate) new_ibans: Notices,
    pub(crate) voided_payments: Notices,
    pub(crate) business: Arc<Mutex<Value>>,
    database_url: String,
    redis: TestRedis,
    orders: Orders,
    orders_address: String,
    outbox: Outbox,
    requests_for_orders: Arc<AtomicUsize>,
    mailbox_http: SocketAddr,
    mailbox: Client,
    pub(crate) smtp: SocketAddr,
    stop_mailbox: Mutex<CancellationToken>,
    pub(crate) keys: TestKeys,
    folder: tempfile::TempDir,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop_mailbox();
    }
}

#[derive(Deserialize)]
struct List {
    items: Vec<Message>,
}

async fn order(
    State(orders): State<Orders>,
    Path(id): Path<String>,
) -> Result<Json<Value>, StatusCode> {
    orders
        .lock()
        .unwrap()
        .get(&id)
        .cloned()
        .map(Json)
        .ok_or(StatusCode::NOT_FOUND)
}

/// The order with only the lines and the part of a seller, who reads German.
async fn part(
    State(orders): State<Orders>,
    Path((id, seller)): Path<(String, String)>,
) -> Result<Json<Value>, StatusCode> {
    let Json(mut detail) = order(State(orders), Path(id)).await?;
    let prefix = format!("seller:{seller}:");
    let lines = detail["order"]["lines"].as_array_mut().unwrap();
    lines.retain(|line| line["sku"].as_str().unwrap().starts_with(&prefix));
    let parts = detail["order"]["parts"]
        .as_array_mut()
        .ok_or(StatusCode::NOT_FOUND)?;
    parts.retain(|part| part["seller"] == seller);
    let email = format!("{seller}@example.org");
    Ok(Json(
        json!({"detail": detail, "email": email, "language": "de", "time_zone": "Europe/Berlin"}),
    ))
}

async fn orders_to_tell(
    State(orders): State<Orders>,
    Json(request): Json<OrdersToTellRequest>,
) -> Json<Value> {
    let orders = orders.lock().unwrap();
    let mut ids = request.ids;
    let mut without_browsers = Vec::new();
    for id in request.if_with_browsers {
        match orders.get(&id.to_string()) {
            Some(order) if !order["browsers"][0].is_null() => ids.push(id),
            _ => without_browsers.push(id),
        }
    }
    let found: Vec<_> = ids
        .iter()
        .filter_map(|id| orders.get(&id.to_string()))
        .collect();
    Json(json!({"orders": found, "without_browsers": without_browsers}))
}

fn place(row: usize) -> Place {
    Place {
        transaction_id: 0,
        row_id: i64::try_from(row).unwrap(),
    }
}

/// Returns pages of 20 events.
async fn missed_events(
    State(outbox): State<Outbox>,
    Json(request): Json<MissedRequest>,
) -> Json<MissedEvents> {
    let mut missed = MissedEvents::default();
    for (row, event) in (1..).zip(outbox.lock().unwrap().iter()) {
        let at = place(row);
        let is_wanted = at > request.after && request.until.is_none_or(|until| at <= until);
        if is_wanted && missed.events.len() < 20 {
            missed.events.push(event.clone());
            missed.last = Some(at);
        }
    }
    Json(missed)
}

/// The envelope of an event that happens now.
fn envelope(kind: &str, order: &str, sequence: u32, data: &Value) -> String {
    let now = time::OffsetDateTime::now_utc()
        .format(&time::format_description::well_known::Rfc3339)
        .unwrap();
    json!({"id": format!("{order}:{sequence}"), "type": format!("orders.{kind}.v1"), "time": now, "data": data}).to_string()
}

/// The messages that `orders` asks for.
type Notices = Arc<Mutex<Vec<Value>>>;

async fn untold(State(notices): State<Notices>) -> Json<Vec<Value>> {
    Json(notices.lock().unwrap().clone())
}

async fn told(State(notices): State<Notices>, Path(id): Path<String>) {
    notices.lock().unwrap().retain(|notice| notice["id"] != id);
}

async fn public_business(State(business): State<Arc<Mutex<Value>>>) -> Json<Value> {
    Json(business.lock().unwrap().clone())
}

async fn stock(State(orders): State<Orders>, Json(request): Json<StockRequest>) -> Json<Value> {
    let orders = orders.lock().unwrap();
    Json(
        json!({"items": request.skus.iter().filter_map(|sku| orders.get(sku.as_str())).collect::<Vec<_>>()}),
    )
}

async fn texts(Path(language): Path<String>) -> Json<Value> {
    let terms =
        json!({"title": "Terms", "text": format!("<p>The terms &amp; more in {language}</p>")});
    Json(json!({"texts": [terms]}))
}

impl Running {
    /// Changes what `orders` knows about an order.
    pub(crate) fn change(&self, order: &str, change: impl FnOnce(&mut Value)) {
        change(self.orders.lock().unwrap().get_mut(order).unwrap());
    }

    pub(crate) fn set_stock(&self, sku: &str, available: u32) {
        let item = json!({"sku": sku, "title": "Desk <Lamp>", "titles": {"de": "Tischlampe"}, "url": "https://shop.example/products/lamp", "available": available});
        self.orders.lock().unwrap().insert(sku.to_owned(), item);
    }

    pub(crate) async fn start() -> Self {
        let url = database_from_template("notifications", async |url| {
            let mut sql = PgConnection::connect(url).await.unwrap();
            sqlx::migrate!().run(&mut sql).await.unwrap();
        });
        Self::start_on(url.await).await
    }

    pub(crate) async fn start_on(database_url: String) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let redis = TestRedis::start(folder.path());
        let orders = Orders::default();
        let outbox = Outbox::default();
        let requests_for_orders = Arc::new(AtomicUsize::new(0));
        let requests = requests_for_orders.clone();
        let count = move |request: axum::extract::Request| {
            requests.fetch_add(1, Ordering::Relaxed);
            std::future::ready(request)
        };
        let new_ibans = Notices::default();
        let voided_payments = Notices::default();
        let business = Arc::new(Mutex::new(json!(orders_api::PublicBusiness::default())));
        let app = Router::new()
            .route("/internal/v1/orders/{id}", get(order))
            .route(paths::INTERNAL_PART, get(part))
            .route(paths::ORDERS_TO_TELL, post(orders_to_tell))
            .route_layer(axum::middleware::map_request(count))
            .route(
                MISSED_EVENTS,
                post(missed_events).with_state(outbox.clone()),
            )
            .route(
                paths::BANK_ACCOUNT_NOTICES,
                get(untold).with_state(new_ibans.clone()),
            )
            .route(
                paths::BANK_ACCOUNT_TOLD,
                post(told).with_state(new_ibans.clone()),
            )
            .route(
                paths::VOIDED_PAYMENTS,
                get(untold).with_state(voided_payments.clone()),
            )
            .route(
                paths::PUBLIC_BUSINESS,
                get(public_business).with_state(business.clone()),
            )
            .route("/internal/v1/stock", post(stock))
            .route("/internal/v1/contract-texts/{language}", get(texts))
            .with_state(orders.clone());
        let orders_address = serve_mock(app).await;
        let mailbox_http = free_address();
        let running = Self {
            database_url,
            redis,
            orders,
            orders_address,
            outbox,
            new_ibans,
            voided_payments,
            business,
            requests_for_orders,
            mailbox_http,
            mailbox: Client::new(mailbox_http),
            smtp: free_address(),
            stop_mailbox: Mutex::default(),
            keys: TestKeys::new(),
            folder,
        };
        running.keys.write(running.folder.path());
        running.start_mailbox().await;
        running
    }

    /// Starts an empty mailbox at the same addresses as before.
    pub(crate) async fn start_mailbox(&self) {
        let (http, smtp) = eventually("the mailbox's ports to be free", async || {
            Some((
                TcpListener::bind(self.mailbox_http).await.ok()?,
                TcpListener::bind(self.smtp).await.ok()?,
            ))
        })
        .await;
        let stop = CancellationToken::new();
        *self.stop_mailbox.lock().unwrap() = stop.clone();
        let admin = TcpListener::bind("127.0.0.1:0").await.unwrap();
        tokio::spawn(mailbox::run(Listeners { http, admin }, smtp, stop));
    }

    pub(crate) fn stop_mailbox(&self) {
        self.stop_mailbox.lock().unwrap().cancel();
    }

    /// Starts the service and waits until it is ready.
    pub(crate) async fn notifications(&self, region: &str) -> ServiceProcess {
        self.notifications_with(region, &["--allow-private-webhooks"])
            .await
    }

    pub(crate) async fn notifications_with(&self, region: &str, flags: &[&str]) -> ServiceProcess {
        let http = free_address();
        let mut command = Command::new(env!("CARGO_BIN_EXE_notifications"));
        command
            .args(["serve", "--region", region])
            .args(["--orders", &self.orders_address])
            .args(["--redis-url", &self.redis.url()])
            .args(["--public-url", &format!("http://{http}")])
            .args(["--sms-account", "AC1", "--sms-from", "+4915100"])
            .args(["--send-timeout-s", "2", "--push-domains", "127.0.0.1"])
            .arg("--token-keys-file")
            .arg(self.folder.path().join("token-keys"))
            .args(flags)
            .env("MAIL_FROM", "Common Goods <shop@localhost>")
            .env("SMTP_URL", format!("smtp://{}", self.smtp))
            .env("SMS_URL", format!("http://{}", self.mailbox_http))
            .env("SMS_TOKEN", "secret")
            .env("DATABASE_URL", &self.database_url);
        let log = self.folder.path().join("notifications.log");
        ServiceProcess::start_at(http, command, &log).await
    }

    pub(crate) fn staff(&self, at: &ServiceProcess, may: Permission) -> Staff {
        Staff::new(at.http, self.keys.staff_token(&[may]))
    }

    pub(crate) async fn sql(&self) -> PgConnection {
        PgConnection::connect(&self.database_url).await.unwrap()
    }

    /// `rows` is a table, perhaps with a `where` clause.
    pub(crate) async fn count(&self, rows: &str) -> i64 {
        let count = sqlx::query_scalar(AssertSqlSafe(format!("select count(*) from {rows}")));
        count.fetch_one(&mut self.sql().await).await.unwrap()
    }

    /// The results of a query for one column of text.
    pub(crate) async fn column(&self, query: &'static str) -> Vec<String> {
        let column = sqlx::query_scalar(query);
        column.fetch_all(&mut self.sql().await).await.unwrap()
    }

    async fn redis(&self) -> MultiplexedConnection {
        let client = redis::Client::open(self.redis.url()).unwrap();
        client.get_multiplexed_async_connection().await.unwrap()
    }

    /// Stores an order of two lamps with this contact, and returns its id.
    pub(crate) fn order(&self, contact: Option<Value>) -> String {
        let id = Uuid::new_v4().to_string();
        let money = |amount: i64| json!({"amount": amount, "currency": "USD"});
        let order = json!({
            "id": id, "number": "7K2M9-4XQ0D", "status": "placed", "placed_at": "2026-12-21T12:00:00Z",
            "lines": [{"sku": "LAMP", "title": "Desk <Lamp>", "quantity": 2, "unit_price": money(1_999)}],
            "discounts": [], "shipping": money(0), "shipping_method": "standard", "tax": money(0), "tax_included": true,
            "total": money(3_998), "link": format!("https://shop.example/orders/{id}/track?token=T"),
            "delivery_address": {"name": "Ada Moreno", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"},
        });
        let detail = json!({
            "order": order, "contact": contact, "shopper_id": Uuid::new_v4(), "version": 1, "is_paid": true,
            "allowed": [], "history": [], "effects": [],
        });
        self.orders.lock().unwrap().insert(id.clone(), detail);
        id
    }

    /// Publishes an event as `orders` does, and returns it.
    pub(crate) async fn publish(&self, kind: &str, order: &str, sequence: u32) -> String {
        let data = json!({"order_id": order, "lines": [{"sku": "LAMP", "quantity": 2}]});
        self.publish_data(kind, order, sequence, data).await
    }

    pub(crate) async fn publish_data(
        &self,
        kind: &str,
        order: &str,
        sequence: u32,
        data: Value,
    ) -> String {
        let event = envelope(kind, order, sequence, &data);
        let mut add = redis::cmd("XADD");
        add.arg("events:orders").arg("*").arg("event").arg(&event);
        add.query_async::<String>(&mut self.redis().await)
            .await
            .unwrap();
        event
    }

    /// Writes the event of a new order to the outbox, and perhaps to Redis.
    pub(crate) async fn publish_with_place(&self, order: &str, data: Value, is_in_redis: bool) {
        let event = envelope("order-placed", order, 1, &data);
        let row = {
            let mut outbox = self.outbox.lock().unwrap();
            outbox.push(event.clone());
            outbox.len()
        };
        if is_in_redis {
            let mut add = redis::cmd("XADD");
            add.arg("events:orders").arg("*").arg("event").arg(event);
            add.arg("previous").arg(place(row - 1).to_string());
            add.arg("place").arg(place(row).to_string());
            add.exec_async(&mut self.redis().await).await.unwrap();
        }
    }

    pub(crate) fn requests_for_orders(&self) -> usize {
        self.requests_for_orders.load(Ordering::Relaxed)
    }

    pub(crate) async fn received(&self, to: &str) -> Vec<Message> {
        let url = self.mailbox.url("/v1/messages");
        let url = reqwest::Url::parse_with_params(&url, [("to", to)]).unwrap();
        self.mailbox.get(url.as_str()).await.parse::<List>().items
    }

    /// Waits for the first message to an address.
    pub(crate) async fn first(&self, to: &str) -> Message {
        eventually(&format!("a message to {to}"), async || {
            self.received(to).await.pop()
        })
        .await
    }

    /// Waits until the service has decided about all messages. Returns the outcomes of those about
    /// orders, in the order of their arrival.
    pub(crate) async fn outcomes(&self, count: usize) -> Vec<String> {
        let mut sql = self.sql().await;
        eventually("the outcomes", async || {
            let waiting: i64 = sqlx::query_scalar("select count(*) from message where done_at is null and channel <> 'push'")
                .fetch_one(&mut sql)
                .await
                .unwrap();
            let done =
                "select outcome from message where done_at is not null and channel <> 'push' order by created_at, event_id";
            let outcomes: Vec<String> = sqlx::query_scalar(done).fetch_all(&mut sql).await.unwrap();
saw((waiting, &outcomes));
            (waiting == 0 && outcomes.len() == count).then_some(outcomes)
        })
        .await
    }
}

pub(crate) fn email(address: &str) -> Option<Value> {
    Some(json!({"email": address}))
}
