//! No role reads through one route what another route refuses it.

use serde_json::json;
use storefront_token::Permission::{self, *};
use test_support::{Client, eventually};

use super::{
    digital::sell_keys_and_cards,
    running::{Running, as_owner, as_staff, guest_with},
};

const SUPPORT: &[Permission] = &[Orders, Sales, Sell, Refunds, Reviews, Customers, Messages];
const PACKER: &[Permission] = &[Orders, Ship, Stock];
const MARKETING: &[Permission] = &[Sales, Products, Reviews, Discounts, Content, Export];

#[tokio::test(flavor = "multi_thread")]
async fn what_staff_know_of_an_order_does_not_lead_to_its_gift_card() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let owner = as_owner(&orders);
    sell_keys_and_cards(&running, &orders).await;
    let shopper = guest_with(&orders, &[("CARD", 1)]).await;
    let contact = json!({"email": "ada@example.org"});
    let checkout = shopper.checkout(json!({"contact": contact}));
    let order = checkout.key("k").await.expect(201).json();
    let id = order["id"].as_str().unwrap();
    let path = format!("orders/{id}");
    owner
        .post(&format!("{path}/pay"), json!({}))
        .await
        .expect_success();
    let visitor = Client::new(orders.http);
    let track = async |token: &str| {
        let path = format!("/v1/orders/{id}/track?token={token}&postal_code=10115");
        visitor.get(&path).await.json()
    };
    let (_, own_token) = order["link"]
        .as_str()
        .unwrap()
        .split_once("token=")
        .unwrap();
    let code = eventually("the code", async || {
        let tracked = track(own_token).await;
        tracked["order"]["digital"][0]["codes"][0]
            .as_str()
            .map(str::to_owned)
    })
    .await;

    owner.get(&path).await.has(own_token);
    let for_support = as_staff(&orders, SUPPORT).get(&path).await.text;
    assert!(for_support.contains("ada@example.org"), "{for_support}");
    assert!(!for_support.contains(own_token), "{for_support}");
    let for_packer = as_staff(&orders, PACKER).get(&path).await.expect(200).text;
    assert!(!for_packer.contains("ada@example.org"), "{for_packer}");

    let known = json!({"number": order["number"], "postal_code": "10115", "contact": contact});
    let found = shopper.post("/v1/orders/find", &known).await.json();
    let tracked = track(found["token"].as_str().unwrap()).await;
    assert_eq!(tracked["order"]["id"], id, "{tracked}");
    assert!(!tracked.to_string().contains(&code), "{tracked}");

    // Webhooks get the same events.
    let events = eventually("the event of the delivery", async || {
        let events = json!(running.events().await).to_string();
        events.contains("order-delivered").then_some(events)
    })
    .await;
    for secret in [&code, own_token] {
        assert!(!events.contains(secret), "{events}");
    }

    for document in [
        &format!("{path}/documents/invoice"),
        "accounting/table?month=2026-12",
        "accounting/invoices?month=2026-12",
    ] {
        assert_eq!(
            as_staff(&orders, MARKETING).get(document).await.status,
            403,
            "{document}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn codes_and_bank_accounts_need_their_permission_on_every_route() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let owner = as_owner(&orders);
    let discount = json!({"id": "friends", "code": "HALF50", "effect": {"kind": "order", "off": {"ppm": 500_000}}});
    owner.post("discounts", discount).await.expect_success();
    let iban = "DE89370400440532013000";
    let account = json!({"iban": iban, "holder": "Shop"});
    owner
        .put("payouts/bank-account", account)
        .await
        .expect_success();
    for (path, secret, permission) in [
        ("discounts", "HALF50", Discounts),
        ("discounts/friends", "HALF50", Discounts),
        ("audit", "HALF50", Discounts),
        ("audit", iban, Payouts),
    ] {
        let hidden = as_staff(&orders, &[Audit]).get(path).await.expect(200).text;
        assert!(!hidden.to_uppercase().contains(secret), "{hidden}");
        let shown = as_staff(&orders, &[Audit, permission]).get(path).await.text;
        assert!(shown.to_uppercase().contains(secret), "{shown}");
    }
}
