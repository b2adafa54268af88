//! An HTTP client that follows the leader.
//!
//! Every command has an id, and the inventory executes each id once. So the client can repeat a
//! command until the deadline.

mod admin;
mod call;
mod checkouts;
mod early_answer;
mod open;
mod recovery;
mod stream_age;
mod view;
mod witness;

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt};
use http::{HeaderName, HeaderValue, Method, Request, header::CONTENT_TYPE};
use http_body_util::BodyExt;
use storefront_tls::{
    Connector, ExpectedPeer, HttpClient, RequestBody, RequestError, Tls, TlsError, TlsPaths,
    keep_resolved,
};
use storefront_types::{CallContext, Page, Problem, ProblemType, ReservationId, Sku};
use tokio::{sync::Semaphore, time::timeout};

use crate::{
    AcknowledgeRequest, AdjustRequest, BatchRequest, BatchResponse, ClusterView, Consistency,
    ExtendRequest, LedgerPage, MoveRequest, MovementsRequest, Outcome, PurchaseRequest,
    ReceiveRequest, Reservation, ReservationState, ReserveRequest, Shelves, ShelvesRequest,
    SkuMovement, Stock, StockChange, StockPage, paths,
};
pub use admin::{AdminClient, AdminError};
use stream_age::StreamAge;
use view::Members;
use witness::Witness;

/// Deadline for all attempts of one call. It is enough for several elections.
pub const DEFAULT_DEADLINE: Duration = Duration::from_secs(5);

/// Time limit for the head of the response to a change stream.
const STREAM_START: Duration = Duration::from_secs(5);

/// Maximum length of a line in the change stream. Nodes send lines below 500 bytes.
const MAX_LINE_BYTES: usize = 64 * 1024;

/// A failed call. Each variant says what the caller can do next.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The inventory certainly did not execute the call. Try it later.
    #[error("no inventory leader accepted the call within {waited:?}")]
    NotExecuted { waited: Duration },
    /// The inventory certainly did not execute the call, because the certificates are wrong.
    #[error("the inventory and this client do not trust each other: {reason}")]
    Untrusted { reason: String },
    /// The inventory certainly did not execute the call. An operator must upgrade it.
    #[error(
        "an inventory node is too old for this version, or is down; upgrade all nodes, as docs/operate/upgrades.md describes"
    )]
    Outdated,
    /// The inventory may have executed the call. Repeat it with the same id.
    #[error("the outcome is still unknown after {waited:?}")]
    OutcomeUnknown { waited: Duration },
    /// The request is invalid, so do not repeat it.
    #[error("the inventory refused the request: {}", .0.detail.as_deref().unwrap_or(&.0.title))]
    Refused(Box<Problem>),
}

/// Clones share their connections and the known leader.
#[derive(Clone, Debug)]
pub struct InventoryClient {
    http: HttpClient,
    members: Arc<Members>,
    deadline: Duration,
    witness: Option<Arc<Witness>>,
    /// One permit for each open request for an early answer.
    early_requests: Arc<Semaphore>,
}

type Called<T> = Result<T, ClientError>;

impl InventoryClient {
    /// A client without TLS. `addresses` needs at least one `host:port`.
    pub fn new(addresses: Vec<String>) -> Self {
        keep_resolved(&addresses);
        let http = HttpClient::new(Connector::plaintext());
        Self {
            http,
            members: Arc::new(Members::new(addresses)),
            deadline: DEFAULT_DEADLINE,
            witness: None,
            early_requests: Arc::new(Semaphore::new(early_answer::MAX_REQUESTS)),
        }
    }

    /// Loads the certificates and connects with them, or uses plaintext without certificates.
    pub fn connect(
        addresses: Vec<String>,
        certificates: Option<TlsPaths>,
    ) -> Result<Self, TlsError> {
        let tls = certificates.map(Tls::open).transpose()?;
        Ok(Self::new(addresses).with_tls(tls.as_ref()))
    }

