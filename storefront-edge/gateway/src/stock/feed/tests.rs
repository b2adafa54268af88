//! Tests of the feed against scripted nodes.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use axum::{
    Json, Router,
    body::Body,
    extract::{Request, State},
    response::{IntoResponse, Response},
};
use http::StatusCode;
use serde_json::json;
use storefront_service::{Readiness, jobs::Jobs};
use test_support::until;
use time::OffsetDateTime;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::stock::StreamLimits;

/// A node that sends no ages. It works, or responds to everything with `503`.
#[derive(Default)]
struct Scripted {
    is_unavailable: AtomicBool,
    /// Its timestamps advance, but are an hour old.
    is_behind: AtomicBool,
    refused: AtomicUsize,
    heartbeats: AtomicUsize,
    /// Streams that continue after a token. A check whether the node works has none.
    followed: AtomicUsize,
}

async fn answer(State(node): State<Arc<Scripted>>, request: Request) -> Response {
    if node.is_unavailable.load(Ordering::SeqCst) {
        node.refused.fetch_add(1, Ordering::SeqCst);
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    }
    match request.uri().path() {
        "/v1/cluster" => Json(json!({
            "cluster_id": "c", "node_id": 1, "state": "follower", "term": 1, "leader": null, "members": [],
            "last_log_index": 1, "applied_index": 1,
        }))
        .into_response(),
        "/v1/stock" => Json(json!({"items": [], "next_cursor": null, "changes_token": "5"})).into_response(),
        _ => {
            node.followed.fetch_add(usize::from(request.uri().query().is_some()), Ordering::SeqCst);
            let state = (tokio::time::interval(Duration::from_millis(20)), node);
            let beats = futures_util::stream::unfold(state, async |(mut tick, node)| {
                tick.tick().await;
                node.heartbeats.fetch_add(1, Ordering::SeqCst);
                let behind = Duration::from_secs(3_600 * u64::from(node.is_behind.load(Ordering::SeqCst)));
                let as_of = OffsetDateTime::now_utc() - behind;
                let beat = serde_json::to_string(&StockChange::Heartbeat { token: "5".to_owned(), as_of: Some(as_of), age_ms: None, stream_ms: None }).unwrap();
                Some((Ok::<_, std::convert::Infallible>(format!("{beat}\n")), (tick, node)))
            });
            Body::from_stream(beats).into_response()
        }
    }
}

async fn start(is_unavailable: bool) -> (Arc<Scripted>, String) {
    let node = Arc::new(Scripted {
        is_unavailable: AtomicBool::new(is_unavailable),
        ..Scripted::default()
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let routes = Router::new().fallback(answer).with_state(node.clone());
    tokio::spawn(async move { axum::serve(listener, routes).await });
    (node, address)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_edge_returns_to_a_near_node_only_when_it_works() {
    let (near, near_at) = start(true).await;
    let (far, far_at) = start(false).await;
    let inventory = [format!("us={far_at}"), format!("eu={near_at}")]
        .map(|at| at.parse::<RegionAddress>().unwrap());
    let limits = StreamLimits {
        max: 1,
        per_client: 1,
        stall: Duration::from_secs(30),
    };
    let stock = LiveStock::new(limits, CancellationToken::new());
    let nodes = nodes(&"eu".parse().unwrap(), &inventory, None);
    let following = tokio::spawn(follow_nodes(
        stock.clone(),
        nodes,
        Duration::from_millis(20),
        Jobs::new(&Readiness::new(&[])).register("stock", "old stock"),
    ));
    until("the far node is followed", async || {
        far.followed.load(Ordering::SeqCst) == 1
    })
    .await;
    let refused = near.refused.load(Ordering::SeqCst);
    until("five probes of the near node", async || {
        near.refused.load(Ordering::SeqCst) >= refused + 5
    })
    .await;
    assert_eq!(
        far.followed.load(Ordering::SeqCst),
        1,
        "the edge left a node that works for one that does not"
    );
    assert!(stock.is_current(Instant::now()));
    near.is_behind.store(true, Ordering::SeqCst);
    near.is_unavailable.store(false, Ordering::SeqCst);
    until("ten old heartbeats", async || {
        near.heartbeats.load(Ordering::SeqCst) >= 10
    })
    .await;
    assert_eq!(
        near.followed.load(Ordering::SeqCst),
        0,
        "the edge left a current node for one that still catches up"
    );
    near.is_behind.store(false, Ordering::SeqCst);
    until("the near node is followed", async || {
        near.followed.load(Ordering::SeqCst) == 1
    })
    .await;
    assert_eq!(far.followed.load(Ordering::SeqCst), 1);
    following.abort();
}

#[test]
fn tokens_are_compared_as_numbers() {
    assert!(is_before("9", "10") && !is_before("10", "9") && !is_before("x", "9"));
}

#[test]
fn another_cluster_invalidates_the_token() {
    let mut position = Position::default();
    position.set_cluster("one");
    position.advance("90".to_owned());
    position.set_cluster("one");
    assert_eq!(
        position.token.as_deref(),
        Some("90"),
        "a token is valid at all nodes of a cluster"
    );
    position.set_cluster("other");
    assert!(position.token.is_none() && position.newest.is_none());
}
