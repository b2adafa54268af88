//! Webhooks with a real receiver.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::response::{IntoResponse, Redirect, Response};
use axum::{Router, body::Bytes, extract::State};
use base64::{Engine, engine::general_purpose::STANDARD};
use http::{HeaderMap, StatusCode, Uri};
use ring::hmac;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Staff, eventually, serve_mock, until};

use super::running::Running;

type Requests = Arc<Mutex<Vec<(String, HeaderMap, Bytes)>>>;

/// The path says how the receiver behaves.
async fn receive(
    State(requests): State<Requests>,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    requests
        .lock()
        .unwrap()
        .push((uri.path().to_owned(), headers, body));
    match uri.path() {
        "/fails-once" if sent_to(&requests, uri.path()).len() == 1 => {
            (StatusCode::BAD_GATEWAY, "a\0b").into_response()
        }
        "/moved" => Redirect::temporary("/target").into_response(),
        "/gone" => StatusCode::GONE.into_response(),
        "/refuses" | "/refuses-all" => StatusCode::BAD_REQUEST.into_response(),
        "/busy" => StatusCode::TOO_MANY_REQUESTS.into_response(),
        "/silent" => std::future::pending().await,
        _ => StatusCode::OK.into_response(),
    }
}

fn sent_to(requests: &Requests, path: &str) -> Vec<(HeaderMap, Bytes)> {
    let requests = requests.lock().unwrap();
    requests
        .iter()
        .filter(|request| request.0 == path)
        .map(|(_, headers, body)| (headers.clone(), body.clone()))
        .collect()
}

/// Returns the receiver's origin, and the requests that it gets.
async fn start_receiver() -> (String, Requests) {
    let requests = Requests::default();
    let app = Router::new().fallback(receive).with_state(requests.clone());
    let origin = format!("http://{}", serve_mock(app).await);
    (origin, requests)
}

fn path_of(webhook: &Value) -> String {
    format!("webhooks/{}", webhook["id"].as_str().unwrap())
}

/// Returns the latest request in the log of a webhook, when it has this many.
async fn logged(staff: &Staff, webhook: &Value, count: usize) -> Value {
    let path = format!("{}/deliveries", path_of(webhook));
    eventually("the log", async || {
        let items = &staff.get(&path).await.json()["items"];
        (items.as_array()?.len() == count).then(|| items[0].clone())
    })
    .await
}

