//! `wants_news` is the answer of the newsletter's list.

use serde_json::{Value, json};
use sqlx::{Connection, Executor, PgConnection};
use test_support::{database, until};

use super::running::Running;

const ADA: &str = "ada@example.org";

async fn listed(running: &Running) -> Value {
    let asked = running
        .notifications
        .post("/v1/subscribed", json!({"items": [ADA]}));
    asked.await.expect(200).json()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_profile_reads_and_writes_the_list() {
    let running = Running::start().await;
    let (user, ada) = running.sign_in(ADA, 1).await;
    assert_eq!(user["wants_news"], false);
    for (wants_news, expected) in [
        (true, json!([ADA])),
        (false, json!([])),
        (true, json!([ADA])),
    ] {
        let changed = ada.patch("/v1/me", json!({"wants_news": wants_news}));
        assert_eq!(changed.await.json()["wants_news"], wants_news);
        assert_eq!(listed(&running).await, expected);
    }
    let erased = json!({"items": [{"email": ADA}]});
    let erased = running.notifications.post("/v1/erasures", erased);
    erased.await.expect(204);
    let renamed = ada.patch("/v1/me", json!({"name": "Ada"})).await.json();
    assert_eq!(renamed["wants_news"], false);
    assert_eq!(listed(&running).await, json!([]));

    // A write of only the column also reaches the list.
    let mut sql = running.sql().await;
    let update = "update account set wants_news = true";
    sql.execute(update).await.unwrap();
    assert_eq!(ada.read("/v1/me").await["wants_news"], true);
    assert_eq!(listed(&running).await, json!([ADA]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consent_waits_while_the_list_is_unavailable() {
    let running = Running::start().await;
    let (_, ada) = running.sign_in(ADA, 1).await;
    let mut list = running.sql_of_notifications().await;
    let away = "alter table newsletter rename to away";
    list.execute(away).await.unwrap();
    let changed = ada.patch("/v1/me", json!({"wants_news": true})).await;
    assert_eq!(changed.expect(200).json()["wants_news"], true);
    let back = "alter table away rename to newsletter";
    list.execute(back).await.unwrap();
    until("the consent", async || {
        listed(&running).await == json!([ADA])
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_consents_of_an_earlier_release_are_carried_over() {
    let mut sql = PgConnection::connect(&database("accounts").await)
        .await
        .unwrap();
    let migrations = sqlx::migrate!();
    migrations.run_to(8, &mut sql).await.unwrap();
    let released = "
        insert into account (id, home, name, wants_news)
        select gen_random_uuid(), 'eu', name, name <> 'cy' from unnest('{ada,bo,cy}'::text[]) name;
        insert into contact (address, account_id, last_used_at)
        select name || '@example.org', id, now() - interval '46 days' * (name = 'bo')::int from account";
    sql.execute(released).await.unwrap();
    migrations.run(&mut sql).await.unwrap();
    let queued = "select address || ' ' || source from consent_change where is_given order by 1";
    let queued: Vec<String> = sqlx::query_scalar(queued)
        .fetch_all(&mut sql)
        .await
        .unwrap();
    assert_eq!(queued, ["ada@example.org legacy", "bo@example.org import"]);
}
