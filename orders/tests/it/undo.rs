//! Shipments and refunds that wait: staff can stop them, and otherwise they happen once.

use serde_json::{Value, json};
use sqlx::Executor;
use storefront_token::Permission;
use test_support::ServiceProcess;
use uuid::Uuid;

use super::running::{Running, Shopper, answer, eventually, staff_token};

/// Longer than any test. [`end_delays`] lets it pass.
const LATER: &str = "?delay_s=600";

struct Colleague {
    http: reqwest::Client,
    base: String,
    token: String,
}

impl Colleague {
    fn with(running: &Running, orders: &ServiceProcess, permissions: &[Permission]) -> Self {
        Self {
            http: running.http.clone(),
            base: format!("{}/admin/v1", orders.url()),
            token: staff_token(permissions),
        }
    }

    async fn send(&self, path: &str, key: &str, body: &Value) -> (u16, Value) {
        let request = self.http.post(format!("{}/{path}", self.base));
        let request = request.bearer_auth(&self.token).json(body);
        answer(request.header("idempotency-key", key)).await
    }

    async fn post(&self, path: &str, body: &Value) -> (u16, Value) {
        self.send(path, &Uuid::new_v4().to_string(), body).await
    }

    async fn get(&self, path: &str) -> Value {
        let request = self.http.get(format!("{}/{path}", self.base));
        let (status, told) = answer(request.bearer_auth(&self.token)).await;
        assert_eq!(status, 200, "{path}: {told}");
        told
    }

    /// Sends a command that waits, and returns the path of its work.
    async fn later(&self, path: &str, body: &Value) -> String {
        let (status, work) = self.post(&format!("{path}{LATER}"), body).await;
        assert_eq!(status, 202, "{work}");
        format!("order-batches/{}", work["id"].as_str().unwrap())
    }

    async fn press(&self, work: &str, button: &str) -> (u16, Value) {
        self.post(&format!("{work}/{button}"), &json!({})).await
    }

    async fn finished(&self, work: &str) -> Value {
        eventually("the end of the work", async || {
            Some(self.get(work).await).filter(|told| told["done"] == told["orders"])
        })
        .await
    }

    /// Counts the changes of one kind in the history of an order.
    async fn count(&self, order: &str, kind: &str) -> usize {
        let told = self.get(order).await;
        let history = told["history"].as_array().unwrap().iter();
        history
            .filter(|entry| entry["change"]["kind"] == kind)
            .count()
    }
}

/// Returns the path of a paid order of 20 dollars, and its shopper.
async fn paid_order(running: &Running, orders: &ServiceProcess) -> (String, Shopper) {
    let shopper = Shopper::guest(running, orders);
    let order = format!("orders/{}", shopper.buy(&[("LAMP", 1)]).await);
    let owner = Colleague::with(running, orders, Permission::ALL);
    let (status, told) = owner.post(&format!("{order}/pay"), &json!({})).await;
    assert_eq!(status, 200, "{told}");
    (order, shopper)
}

fn id(order: &str) -> &str {
    order.trim_start_matches("orders/")
}

fn cents(amount: i64) -> Value {
    json!({"amount": {"amount": amount, "currency": "USD"}})
}

