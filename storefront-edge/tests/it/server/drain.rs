//! A stopping edge finishes all requests.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use test_support::until;
use tokio::{net::TcpStream, task::JoinSet};

use super::{Edge, Origin, ask, until_closed};

/// The results of all clients.
#[derive(Default)]
struct Seen {
    answered: AtomicU64,
    /// Requests without a response.
    lost: AtomicU64,
    /// Refused connections.
    turned_away: AtomicU64,
    over: AtomicBool,
}

/// A client that keeps its connection as long as possible, and then connects to the next address.
async fn call(addresses: Vec<SocketAddr>, seen: Arc<Seen>) {
    let mut turn = 0;
    while !seen.over.load(Ordering::Relaxed) {
        let address = addresses[turn % addresses.len()];
        let Ok(mut stream) = TcpStream::connect(address).await else {
            seen.turned_away.fetch_add(1, Ordering::Relaxed);
            turn += 1;
            tokio::task::yield_now().await;
            continue;
        };
        while !seen.over.load(Ordering::Relaxed) {
            let Some((head, _)) = ask(&mut stream, "/v1/products/a").await else {
                seen.lost.fetch_add(1, Ordering::Relaxed);
                break;
            };
            assert!(head.starts_with("HTTP/1.1 200 "), "{head}");
            seen.answered.fetch_add(1, Ordering::Relaxed);
            if head.contains("connection: close") {
                break;
            }
        }
    }
}

fn callers(count: usize, addresses: &[SocketAddr]) -> (Arc<Seen>, JoinSet<()>) {
    let seen = Arc::new(Seen::default());
    let mut callers = JoinSet::new();
    for _ in 0..count {
        callers.spawn(call(addresses.to_vec(), seen.clone()));
    }
    (seen, callers)
}

async fn goes_on(seen: &Seen) {
    let before = seen.answered.load(Ordering::Relaxed);
    until("500 responses", async || {
        seen.answered.load(Ordering::Relaxed) > before + 500
    })
    .await;
}

async fn stop(mut edge: Edge) {
    edge.stop.cancel();
    (&mut edge.ended).await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_edge_takes_over_the_port_without_refused_connections() {
    let origin = Origin::start().await;
    let mut edge = Edge::start(&origin, &[]).await;
    let (seen, callers) = callers(32, &[edge.address]);
    for _ in 0..3 {
        goes_on(&seen).await;
        let next = Edge::start_at(&origin, edge.address, &[]).await;
        stop(std::mem::replace(&mut edge, next)).await;
    }
    goes_on(&seen).await;
    seen.over.store(true, Ordering::Relaxed);
    callers.join_all().await;
    assert_eq!(seen.lost.load(Ordering::Relaxed), 0);
    assert_eq!(seen.turned_away.load(Ordering::Relaxed), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopping_edge_answers_running_requests_and_closes_their_connections() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &[]).await;
    let mut busy = edge.connect().await;
    let mut idle = edge.connect().await;
    assert!(ask(&mut idle, "/v1/products/a").await.is_some());
    tokio::io::AsyncWriteExt::write_all(
        &mut busy,
        super::get_request("/v1/orders/held").as_bytes(),
    )
    .await
    .unwrap();
    until("the held request", async || {
        origin.waiting.load(Ordering::SeqCst) == 1
    })
    .await;
    edge.stop.cancel();
    // The edge still answers a request on an idle connection, and announces that it closes the
    // connection.
    until("the announcement", async || {
        ask(&mut idle, "/v1/products/a")
            .await
            .unwrap()
            .0
            .contains("connection: close")
    })
    .await;
    assert_eq!(until_closed(&mut idle).await, "");
    origin.held.add_permits(1);
    let said = until_closed(&mut busy).await;
    assert!(
        said.starts_with("HTTP/1.1 200 ")
            && said.contains("connection: close")
            && said.ends_with("held"),
        "{said}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopping_edge_answers_requests_that_use_connections_of_another_thread() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &[]).await;
    let mut first = edge.connect().await;
    // Opens a connection to the service. It belongs to the thread of the first client.
    assert!(ask(&mut first, "/v1/orders").await.is_some());
    let mut second = edge.connect().await;
    tokio::io::AsyncWriteExt::write_all(
        &mut second,
        super::get_request("/v1/orders/held").as_bytes(),
    )
    .await
    .unwrap();
    until("the held request", async || {
        origin.waiting.load(Ordering::SeqCst) == 1
    })
    .await;
    edge.stop.cancel();
    drop(first);
    until("a closed port", async || {
        TcpStream::connect(edge.address).await.is_err()
    })
    .await;
    origin.held.add_permits(1);
    assert!(until_closed(&mut second).await.starts_with("HTTP/1.1 200 "));
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_rolling_restart_of_two_edges_loses_no_request() {
        let origin = Origin::start().await;
        let mut one = Edge::start(&origin, &[]).await;
        let mut two = Edge::start(&origin, &[]).await;
        let (seen, callers) = callers(32, &[one.address, two.address]);
        for _ in 0..2 {
            for edge in [&mut one, &mut two] {
                goes_on(&seen).await;
                let next = Edge::start(&origin, &[]).await;
                let address = edge.address;
                stop(std::mem::replace(edge, next)).await;
                *edge = Edge::start_at(&origin, address, &[]).await;
            }
        }
        goes_on(&seen).await;
        seen.over.store(true, Ordering::Relaxed);
        callers.join_all().await;
        assert_eq!(seen.lost.load(Ordering::Relaxed), 0);
    }
}
