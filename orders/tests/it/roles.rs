//! No role reads through one route what another route refuses it.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission::{self, *};
use test_support::ServiceProcess;

use super::{
    digital::sell_keys_and_cards,
    running::{Running, Shopper, answer, eventually, staff_token},
};

const SUPPORT: &[Permission] = &[Orders, Sales, Sell, Refunds, Reviews, Customers, Messages];
const PACKER: &[Permission] = &[Orders, Ship, Stock];
const MARKETING: &[Permission] = &[Sales, Products, Reviews, Discounts, Content, Export];

struct Admin<'a>(&'a Running, &'a ServiceProcess);

impl Admin<'_> {
    async fn send(
        &self,
        role: &[Permission],
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> (u16, String) {
        let url = format!("{}/admin/v1/{path}", self.1.url());
        let mut request = self
            .0
            .http
            .request(method, url)
            .bearer_auth(staff_token(role));
        if let Some(body) = body {
            request = request.json(&body);
        }
        let response = request.send().await.unwrap();
        (response.status().as_u16(), response.text().await.unwrap())
    }

    async fn get(&self, role: &[Permission], path: &str) -> (u16, String) {
        self.send(role, Method::GET, path, None).await
    }

    async fn as_owner(&self, method: Method, path: &str, body: Value) {
        let (status, text) = self.send(Permission::ALL, method, path, Some(body)).await;
        assert!(status < 300, "{path}: {text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_staff_know_of_an_order_does_not_lead_to_its_gift_card() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let admin = Admin(&running, &orders);
    sell_keys_and_cards(&running, &orders).await;
    let shopper = Shopper::guest(&running, &orders);
    shopper.fill(&[("CARD", 1)]).await;
    let contact = json!({"email": "ada@example.org"});
    let checkout = shopper.checkout(json!({"contact": contact}));
    let (status, order) = answer(checkout.header("idempotency-key", "k")).await;
    assert_eq!(status, 201, "{order}");
    let id = order["id"].as_str().unwrap();
    let path = format!("orders/{id}");
    admin
        .as_owner(Method::POST, &format!("{path}/pay"), json!({}))
        .await;
    let track = async |token: &str| {
        let url = format!(
            "{}/v1/orders/{id}/track?token={token}&postal_code=10115",
            orders.url()
        );
        answer(running.http.get(url)).await.1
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

    assert!(
        admin
            .get(Permission::ALL, &path)
            .await
            .1
            .contains(own_token)
    );
    let (_, for_support) = admin.get(SUPPORT, &path).await;
    assert!(for_support.contains("ada@example.org"), "{for_support}");
    assert!(!for_support.contains(own_token), "{for_support}");
    let (status, for_packer) = admin.get(PACKER, &path).await;
    assert_eq!(status, 200);
    assert!(!for_packer.contains("ada@example.org"), "{for_packer}");

    let known = json!({"number": order["number"], "postal_code": "10115", "contact": contact});
    let (_, found) = answer(shopper.post("/v1/orders/find", &known)).await;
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
        assert_eq!(admin.get(MARKETING, document).await.0, 403, "{document}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn codes_and_bank_accounts_need_their_permission_on_every_route() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let admin = Admin(&running, &orders);
    let discount = json!({"id": "friends", "code": "HALF50", "effect": {"kind": "order", "off": {"ppm": 500_000}}});
    admin.as_owner(Method::POST, "discounts", discount).await;
    let iban = "DE89370400440532013000";
    let account = json!({"iban": iban, "holder": "Shop"});
    admin
        .as_owner(Method::PUT, "payouts/bank-account", account)
        .await;
    for (path, secret, permission) in [
        ("discounts", "HALF50", Discounts),
        ("discounts/friends", "HALF50", Discounts),
        ("audit", "HALF50", Discounts),
        ("audit", iban, Payouts),
    ] {
        let (status, hidden) = admin.get(&[Audit], path).await;
        assert_eq!(status, 200, "{hidden}");
        assert!(!hidden.to_uppercase().contains(secret), "{hidden}");
        let (_, shown) = admin.get(&[Audit, permission], path).await;
        assert!(shown.to_uppercase().contains(secret), "{shown}");
    }
}
