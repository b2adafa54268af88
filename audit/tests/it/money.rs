//! Each check of the sellers' money finds a planted error in the real tables of `orders`.

use std::fs;

use audit::{Difference, money};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use test_support::database;

const MIGRATIONS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../orders/migrations");

const ERRORS: [(&str, &[&str]); 12] = [
    ("select", &[]),
    (
        "alter table booking drop constraint booking_sums_to_zero; update booking set payment = payment + 1 where id = 2",
        &["unbalanced_booking"],
    ),
    ("delete from booking where id = 5", &["money_not_shared"]),
    (
        "update payment set amount = amount - 1",
        &["money_not_shared"],
    ),
    (
        "delete from order_effect where body ->> 'sku' = 'giftcard:a'",
        &["money_not_shared"],
    ),
    (
        "update booking set currency = 'USD' where id = 6",
        &["money_not_shared", "money_not_shared"],
    ),
    (
        "update booking set seller = 'potter' where id = 6",
        &["part_not_booked"],
    ),
    (
        "delete from booking where kind = 'payout'",
        &["payout_not_booked"],
    ),
    // The seller had a booking before this cancellation.
    (
        "update booking set version = 1 where version = 2",
        &["part_not_booked"],
    ),
    ("delete from payout", &["payout_not_booked"]),
    ("update payout set state = 'failed'", &["payout_not_booked"]),
    (
        "update payout set seller = 'potter'",
        &["payout_not_booked", "payout_not_booked"],
    ),
];

/// Runs the migrations of `orders`.
pub(crate) async fn migrate(sql: &mut PgConnection) {
    let files = fs::read_dir(MIGRATIONS).unwrap();
    let mut files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    files.sort();
    for file in files {
        let migration = AssertSqlSafe(fs::read_to_string(file).unwrap());
        sqlx::raw_sql(migration).execute(&mut *sql).await.unwrap();
    }
}

#[tokio::test]
async fn each_check_of_the_money_finds_a_planted_error() {
    let mut sql = PgConnection::connect(&database("money").await)
        .await
        .unwrap();
    migrate(&mut sql).await;
    sqlx::raw_sql(include_str!("money.sql"))
        .execute(&mut sql)
        .await
        .unwrap();
    for (error, expected) in ERRORS {
        let mut planted = sql.begin().await.unwrap();
        sqlx::raw_sql(error).execute(&mut *planted).await.unwrap();
        let found = money::differences(&mut planted, 0).await.unwrap();
        let kinds: Vec<String> = found.iter().map(Difference::kind).collect();
        assert_eq!(kinds, expected, "{error}: {found:?}");
        planted.rollback().await.unwrap();
    }
}
