//! A click in a far dashboard crosses the distance once.

use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
};

use axum::{Json, Router};
use serde_json::json;
use storefront_failover::REPORT_PATH;
use test_support::{Client, Proxy, serve_mock, until};

use crate::shop::Shop;

fn report(region: &str, round_trip_us: u64) -> serde_json::Value {
    json!({"region": region, "database": {"round_trip_us": round_trip_us}})
}

/// Counts the requests to the peer, without probes.
#[derive(Default)]
struct Link {
    crossings: AtomicUsize,
    /// The next request ends its connection.
    drops: AtomicBool,
}

/// The dashboards of `eu`, beside the primary, and of `ap`.
async fn dashboards() -> (Shop, Shop, Arc<Link>) {
    let peer = format!("127.0.0.1:{}", local_servers::free_port().unwrap());
    let near = Shop::start_with(&[], &["--region", "eu", "--peer-listen", &peer]).await;
    let link = Arc::new(Link::default());
    let proxy = Proxy::to(peer).await;
    let linked = proxy.address.to_string();
    let counted = link.clone();
    proxy.filter(move |chunk| {
        if !String::from_utf8_lossy(chunk).contains("cookie: staff=") {
            return true;
        }
        counted.crossings.fetch_add(1, SeqCst);
        !counted.drops.swap(false, SeqCst)
    });
    let of_ap = Router::new().fallback(|| async { Json(report("ap", 220_000)) });
    let orders = serve_mock(of_ap).await;
    let probe = format!("GET {REPORT_PATH}");
    let flags = [
        "--region",
        "ap",
        "--dashboards",
        &linked,
        "--orders",
        &orders,
    ];
    let far = Shop::start_with(&[(&probe, 200, report("eu", 300))], &flags).await;
    until_relayed(&far, &link).await;
    (near, far, link)
}

async fn until_relayed(far: &Shop, link: &Link) {
    link.crossings.store(0, SeqCst);
    until("the relay", async || {
        far.see("/orders").await;
        link.crossings.swap(0, SeqCst) > 0
    })
    .await;
    far.services().got.clear();
}

fn note() -> Vec<(String, String)> {
    let fields = [("text", "Fragile"), ("_next", "/stock"), ("_done", "noted")];
    fields.map(|(name, text)| (name.into(), text.into())).into()
}

#[tokio::test]
async fn a_page_crosses_once_and_so_does_a_form_with_its_next_page() {
    let (near, mut far, link) = dashboards().await;
    for path in ["/", "/orders/7", "/stock", "/admin/v1/orders"] {
        far.open(path).await;
        assert_eq!(link.crossings.swap(0, SeqCst), 1, "{path}");
    }
    let sent = far.post("/do/orders/7/notes", note()).await;
    assert_eq!(sent.status, 303, "{sent}");
    far.open(sent.location()).await.has("<h1");
    assert_eq!(link.crossings.swap(0, SeqCst), 1);
    assert_eq!(near.got("POST orders/7/notes").unwrap()["text"], "Fragile");
    far.open(sent.location()).await;
    assert_eq!(link.crossings.swap(0, SeqCst), 1, "a reload is fresh");

    far.set_header("accept", "application/json");
    let by_script = far.post("/do/orders/7/notes", note()).await;
    assert_eq!(by_script.text, json!({"next": sent.location()}).to_string());
    far.set_header("accept", "*/*");
    far.set_header("cookie", "staff=colleague");
    far.open(sent.location()).await;
    assert_eq!(link.crossings.swap(0, SeqCst), 2, "not another's page");
    let own_calls = far.services().got.clone();
    assert!(
        own_calls
            .iter()
            .all(|(call, _)| call.ends_with(REPORT_PATH) || call == "POST token")
    );
}

#[tokio::test]
async fn after_a_lost_response_a_page_runs_locally_and_a_form_does_not_run_twice() {
    let (_near, far, link) = dashboards().await;
    link.drops.store(true, SeqCst);
    far.open("/orders/7").await;
    assert!(far.got("GET orders/7").is_some());

    until_relayed(&far, &link).await;
    link.drops.store(true, SeqCst);
    let refused = far.post("/do/orders/7/notes", note()).await;
    assert_eq!(refused.status, 504);
    refused.has("Send again");
    for (_, typed) in note().iter().filter(|(name, _)| name != "_next") {
        assert!(refused.text.contains(typed), "{typed} is lost");
    }
    assert_eq!(far.got("POST orders/7/notes"), None);
}

#[tokio::test]
async fn a_sign_out_ends_the_session_at_the_peer_at_once() {
    let (near, far, _) = dashboards().await;
    far.open("/orders").await;
    near.services().set("POST token", 401, json!({}));
    assert_eq!(
        far.post("/sign-out", Vec::new()).await.location(),
        "/sign-in"
    );
    assert_eq!(far.see("/orders").await.location(), "/sign-in");
}

#[tokio::test]
async fn another_dashboard_knows_a_session_without_the_database_until_the_sign_out() {
    let peer = format!("127.0.0.1:{}", local_servers::free_port().unwrap());
    let other = Shop::start_with(&[], &["--peer-listen", &peer]).await;
    let port = Client::new(&peer);
    until("the peer port", async || {
        port.get(REPORT_PATH).try_send().await.is_ok()
    })
    .await;
    let first = Shop::start_with(&[], &["--dashboards", &peer]).await;
    first.open("/").await;
    until("a token", async || other.got("POST token").is_some()).await;
    other.services().set("POST token", 503, json!({}));
    until("Operations", async || {
        other.see("/operations").await.status == 200
    })
    .await;
    let stranger = Client::new(&other.browser.base).with_header("cookie", "staff=other");
    stranger.get("/operations").await.expect(503);

    first.post("/sign-out", Vec::new()).await.expect(303);
    other.see("/operations").await.expect(503);
}
