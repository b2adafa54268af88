//! Sends append requests to a follower in the body of one long HTTP request. The response body has
//! the results in the same order.
//!
//! The leader does not wait for a result before it sends the next request, so the network and the
//! follower's disk work at the same time. Each message is a length (4 bytes, big-endian) and
//! postcard.

use std::{
    collections::VecDeque,
    convert::Infallible,
    io,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use bytes::{Bytes, BytesMut};
use futures_util::{
    Stream, StreamExt, TryStreamExt,
    future::ready,
    stream::{self, BoxStream},
};
use openraft::{
    error::{RPCError, Unreachable},
    raft::{AppendEntriesRequest, AppendError, AppendResult, ConflictHint},
};
use postcard::{DeserializerError, UnexpectedEnd};
use serde::Serialize;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};
use tokio_util::{
    codec::{Encoder, FramedRead, LengthDelimitedCodec},
    io::StreamReader,
};

use super::{
    peer_auth::Sender,
    quorum_contact::QuorumContact,
    state_machine::{Raft, SharedState},
    wire::Answer,
};
use crate::storage::{Coded, LogId, TypeConfig, limits::MAX_MESSAGE_BYTES};

/// Requests without a result. A follower that is up to date has about four entries and some
/// heartbeats. The rest is for one that catches up.
pub(super) const MAX_UNANSWERED: usize = 32;

/// Timeout for a result, as a multiple of the RPC timeout. A request may wait behind others or for
/// a busy disk, and a retry would only add load.
const ANSWER_TTLS: u32 = 10;

/// Longest wait of a new committed index for entries that can carry it. openraft sends it at once,
/// in a request without entries. While clients write, that would double the messages between the
/// nodes. Clients do not wait for followers to learn the index.
const COMMIT_DELAY: Duration = Duration::from_millis(1);

pub(super) type Request = AppendEntriesRequest<TypeConfig>;
/// A request, and when openraft made it.
pub(crate) type TimedRequest = (Request, Instant);

/// Refuses messages above [`MAX_MESSAGE_BYTES`] in both directions.
fn codec() -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder()
        .max_frame_length(MAX_MESSAGE_BYTES)
        .new_codec()
}

fn message(of: &impl Serialize) -> io::Result<Bytes> {
    let mut framed = BytesMut::new();
    codec().encode(
        Bytes::from(postcard::to_vec(of).map_err(io::Error::other)?),
        &mut framed,
    )?;
    Ok(framed.freeze())
}

type Decoded<T> = Result<T, DeserializerError<UnexpectedEnd, Infallible>>;

/// Splits a stream of bytes into messages, and decodes each with `decode`.
fn messages<T, E>(
    chunks: impl Stream<Item = Result<Bytes, E>> + Unpin,
    decode: fn(&[u8]) -> Decoded<T>,
) -> impl Stream<Item = io::Result<T>>
where
    E: std::error::Error + Send + Sync + 'static,
{
    let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
    let frames = FramedRead::new(StreamReader::new(chunks.map_err(io::Error::other)), codec());
    frames.map(move |frame| decode(&frame?).map_err(invalid))
}

/// A conflict is followed by some ids from the follower's log. They show the leader where the logs
/// part, and save it a search of up to a dozen round trips.
fn result_message(result: AppendResult<TypeConfig>) -> io::Result<Bytes> {
    let log_ids = match &result {
        Err(AppendError::Conflict { hint, .. }) => hint.clone().map(|hint| hint.log_ids),
        _ => None,
    };
    match log_ids {
        Some(log_ids) => message(&(Coded(result), Coded(log_ids))),
        None => message(&Coded(result)),
    }
}

fn decode_result(message: &[u8]) -> Decoded<AppendResult<TypeConfig>> {
    let (Coded(mut result), rest) =
        postcard::take_from_bytes::<Coded<AppendResult<TypeConfig>>>(message)?;
    if let Err(AppendError::Conflict { hint, .. }) = &mut result
        && !rest.is_empty()
    {
        let Coded(log_ids) = postcard::from_bytes::<Coded<Vec<LogId>>>(rest)?;
        *hint = Some(ConflictHint::new(log_ids));
    }
    Ok(result)
}

/// A request, and for how many milliseconds its leader has had no contact with a quorum.
fn decode_request(message: &[u8]) -> Decoded<(Request, Option<u64>)> {
    let (Coded(request), rest) = postcard::take_from_bytes(message)?;
    Ok((request, postcard::from_bytes(rest)?))
}

