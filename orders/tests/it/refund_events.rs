//! An order's balance has the provider's latest refunds, in whatever order its responses arrive.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, body::Bytes};
use http::{HeaderMap, Method, Uri};
use test_support::{Client, serve_mock, until};
use tokio::{sync::oneshot, time::timeout};

use super::{
    payments::shop_with_webhooks,
    refunds::bought,
    running::{as_owner, new_guest},
};

/// The next list of refunds takes the receiver, and waits for it on its way back.
type Gate = Arc<Mutex<Option<oneshot::Receiver<()>>>>;

/// Returns the URL of a relay to the provider.
async fn relay(provider: String, gate: Gate) -> String {
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let forward = async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
        let request = client.request(method, format!("{provider}{uri}"));
        let response = request.headers(headers).body(body).send().await.unwrap();
        let status = response.status();
        let headers = response.headers().clone();
        let body = response.bytes().await.unwrap();
        let held = gate
            .lock()
            .unwrap()
            .take_if(|_| uri.path() == "/v1/refunds");
        if let Some(release) = held {
            release.await.unwrap();
        }
        (status, headers, body)
    };
    let address = serve_mock(Router::new().fallback(forward)).await;
    format!("http://{address}")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_list_of_refunds_does_not_undo_a_newer_one() {
    let (shop, mut heard) = shop_with_webhooks().await;
    let gate = Gate::default();
    let mut flags = shop.provider.flags();
    let url = flags.iter_mut().find(|flag| flag.starts_with("http://"));
    let url = url.unwrap();
    *url = relay(url.clone(), gate.clone()).await;
    let flags = Vec::from_iter(flags.iter().map(String::as_str));
    let orders = shop.running.orders(None, &flags).await;
    let id = bought(&shop.provider, &new_guest(&orders), 2).await;
    let staff = as_owner(&orders);
    let order = format!("orders/{id}");
    until("the payment", async || {
        staff.read(&order).await["is_paid"] == true
    })
    .await;
    let payment = shop.provider.payments(&id).await[0]["id"].clone();
    let mut event_of_refund = async |amount| {
        shop.provider
            .refund(payment.as_str().unwrap(), amount)
            .await;
        loop {
            let event = timeout(Duration::from_secs(30), heard.recv()).await;
            let (signature, body) = event.unwrap().unwrap();
            if body.contains("charge.refunded") {
                let client = Client::new(orders.http);
                let request = client.request(Method::POST, "/v1/payments/webhooks");
                return request.body(body).header("stripe-signature", &signature);
            }
        }
    };

    let (release, released) = oneshot::channel();
    *gate.lock().unwrap() = Some(released);
    let first = tokio::spawn(event_of_refund(500).await.into_future());
    until("the first list", async || gate.lock().unwrap().is_none()).await;
    event_of_refund(700).await.await.expect(200);
    release.send(()).unwrap();
    first.await.unwrap().expect(200);
    let balance = &staff.read(&order).await["balance"];
    assert_eq!(balance["refunded_at_provider"]["amount"], 1_200);
}
