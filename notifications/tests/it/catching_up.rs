//! Messages after a sale: in batches, and also those whose events Redis has lost.

use serde_json::json;

use super::running::{Running, email};

#[tokio::test(flavor = "multi_thread")]
async fn each_order_of_a_sale_gets_one_message_although_redis_lost_most_events() {
    let running = Running::start().await;
    let address = |nth: usize| format!("shopper{nth}@example.com");
    for nth in 0..50 {
        let order = running.order(email(&address(nth)));
        let data = json!({"order_id": order, "lines": [{"sku": "LAMP", "quantity": 2}]});
        running.publish_with_place(&order, data, nth >= 45).await;
    }
    let _service = running.notifications("eu").await;
    assert_eq!(running.outcomes(50).await, ["sent"; 50]);
    for nth in [0, 44, 45, 49] {
        assert_eq!(running.received(&address(nth)).await.len(), 1);
    }
    let place: i64 = sqlx::query_scalar("select row_id from stream_position")
        .fetch_one(&mut running.sql().await)
        .await
        .unwrap();
    assert_eq!(place, 50);
    let requests = running.requests_for_orders();
    assert!(requests <= 10, "{requests} requests for 50 orders");
}
