//! The merchant's webhook. It answers slowly, and counts the events.

use std::{
    collections::HashSet,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use http::{Request, Response};
use http_body_util::{BodyExt, Empty};
use hyper::body::Incoming;

use crate::edge::background_server::BackgroundServer;

#[derive(Default)]
struct Received {
    /// About 100 bytes for each event of the run.
    ids: HashSet<Option<Vec<u8>>>,
    calls: usize,
}

pub(super) struct Receiver {
    server: BackgroundServer,
    received: Arc<Mutex<Received>>,
}

impl Receiver {
    pub(super) fn start(delay: Duration) -> anyhow::Result<Self> {
        let received = Arc::<Mutex<Received>>::default();
        let shared = received.clone();
        let server = BackgroundServer::start(move |request: Request<Incoming>| {
            let id = request.headers().get("webhook-id");
            let mut received = shared.lock().unwrap_or_else(PoisonError::into_inner);
            received.ids.insert(id.map(|id| id.as_bytes().to_vec()));
            received.calls += 1;
            async move {
                // hyper would close the connection if the body remained unread.
                let _ = request.into_body().collect().await;
                tokio::time::sleep(delay).await;
                Response::new(Empty::new().boxed_unsync())
            }
        })?;
        Ok(Self { server, received })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}/", self.server.address)
    }

    /// The number of different events, and of all calls.
    pub(super) fn counts(&self) -> (usize, usize) {
        let received = self.received.lock();
        let received = received.unwrap_or_else(PoisonError::into_inner);
        (received.ids.len(), received.calls)
    }
}