fn has_signature(webhook: &Value, (headers, body): &(HeaderMap, Bytes)) -> bool {
    let secret = STANDARD
        .decode(
            webhook["secret"]
                .as_str()
                .unwrap()
                .strip_prefix("whsec_")
                .unwrap(),
        )
        .unwrap();
    let text = |name: &str| headers[name].to_str().unwrap();
    let signed = [
        format!("{}.{}.", text("webhook-id"), text("webhook-timestamp")).as_bytes(),
        body,
    ]
    .concat();
    let signature = STANDARD.encode(hmac::sign(
        &hmac::Key::new(hmac::HMAC_SHA256, &secret),
        &signed,
    ));
    text("webhook-signature")
        .split(' ')
        .any(|sent| sent == format!("v1,{signature}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn receivers_get_signed_events_and_do_not_delay_each_other() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let _us = running.notifications("us").await;
    let staff = running.staff(&service, Permission::Webhooks);
    let (origin, requests) = start_receiver().await;
    let create = async |path: &str| {
        let fields =
            json!({"url": format!("{origin}{path}"), "events": ["orders.order-placed.v1"]});
        staff.post("webhooks", fields).await.json()
    };
    let [silent, flaky] = [create("/silent").await, create("/fails-once").await];
    let [moved, gone] = [create("/moved").await, create("/gone").await];
    let backlog = "insert into webhook_delivery (webhook_id, event_id, kind, body)
                   select $1::uuid, n::text, 'old', '{}' from generate_series(1, 10000) n";
    sqlx::query(backlog)
        .bind(silent["id"].as_str())
        .execute(&mut running.sql().await)
        .await
        .unwrap();

    let began = Instant::now();
    let order = running.order(None);
    running.publish("order-allocated", &order, 1).await;
    let event = running.publish("order-placed", &order, 2).await;
    let received = async |count| {
        eventually("requests", async || {
            Some(sent_to(&requests, "/fails-once")).filter(|sent| sent.len() == count)
        })
        .await
    };
    for request in received(2).await {
        assert!(
            request.1 == event && request.0["webhook-id"] == format!("{order}:2"),
            "{request:?}"
        );
        assert!(has_signature(&flaky, &request), "{request:?}");
    }
    // A receiver that does not respond occupies only its own task. Otherwise, the second attempt
    // would begin after 20 s.
    assert!(
        began.elapsed() < Duration::from_secs(20),
        "{:?}",
        began.elapsed()
    );
    assert_eq!(logged(&staff, &flaky, 2).await["status"], 200);
    assert_eq!(logged(&staff, &moved, 2).await["status"], 307);
    assert!(
        sent_to(&requests, "/target").is_empty(),
        "the service followed a redirect"
    );
    logged(&staff, &gone, 1).await;
    let gone = staff.read(&path_of(&gone)).await;
    assert!(
        gone["is_paused"] == true && gone["pause_reason"].as_str().unwrap().contains("410"),
        "{gone}"
    );

    // After a change of the secret, both signatures are valid.
    let path = |command: &str| format!("{}/{command}", path_of(&flaky));
    let changed = staff.post(&path("secret"), ()).await.json();
    let replay = json!({"event_id": format!("{order}:2")});
    staff.post(&path("replay"), replay).await;
    let again = &received(3).await[2];
    assert!(
        has_signature(&flaky, again) && has_signature(&changed, again),
        "{again:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn one_refused_event_does_not_stop_the_others() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let staff = running.staff(&service, Permission::Webhooks);
    let (origin, requests) = start_receiver().await;
    let create = async |path: &str| {
        let fields = json!({"url": format!("{origin}{path}")});
        staff.post("webhooks", fields).await.json()["id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let refuses = create("/refuses").await;
    let refuses_all = create("/refuses-all").await;
    let busy = create("/busy").await;
    let mut sql = running.sql().await;
    // One receiver has accepted another event after the first attempt of the one that it refuses.
    let accepted =
        "insert into webhook_attempt (webhook_id, event_id, kind, status, duration_ms, response)
                    values ($1::uuid, 'other', 'old', 200, 1, '')";
    sqlx::query(accepted)
        .bind(&refuses)
        .execute(&mut sql)
        .await
        .unwrap();
    let last_attempt = "insert into webhook_delivery (webhook_id, event_id, kind, body, attempts, created_at)
                        select id::uuid, 'refused', 'old', '{}', 9, now() - interval '3 days' from unnest($1::text[]) id";
    sqlx::query(last_attempt)
        .bind([&refuses, &refuses_all].map(String::as_str).as_slice())
        .execute(&mut sql)
        .await
        .unwrap();
    let backlog = "insert into webhook_delivery (webhook_id, event_id, kind, body)
                   select $1::uuid, n::text, 'old', '{}' from generate_series(1, 100) n";
    sqlx::query(backlog)
        .bind(&busy)
        .execute(&mut sql)
        .await
        .unwrap();

    let shown = async |id: &str| staff.read(&format!("webhooks/{id}")).await;
    until("the pause", async || {
        shown(&refuses_all).await["is_paused"] == true
    })
    .await;
    let refuses = eventually("the end of the refused event", async || {
        Some(shown(&refuses).await).filter(|webhook| webhook["waiting"] == 0)
    })
    .await;
    assert_eq!(refuses["is_paused"], false);
    until("the busy receiver", async || {
        !sent_to(&requests, "/busy").is_empty()
    })
    .await;
    tokio::time::sleep(Duration::from_secs(2)).await;
    let sent = sent_to(&requests, "/busy").len();
    assert!(sent <= 8, "{sent} requests to a receiver that has too many");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_webhook_cannot_reach_the_private_network() {
    let running = Running::start().await;
    let service = running.notifications_with("eu", &[]).await;
    let packer = running.staff(&service, Permission::Orders);
    let refused = packer.get("webhooks").await.json();
    assert_eq!(refused["permission"], "webhooks");
    let staff = running.staff(&service, Permission::Webhooks);
    let create = async |fields: Value| staff.post("webhooks", fields).await.json();
    let refused = create(json!({"url": "http://shop.example"})).await;
    assert_eq!(refused["invalid_params"][0]["name"], "url");
    let fields = json!({"url": "https://localhost:1", "events": ["order.payed"]});
    let refused = create(fields).await;
    assert_eq!(refused["invalid_params"][0]["name"], "events[0]");
    let reason = refused["invalid_params"][0]["reason"].as_str().unwrap();
    assert!(reason.contains("orders.order-paid.v1"), "{reason}");
    let webhook = create(json!({"url": "https://localhost:1"})).await;
    let path = path_of(&webhook);
    staff.post(&format!("{path}/test"), ()).await;
    let attempt = logged(&staff, &webhook, 1).await;
    assert!(
        attempt["response"]
            .as_str()
            .unwrap()
            .contains("localhost has no public address"),
        "{attempt}"
    );
    // A stored webhook can have any name.
    sqlx::query("update webhook set events = '{order.payed}'")
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let pause = json!({"is_paused": true});
    let paused = staff.patch(&path, pause).if_match(1).await.json();
    assert_eq!(paused["version"], 2);
    assert_eq!(paused["events"], json!(["order.payed"]));
    assert_eq!(staff.delete(&path).if_match(1).await.json()["status"], 412);
    let no_id = staff.delete(&format!("{path}%00"));
    no_id.if_match(2).await.expect(404);
}
