//! Jobs follow PostgreSQL's primary.

use serde_json::json;
use test_support::{Client, Reporter};

use super::running::{Running, email};

#[tokio::test(flavor = "multi_thread")]
async fn a_far_instance_sends_codes_and_overdue_messages_and_resumes_beside_the_primary() {
    let running = Running::start().await;
    let eu = Reporter::start("eu", 1).await;
    let ap = Reporter::start("ap", 300).await;
    let orders = format!("{},{}", eu.address, ap.address);
    let far = running
        .notifications_with("ap", &["--orders", &orders])
        .await;
    ap.is_probed(3).await;
    let payment = json!({
        "id": uuid::Uuid::new_v4(), "contact": {"email": "late@example.org"}, "language": "en",
        "amount": {"amount": 100, "currency": "EUR"},
    });
    running.voided_payments.lock().unwrap().push(payment);
    let order = running.order(email("ada@example.org"));
    running.publish("order-placed", &order, 1).await;
    let code = json!({"to": {"email": "bob@example.org"}, "code": "493817", "language": "en", "minutes": 1});
    Client::new(far.http).post("/v1/codes", code).await;
    running.first("bob@example.org").await;
    assert!(running.received("ada@example.org").await.is_empty());

    // No instance runs in `eu`.
    assert_eq!(running.outcomes(1).await, ["sent"]);
    let waited = sqlx::query_scalar("select done_at - created_at >= interval '5 s' from message");
    let has_waited: bool = waited.fetch_one(&mut running.sql().await).await.unwrap();
    assert!(has_waited, "a nearer instance had no head start");
    // By then, the job for voided payments is due again.
    ap.is_probed(4).await;
    assert!(running.received("late@example.org").await.is_empty());

    eu.set_round_trip_ms(300);
    ap.set_round_trip_ms(1);
    running.first("late@example.org").await;
}
