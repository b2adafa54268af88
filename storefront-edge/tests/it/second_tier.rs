//! The edges of a region share responses through Redis. They work without it, and a purged response
//! never returns from there.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use axum::{Json, body::Body, response::IntoResponse};
use http::Method;
use serde_json::json;
use tempfile::tempdir;
use test_support::{Reply, until};
use tokio::time::{sleep, timeout};
use tokio_stream::StreamExt;

use crate::{
    purging::region::{Cache, RegionRedis, WRITE_TIMEOUT, is_from_redis, origin},
    scripted::{self, Asked, Edge, Scripted, is_hit},
    shop::PRODUCT_ID,
};

/// Returns a path that one edge has stored, and that the other one got from Redis. Redis is
/// sometimes too slow, so this tries several paths.
async fn shared(one: &Cache, other: &Cache, eu: &RegionRedis, kind: &str) -> String {
    for nth in 0..20 {
        let path = format!("/{kind}-{nth}");
        eu.store(one, &path).await;
        if is_from_redis(&other.get(&path).await) {
            return path;
        }
    }
    panic!("no response came from Redis");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_gets_the_responses_of_another_one_with_their_tags() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&origin, "eu", &[&eu]).await;
    let other = Cache::start(&origin, "eu", &[&eu]).await;
    let path = shared(&one, &other, &eu, "shared").await;
    let again = other.get(&path).await;
    assert!(
        is_hit(&again) && !is_from_redis(&again),
        "the edge did not store the response: {}",
        again.header("cache-status")
    );
    assert_eq!(
        other
            .purge(&json!({"tags": [format!("tag-{}", &path[1..])]}))
            .await
            .0,
        200
    );
    assert!(
        !is_hit(&other.get(&path).await),
        "the response has lost its tags"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn two_sites_with_one_redis_do_not_share_responses() {
    let folder = tempdir().unwrap();
    let here = origin().await;
    let elsewhere = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&here, "eu", &[&eu]).await;
    let same = Cache::start(&here, "eu", &[&eu]).await;
    let other = Cache::start(&elsewhere, "eu", &[&eu]).await;
    // Clients choose the `Host`, so it is the same for both sites.
    let path = shared(&one, &same, &eu, "poisoned").await;
    assert!(!is_hit(&other.get(&path).await));
    assert_eq!(
        elsewhere.times(&path),
        1,
        "the response came from the other site"
    );
    assert_eq!(one.purge(&json!({"everything": true})).await.0, 200);
    same.until_purged(&path, |reply| !is_hit(reply)).await;
    assert!(
        is_hit(&other.get(&path).await),
        "a purge of one site affected the other"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_never_gets_the_page_of_one_visitor() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&origin, "eu", &[&eu]).await;
    assert_eq!(
        one.get("/account")
            .header("cookie", "session=alice")
            .await
            .status,
        200
    );
    eu.store(&one, "/later").await;
    assert_eq!(eu.keys_of("/account"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn purged_and_damaged_responses_do_not_return_from_redis() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&origin, "eu", &[&eu]).await;
    let others: Vec<String> = (0..10).map(|nth| format!("/other-{nth}")).collect();
    for path in ["/tagged", "/named", "/changed", "/damaged"]
        .into_iter()
        .chain(others.iter().map(String::as_str))
    {
        eu.store(&one, path).await;
    }
    assert_eq!(one.purge(&json!({"tags": ["tag-tagged"]})).await.0, 200);
    assert_eq!(
        one.purge(&json!({"urls": ["http://shop.example/named"], "soft": true}))
            .await
            .0,
        200
    );
    assert_eq!(one.request(Method::POST, "/changed").await.status, 200);
    let damaged = eu.cli(&["KEYS", "edge:v3:*:response:*/damaged"]);
    assert_eq!(eu.cli(&["HDEL", damaged.trim(), "tags"]).trim(), "1");
    let later = Cache::start(&origin, "eu", &[&eu]).await;
    for path in ["/tagged", "/named", "/changed", "/damaged"] {
        assert_eq!(eu.keys_of(path), 1);
        assert!(!is_hit(&later.get(path).await), "{path} returned");
    }
    let purged = eu.cli(&["KEYS", "edge:v3:*:purged:*"]);
    assert!(purged.split_whitespace().count() >= 3);
    for key in purged.split_whitespace() {
        assert!(
            eu.cli(&["TTL", key]).trim().parse::<u64>().unwrap() > 24 * 3_600,
            "a response can outlive its purge"
        );
        assert_eq!(
            key.rsplit(':').next().unwrap().len(),
            4,
            "clients can fill Redis with the URLs of their requests"
        );
    }
    let mut from_redis = 0;
    for path in &others[..5] {
        from_redis += usize::from(is_from_redis(&later.get(path).await));
    }
    assert!(
        from_redis > 0,
        "the purges or the damaged response affected all others"
    );
    assert_eq!(one.purge(&json!({"everything": true})).await.0, 200);
    let last = Cache::start(&origin, "eu", &[&eu]).await;
    for path in &others[5..] {
        assert!(!is_hit(&last.get(path).await), "{path} returned");
    }
    shared(&one, &last, &eu, "afterwards").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn edges_work_without_redis_and_use_it_when_it_returns() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let mut eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&origin, "eu", &[&eu]).await;
    let other = Cache::start(&origin, "eu", &[&eu]).await;
    eu.store(&one, "/purged").await;
    eu.kill();
    for nth in 0..20 {
        assert_eq!(other.get(&format!("/without-{nth}")).await.status, 200);
    }
    // Redis gets this purge when it is available again.
    assert_eq!(one.purge(&json!({"tags": ["tag-purged"]})).await.0, 503);
    eu.restart();
    until("Redis has responses again", async || {
        let path = format!("/after-{}", uuid::Uuid::new_v4());
        one.warm(&path).await;
        is_from_redis(&other.get(&path).await)
    })
    .await;
    assert!(!is_hit(&other.get("/purged").await), "a purge was lost");
}

