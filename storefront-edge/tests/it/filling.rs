//! Bodies that arrive from the origin share a memory limit. The edge sends a response beyond it
//! without storing it.

use std::{convert::Infallible, sync::Arc};

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use test_support::{Reply, until};
use tokio::sync::Semaphore;

use crate::scripted::{Asked, Edge, Scripted, catalog, is_hit};

/// A quarter of the cache's size, 256 KiB, is for arriving bodies. Each may have 64 KiB.
const CACHE_BYTES: &str = "1048576";
const HALF: usize = 25_000;
/// The limit has room for the first halves of ten bodies.
const FILLS: usize = 16;

/// Sends half of a body, and the rest when the test allows it.
fn halves(
    open: Arc<Semaphore>,
) -> impl Fn(Asked) -> std::future::Ready<Response> + Send + Sync + 'static {
    move |_| {
        let open = open.clone();
        let first = stream::once(async { Ok::<_, Infallible>(Bytes::from(vec![b'a'; HALF])) });
        let second = stream::once(async move {
            open.acquire().await.unwrap().forget();
            Ok(Bytes::from(vec![b'b'; HALF]))
        });
        std::future::ready(
            (
                [("cache-control", "s-maxage=600")],
                Body::from_stream(first.chain(second)),
            )
                .into_response(),
        )
    }
}

/// Sends all requests at once, and then each again. Returns the number of stored responses.
async fn kept(edge: &Edge, origin: &Scripted, open: &Semaphore) -> usize {
    let path = |nth: usize| format!("/v1/products/{nth}");
    let not_kept = async || edge.metric("edge_fills_not_kept_total", "").await;
    let before = not_kept().await;
    let asking: Vec<_> = (0..FILLS).map(|nth| edge.asking(&path(nth))).collect();
    until("six bodies beyond the limit", async || {
        not_kept().await >= before + 6.0
    })
    .await;
    open.add_permits(100);
    for asked in asking {
        let Reply {
            status, text: body, ..
        } = asked.await.unwrap();
        assert_eq!(status, 200, "{}", &body[..body.len().min(200)]);
        assert_eq!(body.len(), 2 * HALF, "{}", &body[..body.len().min(200)]);
        assert!(body.starts_with('a') && body.ends_with('b'));
    }
    assert_eq!(origin.times("/v1/products/"), FILLS);
    let is_stored = async |nth| {
        let reply = edge.get(&path(nth)).await.expect(200);
        assert_eq!(reply.text.len(), 2 * HALF);
        is_hit(&reply)
    };
    let mut kept = 0;
    for nth in 0..FILLS {
        match is_stored(nth).await {
            true => kept += 1,
            // Now there is enough room for a single one.
            false => assert!(is_stored(nth).await, "the {nth}th is not kept"),
        }
    }
    kept
}

#[tokio::test(flavor = "multi_thread")]
async fn bodies_beyond_the_memory_limit_reach_the_client_but_not_the_cache() {
    let open = Arc::new(Semaphore::new(0));
    let origin = Scripted::start(halves(open.clone())).await;
    let url = format!("http://{}", origin.address);
    let edge = Edge::for_origin(&url, &["--cache-bytes", CACHE_BYTES]).await;
    assert!((1..FILLS).contains(&kept(&edge, &origin, &open).await));
    // The shop's edge receives the complete response before it sends any of it.
    let open = Arc::new(Semaphore::new(0));
    let catalog = catalog(halves(open.clone())).await;
    let edge = Edge::start(&catalog, &[], &[], &["--cache-bytes", CACHE_BYTES]).await;
    assert!((1..FILLS).contains(&kept(&edge, &catalog, &open).await));
}
