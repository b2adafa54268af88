//! A bug in a query is a `500`, and an outage of PostgreSQL a `503`.

use sqlx::Executor;
use storefront_token::Permission;

use super::running::Running;

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_column_is_not_reported_as_an_outage() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let mut sql = running.sql().await;
    let staff = running.staff(&service, Permission::Audit);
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
