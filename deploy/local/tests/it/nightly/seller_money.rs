//! A drill: `orders` and PostgreSQL are killed while sellers ship, refund, and get their payouts.

use std::{
    path::Path,
    process::Command,
    sync::atomic::{AtomicU32, Ordering::Relaxed},
};

use deploy::{Payments, Spec};
use deploy_api::ProcessKind::{self, Catalog, Orders};
use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Client, Shopper, Staff, eventually, until};
use uuid::Uuid;

use crate::{
    running::Running,
    shop::Api,
    stores::{beside_orders, receive, sql, stores_agree},
};

const ORDERS: i64 = 24;

/// Staff who work at the same time.
const DESKS: usize = 4;

/// Stripe pays the first one, and the bank the second.
const SELLERS: [&str; 2] = ["oilmill", "potter"];

/// After so many answered commands, these processes are killed. Each order has seven commands.
const KILLS: [(u32, &[&str]); 5] = [
    (15, &["orders-eu"]),
    (40, &["postgres"]),
    (65, &["orders-eu", "postgres"]),
    (90, &["orders-eu"]),
    (115, &["postgres"]),
];

/// Each part costs 30.00, and 10.00 go back. The shop keeps 10 % of the rest, and 19 % of that.
const FOR_THE_SELLER: i64 = 2_000 - 200 - 38;

struct Owner<'a> {
    running: &'a Running,
    addresses: [(ProcessKind, String); 2],
    answered: AtomicU32,
    repeated: AtomicU32,
}

fn euros(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

fn sku(seller: &str) -> String {
    format!("seller:{seller}:JAR")
}

impl Owner<'_> {
    /// Repeats a request with the same key until it has a clear answer, as the dashboard does.
    async fn send(
        &self,
        service: ProcessKind,
        method: Method,
        path: &str,
        body: Value,
    ) -> (u16, Value) {
        let (_, address) = self
            .addresses
            .iter()
            .find(|(kind, _)| *kind == service)
            .unwrap();
        let key = Uuid::new_v4().to_string();
        let staff = Staff::new(address, self.running.staff_token());
        eventually(path, async || {
            let mut request = staff.request(method.clone(), path).key(&key).if_match(0);
            if !body.is_null() {
                request = request.json(&body);
            }
            let answer = request
                .try_send()
                .await
                .ok()
                .filter(|answer| answer.status < 500);
            let Some(answer) = answer else {
                self.repeated.fetch_add(1, Relaxed);
                return None;
            };
            self.answered.fetch_add(1, Relaxed);
            Some(answer.parts())
        })
        .await
    }

    async fn done(&self, service: ProcessKind, method: Method, path: &str, body: Value) -> Value {
        let (status, answer) = self.send(service, method, path, body).await;
        assert!(status < 300, "{path}: {answer}");
        answer
    }

    async fn get(&self, path: &str) -> Value {
        self.done(Orders, Method::GET, path, Value::Null).await
    }

    async fn admit(&self, seller: &str) {
        let details = json!({"name": seller, "address": "Lane 1", "country": "DE", "email": "seller@example.org", "phone": "030 123456",
            "tax_number": "DE123456789", "register_number": "HRB 1", "promises_lawful_goods": true});
        self.done(
            Catalog,
            Method::POST,
            "sellers",
            json!({"id": seller, "details": details}),
        )
        .await;
        self.done(
            Catalog,
            Method::PUT,
            &format!("sellers/{seller}/identity-check"),
            Value::Null,
        )
        .await;
        let product = json!({"title": seller, "state": "published", "owner": seller, "manufacturer": seller, "warnings": "None",
            "variants": {sku(seller): {"price": euros(1_000)}}});
        self.done(Catalog, Method::POST, "products", product).await;
        receive(self.running, &sku(seller), 1_000).await;
        let path = format!("balances/{seller}");
        until("the catalog to know the seller", async || {
            let (status, _) = self.send(Orders, Method::GET, &path, Value::Null).await;
            status == 200
        })
        .await;
    }

    async fn open_accounts(&self) {
        let account = json!({"iban": "DE89370400440532013000", "holder": "A holder"});
        for path in ["payouts/bank-account", "balances/potter/bank-account"] {
            self.done(Orders, Method::PUT, path, account.clone()).await;
        }
        eventually("the message about the IBAN", async || {
            self.get("balances/potter").await["bank_account"]["counts_at"]
                .as_str()
                .map(drop)
        })
        .await;
        sql(
            self.running,
            "orders",
            "update bank_account set counts_at = now()",
        );
        self.done(
            Orders,
            Method::PATCH,
            "seller-terms/oilmill",
            json!({"way": "stripe"}),
        )
        .await;
        let back = json!({"return_url": "http://localhost/"});
        let page = self
            .done(Orders, Method::POST, "balances/oilmill/stripe", back)
            .await;
        let provider = Client::new(page["url"].as_str().unwrap());
        provider
            .encoded_form("", "choice=approve")
            .await
            .expect(303);
        assert_eq!(self.get("balances/oilmill").await["stripe"], "ready");
    }

    /// A bank file may find nothing to pay.
    async fn pay_out(&self) {
        self.send(Orders, Method::POST, "bank-files", json!({}))
            .await;
        self.done(Orders, Method::POST, "payouts/transfers", Value::Null)
            .await;
    }

    async fn work_on(&self, orders: &[String]) {
        for order in orders {
            let command = async |name: &str, body: Value| {
                self.done(
                    Orders,
                    Method::POST,
                    &format!("orders/{order}/{name}"),
                    body,
                )
                .await
            };
            command("allocate", json!({})).await;
            for seller in SELLERS {
                command(
                    "ship",
                    json!({"carrier": "DHL", "lines": [{"sku": sku(seller), "quantity": 3}]}),
                )
                .await;
            }
            self.pay_out().await;
            command(
                "refund",
                json!({"lines": [{"sku": sku(SELLERS[0]), "quantity": 1}]}),
            )
            .await;
            command(
                "refund",
                json!({"amount": euros(1_000), "seller": SELLERS[1]}),
            )
            .await;
        }
    }

    async fn kill(&self) {
        for (after, names) in KILLS {
            until("more commands", async || {
                self.answered.load(Relaxed) >= after
            })
            .await;
            let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
            self.running.kill_all(names.clone()).await;
            self.running.start_all_of(names).await;
        }
    }
}

