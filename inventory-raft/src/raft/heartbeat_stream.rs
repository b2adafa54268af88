//! Sends all heartbeats to a peer in one long request. They must be cheap, because each round of
//! linearizable reads needs one.

use std::{sync::Arc, time::Duration};

use futures_util::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream},
};
use openraft::error::RPCError;
use tokio::sync::{Mutex, mpsc};
use tokio_stream::wrappers::ReceiverStream;

use super::{
    append_stream,
    wire::{Answer, TimedRequest},
};
use crate::storage::TypeConfig;

/// The caller gives a heartbeat up after one interval. Its request stays open for at least this many, because a
/// handshake needs longer than a heartbeat: with a new one each time, a leader on a busy machine would
/// never reach its followers again.
const MIN_UNANSWERED: usize = 8;

struct OpenStream {
    heartbeats: mpsc::Sender<TimedRequest>,
    results: BoxStream<'static, Answer>,
    unanswered: usize,
}

#[derive(Clone)]
pub(super) struct HeartbeatStream {
    /// `None` before the first heartbeat, and after a failed one.
    open: Arc<Mutex<Option<OpenStream>>>,
    max_unanswered: usize,
}

impl HeartbeatStream {
    /// The request also stays open for the heartbeats of the longest round trip.
    pub(super) fn new(interval: Duration, longest_round_trip: Duration) -> Self {
        let on_the_way = longest_round_trip.as_millis() / interval.as_millis().max(1) + 1;
        let on_the_way = usize::try_from(on_the_way).unwrap_or(usize::MAX);
        Self {
            open: Arc::default(),
            max_unanswered: on_the_way.clamp(MIN_UNANSWERED, append_stream::MAX_UNANSWERED),
        }
    }

    /// Sends the heartbeat in `input`, and returns its result. `open` begins a long request.
    pub(super) async fn send<F>(
        &self,
        mut input: BoxStream<'static, TimedRequest>,
        open: impl FnOnce(BoxStream<'static, TimedRequest>) -> F,
    ) -> Option<Answer>
    where
        F: Future<Output = Result<BoxStream<'static, Answer>, RPCError<TypeConfig>>>
            + Send
            + 'static,
    {
        let heartbeat = input.next().await?;
        let mut current = self.open.lock().await;
        current.take_if(|known| known.unanswered == self.max_unanswered);
        let known = current.get_or_insert_with(|| {
            let (heartbeats, sent) = mpsc::channel(self.max_unanswered);
            let opened = stream::once(open(ReceiverStream::new(sent).boxed()));
            OpenStream {
                heartbeats,
                results: opened.try_flatten().boxed(),
                unanswered: 0,
            }
        });
        // If the request has ended, there is no next result.
        let _ = known.heartbeats.try_send(heartbeat);
        known.unanswered += 1;
        loop {
            let result = known.results.next().await;
            known.unanswered -= 1;
            // A late result never counts for a newer heartbeat.
            let is_own = known.unanswered == 0;
            if !matches!(result, Some(Ok(Ok(_)))) {
                *current = None;
                return result.filter(|_| is_own);
            }
            if is_own {
                return result;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, future::ready};

    use tokio::time::{Instant, timeout};

    use super::*;
    use crate::{raft::wire::Request, storage::Vote};

    #[tokio::test(start_paused = true)]
    async fn heartbeats_share_a_request_until_several_have_no_result() {
        let heartbeats = HeartbeatStream::new(Duration::from_millis(100), Duration::ZERO);
        let requests = Cell::new(0);
        // The peer answers only two heartbeats of each request.
        let open = |sent: BoxStream<'static, TimedRequest>| {
            requests.set(requests.get() + 1);
            ready(Ok(sent
                .take(2)
                .map(|_| -> Answer { Ok(Ok(None)) })
                .chain(stream::pending())
                .boxed()))
        };
        let mut answered = Vec::new();
        for _ in 0..MIN_UNANSWERED + 3 {
            let heartbeat = Request {
                vote: Vote::new(1, 1),
                prev_log_id: None,
                leader_commit: None,
                entries: Vec::new(),
            };
            let result = heartbeats.send(stream::iter([(heartbeat, Instant::now())]).boxed(), open);
            answered.push(timeout(Duration::from_millis(100), result).await.is_ok());
        }
        assert_eq!(
            answered,
            [&[true; 2][..], &[false; MIN_UNANSWERED], &[true]].concat()
        );
        assert_eq!(requests.get(), 2);
    }
}
