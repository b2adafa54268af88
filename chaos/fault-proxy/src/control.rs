//! The program, and its control API: HTTP and JSON on the loopback interface. Requests need the
//! control token.

use std::{fs, net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context, ensure};
use axum::{
    Json, Router,
    extract::{Path, Request, State},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::{get, post, put},
};
use deploy_api::{
    MAX_LEASE,
    links::{Fault, Items, LinkSpec, Renewal},
};
use http::{StatusCode, header};
use storefront_service::{ProblemResponse, StrictJson};
use storefront_types::{Problem, ProblemType};
use subtle::ConstantTimeEq;
use tokio::net::TcpListener;

use crate::links::{Links, SetFaultError};

/// Enough for the names of 10,000 links with up to 80 bytes each.
const MAX_BODY_BYTES: usize = 1024 * 1024;

const MAX_ID_BYTES: usize = 200;

/// Forward the connections of a local topology, and inject network faults.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "fault-proxy", version)]
pub struct Args {
    /// JSON file with a list of links: name, from, to, listen, target, and base (the condition
    /// without faults)
    #[arg(long)]
    pub links: PathBuf,
    /// Address of the control API; a loopback address
    #[arg(long)]
    pub control: SocketAddr,
    /// Bearer token for the control API
    #[arg(long, env = "FAULT_PROXY_TOKEN", hide_env_values = true)]
    pub token: String,
}

/// Runs until `stop` resolves.
pub async fn run(
    args: Args,
    stop: impl Future<Output = ()> + Send + 'static,
) -> anyhow::Result<()> {
    ensure!(
        args.control.ip().is_loopback(),
        "--control must be a loopback address, not {}, because its clients can break connections",
        args.control
    );
    ensure!(
        !args.token.is_empty(),
        "the token is empty; set FAULT_PROXY_TOKEN"
    );
    let text =
        fs::read(&args.links).with_context(|| format!("cannot read {}", args.links.display()))?;
    let specs = serde_json::from_slice(&text)
        .with_context(|| format!("{} is not a valid list of links", args.links.display()))?;
    let links = Links::open(specs)?;
    let refused = || format!("cannot listen on {}; is the port taken?", args.control);
    let listener = TcpListener::bind(args.control)
        .await
        .with_context(refused)?;
    tracing::info!(control = %args.control, links = links.views().len(), "all links accept connections");
    // Do not drain the links on shutdown: database connections can stay open for hours.
    let served = axum::serve(listener, router(links, args.token)).into_future();
    tokio::select! {
        served = served => Ok(served?),
        () = stop => Ok(()),
    }
}

type Answer = Result<Response, ProblemResponse>;

fn router(links: Arc<Links>, token: String) -> Router {
    let token: Arc<str> = token.into();
    Router::new()
        .route("/v1/links", get(list_links).post(add_links))
        .route("/v1/faults", get(list_faults).delete(heal_all))
        .route("/v1/faults/{id}", put(set).delete(heal))
        .route("/v1/faults/{id}/renew", post(renew))
        .with_state(links)
        .layer(middleware::from_fn_with_state(token, admit))
        .route("/livez", get(|| async { "ok\n" }))
        .route("/readyz", get(|| async { "ok\n" }))
}

async fn admit(State(token): State<Arc<str>>, request: Request, next: Next) -> Response {
    let given = request
        .headers()
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    if given.is_some_and(|given| bool::from(given.as_bytes().ct_eq(token.as_bytes()))) {
        return next.run(request).await;
    }
    let detail = "wrong or missing token; send the topology's control token as `Authorization: Bearer TOKEN`";
    ProblemResponse(Problem::new(ProblemType::Forbidden).detail(detail)).into_response()
}

fn invalid(parameter: &str, reason: impl ToString) -> ProblemResponse {
    let reason = reason.to_string();
    ProblemResponse(
        Problem::new(ProblemType::InvalidRequest)
            .detail(reason.clone())
            .invalid_param(parameter, reason),
    )
}

fn check_lease(lease_ms: u64) -> Result<(), ProblemResponse> {
    let longest = MAX_LEASE.as_millis();
    if lease_ms > 0 && Duration::from_millis(lease_ms) <= MAX_LEASE {
        return Ok(());
    }
    Err(invalid(
        "lease_ms",
        format!("must be 1 to {longest}; renew the lease for a longer fault"),
    ))
}

fn unknown(id: &str) -> ProblemResponse {
    ProblemResponse(
        Problem::new(ProblemType::NotFound)
            .detail(format!("unknown fault {id:?}; its lease may have expired")),
    )
}

async fn list_links(State(links): State<Arc<Links>>) -> impl IntoResponse {
    Json(Items {
        items: links.views(),
    })
}

async fn add_links(
    State(links): State<Arc<Links>>,
    StrictJson(Items { items }): StrictJson<Items<LinkSpec>, MAX_BODY_BYTES>,
) -> Answer {
    let is_local =
        |link: &LinkSpec| link.listen.ip().is_loopback() && link.target.ip().is_loopback();
    if !items.iter().all(is_local) {
        return Err(invalid("items", "links must have loopback addresses"));
    }
    links.add(items).map_err(|error| invalid("items", error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn list_faults(State(links): State<Arc<Links>>) -> impl IntoResponse {
    Json(Items {
        items: links.faults(),
    })
}

async fn set(
    State(links): State<Arc<Links>>,
    Path(id): Path<String>,
    StrictJson(fault): StrictJson<Fault, MAX_BODY_BYTES>,
) -> Answer {
    check_lease(fault.lease_ms)?;
    fault
        .condition
        .check()
        .map_err(|error| invalid("condition", error))?;
    if id.len() > MAX_ID_BYTES {
        return Err(invalid("id", format!("at most {MAX_ID_BYTES} bytes")));
    }
    match links.set(&id, fault) {
        Ok(()) => Ok(StatusCode::NO_CONTENT.into_response()),
        Err(error @ (SetFaultError::UnknownLink(_) | SetFaultError::NoLinks)) => {
            Err(invalid("links", error))
        }
        Err(error @ SetFaultError::Full(_)) => Err(Problem::new(ProblemType::TooManyRequests)
            .detail(error.to_string())
            .into()),
    }
}

async fn renew(
    State(links): State<Arc<Links>>,
    Path(id): Path<String>,
    StrictJson(renewal): StrictJson<Renewal>,
) -> Answer {
    check_lease(renewal.lease_ms)?;
    if links.renew(&id, renewal.lease_ms) {
        Ok(StatusCode::NO_CONTENT.into_response())
    } else {
        Err(unknown(&id))
    }
}

async fn heal(State(links): State<Arc<Links>>, Path(id): Path<String>) -> Answer {
    if links.heal(&id) {
        Ok(StatusCode::NO_CONTENT.into_response())
    } else {
        Err(unknown(&id))
    }
}

async fn heal_all(State(links): State<Arc<Links>>) -> impl IntoResponse {
    Json(serde_json::json!({ "healed": links.heal_all() }))
}
