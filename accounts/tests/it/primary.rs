//! Jobs follow PostgreSQL's primary.

use test_support::{Reporter, until};

use super::running::Running;

#[tokio::test(flavor = "multi_thread")]
async fn erasures_run_beside_the_primary() {
    let eu = Reporter::start("eu", 300).await;
    let us = Reporter::start("us", 300).await;
    let ap = Reporter::start("ap", 1).await;
    let orders = [&eu, &us, &ap].map(|at| at.address.as_str()).join(",");
    let running = Running::start_with(&["--orders", &orders]).await;
    ap.is_probed(6).await;
    let mut sql = running.sql().await;
    let plan = "insert into erasure values (gen_random_uuid(), 'notifications', 'eu', '{ada@example.org}')";
    sqlx::query(plan).execute(&mut sql).await.unwrap();
    let mut tasks = async || -> i64 {
        let count = sqlx::query_scalar("select count(*) from erasure");
        count.fetch_one(&mut sql).await.unwrap()
    };
    ap.is_probed(8).await;
    assert_eq!(tasks().await, 1, "a far instance took the task");

    ap.set_round_trip_ms(300);
    us.set_round_trip_ms(1);
    until("the erasure", async || tasks().await == 0).await;
}
