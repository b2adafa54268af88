//! A node on two processors has one thread for Raft and its clients.

use std::{fs, thread};

use storefront_tls::ExpectedPeer;
use tokio::{io::AsyncWriteExt, net::TcpListener, runtime::Builder, sync::oneshot};

use crate::identities::{Identities, knock};

const CONNECTIONS: usize = 100;

/// The processor time of this thread.
fn thread_nanos() -> u64 {
    let statistics = fs::read_to_string("/proc/thread-self/schedstat").unwrap();
    statistics.split(' ').next().unwrap().parse().unwrap()
}

#[tokio::test]
async fn many_new_connections_cost_the_serving_thread_less_than_their_handshakes() {
    let folder = tempfile::tempdir().unwrap();
    let identities = Identities::new(folder.path());
    let acceptor = identities.client.acceptor(ExpectedPeer::Member, "test");
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let files = identities.client_files.clone();
    let (report, caller_nanos) = oneshot::channel();
    thread::spawn(move || {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        for _ in 0..CONNECTIONS {
            let knocked = knock(&address, Some(&files), b"");
            runtime.block_on(knocked).unwrap();
        }
        report.send(thread_nanos()).unwrap();
    });
    let before = thread_nanos();
    for _ in 0..CONNECTIONS {
        let (stream, remote) = listener.accept().await.unwrap();
        let mut accepted = acceptor.accept(stream, remote).await.unwrap();
        accepted.stream.shutdown().await.unwrap();
    }
    let caller = caller_nanos.await.unwrap();
    let serving = thread_nanos() - before;
    eprintln!("serving: {serving} ns, caller: {caller} ns");
    assert!(serving * 2 < caller);
}
