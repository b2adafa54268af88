//! A click in a far dashboard crosses the distance once.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    },
    time::{Duration, Instant},
};

use axum::{Json, Router};
use serde_json::json;
use storefront_tls::failover::REPORT_PATH;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

use crate::shop::Shop;

async fn listener() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    (listener, address)
}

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

async fn carry(mut from: TcpStream, to: String, link: Arc<Link>) -> std::io::Result<()> {
    let mut to = TcpStream::connect(to).await?;
    let (mut requests, mut back) = from.split();
    let (mut responses, mut forth) = to.split();
    let sending = async {
        let mut buffer = vec![0; 65_536];
        while let bytes @ 1.. = requests.read(&mut buffer).await? {
            if String::from_utf8_lossy(&buffer[..bytes]).contains("cookie: staff=") {
                link.crossings.fetch_add(1, SeqCst);
                if link.drops.swap(false, SeqCst) {
                    break;
                }
            }
            forth.write_all(&buffer[..bytes]).await?;
        }
        Ok(())
    };
    tokio::select! {
        sent = sending => sent,
        copied = tokio::io::copy(&mut responses, &mut back) => copied.map(drop),
    }
}

/// The dashboards of `eu`, beside the primary, and of `ap`.
async fn dashboards() -> (Shop, Shop, Arc<Link>) {
    let peer = format!("127.0.0.1:{}", local_servers::free_port().unwrap());
    let near = Shop::start_with(&[], &["--region", "eu", "--peer-listen", &peer]).await;
    let link = Arc::new(Link::default());
    let (entrance, linked) = listener().await;
    let counted = link.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = entrance.accept().await {
            tokio::spawn(carry(stream, peer.clone(), counted.clone()));
        }
    });
    let (port, orders) = listener().await;
    let of_ap = Router::new().fallback(|| async { Json(report("ap", 220_000)) });
    tokio::spawn(async move { axum::serve(port, of_ap).await });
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
    let began = Instant::now();
    link.crossings.store(0, SeqCst);
    while link.crossings.swap(0, SeqCst) == 0 {
        assert!(began.elapsed() < Duration::from_secs(30), "no relay");
        tokio::time::sleep(Duration::from_millis(50)).await;
        far.see("/orders").await;
    }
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
    assert_eq!(sent.status, 303, "{}", sent.html);
    assert!(far.open(&sent.next).await.html.contains("<h1"));
    assert_eq!(link.crossings.swap(0, SeqCst), 1);
    assert_eq!(near.got("POST orders/7/notes").unwrap()["text"], "Fragile");
    far.open(&sent.next).await;
    assert_eq!(link.crossings.swap(0, SeqCst), 1, "a reload is fresh");

    far.headers.push(("accept", "application/json".into()));
    let by_script = far.post("/do/orders/7/notes", note()).await;
    assert_eq!(by_script.html, json!({"next": sent.next}).to_string());
    far.headers = vec![("cookie", "staff=colleague".into())];
    far.open(&sent.next).await;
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
    assert!(refused.html.contains("Send again"), "{}", refused.html);
    for (_, typed) in note().iter().filter(|(name, _)| name != "_next") {
        assert!(refused.html.contains(typed), "{typed} is lost");
    }
    assert_eq!(far.got("POST orders/7/notes"), None);
}

#[tokio::test]
async fn a_sign_out_ends_the_session_at_the_peer_at_once() {
    let (near, far, _) = dashboards().await;
    far.open("/orders").await;
    near.services().set("POST token", 401, json!({}));
    assert_eq!(far.post("/sign-out", Vec::new()).await.next, "/sign-in");
    assert_eq!(far.see("/orders").await.next, "/sign-in");
}
