//! A backup that was restored into a new PostgreSQL server, whose transaction ids begin again.

use sqlx::{Executor, PgConnection};
use test_support::{TestRedis, until};

use super::running::{Running, new_guest};

/// Leaves what `pg_restore` leaves in a new server: cursors and events with transaction ids that
/// the server has not reached.
async fn move_to_new_server(sql: &mut PgConnection) {
    for statement in [
        "update outbox_sink set transaction_id = transaction_id + 1000000000",
        "insert into outbox (topic, key, payload, transaction_id)
         select 'orders.order-delivered.v1', gen_random_uuid(), '{}', transaction_id + 1 from outbox_sink limit 1",
    ] {
        sql.execute(statement).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_into_a_new_server_a_new_order_causes_its_event_in_each_sink() {
    let (mut running, eu) = Running::with_stock().await;
    let us_folder = tempfile::tempdir().unwrap();
    let us_redis = TestRedis::start(us_folder.path());
    let us_url = us_redis.url();
    let us = running.orders_in("us", &us_url, None, &[]).await;
    // A sink gets the events from its registration on, and a relay registers in the background.
    until("both sinks", async || {
        let count = sqlx::query_scalar::<_, i64>("select count(*) from outbox_sink");
        count.fetch_one(&mut running.sql().await).await.unwrap() == 2
    })
    .await;
    let old = new_guest(&eu).buy(&[("MUG", 1)]).await;
    running.until_event_of(&old).await;
    drop((eu, us));

    move_to_new_server(&mut running.sql().await).await;

    let eu = running.orders(None, &[]).await;
    let _us = running.orders_in("us", &us_url, None, &[]).await;
    let new = new_guest(&eu).buy(&[("MUG", 1)]).await;
    running.until_event_of(&new).await;
    let events = running.events().await;
    assert_eq!(
        events.last().unwrap()["subject"],
        new.as_str(),
        "older events come first"
    );
    running.redis_url = us_url;
    running.until_event_of(&new).await;
}
