//! RPCs between peers: postcard over HTTP/1.1, on their own port.
//!
//! Peers keep their connections open. Each request names the cluster, the sender and the receiver
//! ([`super::peer_auth`]). With TLS, the certificates of both sides name them, too.

use std::{
    collections::BTreeMap,
    error::Error,
    future::Future,
    io,
    pin::pin,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::{
    Router,
    body::{Body, Bytes},
    extract::{Request, State},
    middleware,
    response::{IntoResponse, Response},
    routing::post,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use futures_util::{Stream, StreamExt, TryStreamExt, future::BoxFuture, stream::BoxStream};
use http::{Request as Sent, StatusCode, request::Builder};
use http_body_util::{BodyExt, Limited, StreamBody};
use hyper::body::{Frame, Incoming};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2,
    error::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::RPCOption,
    raft::{
        AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
        VoteResponse,
    },
};
use serde::{Serialize, de::DeserializeOwned};
use storefront_tls::{Connector, ExpectedPeer, HttpClient, RequestBody, Tls};
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};
use tokio_util::io::ReaderStream;

use super::{
    append_stream::{self, Unanswered},
    contacts::Contacts,
    heartbeat_stream::HeartbeatStream,
    leader_failure_detector::LeaderFailureDetector,
    peer_auth::{PeerAuth, Sender, authenticate, refuse},
    snapshot_transfer::SnapshotTransfer,
    state_machine::{Raft, SharedState, SnapshotOf},
    wire::{self, Answer, Candidacy, TimedRequest},
};
use crate::storage::{
    Coded, Format, Peer, SnapshotDir, SnapshotFile, SnapshotMeta, TypeConfig, Vote,
    limits::MAX_MESSAGE_BYTES,
};

/// Base64 of the postcard of `(vote, meta)`. The body is the snapshot file.
const SNAPSHOT_HEADER: &str = "raft-snapshot";

const PADDING_HEADER: &str = "raft-padding";

/// Longest text of a refusal.
const MAX_REASON_BYTES: usize = 4 * 1024;

/// Time limit for a connection, and for the handshake on it.
const CONNECT_LIMIT: Duration = Duration::from_secs(1);

/// Time limit for a connection and a response, even if openraft no longer waits for the response.
const EXCHANGE_LIMIT: Duration = Duration::from_secs(CONNECT_LIMIT.as_secs() * 3);

/// A snapshot transfer fails after this time without progress. A slow link may take hours. The
/// follower needs this time to check and load the snapshot: a million reservations take two
/// seconds.
const SNAPSHOT_STALL_LIMIT: Duration = Duration::from_secs(120);

/// Time limit for opening a stream, as a multiple of the RPC timeout.
const SETUP_TTLS: u32 = 4;

type Rpc<T> = Result<T, RPCError<TypeConfig>>;

/// The client of each node, and whether the last request failed.
type PeerClients = BTreeMap<u64, (HttpClient, Arc<AtomicBool>)>;

/// Makes links to peers. All links to one peer share its connections.
#[derive(Clone)]
pub(super) struct NetworkFactory {
    auth: PeerAuth,
    contacts: Contacts,
    heartbeat: Duration,
    tls: Option<Tls>,
    clients: Arc<Mutex<PeerClients>>,
}

impl NetworkFactory {
    pub(super) fn new(
        auth: PeerAuth,
        contacts: Contacts,
        heartbeat: Duration,
        tls: Option<Tls>,
    ) -> Self {
        Self {
            auth,
            contacts,
            heartbeat,
            tls,
            clients: Arc::default(),
        }
    }

    fn link(&self, target: u64, node: &Peer) -> PeerLink {
        let connector =
            || Connector::of(self.tls.as_ref(), ExpectedPeer::Node(target)).within(CONNECT_LIMIT);
        let mut clients = self.clients.lock().unwrap_or_else(PoisonError::into_inner);
        let (http, is_failing) = clients
            .entry(target)
            .or_insert_with(|| (HttpClient::new(connector()), Arc::default()))
            .clone();
        let auth = self.auth.clone();
        let contacts = self.contacts.clone();
        let address = node.raft.clone();
        PeerLink {
            auth,
            contacts,
            http,
            is_failing,
            target,
            address,
            heartbeats: None,
            transfer: SnapshotTransfer::default(),
        }
    }

    /// Sends an empty request to a member, and records its data directory and its report. `padding` makes
    /// the head longer by that many bytes, which the member must read before it responds.
    pub(super) fn meet(
        &self,
        id: u64,
        peer: &Peer,
        padding: usize,
    ) -> impl Future<Output = io::Result<()>> + use<> {
        let link = self.link(id, peer);
        let request = link
            .request("meet")
            .header(PADDING_HEADER, "0".repeat(padding));
        let request = request.body(whole(Vec::new()));
        async move { link.send(request).await.map(drop) }
    }
}

