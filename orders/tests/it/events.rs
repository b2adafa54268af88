//! The relay sends every event at least once, and the events of one order in order.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::{Connection, Executor, PgConnection};
use test_support::{eventually, until};
use uuid::Uuid;

use super::running::Running;

/// Inserts an event while holding the order's lock, as every change of an order does.
pub(crate) async fn write(sql: &mut PgConnection, order: Uuid, sequence: i32, payload: &str) {
    let mut transaction = sql.begin().await.unwrap();
    let lock = sqlx::query("select pg_advisory_xact_lock(hashtextextended($1, 0))")
        .bind(order.to_string());
    lock.execute(&mut *transaction).await.unwrap();
    insert(&mut transaction, order, sequence, payload).await;
    transaction.commit().await.unwrap();
}

async fn insert(sql: &mut PgConnection, order: Uuid, sequence: i32, payload: &str) {
    let insert = sqlx::query(
        "insert into outbox (topic, key, sequence, payload) values ('orders.order-delivered.v1', $1, $2, $3::jsonb)",
    );
    insert
        .bind(order.to_string())
        .bind(sequence)
        .bind(payload)
        .execute(sql)
        .await
        .unwrap();
}

fn id_of(event: &Value) -> (String, u32) {
    (
        event["subject"].as_str().unwrap().to_owned(),
        event["sequence"].as_str().unwrap().parse().unwrap(),
    )
}

/// Returns the sequence numbers of each order as they first arrived, without duplicates.
fn first_deliveries(events: &[Value]) -> BTreeMap<String, Vec<u32>> {
    let mut by_order: BTreeMap<String, Vec<u32>> = BTreeMap::new();
    for (order, sequence) in events.iter().map(id_of) {
        let seen = by_order.entry(order).or_default();
        if !seen.contains(&sequence) {
            seen.push(sequence);
        }
    }
    by_order
}

#[tokio::test(flavor = "multi_thread")]
async fn after_crashes_every_event_arrives_and_the_events_of_an_order_stay_in_order() {
    let running = Running::start().await;
    let mut first = running.orders(Some("after-publish"), &[]).await;
    let mut sql = running.sql().await;
    let orders: Vec<Uuid> = (0..20).map(|_| Uuid::new_v4()).collect();
    write(&mut sql, orders[0], 1, "{}").await;
    // This instance crashes after it sent the event, and before it moved the cursor.
    first.crashed().await;
    assert_eq!(running.events().await.len(), 1);
    let mut second = running.orders(None, &[]).await;
    let mut third = running.orders(None, &[]).await;
    for sequence in 1..=30 {
        for order in &orders {
            if (order, sequence) != (&orders[0], 1) {
                write(&mut sql, *order, sequence, "{}").await;
            }
        }
        // One of the two instances is the active relay. Kill both in turn, so that the other one
        // must take over.
        if sequence == 10 {
            second.kill();
            second = running.orders(None, &[]).await;
        }
        if sequence == 20 {
            third.kill();
        }
    }
    let events = eventually("all events", async || {
        let events = running.events().await;
        let received: usize = first_deliveries(&events).values().map(Vec::len).sum();
        (received == 20 * 30).then_some(events)
    })
    .await;
    let expected: Vec<u32> = (1..=30).collect();
    assert!(
        first_deliveries(&events)
            .values()
            .all(|sequences| *sequences == expected)
    );
    assert_eq!(
        events
            .iter()
            .filter(|event| id_of(event) == (orders[0].to_string(), 1))
            .count(),
        2,
        "the event is sent again after the crash"
    );
    running.until_count("outbox", 0).await;
    drop(second);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transaction_that_commits_late_is_not_skipped() {
    let running = Running::start().await;
    let _orders = running.orders(None, &[]).await;
    let mut slow = running.sql().await;
    let mut sql = running.sql().await;
    let late = Uuid::new_v4();
    let early = Uuid::new_v4();
    let last = Uuid::new_v4();
    slow.execute("begin").await.unwrap();
    insert(&mut slow, late, 1, "{}").await;
    // This transaction has a higher id, but commits first.
    write(&mut sql, early, 1, "{}").await;
    // A relay that sent all visible rows would send `early` now and then skip `late`. So wait until
    // the relay has read the outbox again.
    let last_read =
        "select max(query_start)::text from pg_stat_activity where datname = current_database()
                  and application_name = 'orders relay redis:eu' and query like '%from outbox%'";
    let mut reads = BTreeSet::new();
    until("the relay to read the outbox three times", async || {
        let read: Option<String> = sqlx::query_scalar(last_read)
            .fetch_one(&mut sql)
            .await
            .unwrap();
        reads.extend(read);
        reads.len() > 3
    })
    .await;
    assert!(running.events().await.is_empty());
    slow.execute("commit").await.unwrap();
    write(&mut sql, last, 1, "{}").await;
    let events = running.until_events(3).await;
    assert_eq!(
        events
            .iter()
            .map(|event| id_of(event).0)
            .collect::<Vec<_>>(),
        [late, early, last].map(|order| order.to_string())
    );
}

#[cfg(not(feature = "kafka"))]
#[test]
fn without_the_feature_kafka_the_error_explains_how_to_build_it() {
    let nowhere = "127.0.0.1:1";
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_orders"));
    command.args([
        "serve",
        "--region",
        "eu",
        "--listen",
        "127.0.0.1:0",
        "--admin",
        "127.0.0.1:0",
        "--catalog",
        nowhere,
    ]);
    command.args([
        "--database-url",
        "postgres://user@127.0.0.1:1/none",
        "--redis-url",
        "redis://127.0.0.1:1",
    ]);
    command.args([
        "--inventory",
        nowhere,
        "--inventory-plaintext",
        "--token-keys-file",
        "none",
        "--events-kafka",
        nowhere,
    ]);
    let output = command.output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && error.contains("--features kafka"),
        "{error}"
    );
}
