//! The routes for assistants: the shop's profile, and the Universal Commerce Protocol over REST and
//! MCP. They open no new way to stock or money, because the buyer pays on the shop's pages.

mod carts;
mod catalog;
mod feed;
mod identity;
mod products;

use std::sync::Arc;

use axum::{
    Json, Router,
    extract::{Path, Request, State},
    response::{IntoResponse, Response},
    routing::{MethodFilter, get, on, post},
};
use http::{HeaderMap, HeaderValue, StatusCode, header, request::Parts};
use orders_api::Assistants as Settings;
use serde_json::Value;
use storefront_edge_gateway::take_body;
use storefront_edge_pages::{Shop, shop_url};
use storefront_service::{Context, MAX_JSON_BODY_BYTES};
use storefront_types::{CallContext, Problem, ProblemType};
use ucp::{
    Agent, Call, Failure, Message, Operation, Reply,
    mcp::{self, Step},
    paths,
};

use identity::Caller;

const AGENT_HEADER: &str = "ucp-agent";

/// The protocol demands at least a minute.
const PROFILE_CACHE: &str = "public, max-age=300";

pub fn routes() -> Router<Shop> {
    let mut routes = Router::new()
        .route(paths::PROFILE, get(profile))
        .route(paths::MCP, post(over_mcp))
        .route(orders_api::paths::GOOGLE_FEED, get(feed::google));
    for operation in Operation::ALL {
        let (method, path) = operation.route();
        let Ok(method) = MethodFilter::try_from(method) else {
            continue;
        };
        let handler = move |State(shop): State<Shop>,
                            Context(context): Context,
                            id: Option<Path<String>>,
                            request: Request| async move {
            let id = id.map(|Path(id)| id).unwrap_or_default();
            let home = shop_url(&shop, request.headers());
            let outcome = over_rest(&shop, &context, operation, id, request).await;
            Transport::Rest.respond(outcome, &home)
        };
        routes = routes.route(&format!("{}{path}", paths::REST), on(method, handler));
    }
    routes
}

/// How a platform expects its responses.
#[derive(Clone, Debug)]
pub enum Transport {
    Rest,
    /// With the id of the request.
    Mcp(Value),
}

fn private(reply: Reply) -> Response {
    let headers = [(header::CACHE_CONTROL, "private, no-store")];
    (reply.status, headers, Json(reply.body)).into_response()
}

impl Transport {
    /// `None` for the paths of other clients.
    pub fn at(path: &str) -> Option<Self> {
        match path {
            paths::MCP => Some(Self::Mcp(Value::Null)),
            _ => path.starts_with(paths::REST).then_some(Self::Rest),
        }
    }

    fn respond(&self, outcome: Result<Reply, Failure>, home: &str) -> Response {
        let wait = outcome.as_ref().err().and_then(Failure::retry_after_s);
        let mut response = private(match self {
            Self::Mcp(id) => mcp::outcome(id, &outcome, home),
            Self::Rest => outcome.unwrap_or_else(|failure| Reply {
                status: failure.kind().1,
                body: failure.body(home),
            }),
        });
        let wait = wait.map(|seconds| (header::RETRY_AFTER, HeaderValue::from(seconds)));
        response.headers_mut().extend(wait);
        response
    }

    /// Writes a problem document as the protocol's error. Unknown paths and exceeded limits never
    /// reach the handlers.
    pub async fn translate(&self, response: Response, home: &str) -> Response {
        let kind = response.headers().get(header::CONTENT_TYPE);
        if kind.is_none_or(|kind| kind != "application/problem+json") {
            return response;
        }
        let (mut head, body) = response.into_parts();
        let body = axum::body::to_bytes(body, MAX_JSON_BODY_BYTES).await;
        let problem = serde_json::from_slice(&body.unwrap_or_default());
        let mut problem = problem.unwrap_or_else(|_| Problem::new(ProblemType::Internal));
        let wait = head.headers.get(header::RETRY_AFTER);
        if let Some(seconds) = wait.and_then(|wait| wait.to_str().ok()?.parse().ok()) {
            problem = problem.retry_after(std::time::Duration::from_secs(seconds));
        }
        let (own, body) = self.respond(Err(problem.into()), home).into_parts();
        head.status = own.status;
        head.headers.remove(header::CONTENT_LENGTH);
        head.headers.extend(own.headers);
        Response::from_parts(head, body)
    }
}

