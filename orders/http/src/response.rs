//! The error responses that all features share.

use axum::response::Response;
use inventory_api::ClientError;
use orders_db::DatabaseError;
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

/// A response, or the problem that refuses the request.
pub type Answer = Result<Response, ProblemResponse>;

pub fn unavailable(detail: &str) -> ProblemResponse {
    Problem::new(ProblemType::Unavailable).detail(detail).into()
}

/// The response to staff while PostgreSQL does not answer.
#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
pub fn database_unavailable(error: DatabaseError) -> ProblemResponse {
    tracing::warn!(%error, "PostgreSQL does not answer a request of staff");
    unavailable("PostgreSQL does not answer; try again")
}

/// The response to staff if the inventory does not answer, or refuses.
pub fn inventory_refused(error: ClientError) -> ProblemResponse {
    match error {
        ClientError::Refused(problem) => (*problem).into(),
        error => {
            tracing::warn!(%error, "the inventory does not answer staff");
            unavailable("the inventory does not answer now; repeat the same request")
        }
    }
}

pub fn no_such_order() -> ProblemResponse {
    let detail = "there is no such order, or it is in the archive of old orders. Archived orders cannot change";
    Problem::new(ProblemType::NotFound).detail(detail).into()
}
