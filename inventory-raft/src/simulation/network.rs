//! Raft's RPCs over a simulated network. The messages are those of production, without HTTP.

use std::{fs, io, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::{
    Stream, StreamExt,
    future::BoxFuture,
    stream::{self, BoxStream},
};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2,
    error::{RPCError, ReplicationClosed, StreamingError},
    network::RPCOption,
    raft::{
        AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    io::AsyncReadExt,
    time::{Instant, timeout},
};
use tokio_util::io::{ReaderStream, StreamReader};

use super::{
    interface::{Chunks, Network, Rpc, StoredVote},
    log::stored,
};
use crate::{
    clock,
    ledger::{COMMAND_SET, LogTime},
    raft::{
        Answer, Candidacy, Contacts, PeerServer, Report, Sender, SnapshotOf, SnapshotTransfer,
        TimedRequest, Unanswered, answers, begun, request_body, serve, unreachable_peer,
    },
    storage::{Coded, Format, Peer, SnapshotFile, SnapshotMeta, TypeConfig, Vote},
};

type Answered<T> = Result<T, RPCError<TypeConfig>>;

/// Time limit for opening a stream or sending a snapshot, as a multiple of the RPC timeout.
const LONG_TTLS: u32 = 4;

#[derive(Clone)]
pub(super) struct Links {
    pub(super) network: Arc<dyn Network>,
    pub(super) contacts: Contacts,
}

impl RaftNetworkFactory<TypeConfig> for Links {
    type Network = Link;

    async fn new_client(&mut self, target: u64, _: &Peer) -> Link {
        Link {
            links: self.clone(),
            target,
            is_for_heartbeats: false,
            transfer: SnapshotTransfer::default(),
        }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Peer) -> Link {
        let mut link = self.new_client(target, node).await;
        link.is_for_heartbeats = true;
        link
    }
}

/// A link to one peer.
#[derive(Clone)]
pub(super) struct Link {
    links: Links,
    target: u64,
    is_for_heartbeats: bool,
    /// Only for snapshots.
    transfer: SnapshotTransfer,
}

impl Link {
    fn record(&self, clock: u64, asked: Instant) {
        let report = Report {
            clock: LogTime(clock),
            command_set: COMMAND_SET,
            condition: Default::default(),
        };
        let reports = &self.links.contacts.reports;
        reports.record(self.target, report, asked);
    }

    /// Opens a stream. Its response begins with the peer's clock.
    async fn open(&self, requests: Chunks<'static>) -> io::Result<Chunks<'static>> {
        let asked = Instant::now();
        let answers = self.links.network.stream(self.target, requests).await?;
        let mut answers = StreamReader::new(answers);
        self.record(answers.read_u64().await?, asked);
        Ok(ReaderStream::new(answers).boxed())
    }

    async fn append(
        self,
        requests: BoxStream<'static, TimedRequest>,
        ttl: Duration,
    ) -> Answered<BoxStream<'static, Answer>> {
        let unanswered = Unanswered::new(self.target, self.links.contacts.quorum.clone());
        let offers = self.links.contacts.offers_to(self.target);
        let requests = request_body(requests, unanswered.clone(), offers);
        let opened = timeout(ttl * LONG_TTLS, self.open(requests.boxed()))
            .await
            .map_err(io::Error::from)
            .flatten();
        let body = opened.map_err(|error| unreachable_peer(&error))?;
        Ok(answers(body, unanswered, ttl).boxed())
    }

    async fn heartbeat(
        self,
        request: BoxStream<'static, TimedRequest>,
        ttl: Duration,
    ) -> Option<Answer> {
        let mut answers = self.append(request, ttl).await.ok()?;
        answers.next().await
    }

    async fn send_snapshot(
        self,
        vote: Vote,
        snapshot: SnapshotOf,
        ttl: Duration,
    ) -> io::Result<SnapshotResponse<TypeConfig>> {
        let file = fs::read(&snapshot.snapshot.path)?;
        let question = (Coded(vote), Coded(snapshot.meta.clone()), file);
        self.call(Rpc::Snapshot, &question, ttl * LONG_TTLS).await
    }

    /// Each response begins with the peer's clock.
    async fn call<A: Format>(
        &self,
        rpc: Rpc,
        question: &impl Serialize,
        limit: Duration,
    ) -> io::Result<A> {
        let body = postcard::to_vec(question).map_err(io::Error::other)?;
        let asked = Instant::now();
        let answer = timeout(
            limit,
            self.links.network.call(self.target, rpc, body.into()),
        )
        .await??;
        let (clock, Coded(answer)) = postcard::from_bytes(&answer).map_err(io::Error::other)?;
        self.record(clock, asked);
        Ok(answer)
    }

    async fn rpc<A: Format>(
        &self,
        rpc: Rpc,
        question: &impl Serialize,
        option: RPCOption,
    ) -> Answered<A> {
        self.call(rpc, question, option.soft_ttl())
            .await
            .map_err(|error| unreachable_peer(&error))
    }
}

impl RaftNetworkV2<TypeConfig> for Link {
    type SnapshotData = SnapshotFile;

    /// openraft calls this only from its default `stream_append`, which this type replaces.
    async fn append_entries(
        &mut self,
        _: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Answered<AppendResult<TypeConfig>> {
        Err(unreachable_peer(&io::Error::from(
            io::ErrorKind::Unsupported,
        )))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Answered<BoxStream<'s, Answer>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let link = self.clone();
        Box::pin(async move {
            let requests = begun(input).await;
            let answers: BoxStream<'s, _> = if link.is_for_heartbeats {
                let sent = link.heartbeat(requests, option.soft_ttl());
                let contact = &self.links.contacts.quorum;
                stream::iter(contact.heartbeat(self.target, &option, sent).await).boxed()
            } else {
                link.append(requests, option.soft_ttl()).await?
            };
            Ok(answers)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answered<VoteResponse<TypeConfig>> {
        self.rpc(Rpc::Vote, &Candidacy::of(&rpc), option).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answered<VoteResponse<TypeConfig>> {
        self.rpc(Rpc::PreVote, &Candidacy::of(&rpc), option).await
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answered<TransferLeaderResponse<TypeConfig>> {
        let rpc = self.links.contacts.transfer(rpc);
        self.rpc(Rpc::TransferLeader, &Coded(rpc), option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let link = self.clone();
        let ttl = option.soft_ttl();
        let begin = move |snapshot| link.send_snapshot(vote, snapshot, ttl);
        self.transfer.send(snapshot, cancel, begin).await
    }
}

fn read<T: DeserializeOwned>(body: &Bytes) -> io::Result<T> {
    postcard::from_bytes(body).map_err(io::Error::other)
}

/// Answers a request. Calls `promised` before this node reports a vote to the peer.
pub(super) async fn answer(
    server: &PeerServer,
    rpc: Rpc,
    body: Bytes,
    promised: impl Fn(StoredVote),
) -> io::Result<Bytes> {
    let clock = clock::now().0;
    let write = |answer: Result<Vec<u8>, _>| answer.map(Bytes::from).map_err(io::Error::other);
    match rpc {
        Rpc::Vote => {
            let given = server
                .raft
                .vote(read::<Candidacy>(&body)?.into_request(&server.raft))
                .await
                .map_err(io::Error::other)?;
            promised(stored(&given.vote));
            write(postcard::to_vec(&(clock, Coded(given))))
        }
        Rpc::PreVote => {
            let given = server
                .raft
                .pre_vote(read::<Candidacy>(&body)?.into_request(&server.raft))
                .await
                .map_err(io::Error::other)?;
            write(postcard::to_vec(&(clock, Coded(given))))
        }
        Rpc::TransferLeader => {
            let Coded(transfer) = read(&body)?;
            let done = server
                .raft
                .handle_transfer_leader(transfer)
                .await
                .map_err(io::Error::other)?;
            write(postcard::to_vec(&(clock, Coded(done))))
        }
        Rpc::Snapshot => {
            let (Coded(vote), Coded(meta), file): (Coded<Vote>, Coded<SnapshotMeta>, Vec<u8>) =
                read(&body)?;
            let path = server.snapshots.temporary();
            fs::write(&*path, file)?;
            let snapshot = server.snapshots.check(path).await?;
            let snapshot = SnapshotOf { meta, snapshot };
            let done = server
                .raft
                .install_full_snapshot(vote, snapshot)
                .await
                .map_err(io::Error::other)?;
            write(postcard::to_vec(&(clock, Coded(done))))
        }
    }
}

pub(super) fn answer_stream(server: &PeerServer, requests: Chunks<'static>) -> Chunks<'static> {
    let answers = serve(
        &server.raft,
        server.shared.clone(),
        Sender::PLAINTEXT,
        requests,
    );
    let clock = Bytes::copy_from_slice(&clock::now().0.to_be_bytes());
    stream::iter([Ok(clock)]).chain(answers).boxed()
}
