//! An edge with a catalog in its own region and one elsewhere.

use std::{
    convert::Infallible,
    sync::{Arc, Mutex},
};

use axum::{body::Body, response::IntoResponse};
use http::StatusCode;
use test_support::until;
use tokio::sync::broadcast;
use tokio_stream::{StreamExt, wrappers::BroadcastStream};

use crate::scripted::{Edge, Scripted, is_hit, plain, soon};

const PATH: &str = "/v1/products/lamp";

/// A catalog with one product, whose feed can end.
#[derive(Clone)]
struct Catalog {
    name: &'static str,
    /// `None` while the catalog is unavailable.
    feed: Arc<Mutex<Option<broadcast::Sender<String>>>>,
    title: Arc<Mutex<&'static str>>,
}

impl Catalog {
    async fn start(name: &'static str) -> (Self, Scripted) {
        let feed = Arc::new(Mutex::new(Some(broadcast::Sender::new(16))));
        let catalog = Self {
            name,
            feed,
            title: Arc::new(Mutex::new(name)),
        };
        let answering = catalog.clone();
        let service = Scripted::start(move |asked| {
            let catalog = answering.clone();
            async move {
                let Some(feed) = catalog
                    .feed
                    .lock()
                    .unwrap()
                    .as_ref()
                    .map(broadcast::Sender::subscribe)
                else {
                    return plain(503, "dead");
                };
                if asked.path.starts_with("/v1/changes") {
                    let reset = format!(
                        "{{\"type\":\"reset\",\"epoch\":\"{}\",\"sequence\":0}}\n",
                        catalog.name
                    );
                    let lines = tokio_stream::once(reset)
                        .chain(BroadcastStream::new(feed).filter_map(Result::ok));
                    return Body::from_stream(lines.map(Ok::<_, Infallible>)).into_response();
                }
                let headers = [
                    ("cache-control", "s-maxage=600, stale-while-revalidate=30"),
                    ("surrogate-key", "product:1"),
                ];
                (StatusCode::OK, headers, *catalog.title.lock().unwrap()).into_response()
            }
        })
        .await;
        (catalog, service)
    }

    fn dies(&self) {
        *self.feed.lock().unwrap() = None;
    }

    fn returns(&self) {
        *self.feed.lock().unwrap() = Some(broadcast::Sender::new(16));
    }

    /// Changes the product and sends its purge to the edge that follows.
    async fn rename(&self, title: &'static str, sequence: u64) {
        let feed = self.feed.lock().unwrap().clone().unwrap();
        until("the feed", async || feed.receiver_count() > 0).await;
        *self.title.lock().unwrap() = title;
        let purge = format!(
            "{{\"type\":\"purge\",\"epoch\":\"{}\",\"sequence\":{sequence},\"tags\":[\"product:1\"]}}\n",
            self.name
        );
        feed.send(purge).unwrap();
    }
}

async fn shows(edge: &Edge, title: &str) {
    soon(title, async || {
        let reply = edge.get(PATH).await;
        assert_eq!(
            reply.status, 200,
            "a request failed although one catalog works"
        );
        reply.text == title
    })
    .await;
}

async fn is_cached(edge: &Edge) {
    until("a hit", async || is_hit(&edge.get(PATH).await)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_uses_another_catalog_while_its_own_fails_and_misses_no_purge() {
    let (near, near_service) = Catalog::start("near").await;
    let (far, far_service) = Catalog::start("far").await;
    let edge = Edge::in_front_of(
        &format!("{},{}", near_service.address, far_service.address),
        &[],
    )
    .await;
    shows(&edge, "near").await;
    is_cached(&edge).await;
    assert_eq!(
        far_service.times("/"),
        0,
        "the edge asked the far catalog although the near one works"
    );

    near.dies();
    // No cache has this page.
    assert_eq!(edge.get("/v1/products/other").await.status, 200);
    shows(&edge, "far").await;
    is_cached(&edge).await;
    far.rename("far 2", 1).await;
    shows(&edge, "far 2").await;
    is_cached(&edge).await;

    near.returns();
    shows(&edge, "near").await;
    is_cached(&edge).await;
    near.rename("near 2", 1).await;
    shows(&edge, "near 2").await;
}
