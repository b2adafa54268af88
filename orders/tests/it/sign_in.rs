//! A guest signs in: the account gets the guest's cart, and the orders of the proved address.

use serde_json::{Value, json};
use test_support::{Proxy, Shopper, settle, until};

use super::{
    requests::{act, ask_for},
    running::{Running, as_owner, new_account, new_guest},
};

pub(crate) async fn join(guest: &Shopper, account: &Shopper, address: &str) -> u16 {
    let body = json!({"guest_token": guest.token, "address": address});
    account.post("/internal/v1/guests/join", &body).await.status
}

/// SKU and units of each line, sorted.
async fn units(shopper: &Shopper) -> Vec<(String, u64)> {
    let cart = shopper.cart().await;
    let line = |line: &Value| {
        (
            line["sku"].as_str().unwrap().to_owned(),
            line["quantity"].as_u64().unwrap(),
        )
    };
    let mut units: Vec<_> = cart["lines"].as_array().unwrap().iter().map(line).collect();
    units.sort();
    units
}

fn is(units: &[(String, u64)], expected: &[(&str, u64)]) -> bool {
    units
        .iter()
        .map(|(sku, units)| (sku.as_str(), *units))
        .eq(expected.iter().copied())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_guests_cart_joins_the_older_cart_and_is_bought_once() {
    let (running, orders) = Running::with_stock().await;
    let guest = new_guest(&orders);
    let account = new_account(&orders);
    account.fill(&[("MUG", 3)]).await;
    guest.fill(&[("LAMP", 2), ("MUG", 1)]).await;
    let cart = guest.cart().await["id"].clone();
    // A repeated request changes nothing.
    for _ in 0..2 {
        assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    }
    let joined = units(&account).await;
    assert!(is(&joined, &[("LAMP", 2), ("MUG", 3)]), "{joined:?}");
    assert_eq!(
        account.cart().await["id"],
        cart,
        "a running checkout of the guest must find its cart"
    );
    assert!(units(&guest).await.is_empty());

    let (status, order) = account.check_out().await;
    assert_eq!(status, 201, "{order}");
    // The old page of the guest is still open in another tab.
    let (status, answer) = guest.checkout(json!({"cart_id": cart})).await.parts();
    assert!(status >= 400, "{answer}");
    assert_eq!(running.stock("LAMP").await.on_hand(), 98);
    assert_eq!(running.stock("MUG").await.on_hand(), 97);
}

#[tokio::test(flavor = "multi_thread")]
async fn if_postgresql_fails_during_a_sign_in_the_cart_moves_now_and_the_orders_later() {
    let mut running = Running::start().await;
    let proxy = Proxy::to(&running.database_url).await;
    running.timeout_scale = 1;
    running.database_url = proxy.url(&running.database_url);
    running.receive("LAMP", "eu-1", 100).await;
    let orders = running.orders(None, &[]).await;
    let guest = new_guest(&orders);
    let account = new_account(&orders);
    guest.fill(&[("LAMP", 1)]).await;
    let cart = guest.cart().await["id"].clone();
    let request = json!({"cart_id": cart, "contact": {"email": "ada@example.org"}});
    let (status, order) = guest.checkout(request).await.parts();
    assert!(status < 300, "{order}");
    guest.fill(&[("LAMP", 2)]).await;

    proxy.drop_packets();
    assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    assert!(is(&units(&account).await, &[("LAMP", 2)]));
    proxy.heal();
    until("the order in the account", async || {
        let list = account.get("/v1/orders").await.json();
        list["items"][0]["id"] == order["id"]
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_orders_of_the_proved_address_belong_to_the_account() {
    let (_running, orders) = Running::with_stock().await;
    let guest = new_guest(&orders);
    let account = new_account(&orders);
    let mut ids = Vec::new();
    for (key, email) in [("one", "Ada@example.org"), ("two", "bob@example.org")] {
        guest.fill(&[("LAMP", 1)]).await;
        let order = guest
            .checkout(json!({"contact": {"email": email}}))
            .key(key)
            .await
            .expect(201)
            .json();
        ids.push(order["id"].as_str().unwrap().to_owned());
    }
    assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    let history = async |shopper: &Shopper| {
        let page = shopper.read("/v1/orders").await;
        page["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|order| order["id"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    until("the order to move", async || {
        history(&account).await == ids[..1]
    })
    .await;
    // The next person at a shared computer has the guest's token, and sees nothing of Ada.
    assert_eq!(history(&guest).await, ids[1..]);
    for (shopper, own, other) in [(&account, &ids[0], &ids[1]), (&guest, &ids[1], &ids[0])] {
        assert_eq!(
            shopper.read(&format!("/v1/orders/{own}")).await["id"].as_str(),
            Some(own.as_str())
        );
        assert_eq!(
            shopper.get(&format!("/v1/orders/{other}")).await.json()["status"],
            404
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_cannot_take_the_cart_of_another_guest() {
    let (_running, orders) = Running::with_stock().await;
    let [victim, thief] = [(); 2].map(|()| new_guest(&orders));
    victim.fill(&[("LAMP", 1)]).await;
    assert_eq!(join(&victim, &thief, "ada@example.org").await, 403);
    let account = new_account(&orders);
    assert_eq!(join(&account, &account, "ada@example.org").await, 403);
    assert_eq!(
        join(
            &Shopper::new(orders.http, "forged"),
            &account,
            "ada@example.org"
        )
        .await,
        401
    );
    assert_eq!(units(&victim).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_of_two_currencies_can_be_bought_after_the_sign_in() {
    let (running, orders) = Running::with_stock().await;
    for sku in ["PEN", "CUP"] {
        let product = running.sell(sku, "counted", 1_000, None).await;
        let prices = json!({"variants": {sku: {"prices": {"EUR": 900}}}});
        running.change_product(&product, prices).await;
        running.receive(sku, "eu-1", 5).await;
    }
    let guest = new_guest(&orders);
    let account = new_account(&orders);
    settle([running.catalog_admin]).await;
    for (shopper, sku, currency) in [(&account, "CUP", "USD"), (&guest, "PEN", "EUR")] {
        let line = json!({"sku": sku, "quantity": 1, "currency": currency});
        let cart = shopper.post("/v1/cart/add", line).await.json();
        assert_eq!(cart["total"]["currency"], currency, "{cart}");
    }
    assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    let cart = account.cart().await;
    assert_eq!(cart["total"], json!({"amount": 1_800, "currency": "EUR"}));
    let change = &cart["changes"][0];
    assert_eq!(change["sku"], "CUP", "{cart}");
    assert_eq!(change["from"]["currency"], "USD");
    assert_eq!(change["to"], json!({"amount": 900, "currency": "EUR"}));
    let (status, order) = account.check_out().await;
    assert_eq!(status, 201, "{order}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_account_can_do_everything_with_the_order_of_its_guest() {
    let (_running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let guest = new_guest(&orders);
    let [account, stranger] = [(); 2].map(|()| new_account(&orders));
    guest.fill(&[("LAMP", 2)]).await;
    let checkout = guest.checkout(json!({"contact": {"email": "ada@example.org"}}));
    let order = checkout.key("one").await.json();
    let id = order["id"].as_str().unwrap();
    assert_eq!(join(&guest, &account, "ada@example.org").await, 204);
    assert_eq!(
        account.read("/v1/orders/checkout/one").await["order_id"],
        id
    );

    let contact = json!({"contact": {"email": "office@example.org"}});
    let correct = staff.patch(&format!("orders/{id}"), contact);
    correct.if_match(1).await.expect(200);
    let one = json!([{"sku": "LAMP", "quantity": 1}]);
    for (step, body) in [
        ("pay", json!({})),
        ("allocate", json!({})),
        ("ship", json!({"carrier": "DHL", "lines": one})),
    ] {
        act(&staff, id, step, body).key(step).await.expect(200);
    }
    for (shopper, expected) in [(&stranger, 404), (&guest, 404), (&account, 200)] {
        let invoice = format!("/v1/orders/{id}/invoice");
        shopper.get(&invoice).await.expect(expected);
        for (action, body) in [("cancel", json!({})), ("returns", json!({"lines": one}))] {
            let (status, said) = ask_for(shopper, id, action, &body).await.parts();
            assert_eq!(status, expected, "{action}: {said}");
        }
    }
}
