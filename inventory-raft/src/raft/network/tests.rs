//! Slow peers and slow links.

use futures_util::poll;
use openraft::{RaftSnapshotBuilder, storage::RaftStateMachine};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::sleep,
};
use uuid::Uuid;

use super::*;
use crate::{
    raft::{peer_reports::PeerReports, state_machine::StateMachine},
    storage::{Applied, KnownPeers},
};

/// Duration of the peer's handshake, and the RPC timeout.
const HANDSHAKE: Duration = Duration::from_millis(300);
const RPC_TIMEOUT: Duration = Duration::from_millis(60);

/// Answers requests with a body of one byte, after a slow handshake.
async fn answer(mut stream: TcpStream, status: StatusCode, directory: Uuid) -> io::Result<()> {
    sleep(HANDSHAKE).await;
    let mut asked = Vec::new();
    loop {
        if stream.read_buf(&mut asked).await? == 0 {
            return Ok(());
        }
        let is_whole = asked
            .windows(4)
            .position(|end| end == b"\r\n\r\n")
            .is_some_and(|head| asked.len() > head + 4);
        if is_whole {
            asked.clear();
            let head = format!(
                "HTTP/1.1 {status}\r\nraft-directory: {directory}\r\ncontent-length: 1\r\n\r\n"
            );
            stream.write_all(head.as_bytes()).await?;
            stream.write_all(&[7]).await?;
        }
    }
}

/// A link to a peer that answers with `status`.
async fn link(folder: &std::path::Path, status: StatusCode) -> PeerLink {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let raft = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        let directory = Uuid::new_v4();
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(answer(stream, status, directory));
        }
    });
    let known_peers = Arc::new(KnownPeers::open(folder, 1, Uuid::new_v4()).unwrap());
    let auth = PeerAuth {
        cluster_id: "test".into(),
        known_peers,
        reports: PeerReports::default(),
    };
    let network = NetworkFactory::new(auth, Contacts::default(), RPC_TIMEOUT, None);
    network.link(
        2,
        &Peer {
            client: String::new(),
            raft,
            region: "eu".to_owned(),
        },
    )
}

#[tokio::test]
async fn the_directory_of_another_node_at_a_wrong_address_does_not_count() {
    for (status, counts) in [(StatusCode::FORBIDDEN, false), (StatusCode::OK, true)] {
        let folder = tempfile::tempdir().unwrap();
        let link = link(folder.path(), status).await;
        let sent = link
            .clone()
            .send(link.request("meet").body(whole(vec![1])))
            .await;
        assert_eq!(sent.is_ok(), counts);
        assert_eq!(link.auth.known_peers.directory_of(2).is_some(), counts);
    }
}

#[tokio::test]
async fn a_handshake_may_take_longer_than_the_rpc_timeout() {
    let folder = tempfile::tempdir().unwrap();
    let link = link(folder.path(), StatusCode::OK).await;
    let option = RPCOption::new(RPC_TIMEOUT);
    // Candidates repeat their requests, and each request has the same timeout.
    for _ in 0..100 {
        if link
            .call::<u8, u8>("vote", &1, &option)
            .await
            .is_ok_and(|answer| answer == 7)
        {
            return;
        }
    }
    panic!("the peer never got a request");
}

/// A new snapshot removes log entries that the peer needs next. With a slow link and frequent
/// snapshots, it might never catch up.
#[tokio::test]
async fn a_node_delays_its_next_snapshot_while_it_sends_one_for_the_first_time() {
    let folder = tempfile::tempdir().unwrap();
    let mut link = link(folder.path(), StatusCode::INTERNAL_SERVER_ERROR).await;
    let shared = Arc::new(SharedState::new(Applied::default()));
    let snapshots = SnapshotDir::open(folder.path(), 0).unwrap();
    let mut machine = StateMachine {
        shared: shared.clone(),
        snapshots,
    };
    machine.build_snapshot().await.unwrap();
    for is_retry in [false, true] {
        let snapshot = machine.get_current_snapshot().await.unwrap().unwrap();
        let option = RPCOption::new(RPC_TIMEOUT);
        let mut sending =
            pin!(link.full_snapshot(Vote::new(1, 1), snapshot, std::future::pending(), option));
        assert!(poll!(&mut sending).is_pending());
        assert_eq!(
            machine.try_create_snapshot_builder(false).await.is_some(),
            is_retry
        );
        shared.snapshot_requested.store(true, Ordering::Relaxed);
        assert!(
            machine.try_create_snapshot_builder(false).await.is_some(),
            "operators would wait for the transfer"
        );
        assert!(sending.await.is_err());
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_transfer_may_take_hours_but_must_not_stall() {
    let limit = Duration::from_secs(120);
    let transfer = |chunks: usize, pause: u64| {
        let (progress, sent) = watch::channel(());
        let work = async move {
            for _ in 0..chunks {
                sleep(Duration::from_secs(pause)).await;
                let _ = progress.send(());
            }
        };
        while_progressing(limit, sent, work)
    };
    assert!(transfer(1_000, 100).await.is_ok());
    assert_eq!(
        transfer(2, 130).await.unwrap_err().kind(),
        io::ErrorKind::TimedOut
    );
}
