//! Deliveries on the way.

use std::process::Command;

use futures_util::future::join_all;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use sqlx::Executor;
use storefront_token::Permission;
use test_support::ServiceProcess;
use uuid::Uuid;

use super::running::{Running, Shopper, TOKEN, answer, eventually, staff_token};

struct Desk<'a> {
    running: &'a Running,
    base: String,
    token: String,
}

impl<'a> Desk<'a> {
    fn at(running: &'a Running, orders: &ServiceProcess) -> Self {
        Self {
            running,
            base: orders.url(),
            token: TOKEN.clone(),
        }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}/admin/v1/{path}", self.base);
        let request = self.running.http.request(method, url);
        request.bearer_auth(&self.token)
    }

    async fn get(&self, path: &str) -> Value {
        let (status, body) = answer(self.request(Method::GET, path)).await;
        assert_eq!(status, 200, "{path}: {body}");
        body
    }

    async fn add(&self, key: &str, body: &Value) -> (u16, Value) {
        let request = self.request(Method::POST, "deliveries");
        answer(request.header("idempotency-key", key).json(body)).await
    }

    /// Notes a delivery of lamps.
    async fn lamps(&self, quantity: u32, day: &str) -> Value {
        let body = json!({"sku": "LAMP", "location": "eu-1", "quantity": quantity, "expected_on": day, "note": "PO-7"});
        let (status, delivery) = self.add(&Uuid::new_v4().to_string(), &body).await;
        assert_eq!(status, 201, "{delivery}");
        delivery
    }

    /// A request of somebody who has seen this version of a delivery.
    fn about(&self, seen: &Value, method: Method, step: &str) -> RequestBuilder {
        let path = format!("deliveries/{}{step}", seen["id"].as_str().unwrap());
        let version = format!("\"{}\"", seen["version"]);
        self.request(method, &path).header("if-match", version)
    }

    fn receive(&self, seen: &Value, key: &str, body: Value) -> RequestBuilder {
        let request = self.about(seen, Method::POST, "/receive");
        request.header("idempotency-key", key).json(&body)
    }
}

async fn lamps(running: &Running) -> u64 {
    let places = running.on_hand("LAMP").await;
    places.iter().map(|(_, units)| units).sum()
}

