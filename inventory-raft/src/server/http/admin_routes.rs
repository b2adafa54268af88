//! The admin API. Some requests are for one node, and others for the leader.

use std::{sync::Arc, time::Duration};

use axum::{
    Json, Router,
    body::Body,
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use http::header;
use inventory_api::{
    Accepted, AddLearnerRequest, Alarms, ComputeHashesResponse, MemberRequest, NodeStatus,
    StateHash, TransferLeaderRequest, paths::admin as paths,
};
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictJson, StrictQuery};
use storefront_tls::{PeerName, Role};
use storefront_types::{Problem, ProblemType};
use tokio_util::io::ReaderStream;

use super::{Api, command_routes, error, placement_routes, recovery_routes};
use crate::{
    raft::{Change, MemberError},
    storage::Peer,
};

type Answer = Result<Response, Response>;

const ACCEPTED: Json<Accepted> = Json(Accepted {
    accepted: true,
    unchanged: false,
});

/// Operators repeat a request to be sure, and then nothing may happen.
const UNCHANGED: Json<Accepted> = Json(Accepted {
    accepted: true,
    unchanged: true,
});

/// The programs that may call a route, by the names in their certificates. Nodes may call all of
/// them.
#[derive(Clone, Copy)]
struct Callers(&'static [&'static str]);

const OPERATORS: Callers = Callers(&["operator"]);

/// A snapshot has the whole state, which no service needs.
const BACKUPS: Callers = Callers(&["operator", "backup"]);

pub(super) fn routes() -> Router<Arc<Api>> {
    let for_operators = Router::new()
        .route(paths::MEMBERS, post(add_learner))
        .route(paths::PROMOTE, post(promote))
        .route(paths::DEMOTE, post(demote))
        .route(paths::REMOVE, post(remove))
        .route(paths::TRANSFER_LEADER, post(transfer_leader))
        .route(paths::PLACEMENT, post(placement_routes::change))
        .route(paths::STATE_HASH, post(compute_hashes))
        .route_layer(from_fn_with_state(OPERATORS, authorize));
    let for_backups = Router::new()
        .route(paths::SNAPSHOT, post(take_snapshot).get(download_snapshot))
        .route_layer(from_fn_with_state(BACKUPS, authorize));
    let for_everyone = Router::new()
        .route(paths::STATUS, get(status))
        .route(paths::ALARMS, get(alarms))
        .route(paths::PLACEMENT, get(placement_routes::placement))
        .route(paths::REPORTS, post(placement_routes::report))
        .route(
            paths::RECONCILE_BATCH,
            post(command_routes::reconcile_batch),
        )
        .route(paths::RECONCILED, post(recovery_routes::reconciled))
        .route(paths::KEPT_MEMOS, get(recovery_routes::kept_memos))
        .route(paths::STOCK_COMMANDS, get(recovery_routes::stock_commands))
        .route(
            paths::WATERMARK,
            get(recovery_routes::watermark).post(recovery_routes::raise_watermark),
        )
        .route(paths::STATE_HASH, get(state_hash));
    for_operators.merge(for_backups).merge(for_everyone)
}

async fn authorize(State(callers): State<Callers>, request: Request, next: Next) -> Response {
    let may_call = match request.extensions().get().map(PeerName::role) {
        // In plaintext, callers have no names, and everyone may do everything.
        None | Some(Role::Node(_)) => true,
        Some(Role::Client(program)) => program
            .as_deref()
            .is_some_and(|program| callers.0.contains(&program)),
    };
    if may_call {
        return next.run(request).await;
    }
    let detail = "this needs the certificate of a node, or one with the name storefront://CLUSTER/client/operator. For snapshots, \
                  .../client/backup is enough";
    ProblemResponse(Problem::new(ProblemType::Forbidden).detail(detail)).into_response()
}

fn failed(error: String) -> Response {
    tracing::warn!(error, "a request of an operator failed");
    ProblemResponse(
        Problem::new(ProblemType::Unavailable)
            .detail("the node cannot do this now. See its log for the reason"),
    )
    .into_response()
}

async fn status(State(api): State<Arc<Api>>) -> Json<NodeStatus> {
    let node = &api.node;
    let monitor = api.monitor.status();
    let view = node.view();
    let progress = node.log_progress();
    let round_trips = node.condition().round_trips().into_iter();
    let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    Json(NodeStatus {
        node_id: node.node_id,
        cluster_id: node.cluster_id.to_string(),
        region: api.region.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        state: view.state,
        term: view.term,
        leader: node.leader(),
        last_log_index: progress.last_log,
        applied_index: progress.applied,
        snapshot_index: progress.snapshot,
        purged_index: progress.purged,
        data_bytes: monitor.data,
        free_bytes: monitor.free_disk,
        alarms: api.monitor.alarms(),
        round_trips_ms: round_trips.map(|(id, time)| (id, ms(time))).collect(),
    })
}

async fn alarms(State(api): State<Arc<Api>>) -> Json<Alarms> {
    Json(Alarms {
        items: api.monitor.alarms(),
    })
}