    /// Uses TLS with this identity, and trusts only nodes of the same cluster. Without an identity,
    /// uses plaintext. Call it before the first request.
    #[must_use]
    pub fn with_tls(self, tls: Option<&Tls>) -> Self {
        Self {
            http: HttpClient::new(Connector::of(tls, ExpectedPeer::AnyNode)),
            ..self
        }
    }

    /// Makes a client with another deadline.
    #[must_use]
    pub fn with_deadline(self, deadline: Duration) -> Self {
        Self { deadline, ..self }
    }

    pub async fn reserve(
        &self,
        context: &CallContext,
        request: &ReserveRequest,
    ) -> Called<Outcome> {
        self.command(context, paths::RESERVATIONS, request).await
    }

    pub async fn purchase(
        &self,
        context: &CallContext,
        request: &PurchaseRequest,
    ) -> Called<Outcome> {
        self.command(context, paths::PURCHASES, request).await
    }

    pub async fn confirm(&self, context: &CallContext, id: ReservationId) -> Called<Outcome> {
        self.command(context, &at(paths::CONFIRM, id), &()).await
    }

    pub async fn release(&self, context: &CallContext, id: ReservationId) -> Called<Outcome> {
        self.command(context, &at(paths::RELEASE, id), &()).await
    }

    pub async fn extend(
        &self,
        context: &CallContext,
        id: ReservationId,
        request: &ExtendRequest,
    ) -> Called<Outcome> {
        self.command(context, &at(paths::EXTEND, id), request).await
    }

    pub async fn acknowledge(
        &self,
        context: &CallContext,
        ids: Vec<ReservationId>,
    ) -> Called<Outcome> {
        self.command(context, paths::ACKNOWLEDGE, &AcknowledgeRequest { ids })
            .await
    }

    pub async fn receive(
        &self,
        context: &CallContext,
        request: &ReceiveRequest,
    ) -> Called<Outcome> {
        self.command(context, paths::RECEIVE, request).await
    }

    pub async fn adjust(&self, context: &CallContext, request: &AdjustRequest) -> Called<Outcome> {
        self.command(context, paths::ADJUST, request).await
    }

    pub async fn move_units(
        &self,
        context: &CallContext,
        request: &MoveRequest,
    ) -> Called<Outcome> {
        self.command(context, paths::MOVE, request).await
    }

    /// Sends many commands in one request. Returns one outcome for each.
    pub async fn batch(
        &self,
        context: &CallContext,
        request: &BatchRequest,
    ) -> Called<Vec<Outcome>> {
        self.may_sell().await?;
        let answered: BatchResponse = self.post(context, paths::BATCH, request).await?;
        Ok(answered.outcomes)
    }

    /// Returns `None` for an unknown SKU.
    pub async fn stock(
        &self,
        context: &CallContext,
        sku: &Sku,
        consistency: Consistency,
    ) -> Called<Option<Stock>> {
        let path = paths::STOCK.replace("{sku}", &encode(sku.as_str()));
        // Readers of many pages stay with their node, because another one may lag behind it.
        if consistency == Consistency::Local {
            self.return_to_first(context);
        }
        let query = match consistency {
            Consistency::Linearizable => "",
            Consistency::Local => "?consistency=local",
        };
        self.find(
            context,
            &format!("{path}{query}"),
            consistency == Consistency::Local,
        )
        .await
    }

    /// Reads up to [`crate::MAX_SHELVES`] SKUs from the leader.
    pub async fn shelves(&self, context: &CallContext, skus: &[Sku]) -> Called<Shelves> {
        let request = ShelvesRequest {
            skus: skus.to_vec(),
        };
        self.post(context, paths::SHELVES, &request).await
    }

    /// Reads many SKUs from any node, in the order of their names.
    pub async fn stock_page(
        &self,
        context: &CallContext,
        limit: u32,
        cursor: Option<&str>,
    ) -> Called<StockPage> {
        self.stock_page_of(context, limit, cursor, Consistency::Local)
            .await
    }