impl RaftNetworkFactory<TypeConfig> for NetworkFactory {
    type Network = PeerLink;

    async fn new_client(&mut self, target: u64, node: &Peer) -> PeerLink {
        self.link(target, node)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Peer) -> PeerLink {
        let heartbeats =
            HeartbeatStream::new(self.heartbeat, self.contacts.quorum.longest_round_trip());
        PeerLink {
            heartbeats: Some(heartbeats),
            ..self.link(target, node)
        }
    }
}

#[derive(Clone)]
pub(super) struct PeerLink {
    auth: PeerAuth,
    contacts: Contacts,
    http: HttpClient,
    /// True after a failed request. Only the first failure and the recovery are logged, because a
    /// leader sends ten heartbeats a second.
    is_failing: Arc<AtomicBool>,
    target: u64,
    address: String,
    /// Only for heartbeats.
    heartbeats: Option<HeartbeatStream>,
    /// Only for snapshots.
    transfer: SnapshotTransfer,
}

pub(crate) fn unreachable_peer(error: &(impl Error + 'static)) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::new(error))
}

fn whole(bytes: Vec<u8>) -> RequestBody {
    Bytes::from(bytes).into()
}

fn streamed(chunks: impl Stream<Item = io::Result<Bytes>> + Send + 'static) -> RequestBody {
    RequestBody::streamed(StreamBody::new(chunks.map_ok(Frame::data)))
}

impl PeerLink {
    fn request(&self, path: &str) -> Builder {
        self.auth.sign(
            Sent::post(format!("http://{}/raft/v1/{path}", self.address)),
            self.target,
        )
    }

    /// Returns when the head of the response has arrived.
    async fn send(self, request: http::Result<Sent<RequestBody>>) -> io::Result<Incoming> {
        let target = self.target;
        let is_failing = self.is_failing.clone();
        let sent = self.exchange(request).await;
        match (&sent, is_failing.swap(sent.is_err(), Ordering::Relaxed)) {
            (Err(error), false) => {
                tracing::warn!(node = target, %error, "cannot reach another node")
            }
            (Ok(_), true) => tracing::info!(node = target, "the other node responds again"),
            _ => {}
        }
        sent
    }

    async fn exchange(self, request: http::Result<Sent<RequestBody>>) -> io::Result<Incoming> {
        let asked = Instant::now();
        let response = self
            .http
            .send(request.map_err(io::Error::other)?)
            .await
            .map_err(io::Error::other)?;
        // If the address is wrong, another node refuses the request. Do not save its directory as
        // that of the target. Otherwise, this node would refuse the real target, which would then
        // stop at every start.
        if response.status() != StatusCode::FORBIDDEN {
            self.auth
                .verify_response(self.target, asked, response.headers())
                .await?;
        }
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            StatusCode::CONFLICT => {
                let reason = Limited::new(response.into_body(), MAX_REASON_BYTES)
                    .collect()
                    .await
                    .map_err(io::Error::other)?;
                let reason = String::from_utf8_lossy(&reason.to_bytes()).into_owned();
                self.auth
                    .known_peers
                    .reject_self(format!("node {} refuses this node: {reason}", self.target));
                Err(io::Error::other(reason))
            }
            status => Err(io::Error::other(format!(
                "the peer responded with {status}. See its log for the reason"
            ))),
        }
    }

    async fn ask<A: DeserializeOwned>(
        &self,
        request: http::Result<Sent<RequestBody>>,
    ) -> io::Result<A> {
        let response = self.clone().send(request).await?;
        let bytes = Limited::new(response, MAX_MESSAGE_BYTES)
            .collect()
            .await
            .map_err(io::Error::other)?
            .to_bytes();
        postcard::from_bytes(&bytes).map_err(io::Error::other)
    }

    async fn call<Q: Serialize, A: DeserializeOwned + Send + 'static>(
        &self,
        path: &str,
        question: &Q,
        option: &RPCOption,
    ) -> Rpc<A> {
        let body = postcard::to_vec(question)
            .map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
        let link = self.clone();
        let request = self.request(path).body(whole(body));
        // The task keeps its connection after the RPC timeout. Otherwise, a handshake that takes
        // longer than the timeout would never succeed.
        let asked = tokio::spawn(async move { timeout(EXCHANGE_LIMIT, link.ask(request)).await? });
        let answer = timeout(option.hard_ttl(), asked)
            .await
            .map_err(|late| unreachable_peer(&late))?;
        answer
            .map_err(io::Error::other)
            .flatten()
            .map_err(|error| unreachable_peer(&error))
    }

    /// Sends append requests in one long HTTP request. Only its setup and each result have time
    /// limits.
    async fn append(
        self,
        requests: BoxStream<'static, TimedRequest>,
        ttl: Duration,
    ) -> Rpc<BoxStream<'static, Answer>> {
        let unanswered = Unanswered::new(self.target, self.contacts.quorum.clone());
        let offers = self.contacts.offers_to(self.target);
        let requests = append_stream::request_body(requests, unanswered.clone(), offers);
        let request = self.request("append-stream").body(streamed(requests));
        let limit = (ttl * SETUP_TTLS).max(self.contacts.quorum.longest_round_trip());
        let response = timeout(limit, self.send(request)).await;
        let response = response
            .map_err(|late| unreachable_peer(&late))?
            .map_err(|error| unreachable_peer(&error))?;
        Ok(append_stream::answers(response.into_data_stream(), unanswered, ttl).boxed())
    }

    async fn send_snapshot(
        self,
        vote: Vote,
        snapshot: SnapshotOf,
    ) -> io::Result<SnapshotResponse<TypeConfig>> {
        let header = postcard::to_vec(&(Coded(vote), Coded(snapshot.meta.clone())))
            .map_err(io::Error::other)?;
        let (progress, sent) = watch::channel(());
        let chunks = ReaderStream::new(tokio::fs::File::open(&snapshot.snapshot.path).await?)
            .inspect(move |_| _ = progress.send(()));
        let request = self
            .request("snapshot")
            .header(SNAPSHOT_HEADER, STANDARD.encode(&header))
            .body(streamed(chunks));
        let asked = while_progressing(SNAPSHOT_STALL_LIMIT, sent, self.ask(request));
        let Coded(response) = asked.await??;
        Ok(response)
    }
}