/// Requests to a peer that have no result yet.
#[derive(Clone)]
pub(crate) struct Unanswered {
    peer: u64,
    contact: QuorumContact,
    /// When openraft made each request, and when this node sent it. The oldest is first.
    sent: Arc<Mutex<VecDeque<(Instant, Instant)>>>,
    room: Arc<Semaphore>,
    /// The leader sends no further request.
    is_over: Arc<AtomicBool>,
}

impl Unanswered {
    pub(crate) fn new(peer: u64, contact: QuorumContact) -> Self {
        let room = Arc::new(Semaphore::new(MAX_UNANSWERED));
        Self {
            peer,
            contact,
            sent: Arc::default(),
            room,
            is_over: Arc::default(),
        }
    }

    fn sent(&self) -> MutexGuard<'_, VecDeque<(Instant, Instant)>> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// When this node sent the oldest request.
    fn oldest(&self) -> Option<Instant> {
        self.sent().front().map(|(_, sent)| *sent)
    }

    fn answered(&self, is_accepted: bool) {
        let oldest = self.sent().pop_front();
        if let Some((made, _)) = oldest.filter(|_| is_accepted) {
            self.contact.record(self.peer, made);
        }
        self.room.add_permits(1);
    }
}

/// Waits for the first request. A leader without a quorum delays it, so the caller must not connect
/// earlier.
pub(crate) async fn begun<S>(requests: S) -> BoxStream<'static, TimedRequest>
where
    S: Stream<Item = Request> + Send + Unpin + 'static,
{
    let mut requests = requests.map(|request| (request, Instant::now())).fuse();
    let first = requests.next().await;
    let requests = stream::iter(first).chain(requests);
    stream::unfold(requests, |mut requests| async {
        Some((next_request(&mut requests).await?, requests))
    })
    .boxed()
}

/// The next request. Skips a request without entries if another one follows at once, because that
/// one has the newer committed index.
async fn next_request(
    requests: &mut (impl Stream<Item = TimedRequest> + Unpin),
) -> Option<TimedRequest> {
    let mut next = requests.next().await?;
    let latest = Instant::now() + COMMIT_DELAY;
    while next.0.entries.is_empty() {
        let Ok(Some(newer)) = timeout_at(latest, requests.next()).await else {
            break;
        };
        next = newer;
    }
    Some(next)
}

/// The body of the long HTTP request. It has one message for each request of [`begun`].
pub(crate) fn request_body(
    requests: BoxStream<'static, TimedRequest>,
    unanswered: Unanswered,
) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
    stream::unfold((requests, unanswered), |(mut requests, unanswered)| async {
        unanswered.room.acquire().await.ok()?.forget();
        let Some((request, made)) = requests.next().await else {
            unanswered.is_over.store(true, Ordering::Relaxed);
            return None;
        };
        // The committed index is as old as the request.
        let latest = unanswered.contact.latest();
        let age_ms = latest.map(|latest| {
            u64::try_from(made.min(latest).elapsed().as_millis()).unwrap_or(u64::MAX)
        });
        let message = message(&(Coded(request), age_ms));
        // A large request needs time on a slow link. So the time limit of its result begins later,
        // as if the link had 1 MB/s.
        let on_the_way =
            Duration::from_micros(message.as_ref().map_or(0, |bytes| bytes.len() as u64));
        unanswered
            .sent()
            .push_back((made, Instant::now() + on_the_way));
        Some((message, (requests, unanswered)))
    })
}

/// The results in the response body. The stream ends after a result that asks the leader to stop,
/// or when a result is late.
pub(crate) fn answers<'a, E>(
    body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin + 'a,
    unanswered: Unanswered,
    ttl: Duration,
) -> impl Stream<Item = Answer> + Send + 'a
where
    E: std::error::Error + Send + Sync + 'static,
{
    let limit = (ttl * ANSWER_TTLS).max(unanswered.contact.longest_round_trip());
    let results = Box::pin(messages(body, decode_result));
    stream::unfold(Some((results, unanswered)), move |state| async move {
        let (mut results, unanswered) = state?;
        match next_in_time(&mut results, &unanswered, limit).await? {
            Ok(result) => {
                let is_accepted = result.is_ok();
                unanswered.answered(is_accepted);
                Some((Ok(result), is_accepted.then_some((results, unanswered))))
            }
            Err(error) => Some((Err(RPCError::Unreachable(Unreachable::new(&error))), None)),
        }
    })
}