async fn buy(owner: &Owner<'_>, shopper: &Shopper) -> String {
    for seller in SELLERS {
        shopper.fill(&[(&sku(seller), 3)]).await;
    }
    let key = Uuid::new_v4().to_string();
    let bought = eventually("a checkout", async || {
        let checkout = shopper.checkout(json!({"payment_method": "pm_card_bypassPending"}));
        let answer = checkout.key(&key).try_send().await.ok()?;
        (answer.status != 429 && answer.status < 500).then_some(answer)
    })
    .await;
    let order = bought.json();
    let id = order["id"]
        .as_str()
        .unwrap_or_else(|| panic!("{order}"))
        .to_owned();
    until("the payment", async || {
        let path = format!("orders/{id}");
        let (_, order) = owner.send(Orders, Method::GET, &path, Value::Null).await;
        order["is_paid"] == true
    })
    .await;
    id
}

/// Runs a command that compares, and returns its report.
fn report(command: &mut Command) -> Value {
    let done = command.args(["--output", "json"]).output().unwrap();
    serde_json::from_slice(&done.stdout)
        .unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&done.stderr)))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crashes_during_payouts_and_refunds_lose_no_cent() {
    let spec = Spec::read(Some(Path::new("one-region"))).unwrap();
    let running = Running::start(spec.with_payments(Payments::Sandbox)).await;
    let topology = running.topology();
    let owner = Owner {
        running: &running,
        addresses: [Catalog, Orders].map(|kind| (kind, topology.http_of(kind)[0].clone())),
        answered: AtomicU32::new(0),
        repeated: AtomicU32::new(0),
    };
    let terms = json!({"commission_ppm": 100_000, "tax_ppm": 190_000, "return_days": 0});
    owner
        .done(Orders, Method::PATCH, "seller-terms", terms)
        .await;
    for seller in SELLERS {
        owner.admit(seller).await;
    }
    owner.open_accounts().await;
    let api = Api::new(&running);
    let shopper = api.register().await;
    let mut orders = Vec::new();
    for _ in 0..ORDERS {
        orders.push(buy(&owner, &shopper).await);
    }

    owner.answered.store(0, Relaxed);
    owner.repeated.store(0, Relaxed);
    let desks = orders
        .chunks(orders.len() / DESKS)
        .map(|orders| owner.work_on(orders));
    tokio::join!(join_all(desks), owner.kill());
    assert!(owner.repeated.load(Relaxed) > 0, "no kill hit a command");
    // A transfer that a crash has cut off would wait for its next attempt.
    sql(
        &running,
        "orders",
        "update payout set next_attempt_at = now()",
    );
    let payouts = eventually("the last payouts", async || {
        owner.pay_out().await;
        let balances = owner.get("balances").await["items"].clone();
        let payouts = owner.get("payouts?limit=200").await["items"]
            .as_array()?
            .clone();
        let is_open = |payout: &Value| {
            payout["way"] == "stripe"
                && !matches!(payout["state"].as_str(), Some("paid" | "failed"))
        };
        let is_paid = balances
            .as_array()?
            .iter()
            .all(|balance| balance["payable"] == euros(0));
        (is_paid && !payouts.iter().any(is_open)).then_some(payouts.len())
    })
    .await;
    for balance in owner.get("balances").await["items"].as_array().unwrap() {
        let sum: i64 = ["open", "due", "paid_out"]
            .iter()
            .filter_map(|name| balance[name]["amount"].as_i64())
            .sum();
        assert_eq!(sum, ORDERS * FOR_THE_SELLER, "{balance}");
    }

    let key = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(key.path(), "sk_test_of_the_drill").unwrap();
    let provider = format!("http://{}", topology.http_of(ProcessKind::Payments)[0]);
    let mut ledger = beside_orders(&running, "orders");
    ledger.args(["ledger", "--payments", "stripe", "--payment-url", &provider]);
    let compared = report(ledger.arg("--payment-key-file").arg(key.path()));
    println!(
        "{} repeated commands, {payouts} payouts, {compared}",
        owner.repeated.load(Relaxed)
    );
    assert_eq!(compared["differences"], json!([]));
    assert_eq!(compared["orders"], ORDERS);
    assert_ne!(compared["transfers"], 0);
    stores_agree(&running).await;
    assert_eq!(
        report(&mut running.chaos(&["audit"]))["differences"],
        json!([])
    );

    sql(
        &running,
        "orders",
        "delete from booking where id = (select min(id) from booking where kind = 'refunded')",
    );
    let planted = report(&mut running.chaos(&["audit"]));
    assert_eq!(
        planted["differences"][0]["kind"], "money_not_shared",
        "{planted}"
    );
}
