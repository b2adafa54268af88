//! Messages in browsers.

use std::sync::{Arc, Mutex};

use axum::{Router, body::Bytes, extract::State, routing::post};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use http::{HeaderMap, StatusCode, header};
use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use serde_json::{Value, json};
use test_support::{eventually, serve_mock, until};
use web_push_native::{
    Auth, decrypt,
    p256::{SecretKey, elliptic_curve::sec1::ToSec1Point},
};

use super::running::Running;

type Received = Arc<Mutex<Vec<(String, Vec<u8>)>>>;

async fn receive(State(received): State<Received>, headers: HeaderMap, body: Bytes) -> StatusCode {
    received.lock().unwrap().push((
        headers[header::AUTHORIZATION].to_str().unwrap().to_owned(),
        body.to_vec(),
    ));
    StatusCode::CREATED
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_gets_an_encrypted_and_signed_message_once() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let received = Received::default();
    let app = Router::new()
        .route("/send/{id}", post(receive))
        .with_state(received.clone());
    let origin = format!("http://{}", serve_mock(app).await);

    let key = SecretKey::from_slice(&[7; 32]).unwrap();
    let auth = [9; 16];
    let public = BASE64.encode(key.public_key().to_sec1_point(false).as_bytes());
    let browser = |origin: &str| json!({"endpoint": format!("{origin}/send/1"), "p256dh": public, "auth": BASE64.encode(auth)});
    let order = running.order(None);
    // A browser cannot make the shop send requests into its private network.
    let browsers = json!([
        browser(&origin.replace("127.0.0.1", "localhost")),
        browser(&origin)
    ]);
    running.change(&order, |order| order["browsers"] = browsers);
    for _ in 0..2 {
        running.publish("order-shipped", &order, 2).await;
    }
    let (authorization, body) = eventually("the message", async || {
        received.lock().unwrap().first().cloned()
    })
    .await;
    let message: Value =
        serde_json::from_slice(&decrypt(body, &key, &Auth::from(auth)).unwrap()).unwrap();
    assert_eq!(message["title"], "Your order 7K2M9-4XQ0D is on its way");
    assert!(
        message["url"].as_str().unwrap().contains("/track?token=T"),
        "{message}"
    );

    let (token, signer) = authorization
        .strip_prefix("vapid t=")
        .unwrap()
        .split_once(", k=")
        .unwrap();
    let (signed, signature) = token.rsplit_once('.').unwrap();
    let signer = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, BASE64.decode(signer).unwrap());
    signer
        .verify(signed.as_bytes(), &BASE64.decode(signature).unwrap())
        .unwrap();
    let claims: Value =
        serde_json::from_slice(&BASE64.decode(signed.split('.').nth(1).unwrap()).unwrap()).unwrap();
    assert_eq!(claims["aud"], origin.as_str());

    until("all deliveries to end", async || {
        running.count("message where done_at is null").await == 0
    })
    .await;
    assert_eq!(received.lock().unwrap().len(), 1);
}
