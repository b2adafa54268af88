//! Shoppers withdraw from the contract, and the shop cannot decline it.

use serde_json::{Value, json};
use test_support::eventually;

use super::{
    paying::problem,
    requests::{act, ask_for, ask_quote, edit},
    running::{Running, as_owner, guest_with, new_guest},
    schemas::validate,
    transitions::at_rest,
};

fn withdrawal(quantity: u32) -> Value {
    json!({"lines": [{"sku": "LAMP", "quantity": quantity}], "name": "Ada Moreno", "contact": {"email": "Ada@Example.org"}})
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_withdraws_from_what_is_here_and_from_what_was_sent() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    running.receive("LAMP", "eu-1", 4).await;
    let id = shopper.buy(&[("LAMP", 4)]).await;
    let order = format!("/v1/orders/{id}");
    let right = json!({"lines": [{"sku": "LAMP", "quantity": 4}]});
    assert_eq!(shopper.read(&order).await["withdrawal"], right);
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    act(&staff, &id, "ship", parcel).key("p").await;

    let withdrawals = format!("{order}/withdrawals");
    let stranger = new_guest(&orders);
    stranger
        .post(&withdrawals, withdrawal(1))
        .await
        .expect(404)
        .json();
    let mut by_phone = withdrawal(1);
    by_phone["contact"] = json!({"phone_number": "+4930999999"});
    let refused = shopper
        .post(&withdrawals, &by_phone)
        .await
        .expect(400)
        .json();
    assert_eq!(refused["invalid_params"][0]["name"], "contact.phone_number");
    for _ in 0..2 {
        let request = shopper.post(&withdrawals, withdrawal(2));
        let told = request.key("one").await.expect(200).json();
        assert_eq!(told["lines"][0]["cancelled"], 2);
        assert_eq!(told["withdrawals"].as_array().unwrap().len(), 1);
        assert_eq!(told["withdrawals"][0]["name"], "Ada Moreno");
        assert_eq!(told["withdrawals"][0]["contact"], Value::Null);
    }
    let told = shopper
        .post(&withdrawals, withdrawal(2))
        .await
        .expect(200)
        .json();
    assert_eq!(told["lines"][0]["cancelled"], 3);
    assert_eq!(told["returns"][0]["is_withdrawal"], true);
    assert_eq!(told["withdrawal"], Value::Null);
    let refused = shopper.post(&withdrawals, withdrawal(1)).await.parts();
    assert_eq!(problem(&refused), (409, "order-conflict"));
    let declined = act(&staff, &id, "returns/1/decline", json!({}))
        .await
        .parts();
    assert_eq!(problem(&declined), (409, "order-conflict"));

    let told = at_rest(&staff, &id).await;
    let contact = json!({"email": "ada@example.org"});
    assert_eq!(told["order"]["withdrawals"][1]["contact"], contact);
    assert_eq!(running.stock("LAMP").await.on_hand(), 3);
    let count = told["history"].as_array().unwrap().len();
    let events = running.until_events(count).await;
    events.iter().for_each(validate);
    let completed: Vec<(&str, u64)> = events
        .iter()
        .filter_map(|event| {
            Some((
                event["type"].as_str()?,
                event["data"]["withdrawal"].as_u64()?,
            ))
        })
        .collect();
    let expected = [
        ("orders.order-partly-cancelled.v1", 1),
        ("orders.return-requested.v1", 2),
    ];
    assert_eq!(completed, expected, "one event completes each withdrawal");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_finds_an_order_by_all_that_its_message_says() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    running.receive("LAMP", "eu-1", 4).await;
    shopper.fill(&[("LAMP", 1)]).await;
    let contact = json!({"contact": {"phone_number": "+4930123456"}});
    let order = shopper.checkout(contact).key("k").await.expect(201).json();
    let number = order["number"].as_str().unwrap().to_lowercase();
    let known = |phone: &str, postal_code: &str| json!({"number": number, "contact": {"phone_number": phone}, "postal_code": postal_code});
    let stranger = new_guest(&orders);
    for wrong in [
        known("+4930123457", "10115"),
        known("+4930123456", "10117"),
        json!({"number": "00000-00000", "contact": {"phone_number": "+4930123456"}, "postal_code": "10115"}),
    ] {
        stranger
            .post("/v1/orders/find", &wrong)
            .await
            .expect(404)
            .json();
    }
    let request = stranger.post("/v1/orders/find", known("030 123456", "10115"));
    let found = request.await.expect(200).json();
    assert_eq!(found["id"], order["id"]);
    let token = found["token"].as_str().unwrap();
    assert!(order["link"].as_str().unwrap().ends_with(token));
    // Number and postcode are on the parcel, so they show only where it is.
    let on_the_parcel = json!({"number": number, "postal_code": "10115"});
    let found = stranger
        .post("/v1/orders/find", &on_the_parcel)
        .await
        .expect(200)
        .json();
    assert_eq!(found["token"], json!(null));
    assert_eq!(found["tracked"]["number"], order["number"]);
    assert_eq!(found["tracked"]["order"], json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_market_without_this_law_has_only_returns() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let shopper = new_guest(&orders);
    running.receive("LAMP", "eu-1", 4).await;
    let id = shopper.buy(&[("LAMP", 1)]).await;
    let staff = as_owner(&orders);
    let rules = json!({"consumer_rules": "none"});
    edit(&staff, "markets/default", rules).await.expect(200);
    orders.settle().await;
    let order = shopper.read(&format!("/v1/orders/{id}")).await;
    assert_eq!(order["withdrawal"], Value::Null);
    let path = format!("/v1/orders/{id}/withdrawals");
    let refused = shopper.post(&path, withdrawal(1)).await.parts();
    assert_eq!(problem(&refused), (409, "order-conflict"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_cannot_cancel_what_is_made_to_measure() {
    let (running, orders) = Running::with_stock().await;
    let curtain = running.sell("CURTAIN", "counted", 9_000, None).await;
    running
        .change_product(&curtain, json!({"no_withdrawal": true}))
        .await;
    running.receive("CURTAIN", "eu-1", 5).await;
    let buy = async |lines: &[(&str, u32)]| {
        let shopper = eventually("the product without the right", async || {
            let shopper = guest_with(&orders, lines).await;
            let wanted = json!({"delivery_address": {"country": "DE"}});
            let quote = ask_quote(&shopper, &wanted).await.json();
            (quote["lines"][0]["no_withdrawal"] == true).then_some(shopper)
        })
        .await;
        let id = shopper.buy(&[]).await;
        (shopper, id)
    };
    let (shopper, id) = buy(&[("CURTAIN", 1)]).await;
    let refused = ask_for(&shopper, &id, "cancel", json!({})).await.parts();
    assert_eq!(problem(&refused), (409, "order-conflict"));
    let staff = as_owner(&orders);
    let told = act(&staff, &id, "cancel", json!({})).await.json();
    assert_eq!(told["order"]["status"], "cancelled", "{told}");

    let (shopper, id) = buy(&[("CURTAIN", 1), ("LAMP", 2)]).await;
    for _ in 0..2 {
        let told = ask_for(&shopper, &id, "cancel", json!({}))
            .await
            .expect(200)
            .json();
        assert_eq!(told["status"], "placed");
        assert_eq!(told["lines"][0]["cancelled"], Value::Null);
        assert_eq!(told["lines"][1]["cancelled"], 2);
    }
}