/// Also ends the lease of an instance that has crashed.
async fn end_delays(running: &Running) {
    let mut sql = running.sql().await;
    let end = sql.execute("update order_batch_item set due_at = now()");
    end.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_shipment_changes_nothing_and_tells_nobody() {
    let (running, orders) = Running::with_stock().await;
    let packer = Colleague::with(&running, &orders, &[Permission::Orders, Permission::Ship]);
    let (order, _) = paid_order(&running, &orders).await;
    let ship = format!("{order}/ship");
    let before = packer.get(&order).await;

    let parcel = json!({"carrier": "DHL", "tracking": "WRONG"});
    let wrong = packer.later(&ship, &parcel).await;
    let open = packer.get("order-batches").await;
    assert_eq!(open["items"][0]["items"][0]["id"], id(&order));
    assert_eq!(open["items"][0]["stoppable"], 1);
    assert!(open["items"][0]["starts_in_s"].as_u64().unwrap() > 0);
    let of_order = format!("order-batches?order={}", id(&order));
    assert_eq!(packer.get(&of_order).await["items"][0]["action"], "ship");
    let waiting = packer.get("waiting-orders").await;
    assert_eq!(waiting["actions"], json!({id(&order): "ship"}));
    for button in ["stop", "stop", "start"] {
        let (status, work) = packer.press(&wrong, button).await;
        assert_eq!(status, 200, "{work}");
        assert_eq!(work["stopped"], 1);
    }
    assert_eq!(packer.get(&order).await, before);
    assert_eq!(packer.get("order-batches").await["items"], json!([]));

    let parcel = json!({"carrier": "DHL", "tracking": "RIGHT"});
    let right = packer.later(&ship, &parcel).await;
    end_delays(&running).await;
    assert_eq!(packer.finished(&right).await["refused"], 0);
    assert_eq!(packer.press(&right, "stop").await.0, 409);
    let told = eventually("the event of the parcel", async || {
        let mut events = running.events().await;
        events.retain(|event| event["type"] == "orders.order-shipped.v1");
        Some(events).filter(|events| !events.is_empty())
    })
    .await;
    assert_eq!(told.len(), 1);
    assert_eq!(told[0]["data"]["tracking"], "RIGHT");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_is_checked_at_once_and_needs_its_permission() {
    let (running, orders) = Running::with_stock().await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let packer = Colleague::with(&running, &orders, &[Permission::Orders, Permission::Ship]);
    let (order, _) = paid_order(&running, &orders).await;
    let refund = format!("{order}/refund");
    let later = format!("{refund}{LATER}");

    assert_eq!(owner.post(&later, &cents(100_000)).await.0, 409);
    assert_eq!(packer.post(&later, &cents(500)).await.0, 403);
    for delay in ["601", "-1", "soon", ""] {
        let path = format!("{refund}?delay_s={delay}");
        assert_eq!(owner.post(&path, &cents(500)).await.0, 400, "{delay}");
    }
    let (_, first) = owner.send(&later, "once", &cents(500)).await;
    assert_eq!(first["refund"], cents(500)["amount"]);
    let (_, again) = owner.send(&later, "once", &cents(500)).await;
    assert_eq!(again["id"], first["id"]);
    let work = format!("order-batches/{}", first["id"].as_str().unwrap());
    for button in ["stop", "start"] {
        assert_eq!(packer.press(&work, button).await.0, 403, "{button}");
    }
    let of_order = format!("order-batches?order={}", id(&order));
    let seen = packer.get(&of_order).await;
    assert_eq!(seen["items"][0]["action"], "refund");
    assert_eq!(seen["items"][0]["refund"], Value::Null);
    assert_eq!(owner.count(&order, "refunded").await, 0);

    assert_eq!(owner.press(&work, "start").await.1["done"], 1);
    // The key also counts without a delay, and other parameters mean nothing.
    let at_once = format!("{refund}?from=accounting");
    assert_eq!(owner.send(&at_once, "once", &cents(500)).await.0, 200);
    assert_eq!(owner.send(&later, "once", &cents(600)).await.0, 422);
    assert_eq!(owner.count(&order, "refunded").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stop_at_the_last_moment_says_what_has_happened() {
    let (running, orders) = Running::with_stock().await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let (order, _) = paid_order(&running, &orders).await;
    let mut too_late = 0;
    for _ in 0..20 {
        let work = owner.later(&format!("{order}/refund"), &cents(1)).await;
        let (_, stop) = tokio::join!(owner.press(&work, "start"), owner.press(&work, "stop"));
        assert!([200, 409].contains(&stop.0), "{}", stop.1);
        too_late += usize::from(stop.0 == 409);
        end_delays(&running).await;
        owner.finished(&work).await;
        assert_eq!(owner.count(&order, "refunded").await, too_late);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_that_waits_survives_crashes_and_happens_once() {
    let (running, mut orders) = Running::with_stock().await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let (order, _) = paid_order(&running, &orders).await;
    let work = owner.later(&format!("{order}/refund"), &cents(500)).await;
    orders.kill();

    // This instance ends after the refund, before it has noted the result.
    let mut orders = running.orders(Some("after-transition"), &[]).await;
    end_delays(&running).await;
    orders.crashed().await;

    let orders = running.orders(None, &[]).await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    assert_eq!(owner.press(&work, "stop").await.0, 409);
    end_delays(&running).await;
    assert_eq!(owner.finished(&work).await["refused"], 0);
    assert_eq!(owner.count(&order, "refunded").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn many_orders_are_stopped_together_and_a_later_refusal_is_told() {
    let (running, orders) = Running::with_stock().await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let (first, _) = paid_order(&running, &orders).await;
    let (second, _) = paid_order(&running, &orders).await;
    let items = json!([{"id": id(&first)}, {"id": id(&second)}]);
    let cancel = json!({"action": "cancel", "values": {}, "items": items});
    let work = owner.later("order-batches", &cancel).await;
    assert_eq!(owner.press(&work, "stop").await.1["stopped"], 2);

    let twice = json!([items[0], items[0]]);
    let twice = json!({"action": "refund", "values": cents(1), "items": twice});
    assert_eq!(owner.post("order-batches", &twice).await.0, 400);

    let ship = json!({"action": "ship", "values": {"carrier": "DHL"}, "items": items});
    let work = owner.later("order-batches", &ship).await;
    let cancelled = owner.post(&format!("{second}/cancel"), &json!({})).await;
    assert_eq!(cancelled.1["order"]["status"], "cancelled");
    end_delays(&running).await;
    assert_eq!(owner.finished(&work).await["refused"], 1);
    assert_eq!(owner.get(&first).await["order"]["status"], "shipped");
    assert_eq!(owner.get("order-batches").await["items"][0]["refused"], 1);
    owner.press(&work, "seen").await;
    assert_eq!(owner.get("order-batches").await["items"], json!([]));

    // The table of tracking numbers was opened before the parcel left.
    for (tracking, refused) in [("JD01", 0), ("JD02", 1)] {
        let items = json!([{"id": id(&first), "tracking": tracking, "carrier": "DPD"}]);
        let scanned = json!({"action": "ship", "values": {"carrier": "DHL"}, "items": items});
        let work = owner.later("order-batches", &scanned).await;
        assert_eq!(owner.press(&work, "start").await.1["refused"], refused);
        let told = owner.get(&first).await;
        assert_eq!(told["order"]["parcels"][0]["tracking"], "JD01");
        assert_eq!(told["order"]["parcels"][0]["carrier"], "DPD");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_cannot_cancel_a_parcel_that_is_marked_as_shipped() {
    let (running, orders) = Running::with_stock().await;
    let owner = Colleague::with(&running, &orders, Permission::ALL);
    let (order, shopper) = paid_order(&running, &orders).await;
    let parcel = json!({"carrier": "DHL"});
    let work = owner.later(&format!("{order}/ship"), &parcel).await;
    let cancel = shopper.post(&format!("/v1/{order}/cancel"), &json!({}));
    let (status, told) = answer(cancel).await;
    assert_eq!(status, 409, "{told}");
    assert_eq!(owner.get(&order).await["order"]["status"], "shipped");
    assert_eq!(owner.get(&work).await["done"], 1);
}
