//! Responses whose size is unknown until the edge has read too much to store them.

use std::{sync::Arc, time::Duration};

use axum::{
    body::{Body, Bytes},
    response::{IntoResponse, Response},
};
use tokio::sync::Barrier;

use crate::scripted::{Edge, Scripted, is_hit};

/// Number of concurrent requests.
const MANY: usize = 8;

const PIECE: usize = 16 * 1024;
const PIECES: usize = 8;

/// A response with 128 KiB. Its headers allow the edge to store it.
fn large() -> Response {
    let pieces = futures_util::stream::iter(
        (0..PIECES).map(|_| Ok::<_, std::convert::Infallible>(Bytes::from_static(&[b'x'; PIECE]))),
    );
    (
        [("cache-control", "max-age=600")],
        Body::from_stream(pieces),
    )
        .into_response()
}

/// Starts an edge that stores at most 64 KiB of one response.
async fn edge(origin: &Scripted) -> Edge {
    let url = format!("http://{}", origin.address);
    Edge::for_origin(&url, &["--cache-bytes", "1048576"]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_for_a_large_response_do_not_wait_for_each_other() {
    let origin = Scripted::start(|_| async { large() }).await;
    let edge = edge(&origin).await;
    let reply = edge.get("/big").await.expect(200);
    assert_eq!(reply.text.len(), PIECE * PIECES);
    // The origin waits for all requests before it sends the first response. So the test hangs if
    // one request waits for another.
    let all = Arc::new(Barrier::new(MANY));
    origin.answer(move |_| {
        let all = all.clone();
        async move {
            all.wait().await;
            large()
        }
    });
    let asking: Vec<_> = (0..MANY).map(|_| edge.asking("/big")).collect();
    let answered = tokio::time::timeout(
        Duration::from_secs(20),
        futures_util::future::join_all(asking),
    )
    .await;
    let answered = answered.expect("requests were sent to the origin one after another");
    for asked in answered {
        assert!(asked.unwrap().expect(200).text == "x".repeat(PIECE * PIECES));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_response_that_has_become_small_is_stored_again() {
    let origin = Scripted::start(|_| async { large() }).await;
    let edge = edge(&origin).await;
    edge.get("/big").await;
    origin.answer(|_| async { ([("cache-control", "max-age=600")], "small").into_response() });
    assert_eq!(edge.get("/big").await.text, "small");
    let reply = edge.get("/big").await;
    assert!(is_hit(&reply) && reply.text == "small");
}
