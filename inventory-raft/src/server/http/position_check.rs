//! Compares the log with the positions that a request has seen, before its route runs.

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::HeaderValue;
use inventory_api::{LogPosition, POSITION_HEADER, SEEN_HEADER};

use super::{
    api::Api,
    error,
    query_routes::{Answer, invalid},
};

pub(super) async fn check(State(api): State<Arc<Api>>, request: Request, next: Next) -> Answer {
    let Some(seen) = request.headers().get(SEEN_HEADER) else {
        return Ok(next.run(request).await);
    };
    let seen = serde_json::from_slice(seen.as_bytes())
        .map_err(|_| invalid("Inventory-Seen", "must be a JSON array of log positions"))?;
    let lost = find_lost(&api, seen).await?;
    let mut response = next.run(request).await;
    // During a hold, no client may replace its evidence with a position of this log.
    let own = || api.node.position(api.guard.process);
    let position = lost.or_else(|| own().filter(|_| !api.guard.is_holding()));
    let json = position.and_then(|position| serde_json::to_vec(&position).ok());
    if let Some(value) = json.and_then(|json| HeaderValue::from_bytes(&json).ok()) {
        response.headers_mut().insert(POSITION_HEADER, value);
    }
    Ok(response)
}

async fn find_lost(api: &Api, seen: Vec<LogPosition>) -> Result<Option<LogPosition>, Response> {
    if !api.node.is_leader() {
        return Err(error::not_leader(&api.node.view()));
    }
    // A restored cluster holds its sales by itself, and replaces the log that clients have seen.
    let is_missing = |seen: &LogPosition| {
        *seen.cluster_id == *api.node.cluster_id
            && !api.node.has_applied(seen, api.guard.process)
            && !api.is_restored()
    };
    if !seen.iter().any(is_missing) {
        return Ok(None);
    }
    // This node may be deposed, or may not have applied its log yet.
    api.linearize().await?;
    let lost = seen.into_iter().find(is_missing).map(|lost| LogPosition {
        is_lost: true,
        ..lost
    });
    Ok(lost.inspect(|lost| api.guard.hold(lost)))
}
