//! Messages about an order with goods of the shop and of a seller.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::eventually;

use super::running::{Running, email};

const OIL: &str = "seller:oilmill:OIL";

fn with_oil(detail: &mut Value) {
    let dollars = |amount: i64| json!({"amount": amount, "currency": "USD"});
    let order = &mut detail["order"];
    let oil = json!({"sku": OIL, "title": "Olive oil", "quantity": 3, "unit_price": dollars(900)});
    order["lines"].as_array_mut().unwrap().push(oil);
    order["parts"] = json!([
        {"skus": ["LAMP"], "shipping": dollars(0), "shipping_method": "standard", "total": dollars(3_998)},
        {"seller": "oilmill", "name": "Oil Mill", "skus": [OIL], "shipping": dollars(0), "shipping_method": "standard",
            "total": dollars(2_700), "due_at": "2026-12-23T12:00:00Z", "return_address": "Oil Mill\nMill Lane 1"},
    ]);
}

/// Waits for a message to an address with these words in its text.
async fn text_with(running: &Running, to: &str, words: &str) -> String {
    eventually(words, async || {
        let texts = running.received(to).await.into_iter();
        let mut texts = texts.map(|message| message.text.replace("\r\n", "\n"));
        texts.find(|text| text.contains(words))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_hears_of_its_own_goods_and_the_shopper_where_they_go_back() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let order = running.order(email("ada@example.org"));
    running.change(&order, with_oil);
    let lines = json!([{"sku": "LAMP", "quantity": 2}, {"sku": OIL, "quantity": 3}]);
    let placed = json!({"order_id": order, "lines": lines});
    running
        .publish_data("order-placed", &order, 1, placed)
        .await;
    let text = text_with(
        &running,
        "oilmill@example.org",
        "Neue Bestellung 7K2M9-4XQ0D",
    )
    .await;
    assert!(text.contains("3 × Olive oil (OIL)"), "{text}");
    assert!(text.contains("Zugesagte Ankunft bis"), "{text}");
    for hidden in ["Lamp", "Ada", "token"] {
        assert!(!text.contains(hidden), "{hidden}: {text}");
    }
    let contract = "Olive oil: your contract is with Oil Mill";
    text_with(&running, "ada@example.org", contract).await;

    let back = json!({"order_id": order, "number": 1, "lines": [{"sku": OIL, "quantity": 1}]});
    running
        .publish_data("return-requested", &order, 2, back)
        .await;
    let text = text_with(&running, "oilmill@example.org", "Eine Rücksendung").await;
    assert!(text.contains("1 × Olive oil"), "{text}");
    let address = "Return address for Olive oil:\nOil Mill\nMill Lane 1";
    text_with(&running, "ada@example.org", address).await;

    // The lamps are no business of the seller.
    running.publish("order-partly-cancelled", &order, 3).await;
    assert_eq!(running.outcomes(5).await, ["sent"; 5]);
    assert_eq!(running.received("oilmill@example.org").await.len(), 2);

    // An order without parts has only goods of the shop, whatever its SKUs say.
    let own = running.order(email("bob@example.org"));
    let placed = json!({"order_id": own, "lines": [{"sku": "seller:old:1", "quantity": 1}]});
    running.publish_data("order-placed", &own, 1, placed).await;
    running.outcomes(7).await;
    let staff = running.staff(&service, Permission::Messages);
    let listed = staff.read(&format!("messages?order_id={own}")).await;
    assert_eq!(listed["items"].as_array().unwrap().len(), 1, "{listed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_waits_for_a_bank_transfer_and_hears_of_a_cancellation() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email("ada@example.org"));
    running.change(&order, |detail| {
        with_oil(detail);
        detail["is_paid"] = json!(false);
        detail["order"]["status"] = json!("placed");
        detail["order"]["parts"][1]["due_at"] = Value::Null;
    });
    let hears = async |kind: &str, sequence: u32, data: Value, words: &str| {
        running.publish_data(kind, &order, sequence, data).await;
        text_with(&running, "oilmill@example.org", words).await
    };
    let oils =
        |quantity: u32| json!({"order_id": order, "lines": [{"sku": OIL, "quantity": quantity}]});
    hears("order-placed", 1, oils(3), "zahlt per Überweisung").await;

    running.change(&order, |detail| detail["is_paid"] = json!(true));
    let paid = json!({"order_id": order, "waiting_sellers": ["oilmill"]});
    let text = hears("order-paid", 2, paid, "Bitte versenden Sie sie jetzt").await;
    assert!(text.contains("3 × Olive oil"), "{text}");
    for (kind, units) in [("order-partly-cancelled", 1), ("order-cancelled", 2)] {
        let text = hears(
            kind,
            2 + units,
            oils(units),
            &format!("{units} × Olive oil"),
        )
        .await;
        assert!(
            text.contains("Bitte versenden Sie diese Artikel nicht"),
            "{text}"
        );
    }
}
