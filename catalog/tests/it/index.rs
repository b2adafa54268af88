//! One catalog writes the search index, the others copy it, and all of them work without
//! PostgreSQL.

use std::sync::Arc;

use catalog_api::{CatalogChange, CatalogClient};
use futures_util::StreamExt;
use sqlx::{Connection, PgConnection};
use storefront_service::background_context;
use test_support::{eventually, until};

use super::setup::{Database, Server, fixture};

async fn total(server: &Server) -> u64 {
    server.get("/v1/products").await.json()["facets"]["total"]
        .as_u64()
        .unwrap_or_default()
}

async fn writer(database: &Database) -> String {
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    sqlx::query_scalar("select address from index_writer")
        .fetch_one(&mut sql)
        .await
        .unwrap()
}

fn import(database: &Database, line: &str) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("more.csv");
    std::fs::write(
        &file,
        format!("Handle,Title,Variant SKU,Variant Price\n{line}\n"),
    )
    .unwrap();
    database.import(&file, &[]);
}

#[tokio::test]
async fn another_catalog_takes_over_when_the_writer_stops() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let first = Server::start(&database).await;
    let second = Server::start(&database).await;
    assert_eq!(writer(&database).await, first.base.replace("http://", ""));
    assert_eq!(total(&first).await, 3, "the second one copied the index");
    assert_eq!(total(&second).await, 3, "the second one copied the index");
    import(&database, "d,D,D,10");
    for server in [&first, &second] {
        until("a product in every region", async || {
            total(server).await == 4
        })
        .await;
    }

    first.stop().await;
    import(&database, "e,E,E,10");
    until("the new writer's product", async || {
        total(&second).await == 5
    })
    .await;
    assert_eq!(writer(&database).await, second.base.replace("http://", ""));

    // A third one copies from the new writer.
    let third = Server::start(&database).await;
    assert_eq!(total(&third).await, 5);
    import(&database, "f,F,F,10");
    until("a product from the new writer", async || {
        total(&third).await == 6
    })
    .await;
}

#[tokio::test]
async fn a_writer_that_loses_its_lease_before_a_purge_still_publishes_one() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let client = CatalogClient::new(&[server.base.replace("http://", "")]);
    let mut feed = client.changes(&background_context(), None).await.unwrap();
    feed.next().await.unwrap().unwrap();
    // The writer looks up the changed products for longer than it needs to notice the next writer.
    let slow_lookup = "alter table product_change rename to changed;
        create view product_change as select * from changed
            where (select true from pg_sleep(case when current_query() like 'select sequence, product_id%' then 1.9 else 0 end))";
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    sqlx::raw_sql(slow_lookup).execute(&mut sql).await.unwrap();
    import(&database, "d,D,D,10");
    until("the new product", async || total(&server).await == 4).await;
    let next_writer =
        "update index_writer set address = '127.0.0.1:9', renewed_at = now() + interval '1 hour'";
    sqlx::raw_sql(next_writer).execute(&mut sql).await.unwrap();
    until("a purge of the lists", async || {
        let change = feed.next().await.unwrap().unwrap();
        matches!(change, CatalogChange::Purge { tags, .. } if tags.contains(&"listing".to_owned()))
    })
    .await;
}

#[tokio::test]
async fn a_catalog_starts_without_postgresql_and_serves_its_last_index() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let data = Server::start(&database).await.stop().await;
    let server = Server::start_in(Arc::clone(&data), "postgres://none@127.0.0.1:9/none").await;
    server.ready().await;
    assert_eq!(
        server.read("/v1/products?q=lamp").await["items"][0]["handle"],
        "lamp"
    );
    assert_eq!(
        server.read("/v1/products/ocean-shirt").await["variants"][0]["price"]["amount"],
        5000
    );
    assert_eq!(
        server
            .read("/v1/categories")
            .await
            .as_array()
            .unwrap()
            .len(),
        5
    );
    // An index of another database is not mixed with this one.
    server.stop().await;
    let other = Database::create().await;
    import(&other, "x,X,X,10");
    let server = Server::start_in(data, &other.url).await;
    until("the products of the other database", async || {
        total(&server).await == 1
    })
    .await;
}

#[tokio::test]
async fn a_damaged_index_is_created_again() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let data = Server::start(&database).await.stop().await;
    std::fs::write(data.path().join("index/meta.json"), "{").unwrap();
    let server = Server::start_in(data, &database.url).await;
    server.ready().await;
    assert_eq!(total(&server).await, 3);
}

#[tokio::test]
async fn a_copy_that_does_not_open_is_fetched_again() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let _writer = Server::start(&database).await;
    let follower = Server::start(&database).await;
    let meta = follower.data.path().join("index/meta.json");
    let lock = meta.with_file_name(".tantivy-meta.lock");
    let written = || meta.metadata().unwrap().modified().unwrap();
    // No index opens while a folder takes the place of its lock file.
    std::fs::remove_file(&lock).unwrap();
    std::fs::create_dir(&lock).unwrap();
    let mut last = written();
    import(&database, "d,D,D,10");
    for attempt in ["the first copy", "the second copy"] {
        last = eventually(attempt, async || Some(written()).filter(|at| *at != last)).await;
    }
    assert_eq!(total(&follower).await, 3);

    std::fs::remove_dir(&lock).unwrap();
    until("the new product", async || total(&follower).await == 4).await;
}
