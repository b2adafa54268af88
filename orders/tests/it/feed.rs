//! The event feed gives every event, or `410`.

mod warehouse;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use storefront_token::Permission;
use test_support::{Staff, eventually, saw, until};
use uuid::Uuid;

use super::{
    events::write,
    requests::{act, edit},
    running::{Running, as_owner, as_seller, as_staff, new_guest},
    schemas::validate,
};

const UPDATED: &str = "orders.order-updated.v1";

/// Follows the cursor until it has this many events. Any open transaction of the shared PostgreSQL
/// holds them back.
async fn follow(staff: &Staff, cursor: &mut String, query: &str, count: usize) -> Vec<Value> {
    let mut events = Vec::new();
    let mut next = cursor.clone();
    until(&format!("{count} events"), async || {
        let page = staff.read(&format!("events?cursor={next}&{query}")).await;
        events.extend(page["items"].as_array().unwrap().iter().cloned());
        next = page["next_cursor"].as_str().unwrap().to_owned();
        saw(events.len()) >= count
    })
    .await;
    assert_eq!(events.len(), count, "{events:?}");
    *cursor = next;
    events
}

async fn now(staff: &Staff) -> String {
    let page = staff.read("events?cursor=now").await;
    assert_eq!(page["items"], json!([]));
    page["next_cursor"].as_str().unwrap().to_owned()
}

async fn assert_expired(staff: &Staff, cursor: &str, code: &str) {
    let problem = staff.get(&format!("events?cursor={cursor}")).await;
    let problem = problem.expect(410).json();
    assert_eq!(
        problem["type"],
        "https://storefront.example/problems/cursor-expired"
    );
    assert_eq!(problem["code"], code);
}

/// What the guarantee finds wrong with these events, for the orders in PostgreSQL.
async fn violations(running: &Running, events: &[Value]) -> Vec<&'static str> {
    let versions = sqlx::query_as::<_, (String, i32)>("select id::text, version from shop_order");
    let versions = versions.fetch_all(&mut running.sql().await).await.unwrap();
    let events = events.iter().map(|event| {
        let sequence: i32 = event["sequence"].as_str().unwrap().parse().unwrap();
        (event["subject"].as_str().unwrap(), sequence)
    });
    let found = guarantees::feed::check(&BTreeMap::from_iter(versions), events);
    found.into_iter().map(|violation| violation.kind).collect()
}

/// Writes the event of a new order, and returns its id.
async fn one_event(sql: &mut PgConnection) -> String {
    let order = Uuid::new_v4();
    write(sql, order, 1, &json!({"order_id": order}).to_string()).await;
    order.to_string()
}