#[tokio::test(flavor = "multi_thread")]
async fn clicks_and_colleagues_receive_a_delivery_once() {
    let (running, orders) = Running::with_stock().await;
    let desk = Desk::at(&running, &orders);
    let delivery = desk.lamps(10, "2100-01-05").await;
    assert_eq!(lamps(&running).await, 100);

    let keys = ["ada", "ada", "ada", "bob", "bob", "cem"];
    let clicks = keys.map(|key| answer(desk.receive(&delivery, key, json!({}))));
    let answers = join_all(clicks).await;
    let winner = answers.iter().position(|(status, _)| *status == 200);
    let winner = keys[winner.unwrap()];
    for (key, (status, body)) in keys.iter().zip(&answers) {
        let expected = if *key == winner { 200 } else { 412 };
        assert_eq!(*status, expected, "{key}: {body}");
    }
    assert_eq!(lamps(&running).await, 110);
    let (status, _) = answer(desk.receive(&delivery, winner, json!({"quantity": 3}))).await;
    assert_eq!(status, 422);
    assert_eq!(desk.get("deliveries").await["items"], json!([]));
    let received = desk.get("deliveries?state=received").await;
    assert_eq!(received["items"][0]["received"], 10);

    let history = desk.get("stock/LAMP/history").await;
    let last = &history["items"][0];
    assert_eq!(last["reason"], "PO-7");
    assert!(last["by"].as_str().unwrap().starts_with("staff:"), "{last}");
    let log = desk.get("audit?object=stock:LAMP").await;
    assert_eq!(log["items"].as_array().unwrap().len(), 2, "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_comes_short_changes_and_is_cancelled() {
    let (running, orders) = Running::with_stock().await;
    let desk = Desk::at(&running, &orders);
    let later = desk.lamps(10, "2100-01-05").await;
    let late = desk.lamps(5, "2020-02-29").await;
    assert_eq!(later["is_late"], false);
    let first = desk.get("deliveries?limit=1&sku=LAMP").await;
    assert_eq!(first["items"][0]["is_late"], true);
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = desk.get(&format!("deliveries?cursor={cursor}")).await;
    assert_eq!(second["items"], json!([later]));
    for list in ["stock", "stock?sku=LAMP"] {
        let incoming = &desk.get(list).await["items"][0]["incoming"];
        let expected = json!({"quantity": 15, "expected_on": "2020-02-29"});
        assert_eq!(*incoming, expected, "{list}");
    }

    let (_, rest) = answer(desk.receive(&later, "a", json!({"quantity": 4}))).await;
    assert_eq!(rest["quantity"], 6);
    assert_eq!(rest["state"], "expected");
    let (status, _) = answer(desk.receive(&later, "b", json!({}))).await;
    assert_eq!(status, 412, "a colleague still sees 10 units");
    let change = json!({"quantity": 7, "expected_on": "2100-02-01", "note": null});
    let (status, _) = answer(desk.about(&later, Method::PATCH, "").json(&change)).await;
    assert_eq!(status, 412);
    let (_, changed) = answer(desk.about(&rest, Method::PATCH, "").json(&change)).await;
    assert_eq!(changed["quantity"], 7);
    assert_eq!(changed["expected_on"], "2100-02-01");
    assert_eq!(changed["note"], Value::Null);
    for _ in 0..2 {
        let (_, cancelled) = answer(desk.about(&changed, Method::POST, "/cancel")).await;
        assert_eq!(cancelled["state"], "cancelled");
    }
    let (status, _) = answer(desk.receive(&changed, "c", json!({}))).await;
    assert_eq!(status, 412);

    let short = json!({"quantity": 2, "is_last": true});
    let (_, closed) = answer(desk.receive(&late, "d", short)).await;
    assert_eq!(closed["state"], "received");
    let more = desk.lamps(1, "2100-01-05").await;
    let (_, closed) = answer(desk.receive(&more, "e", json!({"quantity": 3}))).await;
    assert_eq!(closed["quantity"], 0);
    assert_eq!(lamps(&running).await, 109);
    let stock = desk.get("stock?sku=LAMP").await;
    assert_eq!(stock["items"][0]["incoming"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_needs_the_permission_and_right_values() {
    let (running, orders) = Running::with_stock().await;
    let desk = Desk::at(&running, &orders);
    let right =
        json!({"sku": "NEW", "location": "eu-1", "quantity": 5, "expected_on": "2100-01-05"});
    for (field, value) in [
        ("quantity", json!(0)),
        ("expected_on", json!("2100-02-30")),
        ("expected_on", json!("0026-01-05")),
        ("location", json!("eu1")),
        ("note", json!("x".repeat(501))),
    ] {
        let mut wrong = right.clone();
        wrong[field] = value;
        let (status, problem) = desk.add("wrong", &wrong).await;
        assert_eq!(status, 400, "{wrong}");
        assert_eq!(problem["invalid_params"][0]["name"], field, "{problem}");
    }
    let (_, delivery) = desk.add("once", &right).await;
    assert_eq!(desk.add("once", &right).await.1, delivery);
    let mut other = right.clone();
    other["quantity"] = json!(6);
    assert_eq!(desk.add("once", &other).await.0, 422);
    let stock = desk.get("stock?sku=NEW").await;
    assert_eq!(stock["items"][0]["incoming"]["quantity"], 5);

    let reader = Desk {
        token: staff_token(&[Permission::Orders]),
        ..desk
    };
    assert_eq!(reader.get("deliveries").await["items"], json!([delivery]));
    assert_eq!(reader.add("new", &right).await.0, 403);
    for request in [
        reader.receive(&delivery, "a", json!({})),
        reader.about(&delivery, Method::POST, "/cancel"),
        reader.about(&delivery, Method::PATCH, "").json(&json!({})),
    ] {
        assert_eq!(answer(request).await.0, 403);
    }
}

async fn all_answered(running: &Running) {
    eventually("the answer of the inventory", async || {
        let waiting = "select count(*) from incoming_receipt where answered_at is null";
        let waiting = sqlx::query_scalar::<_, i64>(waiting);
        let waiting = waiting.fetch_one(&mut running.sql().await).await.unwrap();
        (waiting == 0).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_during_a_receipt_adds_the_units_once() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    for (point, expected) in [("after-receipt", 110), ("after-booking", 120)] {
        let mut orders = running.orders(Some(point), &[]).await;
        let desk = Desk::at(&running, &orders);
        let delivery = desk.lamps(10, "2100-01-05").await;
        let lost = desk.receive(&delivery, "a", json!({})).send().await;
        assert!(lost.is_err(), "{point}");
        orders.crashed().await;

        let orders = running.orders(None, &[]).await;
        all_answered(&running).await;
        assert_eq!(lamps(&running).await, expected, "{point}");
        let desk = Desk::at(&running, &orders);
        assert_eq!(answer(desk.receive(&delivery, "a", json!({}))).await.0, 200);
        assert_eq!(lamps(&running).await, expected, "{point}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receipt_that_is_too_old_for_the_inventory_is_expected_again() {
    let (running, orders) = Running::with_stock().await;
    let desk = Desk::at(&running, &orders);
    let delivery = desk.lamps(10, "2100-01-05").await;
    answer(desk.receive(&delivery, "a", json!({}))).await;
    // An id of the year 2020.
    let old = "update incoming_receipt set answered_at = null, command = '01700000-0000-7000-8000-000000000000'";
    running.sql().await.execute(old).await.unwrap();
    all_answered(&running).await;
    assert_eq!(lamps(&running).await, 110);
    let open = &desk.get("deliveries").await["items"][0];
    assert_eq!(open["quantity"], 10);
    assert_eq!(open["is_unconfirmed"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_repeats_a_receipt_before_the_orders_that_bought_its_units() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let desk = Desk::at(&running, &orders);
    let delivery = desk.lamps(10, "2100-01-05").await;
    answer(desk.receive(&delivery, "a", json!({}))).await;
    Shopper::guest(&running, &orders).buy(&[("LAMP", 3)]).await;
    drop(orders);

    // Its inventory is a snapshot from before the delivery.
    let restored = Running::start().await;
    for _ in 0..2 {
        let mut reconcile = Command::new(env!("CARGO_BIN_EXE_orders"));
        reconcile
            .args(["reconcile", "--since", "2020-01-01T00:00:00Z"])
            .args(["--inventory", &restored.inventory_address])
            .arg("--inventory-plaintext")
            .env("DATABASE_URL", &running.database_url);
        let done = tokio::task::spawn_blocking(move || reconcile.output());
        let done = done.await.unwrap().unwrap();
        let said = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success(), "{said}");
        assert_eq!(lamps(&restored).await, 7);
    }
}
