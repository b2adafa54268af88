//! An import writes a thousand products at a time, while it prepares the next ones.

use std::{
    fmt::Write,
    path::{Path, PathBuf},
    process::Output,
};

use sqlx::{Connection, Executor, PgConnection};
use test_support::{eventually, until};

use super::setup::{Database, Server, report};

const HEADER: &str = "Handle,Title,Variant SKU,Variant Price\n";

/// Rows of the products `mug-1` and so on.
fn mugs(count: u32) -> String {
    (1..=count).fold(HEADER.to_owned(), |mut text, nth| {
        writeln!(text, "mug-{nth},Mug {nth},MUG-{nth},5").unwrap();
        text
    })
}

fn save(folder: &Path, name: &str, text: &str) -> PathBuf {
    let path = folder.join(name);
    std::fs::write(&path, text).unwrap();
    path
}

/// Handle and price of each product, the oldest first.
async fn stored(database: &Database) -> Vec<(String, i64)> {
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let all = "select handle, (content #>> '{variants,0,price,amount}')::bigint from product order by number";
    sqlx::query_as(all).fetch_all(&mut sql).await.unwrap()
}

#[tokio::test]
async fn products_keep_their_order_and_their_skus() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = save(
        folder.path(),
        "mugs.csv",
        &(mugs(2_100) + "cup,Cup,MUG-2000,7\n"),
    );
    let report = report(&database.import(&file, &[]));
    assert_eq!(report["new"], 2_101, "{report}");
    assert_eq!(report["remarks"][0]["line"], 2_102, "{report}");
    let mut expected: Vec<_> = (1..=2_100).map(|nth| (format!("mug-{nth}"), 500)).collect();
    expected.push(("cup".to_owned(), 700));
    assert_eq!(stored(&database).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_find_the_last_products_of_an_import() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let folder = tempfile::tempdir().unwrap();
    let file = save(folder.path(), "mugs.csv", &mugs(3_000));
    assert_eq!(report(&database.import(&file, &[]))["new"], 3_000);
    until("all products in the index", async || {
        server.read("/v1/products").await["facets"]["total"] == 3_000
    })
    .await;
}

#[tokio::test]
async fn a_second_file_finds_the_last_products_of_the_first() {
    for prices in ["Handle,Price\nmug-1000,8\n", "SKU,Price\nMUG-1000,8\n"] {
        let database = Database::create().await;
        let folder = tempfile::tempdir().unwrap();
        let first = save(folder.path(), "mugs.csv", &mugs(1_000));
        let second = save(folder.path(), "prices.csv", prices);
        let report = report(&database.import(&first, &[second.to_str().unwrap()]));
        assert_eq!([&report["new"], &report["changed"]], [1_000, 1], "{report}");
        let last = stored(&database).await.pop();
        assert_eq!(last, Some(("mug-1000".to_owned(), 800)), "{prices}");
    }
}

/// Imports two mugs. A colleague commits a statement when the import already waits for it.
async fn import_beside(database: &Database, statement: &'static str) -> Output {
    let folder = tempfile::tempdir().unwrap();
    // This creates the tables.
    database.import(&save(folder.path(), "none.csv", HEADER), &[]);
    let mut colleague = PgConnection::connect(&database.url).await.unwrap();
    colleague.execute("begin").await.unwrap();
    colleague.execute(statement).await.unwrap();
    let file = save(folder.path(), "mugs.csv", &mugs(2));
    let url = database.url.clone();
    let import = tokio::task::spawn_blocking(move || Database { url }.import(&file, &[]));
    let watcher = sqlx::PgPool::connect(&database.url).await.unwrap();
    eventually("the import to wait", async || {
        let waiting = "select pid from pg_stat_activity where datname = current_database() and wait_event = 'transactionid'";
        let waiting = sqlx::query(waiting).fetch_optional(&watcher);
        waiting.await.unwrap().map(drop)
    })
    .await;
    colleague.execute("commit").await.unwrap();
    import.await.unwrap()
}

#[tokio::test]
async fn a_product_that_a_colleague_has_just_created_is_replaced() {
    let database = Database::create().await;
    let create = r#"insert into product (id, content_hash, content)
        values (gen_random_uuid(), '', '{"handle": "mug-2", "title": "Mug", "state": "draft", "variants": []}')"#;
    let output = import_beside(&database, create).await;
    assert!(output.status.success(), "{output:?}");
    let expected = ["mug-2", "mug-1"].map(|handle| (handle.to_owned(), 500));
    assert_eq!(stored(&database).await, expected);
}

#[tokio::test]
async fn the_import_fails_if_its_last_products_cannot_be_written() {
    let database = Database::create().await;
    let sell = "insert into sku_for_sale values ('MUG-2', gen_random_uuid())";
    let output = import_beside(&database, sell).await;
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success());
    assert!(said.contains("a colleague put MUG-2 on sale"), "{said}");
    assert_eq!(stored(&database).await, []);
}

#[tokio::test]
async fn an_unchanged_file_locks_no_product() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = save(folder.path(), "mugs.csv", &mugs(2));
    database.import(&file, &[]);
    let again = report(&database.import(&file, &["--archive-missing"]));
    assert_eq!(again["unchanged"], 2, "{again}");
    assert_eq!(again["archived"], 0, "{again}");
    // A row keeps the id of the last transaction that locked it.
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let locked = "select count(*) from product where xmax::text <> '0'";
    let locked: i64 = sqlx::query_scalar(locked)
        .fetch_one(&mut sql)
        .await
        .unwrap();
    assert_eq!(locked, 0);
}

#[tokio::test]
async fn a_repeated_file_restores_a_product_after_an_unchanged_batch() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = save(folder.path(), "mugs.csv", &mugs(1_002));
    database.import(&file, &[]);
    let expected = stored(&database).await;
    let prices = save(folder.path(), "prices.csv", "SKU,Price\nMUG-1002,8\n");
    database.import(&prices, &[]);
    for option in ["--dry-run", "--archive-missing"] {
        let again = report(&database.import(&file, &[option]));
        assert_eq!(again["unchanged"], 1_001, "{again}");
        assert_eq!(again["changed"], 1, "{again}");
    }
    assert_eq!(stored(&database).await, expected);
}

#[tokio::test]
async fn an_import_keeps_a_concurrent_edit_of_another_field() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = save(folder.path(), "old.csv", &mugs(2).replace(",5", ",8"));
    database.import(&file, &[]);
    let edit = r#"update product set content = content || '{"vendor": "Ada"}'"#;
    let done = report(&import_beside(&database, edit).await);
    assert_eq!(done["changed"], 2, "{done}");
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let kept = "select count(*) from product where content ->> 'vendor' = 'Ada'";
    let kept: i64 = sqlx::query_scalar(kept).fetch_one(&mut sql).await.unwrap();
    assert_eq!(kept, 2);
}