async fn next_in_time<T>(
    results: &mut (impl Stream<Item = io::Result<T>> + Unpin),
    unanswered: &Unanswered,
    limit: Duration,
) -> Option<io::Result<T>> {
    loop {
        let deadline = unanswered.oldest().unwrap_or_else(Instant::now) + limit;
        match timeout_at(deadline, results.next()).await {
            Ok(next) => return next,
            // If the link broke, the follower may never see the end of the requests, and so never
            // ends its results.
            Err(_)
                if unanswered.oldest().is_none() && unanswered.is_over.load(Ordering::Relaxed) =>
            {
                return None;
            }
            // No request waits, so no result is late.
            Err(_)
                if unanswered
                    .oldest()
                    .is_none_or(|sent| sent.elapsed() < limit) => {}
            Err(_) => return Some(Err(io::ErrorKind::TimedOut.into())),
        }
    }
}

/// Returns true if the request has an older vote than its committed index. A leader that reads its
/// vote first can send this if it loses the leadership and wins it again in between. This node would
/// then commit an old entry that the cluster has replaced.
fn mixes_terms(request: &Request) -> bool {
    let is_mixed = request
        .leader_commit
        .is_some_and(|commit| commit.leader_id.term > request.vote.leader_id.term);
    if is_mixed {
        tracing::warn!(
            vote = %request.vote,
            "refused an append request with the commits of a later term. The leader sends it again"
        );
    }
    is_mixed
}

