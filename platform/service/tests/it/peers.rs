//! Requests to another service go to its nearest instance. Another one gets them only while that one
//! fails.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU16, AtomicU32, Ordering::SeqCst},
    },
    time::Duration,
};

use axum::Router;
use bytes::Bytes;
use http::{Method, Request, StatusCode};
use storefront_failover::{PeerError, Peers, REPORT_PATH};
use storefront_service::background_context;
use test_support::until;
use tokio::net::TcpListener;

const LIMIT: Duration = Duration::from_millis(200);

/// An instance with this status never answers.
const SILENT: u16 = 0;

struct Instance {
    address: String,
    status: Arc<AtomicU16>,
    requests: Arc<AtomicU32>,
}

impl Instance {
    async fn start(status: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let instance = Self {
            address: listener.local_addr().unwrap().to_string(),
            status: Arc::new(status.into()),
            requests: Arc::default(),
        };
        let status = instance.status.clone();
        let requests = instance.requests.clone();
        let answer = async move |uri: http::Uri| {
            requests.fetch_add(u32::from(uri.path() != REPORT_PATH), SeqCst);
            match status.load(SeqCst) {
                SILENT => std::future::pending().await,
                status => StatusCode::from_u16(status).unwrap(),
            }
        };
        let routes = Router::new().fallback(answer);
        tokio::spawn(async move { axum::serve(listener, routes).await });
        instance
    }

    fn requests(&self) -> u32 {
        self.requests.load(SeqCst)
    }
}

fn both(near: &Instance, far: &Instance) -> Peers {
    Peers::in_plaintext(&[near.address.clone(), far.address.clone()], LIMIT)
}

fn change() -> Request<Bytes> {
    let mut request = Request::new(Bytes::from_static(b"{}"));
    *request.method_mut() = Method::POST;
    request
}

#[tokio::test]
async fn a_silent_instance_delays_one_request_and_returns_when_it_works() {
    let near = Instance::start(200).await;
    let far = Instance::start(200).await;
    let peers = both(&near, &far);
    let ask = async || peers.get(&background_context(), "/").await.unwrap();
    ask().await;
    assert_eq!(far.requests(), 0);

    near.status.store(SILENT, SeqCst);
    ask().await;
    assert_eq!(near.requests(), 2);
    for _ in 0..5 {
        ask().await;
    }
    assert_eq!(near.requests(), 2, "the next requests waited, too");
    assert_eq!(far.requests(), 6);

    near.status.store(200, SeqCst);
    until("the near instance to answer again", async || {
        ask().await;
        near.requests() > 2
    })
    .await;
    let of_far = far.requests();
    ask().await;
    assert_eq!(far.requests(), of_far);
}

#[tokio::test]
async fn a_change_whose_outcome_is_unknown_is_not_repeated() {
    let near = Instance::start(SILENT).await;
    let far = Instance::start(200).await;
    let answer = both(&near, &far);
    let answer = answer.send(&background_context(), &change(), false).await;
    assert!(matches!(answer, Err(PeerError::Unknown(_))), "{answer:?}");
    assert_eq!(far.requests(), 0);
}

#[tokio::test]
async fn an_instance_that_cannot_be_reached_is_replaced_for_changes_too() {
    let closed = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = closed.local_addr().unwrap().to_string();
    drop(closed);
    let far = Instance::start(200).await;
    let peers = Peers::in_plaintext(&[address, far.address.clone()], LIMIT);
    let answer = peers.send(&background_context(), &change(), false).await;
    assert_eq!(answer.unwrap().status(), 200);
}

#[tokio::test]
async fn an_instance_with_an_error_stays_the_first_one() {
    let near = Instance::start(503).await;
    let far = Instance::start(200).await;
    let peers = both(&near, &far);
    for _ in 0..3 {
        let answer = peers.get(&background_context(), "/").await;
        assert_eq!(answer.unwrap().status(), 200);
    }
    assert_eq!(near.requests(), 3);
    far.status.store(503, SeqCst);
    let answer = peers.get(&background_context(), "/").await;
    assert!(
        matches!(answer, Err(PeerError::Unavailable(_))),
        "{answer:?}"
    );
}
