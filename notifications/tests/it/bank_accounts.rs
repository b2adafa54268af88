//! A seller hears of each new IBAN.

use serde_json::json;
use test_support::until;
use uuid::Uuid;

use super::running::Running;

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_hears_of_a_new_iban_and_orders_learns_that() {
    let running = Running::start().await;
    let notice = json!({"id": Uuid::from_u128(1), "name": "Ölmühle", "email": "mill@example.org", "language": "de", "ending": "3000", "days": 3});
    running.new_ibans.lock().unwrap().push(notice);
    let _service = running.notifications_with("eu", &[]).await;
    let mail = running.first("mill@example.org").await;
    for part in ["Ölmühle", "Endung 3000", "3 Tagen"] {
        assert!(mail.text.contains(part), "{part}: {}", mail.text);
    }
    until("the answer to `orders`", async || {
        running.new_ibans.lock().unwrap().is_empty()
    })
    .await;
}
