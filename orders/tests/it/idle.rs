//! What an instance without work costs, and that it still notices the work of others.

use std::{process::Command, time::Duration};

use test_support::{ServiceProcess, eventually_within, until};

use super::running::Running;

/// Less than the time after which a job runs without being woken.
const WOKEN_WITHIN: Duration = Duration::from_secs(30);

/// The queues whose jobs poll with an `update`, which a trigger can count.
const QUEUES: [&str; 3] = ["order_to_hold", "provision", "order_batch_item"];

async fn claims(running: &Running) -> i64 {
    running
        .count("claims, generate_series(1, last_value)")
        .await
}

/// Adds work as another instance would.
async fn work_is_done(running: &Running) {
    let work = "insert into order_to_hold (order_id, lost_from) values (gen_random_uuid(), now())";
    running.execute(work).await;
    eventually_within(WOKEN_WITHIN, "an empty queue", async || {
        (running.count("order_to_hold").await == 0).then_some(())
    })
    .await;
}

/// Waits until the jobs have claimed nothing during three passes of one that runs every second.
async fn until_asleep(running: &Running, orders: &ServiceProcess) {
    let admin = test_support::Client::new(orders.admin);
    let mut quiet = (0, Vec::new());
    until("jobs that sleep", async || {
        let claims = claims(running).await;
        if claims != quiet.0 {
            quiet = (claims, Vec::new());
        }
        let jobs: Vec<serde_json::Value> = admin.get("/jobs").await.parse();
        let clock = jobs.iter().find(|job| job["name"] == "primary").unwrap();
        quiet.1.push(clock["last_success"].clone());
        quiet.1.dedup();
        quiet.1.len() > 3
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_sleep_until_they_have_work_and_poll_while_the_question_fails() {
    let running = Running::start().await;
    let counter = "create sequence claims;
        create function claimed() returns trigger language plpgsql as $$ begin perform nextval('claims'); return null; end $$";
    running.execute(counter).await;
    for queue in QUEUES {
        let trigger =
            format!("create trigger claimed before update on {queue} execute function claimed()");
        running.execute(&trigger).await;
    }
    let orders = running.orders(None, &[]).await;
    until_asleep(&running, &orders).await;
    work_is_done(&running).await;

    running
        .execute("alter table debt_check rename to lost")
        .await;
    until("the question to fail", async || {
        orders.run_job("wakeups").await["state"] == "failing"
    })
    .await;
    work_is_done(&running).await;
    assert_eq!(orders.run_job("debts").await["state"], "failing");

    running
        .execute("alter table lost rename to debt_check")
        .await;
    until_asleep(&running, &orders).await;
    orders.settle().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_process_has_no_huge_pages() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let field = |file: &str, name: &str| {
        let text = std::fs::read_to_string(format!("/proc/{}/{file}", orders.pid())).unwrap();
        let value = text.lines().find_map(|line| line.strip_prefix(name));
        value.unwrap().trim().to_owned()
    };
    assert_eq!(field("status", "THP_enabled:"), "0");
    assert_eq!(field("smaps_rollup", "AnonHugePages:"), "0 kB");
}

#[test]
fn an_operator_can_allow_huge_pages() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    command.arg("--help").env("MIMALLOC_VERBOSE", "1");
    let done = command.env("MIMALLOC_ALLOW_THP", "1").output().unwrap();
    let told = String::from_utf8(done.stderr).unwrap();
    assert!(told.contains("option 'allow_thp': 1"), "{told}");
}
