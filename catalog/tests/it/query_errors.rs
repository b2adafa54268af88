//! A bug in a query is a `500`, and an outage of PostgreSQL a `503`. Commands also tell them apart.

use sqlx::{Connection, Executor, PgConnection};
use test_support::Staff;

use super::setup::{Database, Server, colleague_token, fixture};

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_column_is_not_reported_as_an_outage() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let staff = Staff::new(&server.base, colleague_token(1));
    staff.get("audit").await.expect(200);

    sql.execute("alter table audit_entry rename column entry to renamed")
        .await
        .unwrap();
    staff.get("audit").await.expect(500);

    let shutting_down = "drop table audit_entry;
        create function fail() returns table (id uuid, object text, entry jsonb) language plpgsql
            as 'begin raise admin_shutdown; end';
        create view audit_entry as select * from fail()";
    sql.execute(shutting_down).await.unwrap();
    staff.get("audit").await.expect(503);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_does_not_report_a_wrong_column_as_an_outage() {
    let database = Database::create().await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    sql.execute("alter table product rename column content to renamed")
        .await
        .unwrap();
    let output = database.import(fixture(), &[]);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(stderr.contains("a database query failed"), "{stderr}");
    assert!(!stderr.contains("does not answer"), "{stderr}");
}