/// A catalog whose products have one tag each, and that sends purges.
async fn catalog(changes: tokio::sync::broadcast::Sender<String>) -> Scripted {
    let sequence = Arc::new(AtomicU64::new(0));
    Scripted::start(move |asked: Asked| {
        let handle = asked.path.rsplit('/').next().unwrap_or_default().to_owned();
        let answer = if asked.path.starts_with("/v1/changes") {
            let reset = json!({"type": "reset", "epoch": "e", "sequence": 0});
            let more = tokio_stream::wrappers::BroadcastStream::new(changes.subscribe())
                .filter_map(Result::ok);
            let lines = tokio_stream::once(format!("{reset}\n")).chain(more);
            Body::from_stream(lines.map(Ok::<_, std::convert::Infallible>)).into_response()
        } else {
            let body = sequence.fetch_add(1, Ordering::SeqCst).to_string();
            (
                [
                    ("cache-control", "s-maxage=600".to_owned()),
                    ("surrogate-key", format!("product:{handle}")),
                ],
                body,
            )
                .into_response()
        };
        std::future::ready(answer)
    })
    .await
}

/// Returns a path whose response is in Redis. The edge does not write one if Redis was slow before,
/// so this tries several products.
async fn written_product(edge: &Edge, eu: &RegionRedis, suffix: &str) -> String {
    for nth in 0..20 {
        let path = format!("/v1/products/lamp-{nth}{suffix}");
        edge.get(&path).await;
        let key = format!("edge:v3:shop:response:|{path}");
        let written = until("the write", async || {
            eu.cli(&["EXISTS", &key]).trim() == "1"
        });
        if timeout(WRITE_TIMEOUT, written).await.is_ok() {
            return path;
        }
    }
    panic!("the edge writes nothing to Redis");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_edge_starts_with_the_regions_responses_but_not_with_changed_products() {
    let folder = tempdir().unwrap();
    let changes = tokio::sync::broadcast::Sender::new(16);
    let eu = RegionRedis::start(&folder, "eu");
    let catalog = catalog(changes.clone()).await;
    let redis = ["--redis", &eu.url()];
    let one = Edge::start(&catalog, &[], &[], &redis).await;
    let written = async |suffix: &str| written_product(&one, &eu, suffix).await;
    let changed = &written("").await;
    let others = [
        written("/related?a").await,
        written("/related?b").await,
        written("/related?c").await,
    ];
    let old = one.get(changed).await.text;
    let tag = format!("product:{}", changed.rsplit('/').next().unwrap());
    let purge = json!({"type": "purge", "epoch": "e", "sequence": 1, "tags": [tag]});
    changes.send(format!("{purge}\n")).unwrap();
    until("the edge follows the purge", async || {
        one.get(changed).await.text != old
    })
    .await;
    drop(one);
    let later = Edge::start(&catalog, &[], &[], &redis).await;
    assert_ne!(
        later.get(changed).await.text,
        old,
        "the old product returned"
    );
    let mut from_redis = 0;
    for path in &others {
        from_redis += usize::from(
            later
                .get(path)
                .await
                .header("cache-status")
                .contains("detail=l2"),
        );
    }
    assert!(from_redis > 0, "no response came from Redis");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_edge_without_the_inventory_shows_no_stock_from_before_its_start() {
    let folder = tempdir().unwrap();
    let eu = RegionRedis::start(&folder, "eu");
    let available = Arc::new(AtomicU64::new(7));
    let units = available.clone();
    let catalog = scripted::catalog(move |_| {
        let units = units.load(Ordering::SeqCst);
        let stock = json!({"available": units, "as_of": "2026-01-01T00:00:00Z"});
        let price = json!({"amount": 4200, "currency": "USD"});
        let product = json!({
            "id": PRODUCT_ID, "handle": "lamp", "title": "Lamp", "description": "", "tags": [], "options": [], "images": [],
            "variants": [{"sku": "LAMP", "title": "small", "options": [], "price": price, "stock": stock}],
        });
        let headers = [("cache-control", "s-maxage=600")];
        std::future::ready((headers, Json(product)).into_response())
    })
    .await;
    let redis = ["--redis", &eu.url()];
    let one = Edge::start(&catalog, &[], &[], &redis).await;
    let mut paths = Vec::new();
    for suffix in ["-a", "-b", "-c", "-d", "-e"] {
        paths.push(written_product(&one, &eu, suffix).await);
    }
    drop(one);
    available.store(3, Ordering::SeqCst);
    sleep(Duration::from_secs(3)).await;

    let later = Edge::start(&catalog, &[], &[], &redis).await;
    let shown = |reply: &Reply| reply.json()["variants"][0]["stock"]["available"].as_u64();
    assert_eq!(shown(&later.get("/v1/products/desk").await), Some(3));
    let event = first_stock_event(&later, "/v1/products/desk").await;
    assert!(event.contains("\"available\":3"), "{event}");
    for path in &paths {
        // After a slow read, the edge leaves Redis alone for a second.
        sleep(Duration::from_millis(1_100)).await;
        let first = later.get(path).await;
        if is_from_redis(&first) {
            assert_eq!(shown(&first), None);
            assert_eq!(shown(&later.get(path).await), None);
            let event = first_stock_event(&later, path).await;
            return assert!(!event.contains("\"available\":7"), "{event}");
        }
    }
    panic!("no response came from Redis");
}

async fn first_stock_event(edge: &Edge, product: &str) -> String {
    let mut stream = edge
        .get(&format!("{product}/stock"))
        .stream()
        .await
        .unwrap();
    assert_eq!(stream.status(), 200);
    let mut text = String::new();
    while !(text.contains("data:") && text.ends_with("\n\n")) {
        let chunk = timeout(Duration::from_secs(30), stream.chunk()).await;
        text.push_str(std::str::from_utf8(&chunk.unwrap().unwrap().unwrap()).unwrap());
    }
    text
}
