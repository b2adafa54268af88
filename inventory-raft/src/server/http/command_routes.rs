//! Turns the requests for commands into commands of the ledger, and runs them.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::Response,
};
use http::{HeaderMap, StatusCode};
use inventory_api::{
    AcknowledgeRequest, AdjustRequest, BatchRequest, BatchResponse, CommandRequest, CorrectRequest,
    CountRequest, ExtendRequest, InAdvanceRequest, LineRequest, MAX_BATCH_COMMANDS, MAX_LINES,
    MAX_TTL_MS, MIN_TTL_MS, MoveRequest, Outcome, PREFER_HEADER, PurchaseRequest, ReceiveRequest,
    Refusal, ReservationCommand, ReserveRequest, parse_preference,
};
use storefront_service::{JsonText, ProblemResponse, StrictJson, parse_json};
use storefront_types::{LocationId, Problem, ProblemType, ReservationId};
use tokio::sync::Semaphore;
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

use super::{api::Api, convert, early_answer, error};
use crate::{
    ledger::{Command, Line},
    raft::{Decided, View},
    storage::limits::{MAX_BATCH_BODY_BYTES, MAX_COMMAND_BODY_BYTES},
};

type Body<T> = StrictJson<T, MAX_COMMAND_BODY_BYTES>;
type Parsed<T> = Result<T, ProblemResponse>;
type Answer = Result<Response, ProblemResponse>;

macro_rules! own_routes {
    ($($route:ident: $name:ident($request:ident) at $constant:ident = $path:literal,)*) => {
        OpenApiRouter::new()$(.routes(routes!($route)))*
    };
}

pub(super) fn routes() -> OpenApiRouter<Arc<Api>> {
    inventory_api::for_all_commands!(own_routes)
        .routes(routes!(extend))
        .routes(routes!(acknowledge))
        .routes(routes!(batch))
        .routes(routes!(batch_attempt))
}

async fn run(api: &Api, status: StatusCode, request: CommandRequest) -> Answer {
    Ok(api.run_command(status, command(request)?).await)
}

/// The locations that a request prefers.
struct Preference(Option<Vec<LocationId>>);

impl Preference {
    fn of(headers: &HeaderMap) -> Self {
        let header = headers
            .get(PREFER_HEADER)
            .and_then(|value| value.to_str().ok());
        Self(header.and_then(parse_preference))
    }

    fn apply(&self, command: Command) -> Command {
        match &self.0 {
            Some(preferred) => command.preferring(preferred),
            None => command,
        }
    }
}

/// Runs a reservation or a purchase.
pub(super) async fn sell(api: &Api, headers: &HeaderMap, request: CommandRequest) -> Answer {
    let command = Preference::of(headers).apply(command(request)?);
    Ok(api.run_command(StatusCode::CREATED, command).await)
}

pub(super) fn invalid(name: &str, reason: String) -> ProblemResponse {
    let detail = format!("{name}: {reason}");
    Problem::new(ProblemType::InvalidRequest)
        .detail(detail)
        .invalid_param(name, reason)
        .into()
}

pub(super) fn lines(lines: Vec<LineRequest>) -> Parsed<Vec<Line>> {
    if lines.is_empty() || lines.len() > MAX_LINES {
        return Err(invalid(
            "lines",
            format!(
                "must have between 1 and {MAX_LINES} lines, but has {}",
                lines.len()
            ),
        ));
    }
    let line = |line: LineRequest| Line {
        sku: line.sku,
        quantity: line.quantity,
        locations: line.locations,
        may_split: line.may_split,
    };
    if let Some(at) = lines
        .iter()
        .position(|line| line.locations.len() > MAX_LINES)
    {
        return Err(invalid(
            &format!("lines[{at}].locations"),
            format!("must have at most {MAX_LINES} locations"),
        ));
    }
    Ok(lines.into_iter().map(line).collect())
}

