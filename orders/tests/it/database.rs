//! Creates databases for tests, with the schema of the migrations.

use sqlx::{AssertSqlSafe, Connection, PgConnection};

/// Creates a database with the schema, and returns its URL.
pub(crate) async fn migrated() -> String {
    let url = test_support::database_from_template("orders", async |url| {
        orders_db::migrate(url).await.unwrap();
    })
    .await;
    // Each shop has its own secret.
    let mut sql = PgConnection::connect(&url).await.unwrap();
    sqlx::raw_sql("update link_key set key = default")
        .execute(&mut sql)
        .await
        .unwrap();
    url
}

/// Creates a database with orders of fourteen months.
pub(crate) async fn filled(orders: u32) -> String {
    let url = migrated().await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    let script = include_str!("../fill.sql").replace("{orders}", &orders.to_string());
    sqlx::raw_sql(AssertSqlSafe(script))
        .execute(&mut sql)
        .await
        .unwrap();
    url
}

/// The result of a query for one number.
pub(crate) async fn count(sql: &mut PgConnection, query: &'static str) -> i64 {
    sqlx::query_scalar(query).fetch_one(sql).await.unwrap()
}
