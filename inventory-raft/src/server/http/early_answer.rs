//! Lets a client wait at its nearest node for the response to a request that it has sent to the leader.

use http::HeaderMap;
use inventory_api::ATTEMPT_HEADER;
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};
use tokio::time::timeout;
use uuid::Uuid;

use super::api::Api;
use crate::raft::{Decided, PROPOSAL_TIMEOUT};

/// A request with an invalid id runs like one without.
pub(super) fn attempt_of(headers: &HeaderMap) -> Option<Uuid> {
    Uuid::try_parse_ascii(headers.get(ATTEMPT_HEADER)?.as_bytes()).ok()
}

pub(super) async fn decided(api: &Api, attempt: &str) -> Result<Decided, ProblemResponse> {
    let Ok(attempt) = attempt.parse() else {
        let problem = Problem::new(ProblemType::InvalidRequest).detail("attempt: must be a UUID");
        return Err(problem.invalid_param("attempt", "must be a UUID").into());
    };
    let decided = timeout(PROPOSAL_TIMEOUT, api.node.shared.attempts.decided(attempt));
    let decided = api.stopping.run_until_cancelled(decided).await;
    decided.and_then(Result::ok).flatten().ok_or_else(|| {
        let detail = "this node has no outcome for the attempt. Wait for the leader's response";
        Problem::new(ProblemType::NotFound).detail(detail).into()
    })
}