pub(super) fn ttl(ttl_ms: u64) -> Parsed<u64> {
    match (MIN_TTL_MS..=MAX_TTL_MS).contains(&ttl_ms) {
        true => Ok(ttl_ms),
        false => Err(invalid(
            "ttl_ms",
            format!("must be between {MIN_TTL_MS} and {MAX_TTL_MS}"),
        )),
    }
}

/// Checks a request, and converts it to the form that the log stores.
pub(super) fn command(request: CommandRequest) -> Parsed<Command> {
    Ok(match request {
        CommandRequest::Reserve(of) => Command::Reserve {
            id: of.id,
            lines: lines(of.lines)?,
            ttl_ms: ttl(of.ttl_ms)?,
            memo: of.memo.map(|memo| memo.0),
        },
        CommandRequest::Purchase(of) => Command::Purchase {
            id: of.id,
            lines: lines(of.lines)?,
            memo: of.memo.map(|memo| memo.0),
        },
        CommandRequest::Confirm(of) => Command::Confirm { id: of.id },
        CommandRequest::Release(of) => Command::Release { id: of.id },
        CommandRequest::Receive(of) => Command::Receive {
            id: of.id,
            sku: of.sku,
            location: of.location,
            quantity: of.quantity,
        },
        CommandRequest::Adjust(of) if of.quantity == 0 => {
            return Err(invalid("quantity", "must not be 0".to_owned()));
        }
        CommandRequest::Adjust(of) => Command::Adjust {
            id: of.id,
            sku: of.sku,
            location: of.location,
            delta: of.quantity,
        },
        CommandRequest::Move(of) => Command::Move {
            id: of.id,
            sku: of.sku,
            from: of.location,
            to: of.to,
            quantity: of.quantity,
        },
        CommandRequest::InAdvance(of) => Command::InAdvance {
            id: of.id,
            sku: of.sku,
            location: of.location,
            units: of.units,
        },
        CommandRequest::Correct(of) => Command::Correct {
            id: of.id,
            sku: of.sku,
            location: of.location,
            correction: of.correction,
        },
        CommandRequest::Count(of) => Command::Count {
            id: of.id,
            sku: of.sku,
            location: of.location,
            expected: of.expected,
            on_hand: of.on_hand,
        },
    })
}

