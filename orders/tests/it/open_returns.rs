//! The list of returns agrees with the orders about which requests still wait.

use serde_json::{Value, json};

use super::running::{Operator, Running, Shopper, answer};

/// What happens to an order whose lamps and mugs have left.
#[derive(Clone, Copy, Debug)]
enum Step {
    Request(&'static str, u32),
    Withdraw(&'static str, u32),
    Decline(u32),
    Arrive(&'static str, u32),
}

use Step::{Arrive, Decline, Request, Withdraw};

/// Each step, and whether a request waits after it.
const STORIES: [&[(Step, bool)]; 4] = [
    &[
        (Request("LAMP", 1), true),
        (Request("LAMP", 1), true),
        (Arrive("LAMP", 1), true),
        (Arrive("LAMP", 1), false),
    ],
    &[
        (Request("LAMP", 1), true),
        (Arrive("MUG", 1), true),
        (Decline(1), false),
    ],
    &[
        (Request("LAMP", 1), true),
        (Request("LAMP", 1), true),
        (Decline(1), true),
        (Arrive("LAMP", 1), false),
    ],
    &[
        (Request("LAMP", 2), true),
        (Withdraw("LAMP", 2), true),
        (Arrive("LAMP", 1), true),
        (Arrive("LAMP", 1), false),
    ],
];

fn lines(sku: &str, quantity: u32) -> Value {
    json!([{"sku": sku, "quantity": quantity}])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_returned_unit_counts_for_one_request_of_its_sku() {
    let (running, orders) = Running::with_stock().await;
    let operator = Operator::at(&running, &orders);
    for story in STORIES {
        let shopper = Shopper::guest(&running, &orders);
        let id = shopper.buy(&[("LAMP", 2), ("MUG", 1)]).await;
        let ship = format!("{id}/ship");
        let shipped = operator.send(&ship, Some("ship"), json!({"carrier": "DHL"}));
        assert_eq!(shipped.await.0, 200);
        for (nth, (step, waits)) in story.iter().enumerate() {
            let key = format!("step-{nth}");
            let ask = async |path: &str, body: Value| {
                let request = shopper.post(&format!("/v1/orders/{id}/{path}"), &body);
                answer(request.header("idempotency-key", &key)).await
            };
            let (status, told) = match *step {
                Request(sku, units) => ask("returns", json!({"lines": lines(sku, units)})).await,
                Withdraw(sku, units) => {
                    let contact = json!({"email": "ada@example.org"});
                    let body =
                        json!({"lines": lines(sku, units), "name": "Ada", "contact": contact});
                    ask("withdrawals", body).await
                }
                Decline(number) => {
                    let path = format!("{id}/returns/{number}/decline");
                    operator.send(&path, None, json!({})).await
                }
                Arrive(sku, units) => {
                    let body = json!({"lines": [{"sku": sku, "quantity": units, "restock": true}]});
                    operator
                        .send(&format!("{id}/return"), Some(&key), body)
                        .await
                }
            };
            assert_eq!(status, 200, "{step:?}: {told}");
            let order = shopper.get(&format!("/v1/orders/{id}")).await;
            let mut requests = order["returns"].as_array().into_iter().flatten();
            let is_open = requests.any(|request| request["state"] == "requested");
            assert_eq!(is_open, *waits, "{story:?}, step {nth}: {order}");
            let listed = operator.get("?returns=requested").await;
            let is_listed = listed["items"][0]["id"] == id;
            assert_eq!(is_listed, *waits, "{story:?}, step {nth}: {listed}");
        }
    }
}
