//! Request coalescing, purges, and stale responses while the catalog fails.

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use axum::{
    Router,
    extract::State,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use http::Method;
use test_support::until;

use crate::scripted::{Edge, feed_of, is_hit, is_stale_after_error, serve, soon};

/// A catalog that counts its requests. A test can make it fail or send purges.
#[derive(Clone)]
struct Scripted {
    asked: Arc<AtomicU64>,
    broken: Arc<Mutex<bool>>,
    changes: tokio::sync::broadcast::Sender<String>,
}

async fn product(State(catalog): State<Scripted>) -> Response {
    let nth = catalog.asked.fetch_add(1, Ordering::SeqCst) + 1;
    // Slow enough that all requests arrive before the response.
    tokio::time::sleep(Duration::from_millis(100)).await;
    if *catalog.broken.lock().unwrap() {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    }
    let headers = [
        (header::CACHE_CONTROL, "s-maxage=60, stale-if-error=600"),
        (
            header::HeaderName::from_static("surrogate-key"),
            "product:1",
        ),
    ];
    (headers, format!("answer {nth}")).into_response()
}

async fn categories() -> impl IntoResponse {
    (
        [
            (header::CACHE_CONTROL, "s-maxage=60"),
            (header::ETAG, "\"c\""),
        ],
        "all of them",
    )
}

async fn personal() -> impl IntoResponse {
    (
        [
            (header::CACHE_CONTROL, "public, max-age=60"),
            (header::SET_COOKIE, "session=x"),
        ],
        "mine",
    )
}

async fn changes(State(catalog): State<Scripted>) -> Response {
    feed_of(&catalog.changes)
}

async fn start() -> (Edge, Scripted) {
    let catalog = Scripted {
        asked: Arc::default(),
        broken: Arc::default(),
        changes: tokio::sync::broadcast::Sender::new(16),
    };
    let routes = Router::new()
        .route("/v1/products", get(personal))
        .route("/v1/products/{handle}", get(product))
        .route("/v1/categories", get(categories))
        .route("/v1/changes", get(changes))
        .with_state(catalog.clone());
    let address = serve(routes).await;
    // On a busy machine, the lag of the edge does not mean that it is overloaded.
    let edge = Edge::in_front_of(&address, &["--max-lag-ms", "10000"]).await;
    // The first line of the feed makes all responses stale. Wait until the edge has read it.
    until("the feed", async || catalog.changes.receiver_count() > 0).await;
    (edge, catalog)
}

#[tokio::test(flavor = "multi_thread")]
async fn two_hundred_concurrent_requests_cause_one_to_the_catalog() {
    let (edge, catalog) = start().await;
    let asking: Vec<_> = (0..200).map(|_| edge.asking("/v1/products/hot")).collect();
    for asked in asking {
        assert_eq!(asked.await.unwrap().text, "answer 1");
    }
    assert_eq!(catalog.asked.load(Ordering::SeqCst), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_edge_applies_purges_and_sends_stale_responses_while_the_catalog_fails() {
    let (edge, catalog) = start().await;
    assert_eq!(edge.get("/v1/products/lamp").await.text, "answer 1");
    assert!(is_hit(&edge.get("/v1/products/lamp").await));
    catalog
        .changes
        .send(
            "{\"type\":\"purge\",\"epoch\":\"e\",\"sequence\":1,\"tags\":[\"product:1\"]}\n"
                .to_owned(),
        )
        .unwrap();
    soon("the purge", async || {
        edge.get("/v1/products/lamp").await.text == "answer 2"
    })
    .await;
    // After a gap in the sequence, all responses are stale. Then the catalog fails.
    *catalog.broken.lock().unwrap() = true;
    catalog
        .changes
        .send(
            "{\"type\":\"purge\",\"epoch\":\"e\",\"sequence\":9,\"tags\":[\"product:2\"]}\n"
                .to_owned(),
        )
        .unwrap();
    soon("the gap", async || {
        is_stale_after_error(&edge.get("/v1/products/lamp").await)
    })
    .await;
    assert_eq!(edge.get("/v1/products/lamp").await.text, "answer 2");
    let missing = edge.get("/v1/products/other").await;
    assert_eq!(missing.status, 500, "an error was made up or kept");
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_see_the_old_version_of_a_changed_product_while_the_catalog_fails() {
    let (edge, catalog) = start().await;
    assert_eq!(edge.get("/v1/products/lamp").await.text, "answer 1");
    *catalog.broken.lock().unwrap() = true;
    let change = "{\"type\":\"purge\",\"epoch\":\"e\",\"sequence\":1,\"tags\":[\"product:1\"]}\n";
    catalog.changes.send(change.to_owned()).unwrap();
    soon("the purge", async || {
        !is_hit(&edge.get("/v1/products/lamp").await)
    })
    .await;
    assert_eq!(edge.get("/v1/products/lamp").await.text, "answer 1");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cache_never_stores_a_response_that_starts_a_session() {
    let (edge, _) = start().await;
    for _ in 0..3 {
        assert!(!is_hit(&edge.get("/v1/products").await));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_head_with_conditions_does_not_change_the_response_for_others() {
    let (edge, _) = start().await;
    let head = edge.request(Method::HEAD, "/v1/categories");
    let asked = head.header("if-match", "*").await;
    assert_eq!(asked.status, 200);
    assert_eq!(edge.get("/v1/categories").await.text, "all of them");
}