/// Reserves stock for a limited time: all lines, or none.
#[utoipa::path(post, path = inventory_api::paths::RESERVATIONS, request_body = ReserveRequest,
    responses((status = 201, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn reserve(
    State(api): State<Arc<Api>>,
    headers: HeaderMap,
    StrictJson(body): Body<ReserveRequest>,
) -> Answer {
    sell(&api, &headers, CommandRequest::Reserve(body)).await
}

/// Reserves and confirms stock in one command.
#[utoipa::path(post, path = inventory_api::paths::PURCHASES, request_body = PurchaseRequest,
    responses((status = 201, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn purchase(
    State(api): State<Arc<Api>>,
    headers: HeaderMap,
    StrictJson(body): Body<PurchaseRequest>,
) -> Answer {
    sell(&api, &headers, CommandRequest::Purchase(body)).await
}

/// Confirms a reservation, so that it no longer expires.
#[utoipa::path(post, path = inventory_api::paths::CONFIRM, params(("id" = ReservationId, Path)),
    responses((status = 200, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn confirm(State(api): State<Arc<Api>>, id: ReservationPath) -> Answer {
    run(
        &api,
        StatusCode::OK,
        CommandRequest::Confirm(ReservationCommand { id: id.0 }),
    )
    .await
}

/// Releases a reservation.
#[utoipa::path(post, path = inventory_api::paths::RELEASE, params(("id" = ReservationId, Path)),
    responses((status = 200, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn release(State(api): State<Arc<Api>>, id: ReservationPath) -> Answer {
    run(
        &api,
        StatusCode::OK,
        CommandRequest::Release(ReservationCommand { id: id.0 }),
    )
    .await
}

/// Extends a reservation. The new time to live begins now.
#[utoipa::path(post, path = inventory_api::paths::EXTEND, params(("id" = ReservationId, Path)), request_body = ExtendRequest,
    responses((status = 200, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn extend(
    State(api): State<Arc<Api>>,
    id: ReservationPath,
    StrictJson(body): Body<ExtendRequest>,
) -> Answer {
    let command = Command::Extend {
        id: id.0,
        ttl_ms: ttl(body.ttl_ms)?,
    };
    Ok(api.run_command(StatusCode::OK, command).await)
}

/// Removes the memos of confirmed reservations, because the caller has saved them. Ignores other
/// ids.
#[utoipa::path(post, path = inventory_api::paths::ACKNOWLEDGE, request_body = AcknowledgeRequest,
    responses((status = 200, body = Outcome)))]
async fn acknowledge(
    State(api): State<Arc<Api>>,
    StrictJson(body): Body<AcknowledgeRequest>,
) -> Answer {
    if body.ids.len() > MAX_BATCH_COMMANDS {
        return Err(too_many("ids"));
    }
    let ids = body.ids;
    let command = match api.keep_memos_ms {
        0 => Command::Acknowledge { ids },
        keep_ms => Command::AcknowledgeAndKeep { ids, keep_ms },
    };
    Ok(api.run_command(StatusCode::OK, command).await)
}

/// Adds received units to a location.
#[utoipa::path(post, path = inventory_api::paths::RECEIVE, request_body = ReceiveRequest,
    responses((status = 200, body = Outcome), (status = 422, body = Problem)))]
async fn receive(State(api): State<Arc<Api>>, StrictJson(body): Body<ReceiveRequest>) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::Receive(body)).await
}

/// Adds or removes units after a count.
#[utoipa::path(post, path = inventory_api::paths::ADJUST, request_body = AdjustRequest,
    responses((status = 200, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn adjust(State(api): State<Arc<Api>>, StrictJson(body): Body<AdjustRequest>) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::Adjust(body)).await
}

/// Moves units to another location.
#[utoipa::path(post, path = inventory_api::paths::MOVE, request_body = MoveRequest,
    responses((status = 200, body = Outcome), (status = 409, body = Refusal), (status = 404, body = Refusal)))]
async fn move_units(State(api): State<Arc<Api>>, StrictJson(body): Body<MoveRequest>) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::Move(body)).await
}

/// Sets the units of a location after a count.
#[utoipa::path(post, path = inventory_api::paths::COUNT, request_body = CountRequest,
    responses((status = 200, body = Outcome), (status = 409, body = Refusal)))]
async fn count(State(api): State<Arc<Api>>, StrictJson(body): Body<CountRequest>) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::Count(body)).await
}

/// Sets how many units the shop may sell before it has them. Received units first serve the orders
/// that were sold in advance.
#[utoipa::path(post, path = inventory_api::paths::IN_ADVANCE, request_body = InAdvanceRequest,
    responses((status = 200, body = Outcome), (status = 422, body = Problem)))]
async fn in_advance(
    State(api): State<Arc<Api>>,
    StrictJson(body): Body<InAdvanceRequest>,
) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::InAdvance(body)).await
}

/// Corrects the units of a location, and remembers the reserved and sold units that are missing.
#[utoipa::path(post, path = inventory_api::paths::CORRECT, request_body = CorrectRequest,
    responses((status = 200, body = Outcome), (status = 409, body = Refusal)))]
async fn correct(State(api): State<Arc<Api>>, StrictJson(body): Body<CorrectRequest>) -> Answer {
    run(&api, StatusCode::OK, CommandRequest::Correct(body)).await
}

/// Runs many commands in order. Each has its own outcome.
#[utoipa::path(post, path = inventory_api::paths::BATCH, request_body = BatchRequest,
    params(("Inventory-Attempt" = Option<Uuid>, Header, description = "A new random id, to ask a nearer node for the response")),
    responses((status = 200, body = BatchResponse)))]
async fn batch(
    State(api): State<Arc<Api>>,
    headers: HeaderMap,
    JsonText(text): JsonText<MAX_BATCH_BODY_BYTES>,
) -> Answer {
    run_batch(text, &api, &headers, false).await
}

