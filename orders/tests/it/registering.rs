//! Registering notes an address. It opens no existing account.

use serde_json::{Value, json};
use test_support::Shopper;
use uuid::Uuid;

use super::{
    requests::ask_for,
    running::{Running, guest_token, new_guest},
};

fn address() -> String {
    format!("{}@example.org", Uuid::new_v4().simple())
}

/// Registers, as the edge does it: with an unused session beside the shopper's own.
async fn register(shopper: &Shopper, email: &str) -> (Value, Shopper) {
    let contact = json!({"email": email, "phone_number": "+4930123456"});
    let request = shopper.post("/v1/users/register", contact);
    let reply = request
        .header("new-session", guest_token())
        .await
        .expect(201);
    let token = reply.header("session-token");
    let body = reply.json();
    assert_eq!(body["session_token"], token);
    (body["user"].clone(), Shopper::new(&shopper.base, token))
}

async fn sees(shopper: &Shopper) -> (usize, usize) {
    let [orders, lines] = [
        shopper.read("/v1/orders").await["items"].clone(),
        shopper.cart().await["lines"].clone(),
    ];
    (
        orders.as_array().unwrap().len(),
        lines.as_array().unwrap().len(),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_opens_nothing_and_a_session_keeps_its_things() {
    let (_running, orders) = Running::with_lamps(10).await;
    let guest = new_guest(&orders);
    let email = address();
    let order = guest.buy(&[("LAMP", 1)]).await;
    guest.fill(&[("MUG", 2)]).await;
    let (user, ada) = register(&guest, &email).await;
    assert_eq!(ada.token, guest.token);
    assert_eq!(sees(&ada).await, (1, 1));
    // After a double click, the browser sends the form twice.
    assert_eq!(register(&ada, &email).await.0, user);

    let (stranger, attacker) = register(&new_guest(&orders), &email.to_uppercase()).await;
    assert_ne!(stranger["id"], user["id"]);
    assert_eq!(sees(&attacker).await, (0, 0));
    for (status, path) in [
        (404, format!("/v1/orders/{order}")),
        (404, format!("/v1/orders/checkout/{order}")),
    ] {
        assert_eq!(attacker.get(&path).await.parts().0, status, "{path}");
    }
    let cancel = ask_for(&attacker, &order, "cancel", json!({}));
    cancel.await.expect(404).json();

    // Another person uses the same browser.
    let (_, bob) = register(&ada, &address()).await;
    assert_ne!(bob.token, ada.token);
    assert_eq!(sees(&bob).await, (0, 0));
    assert_eq!(sees(&ada).await, (1, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_signed_tokens_are_sessions() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let guest = new_guest(&orders);
    let forged = Shopper::new(orders.http, format!("{}x", guest.token));
    for (shopper, status) in [(&guest, 200), (&forged, 401)] {
        shopper.get("/v1/orders").await.expect(status).json();
    }
}
