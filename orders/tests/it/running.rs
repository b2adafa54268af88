//! Starts `orders` with a real inventory, catalog, PostgreSQL and Redis for each test.

use std::{path::PathBuf, process::Command, sync::LazyLock};

use clap::Parser;
use inventory_api::{Consistency, InventoryClient, OutcomeCode, ReceiveRequest, Stock};
use inventory_raft::RaftListener;
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use storefront_service::Listeners;
pub(crate) use storefront_service::testing::eventually;
use storefront_token::{Claims, Permission, testing::TestKeys};
use storefront_types::{CallContext, CommandId, Quantity, ShopperId, Sku};
use test_support::{ServiceProcess, TestRedis, database_from_template, free_address, single_node};
use time::OffsetDateTime;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::database::migrated;

/// A colleague with all permissions. The signature is valid for every shop of these tests.
pub(crate) static TOKEN: LazyLock<String> = LazyLock::new(|| KEYS.staff_token(Permission::ALL));

/// The token of a colleague with some permissions.
pub(crate) fn staff_token(permissions: &[Permission]) -> String {
    KEYS.staff_token(permissions)
}

/// The token of a seller's colleague.
pub(crate) fn seller_token(seller: &str) -> String {
    KEYS.seller_token(seller)
}

static KEYS: LazyLock<TestKeys> = LazyLock::new(TestKeys::new);

/// Three products. Tests add their stock.
pub(crate) const PRODUCTS: &str = "Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
    lamp,Lamp,Home,Title,Default Title,LAMP,0,20.00\n\
    mug,Mug,Home,Title,Default Title,MUG,0,5.00\n\
    gift,Gift,Home,Title,Default Title,GIFT,0,0.00\n";

/// Everything that `orders` needs.
pub(crate) struct Running {
    pub(crate) http: Client,
    pub(crate) inventory: InventoryClient,
    pub(crate) database_url: String,
    pub(crate) redis_url: String,
    pub(crate) inventory_address: String,
    pub(crate) catalog: String,
    pub(crate) folder: tempfile::TempDir,
    /// Multiplies the timeouts for PostgreSQL and Redis. Tests of these timeouts set it to 1.
    pub(crate) timeout_scale: u8,
    /// Ends with this value.
    _redis: TestRedis,
    stop: CancellationToken,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Running {
    pub(crate) async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let redis = TestRedis::start(folder.path());
        let stop = CancellationToken::new();
        KEYS.write(folder.path());
        let inventory_address = start_inventory(folder.path().join("node"), &stop).await;
        let catalog = start_catalog(
            folder.path().join("products.csv"),
            &inventory_address,
            &stop,
        )
        .await;
        let running = Self {
            http: Client::new(),
            inventory: InventoryClient::new(vec![inventory_address.clone()]),
            database_url: migrated().await,
            redis_url: redis.url(),
            inventory_address,
            catalog,
            folder,
            timeout_scale: 4,
            _redis: redis,
            stop,
        };
        eventually("a leader", async || {
            running.inventory.cluster(&context()).await.ok()?.leader
        })
        .await;
        running
    }

    /// Sends a product to the catalog, or a change of one.
    async fn write_product(&self, request: RequestBuilder, body: Value) -> Value {
        let (status, product) = answer(request.bearer_auth(&*TOKEN).json(&body)).await;
        assert!([200, 201].contains(&status), "{product}");
        product
    }

    /// Publishes a product with one SKU. `in_advance` limits how many the shop sells before it has
    /// them.
    pub(crate) async fn sell(
        &self,
        sku: &str,
        supply: &str,
        price: u32,
        in_advance: Option<u32>,
    ) -> Value {
        let variant = json!({"price": {"amount": price, "currency": "USD"}, "supply": supply, "in_advance": in_advance});
        let product = json!({"state": "published", "title": sku, "handle": sku.to_lowercase(), "variants": {sku: variant}});
        let request = self
            .http
            .post(format!("http://{}/admin/v1/products", self.catalog));
        let product = self.write_product(request, product).await;
        if supply == "gift_card" {
            self.until_for_sale(sku).await;
        }
        product
    }

    /// The catalog tells the inventory a moment later that a SKU needs no stock.
    pub(crate) async fn until_for_sale(&self, sku: &str) {
        let sku = Sku::parse(sku).unwrap();
        eventually("goods without stock for sale", async || {
            let known = Consistency::Linearizable;
            let stock = self.inventory.stock(&context(), &sku, known).await;
            (stock.ok()??.available() > 0).then_some(())
        })
        .await;
    }

