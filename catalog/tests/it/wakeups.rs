//! An idle catalog asks one question, and still notices the work of others.

use std::time::Duration;

use sqlx::{Connection, Executor, PgConnection, postgres::PgListener};
use test_support::{eventually_within, until};

use super::setup::{Database, Server};

/// Less than the time after which a job runs without being woken.
const WOKEN_WITHIN: Duration = Duration::from_secs(30);

const NEW_IMPORT: &str = "insert into product_import (state, currency, file)
    values ('applying', 'USD', convert_to(E'Handle,Title,Variant Price\\nvase,Vase,9\\n', 'UTF8'))";

#[tokio::test]
async fn the_import_job_sleeps_until_another_catalog_stores_a_file() {
    let database = Database::create().await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let count_claims = "create sequence claims;
        create function claimed() returns trigger language plpgsql as $$ begin perform nextval('claims'); return null; end $$;
        create trigger claimed before update on product_import execute function claimed()";
    sql.execute(count_claims).await.unwrap();
    let server = Server::start(&database).await;
    until("passes of the index without a claim", async || {
        let mut claims = Vec::new();
        for _ in 0..4 {
            server.run_job("index").await;
            let count = sqlx::query_scalar::<_, i64>("select last_value from claims");
            claims.push(count.fetch_one(&mut sql).await.unwrap());
        }
        claims.first() == claims.last()
    })
    .await;

    let mut listener = PgListener::connect(&database.url).await.unwrap();
    listener.listen("catalog").await.unwrap();
    sql.execute(NEW_IMPORT).await.unwrap();
    eventually_within(WOKEN_WITHIN, "the import", async || {
        let done = sqlx::query("select from product_import where state = 'done'");
        done.fetch_optional(&mut sql).await.unwrap()
    })
    .await;
    let heard = tokio::time::timeout(WOKEN_WITHIN, listener.recv()).await;
    assert_eq!(heard.unwrap().unwrap().payload(), "imports");
}