/// Fails unless the merchant has switched the protocol on.
async fn settings(shop: &Shop, context: &CallContext) -> Result<Arc<Settings>, Failure> {
    let settings = shop.assistant_settings(context).await?;
    if !settings.is_on {
        let detail = "This shop does not sell through assistants. The buyer can use its pages.";
        return Err(Problem::new(ProblemType::NotFound).detail(detail).into());
    }
    Ok(settings)
}

async fn profile(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    let home = shop_url(&shop, &headers);
    if let Err(failure) = settings(&shop, &context).await {
        return Transport::Rest.respond(Err(failure), &home);
    }
    let rest = format!("{home}{}", paths::REST);
    let profile = ucp::shop_profile(&rest, &format!("{home}{}", paths::MCP));
    ([(header::CACHE_CONTROL, PROFILE_CACHE)], Json(profile)).into_response()
}

fn agent_header(request: &Parts) -> Option<&[u8]> {
    request.headers.get(AGENT_HEADER).map(HeaderValue::as_bytes)
}

fn idempotency_key(request: &Parts) -> Option<String> {
    let key = request.headers.get("idempotency-key")?;
    Some(String::from_utf8_lossy(key.as_bytes()).into_owned())
}

async fn over_rest(
    shop: &Shop,
    context: &CallContext,
    operation: Operation,
    id: String,
    request: Request,
) -> Result<Reply, Failure> {
    let (request, bytes) = take_body(request).await?;
    let settings = settings(shop, context).await?;
    let agent = Agent::parse(agent_header(&request))?;
    let body = match bytes.is_empty() {
        true => Value::Null,
        false => serde_json::from_slice(&bytes)
            .map_err(|error| Failure::InvalidRequest(format!("Send JSON: {error}")))?,
    };
    let call = Call {
        operation,
        agent,
        id,
        idempotency_key: idempotency_key(&request),
        body,
    };
    run(shop, context, settings, call, (&request, &bytes)).await
}

async fn over_mcp(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let home = shop_url(&shop, request.headers());
    let read = async {
        let (request, bytes) = take_body(request).await?;
        Ok::<_, Failure>((request, bytes, settings(&shop, &context).await?))
    };
    let (request, bytes, settings) = match read.await {
        Ok(read) => read,
        Err(failure) => return Transport::Mcp(Value::Null).respond(Err(failure), &home),
    };
    let (id, call) = match mcp::read(&bytes, agent_header(&request), &shop.pages.site.name()) {
        Step::Accept => return StatusCode::ACCEPTED.into_response(),
        Step::Respond(reply) => return private(reply),
        Step::Run(id, call) => (id, call),
    };
    let outcome = match call {
        Ok(mut call) => {
            call.idempotency_key = call.idempotency_key.or_else(|| idempotency_key(&request));
            run(&shop, &context, settings, call, (&request, &bytes)).await
        }
        Err(failure) => Err(failure),
    };
    Transport::Mcp(id).respond(outcome, &home)
}

/// `sent` is the request as it came, because its signature covers these bytes.
async fn run(
    shop: &Shop,
    context: &CallContext,
    settings: Arc<Settings>,
    mut call: Call,
    sent: (&Parts, &[u8]),
) -> Result<Reply, Failure> {
    call.idempotency_key = call.idempotency_key.filter(|key| !key.is_empty());
    let outcome = async {
        let Some(caller) = Caller::identify(shop, context, settings, &call, sent).await? else {
            let name = call.operation.capability().name();
            let why = format!(
                "The platform's profile lacks {name} in version {}.",
                ucp::VERSION
            );
            let messages = [Message::unrecoverable("capabilities_incompatible", why)];
            let home = shop_url(shop, &sent.0.headers);
            return Ok(Reply::ok(
                ucp::Capabilities::default().error(&messages, &home),
            ));
        };
        match call.operation {
            Operation::Search => catalog::search(&caller, &call).await,
            Operation::Lookup => catalog::lookup(&caller, &call).await,
            Operation::Product => catalog::product(&caller, &call).await,
            Operation::Session(kind, action) => carts::run(&caller, &call, kind, action).await,
        }
    };
    let outcome: Result<Reply, Failure> = outcome.await;
    let code = outcome.as_ref().map_or_else(|why| why.kind().0, |_| "ok");
    let operation = call.operation.tool();
    metrics::counter!("edge_assistant_requests_total", "operation" => operation, "outcome" => code)
        .increment(1);
    outcome
}
