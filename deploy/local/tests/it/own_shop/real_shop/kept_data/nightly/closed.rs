//! What was revoked after a backup stays closed in the restored shop, until an operator has decided.

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{Router, routing::post};
use deploy_api::ProcessKind;
use reqwest::Method;
use serde_json::json;
use test_support::{Staff, saw, serve_mock, tools::succeed, until};

use super::START;
use crate::{
    installed::User,
    running::{ONE_AT_A_TIME, Running, text},
};

const SUBSCRIBER: &str = "ada@example.org";

fn start(user: &User) -> Running {
    succeed(user.command(START).env("ALLOW_PRIVATE_WEBHOOKS", "true"));
    Running::open(user.file("deploy/default/topology.json"), None)
}

fn new_key(user: &User, label: &str) -> String {
    let create = format!("api-key create --label {label} --permissions all");
    succeed(&mut user.command(&create)).trim().to_owned()
}

fn with_key(running: &Running, key: &str) -> Staff {
    Staff::new(running.address(ProcessKind::Admin), key)
}

async fn restore_keeps_closed(lost: &str, flag: &str) -> (User, String) {
    let user = User::merchant();
    let running = start(&user);
    let deliveries = Arc::new(AtomicUsize::new(0));
    let counter = deliveries.clone();
    let count = async move || counter.fetch_add(1, Ordering::SeqCst).to_string();
    let receiver = serve_mock(Router::new().route("/", post(count))).await;
    let revoked = new_key(&user, "agency");
    let staff = with_key(&running, &revoked);
    let webhook = staff.post("webhooks", json!({"url": format!("http://{receiver}/")}));
    let webhook = webhook.new_key().await.expect(201).json();
    let card = json!({"balance": {"amount": 10_000, "currency": "USD"}});
    staff.post("gift-cards", card).new_key().await.expect(201);
    let customers =
        format!("First Name,Last Name,Email,Accepts Email Marketing\nA,B,{SUBSCRIBER},yes\n");
    let import = staff.request(Method::POST, "customers/import?has_consent_proof=true");
    import
        .header("content-type", "text/csv")
        .body(customers)
        .new_key()
        .await
        .expect_success();
    until("the subscriber", async || {
        staff.get("newsletter").await.text.contains(SUBSCRIBER)
    })
    .await;
    let restore = user.back_up();
    user.succeeds("down");
    fs::rename(user.file(lost), user.file("lost")).unwrap();
    user.succeeds(format!("{restore} {flag}").trim());

    let running = start(&user);
    let refused = with_key(&running, &revoked).get("customers").await;
    refused.expect(401).has("--checked api-keys");
    let staff = with_key(&running, &new_key(&user, "operator"));
    staff
        .get("newsletter")
        .await
        .expect(403)
        .has("--checked subscribers");
    let ping = format!("webhooks/{}/test", webhook["id"].as_str().unwrap());
    staff
        .post(&ping, json!({}))
        .new_key()
        .await
        .expect_success();
    let topology = running.topology();
    let notifications = running.admin_port(topology.process("notifications-eu").unwrap());
    let pass = notifications.post("/jobs/webhooks/run", json!({}));
    pass.await.expect(200);
    assert_eq!(deliveries.load(Ordering::SeqCst), 0);
    let mut summary = String::new();
    until("the comparison of the stores", async || {
        summary = saw(text(&user.run("resume --skip-numbers 10")));
        !summary.contains("not compared")
    })
    .await;
    for part in [
        "Some(4)",
        "api-keys (1)",
        "agency",
        "--checked erasures",
        "subscribers (1)",
        &receiver,
    ] {
        assert!(summary.contains(part), "no {part} in {summary}");
    }

    user.fails(
        "resume --checked api-keys,webhooks",
        4,
        "--checked subscribers",
    );
    with_key(&running, &revoked)
        .get("customers")
        .await
        .expect(200);
    until("the event", async || deliveries.load(Ordering::SeqCst) == 1).await;
    staff.get("newsletter").await.expect(403);
    user.succeeds("resume --skip-numbers 10 --checked all");
    staff.get("newsletter").await.expect(200).has(SUBSCRIBER);
    (user, summary)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_whole_restore_reopens_nothing() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let (user, summary) = restore_keeps_closed("deploy/default/data", "").await;
    assert!(
        summary.contains("gift-cards (1)") && summary.contains("--checked stock"),
        "{summary}"
    );
    user.succeeds("down");
    start(&user);
    let is_open = async || saw(user.run("resume")).status.success();
    until("a restart to close nothing", is_open).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_of_the_databases_reopens_nothing() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let lost = "deploy/default/data/postgres";
    let (_, summary) = restore_keeps_closed(lost, "--only-databases").await;
    assert!(!summary.contains("--checked stock"), "{summary}");
}
