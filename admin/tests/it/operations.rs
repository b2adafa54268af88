//! The page Operations.

use std::{env, fs, process};

use serde_json::json;
use storefront_failover::ShopProblem;
use storefront_service::jobs::{JobState, JobStatus, SERVICE_PATH};
use time::OffsetDateTime;

use super::shop::Shop;

#[tokio::test]
async fn a_failing_job_stands_above_the_healthy_ones_with_its_error() {
    let healthy = JobStatus {
        name: "carts".to_owned(),
        state: JobState::Running,
        last_success: Some(OffsetDateTime::now_utc()),
        last_failure: None,
        error: None,
    };
    let failing = JobStatus {
        name: "captures".to_owned(),
        state: JobState::Failing,
        last_success: None,
        last_failure: healthy.last_success,
        error: Some("refused <b>".to_owned()),
    };
    let status = json!({"regions": [], "term": null, "orders_to_record": 0, "backlog": null});
    let shop = Shop::start(&[
        ("GET status", 200, status),
        (
            &format!("GET {SERVICE_PATH}"),
            200,
            json!([healthy, failing]),
        ),
        ("GET /jobs", 404, json!({})),
    ])
    .await;
    let page = shop.open("/operations").await.text;
    let (open, folded) = page.split_once("Jobs without a recent failure").unwrap();
    for text in [
        "orders: captures",
        "Failing",
        "refused &lt;b&gt;",
        "do not report their jobs",
    ] {
        assert!(open.contains(text), "{text}: {open}");
    }
    assert!(folded.contains("orders: carts"));
}

#[tokio::test]
async fn a_problem_that_the_launcher_has_found_shows_while_it_lasts() {
    let file = env::temp_dir().join(format!("admin-problems-{}.json", process::id()));
    let status = json!({"regions": [], "term": null, "orders_to_record": 0, "backlog": null});
    let flags = ["--problems-file", file.to_str().unwrap()];
    let shop = Shop::start_with(&[("GET status", 200, status)], &flags).await;
    let detail = "Patroni is paused";
    let paused = ShopProblem::new("patroni_paused", "no failover", detail, "standby");
    assert!(!shop.open("/operations").await.text.contains(detail));
    for (listed, count) in [(json!([paused]), 1), (json!([]), 0)] {
        fs::write(&file, listed.to_string()).unwrap();
        let page = shop.open("/operations").await.text;
        assert_eq!(page.matches(detail).count(), count, "{page}");
    }
    fs::remove_file(&file).unwrap();
}

#[tokio::test]
async fn a_region_shows_its_id_only_beside_others() {
    let region = |id: &str| json!({"region": id, "is_leader": false, "entries_behind": 0, "round_trip_ms": 1});
    for (regions, name) in [
        (vec![region("eu")], "Main region"),
        (vec![region("eu"), region("us")], "eu"),
    ] {
        let status = json!({"regions": regions, "term": 1, "orders_to_record": 0, "backlog": null});
        let shop = Shop::start(&[("GET status", 200, status)]).await;
        let page = shop.open("/operations").await;
        page.has(&format!("<th scope=\"row\">{name}</th>"));
    }
}
