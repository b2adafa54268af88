//! A command that names the version which its author saw never repeats what a colleague has done.

use serde_json::{Value, json};
use test_support::ServiceProcess;

use super::{
    paying::{key, problem},
    running::{Operator, Running, Shopper, TOKEN, answer, eventually},
};

struct Colleagues {
    running: Running,
    orders: ServiceProcess,
    id: String,
}

impl Colleagues {
    /// With a new order of three lamps.
    async fn new() -> Self {
        let (running, orders) = Running::with_stock().await;
        let id = Shopper::guest(&running, &orders).buy(&[("LAMP", 3)]).await;
        Self {
            running,
            orders,
            id,
        }
    }

    async fn read(&self) -> Value {
        let operator = Operator::at(&self.running, &self.orders);
        operator.get(&format!("/{}", self.id)).await
    }

    async fn send(&self, command: &str, key: &str, seen: &Value, body: &Value) -> (u16, Value) {
        let url = format!(
            "{}/admin/v1/orders/{}/{command}",
            self.orders.url(),
            self.id
        );
        let request = self.running.http.post(url).bearer_auth(&*TOKEN).json(body);
        let request = request.header("if-match", format!("\"{}\"", seen["version"]));
        answer(request.header("idempotency-key", key)).await
    }

    async fn start(&self, batch: &Value) {
        let id = batch["id"].as_str().unwrap();
        let url = format!("{}/admin/v1/order-batches/{id}/start", self.orders.url());
        let (status, started) = answer(self.running.http.post(url).bearer_auth(&*TOKEN)).await;
        assert_eq!(status, 200, "{started}");
    }
}

fn one_lamp() -> Value {
    json!({"lines": [{"sku": "LAMP", "quantity": 1}]})
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_commands_on_one_version_one_is_refused() {
    let shop = Colleagues::new().await;
    let dollars = |amount: i64| json!({"amount": {"amount": amount, "currency": "USD"}});
    let mut parcel = one_lamp();
    parcel["carrier"] = json!("DHL");
    let returned = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    for (command, body) in [
        ("pay", dollars(6_000)),
        ("ship", parcel.clone()),
        ("ship", parcel),
        ("refund", dollars(100)),
        ("return", returned),
        ("cancel", one_lamp()),
        ("pay-back", dollars(100)),
    ] {
        let seen = shop.read().await;
        let keys = [key(), key()];
        let (first, second) = tokio::join!(
            shop.send(command, &keys[0], &seen, &body),
            shop.send(command, &keys[1], &seen, &body),
        );
        let (winner, refused) = match first.0 {
            200 => (&keys[0], second),
            _ => (&keys[1], first),
        };
        assert_eq!(problem(&refused), (412, "version-conflict"), "{command}");
        let version = shop.read().await["version"].clone();
        let retry = shop.send(command, winner, &seen, &body).await;
        assert_eq!(retry.0, 200, "{command}: {}", retry.1);
        assert_eq!(retry.1["version"], version, "{command}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delayed_command_keeps_others_out_and_is_checked_again() {
    let shop = Colleagues::new().await;
    let later = "cancel?delay_s=600";
    let seen = shop.read().await;
    let (status, batch) = shop.send(later, "first", &seen, &one_lamp()).await;
    assert_eq!(status, 202, "{batch}");
    for command in [later, "cancel"] {
        let refused = shop.send(command, "second", &seen, &one_lamp()).await;
        assert_eq!(refused.1["code"], "order_has_waiting_command");
    }
    // Routine during the delay is no conflict.
    let operator = Operator::at(&shop.running, &shop.orders);
    let allocate = format!("{}/allocate", shop.id);
    assert_eq!(operator.send(&allocate, None, json!({})).await.0, 200);
    shop.start(&batch).await;
    let seen = eventually("the cancellation", async || {
        Some(shop.read().await).filter(|seen| seen["order"]["lines"][0]["cancelled"] == 1)
    })
    .await;

    let (_, batch) = shop.send(later, "third", &seen, &one_lamp()).await;
    let cancel = format!("{}/cancel", shop.id);
    assert_eq!(
        operator.send(&cancel, Some("program"), one_lamp()).await.0,
        200
    );
    shop.start(&batch).await;
    let order = shop.read().await;
    assert_eq!(order["order"]["lines"][0]["cancelled"], 2, "{order}");
    assert_eq!(order["order"]["status"], "allocated");
}
