//! Parked events: an event that a sink refuses does not delay other orders, and operators replay or
//! drop it.

use serde_json::json;
use sqlx::Executor;
use test_support::{eventually, until};
use uuid::Uuid;

use super::{
    events::write,
    running::{Running, metrics_of},
};

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_event_is_parked_with_the_later_ones_of_its_order_until_it_is_replayed_or_dropped()
 {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let mut sql = running.sql().await;
    let repaired = Uuid::new_v4();
    let dropped = Uuid::new_v4();
    let unaffected = Uuid::new_v4();
    let large = json!({"order_id": repaired, "note": "x".repeat(300_000)}).to_string();
    for order in [repaired, dropped] {
        write(&mut sql, order, 1, "{}").await;
        write(&mut sql, order, 2, &large).await;
        write(&mut sql, order, 3, "{}").await;
    }
    write(&mut sql, unaffected, 1, "{}").await;
    let received = async |order: Uuid| -> Vec<String> {
        let events = running
            .events()
            .await
            .into_iter()
            .filter(|event| event["subject"] == order.to_string().as_str());
        events
            .map(|event| {
                event["sequence"]
                    .as_str()
                    .unwrap()
                    .trim_start_matches('0')
                    .to_owned()
            })
            .collect()
    };
    until("the event of the unaffected order", async || {
        received(unaffected).await == ["1"]
    })
    .await;
    let listed = eventually("four parked events", async || {
        let listed = running.outbox(&["list"]);
        (listed["parked"].as_array()?.len() == 4).then_some(listed)
    })
    .await;
    assert_eq!(received(repaired).await, vec!["1".to_owned()]);
    assert_eq!(received(dropped).await, vec!["1".to_owned()]);
    let parked = &listed["parked"];
    assert_eq!(parked[0]["order"], repaired.to_string().as_str());
    assert!(
        parked[0]["reason"]
            .as_str()
            .unwrap()
            .contains("the limit is 262144"),
        "{parked}"
    );
    assert!(
        parked[1]["reason"]
            .as_str()
            .unwrap()
            .contains("an earlier event"),
        "{parked}"
    );
    assert_eq!(listed["sinks"][0]["sink"], json!("redis:eu"));
    assert_eq!(listed["sinks"][0]["parked"], json!(4));

    let reports = async |parked: u32| {
        let metrics = metrics_of(&orders).await;
        metrics
            .contains(&format!(
                "orders_events_parked{{sink=\"redis:eu\"}} {parked}\n"
            ))
            .then_some(())
    };
    eventually("the metric of parked events", async || reports(4).await).await;
    // If another instance sends the events, this one must not report its old numbers.
    let take_over = "select pg_terminate_backend(pid, 5000) from pg_stat_activity
        where datname = current_database() and application_name = 'orders relay redis:eu';
        select pg_advisory_lock(hashtextextended('outbox sink redis:eu', 0))";
    sql.execute(take_over).await.unwrap();
    eventually("the metric to forget them", async || reports(0).await).await;
    sql.execute("select pg_advisory_unlock_all()")
        .await
        .unwrap();

    // Without a repair, the sink refuses the event again, and the later ones stay behind it.
    running.outbox(&[
        "replay",
        "--sink",
        "redis:eu",
        "--order",
        &repaired.to_string(),
    ]);
    eventually("the second refusal", async || {
        let listed = running.outbox(&["list"]);
        listed["parked"]
            .as_array()?
            .iter()
            .all(|row| row["is_replayed"] == false)
            .then_some(())
    })
    .await;
    assert_eq!(received(repaired).await, ["1"]);
    // After a repair, the replay also sends all later events, including a new one.
    write(&mut sql, repaired, 4, "{}").await;
    let repair = format!("update outbox_parked set payload = '{{}}' where key = '{repaired}'");
    sql.execute(sqlx::AssertSqlSafe(repair)).await.unwrap();
    running.outbox(&[
        "replay",
        "--sink",
        "redis:eu",
        "--order",
        &repaired.to_string(),
    ]);
    until("all four events", async || {
        received(repaired).await == ["1", "2", "3", "4"]
    })
    .await;
    // After an operator drops the event, the relay sends the later ones.
    let row = parked[2]["row_id"].to_string();
    assert_eq!(
        running.outbox(&["drop", "--sink", "redis:eu", "--row", &row])["replayed"],
        1
    );
    until("the third event", async || {
        received(dropped).await == ["1", "3"]
    })
    .await;
    write(&mut sql, dropped, 4, "{}").await;
    until("the fourth event", async || {
        received(dropped).await == ["1", "3", "4"]
    })
    .await;
    assert_eq!(running.outbox(&["list"])["parked"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_is_parked_during_a_replay_or_a_drop_is_sent_too() {
    let running = Running::start().await;
    let _orders = running.orders(None, &[]).await;
    let mut sql = running.sql().await;
    let mut blocker = running.sql().await;
    let until_waiting = async |count: i64| {
        let waiting =
            "pg_stat_activity where datname = current_database() and wait_event = 'relation'";
        until("a wait for the table", async || {
            running.count(waiting).await >= count
        })
        .await;
    };
    let large = json!({"note": "x".repeat(300_000)}).to_string();
    for (action, is_relay_first) in [("replay", true), ("drop", true), ("drop", false)] {
        let order = Uuid::new_v4();
        write(&mut sql, order, 1, &large).await;
        let row = eventually("the refusal", async || {
            running.outbox(&["list"])["parked"][0]["row_id"].as_i64()
        })
        .await;
        running
            .execute("update outbox_parked set payload = '{}'")
            .await;
        let mut command = running.outbox_command(&[action, "--sink", "redis:eu"]);
        if action == "drop" {
            command.args(["--row", &row.to_string()]);
        }

        let lock = "begin; lock table outbox_parked in share mode";
        blocker.execute(lock).await.unwrap();
        if is_relay_first {
            write(&mut sql, order, 2, "{}").await;
            until_waiting(1).await;
        }
        let mut operator = command.spawn().unwrap();
        if !is_relay_first {
            until_waiting(1).await;
            write(&mut sql, order, 2, "{}").await;
        }
        until_waiting(2).await;
        blocker.execute("commit").await.unwrap();
        assert!(operator.wait().unwrap().success());

        let expected = if action == "drop" { 1 } else { 2 };
        until(&format!("the later event after {action}"), async || {
            let events = running.events().await;
            let of_order = events
                .iter()
                .filter(|event| event["subject"] == order.to_string());
            of_order.count() == expected && running.count("outbox_parked").await == 0
        })
        .await;
    }

    // The sink refuses a replayed event again, and the relay notes that only after its drop.
    let order = Uuid::new_v4();
    write(&mut sql, order, 1, &large).await;
    write(&mut sql, order, 2, "{}").await;
    let row = eventually("two parked events", async || {
        let listed = running.outbox(&["list"]);
        listed["parked"].get(1)?;
        listed["parked"][0]["row_id"].as_i64()
    })
    .await;
    let replay = "begin; update outbox_parked set is_replayed = true";
    sql.execute(replay).await.unwrap();
    let lock = blocker.execute("begin; lock table outbox_parked in share mode");
    let mut command = running.outbox_command(&["drop", "--sink", "redis:eu", "--row"]);
    let (locked, mut operator) = tokio::join!(lock, async {
        until_waiting(1).await;
        let operator = command.arg(row.to_string()).spawn().unwrap();
        until_waiting(2).await;
        sql.execute("commit").await.unwrap();
        operator
    });
    locked.unwrap();
    until_waiting(2).await;
    blocker.execute("commit").await.unwrap();
    assert!(operator.wait().unwrap().success());
    until("the event behind the dropped one", async || {
        let events = running.events().await;
        events
            .iter()
            .any(|event| event["subject"] == order.to_string())
    })
    .await;
}