    /// Reads many SKUs, in the order of their names.
    pub async fn stock_page_of(
        &self,
        context: &CallContext,
        limit: u32,
        cursor: Option<&str>,
        consistency: Consistency,
    ) -> Called<StockPage> {
        let cursor = cursor
            .map(|cursor| format!("&cursor={}", encode(cursor)))
            .unwrap_or_default();
        let (any, how) = match consistency {
            Consistency::Linearizable => (false, "&consistency=linearizable"),
            Consistency::Local => (true, ""),
        };
        self.get(
            context,
            &format!("{}?limit={limit}{how}{cursor}", paths::STOCK_LIST),
            any,
        )
        .await
    }

    /// A page of the `last` movements of a SKU, or the page after `cursor`. Returns `None` for an
    /// unknown SKU.
    pub async fn ledger(
        &self,
        context: &CallContext,
        sku: &Sku,
        last: u64,
        limit: u32,
        cursor: Option<&str>,
    ) -> Called<Option<LedgerPage>> {
        let path = paths::LEDGER.replace("{sku}", &encode(sku.as_str()));
        let from = cursor.map_or_else(
            || format!("last={last}"),
            |cursor| format!("cursor={}", encode(cursor)),
        );
        self.find(context, &format!("{path}?limit={limit}&{from}"), false)
            .await
    }

    /// The next movements, by SKU and version, without evicted ones. Empty if there are no more.
    pub async fn movements(
        &self,
        context: &CallContext,
        request: &MovementsRequest,
    ) -> Called<Vec<SkuMovement>> {
        self.post(context, paths::MOVEMENTS, request).await
    }

    /// Returns `None` for an unknown or evicted reservation.
    pub async fn reservation(
        &self,
        context: &CallContext,
        id: ReservationId,
    ) -> Called<Option<Reservation>> {
        self.find(context, &at(paths::RESERVATION, id), false).await
    }

    /// Like [`Self::reservation`] for up to 50 ids, in one request. Leaves out the unknown ones.
    pub async fn look_up(
        &self,
        context: &CallContext,
        ids: &[ReservationId],
    ) -> Called<Vec<Reservation>> {
        let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
        let path = format!("{}?ids={}", paths::RESERVATION_LOOKUP, ids.join(","));
        self.get(context, &path, false).await
    }

    /// Reservations that were confirmed at least `older_than_ms` ago and are not acknowledged,
    /// oldest first.
    pub async fn unacknowledged(
        &self,
        context: &CallContext,
        older_than_ms: u64,
        limit: u32,
        cursor: Option<&str>,
    ) -> Called<Page<Reservation>> {
        let cursor = cursor
            .map(|cursor| format!("&cursor={}", encode(cursor)))
            .unwrap_or_default();
        let query = format!("?state=confirmed&older_than_ms={older_than_ms}&limit={limit}{cursor}");
        self.get(context, &format!("{}{query}", paths::RESERVATIONS), false)
            .await
    }

    /// Reservations in one state, by id, or oldest first if confirmed. A page can be empty even if
    /// `next_cursor` leads to another page.
    pub async fn reservations(
        &self,
        context: &CallContext,
        state: ReservationState,
        limit: u32,
        cursor: Option<&str>,
    ) -> Called<Page<Reservation>> {
        let cursor = cursor
            .map(|cursor| format!("&cursor={}", encode(cursor)))
            .unwrap_or_default();
        let state = serde_json::to_value(state)
            .ok()
            .and_then(|value| value.as_str().map(str::to_owned))
            .unwrap_or_default();
        self.get(
            context,
            &format!(
                "{}?state={state}&limit={limit}{cursor}",
                paths::RESERVATIONS
            ),
            false,
        )
        .await
    }

