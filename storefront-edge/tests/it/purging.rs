//! Purges by operators reach every edge of every region. The tests use real edges, and a real Redis
//! for each region.

pub(crate) mod region;

use region::{Cache, RegionRedis, bearer, origin};
use serde_json::json;
use storefront_token::Permission;
use tempfile::tempdir;
use test_support::until;

use crate::scripted::{is_hit, is_stale_after_error};

#[tokio::test(flavor = "multi_thread")]
async fn a_purge_reaches_every_edge_and_affects_nothing_else() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let us = RegionRedis::start(&folder, "us");
    let edges = [
        Cache::start(&origin, "eu", &[&eu, &us]).await,
        Cache::start(&origin, "eu", &[&eu, &us]).await,
        Cache::start(&origin, "us", &[&eu, &us]).await,
    ];
    for (purge, purged, other) in [
        (json!({"tags": ["tag-a"]}), "/a", "/b"),
        (json!({"urls": ["http://shop.example/b"]}), "/b", "/a"),
        (json!({"everything": true}), "/a", ""),
        (
            json!({"tags": ["tag-b", "tag-c"], "soft": true}),
            "/b",
            "/a",
        ),
    ] {
        let mut old = Vec::new();
        for edge in &edges {
            for path in ["/a", "/b"] {
                edge.warm(path).await;
            }
            old.push(edge.get(purged).await.text);
        }
        assert_eq!(
            edges[0].purge(&purge).await,
            (200, json!({"regions": ["eu", "us"]})),
            "{purge}"
        );
        for (nth, edge) in edges.iter().enumerate() {
            edge.until_purged(purged, |reply| !old.contains(&reply.text))
                .await;
            if !other.is_empty() {
                assert!(
                    is_hit(&edge.get(other).await),
                    "{purge} removed {other} at edge {nth}"
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_soft_purge_keeps_the_response_for_errors_of_the_origin() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let eu = RegionRedis::start(&folder, "eu");
    let one = Cache::start(&origin, "eu", &[&eu]).await;
    let other = Cache::start(&origin, "eu", &[&eu]).await;
    for path in ["/a", "/b"] {
        other.warm(path).await;
    }
    origin.say(500, "");
    assert_eq!(
        one.purge(&json!({"tags": ["tag-a"], "soft": true})).await.0,
        200
    );
    assert_eq!(one.purge(&json!({"tags": ["tag-b"]})).await.0, 200);
    other.until_purged("/a", is_stale_after_error).await;
    other.until_purged("/b", |reply| reply.status == 500).await;
    assert_eq!(other.get("/a").await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_repeats_a_purge_that_a_region_did_not_get() {
    let folder = tempdir().unwrap();
    let origin = origin().await;
    let mut eu = RegionRedis::start(&folder, "eu");
    let edge = Cache::start(&origin, "eu", &[&eu]).await;
    let other = Cache::start(&origin, "eu", &[&eu]).await;
    for path in ["/a", "/b"] {
        edge.warm(path).await;
        other.warm(path).await;
    }
    eu.kill();
    until("the edges lose Redis", async || {
        edge.metric("edge_purges_followed").await == 0.0
    })
    .await;
    assert!(
        is_hit(&edge.get("/a").await),
        "the edge lost its cache together with Redis"
    );
    let purge = json!({"tags": ["tag-a"]});
    let (status, problem) = edge.purge(&purge).await;
    let detail = problem["detail"].as_str().unwrap();
    assert!(
        status == 503
            && detail.starts_with("The Redis of eu is unavailable")
            && detail.contains("Repeat"),
        "{problem}"
    );
    assert!(!is_hit(&edge.get("/a").await) && is_hit(&other.get("/a").await));
    eu.restart();
    until("Redis accepts the purge", async || {
        edge.purge(&purge).await.0 == 200
    })
    .await;
    until("the other edge gets it", async || {
        !is_hit(&other.get("/a").await)
    })
    .await;
    assert!(
        is_hit(&other.get("/b").await),
        "the purge affected another response"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purge_needs_a_permission_and_a_valid_body() {
    let origin = origin().await;
    let edge = Cache::start(&origin, "eu", &[]).await;
    edge.warm("/a").await;
    let everything = json!({"everything": true});
    for token in [
        "",
        "Bearer ",
        "Bearer wrong-wrong-wrong",
        &bearer(&[Permission::Purge]).replace("Bearer", "Basic"),
    ] {
        let (status, problem) = edge.purge_as(token, everything.to_string()).await;
        assert_eq!(status, 401, "{token:?}");
        assert!(problem["type"].as_str().is_some(), "{token:?}");
    }
    let packer = bearer(&[Permission::Stock]);
    assert_eq!(
        edge.purge_as(&packer, everything.to_string()).await.1["permission"],
        "purge"
    );
    let bearer = bearer(&[Permission::Purge]);
    for (body, reason) in [
        ("{}", "everything"),
        ("[]", "body"),
        (r#"{"tags": ["a"], "everything": true}"#, "everything"),
        (r#"{"tag": ["a"]}"#, "unknown field `tag`"),
        (r#"{"tags": ["a b"]}"#, "a b"),
        (r#"{"urls": ["/a"]}"#, "has no host"),
        (r#"{"urls": ["http://shop.example/ a"]}"#, "urls"),
        (
            &json!({"tags": vec!["a"; 1_001]}).to_string(),
            "at most 1000",
        ),
    ] {
        let (status, problem) = edge.purge_as(&bearer, body.to_owned()).await;
        assert_eq!(status, 400, "{body}");
        assert!(
            problem["detail"].as_str().unwrap().contains(reason),
            "{body}: {problem}"
        );
    }
    assert_eq!(
        edge.purge_as(&bearer, format!("{{\"tags\":[{:?}]}}", "a".repeat(70_000)))
            .await
            .0,
        413
    );
    assert!(
        is_hit(&edge.get("/a").await),
        "the edge executed an invalid request"
    );
    // Without Redis, the purge affects only this edge.
    assert_eq!(edge.purge(&everything).await, (200, json!({"regions": []})));
    assert!(!is_hit(&edge.get("/a").await));
    let closed = Cache::start_with(&origin, &[]).await;
    let (status, problem) = closed.purge_as(&bearer, everything.to_string()).await;
    assert_eq!(status, 403);
    assert!(
        problem["detail"]
            .as_str()
            .unwrap()
            .contains("--token-keys-file"),
        "{problem}"
    );
}
