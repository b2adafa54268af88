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
    raft::{AppendError, AppendResult, ConflictHint},
};
use postcard::{DeserializerError, UnexpectedEnd};
use serde::Serialize;
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep, timeout_at},
};
use tokio_util::{
    codec::{Encoder, FramedRead, LengthDelimitedCodec},
    io::StreamReader,
};

use super::{
    early_commit::{self, Offers},
    peer_auth::Sender,
    quorum_contact::QuorumContact,
    state_machine::{Raft, SharedState},
    wire::{Answer, Request, TimedRequest},
};
use crate::storage::{Coded, LogId, TypeConfig, limits::MAX_MESSAGE_BYTES};

/// Requests without a result. A follower on another continent has up to 32 entries in flight, each with an
/// offer and a committed index.
pub(super) const MAX_UNANSWERED: usize = 96;

/// Timeout for a result, as a multiple of the RPC timeout. A request may wait behind others or for
/// a busy disk, and a retry would only add load.
const ANSWER_TTLS: u32 = 10;

/// Longest wait of a new committed index, or of an offer, for entries that can carry it. Otherwise each
/// would have a request of its own, which would triple the messages between the nodes while clients write.
const COMMIT_DELAY: Duration = Duration::from_millis(1);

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

/// A request, and what its leader adds to it.
struct Received {
    request: Request,
    /// For how many milliseconds the leader has had no contact with a quorum.
    age_ms: Option<u64>,
    /// See [`early_commit`].
    offer: Option<LogId>,
}

fn request_message(
    request: Request,
    age_ms: Option<u64>,
    offer: Option<LogId>,
) -> io::Result<Bytes> {
    match offer {
        Some(offer) => message(&(Coded(request), age_ms, Coded(offer))),
        None => message(&(Coded(request), age_ms)),
    }
}

fn decode_request(message: &[u8]) -> Decoded<Received> {
    let ((Coded(request), age_ms), rest) = postcard::take_from_bytes(message)?;
    let offer = (!rest.is_empty()).then(|| postcard::from_bytes::<Coded<LogId>>(rest));
    Ok(Received {
        request,
        age_ms,
        offer: offer.transpose()?.map(|Coded(offer)| offer),
    })
}

/// A request without a result.
struct Sent {
    /// When openraft made it.
    made: Instant,
    at: Instant,
    /// It only carries an offer, and openraft expects no result for it.
    is_note: bool,
}

/// Requests to a peer that have no result yet.
#[derive(Clone)]
pub(crate) struct Unanswered {
    peer: u64,
    contact: QuorumContact,
    /// The oldest is first.
    sent: Arc<Mutex<VecDeque<Sent>>>,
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

    fn sent(&self) -> MutexGuard<'_, VecDeque<Sent>> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// When this node sent the oldest request.
    fn oldest(&self) -> Option<Instant> {
        self.sent().front().map(|sent| sent.at)
    }

