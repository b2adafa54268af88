//! Converts every error and refusal to a problem document.

use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header};
use inventory_api::{LEADER_HEADER, Outcome, OutcomeCode, Refusal, TERM_HEADER};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

use crate::raft::{ReadError, SubmitError, View};

/// Adds the leader and its term to the headers.
fn with_leader(mut response: Response, view: &View) -> Response {
    let headers = response.headers_mut();
    if let Some(address) = view
        .leader
        .as_ref()
        .and_then(|leader| HeaderValue::from_str(&leader.address).ok())
    {
        headers.insert(LEADER_HEADER, address);
    }
    headers.insert(TERM_HEADER, HeaderValue::from(view.term));
    response
}

/// `421` with the leader's address, or `503` without a leader. The node executed nothing.
pub(super) fn not_leader(view: &View) -> Response {
    let problem = match &view.leader {
        Some(leader) => {
            let detail = format!(
                "node {} at {} leads term {}. Repeat the request there, with the same id",
                leader.id, leader.address, view.term
            );
            Problem::new(ProblemType::NotLeader).detail(detail)
        }
        None => Problem::new(ProblemType::NoLeader).detail(
            "an election is in progress, or too few nodes run. Repeat the request with the same id",
        ),
    };
    with_leader(ProblemResponse(problem).into_response(), view)
}

/// The node executed nothing, because its disk or memory, or those of half of the nodes, are nearly
/// full.
pub(super) fn no_space(view: &View) -> Response {
    let detail = "the disk or memory of the leader, or of half of the nodes, is nearly full. The cluster still confirms and releases reservations";
    with_leader(
        ProblemResponse(Problem::new(ProblemType::NoSpace).detail(detail)).into_response(),
        view,
    )
}

/// The node executed nothing. Clients know this of the type, and repeat the request.
pub(super) fn sales_held(view: &View) -> Response {
    let detail = "the cluster was restored or has lost committed entries, and sells nothing until `orders reconcile` has run";
    let problem = Problem::new(ProblemType::NoLeader).detail(detail);
    with_leader(ProblemResponse(problem).into_response(), view)
}

pub(super) fn submit_error(error: &SubmitError, view: &View) -> Response {
    let problem =
        match error {
            SubmitError::NotLeader => return not_leader(view),
            SubmitError::QueueFull => Problem::new(ProblemType::QueueFull)
                .detail("repeat the request later, with the same id"),
            SubmitError::TooLarge(_) => Problem::new(ProblemType::BodyTooLarge)
                .detail(format!("{error}. Send smaller batches")),
            SubmitError::OldMember => Problem::new(ProblemType::NoLeader)
                .detail(format!("{error}. Finish the upgrade first")),
            SubmitError::OutcomeUnknown(_) => Problem::new(ProblemType::UnknownOutcome)
                .detail("repeat the request with the same id"),
        };
    with_leader(ProblemResponse(problem).into_response(), view)
}

pub(super) fn read_error(error: ReadError, view: &View) -> Response {
    let problem = match error {
        ReadError::NotLeader => return not_leader(view),
        ReadError::QueueFull => Problem::new(ProblemType::QueueFull)
            .detail("too many reads wait. Repeat the request later"),
        ReadError::NoQuorum => {
            Problem::new(ProblemType::NoLeader).detail("no quorum confirmed this leader in time")
        }
    };
    with_leader(ProblemResponse(problem).into_response(), view)
}

fn refused(outcome: OutcomeCode) -> Option<ProblemType> {
    Some(match outcome {
        OutcomeCode::Ok => return None,
        OutcomeCode::InsufficientStock => ProblemType::InsufficientStock,
        OutcomeCode::UnknownSku => ProblemType::UnknownSku,
        OutcomeCode::UnknownLocation => ProblemType::UnknownLocation,
        OutcomeCode::NotFound => ProblemType::NotFound,
        OutcomeCode::Expired | OutcomeCode::AlreadyConfirmed | OutcomeCode::AlreadyReleased => {
            ProblemType::ReservationConflict
        }
        OutcomeCode::StaleCount => ProblemType::StaleCount,
        OutcomeCode::ConflictingDuplicate => ProblemType::CommandIdReused,
        OutcomeCode::IdTooOld | OutcomeCode::IdFromFuture | OutcomeCode::Overflow => {
            ProblemType::CommandRefused
        }
    })
}