/// Waits for `work`, unless there is no progress for `limit`.
async fn while_progressing<T>(
    limit: Duration,
    mut progress: watch::Receiver<()>,
    work: impl Future<Output = T>,
) -> io::Result<T> {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            biased;
            done = &mut work => return Ok(done),
            changed = timeout(limit, progress.changed()) => match changed {
                Ok(Ok(())) => {}
                // Everything is sent. The receiver needs time to process it.
                Ok(Err(_)) => return Ok(timeout(limit, work).await?),
                Err(stalled) => return Err(stalled.into()),
            },
        }
    }
}

impl RaftNetworkV2<TypeConfig> for PeerLink {
    type SnapshotData = SnapshotFile;

    /// openraft calls this only from its default `stream_append`, which this type replaces.
    async fn append_entries(
        &mut self,
        _: wire::Request,
        _: RPCOption,
    ) -> Rpc<AppendResult<TypeConfig>> {
        Err(unreachable_peer(&io::Error::from(
            io::ErrorKind::Unsupported,
        )))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Rpc<BoxStream<'s, Answer>>>
    where
        S: Stream<Item = wire::Request> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let link = self.clone();
            let input = append_stream::begun(input).await;
            let append = |requests| link.append(requests, option.soft_ttl());
            let answers: BoxStream<'s, _> = match &self.heartbeats {
                Some(heartbeats) => {
                    let result = heartbeats.send(input, append);
                    let answer = self
                        .contacts
                        .quorum
                        .heartbeat(self.target, &option, result)
                        .await;
                    futures_util::stream::iter(answer).boxed()
                }
                None => {
                    metrics::counter!("inventory_append_streams_total").increment(1);
                    append(input).await?
                }
            };
            Ok(answers)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Rpc<VoteResponse<TypeConfig>> {
        let Coded(response) = self.call("vote", &Candidacy::of(&rpc), &option).await?;
        Ok(response)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Rpc<VoteResponse<TypeConfig>> {
        let Coded(response) = self.call("pre-vote", &Candidacy::of(&rpc), &option).await?;
        Ok(response)
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Rpc<TransferLeaderResponse<TypeConfig>> {
        let rpc = self.contacts.transfer(rpc);
        let Coded(response) = self.call("transfer-leader", &Coded(rpc), &option).await?;
        Ok(response)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let link = self.clone();
        let begin = move |snapshot| link.send_snapshot(vote, snapshot);
        self.transfer.send(snapshot, cancel, begin).await
    }
}

/// Answers the RPCs of peers.
#[derive(Clone)]
pub(crate) struct PeerServer {
    pub(crate) raft: Raft,
    pub(crate) shared: Arc<SharedState>,
    pub(crate) snapshots: SnapshotDir,
}

/// The routes of the Raft port.
pub(super) fn raft_router(
    server: PeerServer,
    detector: LeaderFailureDetector,
    auth: PeerAuth,
) -> Router {
    let for_pre_votes = detector.clone();
    Router::new()
        .route(
            "/raft/v1/append-stream",
            post(|server, request| stream_append(server, request, detector)),
        )
        .route("/raft/v1/vote", post(vote))
        .route(
            "/raft/v1/pre-vote",
            post(|server, request| pre_vote(server, request, for_pre_votes)),
        )
        .route("/raft/v1/transfer-leader", post(transfer_leader))
        .route("/raft/v1/snapshot", post(snapshot))
        .route("/raft/v1/meet", post(|| async { StatusCode::OK }))
        .with_state(server)
        .layer(middleware::from_fn_with_state(auth, authenticate))
}

fn failed(error: impl ToString) -> Response {
    refuse(StatusCode::INTERNAL_SERVER_ERROR, error)
}

fn answer(done: Result<impl Format, impl ToString>) -> Result<Response, Response> {
    Ok(postcard::to_vec(&Coded(done.map_err(failed)?))
        .map_err(failed)?
        .into_response())
}

async fn read<T: DeserializeOwned>(request: Request, vote: fn(&T) -> &Vote) -> Result<T, Response> {
    let sender = Sender::of(&request);
    let bytes: Bytes = axum::body::to_bytes(request.into_body(), MAX_MESSAGE_BYTES)
        .await
        .map_err(|error| refuse(StatusCode::PAYLOAD_TOO_LARGE, error))?;
    let rpc =
        postcard::from_bytes(&bytes).map_err(|error| refuse(StatusCode::BAD_REQUEST, error))?;
    sender.check_vote(vote(&rpc))?;
    Ok(rpc)
}

async fn stream_append(
    State(server): State<PeerServer>,
    request: Request,
    detector: LeaderFailureDetector,
) -> Response {
    let sender = Sender::of(&request);
    let guard = detector.guard();
    let body = request.into_body().into_data_stream();
    let answers = append_stream::serve(&server.raft, server.shared, sender, body);
    Body::from_stream(answers.inspect(move |_| _ = &guard)).into_response()
}

async fn vote(State(server): State<PeerServer>, request: Request) -> Result<Response, Response> {
    let candidacy = read(request, |rpc: &Candidacy| &rpc.vote.0).await?;
    answer(server.raft.vote(candidacy.into_request(&server.raft)).await)
}

async fn pre_vote(
    State(server): State<PeerServer>,
    request: Request,
    detector: LeaderFailureDetector,
) -> Result<Response, Response> {
    detector.settled().await;
    let candidacy = read(request, |rpc: &Candidacy| &rpc.vote.0).await?;
    answer(
        server
            .raft
            .pre_vote(candidacy.into_request(&server.raft))
            .await,
    )
}

async fn transfer_leader(
    State(server): State<PeerServer>,
    request: Request,
) -> Result<Response, Response> {
    type Transfer = Coded<TransferLeaderRequest<TypeConfig>>;
    let Coded(transfer) = read(request, |rpc: &Transfer| rpc.0.from_leader()).await?;
    answer(server.raft.handle_transfer_leader(transfer).await)
}

async fn snapshot(
    State(server): State<PeerServer>,
    request: Request,
) -> Result<Response, Response> {
    let sender = Sender::of(&request);
    let header = request
        .headers()
        .get(SNAPSHOT_HEADER)
        .and_then(|value| STANDARD.decode(value).ok());
    let header: Option<(Coded<Vote>, Coded<SnapshotMeta>)> =
        header.and_then(|bytes| postcard::from_bytes(&bytes).ok());
    let (Coded(vote), Coded(meta)) = header.ok_or_else(|| {
        refuse(
            StatusCode::BAD_REQUEST,
            "the snapshot header is missing or malformed",
        )
    })?;
    sender.check_vote(&vote)?;
    let chunks = request
        .into_body()
        .into_data_stream()
        .map(|chunk| chunk.map_err(io::Error::other));
    let snapshot = server.snapshots.receive(chunks).await.map_err(|error| {
        tracing::error!(%error, "cannot use the leader's snapshot. If it is damaged, the leader writes a new one");
        failed(error)
    })?;
    let snapshot = SnapshotOf { meta, snapshot };
    answer(server.raft.install_full_snapshot(vote, snapshot).await)
}

#[cfg(test)]
mod tests;