    /// Admits a seller, and publishes a product of it.
    pub(crate) async fn sell_for(&self, seller: &str, name: &str, sku: &str, price: u32) {
        let url = |path: &str| format!("http://{}/admin/v1/{path}", self.catalog);
        let details = json!({
            "name": name, "address": "Mill Lane 1", "country": "DE", "email": format!("{seller}@example.org"), "phone": "+49 30 123456",
            "tax_number": "DE123456789", "register_number": "HRB 1", "promises_lawful_goods": true,
        });
        let new = json!({"id": seller, "details": details});
        self.write_product(self.http.post(url("sellers")), new)
            .await;
        let check = self
            .http
            .put(url(&format!("sellers/{seller}/identity-check")));
        assert_eq!(answer(check.bearer_auth(&*TOKEN)).await.0, 200);
        let product = json!({
            "state": "published", "title": format!("Goods of {seller}"), "handle": seller, "owner": seller, "manufacturer": name, "warnings": "None",
            "variants": {sku: {"price": {"amount": price, "currency": "USD"}}},
        });
        self.write_product(self.http.post(url("products")), product)
            .await;
    }

    /// Changes a product with a merge patch.
    pub(crate) async fn change_product(&self, product: &Value, patch: Value) {
        let id = product["id"].as_str().unwrap();
        let path = format!("http://{}/admin/v1/products/{id}", self.catalog);
        let request = self.http.patch(path);
        let seen = format!("\"{}\"", product["version"]);
        self.write_product(request.header("if-match", seen), patch)
            .await;
    }

    /// Starts everything, with 100 lamps and 100 mugs in stock.
    pub(crate) async fn with_stock() -> (Self, ServiceProcess) {
        let running = Self::start().await;
        for sku in ["LAMP", "MUG"] {
            running.receive(sku, "eu-1", 100).await;
        }
        let orders = running.orders(None, &[]).await;
        (running, orders)
    }

    /// Starts a process of `orders` in `eu` and waits until it is ready, or until an armed fault
    /// point ended it.
    pub(crate) async fn orders(&self, fault: Option<&str>, more: &[&str]) -> ServiceProcess {
        self.orders_in("eu", &self.redis_url, fault, more).await
    }

    pub(crate) async fn orders_in(
        &self,
        region: &str,
        redis_url: &str,
        fault: Option<&str>,
        more: &[&str],
    ) -> ServiceProcess {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
        command
            .args(["serve", "--region", region, "--redis-url", redis_url])
            .args(["--inventory", &self.inventory_address])
            .args(["--inventory-plaintext", "--catalog", &self.catalog])
            .arg("--token-keys-file")
            .arg(self.folder.path().join("token-keys"))
            .args(more)
            .env("ORDERS_TIMEOUT_SCALE", self.timeout_scale.to_string())
            .env("DATABASE_URL", &self.database_url);
        // Only one test creates this file.
        let ca = self.folder.path().join("ca.pem");
        if ca.exists() {
            command.env("SSL_CERT_FILE", ca);
        }
        if let Some(point) = fault {
            command.env("ORDERS_FAULT", point);
        }
        ServiceProcess::start(command, &self.folder.path().join("orders.log")).await
    }

    /// A new guest of `eu`.
    pub(crate) fn guest_token(&self) -> String {
        let claims = Claims::new_guest(&"eu".parse().unwrap(), OffsetDateTime::now_utc()).unwrap();
        KEYS.guest.sign(&claims)
    }

    /// A new account of `eu`.
    pub(crate) fn account_token(&self) -> String {
        let account = ShopperId::new(Uuid::now_v7());
        let sid = Uuid::new_v4();
        KEYS.shopper.sign(&Claims::of_shopper(
            account,
            sid,
            &"eu".parse().unwrap(),
            OffsetDateTime::now_utc(),
        ))
    }

    /// Returns the log of all `orders` processes.
    pub(crate) async fn log(&self) -> String {
        tokio::fs::read_to_string(self.folder.path().join("orders.log"))
            .await
            .unwrap_or_default()
    }

