//! Asks the nearest node for the response to a command that travels to a distant leader.
//!
//! A follower can apply the command before the leader's response arrives. The command still goes straight to
//! the leader, and only a `200` of the nearest node counts, so no failure of that node delays a call.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderValue, Request, StatusCode};
use http_body_util::{BodyExt, Limited};
use storefront_tls::RequestBody;
use storefront_types::CallContext;
use tokio::{task::JoinHandle, time::timeout};
use uuid::Uuid;

use super::{
    InventoryClient,
    call::{ATTEMPT_TIMEOUT, Attempt, MAX_ANSWER_BYTES},
    request,
};
use crate::{ATTEMPT_HEADER, paths};

/// A leader in the same region responds sooner, and the nearest node then gets no request.
const ASK_AFTER: Duration = Duration::from_millis(10);

/// Open requests to the nearest node, which a frozen one never answers. It is more than the batches that
/// an `orders` has in flight.
pub(super) const MAX_REQUESTS: usize = 128;

impl InventoryClient {
    pub(super) fn node_for_early_answer(&self, leader: &str, path: &str) -> Option<String> {
        let has_route = [paths::CHECKOUTS, paths::BATCH].contains(&path);
        let nearest = has_route.then(|| self.members.nearest())?;
        nearest.filter(|nearest| nearest != leader)
    }

    /// Sends `command` to the leader, and returns the first of its response and that of `nearest`.
    ///
    /// The other exchange goes on in a task. Dropping it would close its connection, and the next call
    /// would pay for the handshakes. The witness also needs the position in the leader's response.
    pub(super) async fn race(
        &self,
        context: &CallContext,
        leader: &str,
        nearest: &str,
        mut command: http::Result<Request<RequestBody>>,
        limit: Duration,
    ) -> Attempt {
        // Two attempts of one checkout have different outcomes, so its cart cannot name them.
        let id = Uuid::new_v4().to_string();
        let mut path = String::new();
        if let (Ok(command), Ok(value)) = (&mut command, HeaderValue::try_from(&id)) {
            command.headers_mut().insert(ATTEMPT_HEADER, value);
            path = format!("{}/{id}", command.uri().path());
        }
        let client = self.clone();
        let leader = leader.to_owned();
        let mut by_leader =
            Box::pin(async move { client.attempt(&leader, command, true, limit).await });
        if let Ok(attempt) = timeout(ASK_AFTER, &mut by_leader).await {
            return attempt;
        }
        let Some(mut early) = self.ask_early(context, nearest, &path) else {
            return by_leader.await;
        };
        tokio::select! {
            biased;
            attempt = &mut by_leader => {
                // After a refusal, the nearest node would wait for an entry that never comes.
                if !matches!(attempt, Attempt::Answered(StatusCode::OK, _)) {
                    early.abort();
                }
                attempt
            }
            Ok(Some(body)) = &mut early => {
                tokio::spawn(by_leader);
                Attempt::Answered(StatusCode::OK, body)
            }
        }
    }

    fn ask_early(
        &self,
        context: &CallContext,
        nearest: &str,
        path: &str,
    ) -> Option<JoinHandle<Option<Bytes>>> {
        let permit = self.early_requests.clone().try_acquire_owned().ok()?;
        let request = request(context, nearest, path, None).ok()?;
        let http = self.http.clone();
        let exchange = async move {
            let _permit = permit;
            let (head, body) = http.send(request).await.ok()?.into_parts();
            let body = Limited::new(body, MAX_ANSWER_BYTES).collect().await.ok()?;
            (head.status == StatusCode::OK).then(|| body.to_bytes())
        };
        Some(tokio::spawn(async {
            timeout(ATTEMPT_TIMEOUT, exchange).await.ok()?
        }))
    }
}
