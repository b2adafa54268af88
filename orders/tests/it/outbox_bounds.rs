//! The outbox while a sink is down, and while a long transaction delays events.

use serde_json::Value;
use sqlx::Executor;
use test_support::{eventually, until};
use uuid::Uuid;

use super::running::{Running, metrics_of};

/// Returns a statement that inserts events of different orders.
fn insert_events(count: u32) -> sqlx::AssertSqlSafe<String> {
    sqlx::AssertSqlSafe(format!(
        "insert into outbox (topic, key, payload) select 'orders.order-delivered.v1', gen_random_uuid()::text, '{{}}' from generate_series(1, {count})"
    ))
}

fn sink<'a>(listed: &'a Value, name: &str) -> &'a Value {
    listed["sinks"]
        .as_array()
        .unwrap()
        .iter()
        .find(|sink| sink["sink"] == name)
        .unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_outbox_drops_events_and_counts_them_for_a_sink_that_is_down() {
    let running = Running::start().await;
    let _orders = running.orders(None, &["--events-outbox-max", "1000"]).await;
    let mut sql = running.sql().await;
    // No instance serves this region, so the sink never receives events.
    sql.execute("insert into outbox_sink (name) values ('redis:us')")
        .await
        .unwrap();
    for (count, received) in [(900, 900), (600, 1500)] {
        sql.execute(insert_events(count)).await.unwrap();
        running.until_events(received).await;
    }
    let listed = eventually("the outbox to drop the oldest events", async || {
        let listed = running.outbox(&["list"]);
        (listed["rows"] == 1000).then_some(listed)
    })
    .await;
    assert_eq!(sink(&listed, "redis:us")["missed"], 500);
    assert_eq!(sink(&listed, "redis:us")["waiting"], 1000);
    assert!(sink(&listed, "redis:us")["missed_at"].is_string());
    assert_eq!(
        sink(&listed, "redis:eu")["missed"],
        0,
        "this sink received the events before the outbox dropped them"
    );
    // After the sink is removed, the outbox keeps no events for it.
    running.outbox(&["forget", "--sink", "redis:us"]);
    until("an empty outbox", async || {
        running.outbox(&["list"])["rows"] == 0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_see_which_transaction_holds_events_back() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let mut slow = running.sql().await;
    let mut sql = running.sql().await;
    slow.execute("set application_name = 'a long report'")
        .await
        .unwrap();
    slow.execute("begin; create temporary table written_to (id int)")
        .await
        .unwrap();
    let pid: i32 = sqlx::query_scalar("select pg_backend_pid()")
        .fetch_one(&mut slow)
        .await
        .unwrap();
    let insert = sqlx::query(
        "insert into outbox (topic, key, payload) values ('orders.order-delivered.v1', $1, '{}')",
    );
    insert
        .bind(Uuid::new_v4().to_string())
        .execute(&mut sql)
        .await
        .unwrap();
    // Other tests use the same server. Their transactions may be older, but they end soon.
    until("`orders outbox list` to show the transaction", async || {
        let held = running.outbox(&["list"])["held_back_by"].clone();
        held["pid"] == pid && held["application"] == "a long report"
    })
    .await;
    eventually("a log line that names the transaction", async || {
        let line = |log: String| {
            log.lines()
                .find(|line| line.contains("holds events back"))
                .map(str::to_owned)
        };
        line(running.log().await).filter(|line| line.contains("a long report"))
    })
    .await;
    let metrics = metrics_of(&orders).await;
    let held_s = metrics
        .lines()
        .find_map(|line| line.strip_prefix("orders_events_held_back_seconds "));
    assert!(held_s.unwrap().parse::<f64>().unwrap() > 1.0);
    assert!(running.events().await.is_empty());
    slow.execute("commit").await.unwrap();
    running.until_events(1).await;
}