/// Explains outcomes that have the same problem type.
fn detail(outcome: OutcomeCode) -> Option<&'static str> {
    Some(match outcome {
        OutcomeCode::IdTooOld => {
            "the id is older than 47 hours, so the ledger no longer knows whether it executed the command"
        }
        OutcomeCode::IdFromFuture => {
            "the time in the id is more than an hour ahead. Correct the clock of the machine that made the id"
        }
        OutcomeCode::Overflow => {
            "a location can have at most 10^15 units, and a SKU at most 5,000 locations"
        }
        OutcomeCode::Expired => "the reservation has expired. Make a new one",
        OutcomeCode::AlreadyConfirmed => "the reservation is already confirmed",
        OutcomeCode::AlreadyReleased => "the reservation was released. Make a new one",
        _ => return None,
    })
}

/// Returns `ok` with the given status, and a refusal as a problem document that also has the
/// outcome.
pub(super) fn outcome(status: StatusCode, outcome: Outcome, view: &View) -> Response {
    let Some(kind) = refused(outcome.outcome) else {
        return with_leader((status, Json(outcome)).into_response(), view);
    };
    let lines = outcome
        .lines
        .iter()
        .filter_map(|line| serde_json::to_value(line).ok())
        .collect();
    let mut problem = Problem::new(kind).lines(lines);
    if let Some(detail) = detail(outcome.outcome) {
        problem = problem.detail(detail);
    }
    let status = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let body = Refusal {
        problem,
        outcome: outcome.outcome,
        id: outcome.id,
    };
    let mut response = (status, Json(body)).into_response();
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/problem+json"),
    );
    with_leader(response, view)
}

pub(super) fn found<T: serde::Serialize>(body: T, view: &View) -> Response {
    // `axum::Json` needs twice as long for the outcomes of a batch.
    match serde_json::to_vec(&body) {
        Ok(text) => with_leader(
            ([(header::CONTENT_TYPE, "application/json")], text).into_response(),
            view,
        ),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

#[cfg(test)]
mod tests {
    use storefront_types::{CommandId, Sku};
    use test_support::eventually;
    use uuid::Uuid;

    use super::*;
    use crate::{
        ledger::{Command, OLDEST_PEER_SET},
        raft::RaftNode,
        server::Batcher,
        storage::Peer,
    };

    #[tokio::test]
    async fn a_new_command_does_not_run_before_all_members_know_it() {
        let folder = tempfile::tempdir().unwrap();
        let node = RaftNode::alone(folder.path()).await;
        eventually("a member that never reports", async || {
            drop(node.add_learner(2, Peer::default()).await);
            node.view().members.get(1).map(drop)
        })
        .await;
        assert_eq!(node.check_known(OLDEST_PEER_SET), Ok(()));
        let next = node.check_known(OLDEST_PEER_SET + 1);
        assert_eq!(next, Err(SubmitError::OldMember));

        node.record_command_set(2, 1);
        let batcher = Batcher::start(node.clone());
        let known = batcher.submit(vec![Command::ComputeHash]).await;
        assert!(known.is_ok(), "{known:?}");
        let new = Command::InAdvance {
            id: CommandId::new(Uuid::nil()),
            sku: Sku::parse("CHAIR").unwrap(),
            location: "made-to-order".parse().unwrap(),
            units: 100,
        };
        let refused = batcher.submit(vec![new]).await;
        assert_eq!(refused, Err(SubmitError::OldMember));
        let response = submit_error(&SubmitError::OldMember, &node.view());
        let body = axum::body::to_bytes(response.into_body(), usize::MAX)
            .await
            .unwrap();
        let problem: Problem = serde_json::from_slice(&body).unwrap();
        assert_eq!(
            problem.kind(),
            Some(ProblemType::NoLeader),
            "clients must know that nothing ran"
        );
    }
}