    /// All reservations without their memos, in the order of their ids. `limit` may be up to
    /// [`crate::MAX_WITHOUT_MEMOS`].
    pub async fn all_reservations(
        &self,
        context: &CallContext,
        limit: u32,
        cursor: Option<&str>,
    ) -> Called<Page<Reservation>> {
        let cursor = cursor
            .map(|cursor| format!("&cursor={}", encode(cursor)))
            .unwrap_or_default();
        self.get(
            context,
            &format!("{}?memos=false&limit={limit}{cursor}", paths::RESERVATIONS),
            false,
        )
        .await
    }

    /// The cluster, as any node sees it.
    pub async fn cluster(&self, context: &CallContext) -> Called<ClusterView> {
        let view: ClusterView = self.get(context, paths::CLUSTER, true).await?;
        self.members.learn(&view);
        Ok(view)
    }

    /// Uses another node for requests that every node answers.
    pub fn ask_another(&self) {
        self.members.rotate();
    }

    /// Stock changes after a token, from any node. If the stream ends, resume it with the last
    /// token. The `age_ms` of a heartbeat counts until the caller reads it.
    pub async fn changes(
        &self,
        context: &CallContext,
        after: Option<&str>,
    ) -> Called<impl Stream<Item = Result<StockChange, ClientError>> + Send + use<>> {
        let query = after
            .map(|token| format!("?after={token}"))
            .unwrap_or_default();
        let address = self.members.any();
        let request = request(
            context,
            &address,
            &format!("{}{query}", paths::CHANGES),
            None,
        );
        let lost = || ClientError::NotExecuted {
            waited: Duration::ZERO,
        };
        let answer = timeout(STREAM_START, self.http.send(request.map_err(|_| lost())?)).await;
        let answer = match answer {
            Ok(Ok(answer)) if answer.status().is_success() => answer,
            failed => {
                self.members.rotate();
                let untrusted = |reason| ClientError::Untrusted { reason };
                return Err(if let Ok(Err(RequestError::Untrusted(reason))) = failed {
                    untrusted(reason)
                } else {
                    lost()
                });
            }
        };
        let bytes = answer
            .into_body()
            .into_data_stream()
            .map_err(std::io::Error::other);
        let lines = tokio_util::io::StreamReader::new(bytes);
        let codec = tokio_util::codec::LinesCodec::new_with_max_length(MAX_LINE_BYTES);
        let mut age = StreamAge::new();
        Ok(
            tokio_util::codec::FramedRead::new(lines, codec).map(move |line| {
                let line = line.map_err(|_| lost())?;
                let mut change = serde_json::from_str(&line).map_err(|_| lost())?;
                age.update(&mut change);
                Ok(change)
            }),
        )
    }
}

fn request(
    context: &CallContext,
    address: &str,
    path: &str,
    body: Option<&Bytes>,
) -> http::Result<Request<RequestBody>> {
    let method = if body.is_some() {
        Method::POST
    } else {
        Method::GET
    };
    let mut request = Request::builder()
        .method(method)
        .uri(format!("http://{address}{path}"));
    for (name, value) in context.headers() {
        if let Ok(value) = HeaderValue::try_from(value) {
            request = request.header(HeaderName::from_static(name), value);
        }
    }
    if body.is_some() {
        request = request.header(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    request.body(body.cloned().unwrap_or_default().into())
}

fn at(path: &str, id: ReservationId) -> String {
    path.replace("{id}", &id.to_string())
}

/// Encodes a path segment or a query value (RFC 3986, section 2.3).
fn encode(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    text.bytes()
        .map(|byte| {
            if plain(byte) {
                char::from(byte).to_string()
            } else {
                format!("%{byte:02X}")
            }
        })
        .collect()
}

/// Returns true if the node certainly did not execute the call.
fn not_executed(problem: &Problem) -> bool {
    matches!(
        problem.kind(),
        Some(
            ProblemType::NotLeader
                | ProblemType::NoLeader
                | ProblemType::QueueFull
                | ProblemType::TooManyRequests
                | ProblemType::NoSpace
        )
    )
}
