//! Slow clients do not affect others.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use axum::response::IntoResponse;
use test_support::until;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    task::JoinSet,
};

use super::{Edge, Origin, ask, get_request, until_closed};
use crate::scripted::{self, Asked, Scripted, is_hit, soon};

const DRIBBLERS: usize = 2_000;

#[tokio::test(flavor = "multi_thread")]
async fn two_thousand_slow_requests_get_408_and_do_not_affect_others() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &[]).await;
    let mut dribblers = JoinSet::new();
    for _ in 0..DRIBBLERS {
        let mut stream = edge.connect().await;
        stream
            .write_all(b"GET / HTTP/1.1\r\nHost: a\r\nx: ")
            .await
            .unwrap();
        dribblers.spawn(async move {
            let (mut read, mut write) = stream.split();
            let dribble = async {
                // This fails when the edge has closed the connection.
                while write.write_all(b"y").await.is_ok() {
                    tokio::time::sleep(std::time::Duration::from_millis(500)).await;
                }
            };
            let mut said = Vec::new();
            let hear = tokio::io::AsyncReadExt::read_to_end(&mut read, &mut said);
            tokio::select! { () = dribble => {}, _ = hear => {} }
            String::from_utf8_lossy(&said).into_owned()
        });
    }
    let all_gone = Arc::new(AtomicBool::new(false));
    let others: Vec<_> = (0..8)
        .map(|nth| {
            let all_gone = all_gone.clone();
            let address = edge.address;
            tokio::spawn(async move {
                let mut answered = 0_u32;
                while !all_gone.load(Ordering::Relaxed) {
                    let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
                    for _ in 0..5 {
                        let (_, body) = ask(&mut stream, &format!("/v1/products/{nth}"))
                            .await
                            .unwrap();
                        assert_eq!(body, format!("product {nth}"));
                        answered += 1;
                    }
                }
                answered
            })
        })
        .collect();
    while let Some(said) = dribblers.join_next().await {
        let said = said.unwrap();
        assert!(
            said.is_empty() || said.starts_with("HTTP/1.1 408 "),
            "{said}"
        );
        assert!(said.contains("took too long"), "no status 408");
    }
    all_gone.store(true, Ordering::Relaxed);
    for other in others {
        assert!(other.await.unwrap() > 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_edge_closes_idle_connections() {
    let origin = Origin::start().await;
    let edge = Edge::start(&origin, &["--workers", "1", "--max-connections", "4"]).await;
    let mut idle = Vec::new();
    for _ in 0..4 {
        let mut stream = edge.connect().await;
        assert!(ask(&mut stream, "/v1/products/a").await.is_some());
        idle.push(stream);
    }
    // This connection waits in the kernel's queue until another one has closed.
    let mut late = edge.connect().await;
    assert_eq!(
        ask(&mut late, "/v1/products/a").await.unwrap().1,
        "product a"
    );
    assert_eq!(until_closed(&mut idle[0]).await, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_trusted_proxies_may_open_more_connections_than_one_client() {
    let origin = Origin::start().await;
    let limit = ["--max-connections-per-client", "2"];
    let edge = Edge::start(&origin, &limit).await;
    let behind = Edge::start(
        &origin,
        &[&limit[..], &["--trusted-proxies", "127.0.0.1"]].concat(),
    )
    .await;
    let mut open = Vec::new();
    for edge in [&edge, &edge, &behind, &behind, &behind] {
        let mut stream = edge.connect().await;
        assert!(ask(&mut stream, "/v1/products/a").await.is_some());
        open.push(stream);
    }
    assert_eq!(until_closed(&mut edge.connect().await).await, "");
    open.clear();
    soon("a free connection", async || {
        ask(&mut edge.connect().await, "/v1/products/a")
            .await
            .is_some()
    })
    .await;
}

/// Anonymous memory of this process, in which the edge runs. Excludes mapped files and socket
/// buffers.
fn memory_mib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("RssAnon:"))
        .unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() / 1024
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_readers_share_the_bytes_of_a_cached_response() {
    const READERS: usize = 40;
    const BODY_MIB: usize = 8;
    let origin = Scripted::start(|asked: Asked| async move {
        let length = if asked.path == "/large" {
            BODY_MIB * 1024 * 1024
        } else {
            1
        };
        ([("cache-control", "max-age=600")], vec![b'x'; length]).into_response()
    })
    .await;
    let url = format!("http://{}", origin.address);
    let flags = ["--workers", "1", "--cache-bytes", "268435456"];
    let edge = scripted::Edge::for_origin(&url, &flags).await;
    until("a hit", async || is_hit(&edge.get("/large").await)).await;
    let before = memory_mib();
    let mut readers = Vec::new();
    let host = edge.base.trim_start_matches("http://");
    let request = get_request("/large").replace("shop.example", host);
    for _ in 0..READERS {
        let mut reader = TcpStream::connect(host).await.unwrap();
        reader.write_all(request.as_bytes()).await.unwrap();
        reader.read_u8().await.unwrap();
        readers.push(reader);
    }
    // There is one worker thread. When it answers this request, it has filled the sockets of all
    // readers.
    assert_eq!(edge.get("/small").await.status, 200);
    // The sockets take at most 4 MiB of each response, so copies of the rest would be 160 MiB.
    let more = memory_mib().saturating_sub(before);
    assert!(more < 80, "{READERS} slow readers take {more} MiB");
}
