//! Sellers learn why the shop has stopped them.

use axum::{Json, Router, routing::get};
use serde_json::json;
use test_support::serve_mock;
use uuid::Uuid;

use super::running::Running;

#[tokio::test(flavor = "multi_thread")]
async fn a_closed_seller_gets_the_reason_and_the_last_day_once() {
    let decision = json!({
        "id": Uuid::from_u128(1), "state": "closed", "reason": "Zu viele <späte> Pakete", "ends_on": "2027-01-31", "at": "2027-01-01T12:00:00Z",
    });
    let notice = json!({"seller": "oilmill", "name": "Ölmühle", "email": "mill@example.org", "language": "de", "decision": decision});
    let notices = get(move || async move { Json([notice.clone(), notice]) });
    let catalog = Router::new().route(catalog_api::paths::SELLER_NOTICES, notices);
    let address = serve_mock(catalog).await;

    let running = Running::start().await;
    let _service = running
        .notifications_with("eu", &["--catalog", &address])
        .await;
    let mail = running.first("mill@example.org").await;
    for part in ["Zu viele <späte> Pakete", "31", "2027", "Ölmühle"] {
        assert!(mail.text.contains(part), "{part}: {}", mail.text);
    }
    assert_eq!(running.outcomes(1).await, ["sent"]);
}