/// Passes a leader's requests to Raft, and returns the response body.
pub(crate) fn serve<E>(
    raft: &Raft,
    shared: Arc<SharedState>,
    sender: Sender,
    body: impl Stream<Item = Result<Bytes, E>> + Send + Unpin + 'static,
) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static
where
    E: std::error::Error + Send + Sync + 'static,
{
    // The committed index of each request that Raft has not stored yet, and when a quorum confirmed
    // it.
    let commits: Arc<Mutex<VecDeque<_>>> = Arc::default();
    let received = commits.clone();
    let requests = messages(body, decode_request)
        .inspect_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => tracing::error!(%error, "refused an invalid append request. The leader sends it again"),
            _ => tracing::debug!(%error, "the leader closed an append stream"),
        })
        .take_while(|next| ready(next.is_ok()))
        .filter_map(|next| ready(next.ok()))
        .take_while(move |(request, _)| ready(sender.may_lead(&request.vote) && !mixes_terms(request)))
        .map(move |(request, age_ms)| {
            let commit = request.leader_commit.map_or(0, |last| last.index);
            let confirmed = age_ms.and_then(|age_ms| Instant::now().checked_sub(Duration::from_millis(age_ms)));
            received.lock().unwrap_or_else(PoisonError::into_inner).push_back((commit, confirmed));
            request
        });
    raft.stream_append(requests).map(move |done| {
        let result = done.map_err(io::Error::other)?;
        let commit = commits
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .pop_front();
        if let (Some((index, confirmed)), Ok(_)) = (commit, &result) {
            shared.record_leader_commit(index, confirmed);
        }
        result_message(result)
    })
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use openraft::EntryPayload;

    use super::*;
    use crate::{
        raft::RaftNode,
        storage::{LogEntry, Vote},
    };

    fn request(entries: u64) -> Request {
        let vote = Vote::new(1, 1);
        let entry = |index| LogEntry {
            log_id: LogId {
                leader_id: vote.leader_id,
                index,
            },
            payload: EntryPayload::Blank,
        };
        Request {
            vote,
            prev_log_id: None,
            leader_commit: None,
            entries: (1..=entries).map(entry).collect(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_committed_index_waits_for_entries_but_not_for_long() {
        let requests = stream::iter([request(0), request(2), request(0)]).chain(stream::pending());
        let body = request_body(
            begun(requests).await,
            Unanswered::new(2, QuorumContact::default()),
        );
        let sent = messages(body.boxed(), decode_request).take(2);
        let sent: Vec<usize> = sent
            .map(|sent| sent.unwrap().0.entries.len())
            .collect()
            .await;
        assert_eq!(sent, [2, 0]);
    }

    #[tokio::test]
    async fn results_end_after_the_last_request_even_if_the_follower_keeps_the_stream_open() {
        let unanswered = Unanswered::new(2, QuorumContact::default());
        let requests = begun(stream::iter([request(1), request(1)])).await;
        assert_eq!(request_body(requests, unanswered.clone()).count().await, 2);
        let success = Coded::<AppendResult<TypeConfig>>(Ok(None));
        let arrived = stream::iter([message(&success), message(&success)]);
        let body = arrived
            .chain(stream::pending::<io::Result<Bytes>>())
            .boxed();
        let answered =
            answers(body, unanswered, Duration::from_millis(2)).map(|answer| answer.is_ok());
        assert_eq!(answered.collect::<Vec<_>>().await, [true, true]);
    }

    /// Otherwise, a leader that gets it after the election of another one would answer reads with
    /// its old stock.
    #[tokio::test(start_paused = true)]
    async fn a_late_result_proves_no_contact_at_the_time_of_a_newer_request() {
        let contact = QuorumContact::after_entry_of(2);
        let unanswered = Unanswered::new(2, contact.clone());
        let first = Instant::now();
        let later = stream::once(tokio::time::sleep(Duration::from_secs(1))).map(|()| request(0));
        let requests = begun(stream::iter([request(1)]).chain(later).boxed()).await;
        assert_eq!(request_body(requests, unanswered.clone()).count().await, 2);
        unanswered.answered(true);
        assert_eq!(contact.latest(), Some(first));
    }

    #[tokio::test]
    async fn a_request_with_the_commits_of_a_later_term_ends_the_stream() {
        let folder = tempfile::tempdir().unwrap();
        let node = RaftNode::alone(folder.path()).await;
        let vote = Vote::new_committed(8, 2);
        let commit = LogId {
            leader_id: Vote::new_committed(9, 2).leader_id,
            index: 1,
        };
        for (leader_commit, answers) in [(None, 1), (Some(commit), 0)] {
            let request = Request {
                vote,
                leader_commit,
                ..request(0)
            };
            let body = stream::iter([message(&(Coded(request), Some(0_u64)))]);
            let shared = node.shared.clone();
            let answered = serve(&node.raft, shared, Sender::PLAINTEXT, body.boxed());
            assert_eq!(answered.count().await, answers, "{leader_commit:?}");
        }
    }

    #[test]
    fn the_hint_of_a_conflict_follows_its_result() {
        let id = |index| LogId {
            leader_id: Vote::new(4, 1).leader_id,
            index,
        };
        let result: &[u8] = &[1, 0, 4, 1, 9];
        for (log_ids, more) in [
            (None, vec![]),
            (Some(vec![]), vec![0]),
            (Some(vec![id(7)]), vec![1, 4, 1, 7]),
        ] {
            let conflict: AppendResult<TypeConfig> = Err(AppendError::Conflict {
                log_id: id(9),
                hint: log_ids.map(ConflictHint::new),
            });
            let golden: Vec<u8> = [result, more.as_slice()].concat();
            let framed = result_message(conflict.clone()).unwrap();
            assert_eq!(&framed[4..], golden.as_slice());
            assert_eq!(decode_result(&golden).unwrap(), conflict);
        }
    }

    fn decode_text(message: &[u8]) -> Decoded<String> {
        postcard::from_bytes(message)
    }

    #[tokio::test]
    async fn messages_are_complete_for_every_size_of_chunks() {
        let sent: Vec<String> = (0..20).map(|n| "x".repeat(n * 7)).collect();
        let bytes: Vec<u8> = sent
            .iter()
            .flat_map(|text| message(text).unwrap())
            .collect();
        for size in [1, 3, 50, 10_000] {
            let chunks: Vec<io::Result<Bytes>> = bytes
                .chunks(size)
                .map(|chunk| Ok(Bytes::copy_from_slice(chunk)))
                .collect();
            let found = pin!(messages(stream::iter(chunks), decode_text));
            let found: Vec<String> = found.map(Result::unwrap).collect().await;
            assert_eq!(found, sent);
        }
        let huge = vec![Ok::<_, io::Error>(Bytes::from_static(&[0xff; 8]))];
        let mut refused = pin!(messages(stream::iter(huge), decode_text));
        assert!(refused.next().await.unwrap().is_err());
        assert!(refused.next().await.is_none());
    }
}