fn subjects(events: &[Value]) -> Vec<&str> {
    let subjects = events.iter().map(|event| event["subject"].as_str());
    subjects.map(Option::unwrap).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn every_version_has_the_event_that_the_sinks_get() {
    let (running, orders) = Running::with_stock().await;
    let owner = as_owner(&orders);
    let mut cursor = now(&owner).await;
    let id = new_guest(&orders).buy(&[("LAMP", 1)]).await;
    let path = format!("orders/{id}");
    for patch in [
        json!({"delivery_address": {"line1": "9 Other St"}}),
        json!({"contact": {"email": "ada@example.org"}}),
        json!({"tags": ["vip"]}),
        json!({"metadata": {"erp": "1"}, "external_id": "SO-1"}),
    ] {
        edit(&owner, &path, patch).await.expect(200);
    }
    let some = json!({"amount": {"amount": 500, "currency": "USD"}});
    act(&owner, &id, "pay", some).new_key().await.expect(200);
    let paid = act(&owner, &id, "pay", json!({"is_enough": true})).await;
    let version = paid.expect(200).json()["version"].as_u64().unwrap();
    let count = usize::try_from(version).unwrap();

    let events = follow(&owner, &mut cursor, "limit=2", count).await;
    assert_eq!(events, running.until_events(count).await);
    assert!(violations(&running, &events).await.is_empty());
    events.iter().for_each(validate);
    let updates = events.iter().filter(|event| event["type"] == UPDATED);
    assert_eq!(
        json!(Vec::from_iter(
            updates.map(|event| &event["data"]["changed"])
        )),
        json!([
            ["delivery_address"],
            ["contact"],
            ["tags"],
            ["metadata", "external_id"],
            ["balance"],
            ["balance"]
        ])
    );
    assert_eq!(now(&owner).await, cursor);
    let first = owner.read("events?limit=1").await;
    assert_eq!(first["items"], json!([events[0]]));
    assert_eq!(first["has_more"], true);
    assert_eq!(
        owner.read(&format!("events?cursor={cursor}")).await,
        json!({"items": [], "next_cursor": cursor, "has_more": false})
    );

    let warehouse = as_staff(&orders, &[Permission::Orders]);
    let filter = "type=orders.order-placed.v1&type=orders.order-paid.v1";
    let redacted = follow(&warehouse, &mut String::new(), filter, 2).await;
    assert_eq!(
        redacted[0]["data"]["lines"],
        json!([{"sku": "LAMP", "quantity": 1}])
    );
    assert_eq!(redacted[1]["data"], json!({"order_id": id}));
    for query in ["type=order-payed", "cursor=7", "limit=0"] {
        owner.get(&format!("events?{query}")).await.expect(400);
    }
    warehouse.get("events?test_orders=true").await.expect(403);
    as_seller(&orders, "mill").get("events").await.expect(403);
    let without_orders = as_staff(&orders, &[Permission::Products]);
    without_orders.get("events").await.expect(403);

    // A planted fault shows that the check can fail.
    running
        .execute(
            "create function lose() returns trigger language plpgsql as 'begin return null; end';
             create trigger lose before insert on outbox for each row execute function lose()",
        )
        .await;
    edit(&owner, &path, json!({"tags": []})).await.expect(200);
    let events = follow(&owner, &mut String::new(), "", count).await;
    assert_eq!(violations(&running, &events).await, ["event_missed"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_cursor_passes_a_transaction_that_commits_late() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let mut slow = running.sql().await;
    let mut slow = slow.begin().await.unwrap();
    let late = one_event(&mut slow).await;
    let early = one_event(&mut running.sql().await).await;
    let page = staff.read("events").await;
    assert_eq!(page["items"], json!([]));
    let cursors = [
        page["next_cursor"].as_str().unwrap().to_owned(),
        now(&staff).await,
    ];
    slow.commit().await.unwrap();
    for mut cursor in cursors {
        let events = follow(&staff, &mut cursor, "", 2).await;
        assert_eq!(subjects(&events), [&late, &early]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_moves_its_cursor_past_other_events_and_a_parked_event_is_there() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let others = "insert into outbox_delivered
        select 1, n, 'orders.order-ready.v1', gen_random_uuid(), 1, '{}', now() from generate_series(1, 5001) n";
    running.execute(others).await;
    let filter = "type=orders.order-delivered.v1";
    let page = staff.read(&format!("events?{filter}")).await;
    assert_eq!(page["items"], json!([]));
    assert_eq!(page["has_more"], true);
    let cursor = page["next_cursor"].as_str().unwrap();
    let page = staff
        .read(&format!("events?{filter}&cursor={cursor}"))
        .await;
    assert_eq!(page["has_more"], false);
    let mut cursor = page["next_cursor"].as_str().unwrap().to_owned();
    assert_eq!(cursor, now(&staff).await);

    let order = Uuid::new_v4();
    let too_large = json!({"order_id": order, "note": "x".repeat(300_000)});
    write(&mut running.sql().await, order, 1, &too_large.to_string()).await;
    running.until_count("outbox_parked", 1).await;
    assert_eq!(
        follow(&staff, &mut cursor, filter, 1).await[0]["data"],
        too_large
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cursor_expires_only_if_a_later_event_is_deleted() {
    let running = Running::start().await;
    let orders = running.orders(None, &["--events-outbox-max", "1000"]).await;
    let staff = as_owner(&orders);
    let mut sql = running.sql().await;
    let beginning = now(&staff).await;
    one_event(&mut sql).await;
    one_event(&mut sql).await;
    let mut behind = beginning.clone();
    follow(&staff, &mut behind, "limit=1", 1).await;
    let mut current = behind.clone();
    follow(&staff, &mut current, "", 1).await;
    running.until_count("outbox_delivered", 2).await;
    running
        .execute(
            "update outbox_delivered set created_at = now() - interval '8 days';
             insert into test_event select * from outbox_delivered",
        )
        .await;
    running.until_count("outbox_delivered", 0).await;
    assert_eq!(running.count("test_event").await, 0);
    for cursor in [&beginning, &behind] {
        assert_expired(&staff, cursor, "events_deleted").await;
    }
    let cursors = [current.clone(), now(&staff).await, String::new()];
    let next = one_event(&mut sql).await;
    for mut cursor in cursors {
        assert_eq!(subjects(&follow(&staff, &mut cursor, "", 1).await), [&next]);
    }

    // While a sink is down, a full outbox drops events that were never put aside.
    follow(&staff, &mut current, "", 1).await;
    running.until_count("outbox", 0).await;
    running
        .execute(
            "insert into outbox_sink (name) values ('redis:us');
             insert into outbox (topic, key, payload)
             select 'orders.order-ready.v1', id, jsonb_build_object('order_id', id) from (select gen_random_uuid() as id from generate_series(1, 1001)) new",
        )
        .await;
    until("the dropped event", async || {
        running.count("outbox").await == 1_000
    })
    .await;
    assert_expired(&staff, &current, "events_deleted").await;
    let mut kept = eventually("the oldest kept event", async || {
        let page = staff.get("events?limit=1").await.json();
        page["items"].get(0)?;
        Some(page["next_cursor"].as_str()?.to_owned())
    })
    .await;
    follow(&staff, &mut kept, "limit=200", 999).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn events_that_were_parked_for_their_type_go_out_once_a_relay_knows_it() {
    let (running, mut orders) = Running::with_stock().await;
    let id = new_guest(&orders).buy(&[("LAMP", 1)]).await;
    running.until_event_of(&id).await;
    orders.kill();
    running
        .execute(
            r#"insert into outbox_parked (sink, row_id, topic, key, sequence, payload, created_at, reason) values
               ('redis:eu', 100, 'orders.order-updated.v1', 'o', 2, '{}', now(), 'unknown event type "orders.order-updated.v1"'),
               ('redis:eu', 101, 'orders.order-ready.v1', 'o', 3, '{}', now(), 'an earlier event of the same order is parked')"#,
        )
        .await;
    let _orders = running.orders(None, &[]).await;
    until("the replay", async || {
        let mut events = running.events().await;
        events.retain(|event| event["subject"] == "o");
        Vec::from_iter(events.iter().map(|event| &event["id"])) == ["o:2", "o:3"]
    })
    .await;
}
