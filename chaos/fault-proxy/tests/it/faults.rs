//! Tests each network fault on new and on open connections.

use std::{
    io::ErrorKind,
    num::NonZeroU64,
    time::{Duration, Instant},
};

use fault_proxy::{Condition, Fault, Impairment};
use test_support::{eventually, until};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

use super::proxy::{Proxy, is_silent, passes};

fn pattern(length: usize) -> Vec<u8> {
    (0..length)
        .map(|at| u8::try_from((at * 31 + at / 251) % 256).unwrap())
        .collect()
}

/// Sends `bytes`, closes the sending side, and expects exactly these bytes at the other end.
async fn carries(mut from: TcpStream, mut to: TcpStream, bytes: &[u8]) {
    let sending = async {
        from.write_all(bytes).await.unwrap();
        from.shutdown().await.unwrap();
    };
    let mut received = Vec::new();
    let receiving = to.read_to_end(&mut received);
    let (_, read) = tokio::join!(sending, receiving);
    read.unwrap();
    assert!(
        received == bytes,
        "received {} bytes, sent {}, or the contents differ",
        received.len(),
        bytes.len()
    );
    // The other direction is still open.
    passes(&mut to, &mut from, 7).await;
}

#[tokio::test]
async fn without_faults_data_and_shutdowns_pass_in_both_directions() {
    let proxy = Proxy::start().await;
    let bytes = pattern(3_000_000);
    let (caller, called) = proxy.connect().await;
    carries(caller, called, &bytes).await;
    let (caller, called) = proxy.connect().await;
    carries(called, caller, &bytes).await;
    let view = proxy.view().await;
    assert_eq!(view.forward_bytes, 3_000_001);
    assert_eq!(view.backward_bytes, 3_000_001);
    assert_eq!(view.accepted_connections, 2);
    until("all connections to close", async || {
        proxy.view().await.open_connections == 0
    })
    .await;
}

#[tokio::test]
async fn latency_delays_data_and_keeps_its_order() {
    let way = Impairment {
        latency_us: 40_000,
        jitter_us: 30_000,
        ..Impairment::default()
    };
    let proxy = Proxy::with(Condition::both_ways(way)).await;
    let began = Instant::now();
    let (mut caller, mut called) = proxy.connect().await;
    assert!(
        began.elapsed() >= Duration::from_millis(80),
        "a handshake is a round trip"
    );
    let began = Instant::now();
    passes(&mut caller, &mut called, 1).await;
    passes(&mut called, &mut caller, 2).await;
    assert!(began.elapsed() >= Duration::from_millis(80));
    carries(caller, called, &pattern(400_000)).await;
}

#[tokio::test]
async fn a_bandwidth_limit_slows_data_down() {
    let proxy = Proxy::start().await;
    let (caller, called) = proxy.connect().await;
    proxy
        .set(Condition::both_ways(Impairment {
            bytes_per_s: NonZeroU64::new(100_000),
            ..Impairment::default()
        }))
        .await;
    let began = Instant::now();
    carries(caller, called, &pattern(50_000)).await;
    // At this rate, the data takes 500 ms. Two chunks of 10 ms are the tolerance.
    assert!(
        began.elapsed() >= Duration::from_millis(480),
        "{:?}",
        began.elapsed()
    );
    assert!(proxy.view().await.throttled > 0);
}

#[tokio::test]
async fn a_black_hole_delivers_data_after_it_heals() {
    let proxy = Proxy::start().await;
    let (mut caller, mut called) = proxy.connect().await;
    passes(&mut caller, &mut called, 1).await;
    proxy.set(Condition::cut()).await;
    caller.write_all(&[2, 3]).await.unwrap();
    called.write_all(&[4]).await.unwrap();
    // The proxy accepts this connection, but the server does not see it.
    let mut second = TcpStream::connect(proxy.link).await.unwrap();
    second.write_all(&[5]).await.unwrap();
    is_silent(&mut called).await;
    is_silent(&mut caller).await;
    proxy.heal().await;
    assert_eq!(called.read_u8().await.unwrap(), 2);
    assert_eq!(called.read_u8().await.unwrap(), 3);
    assert_eq!(caller.read_u8().await.unwrap(), 4);
    assert_eq!(
        proxy
            .server
            .accept()
            .await
            .unwrap()
            .0
            .read_u8()
            .await
            .unwrap(),
        5
    );
}

