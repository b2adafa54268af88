//! Deliveries on the way.

use std::process::Command;

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Request, Staff, until};

use super::running::{Running, as_owner, as_staff, new_guest};

/// Notes a delivery of lamps.
async fn announce(staff: &Staff, quantity: u32, day: &str) -> Value {
    let body = json!({"sku": "LAMP", "location": "eu-1", "quantity": quantity, "expected_on": day, "note": "PO-7"});
    let noted = staff.post("deliveries", body).new_key().await;
    noted.expect(201).json()
}

/// A request of somebody who has seen this version of a delivery.
fn about(staff: &Staff, seen: &Value, method: Method, step: &str) -> Request {
    let path = format!("deliveries/{}{step}", seen["id"].as_str().unwrap());
    staff.request(method, &path).if_match(&seen["version"])
}

fn receive(staff: &Staff, seen: &Value, key: &str, body: Value) -> Request {
    let request = about(staff, seen, Method::POST, "/receive");
    request.key(key).json(body)
}

async fn lamps(running: &Running) -> u64 {
    let places = running.on_hand("LAMP").await;
    places.iter().map(|(_, units)| units).sum()
}

#[tokio::test(flavor = "multi_thread")]
async fn clicks_and_colleagues_receive_a_delivery_once() {
    let (running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let delivery = announce(&staff, 10, "2100-01-05").await;
    assert_eq!(lamps(&running).await, 100);

    let keys = ["ada", "ada", "ada", "bob", "bob", "cem"];
    let clicks = keys.map(async |key| receive(&staff, &delivery, key, json!({})).await.parts());
    let answers = join_all(clicks).await;
    let winner = answers.iter().position(|(status, _)| *status == 200);
    let winner = keys[winner.unwrap()];
    for (key, (status, body)) in keys.iter().zip(&answers) {
        let expected = if *key == winner { 200 } else { 412 };
        assert_eq!(*status, expected, "{key}: {body}");
    }
    assert_eq!(lamps(&running).await, 110);
    receive(&staff, &delivery, winner, json!({"quantity": 3}))
        .await
        .expect(422)
        .json();
    assert_eq!(staff.read("deliveries").await["items"], json!([]));
    let received = staff.read("deliveries?state=received").await;
    assert_eq!(received["items"][0]["received"], 10);

    let history = staff.read("stock/LAMP/history").await;
    let last = &history["items"][0];
    assert_eq!(last["reason"], "PO-7");
    assert!(last["by"].as_str().unwrap().starts_with("staff:"), "{last}");
    let log = staff.read("audit?object=stock:LAMP").await;
    assert_eq!(log["items"].as_array().unwrap().len(), 2, "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_comes_short_changes_and_is_cancelled() {
    let (running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let later = announce(&staff, 10, "2100-01-05").await;
    let late = announce(&staff, 5, "2020-02-29").await;
    assert_eq!(later["is_late"], false);
    let first = staff.read("deliveries?limit=1&sku=LAMP").await;
    assert_eq!(first["items"][0]["is_late"], true);
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = staff.read(&format!("deliveries?cursor={cursor}")).await;
    assert_eq!(second["items"], json!([later]));
    for list in ["stock", "stock?sku=LAMP"] {
        let incoming = &staff.read(list).await["items"][0]["incoming"];
        let expected = json!({"quantity": 15, "expected_on": "2020-02-29"});
        assert_eq!(*incoming, expected, "{list}");
    }

    let rest = receive(&staff, &later, "a", json!({"quantity": 4}))
        .await
        .json();
    assert_eq!(rest["quantity"], 6);
    assert_eq!(rest["state"], "expected");
    let (status, _) = receive(&staff, &later, "b", json!({})).await.parts();
    assert_eq!(status, 412, "a colleague still sees 10 units");
    let change = json!({"quantity": 7, "expected_on": "2100-02-01", "note": null});
    about(&staff, &later, Method::PATCH, "")
        .json(&change)
        .await
        .expect(412)
        .json();
    let changed = about(&staff, &rest, Method::PATCH, "")
        .json(&change)
        .await
        .json();
    assert_eq!(changed["quantity"], 7);
    assert_eq!(changed["expected_on"], "2100-02-01");
    assert_eq!(changed["note"], Value::Null);
    for _ in 0..2 {
        let cancelled = about(&staff, &changed, Method::POST, "/cancel")
            .await
            .json();
        assert_eq!(cancelled["state"], "cancelled");
    }
    receive(&staff, &changed, "c", json!({}))
        .await
        .expect(412)
        .json();

    let short = json!({"quantity": 2, "is_last": true});
    let closed = receive(&staff, &late, "d", short).await.json();
    assert_eq!(closed["state"], "received");
    let more = announce(&staff, 1, "2100-01-05").await;
    let closed = receive(&staff, &more, "e", json!({"quantity": 3}))
        .await
        .json();
    assert_eq!(closed["quantity"], 0);
    assert_eq!(lamps(&running).await, 109);
    let stock = staff.read("stock?sku=LAMP").await;
    assert_eq!(stock["items"][0]["incoming"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_needs_the_permission_and_right_values() {
    let (_running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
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
        let problem = staff
            .post("deliveries", &wrong)
            .key("wrong")
            .await
            .expect(400)
            .json();
        assert_eq!(problem["invalid_params"][0]["name"], field, "{problem}");
    }
    let delivery = staff.post("deliveries", &right).key("once").await.json();
    assert_eq!(
        staff.post("deliveries", &right).key("once").await.json(),
        delivery
    );
    let mut other = right.clone();
    other["quantity"] = json!(6);
    staff
        .post("deliveries", &other)
        .key("once")
        .await
        .expect(422)
        .json();
    let stock = staff.read("stock?sku=NEW").await;
    assert_eq!(stock["items"][0]["incoming"]["quantity"], 5);

    let reader = as_staff(&orders, &[Permission::Orders]);
    assert_eq!(reader.read("deliveries").await["items"], json!([delivery]));
    reader
        .post("deliveries", &right)
        .key("new")
        .await
        .expect(403)
        .json();
    for request in [
        receive(&reader, &delivery, "a", json!({})),
        about(&reader, &delivery, Method::POST, "/cancel"),
        about(&reader, &delivery, Method::PATCH, "").json(json!({})),
    ] {
        request.await.expect(403).json();
    }
}

async fn all_answered(running: &Running) {
    until("the answer of the inventory", async || {
        let waiting = "incoming_receipt where answered_at is null";
        running.count(waiting).await == 0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_during_a_receipt_adds_the_units_once() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 100).await;
    for (point, expected) in [("after-receipt", 110), ("after-booking", 120)] {
        let mut orders = running.orders(Some(point), &[]).await;
        let staff = as_owner(&orders);
        let delivery = announce(&staff, 10, "2100-01-05").await;
        let lost = receive(&staff, &delivery, "a", json!({})).try_send().await;
        assert!(lost.is_err(), "{point}");
        orders.crashed().await;

        let orders = running.orders(None, &[]).await;
        all_answered(&running).await;
        assert_eq!(lamps(&running).await, expected, "{point}");
        let staff = as_owner(&orders);
        receive(&staff, &delivery, "a", json!({})).await.expect(200);
        assert_eq!(lamps(&running).await, expected, "{point}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receipt_that_is_too_old_for_the_inventory_is_expected_again() {
    let (running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let delivery = announce(&staff, 10, "2100-01-05").await;
    receive(&staff, &delivery, "a", json!({})).await;
    // An id of the year 2020.
    let old = "update incoming_receipt set answered_at = null, command = '01700000-0000-7000-8000-000000000000'";
    running.execute(old).await;
    all_answered(&running).await;
    assert_eq!(lamps(&running).await, 110);
    let open = &staff.read("deliveries").await["items"][0];
    assert_eq!(open["quantity"], 10);
    assert_eq!(open["is_unconfirmed"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_repeats_a_receipt_before_the_orders_that_bought_its_units() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let delivery = announce(&staff, 10, "2100-01-05").await;
    receive(&staff, &delivery, "a", json!({})).await;
    new_guest(&orders).buy(&[("LAMP", 3)]).await;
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
