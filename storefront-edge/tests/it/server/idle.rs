//! Idle connections hold no buffers, and can still be used.

use test_support::until;
use tokio::{io::AsyncWriteExt, net::TcpStream};

use super::{Edge, Origin, answer, ask, get_request};
use crate::scripted::soon;

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_connection_can_be_used_again() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &[]).await;
    let mut streams: Vec<TcpStream> = Vec::new();
    for _ in 0..50 {
        streams.push(edge.connect().await);
    }
    for round in 0..2 {
        for stream in &mut streams {
            let (head, body) = ask(stream, "/v1/products/a").await.unwrap();
            assert!(
                head.starts_with("HTTP/1.1 200 ") && body == "product a",
                "round {round}: {head}"
            );
        }
        soon("50 parked connections", async || {
            edge.metric("edge_connections_parked").await >= 50.0
        })
        .await;
    }
    // The first half of a request wakes the connection. The second half completes it.
    let request = get_request("/v1/products/b");
    let (first, second) = request.split_at(10);
    for stream in &mut streams {
        stream.write_all(first.as_bytes()).await.unwrap();
    }
    soon("no parked connection", async || {
        edge.metric("edge_connections_parked").await < 1.0
    })
    .await;
    for stream in &mut streams {
        stream.write_all(second.as_bytes()).await.unwrap();
        assert_eq!(answer(stream).await.unwrap().1, "product b");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_connection_keeps_half_of_a_request() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &[]).await;
    let mut stream = edge.connect().await;
    let mut other = edge.connect().await;
    let next = get_request("/v1/products/b");
    let (first, second) = next.split_at(10);
    let sent = format!("{}{first}", get_request("/v1/products/a"));
    stream.write_all(sent.as_bytes()).await.unwrap();
    assert_eq!(answer(&mut stream).await.unwrap().1, "product a");
    // By now, the first connection has also released its buffers.
    assert!(ask(&mut other, "/v1/products/a").await.is_some());
    soon("a parked connection", async || {
        edge.metric("edge_connections_parked").await >= 1.0
    })
    .await;
    stream.write_all(second.as_bytes()).await.unwrap();
    assert_eq!(answer(&mut stream).await.unwrap().1, "product b");
}

#[tokio::test(flavor = "multi_thread")]
async fn connections_are_spread_over_the_threads() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &["--workers", "4"]).await;
    let mut streams = Vec::new();
    for _ in 0..40 {
        let mut stream = edge.connect().await;
        assert!(ask(&mut stream, "/v1/products/a").await.is_some());
        streams.push(stream);
    }
    until("40 connections", async || {
        edge.metric("edge_connections").await == 40.0
    })
    .await;
    let text = edge.admin.get("/metrics").await.text;
    let counts: Vec<&str> = text
        .lines()
        .filter(|line| line.starts_with("edge_connections{"))
        .collect();
    for line in &counts {
        let count: u32 = line.rsplit(' ').next().unwrap().parse().unwrap();
        assert_eq!(count, 10, "{counts:?}");
    }
    for mut stream in streams {
        assert_eq!(
            ask(&mut stream, "/v1/products/b").await.unwrap().1,
            "product b"
        );
    }
}
