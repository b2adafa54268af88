//! The error responses that all features share.

use std::{error::Error, iter::successors};

use axum::response::Response;
use inventory_api::ClientError;
use orders_api::messages;
use orders_db::DatabaseError;
use storefront_service::{ProblemResponse, database::is_transient};
use storefront_types::{Message, Problem, ProblemType};

/// A response, or the problem that refuses the request.
pub type Answer = Result<Response, ProblemResponse>;

pub fn unavailable(detail: impl Into<Message>) -> ProblemResponse {
    Problem::new(ProblemType::Unavailable).detail(detail).into()
}

/// Logs why a request failed. A bug in a query is a `500`, because no retry helps. Anything else is
/// a `503` with this detail.
pub fn failed(error: &(dyn Error + 'static), detail: impl Into<Message>) -> ProblemResponse {
    let mut causes = successors(Some(error), |error| (*error).source());
    let sql = causes.find_map(|cause| cause.downcast_ref::<sqlx::Error>());
    if sql.is_some_and(|sql| !is_transient(sql)) {
        tracing::error!(%error, "a query failed");
        let detail = "a database query failed; the log of `orders` has the reason";
        return Problem::new(ProblemType::Internal).detail(detail).into();
    }
    let detail = detail.into();
    tracing::warn!(%error, "{detail}");
    unavailable(detail)
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
pub fn database_failed(error: DatabaseError) -> ProblemResponse {
    failed(&error, messages::database_unavailable())
}

/// The response to staff if the inventory does not answer, or refuses.
pub fn inventory_refused(error: ClientError) -> ProblemResponse {
    match error {
        ClientError::Refused(problem) => (*problem).into(),
        error => {
            tracing::warn!(%error, "the inventory does not answer staff");
            unavailable(messages::stock_unavailable())
        }
    }
}

pub fn no_such_order() -> ProblemResponse {
    let detail = messages::order_not_found();
    Problem::new(ProblemType::NotFound).detail(detail).into()
}
