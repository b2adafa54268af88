//! A query that does not match the schema is a logged `500`, not an outage.

use sqlx::{AssertSqlSafe, Executor};

use crate::running::{Running, TOKEN, new_guest};

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_column_is_an_internal_error_in_every_feature() {
    let (running, orders) = Running::with_stock().await;
    let shopper = new_guest(&orders);
    let order = format!("/admin/v1/orders/{}", shopper.buy(&[("LAMP", 1)]).await);
    let mut sql = running.sql().await;
    for (path, token, table, column) in [
        ("/admin/v1/payouts", &*TOKEN, "payout", "id"),
        ("/admin/v1/gift-cards", &*TOKEN, "gift_card", "currency"),
        ("/admin/v1/markets", &*TOKEN, "setting", "version"),
        (&order, &*TOKEN, "order_note", "order_id"),
        ("/v1/orders", &shopper.token, "shop_order", "placed_at"),
    ] {
        let get = async || shopper.get(path).token(token).await.parts();
        assert_eq!(get().await.0, 200, "{path}");
        let rename = format!("alter table {table} rename {column} to renamed");
        sql.execute(AssertSqlSafe(rename)).await.unwrap();
        let (status, problem) = get().await;
        assert_eq!(status, 500, "{path}: {problem}");
        let log = running.log().await;
        let is_reported = |line: &str| line.contains("a query failed") && line.contains(column);
        assert!(log.lines().any(is_reported), "{path}: {log}");
    }
}