/// Waits up to 4 s until this node applies the batch with this `Inventory-Attempt`, and responds as the
/// leader does. A `404` says nothing about the batch.
#[utoipa::path(get, path = inventory_api::paths::BATCH_ATTEMPT, params(("attempt" = Uuid, Path)),
    responses((status = 200, body = BatchResponse), (status = 404, body = Problem)))]
async fn batch_attempt(State(api): State<Arc<Api>>, Path(attempt): Path<String>) -> Answer {
    let decided = early_answer::decided(&api, &attempt).await?;
    Ok(batch_response(decided, api.node.view()).await)
}

/// The same for `orders reconcile`, which sells lost orders again before anybody else may buy.
pub(super) async fn reconcile_batch(
    State(api): State<Arc<Api>>,
    JsonText(text): JsonText<MAX_BATCH_BODY_BYTES>,
) -> Answer {
    run_batch(text, &api, &HeaderMap::new(), true).await
}

async fn run_batch(text: bytes::Bytes, api: &Api, headers: &HeaderMap, reconciles: bool) -> Answer {
    let preference = Preference::of(headers);
    let attempt = early_answer::attempt_of(headers);
    // The JSON of a batch takes milliseconds. Meanwhile, this thread could answer no peer.
    let (ids, commands) = on_other_thread(move || commands_of(&text, &preference)).await?;
    let view = api.node.view();
    let submitted = match reconciles {
        true => api.submit_even_if_restored(commands, attempt, &view).await,
        false => api.submit(commands, attempt, &view).await,
    };
    Ok(match submitted {
        Ok(outcomes) => batch_response(ids.into_iter().zip(outcomes).collect(), view).await,
        Err(refusal) => refusal,
    })
}

async fn batch_response(decided: Decided, view: Arc<View>) -> Response {
    on_other_thread(move || {
        let outcomes = decided.into_iter();
        let outcomes = outcomes.map(|(id, outcome)| convert::outcome(id, outcome));
        let outcomes = outcomes.collect();
        error::found(BatchResponse { outcomes }, &view)
    })
    .await
}

/// Batches whose JSON is read or written at the same time. More would take memory, and processor
/// time from Raft.
static CONVERSIONS: Semaphore = Semaphore::const_new(4);

async fn on_other_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let permit = CONVERSIONS.acquire().await;
    // The permit ends when the caller has the result. Otherwise, results would pile up.
    match tokio::task::spawn_blocking(move || (work(), permit)).await {
        Ok((result, _permit)) => result,
        Err(error) => std::panic::resume_unwind(error.into_panic()),
    }
}

fn commands_of(
    text: &[u8],
    preference: &Preference,
) -> Result<(Vec<Uuid>, Vec<Command>), ProblemResponse> {
    let BatchRequest { commands } = parse_json(text)?;
    if commands.is_empty() || commands.len() > MAX_BATCH_COMMANDS {
        return Err(too_many("commands"));
    }
    let with_id = |request| {
        let command = preference.apply(command(request)?);
        Ok((command.id().unwrap_or_default(), command))
    };
    commands.into_iter().map(with_id).collect()
}

fn too_many(name: &str) -> ProblemResponse {
    invalid(
        name,
        format!("must have between 1 and {MAX_BATCH_COMMANDS} items"),
    )
}

/// The id in the path.
pub(super) struct ReservationPath(pub(super) ReservationId);

impl<S: Send + Sync> axum::extract::FromRequestParts<S> for ReservationPath {
    type Rejection = ProblemResponse;

    async fn from_request_parts(
        parts: &mut http::request::Parts,
        state: &S,
    ) -> Result<Self, Self::Rejection> {
        let text = Path::<String>::from_request_parts(parts, state)
            .await
            .map(|Path(text)| text)
            .unwrap_or_default();
        text.parse()
            .map(Self)
            .map_err(|_| invalid("id", "must be a UUID".to_owned()))
    }
}
