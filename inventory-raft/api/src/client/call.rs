//! Repeats a call until its deadline.

use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::{StreamExt, stream::FuturesUnordered};
use http::{Request, StatusCode, header::HeaderMap};
use http_body_util::{BodyExt, Limited};
use serde::{Serialize, de::DeserializeOwned};
use storefront_tls::{RequestBody, RequestError};
use storefront_types::{CallContext, Problem};
use tokio::time::timeout;

use super::{
    Called, ClientError, InventoryClient, Witness, not_executed, request, view::LeaderView,
};
use crate::{ClusterView, LEADER_HEADER, Outcome, Refusal, TERM_HEADER, paths};

/// Time limit of one attempt. A node answers a proposal within 4 s.
pub(super) const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(4_500);

/// First and longest pause between two attempts. Each pause is twice as long as the one before.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const LONGEST_PAUSE: Duration = Duration::from_millis(160);

/// If a response takes longer, the call also searches for a new leader, because a frozen node keeps
/// its connections.
const SLOW: Duration = Duration::from_millis(500);

/// Pause between two questions to one node during the search.
const SEARCH_PAUSE: Duration = Duration::from_millis(50);

/// Time limit for one node's view of the cluster. A new connection to another continent takes half
/// a second.
const VIEW_TIMEOUT: Duration = Duration::from_secs(1);

/// Largest response: a page of 200 reservations with the largest memos (9 MB) and 256 lines each
/// (15 MB).
pub(super) const MAX_ANSWER_BYTES: usize = 64 * 1024 * 1024;

/// The result of one attempt.
pub(super) enum Attempt {
    Answered(StatusCode, Bytes),
    /// The node certainly did not execute the call. Another node may do it.
    NotExecuted,
    /// The node certainly did not execute the call. Another node or new certificates may help.
    Untrusted(String),
    /// The node may have executed the call.
    Unknown,
}

impl InventoryClient {
    pub(super) async fn command<B: Serialize>(
        &self,
        context: &CallContext,
        path: &str,
        body: &B,
    ) -> Called<Outcome> {
        let (status, bytes) = self
            .call(context, path, Some(&to_json(body)?), false)
            .await?;
        if status.is_success() {
            return parse(&bytes);
        }
        match serde_json::from_slice::<Refusal>(&bytes) {
            Ok(refusal) => Ok(refused(refusal)),
            Err(_) => Err(ClientError::Refused(Box::new(parse(&bytes)?))),
        }
    }

    pub(super) async fn post<B: Serialize, T: DeserializeOwned>(
        &self,
        context: &CallContext,
        path: &str,
        body: &B,
    ) -> Called<T> {
        let (status, bytes) = self
            .call(context, path, Some(&to_json(body)?), false)
            .await?;
        expect(status, &bytes)
    }

