//! Restocks after a failover of PostgreSQL, which can lose the plan of one that the inventory has carried out.

use serde_json::json;
use sqlx::Executor;
use test_support::eventually;
use time::OffsetDateTime;

use super::{
    requests::{act, ask_for},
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

/// Otherwise, one failure right after the comparison would delay the restock by minutes.
#[tokio::test(flavor = "multi_thread")]
async fn waiting_for_the_comparison_with_the_inventory_is_no_attempt() {
    let (running, orders) = Running::with_stock().await;
    let shopper = new_guest(&orders);
    let id = shopper.buy(&[("LAMP", 2)]).await;
    let mut sql = running.sql().await;
    let never = "create or replace function is_compared_with_inventory() returns boolean language sql as 'select false'";
    sql.execute(never).await.unwrap();
    let staff = as_owner(&orders);
    act(&staff, &id, "cancel", json!({})).await.expect(200);
    let mut after = OffsetDateTime::UNIX_EPOCH;
    for _ in 0..3 {
        let (attempts, next_at) = eventually("the next wait", async || {
            // A lease ends later than a wait.
            let waiting = sqlx::query_as::<_, (i32, OffsetDateTime)>(
                "select attempts, next_attempt_at from order_effect where kind = 'restock' and attempts > 0
                     and next_attempt_at > $1 and next_attempt_at < now() + interval '2 seconds'",
            );
            waiting.bind(after).fetch_optional(&mut sql).await.unwrap()
        })
        .await;
        assert_eq!(attempts, 1);
        after = next_at;
    }
}
