//! What a shopper keeps: the prices of an order, and the number of its parcel.

use serde_json::{Value, json};

use super::running::{Running, email};

fn dollars(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

#[tokio::test(flavor = "multi_thread")]
async fn the_confirmation_adds_up_and_the_parcel_has_its_number() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email("ada@example.org"));
    running.change(&order, |order| {
        let order = &mut order["order"];
        order["discounts"] = json!([{"id": "WINTER", "amount": dollars(400)}]);
        order["shipping"] = dollars(500);
        order["tax"] = dollars(302);
        order["tax_included"] = false.into();
        order["total"] = dollars(4_400);
        order["gift_cards"] = json!([{"id": "a", "amount": dollars(1_000)}]);
    });
    running.publish("order-placed", &order, 1).await;
    let message = running.first("ada@example.org").await;
    let text = message.text.replace("\r\n", "\n");
    let rows = "2 × Desk <Lamp>: $39.98\nDiscount: −$4.00\nShipping: $5.00\nTax: $3.02\n\
        Total: $44.00\nGift cards: −$10.00\nAfter gift cards: $34.00\n";
    assert!(text.contains(rows), "{text}");
    let html = message.html.unwrap();
    assert!(html.contains("2 × Desk &lt;Lamp&gt;"), "{html}");
    assert!(html.contains("$34.00"), "{html}");

    let order = running.order(email("bob@example.org"));
    running.change(&order, |order| {
        let lines = json!([{"sku": "LAMP", "quantity": 2}]);
        order["order"]["parcels"] = json!([
            {"number": 1, "carrier": "DHL", "tracking": "JD01", "lines": lines, "shipped_at": "2026-12-22T12:00:00Z"}
        ]);
    });
    let shipped = json!({"order_id": order, "parcel": 1});
    running
        .publish_data("order-shipped", &order, 2, shipped)
        .await;
    let text = running.first("bob@example.org").await.text;
    assert!(text.contains("Carrier: DHL"), "{text}");
    assert!(text.contains("Tracking number: JD01"), "{text}");
}