    /// Returns `None` for the status 404. With `any`, asks the nearest node.
    pub(super) async fn post_to_any<B: Serialize, T: DeserializeOwned>(
        &self,
        context: &CallContext,
        path: &str,
        body: &B,
        any: bool,
    ) -> Called<Option<T>> {
        match self.call(context, path, Some(&to_json(body)?), any).await? {
            (StatusCode::NOT_FOUND, _) => Ok(None),
            (status, bytes) => expect(status, &bytes).map(Some),
        }
    }

    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        context: &CallContext,
        path: &str,
        any: bool,
    ) -> Called<T> {
        let (status, bytes) = self.call(context, path, None, any).await?;
        expect(status, &bytes)
    }

    pub(super) async fn find<T: DeserializeOwned>(
        &self,
        context: &CallContext,
        path: &str,
        any: bool,
    ) -> Called<Option<T>> {
        let (status, bytes) = self.call(context, path, None, any).await?;
        if status == StatusCode::NOT_FOUND {
            Ok(None)
        } else {
            expect(status, &bytes).map(Some)
        }
    }

    /// Repeats the call until there is a response, or until the deadline.
    async fn call(
        &self,
        context: &CallContext,
        path: &str,
        body: Option<&Bytes>,
        any: bool,
    ) -> Called<(StatusCode, Bytes)> {
        let began = Instant::now();
        let mut pause = FIRST_PAUSE;
        let mut perhaps = false;
        // An attempt that the deadline cuts short would turn a certain refusal of a command into an
        // unknown outcome. So none starts in the last moments.
        let mut last_start = match body {
            Some(_) => self.deadline - (self.deadline / 10).min(SLOW),
            None => self.deadline,
        };
        let shows_position = body.is_some() || path == paths::admin::PLACEMENT;
        loop {
            let left = self.deadline.saturating_sub(began.elapsed());
            let limit = left.min(ATTEMPT_TIMEOUT);
            let leader = self.members.leader();
            let mut untrusted = None;
            let attempt = match &leader.address {
                _ if any => {
                    let address = self.members.any();
                    let request = request(context, &address, path, body);
                    self.attempt(&address, request, false, limit).await
                }
                None => {
                    let left = last_start.saturating_sub(began.elapsed());
                    if timeout(left, self.find_another_leader(context, &leader))
                        .await
                        .is_ok()
                    {
                        continue;
                    }
                    untrusted = self.members.untrusted();
                    Attempt::NotExecuted
                }
                Some(address) => {
                    let request = request(context, address, path, body);
                    let attempt = async {
                        match self.node_for_early_answer(address, path) {
                            Some(near) => self.race(context, address, &near, request, limit).await,
                            None => self.attempt(address, request, shows_position, limit).await,
                        }
                    };
                    tokio::select! {
                        attempt = attempt => attempt,
                        () = async {
                            tokio::time::sleep(SLOW).await;
                            self.find_another_leader(context, &leader).await;
                        } => Attempt::Unknown,
                    }
                }
            };
            match attempt {
                Attempt::Answered(status, bytes) => return Ok((status, bytes)),
                Attempt::NotExecuted => {}
                Attempt::Untrusted(reason) => untrusted = Some(reason),
                Attempt::Unknown => {
                    perhaps |= body.is_some();
                    last_start = self.deadline;
                }
            }
            if began.elapsed() + pause >= last_start {
                let waited = began.elapsed();
                return Err(match untrusted {
                    _ if perhaps => ClientError::OutcomeUnknown { waited },
                    Some(reason) => ClientError::Untrusted { reason },
                    None => ClientError::NotExecuted { waited },
                });
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    /// Asks one node for its view, with one attempt.
    pub async fn view_of(&self, context: &CallContext, address: &str) -> Option<ClusterView> {
        let request = request(context, address, paths::CLUSTER, None);
        match self.attempt(address, request, false, VIEW_TIMEOUT).await {
            Attempt::Answered(_, bytes) => serde_json::from_slice(&bytes).ok(),
            _ => None,
        }
    }

    /// Returns to the first node, which is the nearest one, once it knows a leader again. No call
    /// waits for that, because the node may be frozen.
    pub(super) fn return_to_first(&self, context: &CallContext) {
        let Some(first) = self.members.left_first(Instant::now()) else {
            return;
        };
        let client = self.clone();
        let context = context.clone();
        tokio::spawn(async move {
            let view = client.view_of(&context, &first).await;
            if view.is_some_and(|view| view.leader.is_some()) {
                client.members.use_first();
            }
        });
    }

    /// Waits for a leader other than `old`.
    async fn find_another_leader(&self, context: &CallContext, old: &LeaderView) {
        tokio::select! {
            biased;
            () = self.members.another_leader(old) => {}
            () = self.search(context) => {}
        }
    }

    /// Asks all nodes for the leader, and never returns. So a silent node delays nobody, and the
    /// connection to the next leader opens during its election. Only one call at a time searches,
    /// because many would slow down the election.
    async fn search(&self, context: &CallContext) {
        let _search = self.members.search.lock().await;
        let mut questions = FuturesUnordered::new();
        let mut asked = 0;
        loop {
            // An answer can name further nodes.
            for address in self.members.after(asked) {
                questions.push(self.ask_and_pause(context, address));
                asked += 1;
            }
            match questions.next().await {
                Some(address) => questions.push(self.ask_and_pause(context, address)),
                None => std::future::pending().await,
            }
        }
    }

    async fn ask_and_pause(&self, context: &CallContext, address: String) -> String {
        // A late answer still counts. Otherwise, the client would never find a leader that is
        // busy or far away, because each question would abandon its new connection.
        let question = self
            .clone()
            .ask_for_leader(context.clone(), address.clone());
        if timeout(VIEW_TIMEOUT, tokio::spawn(question)).await.is_err() {
            self.members.failed(&address);
        }
        tokio::time::sleep(SEARCH_PAUSE).await;
        address
    }

    async fn ask_for_leader(self, context: CallContext, address: String) {
        let Ok(request) = request(&context, &address, paths::CLUSTER, None) else {
            return self.members.failed(&address);
        };
        match timeout(ATTEMPT_TIMEOUT, self.exchange(&address, request, None)).await {
            Ok(Attempt::Answered(_, bytes)) => {
                if let Ok(view) = serde_json::from_slice::<ClusterView>(&bytes) {
                    let witness = self.witness.as_ref();
                    if witness.is_some_and(|witness| witness.has_seen(&view.cluster_id)) {
                        self.members.accept_earlier_term(&view, Instant::now());
                    }
                    self.members.learn(&view);
                }
            }
            Ok(Attempt::Untrusted(reason)) => self.members.note_untrusted(reason),
            Ok(Attempt::NotExecuted | Attempt::Unknown) | Err(_) => {}
        }
    }

    pub(super) async fn attempt(
        &self,
        address: &str,
        request: http::Result<Request<RequestBody>>,
        shows_position: bool,
        limit: Duration,
    ) -> Attempt {
        // Ignore an invalid address, because another one may be valid.
        let Ok(request) = request else {
            self.members.failed(address);
            return Attempt::NotExecuted;
        };
        let witness = self.witness.as_deref().filter(|_| shows_position);
        timeout(limit, self.exchange(address, request, witness))
            .await
            .unwrap_or_else(|_| {
                self.members.failed(address);
                Attempt::Unknown
            })
    }

    async fn exchange(
        &self,
        address: &str,
        mut request: Request<RequestBody>,
        witness: Option<&Witness>,
    ) -> Attempt {
        let shown = witness.map(|witness| witness.show(request.headers_mut()));
        let answer = match self.http.send(request).await {
            Ok(answer) => answer,
            Err(failed) => {
                self.members.failed(address);
                return match failed {
                    RequestError::Untrusted(reason) => {
                        Attempt::Untrusted(format!("{address}: {reason}"))
                    }
                    RequestError::NoConnection(_) => Attempt::NotExecuted,
                    RequestError::NoAnswer(_) => Attempt::Unknown,
                };
            }
        };
        let status = answer.status();
        self.take_hint(address, status, answer.headers());
        if let Some((witness, shown)) = witness.zip(shown) {
            witness.note(&shown, answer.headers());
        }
        let Ok(bytes) = Limited::new(answer.into_body(), MAX_ANSWER_BYTES)
            .collect()
            .await
        else {
            return Attempt::Unknown;
        };
        let bytes = bytes.to_bytes();
        match status.as_u16() {
            421 | 429 | 503 => {
                let problem = serde_json::from_slice::<Problem>(&bytes);
                if problem.is_ok_and(|problem| not_executed(&problem)) {
                    Attempt::NotExecuted
                } else {
                    Attempt::Unknown
                }
            }
            500.. => Attempt::Unknown,
            _ => Attempt::Answered(status, bytes),
        }
    }

    fn take_hint(&self, asked: &str, status: StatusCode, headers: &HeaderMap) {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
        if status == StatusCode::MISDIRECTED_REQUEST || status == StatusCode::SERVICE_UNAVAILABLE {
            self.members.failed(asked);
        }
        if let (Some(address), Some(term)) = (
            text(LEADER_HEADER),
            text(TERM_HEADER).and_then(|term| term.parse().ok()),
        ) {
            self.members.hint(term, address);
        }
    }
}

fn to_json<B: Serialize>(body: &B) -> Called<Bytes> {
    serde_json::to_vec(body)
        .map(Into::into)
        .map_err(|_| ClientError::NotExecuted {
            waited: Duration::ZERO,
        })
}

fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Called<T> {
    serde_json::from_slice(bytes).map_err(|_| ClientError::OutcomeUnknown {
        waited: Duration::ZERO,
    })
}

fn expect<T: DeserializeOwned>(status: StatusCode, bytes: &[u8]) -> Called<T> {
    if status.is_success() {
        parse(bytes)
    } else {
        Err(ClientError::Refused(Box::new(parse(bytes)?)))
    }
}

fn refused(refusal: Refusal) -> Outcome {
    let lines = refusal
        .problem
        .lines
        .into_iter()
        .filter_map(|line| serde_json::from_value(line).ok())
        .collect();
    Outcome {
        outcome: refusal.outcome,
        id: refusal.id,
        lines,
        expires_at: None,
        replayed: false,
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use serde_json::json;
    use storefront_types::{ProblemType, ReservationId};
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::{TcpListener, TcpStream},
    };
    use uuid::Uuid;

    use super::*;
    use crate::DEFAULT_DEADLINE;

    /// Answers like a leader on another continent that holds all sales.
    async fn refuse(mut connection: TcpStream) -> std::io::Result<()> {
        let mut request = [0; 4_096];
        let length = connection.read(&mut request).await?;
        let (status, body) = if request[..length].starts_with(b"GET") {
            let leader = json!({"id": 1, "address": connection.local_addr()?});
            let view = json!({
                "cluster_id": "shop", "node_id": 1, "state": "leader", "term": 1, "leader": leader,
                "members": [], "last_log_index": 1, "applied_index": 1,
            });
            (200, view)
        } else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            (503, json!(Problem::new(ProblemType::NoLeader)))
        };
        let response = format!("HTTP/1.1 {status} \r\nconnection: close\r\n\r\n{body}");
        connection.write_all(response.as_bytes()).await?;
        connection.shutdown().await?;
        connection.read_to_end(&mut Vec::new()).await.map(drop)
    }

    #[tokio::test]
    async fn a_command_that_is_refused_until_its_deadline_was_certainly_not_executed() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                tokio::spawn(refuse(connection));
            }
        });
        // The deadlines fall into each phase of a retry.
        let calls = (0..16).map(async |phase| {
            let deadline = DEFAULT_DEADLINE + phase * Duration::from_millis(15);
            let client = InventoryClient::new(vec![address.clone()]).with_deadline(deadline);
            let id = ReservationId::new(Uuid::nil());
            let result = client
                .confirm(&CallContext::background(Uuid::nil()), id)
                .await;
            assert_eq!(client.members.leader().term, 1);
            result
        });
        for result in join_all(calls).await {
            let is_certain = matches!(result, Err(ClientError::NotExecuted { .. }));
            assert!(is_certain, "{result:?}");
        }
    }
}