    /// Returns true if the result belongs to a note.
    fn answered(&self, is_accepted: bool) -> bool {
        let oldest = self.sent().pop_front();
        if let Some(sent) = oldest.as_ref().filter(|_| is_accepted) {
            self.contact.record(self.peer, sent.made);
        }
        self.room.add_permits(1);
        oldest.is_some_and(|sent| sent.is_note)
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

/// The body of the long HTTP request. It has one message for each request of [`begun`], and one for each
/// offer that none of them carries.
pub(crate) fn request_body(
    requests: BoxStream<'static, TimedRequest>,
    unanswered: Unanswered,
    offers: Offers,
) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
    let state = (requests, unanswered, offers);
    stream::unfold(state, |(mut requests, unanswered, mut offers)| async {
        unanswered.room.acquire().await.ok()?.forget();
        let (request, made, offer, is_note) = loop {
            let note = async {
                let note = offers.note().await;
                sleep(COMMIT_DELAY).await;
                note
            };
            let (next, is_note) = tokio::select! {
                biased;
                next = requests.next() => (next, false),
                note = note => (Some(note), true),
            };
            let Some((mut request, made)) = next else {
                unanswered.is_over.store(true, Ordering::Relaxed);
                return None;
            };
            let offer = offers.attach(&mut request, made);
            // The leader may have committed the entry meanwhile.
            if offer.is_some() || !is_note {
                break (request, made, offer, is_note);
            }
        };
        // The committed index is as old as the request.
        let latest = unanswered.contact.latest();
        let age_ms = latest.map(|latest| {
            u64::try_from(made.min(latest).elapsed().as_millis()).unwrap_or(u64::MAX)
        });
        let message = request_message(request, age_ms, offer);
        // A large request needs time on a slow link. So the time limit of its result begins later,
        // as if the link had 1 MB/s.
        let on_the_way =
            Duration::from_micros(message.as_ref().map_or(0, |bytes| bytes.len() as u64));
        let at = Instant::now() + on_the_way;
        unanswered.sent().push_back(Sent { made, at, is_note });
        Some((message, (requests, unanswered, offers)))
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
        loop {
            let result = match next_in_time(&mut results, &unanswered, limit).await? {
                Ok(result) => result,
                Err(error) => {
                    return Some((Err(RPCError::Unreachable(Unreachable::new(&error))), None));
                }
            };
            let is_accepted = result.is_ok();
            let is_note = unanswered.answered(is_accepted);
            if !(is_note && is_accepted) {
                return Some((Ok(result), is_accepted.then_some((results, unanswered))));
            }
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
    // Of each request that Raft has not stored yet: the committed index, when a quorum confirmed it, and
    // the offer.
    let commits: Arc<Mutex<VecDeque<_>>> = Arc::default();
    let received = commits.clone();
    let requests = messages(body, decode_request)
        .inspect_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => tracing::error!(%error, "refused an invalid append request. The leader sends it again"),
            _ => tracing::debug!(%error, "the leader closed an append stream"),
        })
        .take_while(|next| ready(next.is_ok()))
        .filter_map(|next| ready(next.ok()))
        .take_while(move |Received { request, .. }| ready(sender.may_lead(&request.vote) && !mixes_terms(request)))
        .map(move |Received { request, age_ms, offer }| {
            let commit = request.leader_commit.map_or(0, |last| last.index);
            let confirmed = age_ms.and_then(|age_ms| Instant::now().checked_sub(Duration::from_millis(age_ms)));
            let offer = offer.map(|offer| (request.vote, offer));
            received.lock().unwrap_or_else(PoisonError::into_inner).push_back((commit, confirmed, offer));
            request
        });
    let follower = raft.clone();
    let mut synced = None;
    raft.stream_append(requests).map(move |done| {
        let result = done.map_err(io::Error::other)?;
        let commit = commits
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .pop_front();
        if let (Some((index, confirmed, offer)), Ok(matching)) = (commit, &result) {
            shared.record_leader_commit(index, confirmed);
            synced = synced.max(*matching);
            if let Some((vote, offer)) = offer.filter(|(_, offer)| Some(*offer) <= synced) {
                early_commit::accept(&follower, vote, offer);
            }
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
            Offers::default(),
        );
        let sent = messages(body.boxed(), decode_request).take(2);
        let sent: Vec<usize> = sent
            .map(|sent| sent.unwrap().request.entries.len())
            .collect()
            .await;
        assert_eq!(sent, [2, 0]);
    }

    #[tokio::test]
    async fn results_end_after_the_last_request_even_if_the_follower_keeps_the_stream_open() {
        let unanswered = Unanswered::new(2, QuorumContact::default());
        let requests = begun(stream::iter([request(1), request(1)])).await;
        let body = request_body(requests, unanswered.clone(), Offers::default());
        assert_eq!(body.count().await, 2);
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
        let body = request_body(requests, unanswered.clone(), Offers::default());
        assert_eq!(body.count().await, 2);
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
            let body = stream::iter([request_message(request, Some(0), None)]);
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
