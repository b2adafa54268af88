//! A failover of PostgreSQL loses the plan of a restock that the inventory has carried out.

use serde_json::json;
use sqlx::Executor;

use super::{
    running::{Operator, Running, Shopper, answer},
    transitions::at_rest,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_whose_plan_was_lost_is_done_once() {
    let (running, orders) = Running::with_stock().await;
    let operator = Operator::at(&running, &orders);
    let shopper = Shopper::guest(&running, &orders);
    let id = shopper.buy(&[("LAMP", 2)]).await;
    let cancel = shopper.post(&format!("/v1/orders/{id}/cancel"), &json!({}));
    assert_eq!(answer(cancel).await.0, 200);
    at_rest(&operator, &id).await;
    let lose = "update order_effect set done_at = null, next_attempt_at = now(), body = jsonb_set(body, '{plan}', 'null')
                where kind = 'restock'";
    let lost = running.sql().await.execute(lose).await.unwrap();
    assert_eq!(lost.rows_affected(), 1);
    at_rest(&operator, &id).await;
    assert_eq!(running.stock("LAMP").await.on_hand(), 100);
}