    /// Adds units to the stock.
    pub(crate) async fn receive(&self, sku: &str, location: &str, units: u32) {
        let request = ReceiveRequest {
            id: CommandId::new(Uuid::now_v7()),
            sku: Sku::parse(sku).unwrap(),
            location: location.parse().unwrap(),
            quantity: Quantity::new(units).unwrap(),
        };
        assert_eq!(
            self.inventory
                .receive(&context(), &request)
                .await
                .unwrap()
                .outcome,
            OutcomeCode::Ok
        );
    }

    pub(crate) async fn stock(&self, sku: &str) -> Stock {
        self.inventory
            .stock(
                &context(),
                &Sku::parse(sku).unwrap(),
                Consistency::Linearizable,
            )
            .await
            .unwrap()
            .unwrap()
    }

    /// Returns the units on hand at each location that has some.
    pub(crate) async fn on_hand(&self, sku: &str) -> Vec<(String, u64)> {
        let locations = self.stock(sku).await.locations.into_iter();
        locations
            .filter(|at| at.on_hand > 0)
            .map(|at| (at.location.to_string(), at.on_hand))
            .collect()
    }

    pub(crate) async fn sql(&self) -> PgConnection {
        PgConnection::connect(&self.database_url).await.unwrap()
    }

    /// Runs `orders outbox`, and returns its JSON.
    pub(crate) fn outbox(&self, arguments: &[&str]) -> Value {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
        let done = command
            .arg("outbox")
            .args(arguments)
            .env("DATABASE_URL", &self.database_url)
            .output()
            .unwrap();
        assert!(
            done.status.success(),
            "{}",
            String::from_utf8_lossy(&done.stderr)
        );
        serde_json::from_slice(&done.stdout).unwrap()
    }

    /// Returns the events in the region's stream, in order.
    pub(crate) async fn events(&self) -> Vec<Value> {
        let client = redis::Client::open(self.redis_url.as_str()).unwrap();
        // A busy machine can need more than the usual half second for thousands of events.
        let patient = redis::AsyncConnectionConfig::new()
            .set_connection_timeout(None)
            .set_response_timeout(None);
        let redis = client.get_multiplexed_async_connection_with_config(&patient);
        let mut redis = redis.await.unwrap();
        let entries: Vec<(String, Vec<(String, String)>)> = redis::cmd("XRANGE")
            .arg("events:orders")
            .arg("-")
            .arg("+")
            .query_async(&mut redis)
            .await
            .unwrap();
        entries
            .into_iter()
            .map(|(_, fields)| serde_json::from_str(&fields[0].1).unwrap())
            .collect()
    }

    pub(crate) async fn has_event_of(&self, order: &str) -> bool {
        self.events()
            .await
            .iter()
            .any(|event| event["subject"] == order)
    }
}

/// Runs one pass of a job instead of waiting for it, and returns the status of the job.
pub(crate) async fn run_job(orders: &ServiceProcess, job: &str) -> Value {
    let url = format!("{}/jobs/{job}/run", orders.admin_url());
    let (status, job) = answer(Client::new().post(url)).await;
    assert_eq!(status, 200, "{job}");
    job
}

pub(crate) fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

async fn start_inventory(data: PathBuf, stop: &CancellationToken) -> String {
    let [client, raft] = [(); 2].map(|()| free_address());
    let line = single_node("test", &data, client, raft);
    let config = inventory_raft::Config::parse_from(line);
    let listeners = config.listen.bind().await.unwrap();
    let raft = RaftListener::bind(&config).await.unwrap();
    let stop = stop.clone();
    tokio::spawn(async move {
        inventory_raft::run(config, listeners, raft, stop)
            .await
            .unwrap()
    });
    client.to_string()
}

async fn import(csv: PathBuf, products: &str, url: &str) {
    std::fs::write(&csv, products).unwrap();
    let import = catalog::Config::parse_from([
        "catalog",
        "import",
        csv.to_str().unwrap(),
        "--database-url",
        url,
    ]);
    assert_eq!(catalog::run_tool(import.command).await.unwrap(), 0);
}

