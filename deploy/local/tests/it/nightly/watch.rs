//! `chaos watch` judges what somebody else does to the shop.

use std::{
    fs::{self, File},
    process::Output,
    time::Duration,
};

use deploy::Spec;
use rustix::process::{Pid, Signal, kill_process};
use test_support::{Client, free_address, until};
use tokio::task::spawn_blocking;

use crate::{
    running::{Running, text},
    stores::sql,
};

/// Watches the shop during `work`, and ends the watch with SIGTERM.
async fn watched(running: &Running, work: impl Future<Output = ()>) -> Output {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    let metrics = free_address().to_string();
    let mut command = running.chaos(&[
        "watch",
        "--for",
        "5m",
        "--rate",
        "2",
        "--metrics-listen",
        &metrics,
    ]);
    command
        .arg("--out")
        .arg(folder.path())
        .stdout(File::create(&log).unwrap());
    let watch = command.spawn().unwrap();
    let printed = || fs::read_to_string(&log).unwrap();
    until("the watch", async || printed().contains("steady; watching")).await;
    work.await;
    let scraped = Client::new(&metrics).get("/metrics").await.text;
    kill_process(Pid::from_child(&watch), Signal::TERM).unwrap();
    let output = spawn_blocking(|| watch.wait_with_output().unwrap())
        .await
        .unwrap();
    assert!(
        scraped.contains(r#"kind="checkout",outcome="ok""#),
        "{scraped}"
    );
    let is_too_wide = |line: &&str| line.chars().count() > 100 && !line.contains("/watch-");
    assert_eq!(printed().lines().find(is_too_wide), None);
    Output {
        stdout: printed().into(),
        ..output
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_passes_a_killed_leader_and_fails_a_deleted_order() {
    let running = Running::of(Spec::read(None).unwrap()).await;
    let passed = watched(&running, async {
        let leader = running.leader().await;
        running.kill(&leader).await;
        tokio::time::sleep(Duration::from_secs(5)).await;
        running.start_process(&leader).await;
    })
    .await;
    assert_eq!(passed.status.code(), Some(0), "{}", text(&passed));

    let failed = watched(&running, async {
        let oldest = "delete from shop_order where id = (select id from shop_order order by id limit 1) returning 'deleted'";
        assert_eq!(sql(&running, "orders", oldest), "deleted");
    })
    .await;
    assert_eq!(failed.status.code(), Some(4), "{}", text(&failed));
    assert!(
        text(&failed).contains("FAIL: Failed checks: conservation"),
        "{}",
        text(&failed)
    );
}