#[tokio::test]
async fn a_caller_that_gave_up_in_a_black_hole_never_reaches_the_target() {
    let proxy = Proxy::start().await;
    proxy.set(Condition::cut()).await;
    for request in [&b""[..], b"abandoned"] {
        let mut caller = TcpStream::connect(proxy.link).await.unwrap();
        caller.write_all(request).await.unwrap();
        is_silent(&mut caller).await;
    }
    until("the proxy to accept both", async || {
        proxy.view().await.accepted_connections == 2
    })
    .await;
    proxy.heal().await;
    until("the proxy to close both", async || {
        proxy.view().await.open_connections == 0
    })
    .await;
    let (mut caller, mut called) = proxy.connect().await;
    passes(&mut caller, &mut called, 1).await;
}

#[tokio::test]
async fn a_black_hole_applies_backpressure() {
    let proxy = Proxy::start().await;
    let (mut caller, _called) = proxy.connect().await;
    proxy.set(Condition::cut()).await;
    // This is more than all kernel buffers can hold, so the writer must block.
    let bytes = vec![0; 64 * 1024 * 1024];
    let written = tokio::time::timeout(Duration::from_secs(2), caller.write_all(&bytes)).await;
    assert!(written.is_err(), "the black hole accepted 64 MiB");
    assert_eq!(proxy.view().await.forward_bytes, 0);
}

#[tokio::test]
async fn a_fault_can_affect_only_one_direction() {
    let proxy = Proxy::start().await;
    let (mut caller, mut called) = proxy.connect().await;
    let deaf = Impairment {
        black_hole: true,
        ..Impairment::default()
    };
    proxy
        .set(Condition {
            forward: deaf,
            ..Condition::default()
        })
        .await;
    passes(&mut called, &mut caller, 1).await;
    caller.write_all(&[2]).await.unwrap();
    is_silent(&mut called).await;
    proxy
        .set(Condition {
            backward: deaf,
            ..Condition::default()
        })
        .await;
    assert_eq!(called.read_u8().await.unwrap(), 2);
    called.write_all(&[3]).await.unwrap();
    is_silent(&mut caller).await;
}

#[tokio::test]
async fn resets_and_refusals_look_like_those_of_the_kernel() {
    let proxy = Proxy::start().await;
    let (mut caller, mut called) = proxy.connect().await;
    passes(&mut caller, &mut called, 1).await;
    proxy
        .set(Condition {
            reset: true,
            ..Condition::default()
        })
        .await;
    for end in [&mut caller, &mut called] {
        assert_eq!(
            end.read_u8().await.unwrap_err().kind(),
            ErrorKind::ConnectionReset
        );
    }
    assert!(proxy.view().await.reset_connections >= 1);
    proxy
        .set(Condition {
            refuse: true,
            ..Condition::default()
        })
        .await;
    eventually("a refusal", async || {
        let refused = TcpStream::connect(proxy.link).await.err()?;
        (refused.kind() == ErrorKind::ConnectionRefused).then_some(())
    })
    .await;
    proxy.heal().await;
    let mut caller = eventually("an open port", async || {
        TcpStream::connect(proxy.link).await.ok()
    })
    .await;
    passes(&mut caller, &mut proxy.server.accept().await.unwrap().0, 3).await;
}

#[tokio::test]
async fn a_fault_heals_when_its_lease_expires() {
    let proxy = Proxy::start().await;
    let fault = Fault {
        links: vec!["a>b".to_owned()],
        condition: Condition::cut(),
        lease_ms: 1_000,
    };
    proxy.client.set("left behind", &fault).await.unwrap();
    assert_eq!(proxy.view().await.now, Condition::cut());
    proxy
        .client
        .set(
            "kept",
            &Fault {
                lease_ms: 60_000,
                condition: Condition {
                    refuse: true,
                    ..Condition::cut()
                },
                ..fault
            },
        )
        .await
        .unwrap();
    assert_eq!(proxy.view().await.faults, ["kept", "left behind"]);
    until("one to heal", async || {
        proxy.view().await.faults == ["kept"]
    })
    .await;
    assert!(
        proxy
            .client
            .renew("left behind", Duration::from_secs(1))
            .await
            .is_err(),
        "an expired fault was renewed"
    );
    proxy.client.heal_all().await.unwrap();
    assert_eq!(proxy.view().await.now, Condition::default());
}
