//! The page Operations.

use std::{env, fs, process};

use axum::{Json, Router};
use serde_json::{Value, json};
use storefront_failover::{REPORT_PATH, ShopProblem};
use storefront_service::jobs::{JobState, JobStatus, SERVICE_PATH};
use tempfile::NamedTempFile;
use test_support::{Client, eventually, saw, serve_mock};
use time::OffsetDateTime;

use super::shop::Shop;

const RUNBOOK_LINK: &str = "href=\"/operations/runbooks/";

/// The status of three regions, in which the inventory nodes of `silent` do not respond.
fn status(silent: &[&str], term: Option<u64>) -> Value {
    let regions = ["eu", "us", "ap"].map(|region| {
        let entries_behind = (!silent.contains(&region)).then_some(0);
        json!({"region": region, "is_leader": false, "entries_behind": entries_behind, "round_trip_ms": null})
    });
    json!({"regions": regions, "term": term, "orders_to_record": 0, "backlog": null})
}

/// A shop whose `orders` report from `us` and `ap`, and the file with the launcher's problems.
async fn shop_with(status: Value, has_database: bool, codes: &[&str]) -> (Shop, NamedTempFile) {
    let report =
        |region: &str| json!({"region": region, "database": has_database.then(|| json!({}))});
    let of_ap = report("ap");
    let ap = Router::new()
        .route(REPORT_PATH, axum::routing::get(async || Json(of_ap)))
        .route(SERVICE_PATH, axum::routing::get(async || "[]"))
        .fallback(async || http::StatusCode::SERVICE_UNAVAILABLE);
    let file = NamedTempFile::new().unwrap();
    let problems = codes.iter().map(|&code| match code {
        "bucket" => ShopProblem::of_bucket(""),
        _ => ShopProblem::new(code, code, "", "standby"),
    });
    fs::write(&file, json!(Vec::from_iter(problems)).to_string()).unwrap();
    let answers = [
        ("GET status", 200, status),
        (&format!("GET {REPORT_PATH}"), 200, report("us")),
        (&format!("GET {SERVICE_PATH}"), 200, json!([])),
        ("GET /jobs", 200, json!([])),
    ];
    let ap = serve_mock(ap).await;
    let flags = [
        "--orders",
        &ap,
        "--problems-file",
        file.path().to_str().unwrap(),
    ];
    (Shop::start_with(&answers, &flags).await, file)
}

/// Waits for the probes of `orders`, until the summary has this text. Returns the summary.
async fn summary(shop: &Shop, text: &str) -> String {
    eventually(text, async || {
        let page = shop.open("/operations").await.html().replace("&#x27;", "'");
        let summary = page.split_once(" summary ")?.1.split_once("</section>")?.0;
        saw(summary).contains(text).then(|| summary.to_owned())
    })
    .await
}

#[tokio::test]
async fn the_summary_says_what_happens_and_links_the_runbook_for_it() {
    let without_eu = status(&["eu"], Some(2));
    for (status, has_database, codes, text, runbook) in [
        (
            without_eu.clone(),
            true,
            &["failing_over", "etcd"][..],
            "Region eu is down or cut off. ap and us are selling. The shop could not survive another loss.",
            "region-loss",
        ),
        (
            without_eu.clone(),
            false,
            &["failing_over", "etcd"],
            "are selling. The database is failing over to its standby.",
            "region-loss",
        ),
        (
            without_eu,
            false,
            &[],
            "are selling. The database is not responding.",
            "postgres-loss",
        ),
        (
            status(&["eu"], None),
            true,
            &[],
            "cut off. The inventory is failing over, so checkouts wait.",
            "region-loss",
        ),
        (
            status(&["eu", "ap"], Some(2)),
            true,
            &[],
            "This dashboard cannot reach eu. Too few",
            "no-leader",
        ),
        (
            status(&[], Some(2)),
            true,
            &["bucket", "no_standby"],
            "<b>ap and us are selling. The shop could not survive another loss.",
            "standby",
        ),
    ] {
        let (shop, _file) = shop_with(status, has_database, codes).await;
        let summary = summary(&shop, text).await;
        let link = format!("{RUNBOOK_LINK}{runbook}.md");
        assert!(summary.contains(&link), "{summary}");
    }
}

#[tokio::test]
async fn a_healthy_shop_needs_nothing_and_an_unknown_state_is_not_called_healthy() {
    let (shop, _file) = shop_with(status(&[], Some(1)), true, &[]).await;
    summary(&shop, "There is nothing to do.").await;
    shop.services().set("GET status", 503, json!({}));
    summary(&shop, "The state of the regions is unknown.").await;
}

#[tokio::test]
async fn an_outage_is_told_in_german_and_folds_the_errors_of_jobs() {
    let (mut shop, _file) = shop_with(status(&["eu"], Some(2)), true, &["etcd"]).await;
    let job =
        json!([{"name": "outbox", "state": "failing", "last_success": null, "last_failure": null}]);
    shop.services()
        .set(&format!("GET {SERVICE_PATH}"), 200, job);
    shop.services().set("GET /jobs", 503, json!({}));
    shop.set_header("accept-language", "de");
    let text = "Die Region eu ist ausgefallen oder abgeschnitten. ap und us verkaufen.";
    summary(&shop, text).await;
    let page = shop.open("/operations").await;
    page.has("Jobs mit Fehlern: 4");
    assert!(!page.text.contains(" open>"), "{page}");
}

#[tokio::test]
async fn a_session_that_cannot_be_checked_gets_an_explanation_and_no_details() {
    let (shop, _file) = shop_with(status(&["eu"], Some(2)), false, &[]).await;
    shop.services().set("POST token", 503, json!({}));
    let page = eventually("the reports of orders", async || {
        let page = shop.see("/operations").await.expect(503);
        page.text.contains("database is not").then_some(page)
    })
    .await;
    page.has("Customers can still buy.");
    page.has(&format!("{RUNBOOK_LINK}postgres-loss.md"));
    assert_eq!(page.header("refresh"), "5");
    assert!(!page.text.contains("Region"), "{page}");
}

#[tokio::test]
async fn each_runbook_and_each_of_its_links_opens_without_a_session_or_a_checkout() {
    let shop = Shop::start(&[]).await;
    let visitor = Client::new(&shop.browser.base);
    let open = async |name: &str| visitor.get(&format!("/operations/runbooks/{name}")).await;
    for file in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/runbooks")).unwrap() {
        let name = file.unwrap().file_name().into_string().unwrap();
        let page = open(&name).await.expect(200).html();
        let article = page.split_once("<article").unwrap().1;
        assert!(name == "README.md" || !article.contains("cargo "), "{page}");
        for rest in article.split("href=\"").skip(1) {
            let link = rest.split_once('"').unwrap().0;
            let (target, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = open(if target.is_empty() { &name } else { target }).await;
            target.expect(200).has(&format!(" id=\"{heading}"));
        }
    }
    open("..%2FREADME.md").await.expect(404);
}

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
        "do not report their jobs: 1",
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
