//! A failover of PostgreSQL loses the plan of a restock that the inventory has carried out.

use serde_json::json;
use sqlx::Executor;

use super::{
    requests::ask_for,
    running::{Running, as_owner, new_guest},
    transitions::at_rest,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_whose_plan_was_lost_is_done_once() {
    let (running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let shopper = new_guest(&orders);
    let id = shopper.buy(&[("LAMP", 2)]).await;
    let cancel = ask_for(&shopper, &id, "cancel", json!({}));
    cancel.await.expect(200);
    at_rest(&staff, &id).await;
    let lose = "update order_effect set done_at = null, next_attempt_at = now(), body = jsonb_set(body, '{plan}', 'null')
                where kind = 'restock'";
    let lost = running.sql().await.execute(lose).await.unwrap();
    assert_eq!(lost.rows_affected(), 1);
    at_rest(&staff, &id).await;
    assert_eq!(running.stock("LAMP").await.on_hand(), 100);
}
