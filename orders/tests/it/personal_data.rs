//! `accounts` exports and erases the orders of a person, and a checkout asks for the newsletter.

use serde_json::{Value, json};
use test_support::{Client, ServiceProcess};

use super::{
    requests::act,
    running::{Running, as_owner, guest_with},
};

const ADA: &str = "o'neil&ada@example.org";
const PHONE: &str = "+4930123456";

/// A shopper who has never ordered.
const NOBODY: &str = "01a29a8c-1b4b-7376-904c-48052c036690";

/// Returns the order of a new guest, as staff see it.
async fn buy(orders: &ServiceProcess, contact: Value, is_closed: bool) -> Value {
    let shopper = guest_with(orders, &[("LAMP", 1)]).await;
    let checkout = shopper.checkout(json!({"contact": contact})).new_key();
    let order = checkout.await.expect(201).json();
    let id = order["id"].as_str().unwrap();
    if is_closed {
        let why = json!({"reason": "Ada called"});
        act(&as_owner(orders), id, "cancel", why).await.expect(200);
    }
    as_owner(orders).read(&format!("orders/{id}")).await
}

async fn again(orders: &ServiceProcess, detail: &Value) -> Value {
    let id = detail["order"]["id"].as_str().unwrap();
    as_owner(orders).read(&format!("orders/{id}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_contact_finds_the_orders_of_all_sessions_until_the_erasure() {
    let (running, orders) = Running::with_stock().await;
    let accounts = Client::new(orders.http);
    let closed = buy(&orders, json!({"email": ADA}), true).await;
    let by_phone = buy(&orders, json!({"phone_number": PHONE}), true).await;
    let other = buy(&orders, json!({"email": "ada@example.org"}), true).await;
    let open = buy(&orders, json!({"email": ADA}), false).await;
    let until = &open["order"]["placed_at"];
    let person = json!({"shopper_id": NOBODY, "contacts": [ADA, PHONE], "until": until});

    let export = accounts.post("/internal/v1/personal-data", &person);
    let export = export.await.expect(200).json();
    let found = export["orders"].as_array().unwrap().iter();
    assert_eq!(
        Vec::from_iter(found.map(|order| &order["id"])),
        [&closed, &by_phone, &open].map(|detail| &detail["order"]["id"])
    );
    for (guest, expected) in [
        (&closed["shopper_id"], json!({"unshared": []})),
        (&by_phone["shopper_id"], json!({"unshared": [PHONE]})),
        (&json!(NOBODY), Value::Null),
    ] {
        let path = format!("/internal/v1/guest-contacts/{}", guest.as_str().unwrap());
        assert_eq!(accounts.read(&path).await, expected);
    }

    let erase = || accounts.post("/internal/v1/personal-data/erasures", &person);
    erase().await.expect(202);
    for erased in [&closed, &by_phone] {
        let erased = again(&orders, erased).await;
        assert_eq!(erased["contact"], Value::Null);
        assert!(!erased.to_string().contains("Ada called"), "{erased}");
    }
    assert_eq!(again(&orders, &open).await["contact"]["email"], ADA);
    let later = buy(&orders, json!({"email": ADA}), true).await;
    let id = open["order"]["id"].as_str().unwrap();
    let cancel = act(&as_owner(&orders), id, "cancel", json!({}));
    cancel.await.expect(200);
    erase().await.expect(204);
    assert_eq!(again(&orders, &open).await["contact"], Value::Null);
    for kept in [&other, &later] {
        assert_eq!(again(&orders, kept).await["contact"], kept["contact"]);
    }
    let erased = format!("unnest(array['{PHONE}', 'ada@example.org']) one where is_erased(one)");
    assert_eq!(running.count(&erased).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_event_of_an_order_says_that_its_shopper_wants_news() {
    let (running, orders) = Running::with_stock().await;
    let mut expected = Vec::new();
    for (header, in_event) in [("true", json!(true)), ("false", Value::Null)] {
        let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
        let checkout = |value: &str| {
            let checkout = shopper.checkout(json!({"contact": {"email": ADA}}));
            checkout.new_key().header("wants-news", value)
        };
        checkout("perhaps").await.expect(400);
        let order = checkout(header).await.expect(201).json();
        running.until_event_of(order["id"].as_str().unwrap()).await;
        expected.push((order["id"].clone(), in_event));
    }
    let events = running.events().await;
    for (id, in_event) in expected {
        let placed = events.iter().find(|event| event["data"]["order_id"] == id);
        assert_eq!(placed.unwrap()["data"]["wants_news"], in_event);
    }
}
