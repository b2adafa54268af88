//! A `POST` with an `Idempotency-Key` counts once, also if an attempt fails halfway.

use futures_util::future::join_all;
use serde_json::{Value, json};
use sqlx::{Connection, Executor, PgConnection};
use test_support::Staff;

use super::setup::{Database, Server, colleague_token};

fn product(sku: &str) -> Value {
    json!({"title": sku, "variants": {sku: {"price": {"amount": 500, "currency": "USD"}}}})
}

async fn products(staff: &Staff) -> usize {
    let page = staff.read("products").await;
    page["items"].as_array().unwrap().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_belongs_to_one_request_of_one_caller() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let ada = Staff::new(&server.base, colleague_token(1));
    let ben = Staff::new(&server.base, colleague_token(2));

    // A refusal leaves the key free.
    let wrong = ada.post("products", json!({"title": 1})).key("k");
    wrong.await.expect(400);
    // These are more requests than the catalog has connections.
    let create = |_| ada.post("products", product("LAMP")).key("k").into_future();
    let replies = join_all((0..8).map(create)).await;
    for reply in &replies {
        assert_eq!(reply.parts(), (201, replies[0].json()));
        assert_eq!(reply.location(), replies[0].location());
    }
    assert_eq!(products(&ada).await, 1);

    let other = ada.post("products", product("MUG")).key("k").await;
    other.expect(422).has("idempotency-key-reused");
    let of_ben = ben.post("products", product("MUG")).key("k").await;
    assert_eq!(of_ben.expect(201).json()["title"], "MUG");
    ada.post("products", product("LAMP")).await.expect(409);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_repeats_only_an_attempt_that_committed_nothing() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let ada = Staff::new(&server.base, colleague_token(1));
    let create = |sku: &str| ada.post("products", product(sku)).key(sku);

    let hide_log = "alter table audit_entry rename to hidden";
    sql.execute(hide_log).await.unwrap();
    create("LAMP").await.expect(500);
    let show_log = "alter table hidden rename to audit_entry";
    sql.execute(show_log).await.unwrap();
    create("LAMP").await.expect(201);

    let lose_responses =
        "alter table idempotent_request add constraint lost check (response is null) not valid";
    sql.execute(lose_responses).await.unwrap();
    create("MUG").await.expect(201);
    create("MUG").await.expect(422).has("its response is lost");
    assert_eq!(products(&ada).await, 2);

    let two_days_later = "alter table idempotent_request drop constraint lost;
        update idempotent_request set leased_until = now() - interval '2 days'";
    sql.execute(two_days_later).await.unwrap();
    let with_old_key = ada.post("products", product("CUP")).key("LAMP");
    with_old_key.await.expect(201);
    let count = sqlx::query_scalar("select count(*) from idempotent_request");
    let kept: i64 = count.fetch_one(&mut sql).await.unwrap();
    assert_eq!(kept, 1);
}