/// Returns its address.
async fn start_catalog(csv: PathBuf, inventory: &str, stop: &CancellationToken) -> String {
    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        args: catalog::ServeArgs,
    }

    let keys = csv.with_file_name("token-keys");
    let data = csv.with_file_name("catalog");
    let url = database_from_template("catalog", async |url| import(csv, PRODUCTS, url).await).await;
    let listeners = Listeners::loopback().await.unwrap();
    let address = listeners.http_addr().unwrap().to_string();
    let keys = keys.to_str().unwrap();
    let data = data.to_str().unwrap();
    let line = [
        "catalog",
        "--database-url",
        &url,
        "--token-keys-file",
        keys,
        "--data-dir",
        data,
        "--inventory",
        inventory,
        "--inventory-plaintext",
    ];
    let args = Line::parse_from(line).args;
    tokio::spawn(catalog::serve(args, listeners, stop.clone()));
    address
}

/// A shopper who sends requests to one process of `orders`, with a token.
#[derive(Clone)]
pub(crate) struct Shopper {
    pub(crate) http: Client,
    pub(crate) base: String,
    pub(crate) token: String,
}

impl Shopper {
    pub(crate) fn guest(running: &Running, orders: &ServiceProcess) -> Self {
        Self {
            http: running.http.clone(),
            base: orders.url(),
            token: running.guest_token(),
        }
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> RequestBuilder {
        self.http
            .post(format!("{}{path}", self.base))
            .bearer_auth(&self.token)
            .json(body)
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        let answer = self
            .http
            .get(format!("{}{path}", self.base))
            .bearer_auth(&self.token)
            .send()
            .await
            .unwrap();
        answer.json().await.unwrap()
    }

    /// Puts lines into the cart, and waits for the catalog to know their prices.
    pub(crate) async fn fill(&self, lines: &[(&str, u32)]) {
        for (sku, quantity) in lines {
            let body = json!({"sku": sku, "quantity": quantity});
            eventually("a price", async || {
                (self.post("/v1/cart/add", &body).send().await.ok()?.status() == 200).then_some(())
            })
            .await;
        }
    }

    /// Sends a checkout, with the fields of `more` beside the address.
    pub(crate) fn checkout(&self, more: Value) -> RequestBuilder {
        let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
        let mut body = json!({"delivery_address": address});
        body.as_object_mut()
            .unwrap()
            .extend(more.as_object().unwrap().clone());
        self.post("/v1/orders/checkout", &body)
    }

    /// Buys the cart with a new key. Returns the status and the order.
    pub(crate) async fn check_out(&self) -> (u16, Value) {
        answer(
            self.checkout(json!({}))
                .header("idempotency-key", Uuid::new_v4().to_string()),
        )
        .await
    }

    /// Buys these units, and returns the id of the order.
    pub(crate) async fn buy(&self, lines: &[(&str, u32)]) -> String {
        self.fill(lines).await;
        let (status, order) = self.check_out().await;
        assert_eq!(status, 201, "{order}");
        order["id"].as_str().unwrap().to_owned()
    }
}

pub(crate) async fn answer(request: RequestBuilder) -> (u16, Value) {
    let response = request.send().await.unwrap();
    (response.status().as_u16(), response.json().await.unwrap())
}

/// A colleague who sends commands on orders.
pub(crate) struct Operator {
    http: Client,
    base: String,
}

impl Operator {
    pub(crate) fn at(running: &Running, orders: &ServiceProcess) -> Self {
        Self {
            http: running.http.clone(),
            base: format!("{}/admin/v1/orders", orders.url()),
        }
    }

    /// Sends a command. Returns the status and the response.
    pub(crate) async fn send(&self, path: &str, key: Option<&str>, body: Value) -> (u16, Value) {
        let mut request = self
            .http
            .post(format!("{}/{path}", self.base))
            .bearer_auth(&*TOKEN)
            .json(&body);
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let answer = request.send().await.unwrap();
        (answer.status().as_u16(), answer.json().await.unwrap())
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        self.http
            .get(format!("{}{path}", self.base))
            .bearer_auth(&*TOKEN)
            .send()
            .await
            .unwrap()
            .json()
            .await
            .unwrap()
    }
}

/// Waits until the home region has saved its carts in PostgreSQL.
pub(crate) async fn until_saved(running: &Running) {
    let redis = redis::Client::open(running.redis_url.as_str()).unwrap();
    let mut redis = redis.get_multiplexed_async_connection().await.unwrap();
    eventually("PostgreSQL to have the carts", async || {
        let unsaved: u32 = redis::AsyncCommands::scard(&mut redis, "carts-unsaved")
            .await
            .unwrap();
        (unsaved == 0).then_some(())
    })
    .await;
}
