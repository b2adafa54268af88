//! One bad item blocks no background job, and the job reports it.

use serde_json::json;
use sqlx::{AssertSqlSafe, Executor};

use super::{
    paying::key,
    running::{Operator, Running, Shopper, TOKEN, answer, eventually, run_job},
};

/// Runs a statement of PL/pgSQL before each write that meets the condition.
async fn plant(running: &Running, write: &str, condition: &str, statement: &str) {
    let trigger = format!(
        "create function planted() returns trigger language plpgsql as $$ begin {statement}; end $$;
         create trigger planted before {write} for each row when ({condition}) execute function planted()"
    );
    running
        .sql()
        .await
        .execute(AssertSqlSafe(trigger))
        .await
        .unwrap();
}

async fn heal(running: &Running) {
    running
        .sql()
        .await
        .execute("drop function planted cascade")
        .await
        .unwrap();
}

async fn until_count(running: &Running, rows: &str, wanted: i64) {
    let mut sql = running.sql().await;
    eventually(rows, async || {
        let count =
            sqlx::query_scalar::<_, i64>(AssertSqlSafe(format!("select count(*) from {rows}")));
        (count.fetch_one(&mut sql).await.unwrap() == wanted).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_that_postgresql_refuses_keeps_no_other_cart_unsaved() {
    let (running, orders) = Running::with_stock().await;
    let draft = running
        .http
        .put(format!("{}/internal/v1/draft", orders.url()));
    let draft = draft.bearer_auth(running.guest_token());
    assert_eq!(
        answer(draft.json(&json!({"version": 0, "content": "a\0b"})))
            .await
            .0,
        200
    );
    for _ in 0..5 {
        Shopper::guest(&running, &orders).fill(&[("LAMP", 1)]).await;
    }
    until_count(&running, "cart where record -> 'lines' <> '[]'", 5).await;
    let job = run_job(&orders, "carts").await;
    assert_eq!(job["state"], "failing");
    assert!(job["error"].as_str().unwrap().starts_with("cart:"), "{job}");
    assert!(running.log().await.contains("carts are not saved"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_card_that_fails_keeps_no_other_card_waiting() {
    let (running, orders) = Running::with_stock().await;
    plant(
        &running,
        "update on gift_card",
        "new.amount = 13",
        "raise 'unlucky'",
    )
    .await;
    for amount in [13, 14] {
        let issue = running
            .http
            .post(format!("{}/admin/v1/gift-cards", orders.url()));
        let issue = issue.bearer_auth(&*TOKEN).header("idempotency-key", key());
        answer(issue.json(&json!({"balance": {"amount": amount, "currency": "USD"}}))).await;
    }
    until_count(&running, "gift_card where is_active", 1).await;
    assert_eq!(run_job(&orders, "gift-cards").await["state"], "failing");
    heal(&running).await;
    until_count(&running, "gift_card where is_active", 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_that_fails_keeps_no_other_invoice_waiting() {
    let (running, orders) = Running::with_stock().await;
    let shopper = Shopper::guest(&running, &orders);
    let bad = shopper.buy(&[("LAMP", 1)]).await;
    let good = shopper.buy(&[("LAMP", 1)]).await;
    plant(
        &running,
        "insert on document",
        &format!("new.order_id = '{bad}'"),
        "raise 'unlucky'",
    )
    .await;
    for id in [&bad, &good] {
        Operator::at(&running, &orders)
            .send(&format!("{id}/pay"), None, json!({}))
            .await;
    }
    until_count(&running, "document", 1).await;
    let job = run_job(&orders, "documents").await;
    assert!(job["error"].as_str().unwrap().contains(&bad), "{job}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_inventory_keeps_an_order_whose_write_only_seemed_to_succeed() {
    let running = Running::start().await;
    running.receive("LAMP", "eu-1", 2).await;
    let orders = running.orders(None, &["--reconcile-after-ms", "300"]).await;
    plant(&running, "insert on shop_order", "true", "return null").await;
    Shopper::guest(&running, &orders).buy(&[("LAMP", 1)]).await;
    eventually("a warning", async || {
        running
            .log()
            .await
            .contains("PostgreSQL lacks an order")
            .then_some(())
    })
    .await;
    heal(&running).await;
    until_count(&running, "shop_order", 1).await;
}
