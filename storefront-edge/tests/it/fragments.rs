//! Fragments that a page can do without, while they are slow or fail, and permits for many requests.

use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use axum::{Json, response::IntoResponse, response::Response};
use serde_json::json;
use tokio::sync::Semaphore;

use crate::scripted::{Asked, Edge, Scripted, catalog, plain, soon};

/// A page that waits for its fragments needs 2 s, the time limit of the catalog. The machine of the test
/// may be busy.
const QUICK: Duration = Duration::from_secs(1);

const REVIEW: &str = "Shines all night";

fn cached(body: serde_json::Value) -> Response {
    ([("cache-control", "public, s-maxage=60")], Json(body)).into_response()
}

/// Any product.
fn product(path: &str) -> Response {
    let handle = path.rsplit('/').next().unwrap();
    let price = json!({"amount": 4200, "currency": "USD"});
    cached(json!({
        "id": "01910000-0000-7000-8000-000000000001", "handle": handle, "title": "Lamp", "description": "", "vendor": null,
        "category": null, "tags": [], "options": [], "images": [],
        "variants": [{"sku": "LAMP", "title": "", "options": [], "price": price, "stock": null}],
    }))
}

fn reviews() -> Response {
    let review = json!({"id": "01910000-0000-7000-8000-000000000002", "stars": 5, "title": REVIEW, "text": "", "author": "Ann", "pictures": [],
        "is_verified": true, "helpful": 0, "created_at": "2026-01-01T00:00:00Z", "updated_at": "2026-01-01T00:00:00Z"});
    cached(json!({"items": [review], "next_cursor": null, "rating": null, "stars": []}))
}

/// A catalog whose reviews arrive when `held` has permits.
async fn with_late_reviews(held: &Arc<Semaphore>) -> Scripted {
    let held = held.clone();
    catalog(move |asked: Asked| {
        let held = held.clone();
        async move {
            let path = asked.path.split('?').next().unwrap();
            if path.ends_with("/reviews") {
                let _ = held.acquire().await;
                reviews()
            } else if path.starts_with("/v1/products/") && !path.ends_with("/related") {
                product(path)
            } else {
                plain(404, "")
            }
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_does_not_wait_for_late_reviews_and_shows_them_later() {
    let held = Arc::new(Semaphore::new(0));
    let catalog = with_late_reviews(&held).await;
    let edge = Edge::start(&catalog, &[], &[], &[]).await;
    let mut times = Vec::new();
    for nth in 0..60 {
        let began = Instant::now();
        let page = edge.get(&format!("/products/lamp-{nth}")).await.expect(200);
        assert!(!page.text.contains(REVIEW));
        times.push(began.elapsed());
    }
    times.sort_unstable();
    assert!(times[30] < QUICK, "{times:?}");
    assert_eq!(
        edge.metric("edge_upstream_state", &catalog.address).await,
        0.0,
        "late reviews count against the catalog"
    );
    held.add_permits(1_000);
    soon("the late review", async || {
        edge.get("/products/lamp-59").await.text.contains(REVIEW)
    })
    .await;
    // The first visitor of the next page sees the reviews at once, as soon as they are quick again.
    let mut nth = 100;
    soon("a review at once", async || {
        nth += 1;
        let page = edge.get(&format!("/products/lamp-{nth}")).await;
        page.text.contains(REVIEW)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_asks_again_for_fragments_that_failed() {
    let held = Arc::new(Semaphore::new(0));
    held.close();
    let catalog = with_late_reviews(&held).await;
    let edge = Edge::start(&catalog, &[], &[], &[]).await;
    let is_broken = Arc::new(Mutex::new(true));
    let state = is_broken.clone();
    catalog.answer(move |asked: Asked| {
        let is_broken = *state.lock().unwrap();
        async move {
            match asked.path.split('?').next().unwrap() {
                path if path.ends_with("/reviews") && is_broken => plain(503, ""),
                path if path.ends_with("/reviews") => reviews(),
                "/v1/products/lamp" => product("lamp"),
                _ => plain(404, ""),
            }
        }
    });
    assert!(!edge.get("/products/lamp").await.text.contains(REVIEW));
    *is_broken.lock().unwrap() = false;
    soon("the review", async || {
        edge.get("/products/lamp").await.text.contains(REVIEW)
    })
    .await;
}