fn changed(api: &Api, change: Result<Change, MemberError>) -> Answer {
    let problem = match change {
        Ok(Change::Made) => return Ok(ACCEPTED.into_response()),
        Ok(Change::NotNeeded) => return Ok(UNCHANGED.into_response()),
        Err(MemberError::NotLeader) => return Err(error::not_leader(&api.node.view())),
        Err(error @ MemberError::NotMember(_)) => {
            Problem::new(ProblemType::NotFound).detail(error.to_string())
        }
        Err(error @ MemberError::Unknown(_)) => {
            Problem::new(ProblemType::UnknownOutcome).detail(error.to_string())
        }
        Err(error) => Problem::new(ProblemType::MembershipConflict).detail(error.to_string()),
    };
    tracing::warn!(
        detail = problem.detail,
        "refused a change of the membership"
    );
    Err(ProblemResponse(problem).into_response())
}

async fn add_learner(
    State(api): State<Arc<Api>>,
    StrictJson(body): StrictJson<AddLearnerRequest>,
) -> Answer {
    let peer = Peer {
        client: body.client,
        raft: body.raft,
        region: body.region,
    };
    changed(&api, api.node.add_learner(body.id, peer).await)
}

async fn promote(
    State(api): State<Arc<Api>>,
    StrictJson(body): StrictJson<MemberRequest>,
) -> Answer {
    changed(&api, api.node.promote(body.id).await)
}

async fn demote(
    State(api): State<Arc<Api>>,
    StrictJson(body): StrictJson<MemberRequest>,
) -> Answer {
    changed(&api, api.node.demote(body.id).await)
}

async fn remove(
    State(api): State<Arc<Api>>,
    StrictJson(body): StrictJson<MemberRequest>,
) -> Answer {
    changed(&api, api.node.remove(body.id).await)
}

/// Asks another voter to take over as leader once it has the whole log.
async fn transfer_leader(
    State(api): State<Arc<Api>>,
    StrictJson(body): StrictJson<TransferLeaderRequest>,
) -> Answer {
    let view = api.node.view();
    if !api.node.is_leader() {
        return Err(error::not_leader(&view));
    }
    if !view
        .members
        .iter()
        .any(|member| member.id == body.to && member.role == inventory_api::MemberRole::Voter)
    {
        let problem =
            Problem::new(ProblemType::NotFound).detail(format!("node {} is not a voter", body.to));
        return Err(ProblemResponse(problem).into_response());
    }
    if body.to == api.node.node_id {
        // Another node may lead by now, or none.
        api.linearize().await?;
        // Raft would give up the leadership, and elect any node.
        return Ok(UNCHANGED.into_response());
    }
    api.node.transfer_leader(body.to).await.map_err(failed)?;
    Ok(ACCEPTED.into_response())
}

/// Starts a snapshot.
async fn take_snapshot(State(api): State<Arc<Api>>) -> Answer {
    api.node.trigger_snapshot().await.map_err(failed)?;
    Ok(ACCEPTED.into_response())
}

/// Sends the file of the newest snapshot.
async fn download_snapshot(State(api): State<Arc<Api>>) -> Answer {
    let path = api.node.newest_snapshot().map_err(failed)?;
    let missing = || {
        Problem::new(ProblemType::NotFound)
            .detail("this node has no snapshot yet. Request one with POST")
    };
    let path = path.ok_or_else(|| ProblemResponse(missing()).into_response())?;
    let file = tokio::fs::File::open(path)
        .await
        .map_err(|error| failed(error.to_string()))?;
    let length = file
        .metadata()
        .await
        .map_err(|error| failed(error.to_string()))?
        .len();
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, length.to_string()),
    ];
    Ok((headers, Body::from_stream(ReaderStream::new(file))).into_response())
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct HashQuery {
    /// The index in the response of `POST /admin/v1/state-hash`. By default, the hash is that of
    /// the current state.
    at_index: Option<u64>,
}

async fn state_hash(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<HashQuery>,
) -> Answer {
    let node_id = api.node.node_id;
    if let Some(applied_index) = query.at_index {
        let hash = api.node.shared.state_hashes.at(applied_index).await;
        let missing = || {
            Problem::new(ProblemType::NotFound)
                .detail("this node has no hash for this index. Request a new one with POST")
        };
        let hash = hash
            .ok_or_else(|| ProblemResponse(missing()).into_response())?
            .to_string();
        return Ok(Json(StateHash {
            node_id,
            applied_index,
            hash,
        })
        .into_response());
    }
    let (applied_index, frozen) = {
        let applied = api.node.shared.read();
        (applied.index(), applied.inventory.freeze())
    };
    let hash = tokio::task::spawn_blocking(move || frozen.state_hash())
        .await
        .map_err(|error| failed(error.to_string()))?;
    Ok(Json(StateHash {
        node_id,
        applied_index,
        hash,
    })
    .into_response())
}

/// Makes every node hash its state at the same log index.
async fn compute_hashes(State(api): State<Arc<Api>>) -> Answer {
    match api.node.compute_hashes().await {
        Ok(index) => Ok(Json(ComputeHashesResponse { index }).into_response()),
        Err(failed) => Err(error::submit_error(&failed, &api.node.view())),
    }
}
