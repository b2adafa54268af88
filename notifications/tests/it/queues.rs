//! What the queue runner promises: concurrency, each order's sequence, and independent parties.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, extract::State};
use http::{HeaderMap, StatusCode};
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{serve_mock, until};
use tokio::{net::TcpListener, time::sleep};

use super::running::{Running, email};

const PHONE: &str = "+4915112345678";

/// More than a party that hangs can try while the test runs.
const BACKLOG: usize = 400;

#[derive(Default)]
struct Receiver {
    /// The numbers of the events of each order, as they were accepted.
    accepted: HashMap<String, Vec<u32>>,
    has_refused: bool,
    running: usize,
    most_running: usize,
}

/// Earlier events take longer, and one fails at first.
async fn receive(State(receiver): State<Arc<Mutex<Receiver>>>, headers: HeaderMap) -> StatusCode {
    let id = headers["webhook-id"].to_str().unwrap();
    let (order, number) = id.split_once(':').unwrap();
    let number: u32 = number.parse().unwrap();
    {
        let mut receiver = receiver.lock().unwrap();
        if number == 9 && !std::mem::replace(&mut receiver.has_refused, true) {
            return StatusCode::CONFLICT;
        }
        receiver.running += 1;
        receiver.most_running = receiver.most_running.max(receiver.running);
    }
    sleep(Duration::from_millis(200) * (12 - number)).await;
    let mut receiver = receiver.lock().unwrap();
    receiver.running -= 1;
    let numbers = receiver.accepted.entry(order.to_owned()).or_default();
    numbers.push(number);
    StatusCode::OK
}

#[tokio::test(flavor = "multi_thread")]
async fn two_instances_send_many_events_at_once_and_those_of_an_order_in_sequence() {
    const ORDERS: usize = 150;
    let running = Running::start().await;
    let flags = ["--allow-private-webhooks", "--webhook-concurrency", "40"];
    let service = running.notifications_with("eu", &flags).await;
    let _us = running.notifications_with("us", &flags).await;
    let receiver = Arc::new(Mutex::new(Receiver::default()));
    let app = Router::new().fallback(receive).with_state(receiver.clone());
    let url = format!("http://{}", serve_mock(app).await);
    let staff = running.staff(&service, Permission::Webhooks);
    staff.post("webhooks", json!({"url": url})).await;

    for _ in 0..ORDERS {
        let order = running.order(None);
        // As text, 10 is less than 9.
        for number in 9..=11 {
            running.publish("order-allocated", &order, number).await;
        }
    }
    let accepted = || receiver.lock().unwrap().accepted.clone();
    until("all events", async || {
        accepted().values().flatten().count() >= 3 * ORDERS
    })
    .await;
    for (order, numbers) in accepted() {
        assert_eq!(numbers, [9, 10, 11], "{order}");
    }
    let most = receiver.lock().unwrap().most_running;
    assert!((2 * 8 + 1..=2 * 40).contains(&most), "{most} at once");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_does_not_overtake_the_retry_of_an_earlier_one() {
    let running = Running::start().await;
    let order = running.order(email("greylist@example.org"));
    running.publish("order-placed", &order, 1).await;
    running.publish("order-cancelled", &order, 2).await;
    let _service = running.notifications("eu").await;
    assert_eq!(running.outcomes(2).await, ["sent", "sent"]);
    let sent = "select kind, attempts from message where channel = 'contact' order by done_at";
    let sent = sqlx::query_as::<_, (String, i32)>(sent);
    let sent = sent.fetch_all(&mut running.sql().await).await.unwrap();
    assert_eq!(sent[0], ("order-placed".to_owned(), 2));
}

/// Queues a backlog for a provider that accepts connections and never answers, and then one message
/// for the other provider.
async fn passes_a_backlog(
    (flag, scheme): (&str, &str),
    slow: fn(usize) -> Value,
    (other, to): (Value, &str),
) {
    let running = Running::start().await;
    for contact in (0..BACKLOG).map(slow).chain([other]) {
        let order = running.order(Some(contact));
        running.publish("order-placed", &order, 1).await;
    }
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("{scheme}://{}", silent.local_addr().unwrap());
    let _service = running.notifications_with("eu", &[flag, &url]).await;
    running.first(to).await;
    let untried = "message where done_at is null and last_error is null";
    let untried = running.count(untried).await;
    assert!(untried > 100, "only {untried} of the backlog still wait");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mail_server_that_hangs_delays_no_sms() {
    let slow = |nth| json!({"email": format!("shopper{nth}@example.org")});
    let other = (json!({"phone_number": PHONE}), PHONE);
    passes_a_backlog(("--smtp-url", "smtp"), slow, other).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_sms_gateway_that_hangs_delays_no_email() {
    let slow = |nth| json!({"phone_number": format!("+4915112340{nth:03}")});
    let other = (json!({"email": "ada@example.org"}), "ada@example.org");
    passes_a_backlog(("--sms-url", "http"), slow, other).await;
}
